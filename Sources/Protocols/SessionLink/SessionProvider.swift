package import Base
package import Doorway
package import Reactor

/// What a server, a worker or a gateway offers to a protocol that logs its clients in itself.
package protocol SessionProvider: Sendable {
    /// Unknown users get a verifier that no password matches.
    func authentication(of user: String, peer: Peer) throws(LeibrixError) -> Authentication
    /// nil where single sign-on tokens are not accepted.
    var tokens: (any TokenVerifier)? { get }
    /// For the audit log: a client has sent a wrong password.
    func loginFailed(_ opening: SessionOpening)
    /// A session in this process; nil where another process has the user's tenant.
    func openLocal(_ opening: SessionOpening) async throws(LeibrixError) -> (any TextSession)?
    /// A socket on `client`'s loop that speaks PostgreSQL's protocol from AuthenticationOk on.
    func connect(_ opening: SessionOpening, client: Socket) async throws(LeibrixError) -> Socket
    /// Cancels the session's running statement. Call on `client`'s loop.
    func cancel(_ key: CancelKey, client: Socket) async
}

extension SessionProvider {
    package func loginFailed(_ opening: SessionOpening) {}

    /// The session that a single sign-on token stands for: `opening` with the token's user and claims. `opening.user`
    /// is empty for a bearer token. nil where `token` is no such token; throws for one that is invalid or expired.
    package func opening(_ opening: SessionOpening, forToken token: String) async throws(LeibrixError)
        -> SessionOpening?
    {
        guard let tokens, opening.user.isEmpty || tokens.expectsToken(from: opening.user) else { return nil }
        do throws(LeibrixError) {
            let identity = try await tokens.verify(token, user: opening.user.isEmpty ? nil : opening.user)
            var named = opening
            (named.user, named.token) = (identity.user, identity)
            return named
        } catch {
            var refused = opening
            refused.user = await tokens.user(ofRefused: token) ?? opening.user
            loginFailed(refused)
            throw error
        }
    }
}
