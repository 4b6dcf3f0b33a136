public import Base
internal import Columnar
internal import Reactor

/// Who a verified token says the client is.
public struct TokenIdentity: Sendable, Hashable {
    /// The session setting that holds `claims`.
    public static let settingName = "request.jwt.claims"
    /// The startup parameter in which a gateway passes an identity to a worker. Clients may not send it.
    public static let startupParameter = "leibrix.token_identity"

    public var user: String
    /// Roles that the session has in addition to the user's own.
    public var roles: [String]
    public var claims: JSON

    public init(user: String, roles: [String], claims: JSON) {
        self.user = user
        self.roles = roles
        self.claims = claims
    }

    public init?(json: JSON) {
        guard let user = json["user"]?.string, let roles = json["roles"]?.array, let claims = json["claims"] else {
            return nil
        }
        self.init(user: user, roles: roles.compactMap(\.string), claims: claims)
    }

    public var json: JSON { ["user": .string(user), "roles": .array(roles.map { .string($0) }), "claims": claims] }

    /// Claims that differ between two tokens of one person.
    private static let transientClaims: Set<String> = [
        "exp", "iat", "nbf", "jti", "auth_time", "nonce", "at_hash", "c_hash", "sid", "session_state", "uti", "rh",
        "aio",
    ]

    /// Tells apart the people who share a user: `sub`, and a digest of the lasting claims. `sub` alone is not enough,
    /// since it may be the shared user's name while a policy goes by another claim.
    public var subject: String {
        let lasting = (claims.members ?? []).filter { !Self.transientClaims.contains($0.name) }
        let digest = Digest.sha256(Array(JSON.object(lasting.sorted { $0.name < $1.name }).text().utf8))
        return (claims["sub"]?.string ?? "") + "#" + Value.hexadecimal(digest.prefix(16))
    }
}

/// Checks tokens for every protocol.
public protocol TokenVerifier: Sendable {
    /// Whether a client that logs in under this name sends a token as its password.
    func expectsToken(from user: String) -> Bool
    /// `user` is the name that came with the token, if any. Throws `authenticationFailed`, and `notReady` while the
    /// issuer's keys cannot be read.
    func verify(_ token: String, user: String?) async throws(LeibrixError) -> TokenIdentity
    /// For the audit log: the user that a refused token names, if the issuer has signed it.
    func user(ofRefused token: String) async -> String?
}

extension TokenVerifier {
    public func user(ofRefused token: String) async -> String? { nil }
}
