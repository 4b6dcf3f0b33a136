public import Base
public import Doorway
internal import Platform
internal import Reactor
internal import Visitors

/// Checks the tokens of a site that embeds pages. Whatever it signs, the bearer is the `Visitor` of one tenant, and
/// confined to a page. Only HTTP asks it, so no other protocol accepts these tokens.
public final class PageTokenVerifier: Sendable {
    /// In the year 5138. Today's time in milliseconds is far beyond it.
    private static let expirySecondsMax = 1e11
    private static let secretAlgorithm = "HS256"
    private static let algorithms = [secretAlgorithm] + UnverifiedToken.algorithms

    private let settings: PageTokenSettings
    private let secretFile: SecretFile?
    private let keys: KeyCache?

    /// nil when neither a secret nor keys are set. Reads the secret.
    public init?(_ settings: PageTokenSettings, beside logins: TokenSettings) throws(LeibrixError) {
        try settings.validate(beside: logins)
        guard settings != PageTokenSettings() else { return nil }
        self.settings = settings
        secretFile = try settings.secretFile.map { (path) throws(LeibrixError) in try SecretFile(path) }
        guard let keySet = settings.keySet, let issuer = settings.issuer else {
            keys = nil
            return
        }
        var source = TokenSettings()
        source.keySet = keySet
        keys = KeyCache(try IdentityProvider(issuer: issuer, source), refreshMS: logins.refreshMS)
    }

    /// nil for a token that claims to be another issuer's. Throws `authenticationFailed`, and `notReady` while the
    /// keys cannot be read.
    public func verify(_ text: String) async throws(LeibrixError) -> TokenIdentity? {
        try UnverifiedToken.checkLength(text)
        guard let token = try? UnverifiedToken(text, algorithms: Self.algorithms) else { return nil }
        let namesIssuer = settings.issuer != nil && token.claims["iss"]?.string == settings.issuer
        if token.algorithm == Self.secretAlgorithm, let secretFile {
            let signed = Array(text.utf8.reversed().drop { $0 != UInt8(ascii: ".") }.dropFirst().reversed())
            let signatures: [[UInt8]] = secretFile.current().map { Digest.hmacSHA256(key: $0, signed) }
            guard signatures.contains(where: { Digest.constantTimeEqual($0, token.signature) }) else {
                throw .invalidToken(
                    "its signature does not match",
                    hint: "Sign it with a secret of embed.secret_file, without the line break at its end. "
                        + "The file holds one or two, each on a line of 32 bytes or more.")
            }
        } else if token.algorithm != Self.secretAlgorithm, namesIssuer, let keys {
            try await keys.checkSignature(text, token)
        } else {
            return nil
        }
        guard settings.issuer == nil || namesIssuer else { throw .invalidToken("it is from another issuer") }
        try token.checkTimes(nowSeconds: Double(Clock.system.wallMicros()) / 1e6)
        guard token.claims["exp"]?.double ?? 0 < Self.expirySecondsMax else {
            throw .invalidToken("it would never expire", hint: "Give exp in seconds since 1970, not in milliseconds.")
        }
        guard token.claims[TokenIdentity.pageClaim]?.string != nil else {
            throw .invalidToken(
                "it names no page", hint: "Put the page's name in the claim \(TokenIdentity.pageClaim).")
        }
        return TokenIdentity(user: Visitor.userName(in: settings.tenant), roles: [], claims: token.claims)
    }
}
