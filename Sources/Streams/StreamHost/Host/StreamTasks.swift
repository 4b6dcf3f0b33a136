// Waiting for streams that are behind the log (see `TaskScheduler`). The engine drains a lane whenever it needs its
// streams, but does so in the log's order, and every push waits meanwhile. So callers catch up here first.
internal import Base
internal import DuckDBKit
internal import Platform
internal import SQLPlanning
internal import StreamEngine
internal import Synchronization

struct StreamTasks {
    /// What a host keeps for task budgets.
    final class Shared: Sendable {
        /// nil where they are off.
        let scheduler: TaskScheduler?
        /// A periodic checkpoint waits for a backlog on its own thread, so that ticks go on.
        fileprivate let pool = BlockingPool(name: "stream-barrier", threads: 1)
        fileprivate let isPostponing = Atomic<Bool>(false)

        init(_ configuration: StreamHostConfiguration) {
            let sliceMS = configuration.timeSliceMS
            scheduler = sliceMS > 0 ? TaskScheduler(sliceMS: sliceMS, clock: configuration.taskClock) : nil
        }
    }

    private static let pollMS = 2

    private let host: StreamHost

    init(_ host: StreamHost) { self.host = host }

    private var scheduler: TaskScheduler? { host.tasks.scheduler }

    /// Waits while a backlog that rows of the source would enter is full. A connector tries again by itself instead.
    func waitForRoom(_ source: String, isConnector: Bool = false) throws(LeibrixError) {
        while scheduler?.isFull(for: source) == true {
            if isConnector {
                throw LeibrixError(
                    .streamRejected, "a stream is too far behind", hint: "leibrix.operators shows its backlog.")
            }
            if host.state.withLock({ $0.isClosed }) { throw LeibrixError(.shuttingDown, "the server is shutting down") }
            Pause.milliseconds(Self.pollMS)
        }
    }

    /// Waits until all streams have made the rows of what was pushed, and shows them.
    func catchUp() {
        guard let scheduler else { return }
        scheduler.catchUp()
        host.becameDurable(host.state.withLock { $0.durable })
    }

    /// The same for the streams of these objects, for a limited time each.
    func catchUp(_ objects: [StreamObject], milliseconds: Int = .max) {
        guard scheduler?.isIdle == false else { return }
        for name in objects.map({ $0.kind == .sink ? $0.readsFrom : $0.name }) {
            _ = host.state.withLock { $0.buffers[name] }?.waitForBacklog(milliseconds: milliseconds)
        }
    }

    /// Before a stream is made: the same for those that its query reads.
    func catchUp(inputsOf object: StreamObject) {
        guard scheduler?.isIdle == false, object.query != nil, let query = try? host.parser.read(object) else { return }
        catchUp(query.relations.compactMap { host.object($0.name) ?? host.object($0.name.lowercased()) })
    }

    /// If a stream is behind, has the periodic checkpoint made when none is. The log must be truncated at some time,
    /// so after a while rows for those streams are held back until they have caught up.
    /// Static, since a release build takes a temporary `StreamTasks` for the weak capture's last reference.
    static func postponesCheckpoint(of host: StreamHost) -> Bool {
        guard let scheduler = host.tasks.scheduler, !scheduler.isIdle else { return false }
        let shared = host.tasks
        if shared.isPostponing.exchange(true, ordering: .acquiringAndReleasing) { return true }
        shared.pool.start { [weak host] in
            defer { shared.isPostponing.store(false, ordering: .releasing) }
            let deadline = Clock.system.monotonicNanos() + UInt64(StreamHostLimits.checkpointDelayMS) * 1_000_000
            while !scheduler.isIdle, Clock.system.monotonicNanos() < deadline { Pause.milliseconds(Self.pollMS) }
            scheduler.catchUpHoldingSources()
            host?.checkpointIfChanged(mayPostpone: false)
            scheduler.releaseSources()
        }
        return true
    }
}

extension OutputBuffer {
    /// Waits until the stream has made the rows of all durable records, or of those up to `position`. False if it has
    /// not within the time, or never will, or if the statement that waits is stopped.
    func waitForBacklog(through position: Int64 = .max, milliseconds: Int) -> Bool {
        let wanted = state.withLock { min(position, $0.offered, $0.expected) }
        let start = Clock.system.monotonicNanos()
        while true {
            let (isComplete, isAbandoned) = state.withLock { ($0.complete >= wanted, $0.isAbandoned) }
            if isComplete { break }
            if isAbandoned || (Clock.system.monotonicNanos() - start) / 1_000_000 >= milliseconds { return false }
            if ScanningSession.isInterrupted { return false }
            Pause.milliseconds(1)
        }
        advance(wanted)
        return true
    }

    /// The same for a reader that must have those rows. Throws `streamBehind`.
    func requireBacklog(through position: Int64 = .max, milliseconds: Int) throws(LeibrixError) {
        if waitForBacklog(through: position, milliseconds: milliseconds) { return }
        try ScanningSession.checkInterrupt()
        throw LeibrixError(
            .streamBehind, "the stream has not worked off its backlog",
            hint: "leibrix.operators shows its backlog and overruns; try again later.")
    }
}
