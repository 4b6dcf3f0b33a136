internal import Base
internal import PostgresDoor
internal import Reactor

extension GatewayConnection {
    /// How far an exchange has come.
    struct Progress {
        /// The answer is kept until it is whole, so that another worker can still give it. Otherwise it flows, as a subscription's must.
        let holds: Bool
        var mayHaveRun = false
        var hasAnswered = false
        /// The client has seen some of the answer.
        var isSeen = false
        var isCopying = false
        /// The worker ended the session for a reason that another one would have too.
        var isFinal = false
        var completed = 0
        var error: LeibrixError?
    }

    /// Leaves the answer's end in `output`. Throws when the worker or the client is lost.
    func run(_ exchange: Exchange, _ worker: WorkerConnection, _ progress: inout Progress) async throws(LeibrixError) {
        if worker.isOpen {
            progress.mayHaveRun = true
            worker.output.append(bytes: exchange.bytes)
            try await worker.socket.flush(worker.output)
        }
        while turn.isOwed {
            _ = try await worker.message()
            let step = try forward(exchange, worker, &progress)
            guard step == .copyIn || (step == .more && (progress.isSeen || !progress.holds || output.count > GatewayLimits.heldBytes)) else { continue }
            progress.isSeen = true
            // Nobody else can answer any more.
            watchForTimeout(worker)
            try await flush()
            guard step == .copyIn else { continue }
            progress.isCopying = true
            try await copyIn(worker)
            guard !exchange.isSimple else { continue }
            turn.copyEnded()
            worker.output.append(bytes: Exchange.message("H"))
            try await worker.socket.flush(worker.output)
        }
    }

    func probe(_ worker: String) -> WorkerProbe {
        WorkerProbe(directory: directory, tls: configuration.workers, loop: socket.loop, worker: worker, tenant: tenant)
    }

    /// A worker that hangs cannot enforce statement_timeout, so the gateway does.
    func watchForTimeout(_ worker: WorkerConnection) {
        worker.probe = worker.statementTimeoutMS == 0 ? nil : probe(worker.name)
        worker.probeAtNanos = socket.loop.nowNanos &+ worker.statementTimeoutMS * 1_000_000
    }

    /// For an exchange that another worker can answer instead.
    func watchForSilence(_ worker: WorkerConnection) { (worker.probe, worker.probeAtNanos) = (probe(worker.name), 0) }

    /// All whole messages that are there go to `output` in one piece.
    private func forward(_ exchange: Exchange, _ worker: WorkerConnection, _ progress: inout Progress)
        throws(LeibrixError) -> Turn.Step
    {
        var (end, step) = (0, Turn.Step.more)
        while step == .more, let length = worker.wholeMessage(at: end) {
            let type = worker.input[end]
            switch Unicode.Scalar(type) {
            case "1", "3", "C", "I", "s": progress.completed += 1
            case "S" where worker.takeDigest(at: end, length):
                output.append(first: end, of: worker.input)
                worker.input.consume(end + length)
                end = 0
                continue
            case "E":
                let error = WorkerError.read(worker.input, length, at: end)
                if WorkerError.isFatal(worker.input, length, at: end) {
                    // 57P02: the tenant's process died. The statement may have run, and may be what killed it.
                    progress.isFinal = error.code != .shuttingDown || (error.sqlState == "57P02" && progress.mayHaveRun)
                    // A worker sends a session away only while it waits for it.
                    if !progress.hasAnswered { progress.mayHaveRun = false }
                    throw error
                }
                progress.error = error
                guard let cause = self.cause(of: error, exchange, worker) else { break }
                output.append(first: end, of: worker.input)
                worker.input.consume(end + length)
                output.report(cause, .error)
                (end, progress.error, progress.hasAnswered) = (0, cause, true)
                step = turn.received(type, 0)
                continue
            default: break
            }
            progress.hasAnswered = true
            step = turn.received(type, length > 5 ? worker.input[end + 5] : 0)
            end += length
        }
        output.append(first: end, of: worker.input)
        worker.input.consume(end)
        return step
    }

    /// For a worker that misses a statement which the client has prepared: why it could not be prepared there.
    private func cause(of error: LeibrixError, _ exchange: Exchange, _ worker: WorkerConnection) -> LeibrixError? {
        guard error.sqlState == "26000" else { return nil }
        let names: [String] = journal.oldestFirst(exchange.needs.filter { journal.statement($0) != nil })
        return names.compactMap { worker.unprepared[$0] }.first
    }

    /// Rows of the client until it ends them.
    private func copyIn(_ worker: WorkerConnection) async throws(LeibrixError) {
        while true {
            while input.count >= 5 {
                let length = Int(input.integer(at: 1, as: UInt32.self)) + 1
                guard length <= DoorLimits.messageBytesMax else { throw LeibrixError(.protocolViolation, "invalid length of a message of COPY") }
                guard input.count >= length else { break }
                let type = input[0]
                worker.output.append(first: length, of: input)
                input.consume(length)
                if worker.output.count > GatewayLimits.readBytes { try await worker.socket.flush(worker.output) }
                if type == UInt8(ascii: "c") || type == UInt8(ascii: "f") { return try await worker.socket.flush(worker.output) }
            }
            guard case .bytes = try await socket.read(into: input, max: GatewayLimits.readBytes) else {
                isGone = true
                throw LeibrixError(.io, "the client has left", sqlState: "08006")
            }
        }
    }
}

extension ByteBuffer {
    /// The first bytes of another buffer, which keeps them.
    func append(first count: Int, of other: ByteBuffer) {
        guard count > 0 else { return }
        unsafe withFreeSpace(count) { space in
            other.withBytes { bytes in unsafe bytes.withUnsafeBytes { unsafe space.copyMemory(from: $0.baseAddress!, byteCount: count) } }
            return count
        }
    }
}
