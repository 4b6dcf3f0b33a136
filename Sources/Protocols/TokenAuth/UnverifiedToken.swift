internal import Base

/// A JSON Web Token (RFC 7519) taken apart: `header.claims.signature`, each in base64url. Nothing in it is trusted
/// until its signature has been checked.
struct UnverifiedToken {
    static let bytesMax = 8_192
    /// Allowed difference between the issuer's clock and ours.
    static let leewaySeconds = 30.0
    /// Asymmetric only: with HMAC allowed, a public key would do as the secret.
    static let algorithms = ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512"]

    let algorithm: String
    let keyID: String?
    let claims: JSON
    let signature: [UInt8]

    init(_ text: String, algorithms: [String] = UnverifiedToken.algorithms) throws(LeibrixError) {
        try Self.checkLength(text)
        let parts = text.utf8.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false).map(Self.decoded)
        guard parts.count == 3, parts[2] != nil, let header = Self.object(parts[0]), let claims = Self.object(parts[1])
        else {
            throw .invalidToken("it is not a JSON Web Token")
        }
        guard let algorithm = header["alg"]?.string, algorithms.contains(algorithm), parts[2] != [] else {
            throw .invalidToken(
                "it is not signed with an accepted algorithm",
                hint: "Accepted: \(algorithms.joined(separator: ", ")).")
        }
        guard header["crit"] == nil else { throw .invalidToken("it needs an extension (crit) that is not supported") }
        self.algorithm = algorithm
        self.claims = claims
        signature = parts[2] ?? []
        keyID = header["kid"]?.string
    }

    static func checkLength(_ text: String) throws(LeibrixError) {
        guard text.utf8.count <= bytesMax else { throw .invalidToken("it is longer than \(bytesMax) bytes") }
    }

    func checkClaims(issuer: String, audiences: [String], nowSeconds: Double) throws(LeibrixError) {
        guard claims["iss"]?.string == issuer else { throw .invalidToken("it is from another issuer") }
        guard strings("aud").contains(where: audiences.contains) else {
            throw .invalidToken("it is for another audience")
        }
        try checkTimes(nowSeconds: nowSeconds)
    }

    func checkTimes(nowSeconds: Double) throws(LeibrixError) {
        guard let expiry = claims["exp"]?.double else { throw .invalidToken("it has no expiry") }
        guard nowSeconds < expiry else { throw .invalidToken("it has expired") }
        if let start = claims["nbf"], start.double ?? .infinity > nowSeconds + Self.leewaySeconds {
            throw .invalidToken("it is not valid yet")
        }
    }

    /// A claim by its name, or else by a path such as `realm_access.roles`.
    func claim(_ name: String) -> JSON? {
        claims[name] ?? name.split(separator: ".").reduce(Optional(claims)) { $0?[String($1)] }
    }

    /// A claim that is one string or a list of them.
    func strings(_ name: String) -> [String] { claim(name).map { ($0.array ?? [$0]).compactMap(\.string) } ?? [] }

    private static func object(_ bytes: [UInt8]?) -> JSON? {
        guard let bytes, let json = try? JSON.parse(utf8: bytes), json.members != nil else { return .none }
        return json
    }

    private static func decoded(_ part: Substring.UTF8View) -> [UInt8]? {
        guard !part.contains(where: "+/=".utf8.contains) else { return nil }
        let standard = String(decoding: part, as: UTF8.self).replacing("-", with: "+").replacing("_", with: "/")
        return Base64.decode(standard + String(repeating: "=", count: -part.count & 3))
    }
}

extension LeibrixError {
    static func invalidToken(_ reason: String, hint: String = "Get a new token from the identity provider.")
        -> LeibrixError
    {
        LeibrixError(.authenticationFailed, "the token is refused: \(reason)", hint: hint)
    }
}
