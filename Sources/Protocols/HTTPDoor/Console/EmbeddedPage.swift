// What a token with the claim `leibrix_page` may do: fetch that saved page, and send queries of ExploreSQL's restricted
// grammar over the page's relations. They then run like any other, under the grants and policies of the token's user.
//
// The route is checked in every process that the request passes. The statement is checked where the tenant's saved
// pages are, just before its session opens.
internal import Base
internal import Doorway
internal import ExploreSQL
internal import TokenAuth
internal import Workspace

struct EmbeddedPage {
    private let name: String
    private let user: String

    /// nil unless the login is confined to a page.
    init?(_ opening: SessionOpening) {
        guard let name = opening.token?.page else { return nil }
        self.name = name
        user = opening.user
    }

    /// Call it with each authenticated request.
    static func checkRoute(_ request: HTTPRequest, _ opening: SessionOpening) throws(LeibrixError) {
        guard EmbeddedPage(opening) != nil else {
            guard request.path == HTTPPaths.embeddedPage else { return }
            throw LeibrixError(
                .permissionDenied, "an embedded page needs a token that is confined to it",
                hint: "Put the saved page's name in the token's claim \(TokenIdentity.pageClaim).")
        }
        guard [HTTPPaths.query, HTTPPaths.embeddedPage].contains(request.path) else {
            throw refusal("\(request.path.prefix(200)) is not allowed")
        }
        guard request.values("leibrix-database").isEmpty else { throw refusal("it cannot choose a database") }
    }

    func check(_ query: QueryRequest, _ workspace: Workspace) async throws(LeibrixError) {
        if let setting = query.settings.first(where: { $0.name != "timezone" }) {
            throw Self.refusal("the setting \(setting.name.prefix(100)) is not allowed")
        }
        try Self.relations(of: try await content(workspace)).check(query: query.sql)
    }

    /// The page, and its relation's model. It does not open for a user to whom its row policies do not apply.
    func describe(_ session: some DoorSession, _ workspace: Workspace) async throws(LeibrixError) -> JSON {
        let content = try await content(workspace)
        let relations = try Self.relations(of: content).all
        let isExempt = "c.relrowsecurity AND NOT row_security_active(c.oid)"
        for relation in relations {
            guard try await ModelRoute.exists(relation, session, where: isExempt) else { continue }
            throw LeibrixError(
                .permissionDenied, "the row policies of \(relation.sql) do not apply to \"\(user)\", who owns it",
                hint: "Issue the token for a user who was only granted SELECT.")
        }
        let relation = relations[0]
        let item = try await workspace.withSavedItems(of: user) { (items) throws(LeibrixError) in
            try items.find(.model, name: relation.sql)
        }
        let model = try ModelRoute.file(of: item)
        return ["name": .string(name), "content": .string(content), "model": ModelRoute.parsed(model)]
    }

    private func content(_ workspace: Workspace) async throws(LeibrixError) -> String {
        guard let content = try await workspace.recentPage(name, of: user) else {
            throw Self.refusal("there is no saved page \"\(name.prefix(200))\"")
        }
        return content
    }

    /// Decodes the content as a browser's URLSearchParams does.
    private static func relations(of content: String) throws(LeibrixError) -> PageRelations {
        var parameters: [(name: String, value: String)] = []
        for pair in content.replacing("+", with: " ").split(separator: "&") {
            let parts = pair.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard parts.count == 2 else { continue }
            guard let name = HTTPPaths.unescaped(parts[0]), let value = HTTPPaths.unescaped(parts[1]) else {
                throw refusal("the saved page cannot be decoded")
            }
            parameters.append((name, value))
        }
        return try PageRelations(parameters: parameters)
    }

    private static func refusal(_ reason: String) -> LeibrixError {
        LeibrixError(
            .permissionDenied, "this token may only read its page: \(reason)",
            hint: "The token's claim \(TokenIdentity.pageClaim) confines it to the saved page of that name.")
    }

    static var operation: OpenAPI.Operation {
        OpenAPI.Operation(
            method: "GET", path: HTTPPaths.embeddedPage, id: "embedded-page", tag: "workspace",
            summary: "The saved page that the token is confined to", response: [OpenAPI.media(["type": "object"])])
    }
}
