// Computes a cached result again shortly before it is too old for the sessions that read it, so that none of them waits.
// One at a time, from a thread of low priority, and in no log of the client's.
internal import Base
package import Doorway
internal import Platform
package import QueryRouter

final class ResultRefreshes: Sendable {
    private struct State {
        var waiting: Int = 0
        var running: StatementControl?
        var isClosed: Bool = false
    }

    private static let timer: Deadlines = Deadlines()
    private static let stopWaitMS: Int = 2_000

    private let state: Lock<State> = Lock(State())
    private let pool: BlockingPool = BlockingPool(name: "refreshes", threads: 1, priority: .rollups)

    func start(timeoutMS: Int, _ work: @escaping @Sendable (StatementControl) -> Void) {
        let isQueued = state.withLock { state in
            guard !state.isClosed, state.waiting < ExecutionLimits.waitingRefreshesMax else { return false }
            state.waiting += 1
            return true
        }
        guard isQueued else { return }
        pool.start { [self] in
            let control = StatementControl(isLong: true)
            let isClosed = state.withLock { state in
                (state.waiting, state.running) = (state.waiting - 1, control)
                return state.isClosed
            }
            let deadline = Self.timer.arm(milliseconds: timeoutMS) { control.stop(.timeout(milliseconds: timeoutMS)) }
            if !isClosed { work(control) }
            Self.timer.disarm(deadline)
            state.withLock { $0.running = nil }
        }
    }

    /// Blocks for as long as a refresh takes to stop.
    func close() {
        state.withLock { $0.isClosed = true }
        for _ in 0..<Self.stopWaitMS {
            guard let running = state.withLock({ $0.running }) else { return }
            running.stop(.closed)
            Pause.milliseconds(1)
        }
    }
}

extension Engine {
    /// Replaces the stale result that `served` has found. `withSnapshot` calls its argument with a scan token that sees
    /// what is committed. A failure is left for the next client to meet.
    package func refresh(
        _ served: RoutedQuery, _ request: EngineRequest, columns: [ResultColumn], timeoutMS: Int,
        withSnapshot: @escaping @Sendable ((UInt64) -> Void) -> Void
    ) {
        let limitMS = request.profile.maxStalenessMS
        refreshes.start(timeoutMS: timeoutMS > 0 ? min(timeoutMS, limitMS) : limitMS) { [self] control in
            guard let routed = served.makeRefresh() else { return }
            var own = request
            // The privileges of each reader are checked before it looks into the cache.
            (own.routed, own.requireReadable) = (routed, nil)
            own.profile.oldestAccepted = routed.inputs.staleness?.oldest
            withSnapshot { token in
                own.scanToken = token
                guard let started = try? startNow(own, nil, nil, control) else { return }
                started.stream.release()
                if started.isFinished, !started.stream.callsSession, served.keepsDefinitions {
                    routed.store(columns, started.batches)
                }
            }
        }
    }
}
