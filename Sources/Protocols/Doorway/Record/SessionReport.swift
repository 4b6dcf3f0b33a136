// A protocol that spreads one client over several sessions has to know what statements did to each, and their text
// does not tell: a function or a trigger may write or change a setting. So the session reports it, in ParameterStatus
// messages, which gateways pass on.
package import Base

package protocol ReportingSession: AnyObject {
    var report: SessionReport { get }
    /// Whether it matters if and how often a statement that returns rows is run.
    func mayHaveEffects(_ statement: PreparedStatement) -> Bool
}

/// Settings by name. A value of nil stands for the session's default.
package struct SettingValues: Sendable {
    package private(set) var values: [String: String?]

    package init(_ values: [String: String?] = [:]) { self.values = values }

    package init(json: JSON?) {
        values = Dictionary((json?.members ?? []).map { ($0.name, $0.value.string) }) { $1 }
    }

    package var json: JSON { .object(values.map { JSON.Member($0.key, .optional($0.value)) }) }
    package var isEmpty: Bool { values.isEmpty }
    package var bytes: Int { values.reduce(0) { $0 + $1.key.utf8.count + ($1.value?.utf8.count ?? 0) } }

    /// What makes `older` equal to these.
    package func changes(since older: SettingValues) -> SettingValues {
        var changed: [String: String?] = [:]
        for name in Set(values.keys).union(older.values.keys) {
            let (own, other): (String?, String?) = (values[name] ?? nil, older.values[name] ?? nil)
            if own.map(Bytewise.init) != other.map(Bytewise.init) { changed.updateValue(own, forKey: name) }
        }
        return SettingValues(changed)
    }

    package mutating func apply(_ changes: SettingValues) { values.merge(changes.values) { $1 } }
}

package struct SessionReport: Sendable {
    /// The startup setting that asks for reports, and the name under which they come.
    package static let name: String = "lbx.session_report"
    /// Follows each Parse, with `on` or `off`.
    package static let effectsName: String = "lbx.statement_effects"
    /// Follows a Parse whose parameters include timestamps of nanoseconds, with their places from 0 between commas.
    /// PostgreSQL has no type that would tell them from other timestamps.
    package static let nanosecondsName: String = "lbx.nanosecond_parameters"

    /// What outlasts a commit.
    package var lasting: SettingValues = SettingValues()
    /// The same with the transaction's local settings.
    package var current: SettingValues = SettingValues()
    package var hasWritten: Bool = false
    /// Whether the transaction was made READ ONLY.
    package var isReadOnly: Bool = false

    package init() {}

    package init(session: [String: String], local: [String: String], hasWritten: Bool) {
        // The modes of a transaction cannot be carried into another.
        func portable(_ values: [String: String]) -> SettingValues {
            SettingValues(values.filter { !$0.key.hasPrefix("transaction_") || $0.key.contains(".") })
        }
        (lasting, current) = (portable(session), portable(session.merging(local) { $1 }))
        (self.hasWritten, isReadOnly) = (hasWritten, local["transaction_read_only"] == "on")
    }

    /// The message that brings a reader from `older` to this; nil if they are equal.
    package func message(since older: SessionReport?) -> String? {
        let base: SessionReport = older ?? SessionReport()
        let (kept, now) = (lasting.changes(since: base.lasting), current.changes(since: base.current))
        guard hasWritten != older?.hasWritten || isReadOnly != base.isReadOnly || !kept.isEmpty || !now.isEmpty else {
            return nil
        }
        let changes: JSON = [
            "lasting": kept.json, "current": now.json, "written": .bool(hasWritten), "read_only": .bool(isReadOnly),
        ]
        return changes.text()
    }

    package mutating func apply(message: String) throws(LeibrixError) {
        let changes: JSON = try JSON.parse(utf8: Array(message.utf8))
        lasting.apply(SettingValues(json: changes["lasting"]))
        current.apply(SettingValues(json: changes["current"]))
        hasWritten = changes["written"]?.bool == true
        isReadOnly = changes["read_only"]?.bool == true
    }
}
