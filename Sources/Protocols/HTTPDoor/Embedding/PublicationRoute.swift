// The routes by which administrators publish a saved page. They are answered in the process that serves the tenant.
internal import Base
internal import Catalog
internal import Doorway
internal import ExploreSQL
internal import Publishing
internal import Visitors
internal import Workspace

enum PublicationRoute: CaseIterable {
    case list, read, publish, unpublish

    var method: String {
        switch self {
        case .list, .read: "GET"
        case .publish: "POST"
        case .unpublish: "DELETE"
        }
    }

    private var template: String { HTTPPaths.admin + (self == .list ? "published-pages" : "published-pages/{name}") }

    static func matching(_ path: String) -> [PublicationRoute] {
        guard let template = AdminRoute.template(of: path) else { return [] }
        return allCases.filter { $0.template == template }
    }

    func answer(_ request: HTTPRequest, _ opening: SessionOpening, _ session: some DoorSession, _ workspace: Workspace)
        async throws(LeibrixError) -> JSON
    {
        try Self.requireFirstDatabase(opening)
        let (name, user) = (try AdminRoute.name(in: request.path), opening.user)
        let isDryRun: Bool = self == .publish ? try ModelRoute.flag("dry_run", of: request) : false
        if method != "GET", !isDryRun { try workspace.requireWritable() }
        let keys: JoinKeys = JoinKeys(workspace: workspace, tenant: try workspace.user(user).tenant)
        switch self {
        case .list:
            let pages: [(name: String, page: PublishedPage)] = try await workspace.withSavedItems(of: user) {
                (items) throws(LeibrixError) in try items.publications()
            }
            var list: [JSON] = []
            for (name, page) in pages {
                list.append(.object(try await [JSON.Member("name", .string(name))] + Self.summary(page, keys, session)))
            }
            return .array(list)
        case .read:
            let found = try await workspace.withSavedItems(of: user) { (items) throws(LeibrixError) in
                try items.publication(of: name)
            }
            guard let found else {
                throw LeibrixError(
                    .undefinedObject, "the page \"\(name)\" is not published", hint: "POST to this path.")
            }
            return .object(try await Self.summary(found, keys, session))
        case .publish:
            let (options, columns): (Publication.Options, Publication.Columns) = try Self.options(request)
            let content = try await workspace.withSavedItems(of: user) { (items) throws(LeibrixError) in
                try items.contentToPublish(name)
            }
            let sources = try await Self.sources(of: content, session)
            let (made, last): (PublishedPage, Publication?) = try await workspace.withSavedItems(of: user) {
                (items) throws(LeibrixError) in
                try items.publish(name, options, columns, sources, isDryRun: isDryRun)
            }
            var members: [JSON.Member] = try await Self.summary(made, keys, session)
            let changes: [String] = last.map(made.publication.changes(since:)) ?? []
            members.append(JSON.Member("changes", .array(changes.map { .string($0) })))
            if isDryRun { members.append(JSON.Member("choices", made.publication.choices(made.models, since: last))) }
            return .object(members)
        case .unpublish:
            try await workspace.withSavedItems(of: user) { (items) throws(LeibrixError) in try items.unpublish(name) }
            return ["unpublished": .string(name)]
        }
    }

    /// Another database's relations could have the names, and even the identities, of those that visitors read.
    private static func requireFirstDatabase(_ opening: SessionOpening) throws(LeibrixError) {
        guard opening.database != HTTPLogin.database else { return }
        throw LeibrixError(
            .notSupported, "only pages of the database \(HTTPLogin.database) are published",
            hint: "Leave out the header Leibrix-Database.")
    }

    /// A worker knows the columns of another's dataset only by describing a query.
    static func sources(of content: String, _ session: some DoorSession) async throws(LeibrixError) -> PageSources {
        let inspector = try session.relationInspector()
        var described: [RelationName: [RelationFacts.Column]] = [:]
        for relation in Set((try? PageDefinition(content))?.relations.all ?? []) {
            guard inspector.facts(schema: relation.schema, name: relation.name)?.columns.isEmpty == true else {
                continue
            }
            let text = StatementText(sql: "SELECT * FROM \(relation.sql)")
            let statement = try? await session.prepare(text, parameterTypes: [])
            described[relation] = statement?.rowColumns.map { .init($0.name, $0.type) }
            try await session.endImplicitTransaction(failed: statement == nil).finished()
        }
        return PageSources(inspector, described: described)
    }

    /// Why a published page is closed. nil if it is open, or is not published.
    static func problem(ofPage name: String, user: String, _ session: some DoorSession, _ workspace: Workspace)
        async throws(LeibrixError) -> String?
    {
        let tenant: String = try workspace.user(user).tenant
        guard let page = try await workspace.recentPage(name, tenant: tenant) else { return nil }
        return try await JoinKeys(workspace: workspace, tenant: tenant).problem(of: page.publication, in: session)
    }

    private static func summary(_ page: PublishedPage, _ keys: JoinKeys, _ session: some DoorSession)
        async throws(LeibrixError) -> [JSON.Member]
    {
        let problem: String? = try await keys.problem(of: page.publication, in: session)
        return try page.publication.review(page.models) + [JSON.Member("problem", .optional(problem))]
    }

    private static func options(_ request: HTTPRequest) throws(LeibrixError) -> (
        Publication.Options, Publication.Columns
    ) {
        let body = try JSONBody(request, members: ["locked", "unfiltered", "role", "columns"])
        func names(_ json: JSON) -> [String]? {
            guard let list = json.array, list.allSatisfy({ $0.string != nil }) else { return nil }
            return list.compactMap { $0.string }
        }
        let locked: [String]? = try body.optional("locked", "a list of columns", names)
        let columns: [String]? = try body.optional("columns", "a list of columns", names)
        let isUnfiltered = try body.optional("unfiltered", "true or false", \.bool)
        let role = body["role"]?.isNull == true ? nil : try body.optional("role", "a text", \.string)
        let options: Publication.Options = .init(locked: locked ?? [], isUnfiltered: isUnfiltered ?? false, role: role)
        return (options, columns.map { .chosen($0) } ?? .unhidden)
    }

    var operation: OpenAPI.Operation {
        var operation = OpenAPI.Operation(
            method: method, path: template, id: "\(self)-published-page", tag: "workspace",
            summary: "What a published page's tokens may read", response: [OpenAPI.media(["type": "object"])])
        if self == .unpublish { operation.summary = "Close a saved page to all tokens" }
        if self == .list {
            operation.summary = "List the published pages"
            operation.response = [OpenAPI.media(["type": "array", "items": ["type": "object"]])]
        }
        guard self == .publish else { return operation }
        let locked: JSON = [
            "type": "array", "items": OpenAPI.string, "description": "The columns that each token must filter by.",
        ]
        let columns: JSON = [
            "type": "array", "items": OpenAPI.string,
            "description": "The columns that visitors may read, beside the keys of joins.",
        ]
        operation.parameters = [WorkspaceRoute.parameter("dry_run", "boolean", "Only say what would be published.")]
        let properties: JSON = [
            "locked": locked, "columns": columns,
            "unfiltered": OpenAPI.described("boolean", "Whether the tokens of embed.* open it without filters."),
            "role": OpenAPI.described(["string", "null"], "The role whose row policies apply to those tokens."),
        ]
        operation.summary = "Publish a saved page as it is now"
        operation.request = [
            OpenAPI.media(OpenAPI.object(properties, required: []), example: ["locked": ["customer_id"]])
        ]
        return operation
    }
}
