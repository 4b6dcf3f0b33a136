package import Base
package import Doorway
internal import Platform
package import Reactor

/// A client who has proved its identity with a secret that it sent.
package struct Login: Sendable {
    package enum Proof: Sendable {
        case trust
        case password(ScramVerifier)
        case token(String)
    }

    /// Deriving a key takes milliseconds, which is too long for an event loop.
    private static let hashing = BlockingPool(name: "login", threads: 2)
    private static let queuedMax = 1_000

    package let opening: SessionOpening
    package let proof: Proof

    /// `secret` is a password or a single sign-on token. Throws `authenticationFailed`.
    package init(
        _ opening: SessionOpening, secret: String?, peer: Peer, isEncrypted: Bool, _ provider: any SessionProvider
    ) async throws(LeibrixError) {
        if let secret, isEncrypted || peer.isLoopback, let named = try await provider.opening(opening, forToken: secret)
        {
            (self.opening, proof) = (named, .token(secret))
            return
        }
        self.opening = opening
        guard case .scramSHA256(let verifier) = try provider.authentication(of: opening.user, peer: peer) else {
            proof = .trust
            return
        }
        guard let secret, !opening.user.isEmpty else { throw Self.refused(opening.user) }
        guard Self.hashing.queued < Self.queuedMax else {
            throw LeibrixError(.tooManyConnections, "too many logins are waiting", hint: "Connect again later.")
        }
        let keys = try await Self.hashing.run {
            ScramKeys(password: secret, salt: verifier.salt, iterations: verifier.iterations)
        }
        guard Digest.constantTimeEqual(keys.storedKey, verifier.storedKey) else {
            provider.loginFailed(opening)
            throw Self.refused(opening.user)
        }
        proof = .password(verifier)
    }

    /// False once the password has changed, the user is gone or the token has expired.
    package func isStillValid(from peer: Peer, _ provider: any SessionProvider) async throws(LeibrixError) -> Bool {
        switch (proof, try provider.authentication(of: opening.user, peer: peer)) {
        case (.token(let token), _): try await provider.tokens?.verify(token, user: opening.user) != nil
        case (.password(let proved), .scramSHA256(let current)): proved == current
        case (.trust, .trust): true
        default: false
        }
    }

    private static func refused(_ user: String) -> LeibrixError {
        let message =
            user.isEmpty ? "the token is unknown or has expired" : "password authentication failed for user \"\(user)\""
        return LeibrixError(
            .authenticationFailed, message, hint: "Log in with a user and a password.", sqlState: "28P01")
    }
}
