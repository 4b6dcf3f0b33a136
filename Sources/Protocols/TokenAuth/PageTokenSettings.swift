public import Base
internal import Catalog
internal import HTTPClient

/// The `embed.*` settings.
public struct PageTokenSettings: Sendable, Equatable {
    public var secretFile: String?
    /// URL or file of a key set.
    public var keySet: String?
    public var issuer: String?
    public var tenant = TenantRecord.defaultName

    public init() {}

    /// Throws `configuration`. `logins` are the settings of the issuer of users' tokens.
    public func validate(beside logins: TokenSettings) throws(LeibrixError) {
        guard self != PageTokenSettings() else { return }
        guard secretFile != nil || keySet != nil else {
            throw LeibrixError(
                .configuration, "embed.secret_file is not set", hint: "Page tokens need it, or embed.jwks.")
        }
        guard keySet == nil || issuer != nil else {
            throw LeibrixError(.configuration, "embed.issuer is not set", hint: "embed.jwks needs it.")
        }
        guard issuer == nil || issuer != logins.issuer else {
            throw LeibrixError(
                .configuration, "embed.issuer and jwt.issuer are the same", hint: "Give the site a name of its own.")
        }
        if let keySet, keySet.contains("://") { _ = try HTTPEndpoint.secure(keySet) }
    }
}
