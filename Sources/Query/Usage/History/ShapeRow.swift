internal import Columnar
internal import QueryChecks

/// Rows of `ShapeTotals`.
enum ShapeRow {
    private static func place(_ name: String) -> Int { ShapeTotals.columns.firstIndex { $0.name == name } ?? 0 }

    private static let key: [Int] = ["tenant", "user", "fingerprint", "page"].map(place)
    private static let ofLastRun: [Int] = ["route", "obstacle"].map(place)
    private static let ofSlowestRun: [Int] = ["max_elapsed_ms", "visitor", "slowest_query", "slowest_at"].map(place)
    private static let calls: Int = place("calls")
    private static let cpu: Int = place("cpu_ms")
    private static let mean: Int = place("mean_elapsed_ms")
    static let slowestAt: Int = place("slowest_at")

    /// One row for each shape, the costliest first. `rows` has older ones first.
    static func merged(_ rows: [[Value]]) -> [[Value]] {
        let sums = Dictionary(rows.map { row in (key.map { row[$0].storedText }, row) }, uniquingKeysWith: add)
        return sums.values.sorted { $0[cpu].storedDouble > $1[cpu].storedDouble }
    }

    private static func add(_ old: [Value], _ new: [Value]) -> [Value] {
        var sum: [Value] = old
        let count: Int64 = old[calls].storedInteger + new[calls].storedInteger
        let elapsed: Double = [old, new].reduce(0) { $0 + $1[mean].storedDouble * Double($1[calls].storedInteger) }
        (sum[calls], sum[mean]) = (.integer(count), .double(elapsed / Double(max(count, 1))))
        sum[cpu] = .double(old[cpu].storedDouble + new[cpu].storedDouble)
        let isSlower: Bool = new[ofSlowestRun[0]].storedDouble >= old[ofSlowestRun[0]].storedDouble
        for column in ofLastRun + (isSlower ? ofSlowestRun : []) { sum[column] = new[column] }
        return sum
    }
}
