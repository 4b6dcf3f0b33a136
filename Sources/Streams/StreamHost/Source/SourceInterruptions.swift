// Finds the times in which a source with an idle timeout could not deliver rows, which must not count as its silence.
// Each is logged before the next record, so that a replay leaves out the same time.
//
//   all sources   after a start or a restore, and when the ticks have stalled, as in a frozen process
//   one source    while its connector does not read, or its rows would be refused
internal import Base
internal import Connectors
internal import Platform
internal import StreamEngine
internal import Synchronization

package final class SourceInterruptions: Sendable {
    private let hasRestarted: Atomic<Bool> = Atomic(true)
    private let expectsTicks: Atomic<Bool> = Atomic(false)
    private let hasVirtualClock: Atomic<Bool> = Atomic(false)

    /// The engine has been rebuilt from a checkpoint.
    func noteRestart() { hasRestarted.store(true, ordering: .relaxed) }

    /// The host ticks from now on, so a gap between two records is an outage.
    func noteStart() {
        expectsTicks.store(true, ordering: .relaxed)
        noteRestart()
    }

    /// A test moves the clock, whose jumps are then no outages.
    package func useVirtualClock() { hasVirtualClock.store(true, ordering: .relaxed) }

    /// Returns the sources that were interrupted until the next record. The caller holds the log's order.
    func sources(of host: StreamHost, before micros: Int64, isTick: Bool) -> [StreamObject] {
        let hasStalled: Bool =
            expectsTicks.load(ordering: .relaxed) && micros - host.moment.micros > StreamHostLimits.stallMicros
        let isOutage: Bool =
            (hasRestarted.exchange(false, ordering: .relaxed) || hasStalled)
            && !hasVirtualClock.load(ordering: .relaxed)
        guard isOutage || isTick else { return [] }
        let sources: [StreamObject] = host.state.withLock { state in
            state.objects.values.filter { $0.eventTime?.idleMicros != nil && !$0.runsInTasks }
        }
        if sources.isEmpty || isOutage || Self.refusesRows(host) { return sources }
        return sources.filter { source in
            host.tasks.scheduler?.isFull(for: source.name) == true
                || LookupWaits(host).refusal(ofRowsFor: source.name) != nil
                || source.connector != nil && host.runners.withLock { $0[source.name] }?.isListening != true
        }
    }

    private static func refusesRows(_ host: StreamHost) -> Bool {
        host.isSinkBehind || host.state.withLock { $0.refusal != nil }
    }

    /// Applies a record of kind 2 again: an interruption if it names sources, and otherwise a tick.
    static func replay(_ payload: [UInt8], _ host: StreamHost) throws(LeibrixError) {
        let numbers: [Int64] = try InputRecord.interrupted(payload)
        if numbers.isEmpty { return host.engine.tick() }
        host.engine.interrupt(host.objects.filter { numbers.contains($0.number) }.map(\.name))
    }
}
