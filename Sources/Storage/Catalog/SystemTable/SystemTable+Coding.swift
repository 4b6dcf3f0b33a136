// Rows of schema leibrix on their way between processes. Both have the same columns: a value's type is its column's.
package import Base
package import Columnar

extension SystemTable {
    package func coded() throws(LeibrixError) -> JSON {
        .array(try rows().map { row in .array(row.map(Self.coded)) })
    }

    package func rows(coded json: JSON) -> [[Value]] {
        (json.array ?? []).compactMap { row in
            guard let values = row.array, values.count == columns.count else { return nil }
            return zip(values, columns).map { Self.value($0, $1.type) }
        }
    }

    /// For a file, which a later release may read: with the names of the columns.
    package func stored(_ rows: [[Value]]) -> JSON {
        ["columns": .array(columns.map { .string($0.name) }), "rows": .array(rows.map { .array($0.map(Self.coded)) })]
    }

    /// nil for what `stored` has not made. Columns that have been added since are NULL.
    package func rows(stored: JSON) -> [[Value]]? {
        guard let names = stored["columns"]?.array, let rows = stored["rows"]?.array else { return nil }
        let places: [Int?] = columns.map { names.firstIndex(of: .string($0.name)) }
        return rows.compactMap(\.array).filter { $0.count == names.count }.map { row in
            zip(places, columns).map { place, column in place.map { Self.value(row[$0], column.type) } ?? .null }
        }
    }

    private static func coded(_ value: Value) -> JSON {
        switch value {
        case .null: .null
        case .boolean(let flag): .bool(flag)
        case .integer(let number), .timestampTZ(let number): .integer(number)
        case .double(let number): .number(number)
        case .string(let text): .string(text)
        case .list(let items): .array(items.map(coded))
        default: .string("\(value)")
        }
    }

    private static func value(_ json: JSON, _ type: DataType) -> Value {
        switch (json, type) {
        case (.null, _): .null
        case (.bool(let flag), _): .boolean(flag)
        case (.integer(let micros), .timestampTZ): .timestampTZ(micros)
        case (_, .double): json.double.map { .double($0) } ?? .null
        case (.integer(let number), _): .integer(number)
        case (.string(let text), _): .string(text)
        case (.array(let items), .list(let item)): .list(items.map { value($0, item) })
        default: .null
        }
    }
}
