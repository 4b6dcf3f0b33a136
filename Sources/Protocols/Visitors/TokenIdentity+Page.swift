internal import Base
public import Doorway

extension TokenIdentity {
    /// The claim that confines a token to one published page.
    public static let pageClaim = "leibrix_page"
    /// The claim with a value, or a list of values, for each locked column of that page.
    public static let filtersClaim = "leibrix_filters"

    /// The page that the token is confined to. A claim that is not a text still confines it, to a name that no page has.
    public var page: String? { claims[Self.pageClaim].map { $0.string ?? "" } }

    /// Who reads the page, for the system tables: the claims as JSON, without the page and the token's own lifetime.
    public var visitor: String? {
        guard page != nil else { return nil }
        let omitted: [String] = [Self.pageClaim, "exp", "iat", "nbf", "jti"]
        return JSON.object((claims.members ?? []).filter { !omitted.contains($0.name) }).text()
    }

    /// Whether the text of its statements may hide rows, which the engine must then guard like those of a row policy.
    public var hidesRows: Bool { claims[Self.filtersClaim] != nil || Visitor.tenant(ofUser: user) != nil }
}
