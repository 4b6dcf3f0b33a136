// From the first byte to the first ReadyForQuery. Users and their passwords are the cluster's; workers are never shown a password.
internal import Base
internal import Catalog
internal import ClusterStore
internal import Doorway
internal import Platform
internal import PostgresDoor
internal import Reactor

extension GatewayConnection {
    /// False when the connection was for something else, or the client left.
    func login() async throws(LeibrixError) -> Bool {
        let deadline = socket.loop.nowNanos &+ DoorLimits.authenticationNanos
        guard let (minor, parameters) = try await startupPacket(deadline) else { return false }
        let named = Dictionary(parameters.map { ($0.name, $0.value) }) { $1 }
        guard let name = named["user"], !name.isEmpty else { throw LeibrixError(.undefinedUser, "no PostgreSQL user name specified in startup packet") }
        let view = try await knownView(deadline)
        let token = try await logIn(name, view, deadline)
        socket.markBusy()
        guard let user = view.user(token?.user ?? name) else { throw Self.refused(name) }
        (self.user, tenant) = (user.name, user.tenant)
        database = named["database"] ?? ""
        secret = view.secret ?? ""
        directory.loggedIn(key, as: user.name)
        if !user.isAdministrator || tenant != TenantRecord.defaultName { try await count() }
        startup = try Self.startup(parameters, token)
        let options = parameters.map(\.name).filter { $0.hasPrefix("_pq_.") }
        if minor > 0 || !options.isEmpty { output.negotiateProtocolVersion(unknown: options) }
        return try await welcome()
    }

    /// As `login`, for a client who has proved its identity to another protocol of this process.
    func admit(_ opening: SessionOpening) async throws(LeibrixError) -> Bool {
        let view = directory.view
        guard let user = view.user(opening.user) else { throw Self.refused(opening.user) }
        (self.user, tenant, secret) = (user.name, user.tenant, view.secret ?? "")
        directory.loggedIn(key, as: user.name)
        if !user.isAdministrator || tenant != TenantRecord.defaultName { try await count() }
        database = opening.database
        let named =
            [(name: "user", value: opening.user), (name: "database", value: opening.database)] + opening.settings
        startup = try Self.startup(named.map { StartupParameter($0.name, $0.value) }, opening.token)
        return try await welcome()
    }

    private func welcome() async throws(LeibrixError) -> Bool {
        let made = try await connected([], socket.loop.nowNanos &+ configuration.waitNanos)
        if let own = made.key { key = directory.renumber(key, as: own.processID) }
        output.authenticationOK()
        output.append(bytes: made.greeting)
        output.backendKeyData(key)
        output.readyForQuery(.idle)
        try await flush()
        return true
    }

    private func count() async throws(LeibrixError) {
        isCounted = await ledger.acquire(tenant)
        if isCounted { return }
        // The client may just have closed a connection that a gateway still counts.
        await socket.loop.sleep(nanos: GatewayLimits.pauseNanos)
        isCounted = await ledger.acquire(tenant)
        if isCounted { return }
        directory.refusals.add()
        throw LeibrixError(
            .tooManyConnections, "too many connections for tenant \"\(tenant)\"",
            hint: "Close sessions, use a connection pool, or ask an administrator to raise the tenant's connections.")
    }

    /// What a worker is told: the client's own words, but for extensions of the protocol, which are not served.
    private static func startup(_ parameters: [StartupParameter], _ token: TokenIdentity?) throws(LeibrixError)
        -> [UInt8]
    {
        // The worker trusts this parameter. A NUL would let another one's name or value start it.
        for parameter in parameters {
            let hasNUL = (parameter.name + parameter.value).utf8.contains(0)
            if hasNUL || parameter.name == TokenIdentity.startupParameter { throw .forwardedIdentity }
        }
        var bytes: [UInt8] = [0, 3, 0, 0]
        for parameter in parameters where !parameter.name.hasPrefix("_pq_.") { bytes += Array(parameter.name.utf8) + [0] + Array(parameter.value.utf8) + [0] }
        // Of two values for "user" the later one counts.
        if let token { bytes += "user\0\(token.user)\0\(TokenIdentity.startupParameter)\0\(token.json.text())\0".utf8 }
        bytes.append(0)
        let length = UInt32(bytes.count + 4)
        return (0..<4).map { UInt8(truncatingIfNeeded: length >> (24 - $0 * 8)) } + bytes
    }

    /// A gateway that has just started may know nothing yet.
    private func knownView(_ deadline: UInt64) async throws(LeibrixError) -> ClusterView {
        while true {
            let view = directory.view
            if !view.users.isEmpty { return view }
            guard socket.loop.nowNanos < deadline else { throw GatewayDirectory.unknownCluster }
            await socket.loop.sleep(nanos: GatewayLimits.pauseNanos)
        }
    }

    private func startupPacket(_ deadline: UInt64) async throws(LeibrixError) -> (UInt16, [StartupParameter])? {
        if await socket.peekByte(deadline: deadline) == 0x16, let tls = configuration.tls {
            try await socket.startTLS(tls, deadline: deadline)
            guard socket.applicationProtocol == PostgresDoorConfiguration.applicationProtocol else { return nil }
        }
        while true {
            while let packet = try FrontendDecoder.startup(input) {
                switch packet {
                case .sslRequest:
                    let tls = socket.isEncrypted ? nil : configuration.tls
                    guard input.isEmpty else { throw LeibrixError(.protocolViolation, "received unencrypted data after SSL request") }
                    output.append(UInt8(ascii: tls == nil ? "N" : "S"))
                    try await flush()
                    if let tls { try await socket.startTLS(tls, deadline: deadline) }
                case .gssRequest:
                    output.append(UInt8(ascii: "N"))
                    try await flush()
                case .cancel(let key):
                    await cancel(key)
                    return nil
                case .startup(let minor, let parameters): return (minor, parameters)
                }
            }
            guard case .bytes = try await socket.read(into: input, max: 4_096, deadline: deadline, interruptible: true) else { return nil }
        }
    }

    /// Sends it on to the worker that runs the client's statement. Keys of other gateways are nobody's here.
    func cancel(_ key: CancelKey) async {
        guard let place = directory.place(key) else { return }
        let deadline = socket.loop.nowNanos &+ GatewayLimits.loginNanos
        guard let worker = try? await WorkerConnection.connect(place.worker, configuration.workers, on: socket.loop, deadline: deadline) else { return }
        let request = ByteBuffer()
        request.append(integer: Int32(16))
        request.append(integer: Int32(80_877_102))
        request.append(integer: place.key.processID)
        request.append(integer: place.key.secret)
        try? await worker.flush(request)
        // The worker closes when it has done it.
        _ = try? await worker.read(into: request, deadline: deadline)
        worker.close()
    }

    // MARK: - Authentication

    static func refused(_ user: String) -> LeibrixError {
        LeibrixError(.authenticationFailed, "password authentication failed for user \"\(user)\"")
    }

    /// Returns the identity of a client that logged in with a token.
    private func logIn(_ name: String, _ view: ClusterView, _ deadline: UInt64) async throws(LeibrixError)
        -> TokenIdentity?
    {
        guard socket.isEncrypted, let tokens, tokens.expectsToken(from: name) else {
            try await authenticate(name, view, deadline)
            return nil
        }
        output.authenticationCleartextPassword()
        return try await tokens.verify(passwordMessage: try await response(deadline), user: name)
    }

    private func authenticate(_ name: String, _ view: ClusterView, _ deadline: UInt64) async throws(LeibrixError) {
        guard case .scramSHA256(let verifier) = view.authentication(of: name, isLoopback: socket.peer.isLoopback) else { return }
        var exchange = ScramExchange(
            verifier: verifier, serverNonce: Base64.encode(Random.bytes(18)), endPoint: socket.serverEndPoint)
        output.authenticationSASL(exchange.mechanisms)
        let first = try exchange.begin(try await response(deadline))
        output.authenticationSASLContinue(first)
        do throws(LeibrixError) {
            output.authenticationSASLFinal(try exchange.finish(try await response(deadline)))
        } catch {
            guard error.code == .authenticationFailed, !isGone else { throw error }
            throw Self.refused(name)
        }
    }

    private func response(_ deadline: UInt64) async throws(LeibrixError) -> [UInt8] {
        try await flush()
        while true {
            if case .authentication(let data)? = try FrontendDecoder.next(input, isAuthenticated: false) { return data }
            guard case .bytes = try await socket.read(into: input, max: 4_096, deadline: deadline, interruptible: true) else {
                isGone = true
                throw LeibrixError(.authenticationFailed, "the client left, or took too long, during authentication")
            }
        }
    }
}
