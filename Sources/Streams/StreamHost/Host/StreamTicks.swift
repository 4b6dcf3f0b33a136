internal import Base
internal import Platform
internal import StreamEngine
internal import Synchronization
internal import WriteAheadLog

/// The host's periodic work: it tells the time to the streams that wait for it, looks for dropped rows, wakes sinks and
/// orders checkpoints. It rests while no stream or sink needs the time, and all records are in a checkpoint.
final class StreamTicks: Sendable {
    let dropLog: DropLog = DropLog()
    /// Ticks have their own thread, because waiting for a checkpoint would look like an outage.
    private let pool: BlockingPool = BlockingPool(name: "stream-ticks", threads: 1)
    private let isTicking: Atomic<Bool> = Atomic(false)
    private let count: Atomic<Int> = Atomic(0)
    private let timer: Lock<DemandTimer?> = Lock(nil)
    /// The position at the last tick, how many ticks it has been the same, and when a checkpoint was last due.
    private let progress: Lock<(position: Int64, quietTicks: Int, checkpointNanos: UInt64)> = Lock((0, 0, 0))

    func start(_ host: StreamHost) {
        let now: UInt64 = host.configuration.clock.monotonicNanos()
        progress.withLock { $0.checkpointNanos = now }
        let made = DemandTimer(name: "stream-clock", periodMS: StreamHostLimits.tickMS, followUps: 3) { [weak host] in
            guard let host else { return nil }
            return host.ticks.run(host) ? StreamHostLimits.tickMS : nil
        }
        timer.withLock { $0 = made }
        noteDefinitions(of: host)
    }

    func stop() { timer.withLock { $0 }?.stop() }

    /// A host that has never had an object is not woken by the process's statements.
    func noteDefinitions(of host: StreamHost) {
        if host.state.withLock({ !$0.objects.isEmpty || $0.position != $0.checkpoints.last?.position ?? 0 }) {
            timer.withLock { $0 }?.followActivity()
        }
    }

    /// Returns whether the next tick is needed.
    private func run(_ host: StreamHost) -> Bool {
        tick(host)
        host.wakeSinks()
        StreamMemory(host).tick()
        let (position, isPending): (Int64, Bool) = host.state.withLock {
            ($0.position, !$0.sinks.isEmpty || $0.position != $0.checkpoints.last?.position ?? 0)
        }
        let now: UInt64 = host.configuration.clock.monotonicNanos()
        let (isDue, quietTicks): (Bool, Int) = progress.withLock { last in
            (last.position, last.quietTicks) = (position, last.position == position ? last.quietTicks + 1 : 0)
            let isDue: Bool = now &- last.checkpointNanos >= UInt64(host.configuration.checkpointMS) * 1_000_000
            if isDue { last.checkpointNanos = now }
            return (isDue, last.quietTicks)
        }
        if isDue { host.background.start { [weak host] in host?.checkpointIfChanged() } }
        return isPending || quietTicks <= StreamHostLimits.dropCheckTicks || host.tasks.scheduler?.isIdle == false
            || host.memoryWork.wantsRetry.load(ordering: .acquiring) || Self.needsTime(host, expiringState: true)
    }

    private func tick(_ host: StreamHost) {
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
