public import Base
public import Catalog
public import Doorway
internal import Platform
internal import Visitors

/// Checks a token's signature and claims, and maps it to one of the server's users.
public final class JWTVerifier: TokenVerifier {
    /// The login name that means "whoever the token says", unless a user has this name.
    private static let anyUser = "token"

    private let settings: TokenSettings
    private let provider: IdentityProvider
    private let keys: KeyCache
    private let findUser: @Sendable (String) -> UserRecord?

    /// nil when no issuer is set. Does not wait for the issuer.
    public init?(_ settings: TokenSettings, findUser: @escaping @Sendable (String) -> UserRecord?) throws(LeibrixError)
    {
        try settings.validate()
        guard let issuer = settings.issuer else { return nil }
        self.settings = settings
        self.findUser = findUser
        provider = try IdentityProvider(issuer: issuer, settings)
        keys = KeyCache(provider, refreshMS: settings.refreshMS)
    }

    /// Set when browsers can sign in.
    public var singleSignOn: IdentityProvider? { settings.clientID == nil ? nil : provider }

    public func expectsToken(from name: String) -> Bool {
        guard let user = findUser(name) else { return name == Self.anyUser }
        return user.password == nil && Self.mayUseTokens(user)
    }

    /// Refuses a token that is confined to a page: only HTTP enforces that.
    public func verify(_ text: String, user claimed: String?) async throws(LeibrixError) -> TokenIdentity {
        let identity = try await verifyAllowingPage(text, user: claimed)
        guard identity.page == nil else {
            throw .invalidToken(
                "it is confined to an embedded page", hint: "Use a token without the claim \(TokenIdentity.pageClaim).")
        }
        return identity
    }

    /// The caller must confine an identity that has a `page`.
    public func verifyAllowingPage(_ text: String, user claimed: String?) async throws(LeibrixError) -> TokenIdentity {
        let token = try UnverifiedToken(text)
        try await keys.checkSignature(text, token)
        try token.checkClaims(
            issuer: provider.issuer, audiences: settings.acceptedAudiences,
            nowSeconds: Double(Clock.system.wallMicros()) / 1e6)
        let user = try user(of: token)
        guard [nil, Self.anyUser, user.name].contains(claimed) else {
            throw .invalidToken("it belongs to another user")
        }
        // Providers list every group of a person. Only this tenant's roles count, and never another user's name.
        let roles = (settings.rolesClaim.map(token.strings) ?? []).compactMap(findUser).filter {
            !$0.mayLogIn && !$0.isDelegate && $0.tenant == user.tenant
        }
        let identity = TokenIdentity(user: user.name, roles: roles.map(\.name), claims: token.claims)
        guard identity.page != nil || !identity.hidesRows else {
            throw .invalidToken(
                "it has filters and names no page", hint: "Put the page's name in the claim \(TokenIdentity.pageClaim)."
            )
        }
        return identity
    }

    public func user(ofRefused text: String) async -> String? {
        guard let token = try? UnverifiedToken(text), (try? await keys.checkSignature(text, token)) != nil else {
            return nil
        }
        return token.claim(settings.userClaim)?.string
    }

    private func user(of token: UnverifiedToken) throws(LeibrixError) -> UserRecord {
        guard let name = token.claim(settings.userClaim)?.string else {
            throw .invalidToken(
                "it has no claim \(settings.userClaim)", hint: "jwt.user_claim names the claim that holds the user.")
        }
        if settings.userClaim == "email", let verified = token.claims["email_verified"], verified != true,
            verified != "true"
        {
            throw .invalidToken("its email address is not verified")
        }
        guard let user = findUser(name), Self.mayUseTokens(user) else {
            throw .invalidToken(
                "user \"\(name)\" does not exist or cannot log in with a token",
                hint: "An administrator adds users with CREATE USER.")
        }
        if let claim = settings.tenantClaim, !token.strings(claim).contains(user.tenant) {
            throw .invalidToken("its claim \(claim) does not name the user's tenant")
        }
        return user
    }

    /// Every server has `admin`: an account that happens to be called so at the provider must not own this one.
    private static func mayUseTokens(_ user: UserRecord) -> Bool {
        user.mayLogIn && user.name != UserRecord.adminName && !user.isDelegate
    }
}
