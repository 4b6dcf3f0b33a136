// Waiting for sinks. A sink may be behind for any length of time, so nobody waits long for one while definitions are
// locked: a checkpoint saves the rows that a late sink has not written, and goes on.
internal import Base
internal import Platform

struct SinkProgress {
    private let host: StreamHost

    init(_ host: StreamHost) { self.host = host }

    private var sinks: [String: SinkRunner] { host.state.withLock { $0.sinks } }

    /// Has all durable rows written, and waits for that. Throws for a sink that goes on failing or takes too long.
    /// While nothing is locked.
    func requireCaughtUp() throws(LeibrixError) {
        let (position, isClosed) = host.state.withLock { ($0.durable, $0.isClosed) }
        let before = sinks.mapValues(\.failureCount)
        let late = wait(for: position, milliseconds: StreamHostLimits.sinkWaitMS) { name, sink in
            let retries = isClosed ? 0 : StreamHostLimits.sinkRetriesAwaited
            // The last checkpoint saves the backlog of a sink with a rate limit.
            return sink.isInOutage || isClosed && sink.hasRateLimit && host.log != nil
                || sink.status.error != nil && sink.failureCount - before[name, default: 0] >= retries
        }
        guard let (name, sink) = late.min(by: { $0.key < $1.key }) else { return }
        throw LeibrixError(
            .streamRejected, "sink \"\(name)\" does not take its rows", detail: sink.status.error,
            hint: "leibrix.sinks shows its error; DROP SINK ends it.")
    }

    /// For a checkpoint: the sinks that do not come to `position` within a moment.
    func lateSinks(at position: Int64) -> Set<String> {
        Set(wait(for: position, milliseconds: StreamHostLimits.sinkMomentMS) { $1.status.error != nil }.keys)
    }

    /// Returns the sinks that are still behind when the time is up, or when all of them are hopeless.
    private func wait(for position: Int64, milliseconds: Int, isHopeless: (String, SinkRunner) -> Bool)
        -> [String: SinkRunner]
    {
        let deadline = Clock.system.monotonicNanos() &+ UInt64(milliseconds) * 1_000_000
        for sink in sinks.values { sink.flush() }
        host.wakeSinks()
        while true {
            let late = sinks.filter { !$0.value.flush(through: position) }
            if late.allSatisfy(isHopeless) || Clock.system.monotonicNanos() >= deadline { return late }
            // Before the pause: a sink that was just woken is not idle, even with nothing to write.
            host.wakeSinks()
            Pause.milliseconds(2)
        }
    }

    /// Before sinks in other systems are stopped, and while nothing is locked: lets them write what they have
    /// collected. Returns whether all of them have answered.
    @discardableResult
    func drain(_ names: [String]) -> Bool {
        let sinks = sinks
        return names.compactMap { sinks[$0] }.filter { $0.writer.batching != nil }.map { $0.drain() }.allSatisfy(\.self)
    }

    /// Before DROP. Sinks that read the object go with it only by `cascade`.
    func drain(beforeDropping name: String, cascade: Bool) {
        guard let object = host.object(name) else { return }
        let dropped = cascade ? ViewMaintenance(host).withReaders([object]) : [object]
        StreamTasks(host).catchUp(dropped.filter { $0.kind == .sink }, milliseconds: StreamHostLimits.sinkWaitMS)
        drain(dropped.map(\.name))
    }

    /// A sink that is paused or has lost its place has no end that a push could wait for.
    func rejectIfStoppedSinkIsFull() throws(LeibrixError) {
        for (name, sink) in sinks where sink.backlogRows > StreamHostLimits.sinkLagRowsMax {
            guard sink.isPaused || sink.isRefused else { continue }
            let (state, remedy) = sink.isPaused ? ("paused", "ALTER SINK … RESUME") : ("stopped", "Grant its place")
            throw LeibrixError(
                .streamRejected, "over \(StreamHostLimits.sinkLagRowsMax) rows wait for the \(state) sink \"\(name)\"",
                hint: "\(remedy) or DROP SINK, then send the rows again.")
        }
    }
}
