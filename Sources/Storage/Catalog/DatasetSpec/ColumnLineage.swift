// The ids of a dataset's columns. An id is the folded name that the column arrived with, and the number of columns that
// had left that name before. So the workers of a cluster agree on an added column's id without asking each other, and a
// dataset of an earlier release has ids without a migration.
//
//   at the source              columns              renamed                 vacated
//                              note#0, pin#0
//   DROP note                  pin#0                                        note: [note#0]
//   RENAME pin TO note         pin#0                note: pin#0             and pin: [pin#0]
//   ADD pin                    pin#0, pin#1
internal import Base

package struct ColumnLineage: Sendable, Hashable {
    /// By folded name: the ids of the columns that arrived under another name.
    private var renamed: [String: String] = [:]
    /// By folded name: the ids of the columns that have left it, the earliest first.
    private var vacated: [String: [String]] = [:]
    /// The names of the columns before their first change, which views of releases before 0.9 are bound to.
    package var firstNames: [String]?
    /// The id of the dataset whose columns these were, before a transaction block replaced it.
    package var firstDatasetID: Int64?

    package init() {}

    /// Of the first column that has a name.
    package static func firstID(of name: String) -> String { ColumnDefinition.folded(name) + "#0" }

    /// Of the column that has the name now, or that gets it next.
    package func id(of name: String) -> String {
        let name: String = ColumnDefinition.folded(name)
        return renamed[name] ?? "\(name)#\(vacated[name]?.count ?? 0)"
    }

    /// The folded name of a column; nil once it has gone.
    package func name(of id: String) -> String? {
        let name: String =
            renamed.first { $0.value == id }?.key ?? String(id[..<(id.lastIndex(of: "#") ?? id.endIndex)])
        return self.id(of: name) == id ? name : nil
    }

    /// Whether another column than today's has had the name.
    package func isReused(_ name: String) -> Bool {
        vacated[ColumnDefinition.folded(name)]?.contains { $0 != id(of: name) } == true
    }

    /// The folded names whose last column was the one that has this name now.
    package func formerNames(of name: String) -> [String] {
        guard let id = renamed[ColumnDefinition.folded(name)] else { return [] }
        return vacated.filter { $0.value.last == id }.map(\.key)
    }

    /// The folded names whose last columns have gone. Others may have them by now.
    package var droppedNames: Set<String> { Set(vacated.filter { $0.value.last.flatMap(name(of:)) == nil }.keys) }

    /// `successors` has each former column's folded name, and its folded name now unless it has gone.
    package func following(_ successors: [(old: String, new: String?)]) -> ColumnLineage {
        var next: ColumnLineage = self
        let moved: [(old: String, new: String?)] = successors.filter { $0.old != $0.new }
        for (old, _) in moved {
            next.vacated[old, default: []].append(id(of: old))
            next.renamed[old] = nil
        }
        for case (let old, let new?) in moved { next.renamed[new] = id(of: old) }
        return next
    }

    /// Whether all columns have the same ids in both.
    package func hasIDs(of other: ColumnLineage) -> Bool { renamed == other.renamed && vacated == other.vacated }
}

extension ColumnLineage {
    init(json: JSON) {
        (renamed, firstNames) = (CatalogSpec.strings(json["renamed"]), json["first"]?.names)
        firstDatasetID = json["dataset"]?.integer
        for member in json["vacated"]?.members ?? [] { vacated[member.name] = member.value.names }
    }

    var json: JSON {
        guard self != ColumnLineage() else { return .null }
        let names: [JSON.Member] = vacated.sorted { $0.key < $1.key }.map { JSON.Member($0, JSON(names: $1)) }
        return [
            "renamed": CatalogSpec.json(renamed), "vacated": .object(names),
            "first": firstNames.map { JSON(names: $0) } ?? .null, "dataset": .optional(firstDatasetID),
        ]
    }
}

extension DatasetRecord {
    /// What views, functions and pages know it by.
    package var boundID: Int64 { lineage.firstDatasetID ?? id }

    /// Of the columns that statements read here. A sharded dataset has those of its version.
    package var lineage: ColumnLineage {
        guard columns.isEmpty || spec.isSharded, let checked = spec.checkedColumns else { return origins.lineage }
        var lineage: ColumnLineage = checked.origins.lineage
        if checked.isComplete { lineage.firstNames = lineage.firstNames ?? checked.columns.map(\.name) }
        return lineage
    }

    /// What the source's next columns are compared with: those of this copy, or else those of its version.
    package var acceptedColumns: SourceColumns? {
        if columns.isEmpty || isOutdated, let checked = spec.checkedColumns { return checked }
        guard !columns.isEmpty else { return nil }
        let isDescribed: Bool = !origins.ids.isEmpty || !origins.order.isEmpty
        return SourceColumns(columns, origins: isDescribed ? origins : spec.checkedColumns?.origins ?? origins)
    }
}
