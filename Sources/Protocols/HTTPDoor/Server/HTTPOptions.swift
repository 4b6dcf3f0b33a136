public import Reactor
public import TokenAuth

/// What a listener for clients has, and one for relayed requests does not.
public struct HTTPOptions: Sendable {
    /// With it the port speaks both HTTPS and HTTP, so that probes and scrapers need no certificate.
    public var tls: TLSContext?
    /// Whether plain HTTP is limited to monitoring.
    public var requiresTLS = false
    public var tokens: JWTVerifier?
    /// The web console's built files.
    public var consoleDirectory: String?
    /// Origins whose pages may frame `/embed`. They go into a header field as they are.
    public var embedOrigins: [String] = []
    public var pageTokens: PageTokenVerifier?

    public static let passwordHint =
        "Set a password in psql with ALTER USER admin PASSWORD '…', or with leibrix set-password, and sign in."

    public init() {}

    /// Loopback then trusts no request without a login.
    public var embedsPages: Bool { !embedOrigins.isEmpty || pageTokens != nil }
}
