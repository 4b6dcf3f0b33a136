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

    /// A statement that counts towards a worker's load until it is passed to `finish`.
    struct Ticket {
        let worker: String
        /// nil if its worker counts as busy only while it runs.
        var startedNanos: UInt64?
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

    /// The least busy of the anchor and those replicas that have not refused the shape. Among workers that are about as
    /// busy, a shape keeps to one, or to the anchor if `prefersAnchor`.
    func start(_ shape: Shape, anchor: String, replicas: [WorkerReport], prefersAnchor: Bool) -> Ticket {
        let now = Clock.system.monotonicNanos()
        return state.withLock { state in
            let willing = replicas.map(\.name).filter {
                state.refusedUntilNanos[Refused(shape: shape, worker: $0)] ?? 0 <= now
            }
            let workers = [anchor] + willing
            let preferred = prefersAnchor ? 0 : Int(shape.words.magnitude % UInt(workers.count))
            let chosen = workers[state.balancer.choose(among: workers, preferring: preferred)]
            state.balancer.started(at: chosen)
            return Ticket(worker: chosen, startedNanos: willing.isEmpty ? nil : now)
        }
    }

    /// For a statement whose worker is given. `isWork`: its time counts when later ones are placed.
    func start(at worker: String, isWork: Bool) -> Ticket {
        state.withLock { $0.balancer.started(at: worker) }
        return Ticket(worker: worker, startedNanos: isWork ? Clock.system.monotonicNanos() : nil)
    }

    func finish(_ ticket: Ticket) {
        let nanos = ticket.startedNanos.map { Clock.system.monotonicNanos() &- $0 }
        state.withLock { $0.balancer.finished(at: ticket.worker, nanos: nanos) }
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

    /// In place of `finish`.
    func refused(_ ticket: Ticket, _ shape: Shape, _ refusal: ReplicaRefusal) {
        refusals.add()
        let now = Clock.system.monotonicNanos()
        let pause = refusal == .needsAnchor ? GatewayLimits.refusalNanos : GatewayLimits.notCurrentNanos
        state.withLock { state in
            state.balancer.finished(at: ticket.worker, nanos: nil)
            if state.refusedUntilNanos.count >= GatewayLimits.routesMax { state.refusedUntilNanos = [:] }
            state.refusedUntilNanos[Refused(shape: shape, worker: ticket.worker)] = now + pause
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
