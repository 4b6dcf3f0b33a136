/// The first rows of each group in an order, over the whole stream.
struct TopPlan: Sendable {
    struct Order: Sendable, Hashable {
        var scalar: Scalar
        var isDescending: Bool
        var nullsFirst: Bool
    }

    /// What a row's number is, where it is a column of the result.
    enum Rank: Sendable { case rowNumber, rank, denseRank }

    var keys: [Scalar]
    var order: [Order]
    var count: Int
    /// Rows leave when the input ends, in their order, instead of as they come and go.
    var isFinal: Bool
    /// A key that is event time, and how far it may lie before the watermark: groups behind that are closed.
    var timeKey: Int?
    var timeLag: Int64
    /// Rows that come may be taken back: all are kept.
    var retracts = false
    var rank: Rank?
    var ttl: StateTTL?
    /// Which keys decide the core.
    var partition: [Int] = []

    /// The columns of a stored row: those of the input, then the values of the order.
    func storedKinds(_ child: PlanNode) -> [LaneKind] { child.kinds + order.map { $0.scalar.type.laneKind ?? .int } }
}
