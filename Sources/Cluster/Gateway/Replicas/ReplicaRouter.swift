// Chooses between a session's own worker and the replicas, for all connections of a gateway. Words only say which
// replicas are worth asking. The replica's binder decides, and its refusals are remembered for a while.
internal import Base
internal import Coordination
internal import Platform

final class ReplicaRouter: Sendable {
    /// Queries that differ only in their constants.
    struct Shape: Hashable {
        let user: String
        let words: Int
        let isInBlock: Bool

        init(user: String, words: Set<String>, isInBlock: Bool) {
            (self.user, self.words, self.isInBlock) = (user, words.hashValue, isInBlock)
        }
    }

    /// A statement that counts towards a worker's load. It should end before its client gets the answer's last bytes,
    /// or the client's next statement could find the worker busy.
    final class Ticket {
        let worker: String
        private var router: ReplicaRouter?

        fileprivate init(_ worker: String, _ router: ReplicaRouter) { (self.worker, self.router) = (worker, router) }

        /// Only the first call counts.
        func end() { router.take()?.state.withLock { [worker] in $0.balancer.finished(at: worker) } }
    }

    private struct Refused: Hashable {
        let shape: Shape
        let worker: String
    }

    private struct State {
        var balancer = LoadBalancer()
        var quietUntilNanos: UInt64 = 0
        var refusedUntilNanos: [Refused: UInt64] = [:]
    }

    private let state = Lock(State())
    let statements: Counter
    private let refusals: Counter

    init(_ metrics: MetricsRegistry) {
        statements = metrics.counter(
            "leibrix_gateway_replica_statements_total", "Statements that a replica answered for another worker.")
        refusals = metrics.counter(
            "leibrix_gateway_replica_refusals_total", "Statements that a replica left to the session's own worker.")
    }

    /// At the first of `workers` that is not busy and has not refused the shape. The anchor, one of them, refuses none.
    func start(_ shape: Shape, among workers: [String], anchor: String) -> Ticket {
        let now = Clock.system.monotonicNanos()
        let chosen: String = state.withLock { state in
            let willing = workers.filter {
                $0 == anchor || state.refusedUntilNanos[Refused(shape: shape, worker: $0)] ?? 0 <= now
            }
            let chosen = state.balancer.choose(among: willing) ?? anchor
            state.balancer.started(at: chosen)
            return chosen
        }
        return Ticket(chosen, self)
    }

    /// For a statement whose worker is given.
    func start(at worker: String) -> Ticket {
        state.withLock { $0.balancer.started(at: worker) }
        return Ticket(worker, self)
    }

    /// Logs why a session at a replica failed, which its client does not notice. Once in a while, for all clients.
    func report(_ error: LeibrixError, of worker: String) {
        let now = Clock.system.monotonicNanos()
        let isDue = state.withLock { state in
            guard state.quietUntilNanos <= now else { return false }
            state.quietUntilNanos = now + GatewayLimits.refusalNanos
            return true
        }
        if isDue { Log.warning("gateway.replica", .text("worker", worker), .text("reason", error.message)) }
    }

    func refused(_ shape: Shape, at worker: String, _ refusal: ReplicaRefusal) {
        refusals.add()
        let now = Clock.system.monotonicNanos()
        let pause = refusal == .needsAnchor ? GatewayLimits.refusalNanos : GatewayLimits.notCurrentNanos
        state.withLock { state in
            if state.refusedUntilNanos.count >= GatewayLimits.routesMax { state.refusedUntilNanos = [:] }
            state.refusedUntilNanos[Refused(shape: shape, worker: worker)] = now + pause
        }
    }
}

extension StatementWords {
    /// False where the words alone show that no replica would run it.
    var mayReadDatasets: Bool {
        kind == .read && !pins && (names.contains("from") || names.contains("table"))
            && names.isDisjoint(with: ["explain", "declare", "information_schema"])
    }
}
