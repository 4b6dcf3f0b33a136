// Statements and rows that come by HTTP go over a link to a worker's own HTTP door, and its answer comes back as it is. The worker ends a whole answer
// with random bytes that the gateway gave it, so that one that broke off is told from it without reading HTTP again.
internal import Base
internal import Catalog
internal import ClusterStore
internal import Coordination
internal import Doorway
internal import HTTPDoor
internal import Platform
internal import Reactor
internal import SQLSyntax
internal import Visitors

struct RequestRouter: RequestForwarder {
    let directory: GatewayDirectory
    let configuration: GatewayConfiguration

    private struct Progress {
        var mayHaveRun = false
        var isSeen = false
        /// Of a replica, which is given up when it hangs.
        var probe: WorkerProbe?
        var ticket: ReplicaRouter.Ticket?
    }

    func authentication(user: String, isLoopback: Bool) throws(LeibrixError) -> Authentication {
        let view = directory.view
        guard !view.users.isEmpty else { throw GatewayDirectory.unknownCluster }
        return view.authentication(of: user, isLoopback: isLoopback)
    }

    func forward(_ request: [UInt8], sql: String?, _ opening: SessionOpening, from client: Socket) async throws(LeibrixError) -> Bool {
        let view = directory.view
        guard let tenant = view.user(opening.user)?.tenant ?? Visitor.tenant(ofUser: opening.user) else {
            throw GatewayConnection.refused(opening.user)
        }
        guard opening.database != ReplicaProtocol.database else {
            throw LeibrixError(.undefinedDatabase, "database \"\(opening.database)\" does not exist")
        }
        guard let key = directory.add(client, most: configuration.connectionsMax) else {
            throw LeibrixError(.tooManyConnections, "this gateway is full, or shutting down", hint: "Send the request again, or to another gateway.")
        }
        defer { directory.remove(key) }
        let words = sql.flatMap { StatementWords.read(Array($0.utf8)).first } ?? StatementWords()
        let (deadline, turn) = (client.loop.nowNanos &+ configuration.waitNanos, directory.nextTurn())
        var ticket: ReplicaRouter.Ticket?
        defer { ticket?.end() }
        if let isWhole = await balance(request, words, opening, tenant, client, key, &ticket) { return isWhole }
        var reason: LeibrixError?
        repeat {
            let all = directory.route(tenant, words.names, database: opening.database).workers(turn: turn)
            let workers = all.filter { $0.name == ticket?.worker } + all.filter { $0.name != ticket?.worker }
            for worker in workers.prefix(GatewayLimits.triesMax) where client.isOpen {
                // The login was checked against another cluster's users.
                guard directory.view.secret == view.secret else { throw GatewayConnection.refused(opening.user) }
                var progress = Progress(ticket: ticket)
                do throws(LeibrixError) {
                    try await relay(request, opening, client, key, worker, &progress)
                    return true
                } catch {
                    if progress.isSeen { return false }
                    if error.code == .tooManyConnections { throw error }
                    if progress.mayHaveRun, words.kind != .read || directory.hasHome(tenant, database: opening.database)
                    {
                        throw GatewayConnection.unknown
                    }
                    if error.code == .io, client.isOpen { directory.shun(worker.name) }
                    reason = error
                }
            }
            await client.loop.sleep(nanos: GatewayLimits.pauseNanos)
        } while client.isOpen && client.loop.nowNanos < deadline
        throw directory.unreachable(tenant, database: opening.database, reason)
    }

    /// Chooses the worker for a query. If that is a replica of the tenant's home and answers, returns whether the
    /// answer was whole. Otherwise nil, and `ticket` names the worker to ask, if one was chosen.
    private func balance(
        _ request: [UInt8], _ words: StatementWords, _ opening: SessionOpening, _ tenant: String, _ client: Socket,
        _ key: CancelKey, _ ticket: inout ReplicaRouter.Ticket?
    ) async -> Bool? {
        guard words.mayReadDatasets, opening.database == SQLText.firstDatabase else { return nil }
        let router = directory.replicas
        let shape = ReplicaRouter.Shape(user: opening.user, words: words.names, isInBlock: false)
        guard let home = directory.home(of: tenant, database: opening.database) else {
            let route = directory.route(tenant, words.names, database: opening.database)
            let best = route.affinity.ranked(route.best.map(\.name).filter { !route.shunned.contains($0) })
            guard best.count > 1 else { return nil }
            ticket = router.start(shape, among: best, anchor: best[0])
            return nil
        }
        // Only the home can check a published page's relations.
        guard opening.token?.page == nil else { return nil }
        guard let replicas = directory.replicas(tenant, words.names, anchor: home) else { return nil }
        let order = replicas.affinity.ranked(replicas.workers.map(\.name) + [home])
        let chosen = router.start(shape, among: order, anchor: home)
        guard let replica = replicas.workers.first(where: { $0.name == chosen.worker }) else {
            ticket = chosen
            return nil
        }
        defer { chosen.end() }
        let probe = WorkerProbe(
            directory: directory, tls: configuration.workers, loop: client.loop, worker: replica.name, tenant: tenant)
        var (opening, progress) = (opening, Progress(probe: probe, ticket: chosen))
        opening.database = ReplicaProtocol.database
        opening.settings.append((ReplicaProtocol.anchorSetting, home))
        var isWhole = true
        do throws(LeibrixError) { try await relay(request, opening, client, key, replica, &progress) } catch {
            if error.code == .io, client.isOpen { probe.avoidWhileSilent() }
            guard progress.isSeen else {
                router.refused(shape, at: replica.name, ReplicaRefusal(rawValue: error.sqlState) ?? .notCurrent)
                return nil
            }
            isWhole = false
        }
        router.statements.add()
        return isWhole
    }

    /// A replica answers with 503 when it refuses, and when it is stopping.
    private static func refusal(in response: ByteBuffer) -> ReplicaRefusal? {
        let status = Array("HTTP/1.1 503".utf8)
        guard response.count >= status.count, response.bytes(at: 0, count: status.count) == status else { return nil }
        let text = response.bytes(at: 0, count: response.count)
        return ReplicaRefusal.allCases.first { text.contains(Array("\"\($0.rawValue)\"".utf8)) } ?? .notCurrent
    }

    private func relay(
        _ request: [UInt8], _ opening: SessionOpening, _ client: Socket, _ key: CancelKey, _ worker: WorkerReport, _ progress: inout Progress
    ) async throws(LeibrixError) {
        let end = Array(Base64.encode(Random.bytes(12)).utf8)
        let record = ConnectionRecord(opening, peer: client.peer, isEncrypted: false)
        let link = try await Link.open(
            worker, ["kind": "http", "record": record.json, "end": .string(String(decoding: end, as: UTF8.self))], secret: directory.view.secret ?? "",
            tls: configuration.workers, on: client.loop)
        directory.connected(key, link.socket, worker.name, nil)
        // The worker ends what nobody waits for.
        client.whenPeerCloses { for socket in [client, link.socket] { socket.abort() } }
        defer {
            client.whenPeerCloses(nil)
            link.socket.close()
        }
        let isAtReplica = progress.probe != nil
        try await link.answer(
            client.loop.nowNanos &+ (isAtReplica ? GatewayLimits.loginNanos : configuration.waitNanos))
        let (buffer, output) = (ByteBuffer(), ByteBuffer())
        buffer.append(bytes: request)
        progress.mayHaveRun = true
        try await link.socket.flush(buffer)
        var isLive = false
        while case .bytes = try await link.socket.read(into: buffer, probe: progress.isSeen ? nil : progress.probe) {
            if !progress.isSeen { isLive = HTTPResponse.isLive(buffer.bytes(at: 0, count: min(buffer.count, 1_024))) }
            // A subscription's rows go on at once. A chunk ends with a line feed, which the end marker never holds.
            if isLive, buffer[buffer.count - 1] == UInt8(ascii: "\n") {
                progress.isSeen = true
                try await client.flush(buffer)
            }
            let count = buffer.count - end.count
            let isWhole = count >= 0 && buffer.bytes(at: count, count: end.count) == end
            guard isWhole || count > (progress.isSeen ? 0 : GatewayLimits.readBytes) else { continue }
            if isAtReplica, !progress.isSeen, let refusal = Self.refusal(in: buffer) {
                throw refusal.error("it refused the request")
            }
            progress.isSeen = true
            output.append(first: count, of: buffer)
            buffer.consume(count)
            if isWhole { progress.ticket?.end() }
            try await client.flush(output)
            if isWhole { return }
        }
        throw LeibrixError(.io, "worker \(worker.name) is gone", sqlState: "08006")
    }
}
