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
    /// Has the least busy worker that can answer an exchange do so. Returns that worker's name.
    func balance(_ exchange: Exchange) async throws(LeibrixError) -> String? {
        let router = directory.replicas
        guard let anchor = worker, let (candidates, hasHome) = replicas(for: exchange, anchor) else {
            return try await serveAtAnchor(exchange, nil)
        }
        try directory.checkUser(key)
        let isInBlock = turn.status == .active
        let shape = ReplicaRouter.Shape(user: user, words: exchange.names, isInBlock: isInBlock)
        var ticket: ReplicaRouter.Ticket
        if let planner = replicas.takePlanner(of: shape), !exchange.runs.isEmpty {
            ticket = router.start(at: candidates.contains { $0.name == planner } ? planner : anchor.name, isWork: true)
        } else if exchange.needs.contains("") {
            return try await serveAtAnchor(exchange, nil)
        } else {
            // Without a home sessions are spread over the workers already.
            ticket = router.start(shape, anchor: anchor.name, replicas: candidates, prefersAnchor: !hasHome)
        }
        if exchange.runs.isEmpty {
            // Otherwise a client that describes every query could give one worker the descriptions and another the runs.
            ticket.startedNanos = nil
            replicas.described = (shape, ticket.worker, GatewayLimits.runsAfterDescription)
        }
        guard let replica = candidates.first(where: { $0.name == ticket.worker }) else {
            return try await serveAtAnchor(exchange, ticket)
        }
        let purpose = ReplicaConnection.Purpose(
            replica: replica.name, anchor: anchor.name, hasHome: hasHome, isInBlock: isInBlock)
        do {
            var refusal: ReplicaRefusal?
            defer { if let refusal { router.refused(ticket, shape, refusal) } else { router.finish(ticket) } }
            refusal = try await serve(exchange, at: replica, purpose, anchor, &ticket)
            if refusal == nil { return replica.name }
        }
        replicas.described?.worker = anchor.name
        return try await serveAtAnchor(exchange, nil)
    }

    private func serveAtAnchor(_ exchange: Exchange, _ chosen: ReplicaRouter.Ticket?) async throws(LeibrixError)
        -> String?
    {
        var ticket = chosen
        if ticket == nil, exchange.loadsWorker, let worker {
            ticket = directory.replicas.start(at: worker.name, isWork: false)
        }
        defer { if let ticket { directory.replicas.finish(ticket) } }
        try await serve(exchange)
        return worker?.name
    }

    /// nil if the exchange belongs to the anchor.
    private func replicas(for exchange: Exchange, _ anchor: WorkerConnection) -> ([WorkerReport], hasHome: Bool)? {
        guard !anchor.sessionDigest.isEmpty, exchange.loneQuery?.mayReadDatasets == true, anchor.isOpen, turn.isSynced,
            turn.status == .idle || turn.status == .active && !exchange.limitsRows, !journal.isListening,
            let (all, hasHome) = directory.replicas(tenant, exchange.names, anchor: anchor.name)
        else { return nil }
        replicas.queries += 1
        guard hasHome || replicas.queries > GatewayLimits.queriesBeforeReplicas else { return nil }
        let now = socket.loop.nowNanos
        var usable = (0..<min(all.count, GatewayLimits.replicasMax)).map { all[(spread + $0) % all.count] }
        usable.removeAll { replicas.avoidedUntilNanos[$0.name] ?? 0 > now }
        return (usable.sorted { $0.name < $1.name }, hasHome)
    }

    /// nil once the client has its answer. Otherwise nothing has happened.
    private func serve(
        _ exchange: Exchange, at replica: WorkerReport, _ purpose: ReplicaConnection.Purpose,
        _ anchor: WorkerConnection, _ ticket: inout ReplicaRouter.Ticket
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
            // A login says nothing about the worker's load.
            if ticket.startedNanos != nil { ticket.startedNanos = Clock.system.monotonicNanos() }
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
                replica, startupPacket(for: replica, adding: ReplicaConnection.settings(for: purpose)), secret: secret,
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
