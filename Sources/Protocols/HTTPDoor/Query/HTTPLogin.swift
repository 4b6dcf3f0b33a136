internal import Base
internal import Doorway
internal import Platform
internal import Reactor
internal import TokenAuth

/// Who sends a connection's requests: a bearer token (RFC 6750), Basic (RFC 7617), a login ticket, or whoever
/// loopback trusts.
final class HTTPLogin {
    static let database = "leibrix"

    private let socket: Socket
    private let options: HTTPOptions
    private let passwords: BlockingPool
    /// For the audit log.
    private let failed: (SessionOpening) -> Void
    /// The last password that was right. It is not hashed again until the user's verifier changes.
    private var proved: (user: String, password: [UInt8], verifier: ScramVerifier)?

    init(_ socket: Socket, _ options: HTTPOptions, passwords: BlockingPool, failed: @escaping (SessionOpening) -> Void)
    {
        self.failed = failed
        self.socket = socket
        self.options = options
        self.passwords = passwords
    }

    /// For WWW-Authenticate.
    var challenges: [String] {
        ["Basic realm=\"leibrix\", charset=\"UTF-8\""] + (takesTokens ? ["Bearer realm=\"leibrix\""] : [])
    }

    private var takesTokens: Bool { options.tokens != nil || options.pageTokens != nil }

    var takesCredentials: Bool { socket.isEncrypted || !options.requiresTLS }

    func requireEncryption() throws(LeibrixError) {
        guard !takesCredentials else { return }
        throw LeibrixError(
            .shuttingDown, "no statements are taken here without TLS",
            hint: "Beyond loopback use https (tls.cert and tls.key), or set tls.allow_plaintext.")
    }

    func authenticate(_ request: HTTPRequest, _ method: (String) throws(LeibrixError) -> Authentication)
        async throws(LeibrixError) -> SessionOpening
    {
        let authorization = request.values("authorization").first?.split(separator: " ", maxSplits: 1)
        if let authorization, authorization.count == 2, authorization[0].lowercased() == "bearer" {
            if let visitor = try await verifyVisitor(String(authorization[1])) { return visitor }
            return try await verify(String(authorization[1]), user: nil)
        }
        if let authorization, authorization.count == 2, authorization[0].lowercased() == "ticket" {
            return try redeem(authorization[1], method)
        }
        let (user, password) = try Self.basicCredentials(authorization)
        if let password, options.tokens?.expectsToken(from: user) == true {
            return try await verify(password, user: user)
        }
        switch try method(user) {
        case .trust: try LoopbackTrust.check(request, options)
        case .scramSHA256(let verifier):
            guard let password, try await proves(user, password, verifier) else {
                if password != nil { failed(opening(user)) }
                throw LeibrixError(.authenticationFailed, "password authentication failed for user \"\(user)\"")
            }
        }
        return opening(user)
    }

    /// Only a password earns a ticket: neither a token nor a ticket can extend itself.
    func issueTicket(_ request: HTTPRequest, _ opening: SessionOpening) throws(LeibrixError) -> String {
        let authorization = request.values("authorization").first?.split(separator: " ", maxSplits: 1)
        guard opening.token == nil, let password = (try? Self.basicCredentials(authorization))?.password, let proved,
            proved.user == opening.user, Digest.constantTimeEqual(proved.password, Array(password.utf8))
        else {
            throw LeibrixError(
                .permissionDenied, "a ticket is given only for a password", hint: "Use Basic authentication.")
        }
        return LoginTickets.issue(user: opening.user, proved.verifier, nowSeconds: Self.nowSeconds)
    }

    private func redeem(_ ticket: Substring, _ method: (String) throws(LeibrixError) -> Authentication)
        throws(LeibrixError) -> SessionOpening
    {
        guard let user = LoginTickets.user(of: ticket), case .scramSHA256(let verifier) = try method(user),
            LoginTickets.isValid(ticket, user: user, verifier, nowSeconds: Self.nowSeconds)
        else { throw LeibrixError(.authenticationFailed, "the login has expired", hint: "Sign in again.") }
        return opening(user)
    }

    private static var nowSeconds: Int64 { Clock.system.wallMicros() / 1_000_000 }

    /// nil for a token that is not of the site that embeds pages.
    private func verifyVisitor(_ token: String) async throws(LeibrixError) -> SessionOpening? {
        do throws(LeibrixError) {
            guard let identity = try await options.pageTokens?.verify(token) else { return nil }
            var named = opening(identity.user)
            named.token = identity
            return named
        } catch {
            failed(opening(""))
            throw error
        }
    }

    private func verify(_ token: String, user: String?) async throws(LeibrixError) -> SessionOpening {
        guard let tokens = options.tokens else {
            throw LeibrixError(
                .authenticationFailed, takesTokens ? "the token is not a page token" : "this server accepts no tokens",
                hint: takesTokens
                    ? "Sign it with HS256 and the secret of embed.secret_file, or with a key of embed.jwks."
                    : "Use Basic authentication, or set jwt.issuer.")
        }
        do throws(LeibrixError) {
            let identity = try await tokens.verifyAllowingPage(token, user: user)
            var named = opening(identity.user)
            named.token = identity
            return named
        } catch {
            failed(opening(await tokens.user(ofRefused: token) ?? user ?? ""))
            throw error
        }
    }

    private func opening(_ user: String) -> SessionOpening {
        SessionOpening(user: user, database: Self.database, settings: [], peer: socket.peer.description, door: "http")
    }

    private static func basicCredentials(_ parts: [Substring]?) throws(LeibrixError) -> (
        user: String, password: String?
    ) {
        guard let parts else { return ("admin", nil) }
        guard parts.count == 2, parts[0].lowercased() == "basic", let bytes = Base64.decode(parts[1]),
            let text = String(validating: bytes, as: UTF8.self), let colon = text.firstIndex(of: ":")
        else { throw LeibrixError(.authenticationFailed, "the Authorization is not Basic user:password") }
        return (String(text[..<colon]), String(text[text.index(after: colon)...]))
    }

    private func proves(_ user: String, _ password: String, _ verifier: ScramVerifier) async throws(LeibrixError)
        -> Bool
    {
        let bytes = Array(password.utf8)
        if let proved, proved.verifier == verifier, Digest.constantTimeEqual(proved.password, bytes) { return true }
        let keys = try await passwords.run {
            ScramKeys(password: password, salt: verifier.salt, iterations: verifier.iterations)
        }
        guard Digest.constantTimeEqual(keys.storedKey, verifier.storedKey) else { return false }
        proved = (user, bytes, verifier)
        return true
    }
}
