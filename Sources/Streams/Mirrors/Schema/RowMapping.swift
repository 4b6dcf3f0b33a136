internal import Base
internal import Catalog
internal import Columnar

/// From a source's rows to its mirror's: the order of columns, the filter, and what identifies a row.
struct RowMapping {
    /// The source's column for each of the table's.
    let sources: [Int?]
    /// The table's columns that identify a row.
    let key: [Int]
    let filter: RowFilter?

    init(_ mirror: MirroredTable) throws(LeibrixError) {
        let (table, columns) = (mirror.table, mirror.source.columns)
        sources = table.columns.map { column in columns.firstIndex { $0.isMirrored && $0.name == column.name } }
        let logged = sources.enumerated().filter { $0.element.flatMap { columns[$0].generation } == nil }.map(\.offset)
        key = table.primaryKey?.columns.compactMap(table.position(ofAttribute:)) ?? logged
        let described = table.columns.map { column in
            var described = SourceTable.Column(name: column.name, type: column.type, declared: "")
            if case .enumeration(let labels) = column.type { (described.type, described.labels) = (.varchar, labels) }
            return described
        }
        filter = try RowFilter(mirror.state.filter, columns: described)
    }

    /// nil for a row that the filter leaves out.
    func row(_ source: [Value]) throws(LeibrixError) -> [Value]? {
        let row = sources.map { $0.map { source[$0] } ?? Value.null }
        return try filter?.admits(row) == false ? nil : row
    }

    func identity(_ row: [Value]) -> [Value] { key.map { Self.hashable(row[$0]) } }

    /// NaN has to equal itself, and a decimal's width does not matter.
    static func hashable(_ value: Value) -> Value {
        switch value {
        case .real, .double, .decimal: .optional(value.plainText)
        case .list(let items): .list(items.map(hashable))
        default: value
        }
    }
}
