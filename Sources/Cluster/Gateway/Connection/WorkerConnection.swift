// A gateway's connection to a worker, logged in as the client's user. The worker asks for the cluster's secret instead of the user's password, by
// the same exchange that any client has.
internal import Base
internal import Coordination
internal import Doorway
internal import PostgresClient
internal import PostgresDoor
internal import Reactor

/// Closed when it is let go of.
final class WorkerConnection {
    let name: String
    let socket: Socket
    let input = ByteBuffer()
    let output = ByteBuffer()
    private(set) var key: CancelKey?
    /// What the worker said of the session's settings, as it said it.
    private(set) var greeting: [UInt8] = []
    var applied = SessionJournal.Applied()
    /// Why the worker refused to prepare named statements when it last caught up with the session.
    var unprepared: [String: LeibrixError] = [:]
    /// Of the tenant's home, when the session came here or made it.
    var term: HomeTerm?
    /// As the worker last reported it. Empty while the session's queries must not go to a replica.
    private(set) var sessionDigest = ""
    /// As the worker last reported it; 0 for none.
    private(set) var statementTimeoutMS: UInt64 = 0
    /// With one, waiting for the worker ends once it fails a probe, but not before `probeAtNanos`.
    var probe: WorkerProbe?
    var probeAtNanos: UInt64 = 0
    /// It failed a probe.
    private(set) var isSilent = false
    private var hasLeft = false

    /// Throws what the worker says against the session, and `io` when it cannot be reached or takes too long.
    init(
        _ worker: WorkerReport, _ startup: [UInt8], secret: String, tls: TLSClientContext?, on loop: EventLoop,
        deadline: UInt64,
        probe: WorkerProbe? = nil
    ) async throws(LeibrixError) {
        name = worker.name
        self.probe = probe
        socket = try await Self.connect(worker, tls, on: loop, deadline: deadline)
        do throws(LeibrixError) {
            output.append(bytes: startup)
            try await socket.flush(output)
            try await login(secret, deadline)
        } catch {
            socket.close()
            throw error
        }
        socket.whenPeerCloses { [weak self] in self?.hasLeft = true }
    }

    deinit { socket.abort() }

    var isOpen: Bool { socket.isOpen && !hasLeft }

    /// Messages of the gateway's own, up to one ReadyForQuery. Returns the worker's error, if it had one.
    func run(_ messages: [UInt8]) async throws(LeibrixError) -> LeibrixError? {
        output.append(bytes: messages)
        try await socket.flush(output)
        var error: LeibrixError?
        while true {
            let length = try await message()
            defer { input.consume(length) }
            if input[0] == UInt8(ascii: "E") { error = WorkerError.read(input, length) }
            if input[0] == UInt8(ascii: "S") { _ = takeDigest(at: 0, length) }
            if input[0] == UInt8(ascii: "Z") { return error }
        }
    }

    /// The messages that describe a prepared statement's parameters and columns; nil after an error.
    func describe(_ statement: String) async throws(LeibrixError) -> [UInt8]? {
        output.append(bytes: Exchange.message("D", Array("S\(statement)\0".utf8)) + Exchange.message("S"))
        try await socket.flush(output)
        var description: [UInt8]? = []
        while true {
            let length = try await message()
            defer { input.consume(length) }
            switch Unicode.Scalar(input[0]) {
            case "t", "T", "n": description? += input.bytes(at: 0, count: length)
            case "E": description = nil
            case "S": _ = takeDigest(at: 0, length)
            case "Z": return description
            default: break
            }
        }
    }

    /// Whether the ParameterStatus that begins there is the session's digest or timeout, which are not for the client.
    func takeDigest(at start: Int, _ length: Int) -> Bool {
        let body = input.bytes(at: start + 5, count: length - 5)
        let name = body.prefix { $0 != 0 }
        let value = String(decoding: body.dropFirst(name.count + 1).dropLast(), as: UTF8.self)
        switch String(decoding: name, as: UTF8.self) {
        case ReplicaProtocol.sessionDigest: sessionDigest = value
        case ReplicaProtocol.statementTimeout: statementTimeoutMS = UInt64(UInt32(value) ?? 0)
        default: return false
        }
        return true
    }

    /// The length of the message that begins there, if all of it has come.
    func wholeMessage(at start: Int) -> Int? {
        guard input.count - start >= 5 else { return nil }
        let length = Int(input.integer(at: start + 1, as: UInt32.self)) + 1
        return input.count - start >= length ? length : nil
    }

    /// Without a login.
    static func connect(_ worker: WorkerReport, _ tls: TLSClientContext?, on loop: EventLoop, deadline: UInt64) async throws(LeibrixError) -> Socket {
        guard let (host, port) = WorkerReport.endpoint(worker.address) else {
            throw LeibrixError(.internal, "worker \(worker.name) says that it is at \(worker.address)")
        }
        let socket = try await Socket.connect(host: host, port: port, on: loop, deadline: deadline)
        guard let tls else { return socket }
        do throws(LeibrixError) {
            try await socket.startTLS(with: host, tls, applicationProtocols: [PostgresDoorConfiguration.applicationProtocol], deadline: deadline)
        } catch {
            socket.close()
            throw error
        }
        return socket
    }

    private func login(_ secret: String, _ deadline: UInt64) async throws(LeibrixError) {
        var scram = ScramClient(password: secret)
        while true {
            let length = try await message(deadline)
            defer { input.consume(length) }
            let type = input[0]
            switch type {
            case UInt8(ascii: "E"): throw WorkerError.read(input, length)
            case UInt8(ascii: "K") where length == 13:
                key = CancelKey(processID: input.integer(at: 5, as: Int32.self), secret: input.integer(at: 9, as: Int32.self))
            case UInt8(ascii: "R") where length >= 9: try await prove(&scram, length)
            case UInt8(ascii: "Z"): return
            case UInt8(ascii: "S") where takeDigest(at: 0, length): break
            default: greeting += input.bytes(at: 0, count: length)
            }
        }
    }

    private func prove(_ scram: inout ScramClient, _ length: Int) async throws(LeibrixError) {
        let data = String(decoding: input.bytes(at: 9, count: length - 9), as: UTF8.self)
        switch input.integer(at: 5, as: Int32.self) {
        case 0: return
        case 10:
            output.message("p") { out in
                out.append(cString: ScramClient.mechanism)
                out.append(integer: Int32(scram.first.utf8.count))
                out.append(scram.first)
            }
        case 11:
            do throws(ClientError) {
                let final = try scram.final(answering: data)
                output.message("p") { $0.append(final) }
            } catch { throw LeibrixError(.authenticationFailed, "worker \(name) does not know the cluster's secret") }
        case 12:
            guard scram.accepts(data) else { throw LeibrixError(.authenticationFailed, "worker \(name) does not know the cluster's secret") }
            return
        default: throw LeibrixError(.authenticationFailed, "worker \(name) asks for a login that gateways do not have")
        }
        try await socket.flush(output)
    }

    /// The length of the next message, which then is whole in `input`. Throws `io` when the worker is gone.
    func message(_ deadline: UInt64 = .max) async throws(LeibrixError) -> Int {
        while true {
            if let length = wholeMessage(at: 0) { return length }
            switch try await socket.read(into: input, deadline: deadline, probe: probe, probeAt: probeAtNanos) {
            case .bytes: continue
            case .timedOut:
                isSilent = true
                throw LeibrixError(.io, "worker \(name) does not answer", sqlState: "08006")
            case .end, .interrupted: throw LeibrixError(.io, "worker \(name) is gone", sqlState: "08006")
            }
        }
    }
}

/// ErrorResponse of a worker as an error of ours.
enum WorkerError {
    /// The severity is a worker's first field.
    static func isFatal(_ buffer: ByteBuffer, _ length: Int, at start: Int) -> Bool { length > 11 && buffer.bytes(at: start + 5, count: 6) == Array("SFATAL".utf8) }

    static func read(_ buffer: ByteBuffer, _ length: Int, at start: Int = 0) -> LeibrixError {
        var fields: [UInt8: String] = [:]
        for field in buffer.bytes(at: start + 5, count: length - 5).split(separator: 0) {
            guard let type = field.first else { continue }
            fields[type] = String(decoding: field.dropFirst(), as: UTF8.self)
        }
        return LeibrixError(
            ErrorCode(rawValue: fields[UInt8(ascii: "R")] ?? ErrorCode.internal.rawValue), fields[UInt8(ascii: "M")] ?? "a worker refused the session",
            detail: fields[UInt8(ascii: "D")], hint: fields[UInt8(ascii: "H")], sqlState: fields[UInt8(ascii: "C")])
    }
}
