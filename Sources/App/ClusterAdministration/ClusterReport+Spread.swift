// Which periods of spread datasets are where, for leibrix.assignments and `leibrix status`.
internal import Catalog
internal import ClusterStore
package import Columnar

extension ClusterReport {
    private static let listedPeriodsMax: Int = 4

    /// One table with a row for each holder, or none if no dataset is spread.
    static func spreadTables(_ view: ClusterView) -> [(title: String, columns: [String], rows: [[String]])] {
        let rows = view.listedDatasets.flatMap { shard -> [[String]] in
            let byWorker = Dictionary(grouping: view.copies(ofSpread: shard), by: \.worker)
            return byWorker.sorted { $0.key < $1.key }.map { worker, copies -> [String] in
                let newest = copies.prefix(listedPeriodsMax).map(\.label)
                let listed = newest + (copies.count > newest.count ? ["…"] : [])
                let counts = [copies.count, copies.count(where: \.isServing)].map { String($0) }
                return [shard.tenant, copies[0].dataset.name, worker] + counts + [listed.joined(separator: ", ")]
            }
        }
        return rows.isEmpty ? [] : [("spread", ["tenant", "dataset", "worker", "periods", "serving", "newest"], rows)]
    }
}

extension PeriodCopy {
    /// Of leibrix.assignments.
    package var row: [Value] {
        func moment(_ milliseconds: Int64?) -> Value {
            milliseconds.map { .timestampTZ(Int64(clamping: Int128($0) * 1_000)) } ?? .null
        }
        return [
            .string(dataset.tenant), .string(dataset.name), .string(worker), .boolean(isServing), .string(label),
            moment(range?.startMS), moment(range?.endMS),
        ]
    }
}
