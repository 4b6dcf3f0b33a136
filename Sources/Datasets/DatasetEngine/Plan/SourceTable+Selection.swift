internal import Base
internal import Catalog
internal import Columnar

extension SourceTable {
    /// The columns that a dataset asks for, in the types that segments hold. Throws `undefinedColumn`, `notSupported`.
    func columns(selectedBy spec: DatasetSpec) throws(LeibrixError) -> [ColumnDefinition] {
        let wanted = Set(spec.selection.columns.map(ColumnDefinition.folded))
        for column in refusedColumns where wanted.isEmpty || wanted.contains(ColumnDefinition.folded(column.name)) {
            throw LeibrixError(
                .notSupported,
                "column \"\(column.name)\" of \(spec.sourceName) has \(column.feature), which is not read",
                hint: "List the other columns: CREATE DATASET name (column, …) FROM \(spec.sourceName).")
        }
        let listed = try spec.selection.columns.map { name throws(LeibrixError) in try EpochKeys.column(name, columns) }
        let selected: [ColumnDefinition] = listed.isEmpty ? columns : listed
        if let column = selected.first(where: { !$0.type.isWellFormed }) {
            throw LeibrixError(
                .notSupported,
                "column \"\(column.name)\" of \(spec.sourceName) has the type \(column.type), which is invalid",
                hint:
                    "A DECIMAL has 1 to 38 digits, and no more behind its point. Cast it at the source, or leave it out."
            )
        }
        return selected.map { column in
            column.storedForm.map { ColumnDefinition(column.name, $0.type) } ?? column
        }
    }

    mutating func refuse(_ refused: [RefusedColumn]) {
        let names = Set(refused.map { ColumnDefinition.folded($0.name) })
        columns.removeAll { names.contains($0.foldedName) }
        refusedColumns = refused
    }

    /// A file's bounds of numbers or texts are not bounds in time.
    var withoutTimeBounds: SourceTable {
        var table = self
        for index in files.indices {
            (table.files[index].timeBounds, table.files[index].times) = (nil, nil)
            table.files[index].mayHaveNullTimes = true
        }
        return table
    }

    /// The table as a dataset reads it: nothing is checked against, or skipped by, bounds that may be false.
    func withTrustedStatistics(for spec: DatasetSpec) -> SourceTable {
        guard !spec.trustsStatistics else { return self }
        var table: SourceTable = withoutTimeBounds
        (table.ranges, table.prunedColumn) = ([:], nil)
        let hidden: [(column: String, sql: String)] = columns.filter { $0.storedForm == nil }.map {
            ($0.name, SQLText.withoutPushdown(sqlIdentifier($0.name)))
        }
        guard !hidden.isEmpty else { return table }
        table.relation = ServerAdapter.replacing(hidden, in: relation)
        if let part {
            table.part = { (files) throws(LeibrixError) in ServerAdapter.replacing(hidden, in: try part(files)) }
        }
        return table
    }
}

extension DatasetSpec {
    /// The folded names of its column list, and of the columns that its options name.
    var namedColumns: Set<String> {
        let keys: [String?] = [timeColumn, sharding?.column]
        return Set((selection.columns + dimensions.map(\.column) + keys.compactMap { $0 }).map(ColumnDefinition.folded))
    }

    /// False only for a column of the source that the dataset neither loads nor chooses rows by.
    func mayRead(_ column: String) -> Bool {
        selection.columns.isEmpty || namedColumns.contains(ColumnDefinition.folded(column))
            || selection.filter?.lowercased().contains(sqlIdentifier(column.lowercased()).dropFirst().dropLast())
                == true
    }
}

extension DataType {
    /// DuckDB's readers pass on a source's precision and scale unchecked, and no column can be made of a wrong pair.
    fileprivate var isWellFormed: Bool {
        switch base {
        case .decimal(let width, let scale): (1...38).contains(width) && scale <= width
        case .list(let element), .array(let element, _): element.isWellFormed
        case .map(let key, let value): key.isWellFormed && value.isWellFormed
        case .structure(let fields), .union(let fields): fields.allSatisfy(\.type.isWellFormed)
        default: true
        }
    }
}

extension ColumnDefinition {
    /// For a type that segments do not hold: the one that stands in for it, and the conversion.
    var storedForm: (type: DataType, sql: String)? { Self.storedForm(type, sqlIdentifier(name), depth: 0) }

    /// A cast of the whole would make JSON's null of a NULL inside.
    private static func storedForm(_ type: DataType, _ cell: String, depth: Int) -> (type: DataType, sql: String)? {
        let item = "__lbx_item\(depth)"
        switch type.base {
        case .other("GEOMETRY"): return (.blob, "ST_AsWKB(\(cell))")
        case .other("VARIANT"): return (.json, "CASE WHEN \(cell) IS NOT NULL THEN \(cell)::JSON END")
        case .list(let element):
            guard let form = storedForm(element, item, depth: depth + 1) else { return nil }
            return (.list(form.type), "list_transform(\(cell), lambda \(item): \(form.sql))")
        case .map(let key, let value):
            guard let form = storedForm(value, item, depth: depth + 1) else { return nil }
            let values = "list_transform(map_values(\(cell)), lambda \(item): \(form.sql))"
            return (.map(key: key, value: form.type), "map(map_keys(\(cell)), \(values))")
        case .structure(let fields):
            let cells = fields.map { SQLText.field([$0.name], of: cell) }
            let forms = zip(fields, cells).map { storedForm($0.type, $1, depth: depth) }
            guard forms.contains(where: { $0 != nil }) else { return nil }
            let members = fields.indices.map { "\(sqlIdentifier(fields[$0].name)) := \(forms[$0]?.sql ?? cells[$0])" }
            return (
                .structure(zip(fields, forms).map { DataType.Field($0.name, $1?.type ?? $0.type) }),
                "CASE WHEN \(cell) IS NOT NULL THEN struct_pack(\(members.joined(separator: ", "))) END"
            )
        default: return nil
        }
    }
}
