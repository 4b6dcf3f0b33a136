// An administrator's request is answered as that of a page's token, which need not be signed:
//
//   Leibrix-View-As: {"claims": {"leibrix_page": "Bills", "leibrix_filters": {"customer": 7}}}     percent-encoded
//
// With a member "user" it is that user's token, and otherwise a visitor's.
internal import Base
internal import Catalog
internal import Doorway
internal import Publishing
internal import Visitors
internal import Workspace

enum ViewAs {
    private static let header = "leibrix-view-as"

    static func isAsked(_ request: HTTPRequest) -> Bool { !request.values(header).isEmpty }

    static func identity(_ request: HTTPRequest, of login: String, _ workspace: Workspace) throws(LeibrixError)
        -> TokenIdentity
    {
        let administrator = try workspace.user(login)
        guard administrator.isAdministrator else {
            throw LeibrixError(
                .permissionDenied, "only administrators may view a page as someone else",
                hint: "Ask one of your tenant.")
        }
        guard let text = PercentEncoding.decoded((request.values(header).first ?? "")[...]),
            let json = try? JSON.parse(text), let claims = json["claims"], claims[TokenIdentity.pageClaim] != nil
        else {
            throw LeibrixError(
                .invalidValue, "the header Leibrix-View-As cannot be read",
                hint: "It is percent-encoded JSON: {\"claims\": {\"\(TokenIdentity.pageClaim)\": …}}.")
        }
        guard let name = json["user"]?.string else {
            return TokenIdentity(user: Visitor.userName(in: administrator.tenant), roles: [], claims: claims)
        }
        guard let user = try? workspace.user(name), user.tenant == administrator.tenant else {
            throw LeibrixError(
                .undefinedObject, "user \"\(name.prefix(200))\" does not exist", hint: "SHOW USERS lists them.")
        }
        return TokenIdentity(user: user.name, roles: [], claims: claims)
    }
}
