// The routes by which administrators publish a saved page. They are answered in the process that serves the tenant.
internal import Base
internal import Doorway
internal import ExploreSQL
internal import Publishing
internal import Visitors
internal import Workspace

enum PublicationRoute: String, CaseIterable {
    case read = "GET"
    case publish = "POST"
    case unpublish = "DELETE"

    static let template = HTTPPaths.admin + "published-pages/{name}"

    static func matching(_ path: String) -> [PublicationRoute] {
        AdminRoute.template(of: path) == template ? allCases : []
    }

    func answer(_ request: HTTPRequest, _ opening: SessionOpening, _ session: some DoorSession, _ workspace: Workspace)
        async throws(LeibrixError) -> JSON
    {
        try Self.requireFirstDatabase(opening)
        let (name, user) = (try AdminRoute.name(in: request.path), opening.user)
        if self != .read { try workspace.requireWritable() }
        switch self {
        case .read:
            let found = try await workspace.withSavedItems(of: user) { (items) throws(LeibrixError) in
                try items.publication(of: name)
            }
            guard let found else {
                throw LeibrixError(
                    .undefinedObject, "the page \"\(name)\" is not published", hint: "POST to this path.")
            }
            return Self.summary(found, try session.relationInspector())
        case .publish:
            let options = try Self.options(request)
            let content = try await workspace.withSavedItems(of: user) { (items) throws(LeibrixError) in
                try items.contentToPublish(name)
            }
            let sources = try await Self.sources(of: content, session)
            let made = try await workspace.withSavedItems(of: user) { (items) throws(LeibrixError) in
                try items.publish(name, options, sources)
            }
            return Self.summary(made, try session.relationInspector())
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

    /// `problem` says why the page no longer opens.
    private static func summary(_ publication: Publication, _ inspector: any RelationInspector) -> JSON {
        let problem = JSON.Member("problem", .optional(publication.problem(inspector)))
        return .object((publication.summary.members ?? []) + [problem])
    }

    private static func options(_ request: HTTPRequest) throws(LeibrixError) -> Publication.Options {
        let body = try JSONBody(request, members: ["locked", "unfiltered", "role"])
        let locked = try body.optional("locked", "a list of columns") { (json) -> [String]? in
            guard let list = json.array, list.allSatisfy({ $0.string != nil }) else { return nil }
            return list.compactMap { $0.string }
        }
        let isUnfiltered = try body.optional("unfiltered", "true or false", \.bool)
        let role = body["role"]?.isNull == true ? nil : try body.optional("role", "a text", \.string)
        return Publication.Options(locked: locked ?? [], isUnfiltered: isUnfiltered ?? false, role: role)
    }

    var operation: OpenAPI.Operation {
        var operation = OpenAPI.Operation(
            method: rawValue, path: Self.template, id: "\(self)-published-page", tag: "workspace",
            summary: "What a published page's tokens may read", response: [OpenAPI.media(["type": "object"])])
        if self == .unpublish { operation.summary = "Close a saved page to all tokens" }
        guard self == .publish else { return operation }
        let locked: JSON = [
            "type": "array", "items": OpenAPI.string, "description": "The columns that each token must filter by.",
        ]
        let properties: JSON = [
            "locked": locked,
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
