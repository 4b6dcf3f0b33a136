/// The memory of one cache or learned structure: a row of leibrix.memory.
package struct LedgerEntry: Sendable, Equatable {
    package enum Kind: String, Sendable {
        case result, plan, statement, partial, rollup, index, selection
        case joinIndex = "join index"
        case joinExtract = "join extract"
        case valueNumbers = "value numbers"
        case blockBounds = "block bounds"
        case virtualColumn = "virtual column"
        case storedSubquery = "stored subquery"
        case sharedPart = "shared part"
        case freeBlock = "free block"

        /// The setting that it counts against, or "process" for what has a limit of its own.
        var budget: String {
            switch self {
            case .result, .joinIndex, .joinExtract, .sharedPart: "memory"
            case .plan, .statement, .freeBlock: "process"
            case .partial, .rollup, .index, .selection, .valueNumbers, .blockBounds, .virtualColumn, .storedSubquery:
                "dataset_memory"
            }
        }
    }

    package let kind: Kind
    package let relation: String?
    package let name: String?
    package var bytes: Int
    /// These are nil where they are not known.
    package var entries: Int?
    package var hits: Int?
    package var savedNanos: Int?
    package var spentNanos: Int?

    package init(
        _ kind: Kind, relation: String? = nil, name: String? = nil, bytes: Int, entries: Int? = nil, hits: Int? = nil,
        savedNanos: Int? = nil, spentNanos: Int? = nil
    ) {
        (self.kind, self.relation, self.name, self.bytes) = (kind, relation, name, bytes)
        (self.entries, self.hits, self.savedNanos, self.spentNanos) = (entries, hits, savedNanos, spentNanos)
    }

    mutating func add(_ other: LedgerEntry) {
        func sum(_ a: Int?, _ b: Int?) -> Int? { a.map { $0 + (b ?? 0) } ?? b }
        (bytes, entries, hits) = (bytes + other.bytes, sum(entries, other.entries), sum(hits, other.hits))
        (savedNanos, spentNanos) = (sum(savedNanos, other.savedNanos), sum(spentNanos, other.spentNanos))
    }
}
