internal import Base
public import Doorway

extension TokenIdentity {
    /// The claim that confines a token to one saved page.
    public static let pageClaim = "leibrix_page"

    /// The page that the token is confined to. A claim that is not a text still confines it, to a name that no page has.
    public var page: String? { claims[Self.pageClaim].map { $0.string ?? "" } }
}
