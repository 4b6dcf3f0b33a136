// How long operators take. Before each stands a meter; the clock is looked at for chunks that are worth it, and of small ones, which a look
// at the clock would cost more than the work, for one in some, which then counts for all of those.
internal import Platform
internal import Synchronization

/// Whose time runs, in the operators of one core.
final class Stopwatch {
    fileprivate static let measuredRows = 128
    /// Of smaller chunks, one in so many is measured. A power of two.
    fileprivate static let spacing = 64

    /// How many chunks the one on its way stands for; 0: it is not measured.
    fileprivate var weight = 0
    fileprivate var chunks = 0
    /// Nanoseconds taken by operators further down since the one at work began.
    fileprivate var below = 0

    /// What their state counts against. It is updated with the chunks that are measured, and all large ones.
    fileprivate let account: StateAccount?
    fileprivate var isStopped = false

    init(_ account: StateAccount?) { self.account = account }

    /// Nobody wants the rest of the running turn, which in a join can be very long.
    var isAbandoned: Bool { account?.isAbandoned.load(ordering: .relaxed) == true }

    fileprivate static var now: Int { Int(truncatingIfNeeded: Clock.system.monotonicNanos()) }
}

/// Hands everything on to the operator behind it, and counts that one's time without what those further down need.
final class Meter: Operator {
    private let watch: Stopwatch
    private let operatorCounts: OperatorCounts
    /// Rows come in here: it is decided whether they are measured.
    private let isFirst: Bool

    init(_ watch: Stopwatch, before next: Operator, isFirst: Bool) {
        self.watch = watch
        self.isFirst = isFirst
        operatorCounts = next.measured
        super.init("meter", next: next)
    }

    override var chunksHeldMax: Int { next!.chunksHeldMax }

    override func push(_ chunk: Chunk) {
        if watch.isStopped { return }
        if isFirst { choose(chunk.count) }
        if watch.weight == 0 && chunk.count < Stopwatch.measuredRows { return next!.push(chunk) }
        measure { next!.push(chunk) }
        guard let account = watch.account else { return }
        next!.stateOwner.charge(account)
        watch.isStopped = account.isStopped || watch.isAbandoned
    }

    override func advance(_ watermark: Int64) {
        if watch.weight == 0 { return next!.advance(watermark) }
        measure { next!.advance(watermark) }
    }

    override func rest() { next!.rest() }

    @inline(__always)
    private func choose(_ rows: Int) {
        watch.chunks &+= 1
        watch.weight = rows >= Stopwatch.measuredRows ? 1 : watch.chunks & (Stopwatch.spacing - 1) == 0 ? Stopwatch.spacing : 0
    }

    @inline(__always)
    private func measure(_ body: () -> Void) {
        let outer = watch.below
        watch.below = 0
        let start = Stopwatch.now
        body()
        let taken = Stopwatch.now - start
        operatorCounts.nanos += (taken - watch.below) * watch.weight
        watch.below = outer + taken
    }
}
