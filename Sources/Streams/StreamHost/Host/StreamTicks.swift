internal import Base
internal import Platform
internal import StreamEngine
internal import Synchronization
internal import WriteAheadLog

/// The host's periodic work: it tells the time to the streams that wait for it, and looks for dropped rows.
final class StreamTicks: Sendable {
    let dropLog: DropLog = DropLog()
    /// Ticks have their own thread, because waiting for a checkpoint would look like an outage.
    private let pool: BlockingPool = BlockingPool(name: "stream-ticks", threads: 1)
    private let isTicking: Atomic<Bool> = Atomic(false)
    private let count: Atomic<Int> = Atomic(0)

    /// Call it every `StreamHostLimits.tickMS`.
    func tick(_ host: StreamHost) {
        let number: Int = count.add(1, ordering: .relaxed).newValue
        if number % StreamHostLimits.dropCheckTicks == 0 { dropLog.check(host) }
        guard Self.needsTime(host, expiringState: number % StreamHostLimits.expiryTicks == 0),
            !isTicking.exchange(true, ordering: .acquiringAndReleasing)
        else { return }
        pool.start { [weak host] in
            guard let host else { return }
            defer { host.ticks.isTicking.store(false, ordering: .releasing) }
            let told = try? host.told(InputRecord.tick(micros: 0), InputRecord.tickKind, urgency: .later) {
                () throws(LeibrixError) in host.engine.tick()
            }
            if let told { try? host.settle(told.number, told.end) }
        }
    }

    private static func needsTime(_ host: StreamHost, expiringState: Bool) -> Bool {
        host.state.withLock { state in
            if state.isClosed { return false }
            if expiringState, state.hasStateTTL || host.lookups.backlog.rows > 0 { return true }
            return !state.timed.isEmpty
                || state.objects.values.contains { object in
                    if case .every? = object.emit { return true }
                    return object.eventTime?.idleMicros != nil && !object.runsInTasks
                }
        }
    }
}
