internal import Base
internal import Catalog
internal import Columnar

extension SourceTable {
    /// The columns that a dataset asks for, in the types that segments hold. Throws `undefinedColumn`.
    func columns(selectedBy spec: DatasetSpec) throws(LeibrixError) -> [ColumnDefinition] {
        let listed = try spec.selection.columns.map { name throws(LeibrixError) in try EpochKeys.column(name, columns) }
        return (listed.isEmpty ? columns : listed).map { column in
            column.storedForm.map { ColumnDefinition(column.name, $0.type) } ?? column
        }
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
}

extension ColumnDefinition {
    /// For a type that segments do not hold: the one that stands in for it, and the conversion.
    var storedForm: (type: DataType, sql: String)? {
        let cell = sqlIdentifier(name)
        return switch type.base {
        case .other("GEOMETRY"): (.blob, "ST_AsWKB(\(cell))")
        case .other("VARIANT"): (.json, "CASE WHEN \(cell) IS NOT NULL THEN \(cell)::JSON END")
        default: nil
        }
    }
}
