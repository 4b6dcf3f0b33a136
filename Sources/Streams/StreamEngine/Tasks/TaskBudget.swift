/// Decides from a stream's past turns whether it may take the next on the thread that pushes. A turn is one call into
/// the stream, with a chunk at most, without the time of the streams that read it. Times are in nanoseconds.
struct TaskBudget {
    /// Added to a record's slice for each row, so that a fast stream does not overrun on a large batch.
    private static let rowAllowance = 2_000
    /// Added to a turn's slice for each row before the turn counts as debt.
    private static let slowRowAllowance = 20_000
    /// After such a turn every call is timed, not only a sample.
    private static let notableTurn = 100_000
    /// A stream that calls functions yields in advance for so many times the length of a long turn.
    private static let cautionFactor = 100
    private static let cautionMax = 600_000_000_000

    private let slice: Int
    /// It calls functions whose cost is unknown to the engine.
    private let callsFunctions: Bool
    private var record: Int64 = -1
    /// By `record`, beyond the allowance of its rows.
    private var spent = 0
    private var hasOverrun = false
    /// How far recent turns were beyond their slices. Each chunk within its slice halves it.
    private var debt = 0
    private var lastChunk: (nanos: Int, rows: Int)?
    private var cautiousUntil = 0
    /// Records that took longer than their slice.
    private(set) var overruns = 0

    init(slice: Int, callsFunctions: Bool) { (self.slice, self.callsFunctions) = (slice, callsFunctions) }

    /// Pushes do not wait for a slow stream. One stall of the machine must not make a stream slow.
    var isSlow: Bool { debt > TaskLimits.patienceNanos }

    /// Whether small chunks are worth timing too.
    var isWatched: Bool { callsFunctions || debt > 0 || lastChunk?.nanos ?? 0 > Self.notableTurn }

    mutating func charge(_ nanos: Int, rows: Int, record: Int64, now: Int) {
        if record != self.record { (self.record, spent, hasOverrun) = (record, 0, false) }
        spent = max(0, spent + nanos - rows * Self.rowAllowance)
        if spent > slice, !hasOverrun { (hasOverrun, overruns) = (true, overruns + 1) }
        let excess = nanos - slice - rows * Self.slowRowAllowance
        if excess > 0 {
            debt = min(debt + excess, 2 * TaskLimits.patienceNanos)
        } else if rows > 0 {
            debt /= 2
        }
        if rows > 0 { lastChunk = (nanos, rows) }
        if nanos > slice { cautiousUntil = max(cautiousUntil, now + min(nanos * Self.cautionFactor, Self.cautionMax)) }
    }

    /// A turn cannot be interrupted, so a stream that calls functions also yields before one that may be long.
    func mustYield(before rows: Int, record: Int64, now: Int) -> Bool {
        if isSlow || hasOverrun && record == self.record { return true }
        guard callsFunctions else { return false }
        guard let lastChunk else { return rows > 0 }
        return now < cautiousUntil || lastChunk.nanos / lastChunk.rows * rows > slice
    }
}

enum TaskLimits {
    /// A push waits for a stream that has yielded until its debt, or one turn, is this long.
    static let patienceNanos = 500_000_000
    /// Rows in a lane's backlog, or its bytes, at which pushes into its sources wait.
    static let backlogRowsMax = 100_000
    static let backlogBytesMax = 32 << 20
    /// Bytes of all backlogs at which a push waits in the middle of its record, and so holds up all others.
    static let totalBytesMax = 128 << 20
    /// What a call counts for beside its rows.
    static let callBytes = 256
    /// Lanes that run at once. Further ones take turns with them, a slice each.
    static let threadsMax = 16
}
