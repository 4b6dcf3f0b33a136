internal import Base
package import Catalog
internal import Columnar
internal import Platform
internal import QueryChecks

extension UsageLog {
    private var kept: UsageHistory? { history.withLock { $0 } }

    /// leibrix.usage, query_shapes and query_shapes_by_day, of one tenant or of all.
    package func systemTables(of tenant: String?) -> [SystemTable] {
        let usage = SystemTable(schema: "leibrix", name: "usage", columns: UsageRow.columns) {
            [self] () throws(LeibrixError) in try kept?.usageRows(of: tenant) ?? []
        }
        let shapes = SystemTable(schema: "leibrix", name: "query_shapes", columns: ShapeTotals.columns) {
            [self] () throws(LeibrixError) in ShapeRow.merged(try kept?.shapeRows(of: tenant) ?? [])
        }
        let columns: [DataType.Field] = [DataType.Field("day", .timestampTZ)] + ShapeTotals.columns
        let days = SystemTable(schema: "leibrix", name: "query_shapes_by_day", columns: columns) {
            [self] () throws(LeibrixError) in
            try (kept?.shapeRows(of: tenant) ?? []).map { row in
                let micros: Int64 = row[ShapeRow.slowestAt].storedInteger
                return [.timestampTZ(micros - micros % UsageLimits.dayMicros)] + row
            }
        }
        return [usage, shapes, days]
    }

    /// Adds the stored rows to the dataset engine's leibrix.loads. Other tables stay as they are.
    package func withHistory(_ table: SystemTable) -> SystemTable {
        guard table.name == "loads" else { return table }
        return SystemTable(schema: table.schema, name: table.name, columns: table.columns) {
            [self] () throws(LeibrixError) in
            if let kept { try kept.loadRows() } else { try table.rows() }
        }
    }

    /// Blocks.
    package func removeHistory(of tenant: String) { kept?.remove(tenant: tenant) }

    /// `metrics` in Prometheus's format, of one tenant or of all.
    package func metricsText(of tenant: String?) -> String {
        guard let tenant else { return metrics.prometheusText() }
        // A quote within a name is escaped, so no other tenant's label begins like this.
        let label: [UInt8] = Array("{tenant=\"\(tenant)\"".utf8)
        let lines: [Substring] = metrics.prometheusText().split(separator: "\n").filter { line in
            line.hasPrefix("#") || line.utf8.drop { $0 != UInt8(ascii: "{") }.starts(with: label)
        }
        return lines.map { $0 + "\n" }.joined()
    }
}
