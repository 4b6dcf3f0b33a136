// The order in which a statement prefers replicas. Rollups, join indexes and stored subqueries are mostly derived from
// a statement's largest dataset, so statements that share it share an order. That is a rendezvous hash of names: all
// gateways and workers agree on it without a message, and a worker that comes or goes moves only its own share.

public struct ReplicaAffinity: Sendable, Hashable {
    /// The planner derives nothing from a smaller dataset.
    private static let largeRowsMin: Int64 = 50_000

    private let dataset: String
    /// Whether a worker learns enough from such statements to be worth a second login.
    public let isLarge: Bool

    /// `rows`: of the datasets that the statement may read, by their names with the tenant's.
    public init(rows: [String: Int64]) {
        // By powers of two, so that refreshes do not keep swapping two datasets of about one size.
        dataset = rows.lazy.map { ($1.leadingZeroBitCount, $0) }.min { $0 < $1 }?.1 ?? ""
        isLarge = rows.values.contains { $0 >= Self.largeRowsMin }
    }

    /// The most preferred first.
    public func ranked(_ workers: some Sequence<String>) -> [String] {
        workers.map { (ConsistentHash.weight(dataset, $0), $0) }.sorted { $0 > $1 }.map(\.1)
    }
}
