package import Base
package import Catalog
internal import Columnar

/// What is stored about a mirror besides its source's description.
struct MirrorState: Sendable, Equatable {
    /// The WHERE clause.
    var filter: String?
    /// Why the mirror has left the log, and waits for a snapshot.
    var staleReason: String?
    /// Whether it was stopped by its source's description, and restarts when that fits again.
    var awaitsSource = false
    /// Why it may differ from its source, until a verification has shown otherwise.
    var doubt: String?
    /// Whether a verification has begun since the doubt last arose.
    var isDoubtInCheck = false
    /// nil: it is verified on request only.
    var verifyIntervalMS: Int64?
    /// When the last snapshot or verification ended.
    var provenMicros: Int64 = 0
    var verification: Verification?

    mutating func raiseDoubt(_ reason: String) { (doubt, isDoubtInCheck) = (doubt ?? reason, false) }
}

extension MirrorState {
    var coded: JSON {
        [
            "filter": .optional(filter), "stale": .optional(staleReason), "doubt": .optional(doubt),
            "doubt_in_check": .bool(isDoubtInCheck), "verify_interval_ms": .optional(verifyIntervalMS),
            "proven_micros": .integer(provenMicros), "verified_micros": .optional(verification?.micros),
            "verified": .optional(verification?.result.rawValue),
            "different_ranges": .optional(verification?.differentRanges), "awaits_source": .bool(awaitsSource),
        ]
    }

    init(coded json: JSON) {
        (filter, staleReason, doubt) = (json["filter"]?.string, json["stale"]?.string, json["doubt"]?.string)
        awaitsSource = json["awaits_source"]?.bool ?? false
        isDoubtInCheck = json["doubt_in_check"]?.bool ?? false
        (verifyIntervalMS, provenMicros) = (json["verify_interval_ms"]?.integer, json["proven_micros"]?.integer ?? 0)
        guard let result = json["verified"]?.string.flatMap(Verification.Result.init(rawValue:)) else { return }
        verification = Verification(
            result: result, micros: json["verified_micros"]?.integer ?? 0,
            differentRanges: json["different_ranges"]?.integer ?? 0)
    }
}

struct Verification: Sendable, Equatable {
    enum Result: String { case equal, different, repaired }

    var result: Result
    var micros: Int64
    var differentRanges: Int64
}

/// The clauses of CREATE MIRROR, or the options of IMPORT MIRRORS or ALTER MIRROR … SET.
package struct MirrorOptions: Sendable {
    private(set) var columns: [String]?
    private(set) var filter: String?
    private(set) var hasOrderedEnums = false
    private(set) var keepsDefinitions = false
    private(set) var verifyIntervalMS: Int64? = MirrorLimits.verifyIntervalMS
    /// Of an import. nil leaves what an earlier one has said.
    private(set) var followsSchema: Bool?

    package init(_ options: [SpecOption], isNew: Bool, isAlteration: Bool = false) throws(LeibrixError) {
        var reader = try OptionReader(options, subject: "mirror")
        if isNew {
            if let option = reader.take("columns") {
                guard case .list(let names) = option.value, !names.isEmpty else {
                    throw reader.invalid(option, takes: "a list of names")
                }
                columns = names.compactMap(\.plainText)
            }
            filter = try reader.text("where")
        }
        let isImport = !isNew && !isAlteration
        if isImport { followsSchema = try reader.boolean("follow_schema") }
        if !isAlteration {
            keepsDefinitions = try reader.boolean("keep_definitions") ?? false
            hasOrderedEnums = try reader.boolean("ordered_enums") == true || keepsDefinitions
        }
        if let option = reader.take("verify_interval") {
            let text = option.value.plainText?.lowercased() ?? ""
            if ["off", "false"].contains(text) {
                verifyIntervalMS = nil
            } else if let duration = CalendarDuration(text), duration.months == 0, duration.milliseconds >= 1_000 {
                verifyIntervalMS = duration.milliseconds
            } else {
                throw reader.invalid(option, takes: "'off', or seconds to days, such as '6 hours'")
            }
        }
        var others: [String] = isAlteration ? [] : ["keep_definitions", "ordered_enums"]
        if isImport { others.append("follow_schema") }
        try reader.finish(allowed: ["verify_interval"] + others)
    }

    /// What an import says of each of its mirrors, as a WITH list.
    var sql: String {
        let interval = verifyIntervalMS.map { CalendarDuration(milliseconds: $0).description } ?? "off"
        return "keep_definitions = \(keepsDefinitions), ordered_enums = \(hasOrderedEnums), "
            + "verify_interval = \(sqlString(interval))"
    }
}
