// Queries that may run at a replica. The session stays at its worker, the anchor, which runs whatever a replica refuses.
// A replica runs nothing but queries without effects, so they can always be repeated until the client has seen a part.
internal import Base
internal import ClusterStore
internal import Coordination
internal import Doorway
internal import Platform
internal import PostgresDoor
internal import Reactor

/// What a client's connection keeps for the use of replicas.
struct ClientReplicas {
    /// The one that was used last comes last.
    var connections: [ReplicaConnection] = []
    /// By worker, after the session could not be opened or made equal there.
    var avoidedUntilNanos: [String: UInt64] = [:]
    /// Queries that could have gone to a replica.
    var queries: Int = 0
    /// Of the statement that is running.
    var ticket: ReplicaRouter.Ticket?
    /// The query that was last described without being run, and the worker that has its plan.
    var described: (shape: ReplicaRouter.Shape, worker: String, runsLeft: Int)?

    /// The worker that has just described a query of this shape, and should run it too.
    mutating func takePlanner(of shape: ReplicaRouter.Shape) -> String? {
        guard let last = described.take(), last.shape == shape else { return nil }
        if last.runsLeft > 1 { described = (shape, last.worker, last.runsLeft - 1) }
        return last.worker
    }
}

extension GatewayConnection {
    /// Has an exchange answered by the worker that it prefers, among those that can and are not busy. Returns that
    /// worker's name.
    func balance(_ exchange: Exchange) async throws(LeibrixError) -> String? {
        let router = directory.replicas
        defer { replicas.ticket.take()?.end() }
        guard let anchor = worker, let (candidates, order) = replicas(for: exchange, anchor) else {
            return try await serveAtAnchor(exchange)
        }
        try directory.checkUser(key)
        let isInBlock = turn.status == .active
        let shape = ReplicaRouter.Shape(user: user, words: exchange.names, isInBlock: isInBlock)
        let ticket: ReplicaRouter.Ticket
        if let planner = replicas.takePlanner(of: shape), !exchange.runs.isEmpty {
            ticket = router.start(at: order.contains(planner) ? planner : anchor.name)
        } else if exchange.needs.contains("") {
            return try await serveAtAnchor(exchange)
        } else {
            ticket = router.start(shape, among: order, anchor: anchor.name)
        }
        replicas.ticket = ticket
        if exchange.runs.isEmpty {
            // Otherwise a client that describes every query could give one worker the descriptions and another the runs.
            replicas.described = (shape, ticket.worker, GatewayLimits.runsAfterDescription)
        }
        guard let replica = candidates.workers.first(where: { $0.name == ticket.worker }) else {
            return try await serveAtAnchor(exchange)
        }
        let purpose = ReplicaConnection.Purpose(
            replica: replica.name, anchor: anchor.name, hasHome: candidates.hasHome, isInBlock: isInBlock)
        guard let refusal = try await serve(exchange, at: replica, purpose, anchor) else { return replica.name }
        router.refused(shape, at: replica.name, refusal)
        replicas.ticket.take()?.end()
        replicas.described?.worker = anchor.name
        return try await serveAtAnchor(exchange)
    }

    private func serveAtAnchor(_ exchange: Exchange) async throws(LeibrixError) -> String? {
        if replicas.ticket == nil, exchange.loadsWorker, let worker {
            replicas.ticket = directory.replicas.start(at: worker.name)
        }
        try await serve(exchange)
        return worker?.name
    }

    /// With the anchor and the replicas that this client uses, the most preferred first. nil if the exchange belongs to
    /// the anchor.
    private func replicas(for exchange: Exchange, _ anchor: WorkerConnection)
        -> (GatewayDirectory.Replicas, order: [String])?
    {
        guard !anchor.sessionDigest.isEmpty, exchange.loneQuery?.mayReadDatasets == true, anchor.isOpen, turn.isSynced,
            turn.status == .idle || turn.status == .active && !exchange.limitsRows, !journal.isListening,
            let found = directory.replicas(tenant, exchange.names, anchor: anchor.name)
        else { return nil }
        replicas.queries += 1
        // Without a home sessions are spread over the workers already.
        let prefersAnchor = !found.hasHome && !found.affinity.isLarge
        guard !prefersAnchor || replicas.queries > GatewayLimits.queriesBeforeReplicas else { return nil }
        let now = socket.loop.nowNanos
        var usable = found.workers.map(\.name).filter { replicas.avoidedUntilNanos[$0] ?? 0 <= now }
        if usable.count > GatewayLimits.replicasMax {
            // All clients use the preferred one, and each has others of its own, so that a burst reaches all.
            let ranked = found.affinity.ranked(usable)
            let others = usable.filter { $0 != ranked[0] }
            usable = [ranked[0]] + (1..<GatewayLimits.replicasMax).map { others[(spread + $0) % others.count] }
        }
        let order =
            prefersAnchor
            ? [anchor.name] + found.affinity.ranked(usable) : found.affinity.ranked(usable + [anchor.name])
        return (found, order)
    }

    /// nil once the client has its answer. Otherwise nothing has happened.
    private func serve(
        _ exchange: Exchange, at replica: WorkerReport, _ purpose: ReplicaConnection.Purpose,
        _ anchor: WorkerConnection
    ) async throws(LeibrixError) -> ReplicaRefusal? {
        let owed = turn
        var progress = Progress(holds: true)
        defer { directory.use(nil, for: key) }
        do throws(LeibrixError) {
            let session = try await connection(to: replica, purpose)
            directory.use(session.worker, for: key)
            watchForSilence(session.worker)
            watchForTimeout(anchor)
            guard try await session.follow(journal, anchor) else {
                avoid(replica.name)
                return .notCurrent
            }
            if let refusal = try await session.prepare(exchange.needs, journal, anchor) { return refusal }
            try await run(exchange, session.worker, &progress)
            if let refusal = progress.error.flatMap({ ReplicaRefusal(rawValue: $0.sqlState) }), !progress.isSeen {
                session.worker.applied.forget("")
                output.truncate(to: 0)
                turn = owed
                return refusal
            }
            let outcome = SessionJournal.Outcome(
                completed: progress.completed, hasFailed: progress.error != nil, isIdle: !purpose.isInBlock)
            journal.record(exchange, outcome, &session.worker.applied)
            // The replica's ReadyForQuery knows nothing of the block.
            output.truncate(to: output.count - 6)
        } catch {
            if isGone { throw error }
            if ReplicaRefusal(rawValue: error.sqlState) == nil { directory.replicas.report(error, of: replica.name) }
            replicas.connections.removeAll { $0.purpose == purpose }
            avoid(replica.name)
            if error.code == .io { probe(replica.name).avoidWhileSilent() }
            output.truncate(to: 0)
            turn = owed
            // 57P02: the tenant's process died, perhaps of this statement, which must not take the home along.
            let isFatal = error.sqlState == "57P02" && progress.isFinal
            guard progress.isSeen || isFatal else { return .notCurrent }
            progress.error = isFatal ? error : Self.interrupted
            output.report(isFatal ? error : Self.interrupted, .error)
        }
        directory.replicas.statements.add()
        try await finish(hasFailed: progress.error != nil, purpose, anchor)
        return nil
    }

    /// An error fails the block at the anchor too.
    private func finish(hasFailed: Bool, _ purpose: ReplicaConnection.Purpose, _ anchor: WorkerConnection)
        async throws(LeibrixError)
    {
        if purpose.isInBlock, hasFailed {
            _ = try await anchor.run(Exchange.query("FAIL /* the transaction's last statement failed at a replica */"))
            anchor.applied.forget("")
        }
        let status: TransactionStatus = !purpose.isInBlock ? .idle : hasFailed ? .failed : .active
        output.readyForQuery(status)
        turn.answeredElsewhere(Turn.Status(rawValue: output[output.count - 1]) ?? .idle)
        replicas.ticket?.end()
        try await flush()
    }

    private func connection(to replica: WorkerReport, _ purpose: ReplicaConnection.Purpose) async throws(LeibrixError)
        -> ReplicaConnection
    {
        replicas.connections.removeAll {
            !$0.worker.isOpen || $0.purpose.hasHome && $0.purpose.anchor != purpose.anchor
        }
        let session: ReplicaConnection
        if let at = replicas.connections.firstIndex(where: { $0.purpose == purpose }) {
            session = replicas.connections.remove(at: at)
        } else {
            let worker = try await WorkerConnection(
                replica, startupPacket(adding: ReplicaConnection.settings(for: purpose)), secret: secret,
                tls: configuration.workers,
                on: socket.loop, deadline: socket.loop.nowNanos &+ GatewayLimits.loginNanos,
                probe: probe(replica.name))
            session = ReplicaConnection(purpose, worker)
        }
        // One in a transaction block and one outside, at each replica.
        replicas.connections = replicas.connections.suffix(GatewayLimits.replicasMax * 2 - 1) + [session]
        return session
    }

    private func avoid(_ replica: String) {
        let now = socket.loop.nowNanos
        replicas.avoidedUntilNanos = replicas.avoidedUntilNanos.filter { $0.value > now }
        replicas.avoidedUntilNanos[replica] = now &+ GatewayLimits.shunNanos
    }
}
