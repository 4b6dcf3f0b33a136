internal import Base
internal import ClusterStore
internal import Coordination
internal import Doorway
internal import PostgresDoor
internal import Reactor

extension GatewayConnection {
    /// Until the client leaves or the gateway stops.
    func relay() async throws(LeibrixError) {
        while let exchange = try await collect() {
            var servedBy: String?
            defer { trace.end(worker: servedBy ?? worker?.name) }
            servedBy = try await balance(exchange)
        }
    }

    /// The client's messages up to the one that wants an answer; nil when the client has left.
    private func collect() async throws(LeibrixError) -> Exchange? {
        var exchange = Exchange(journal)
        while true {
            while input.count >= 5 {
                let (type, length) = (input[0], Int(input.integer(at: 1, as: UInt32.self)) + 1)
                guard length >= 5, length <= DoorLimits.messageBytesMax else {
                    throw LeibrixError(.protocolViolation, "invalid length \(length - 1) of a message", hint: "At most \(DoorLimits.messageBytesMax) bytes are taken.")
                }
                guard input.count >= length else { break }
                if type == UInt8(ascii: "X") { return nil }
                exchange.add(trace.propagating(input.bytes(at: 0, count: length)), journal)
                input.consume(length)
                if turn.sent(type) { return exchange }
                guard exchange.bytes.count > GatewayLimits.exchangeBytes else { continue }
                // A long pipeline is answered in parts: a worker whose answers nobody reads stops reading.
                exchange.add(Exchange.message("H"), journal)
                return exchange
            }
            if input.isEmpty { input.release(keeping: 1_024) }
            switch try await readClient() {
            case .interrupted where socket.isInterrupted:
                throw LeibrixError(.shuttingDown, "terminating connection: the gateway is shutting down", hint: "Connect again: another gateway takes you.")
            case .bytes, .interrupted: continue
            case .end, .timedOut: return nil
            }
        }
    }

    /// Waits for the client. One that listens gets its notifications meanwhile, and is told when it would miss some.
    private func readClient() async throws(LeibrixError) -> Socket.ReadResult {
        guard journal.isListening, let worker else { return try await socket.read(into: input, max: GatewayLimits.readBytes, interruptible: true) }
        while let length = worker.wholeMessage(at: 0) {
            if worker.input[0] == UInt8(ascii: "E") { throw WorkerError.read(worker.input, length) }
            output.append(first: length, of: worker.input)
            worker.input.consume(length)
        }
        try await flush()
        let watch = Task(executorPreference: socket.loop) { [socket, peer = worker.socket] in
            while !Task.isCancelled {
                guard await peer.waitReadable(interruptible: true) == .ready else { continue }
                socket.nudge()
                return true
            }
            return false
        }
        let result = try await socket.read(into: input, max: GatewayLimits.readBytes, interruptible: true)
        watch.cancel()
        worker.socket.nudge()
        guard await watch.value else { return result }
        guard try await worker.socket.read(into: worker.input, deadline: socket.loop.nowNanos) != .end || isGone else {
            throw Self.lost("the session's worker was lost", hint: "Connect and LISTEN again.", isDone: false)
        }
        return result
    }

    /// Has a worker answer an exchange, and another one where that is lost and nothing can be done twice.
    func serve(_ exchange: Exchange) async throws(LeibrixError) {
        try directory.checkUser(key)
        let owed = turn
        let deadline = socket.loop.nowNanos &+ configuration.waitNanos
        let binds = exchange.binds || !owed.awaitsReady
        let names = binds ? [] : exchange.names
        var isGuarded = false
        var waitsLeft = GatewayLimits.newsWaitsMax
        let previous = worker?.name
        while true {
            let made: WorkerConnection
            do throws(LeibrixError) { made = try await connected(names, deadline) } catch {
                if let dismissal { throw dismissal.error }
                return try await give(up: isGuarded ? Self.unknown : error)
            }
            try checkDismissal(made)
            var progress = Progress(holds: owed.isIdle && exchange.repeats(hasHome: false) == .freely)
            let mayLeave = progress.holds && hasAlternative(to: made, names)
            if mayLeave { watchForSilence(made) } else { watchForTimeout(made) }
            do throws(LeibrixError) {
                if owed.isIdle, made.isOpen, let refusal = try await catchUp(made, binds ? nil : exchange.needs, isReadOnly: isGuarded) {
                    progress.isFinal = true
                    throw refusal
                }
                // In a block the unnamed statement may have been parsed at a replica.
                if owed.status == .active, owed.isSynced, made.isOpen, exchange.needs.contains("") || !owed.awaitsReady
                {
                    for messages in journal.statements([""], for: &made.applied) { _ = try await made.run(messages) }
                }
                try await run(exchange, made, &progress)
            } catch {
                lose()
                if error.hint == LeibrixError.terminated.hint { dismissal = (made.name, made.term, error) }
                output.truncate(to: 0)
                turn = owed
                guard !isGone, !progress.isFinal else { throw error }
                let repeats = progress.mayHaveRun ? exchange.repeats(hasHome: hasHome) : .freely
                guard owed.isIdle, journal.isMovable, !journal.isListening, !progress.isCopying else {
                    let mayBeDone = progress.mayHaveRun && (owed.status == .idle || exchange.runs.contains { $0.kind == .commit })
                    throw dismissal?.error ?? Self.lost("the session's worker was lost", hint: "Connect again.", isDone: mayBeDone)
                }
                let timeout = repeats == .freely ? Self.timedOut : Self.unknown
                if made.isSilent, !mayLeave { return try await give(up: timeout) }
                guard repeats == .freely || (repeats == .readOnly && !binds), !progress.isSeen, socket.loop.nowNanos < deadline else {
                    return try await give(up: repeats == .freely ? Self.interrupted : Self.unknown)
                }
                if repeats == .readOnly { (isGuarded, parked) = (true, []) }
                directory.retries.add()
                continue
            }
            let wouldWrite = isGuarded && progress.error?.code == .readOnlyTransaction && !progress.isSeen
            let hasMoved = made.name != previous
            let isAstray =
                owed.isIdle ? await waitIfAstray(exchange, names, progress, deadline, hasMoved, &waitsLeft) : false
            if isGuarded || isAstray { lose() }
            if wouldWrite || isAstray {
                output.truncate(to: 0)
                turn = owed
                if wouldWrite { return try await give(up: Self.unknown) }
                directory.retries.add()
                continue
            }
            recordTerm(of: made)
            turn.answered(isSynced: owed.awaitsReady && !(progress.isCopying && !exchange.isSimple), hasRun: !exchange.portals.isEmpty || !exchange.runs.isEmpty)
            journal.record(exchange, .init(completed: progress.completed, hasFailed: progress.error != nil, isIdle: turn.isIdle && turn.isSynced), &made.applied)
            replicas.ticket?.end()
            return try await flush()
        }
    }

    private func recordTerm(of made: WorkerConnection) {
        guard made.term == nil, directory.home(of: tenant, database: database) == made.name else { return }
        made.term = directory.term(of: tenant, database: database)
    }

    /// Whether the session could go on at another worker that is as good.
    private func hasAlternative(to made: WorkerConnection, _ names: Set<String>) -> Bool {
        guard journal.isMovable, !journal.isListening, !hasHome else { return false }
        let route = directory.route(tenant, names, database: database)
        return route.best.contains { $0.name != made.name && !route.shunned.contains($0.name) }
    }

    /// Whether a statement that failed is worth sending again, now that the cluster's latest change has had time to spread.
    private func waitIfAstray(
        _ exchange: Exchange, _ names: Set<String>, _ progress: Progress, _ deadline: UInt64, _ hasMoved: Bool,
        _ waitsLeft: inout Int
    ) async -> Bool {
        if socket.loop.nowNanos < deadline, await isMisdirected(exchange, names, progress) { return true }
        guard waitsLeft > 0, mayLackDataset(exchange, progress, hasMoved: hasMoved) else { return false }
        await socket.loop.sleep(nanos: GatewayLimits.newsNanos)
        waitsLeft -= 1
        return true
    }

    /// Whether one statement failed, to no effect, because what it names had just gone to another worker.
    private func isMisdirected(_ exchange: Exchange, _ names: Set<String>, _ progress: Progress) async -> Bool {
        guard let error = progress.error, [.notReady, .undefinedRelation].contains(error.code) || error.sqlState == "40001", !progress.isSeen, exchange.runs.count <= 1,
            turn.status == .idle, journal.isMovable, directory.home(of: tenant, database: database) != worker?.name
        else { return false }
        // The worker may have heard of it first.
        await socket.loop.sleep(nanos: GatewayLimits.newsNanos)
        let best = directory.route(tenant, names, database: database).best
        return !best.isEmpty && !best.contains { $0.name == worker?.name } && candidates(names).first?.name != worker?.name
    }

    /// Whether one statement failed, to no effect, at a worker that may not have heard yet of a dataset that it names.
    private func mayLackDataset(_ exchange: Exchange, _ progress: Progress, hasMoved: Bool) -> Bool {
        guard let code = progress.error?.code, code == .undefinedDataset || hasMoved && code == .undefinedRelation,
            !progress.isSeen, exchange.runs.count <= 1, turn.status == .idle, journal.isMovable, !journal.isListening
        else { return false }
        return !directory.view.datasets(of: tenant, among: exchange.names).isEmpty
    }

    private static let timedOut = LeibrixError(
        .statementTimeout, "canceling statement due to statement timeout",
        hint: "Its worker does not respond. Run it again.")
    static let interrupted = lost("the worker that ran the statement was lost", hint: "Run it again.", isDone: false)
    static let unknown = lost("the worker that ran the statement was lost", hint: "Look whether it was before you run it again.", isDone: true)

    private static func lost(_ message: String, hint: String, isDone: Bool) -> LeibrixError {
        LeibrixError(.io, message + (isDone ? ": it may have been done" : ""), hint: hint, sqlState: isDone ? "08007" : "08006")
    }

    /// The client is told, and has its turn again. In the middle of a pipeline its connection ends: the rest would run without the beginning.
    private func give(up error: LeibrixError) async throws(LeibrixError) {
        guard !isGone, turn.awaitsReady else { throw error }
        output.report(error, .error)
        output.readyForQuery(.idle)
        turn.lost()
        try await flush()
    }
}
