public import Base
internal import HTTPClient

/// The `jwt.*` settings.
public struct TokenSettings: Sendable, Equatable {
    public var issuer: String?
    public var audiences: [String] = []
    /// URL or file of the key set; nil finds it by OpenID discovery.
    public var keySet: String?
    public var refreshMS = 300_000
    public var userClaim = "sub"
    public var tenantClaim: String?
    public var rolesClaim: String?
    public var clientID: String?
    public var clientSecretFile: String?

    public init() {}

    /// ID tokens of the console's sign-in are addressed to its client.
    var acceptedAudiences: [String] { audiences + (clientID.map { [$0] } ?? []) }

    /// Throws `configuration`.
    public func validate() throws(LeibrixError) {
        guard self != TokenSettings() else { return }
        guard let issuer, !acceptedAudiences.isEmpty else {
            throw LeibrixError(
                .configuration, "\(issuer == nil ? "jwt.issuer" : "jwt.audience") is not set",
                hint: "Tokens are accepted only when both jwt.issuer and jwt.audience are set.")
        }
        guard clientSecretFile == nil || clientID != nil else {
            throw LeibrixError(.configuration, "jwt.client_id is not set", hint: "jwt.client_secret_file needs it.")
        }
        if keySet == nil || clientID != nil { _ = try HTTPEndpoint.secure(issuer) }
        if let keySet, keySet.contains("://") { _ = try HTTPEndpoint.secure(keySet) }
    }
}

extension HTTPEndpoint {
    /// Whoever can change the keys on their way can sign tokens.
    static func secure(_ url: String) throws(LeibrixError) -> HTTPEndpoint {
        guard let endpoint = HTTPEndpoint(url), endpoint.isSecure else {
            throw LeibrixError(
                .configuration, "'\(url)' is not an https URL",
                hint: "The identity provider is reached by https, or by http on loopback. jwt.jwks may name a file.")
        }
        return endpoint
    }
}
