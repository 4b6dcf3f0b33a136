package import Base
package import Catalog
package import DuckDBKit

/// What a worker that plans statements needs to know of some periods of a spread dataset.
package struct ShareSummary: Sendable {
    package let columns: [ColumnDefinition]
    package let rows: Int64
    /// By column: an estimate, or 0.
    package let distinct: [UInt64]
    /// By column.
    package let bounds: [ValueBounds]
    /// The time column's, by period.
    package let times: [Int64: ValueBounds]

    package var json: JSON {
        func coded(_ bounds: ValueBounds) -> [JSON] {
            [.integer(bounds.min), .integer(bounds.max), .bool(bounds.hasNulls)]
        }
        return [
            "columns": .array(columns.map(\.json)), "rows": .integer(rows),
            "distinct": .array(distinct.map { .integer(Int64(clamping: $0)) }),
            "bounds": .array(bounds.map { .array(coded($0)) }),
            "times": .array(times.map { .array(coded($0.value) + [.integer($0.key)]) }),
        ]
    }
}

extension ShareSummary {
    package init?(json: JSON) {
        func decoded(_ item: JSON) -> ValueBounds? {
            guard let parts = item.array, parts.count >= 3, let min = parts[0].integer, let max = parts[1].integer
            else { return nil }
            return ValueBounds(min: min, max: max, hasNulls: parts[2].bool ?? true)
        }
        guard let columns = json["columns"]?.all({ ColumnDefinition(json: $0) }), let rows = json["rows"]?.integer,
            let distinct = json["distinct"]?.all(\.integer), let bounds = json["bounds"]?.all(decoded),
            let times = json["times"]?.all(decoded), let periods = json["times"]?.all({ $0.array?.last?.integer }),
            distinct.count == columns.count, bounds.count == columns.count
        else { return nil }
        self.init(
            columns: columns, rows: rows, distinct: distinct.map { UInt64(clamping: $0) }, bounds: bounds,
            times: Dictionary(zip(periods, times)) { $1 })
    }
}
