// What a token with the claim `leibrix_page` may do: fetch that published page, and send queries of ExploreSQL's
// restricted grammar, which Publishing confines to the published columns and the token's rows.
//
// The route is checked in every process that the request passes. The page is checked where the tenant's relations are.
internal import Base
internal import Catalog
internal import Doorway
internal import ExploreSQL
internal import Publishing
internal import Visitors
internal import Workspace

struct EmbeddedPage {
    /// With the page's role, and the statement's timeout.
    let opening: SessionOpening
    /// An administrator's "View as", who may see whole errors.
    let isPreview: Bool
    private let name: String
    private let token: TokenIdentity
    private let page: PublishedPage
    private let keys: JoinKeys

    static func isAsked(for request: HTTPRequest, _ opening: SessionOpening) -> Bool {
        opening.token?.page != nil || ViewAs.isAsked(request)
    }

    /// Call it with each authenticated request.
    static func checkRoute(_ request: HTTPRequest, _ opening: SessionOpening) throws(LeibrixError) {
        guard isAsked(for: request, opening) else {
            guard request.path == HTTPPaths.embeddedPage else { return }
            throw LeibrixError(
                .permissionDenied, "an embedded page needs a token that is confined to it",
                hint: "Put the saved page's name in the token's claim \(TokenIdentity.pageClaim).")
        }
        guard [HTTPPaths.query, HTTPPaths.embeddedPage].contains(request.path) else {
            throw refusal("\(request.path.prefix(200)) is not allowed")
        }
        guard request.values("leibrix-database").isEmpty else { throw refusal("it cannot choose a database") }
        guard opening.token?.page == nil || !ViewAs.isAsked(request) else { throw refusal("it cannot act as another") }
    }

    /// Throws unless the page is published, and the reader is no administrator.
    init(_ request: HTTPRequest, _ login: SessionOpening, _ workspace: Workspace) async throws(LeibrixError) {
        let isPreview = login.token?.page == nil
        let given = isPreview ? try ViewAs.identity(request, of: login.user, workspace) : login.token
        guard var token = given, let name = token.page else { throw Self.refusal("it names no page") }
        let visitor = Visitor.user(token.user)
        var reader = if let visitor { visitor } else { try workspace.user(token.user) }
        guard let page = try await workspace.recentPage(name, tenant: reader.tenant) else {
            throw Self.refusal("there is no published page \"\(name.prefix(200))\"")
        }
        if visitor != nil, let role = page.publication.options.role {
            guard let record = try? workspace.user(role), record.tenant == reader.tenant,
                page.publication.wasPublished(for: record)
            else {
                throw Self.refusal("the page's role does not exist")
            }
            (reader, token.roles) = (record, [role])
        }
        guard !reader.isAdministrator else {
            throw LeibrixError(
                .permissionDenied, "an embedded page is not shown as an administrator, whom no row policy restricts",
                hint: "Issue the token for a user who was only granted SELECT.")
        }
        var opening = login
        (opening.user, opening.token) = (token.user, token)
        let timeout = reader.settings["statement_timeout"] ?? String(HTTPLimits.visitorTimeoutMS)
        opening.settings.append(("statement_timeout", timeout))
        (self.opening, self.isPreview, self.name, self.token, self.page) = (opening, isPreview, name, token, page)
        keys = JoinKeys(workspace: workspace, tenant: reader.tenant)
    }

    /// What the session of a statement is opened with.
    func opening(for query: QueryRequest) throws(LeibrixError) -> SessionOpening {
        if let setting = query.settings.first(where: { $0.name != "timezone" }) {
            throw Self.refusal("the setting \(setting.name.prefix(100)) is not allowed")
        }
        var opening = opening
        opening.settings += query.settings
        return opening
    }

    /// Checks the page's record against the relations as they are now, and the keys of its joins.
    func visit<Sessions: DoorService>(in session: Sessions.Session, of sessions: Sessions, isRetry: Bool = false)
        async throws(LeibrixError) -> PageVisit
    {
        var visit: PageVisit = try PageVisit(page.publication, token, try session.relationInspector())
        let checks: [KeyCheck] = visit.keyChecks()
        let holdsSnapshot: Bool = checks.contains { $0.scope != .administrator && (isRetry || $0.version == nil) }
        let failed: KeyCheck?
        do throws(LeibrixError) {
            failed = try await keys.firstFailure(of: checks, holdsSnapshot: holdsSnapshot, in: session, of: sessions)
        } catch {
            try visit.confirm()
            throw isPreview ? error : error.forVisitor
        }
        if let failed { throw failed.refusal }
        if !holdsSnapshot || checks.contains(where: { $0.scope == .administrator }) { visit.rely(on: checks) }
        return visit
    }

    /// The statement to run in the session. An administrator may also have a text of leibrix.queries explained, which is confined
    /// already, and which EXPLAIN ROUTE does not execute.
    func statement(for sql: String, _ visit: PageVisit, in session: some DoorSession) throws(LeibrixError) -> String {
        if isPreview, sql.hasPrefix("EXPLAIN ROUTE ") { return sql }
        let (confined, trust) = try visit.statement(for: sql, model: page.models.own)
        try session.inspecting().setPageTrust(trust)
        return confined
    }

    /// The page, and its relation's model.
    func describe(_ visit: PageVisit) throws(LeibrixError) -> JSON {
        let members: [JSON.Member] = [
            JSON.Member("name", .string(name)),
            JSON.Member("content", .string(try page.publication.visibleContent(page.models.own))),
            JSON.Member("model", ModelRoute.parsed(try page.publication.visiblePart(of: page.models.own))),
        ]
        return .object(members + visit.outline)
    }

    private static func refusal(_ reason: String) -> LeibrixError {
        .pageRefusal(
            reason, hint: "The token's claim \(TokenIdentity.pageClaim) confines it to the published page of that name."
        )
    }

    static var operation: OpenAPI.Operation {
        OpenAPI.Operation(
            method: "GET", path: HTTPPaths.embeddedPage, id: "embedded-page", tag: "workspace",
            summary: "The published page that the token is confined to", response: [OpenAPI.media(["type": "object"])])
    }
}

extension DoorSession {
    func relationInspector() throws(LeibrixError) -> any RelationInspector { try inspecting().inspector }

    fileprivate func inspecting() throws(LeibrixError) -> any InspectingSession {
        guard let session = self as? any InspectingSession else {
            throw LeibrixError(.notSupported, "this process has no published pages", hint: "Ask a server or a gateway.")
        }
        return session
    }
}
