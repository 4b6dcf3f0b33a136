// How a source's columns have changed, which ids they have now, and whether a dataset may follow. Views are bound to
// ids, and hold nothing back. What is not published together with the columns has names, so following stops where a name
// that it uses comes to mean another column, or may.
package import Base
internal import Catalog
internal import ColumnBinding
internal import Columnar

struct SourceMigration {
    private let before: SourceColumns
    private let after: SourceColumns
    private let spec: DatasetSpec
    /// The source has no ids of columns, but renames, retypes and moves them in one statement.
    private let altersInPlace: Bool
    /// Each former column's folded name, and its folded name now unless it has gone.
    private let successors: [(old: String, new: String?)]
    /// False where `before` may lack columns that the dataset had at its upgrade to 0.9.
    var knowsAllColumns: Bool = true

    init(before: SourceColumns, after: SourceColumns, of spec: DatasetSpec, in type: CatalogType?) {
        (self.before, self.after, self.spec, altersInPlace) = (before, after, spec, type == .mysql)
        let names: Set<String> = Set(after.columns.map(\.foldedName))
        let hasIDs: Bool = before.origins.table == after.origins.table && !after.origins.ids.isEmpty
        let byID: [Substring: String] = Dictionary(after.origins.ids.map { (Self.ownID($1), $0) }) { first, _ in first }
        successors = before.columns.map(\.foldedName).map { name in
            if hasIDs, let id = before.origins.ids[name] { return (name, byID[Self.ownID(id)]) }
            return (name, names.contains(name) ? name : nil)
        }
    }

    /// Without those of its nested fields.
    private static func ownID(_ id: String) -> Substring { id.prefix { !"{[".contains($0) } }

    /// The new columns, with their ids.
    var result: SourceColumns {
        var result: SourceColumns = after
        result.origins.lineage = before.origins.lineage.following(successors)
        let names: [String] = before.columns.map(\.name)
        let isChanged: Bool = names != after.columns.map(\.name) || successors.contains { $0.old != $0.new }
        if isChanged, knowsAllColumns, result.origins.lineage.firstNames == nil {
            result.origins.lineage.firstNames = names
        }
        return result
    }

    private var added: [String] {
        let old: Set<String> = Set(successors.map(\.old))
        return after.columns.map(\.foldedName).filter { !old.contains($0) }
    }

    /// The folded names that no column has any more.
    private var gone: [String] {
        let new: Set<String> = Set(after.columns.map(\.foldedName))
        return successors.map(\.old).filter { !new.contains($0) }
    }

    /// The folded names that have passed from one column to another.
    private var reassigned: [String] {
        let gone: [String] = gone
        return successors.filter { $0.old != $0.new && !gone.contains($0.old) }.map(\.old)
    }

    /// The folded names that come back for another column, however long ago they went.
    private var returned: [String] { added.filter(result.origins.lineage.isReused) }

    private var hasOnlyNames: Bool {
        before.origins.ids.isEmpty || after.origins.ids.isEmpty || before.origins.table != after.origins.table
    }

    /// Where the source has only names: see `AmbiguousNames`. So is a name that a failed refresh has found missing.
    private var doubtful: [AmbiguousNames.Doubt] {
        guard hasOnlyNames else { return [] }
        // Without `follow`, releases before 0.9 kept no trace of the source's order.
        let isOrdered: Bool = before.isComplete || spec.onSchemaChange == .follow
        let names = AmbiguousNames(old: before.inSourceOrder, new: isOrdered ? after.inSourceOrder : after.columns)
        // A column that has only left the dataset's list has not been renamed.
        let dropped: [AmbiguousNames.Doubt] = names.afterDrops.filter { !after.origins.order.contains($0.other ?? "") }
        let missed: [String] = (spec.checkedColumns?.origins.missed ?? []).filter { successor(of: $0) != nil }
        return dropped + (isOrdered ? names.afterMoves(ofAnyType: altersInPlace) : []) + missed.map { ($0, nil) }
    }

    /// The folded names that may have passed to a column which the dataset's list hides from everybody.
    private var takenByUnlisted: [AmbiguousNames.Doubt] {
        guard hasOnlyNames, !before.origins.unlisted.isEmpty else { return [] }
        let names = AmbiguousNames(old: before.withUnlisted.inSourceOrder, new: after.withUnlisted.inSourceOrder)
        let hidden = Set<String>(before.origins.unlisted.map(\.foldedName)).subtracting(after.columns.map(\.foldedName))
        return (names.afterDrops + names.afterMoves(ofAnyType: false)).filter { doubt in
            successor(of: doubt.name) != nil && doubt.other.map(hidden.contains) == true
        }
    }

    /// The folded name now of a former column.
    private func successor(of name: String) -> String? { successors.first { $0.old == name }?.new }

    /// As `ColumnOrigin` spells them. nil where they cannot be compared.
    private func ids(of name: String) -> (was: String, now: String)? {
        guard before.origins.table == after.origins.table, let was = before.origins.ids[name], was.contains(":"),
            let now = successor(of: name).flatMap({ after.origins.ids[$0] })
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
        let old: [String] = labels(column.type)
        guard !old.isEmpty, let name = successor(of: column.foldedName) else { return [] }
        let new: [String] = labels(after.columns.first { $0.foldedName == name }?.type)
        guard !new.isEmpty, new.filter(old.contains) != old else { return [] }
        return old.indices.filter { $0 >= new.count || new[$0] != old[$0] }.map { old[$0] }
    }

    /// The first column with a nested field or an enum label that has a new name.
    private var renamedWithin: ColumnDefinition? {
        before.columns.first { !reassignedFields(of: $0.foldedName).isEmpty || !renamedLabels(of: $0).isEmpty }
    }

    /// False where `requireSafe` could refuse nothing.
    var mayChangeMeaning: Bool {
        successors.contains { $0.old != $0.new } || !returned.isEmpty || !doubtful.isEmpty || renamedWithin != nil
            || !takenByUnlisted.isEmpty
    }

    /// Why a query or a right that names a column might now mean other values, for a caller who knows of no uses.
    func changeOfMeaning(isRestricted: Bool) -> String? {
        let names: [String] =
            reassigned + takenByUnlisted.map(\.name) + (isRestricted ? returned + doubtful.map(\.name) : [])
        return names.first.map { "\"\($0)\" may be another column now" }
            ?? renamedWithin.map { "a field or label of \"\($0.name)\" was renamed" }
    }

    /// A change that leaves the types alone and still needs a new version, if the dataset is to equal its source.
    var rearrangement: String? {
        if let name = reassigned.first { return "\"\(name)\" is another column now" }
        let isInOrder: Bool = after.columns.map(\.name).starts(with: before.columns.map(\.name))
        return isInOrder ? nil : "its columns were reordered or renamed"
    }

    /// A grant may outlast its column, and would open a new one of that name.
    func refuseNewColumns(grantedBy grants: [ColumnUse]) throws(LeibrixError) {
        try refuse(added, "is a new column", grants)
    }

    /// Throws `incompatibleSchema` if one of the uses would be left without its column, or with another.
    func requireSafe(for uses: [ColumnUse]) throws(LeibrixError) {
        let (earlierRenames, renames) = (before.renames, result.renames)
        let uses: [ColumnUse] = uses.map { $0.following(earlierRenames) }
        let named: [ColumnUse] = uses.filter { $0.kind != .view }
        try refuse(reassigned, "is another column now", named)
        let dropped: Set<String> = result.dropped
        for name in gone {
            // What follows a column gets its new name, or is invalid without it.
            let isSettled: Bool = renames[name] != nil || dropped.contains(name)
            try refuse([name], "is gone", named.filter { $0.kind != .reader && !(isSettled && $0.follows(name)) })
        }
        try refuse(takenByUnlisted.map(\.name), "may be another column now", uses.filter { $0.kind == .option })
        // A definition names an absent column only if ALTER DATASET has just written it.
        try refuse(returned, "is another column now", named.filter { $0.kind != .option })
        for doubt in doubtful {
            // A grant of both shows nothing new, and a view that has lost the other is invalid.
            let isGone: Bool = doubt.other.map(gone.contains) ?? false
            let exposing: [ColumnUse] = uses.filter { use in
                let isHarmless: Bool = use.kind == .grant || use.kind == .view && isGone
                return use.kind != .option && !(isHarmless && doubt.other.map(use.mentions) == true)
            }
            try refuse([doubt.name], "may be another column now", exposing)
        }
        for column in before.columns {
            let name: String = column.foldedName
            let readers: [ColumnUse] = uses.filter { $0.mentions(name) || $0.mentions(successor(of: name) ?? name) }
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

    private func refuse(_ names: [String], _ what: String, _ uses: [ColumnUse]) throws(LeibrixError) {
        for name in names {
            if let use = uses.first(where: { $0.mentions(name) }) { throw refusal(name, what, use) }
        }
    }

    private func refusal(_ name: String, _ what: String, _ use: ColumnUse) -> LeibrixError {
        LeibrixError(
            .incompatibleSchema, "\"\(name)\" of \(spec.sourceName) \(what), and \(use.owner) names it",
            hint: "The old version keeps serving. Change or remove \(use.owner), or accept the source's "
                + "columns with CREATE OR REPLACE DATASET.")
    }

    static func text(_ columns: [ColumnDefinition]) -> String {
        columns.map { "\(sqlIdentifierIfNeeded($0.name)) \($0.type)" }.joined(separator: ", ")
    }
}

extension SourceColumns {
    fileprivate var withUnlisted: SourceColumns { SourceColumns(columns + origins.unlisted, origins: origins) }

    fileprivate var inSourceOrder: [ColumnDefinition] {
        let places: [String: Int] = Dictionary(zip(origins.order, 0...)) { first, _ in first }
        return columns.sorted { places[$0.foldedName] ?? .max < places[$1.foldedName] ?? .max }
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
