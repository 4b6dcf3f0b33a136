// The issuer's side of OpenID Connect: discovery, its keys, and the authorization code flow with PKCE (RFC 7636).
public import Base
internal import HTTPClient
internal import Platform

public final class IdentityProvider: Sendable {
    private static let signInsWaitingMax = 32

    let issuer: String
    private let settings: TokenSettings
    private let clientSecret: String?
    private let pool = BlockingPool(name: "sign-in", threads: 2)

    init(issuer: String, _ settings: TokenSettings) throws(LeibrixError) {
        self.issuer = issuer
        self.settings = settings
        clientSecret = try settings.clientSecretFile.map { (path) throws(LeibrixError) in
            String(decoding: try Files.read(path).prefix { $0 >= 32 }, as: UTF8.self)
        }
    }

    /// The key set's keys (RFC 7517). Blocks.
    func readKeys() throws(LeibrixError) -> [JSON] {
        let location = if let named = settings.keySet { named } else { try discover("jwks_uri").url }
        let bytes = try location.contains("://") ? HTTPEndpoint.secure(location).request("GET") : Files.read(location)
        guard let keys = try JSON.parse(utf8: bytes)["keys"]?.array else {
            throw LeibrixError(.configuration, "\(location) is not a JSON Web Key Set")
        }
        return keys
    }

    /// Where a browser goes to sign in, and as which client.
    public func signInParameters() async throws(LeibrixError) -> JSON {
        try await call { [self] () throws(LeibrixError) -> JSON in
            [
                "authorization_endpoint": .string(try discover("authorization_endpoint").url),
                "client_id": .optional(settings.clientID),
            ]
        }
    }

    /// Trades the code that a browser came back with for an ID token, which is then verified like any other.
    public func redeem(code: String, verifier: String, redirectURI: String) async throws(LeibrixError) -> String {
        try await call { [self] () throws(LeibrixError) in
            let client = settings.clientID ?? ""
            var fields = ["Content-Type: application/x-www-form-urlencoded"]
            if let clientSecret {
                let credentials = PercentEncoding.encoded(client) + ":" + PercentEncoding.encoded(clientSecret)
                fields.append("Authorization: Basic " + Base64.encode(Array(credentials.utf8)))
            }
            var form = [
                "grant_type": "authorization_code", "code": code, "code_verifier": verifier,
                "redirect_uri": redirectURI,
            ]
            // Beside the header it would be a second set of credentials, which Okta refuses.
            if clientSecret == nil { form["client_id"] = client }
            let body = form.map { "\($0.key)=\(PercentEncoding.encoded($0.value))" }.joined(separator: "&")
            let response = try discover("token_endpoint").request("POST", fields: fields, body: body)
            guard let token = try JSON.parse(utf8: response)["id_token"]?.string else {
                throw LeibrixError(.io, "the response has no id_token")
            }
            return token
        }
    }

    private func call<T: Sendable>(_ body: @escaping @Sendable () throws(LeibrixError) -> T) async throws(LeibrixError)
        -> T
    {
        guard pool.queued < Self.signInsWaitingMax else {
            throw LeibrixError(.tooManyConnections, "too many sign-ins are waiting", hint: "Try again.")
        }
        do throws(LeibrixError) { return try await pool.run(body) } catch {
            throw LeibrixError(
                .authenticationFailed, "sign-in at the identity provider failed", detail: error.message,
                hint: "Try again, or check jwt.client_id and the redirect URI registered for it.")
        }
    }

    private func discover(_ member: String) throws(LeibrixError) -> HTTPEndpoint {
        let url = issuer + (issuer.hasSuffix("/") ? "" : "/") + ".well-known/openid-configuration"
        let document = try JSON.parse(utf8: try HTTPEndpoint.secure(url).request("GET"))
        guard document["issuer"]?.string == issuer, let found = document[member]?.string else {
            throw LeibrixError(.configuration, "\(url) names another issuer, or no \(member)")
        }
        return try HTTPEndpoint.secure(found)
    }
}
