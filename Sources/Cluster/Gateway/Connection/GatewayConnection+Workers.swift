// Which worker gets an exchange. Outside transactions a session follows its database's home, or the datasets that each statement names.
internal import Base
internal import ClusterStore
internal import Coordination
internal import Doorway
internal import Platform
internal import Reactor

extension GatewayConnection {
    var hasHome: Bool { directory.hasHome(tenant, database: database) }

    /// Workers for these words, the best first. A session stays where it is, unless another worker is better or the datasets have more copies than
    /// the tenant's others: those would serve nobody if all stayed.
    func candidates(_ names: Set<String>) -> [WorkerReport] {
        let route = directory.route(tenant, names, database: database)
        // Only the worker that sent the session away can show that it was terminated: see `checkDismissal`.
        if let dismissal, !hasHome, let former = directory.view.map.workers[dismissal.worker] {
            return [former] + route.workers(turn: spread).filter { $0.name != former.name }
        }
        if !route.isWider, let at = route.best.firstIndex(where: { $0.name == worker?.name }) { return route.workers(turn: at) }
        return route.workers(turn: spread)
    }

    /// The worker that has the session, or another one that is brought to where the session was.
    func connected(_ names: Set<String>, _ deadline: UInt64) async throws(LeibrixError) -> WorkerConnection {
        if let worker, !turn.isIdle || !journal.isMovable { return worker }
        // What a worker said last before it closed the connection is still to be read.
        if let worker, !worker.isOpen { return worker }
        if let worker, !turn.isSynced || journal.isListening,
            directory.home(of: tenant, database: database) ?? worker.name == worker.name
        {
            return worker
        }
        var reason: LeibrixError?
        let begun = socket.loop.nowNanos
        repeat {
            try directory.checkUser(key)
            guard directory.view.secret == secret else {
                throw LeibrixError(.authenticationFailed, "the cluster's users were restored", hint: "Connect again.")
            }
            for candidate in candidates(names).prefix(GatewayLimits.triesMax) where !isGone {
                if let worker, worker.name == candidate.name, worker.isOpen { return worker }
                do throws(LeibrixError) { return try await move(to: candidate, deadline) } catch {
                    if error.message != reason?.message { Log.info("gateway.worker", .text("worker", candidate.name), .text("reason", error.message)) }
                    // What one worker says against the session, all would.
                    if [.undefinedDatabase, .undefinedUser, .invalidOption, .permissionDenied, .invalidValue].contains(error.code) { throw error }
                    if error.code == .io { directory.shun(candidate.name) }
                    reason = error
                }
            }
            if let reason, reason.code == .tooManyConnections, socket.loop.nowNanos > begun + GatewayLimits.fullNanos {
                throw reason
            }
            await socket.loop.sleep(nanos: GatewayLimits.pauseNanos)
        } while !isGone && socket.loop.nowNanos < deadline
        throw directory.unreachable(tenant, database: database, reason)
    }

    private func move(to candidate: WorkerReport, _ deadline: UInt64) async throws(LeibrixError) -> WorkerConnection {
        for old in parked where !journal.admits(old.applied) { old.socket.close() }
        parked.removeAll { !$0.isOpen }
        let term = directory.term(of: tenant, database: database)
        let next: WorkerConnection
        if let at = parked.firstIndex(where: { $0.name == candidate.name }) {
            next = parked.remove(at: at)
        } else {
            let limit = min(deadline, socket.loop.nowNanos &+ GatewayLimits.loginNanos)
            next = try await WorkerConnection(
                candidate, startupPacket(), secret: secret, tls: configuration.workers, on: socket.loop,
                deadline: limit)
        }
        if let worker { parked.append(worker) }
        if parked.count > GatewayLimits.parkedMax { parked.removeFirst() }
        worker = next
        next.term = term
        part = part ?? term?.part
        directory.connected(key, next.socket, next.name, next.key)
        socket.whenPeerCloses { [weak self, peer = next.socket] in
            self?.isGone = true
            peer.close()
            for replica in self?.replicas.connections ?? [] { replica.worker.socket.close() }
        }
        return next
    }

    /// Sends a worker what it lacks of the session. Returns what it says against a setting: the session would not be the same there.
    func catchUp(_ worker: WorkerConnection, _ statements: Set<String>?, isReadOnly: Bool) async throws(LeibrixError) -> LeibrixError? {
        let guards = isReadOnly ? [Exchange.message("Q", Array("SET default_transaction_read_only = on\0".utf8))] : []
        for messages in journal.settings(for: &worker.applied) + guards { if let error = try await worker.run(messages) { return error } }
        worker.unprepared = [:]
        for (name, messages) in journal.namedStatements(statements, for: &worker.applied) {
            guard let error = try await worker.run(messages), !name.isEmpty else { continue }
            // What the statement reads may come back, so it is tried again when it is next needed.
            worker.applied.forget(name)
            worker.unprepared[name] = error
        }
        return nil
    }

    /// Workers end sessions when a home moves, which the client need not notice. If the same worker takes the session back under the same term,
    /// nothing has moved: an administrator ended it.
    func checkDismissal(_ made: WorkerConnection) throws(LeibrixError) {
        defer { dismissal = nil }
        if let dismissal, dismissal.worker == made.name, dismissal.term == made.term { throw dismissal.error }
        guard let part, made.term?.part != part else { return }
        throw dismissal?.error
            ?? LeibrixError(
                .undefinedDatabase, "terminating connection: its database was dropped", hint: "Connect again.")
    }

    func lose() {
        worker?.socket.close()
        worker = nil
    }
}
