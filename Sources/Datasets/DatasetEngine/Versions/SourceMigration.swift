// How a source's columns have changed, and whether a dataset may follow. Rights name columns, so following must stop
// where a name that protects or exposes something has gone, or has come to mean another column.
package import Base
internal import Catalog
internal import Columnar

struct SourceMigration {
    let before: SourceColumns
    let after: SourceColumns
    /// The source has no ids of columns, but renames them in place.
    var renamesInPlace: Bool = false
    /// A grant may outlast its column, and would open a new one of that name. Empty where `before` may lack columns
    /// that the dataset has gained since.
    var grants: [ColumnUse] = []

    /// The folded names that stand for another column than before, or may.
    private var reassigned: [String] {
        let (old, new) = (before.columns.map(\.foldedName), after.columns.map(\.foldedName))
        // The sets of releases before 0.8 have no ids.
        if renamesInPlace || before.origins.ids.isEmpty && !after.origins.ids.isEmpty {
            // With the same types in the same places, a name that has moved may have gone to another column.
            let mayBeRenames: Bool = before.columns.map(\.type) == after.columns.map(\.type)
            let moved: [String] = mayBeRenames ? zip(old, new).filter { $0 != $1 && new.contains($0) }.map(\.0) : []
            return moved + zip(old.filter(new.contains), new.filter(old.contains)).filter { $0 != $1 }.map(\.0)
        }
        return old.filter { name in
            guard let (was, now) = ids(of: name) else { return false }
            return was.prefix { !"{[".contains($0) } != now.prefix { !"{[".contains($0) }
        }
    }

    /// As `ColumnOrigin` spells them. nil where they cannot be compared.
    private func ids(of name: String) -> (was: String, now: String)? {
        guard before.origins.table == after.origins.table, let was = before.origins.ids[name],
            let now = after.origins.ids[name]
        else { return nil }
        return (was, now)
    }

    /// The folded names of a column's nested fields that stand for another field than before.
    private func reassignedFields(of column: String) -> [String] {
        guard let (was, now) = ids(of: column), was != now else { return [] }
        func fields(_ id: String) -> [String: Set<Substring>] {
            id.matches(of: #/[{,]([^{},]*):([^{},:\[\]]+)/#).reduce(into: [:]) {
                $0[ColumnDefinition.folded(String($1.output.1)), default: []].insert($1.output.2)
            }
        }
        let new: [String: Set<Substring>] = fields(now)
        // Fields at several depths may have one name.
        return fields(was).filter { name, ids in new[name].map { !ids.isSubset(of: $0) } ?? false }.keys.sorted()
    }

    /// The labels of an enum column that are gone, or may have gone to other rows.
    private func renamedLabels(of column: ColumnDefinition) -> [String] {
        func labels(_ type: DataType?) -> [String] {
            switch type {
            case .enumeration(let all)?: all
            case .list(let element)?: labels(element)
            default: []
            }
        }
        let (old, new) = (labels(column.type), labels(after.columns.first { $0.foldedName == column.foldedName }?.type))
        guard !new.isEmpty, new.filter(old.contains) != old else { return [] }
        return old.indices.filter { $0 >= new.count || new[$0] != old[$0] }.map { old[$0] }
    }

    /// Why a query or a right that names a column might now mean other values.
    var changeOfMeaning: String? {
        let within: ColumnDefinition? = before.columns.first {
            !reassignedFields(of: $0.foldedName).isEmpty || !renamedLabels(of: $0).isEmpty
        }
        return reassigned.first.map { "\"\($0)\" may be another column now" }
            ?? within.map { "a field or label of \"\($0.name)\" was renamed" }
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
        func refusal(_ name: String, _ what: String, _ use: ColumnUse) -> LeibrixError {
            LeibrixError(
                .incompatibleSchema, "\"\(name)\" of \(spec.sourceName) \(what), and \(use.owner) names it",
                hint: "The old version keeps serving. Change or remove \(use.owner), or accept the source's "
                    + "columns with CREATE OR REPLACE DATASET.")
        }
        for (names, what, uses) in changes {
            for name in names {
                if let use = uses.first(where: { $0.mentions(name) }) { throw refusal(name, what, use) }
            }
        }
        for column in before.columns {
            let (name, readers) = (column.foldedName, uses.filter { $0.mentions(column.name) })
            for field in readers.isEmpty ? [] : reassignedFields(of: name) {
                guard let use = readers.first(where: { $0.mentions(field) || $0.quotes(field) }) else { continue }
                throw refusal("\(name).\(field)", "may be another field now", use)
            }
            for label in readers.isEmpty ? [] : renamedLabels(of: column) {
                guard let use = readers.first(where: { $0.quotes(label) }) else { continue }
                throw refusal(name, "has renamed its label \(sqlString(label))", use)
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
