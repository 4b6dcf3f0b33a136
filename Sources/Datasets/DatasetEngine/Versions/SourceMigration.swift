// How a source's columns have changed, and whether a dataset may follow. Rights name columns, so following must stop
// where a name that protects or exposes something has gone, or has come to mean another column.
package import Base
internal import Catalog
internal import Columnar

/// Something that knows columns of a dataset by their names.
package struct ColumnUse: Sendable {
    /// Such as `policy "own"`.
    let owner: String
    /// Folded. There may be other words among them.
    let names: Set<String>
    /// It only shows the columns, so one that goes does no harm.
    let onlyShows: Bool

    package init(_ owner: String, columns: [String], onlyShows: Bool = false) {
        (self.owner, names, self.onlyShows) = (owner, Set(columns.map(ColumnDefinition.folded)), onlyShows)
    }

    /// Every word and quoted name of the text counts. Strings do not, where it is plain where they end.
    package init(_ owner: String, sql: String, onlyShows: Bool = false) {
        let isPlain: Bool = !sql.contains("\\") && !sql.contains("$") && !sql.contains("--") && !sql.contains("/*")
        var names: [String] = sql.matches(of: #/"(?:[^"]|"")*"|'[^']*'|\w+/#).compactMap { match -> String? in
            let token = String(match.output)
            guard token.hasPrefix("\"") else { return token.hasPrefix("'") ? nil : token }
            return String(token.dropFirst().dropLast()).replacing("\"\"", with: "\"")
        }
        if !isPlain { names += sql.matches(of: #/\w+/#).map { String($0.output) } }
        self.init(owner, columns: names, onlyShows: onlyShows)
    }

    /// Whether it has this name, as a column or as another word.
    package func mentions(_ name: String) -> Bool { names.contains(ColumnDefinition.folded(name)) }
}

struct SourceMigration {
    let before: SourceColumns
    let after: SourceColumns
    /// The source has no ids of columns, but renames them in place, so a change of their order may be an exchange.
    var distrustsOrder: Bool = false
    /// A grant may outlast its column, and would open a new one of that name. Empty where `before` may lack columns
    /// that the dataset has gained since.
    var grants: [ColumnUse] = []

    /// The folded names that stand for another column than before.
    private var reassigned: [String] {
        let (old, new) = (before.columns.map(\.foldedName), after.columns.map(\.foldedName))
        if distrustsOrder {
            return zip(old.filter(new.contains), new.filter(old.contains)).filter { $0 != $1 }.map(\.0)
        }
        guard before.origins.table == after.origins.table else { return [] }
        return old.filter { name in
            guard let was = before.origins.ids[name], let now = after.origins.ids[name] else { return false }
            return was != now
        }
    }

    /// A change that leaves the types alone and still needs a new version, if the dataset is to equal its source.
    var rearrangement: String? {
        if let name = reassigned.first { return "\"\(name)\" is another column now" }
        return after.columns.map(\.name).starts(with: before.columns.map(\.name))
            ? nil : "its columns were reordered or renamed"
    }

    /// Throws `incompatibleSchema` if one of the uses would be left without its column, or with another.
    func requireSafe(for uses: [ColumnUse], of spec: DatasetSpec) throws(LeibrixError) {
        let (old, new) = (before.columns.map(\.foldedName), after.columns.map(\.foldedName))
        let changes: [(names: [String], what: String, uses: [ColumnUse])] = [
            (reassigned, "may be another column now", uses),
            (old.filter { !new.contains($0) }, "is gone", uses.filter { !$0.onlyShows }),
            (new.filter { !old.contains($0) }, "is a new column", grants),
        ]
        for (names, what, uses) in changes {
            for name in names {
                guard let use = uses.first(where: { $0.names.contains(name) }) else { continue }
                throw LeibrixError(
                    .incompatibleSchema, "\"\(name)\" of \(spec.sourceName) \(what), and \(use.owner) names it",
                    hint: "The old version keeps serving. Change or remove \(use.owner), or accept the source's "
                        + "columns with CREATE OR REPLACE DATASET.")
            }
        }
    }

    static func text(_ columns: [ColumnDefinition]) -> String {
        columns.map { "\(sqlIdentifierIfNeeded($0.name)) \($0.type)" }.joined(separator: ", ")
    }
}

extension LeibrixError {
    private static let followingHint: String = "The old version serves until the next one has loaded."

    /// The source's columns have changed so that the dataset's epochs cannot take them.
    static func migrated(_ spec: DatasetSpec, _ reason: String) -> LeibrixError {
        let stopping: String =
            "The epochs that are READY keep serving. CREATE OR REPLACE DATASET loads a new version, and with the "
            + "option on_schema_change = 'follow' the dataset does so by itself."
        return LeibrixError(
            .incompatibleSchema, "the schema of \(spec.sourceName) changed incompatibly: \(reason)",
            hint: spec.onSchemaChange == .follow ? followingHint : stopping)
    }

    /// Whether a new version is all that a dataset needs, and it is to get one by itself. This holds across processes.
    package var asksForNewVersion: Bool { code == .incompatibleSchema && hint == Self.followingHint }
}
