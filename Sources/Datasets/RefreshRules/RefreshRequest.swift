internal import Base

/// One REFRESH DATASET, which publishes all its datasets or none.
public struct RefreshRequest: Sendable, Equatable {
    public struct Target: Sendable, Equatable {
        public var dataset: String
        /// The snapshot of its source to wait for and to publish; nil for the newest.
        public var snapshot: String?

        public init(_ dataset: String, snapshot: String? = nil) { (self.dataset, self.snapshot) = (dataset, snapshot) }
    }

    /// Their READY sets are one write to a cluster's store, which limits the operations of a write.
    package static let targetsMax: Int = 100

    public var targets: [Target]
    /// Reads all of each source, for every copy.
    public var isFull: Bool
    /// FORCE: `max_shrink` does not apply.
    public var acceptsShrink: Bool

    public init(_ targets: [Target], isFull: Bool = false, acceptsShrink: Bool = false) {
        (self.targets, self.isFull, self.acceptsShrink) = (targets, isFull, acceptsShrink)
    }

    /// Whether it asks for more than one dataset's newest rows.
    package var isExact: Bool { targets.count > 1 || targets.contains { $0.snapshot != nil } }

    /// The statement that returns its receipts, for datasets that are named as system tables show them.
    package var statement: String {
        let list: [String] = targets.map { target in
            let parts = target.dataset.unicodeScalars.split(
                separator: ".", maxSplits: 1, omittingEmptySubsequences: false)
            let name: String = parts.map { sqlIdentifier(String($0)) }.joined(separator: ".")
            return name + (target.snapshot.map { " SNAPSHOT \(sqlString($0))" } ?? "")
        }
        let words: String = (isFull ? " FULL" : "") + (acceptsShrink ? " FORCE" : "")
        return "REFRESH DATASET \(list.joined(separator: ", "))\(words) RETURNING *"
    }
}
