// The routes of saved pages, saved queries and uploads. They reach the process that serves the user's tenant as a
// statement does, and are answered there by its `Workspace`.
internal import Base
internal import Catalog
internal import Doorway
internal import ExploreSQL
internal import Publishing
internal import Workspace

struct WorkspaceRoute: Sendable {
    enum Action: String { case list, save, upload, delete }

    /// nil for uploads.
    let kind: SavedItems.Kind?
    let action: Action

    static let all: [WorkspaceRoute] =
        [SavedItems.Kind.page, .query].flatMap { kind in
            [Action.list, .save, .delete].map { WorkspaceRoute(kind: kind, action: $0) }
        } + [Action.list, .upload, .delete].map { WorkspaceRoute(kind: nil, action: $0) }

    static let uploadParameters = ["size", "offset", "id", "replace"]

    var collection: String {
        switch kind {
        case .page: "saved-pages"
        case .query: "saved-queries"
        case .model: "models"
        case .publication: "published-pages"
        case nil: "uploads"
        }
    }

    var method: String {
        switch action {
        case .list: "GET"
        case .save, .upload: "POST"
        case .delete: "DELETE"
        }
    }

    var template: String { HTTPPaths.admin + collection + (action == .upload || action == .delete ? "/{name}" : "") }

    /// The routes of a path, one a method.
    static func matching(_ path: String) -> [WorkspaceRoute] {
        guard let template = AdminRoute.template(of: path) else { return [] }
        return all.filter { $0.template == template }
    }

    /// For a request that saves a page, a text that leads a gateway to a worker that has its relations. It is never run.
    static func pageQuery(of request: HTTPRequest) -> String? {
        guard matching(request.path).contains(where: { $0.kind == .page && $0.action == .save }),
            let content = (try? JSON.parse(utf8: request.body))?["content"]?.string,
            let page = try? PageDefinition(content)
        else { return nil }
        // As a change, so that it is neither sent to a replica nor sent twice.
        return "LOCK " + page.relations.all.map(\.sql).joined(separator: ", ")
    }

    func answer(_ request: HTTPRequest, _ opening: SessionOpening, _ session: some DoorSession, _ workspace: Workspace)
        async throws(LeibrixError) -> JSON
    {
        let (name, user) = (try AdminRoute.name(in: request.path), opening.user)
        if action != .list { try workspace.requireWritable() }
        guard let kind else { return try await answerUploads(request, name: name, user: user, workspace) }
        switch action {
        case .save:
            let body = try JSONBody(request, members: ["name", "content", "replace"])
            let (title, content) = (try body.string("name"), try body.string("content"))
            let replaces = try body.optional("replace", "true or false", \.bool) ?? false
            let publishes =
                try workspace.user(user).isAdministrator && kind == .page && opening.database == HTTPLogin.database
            let sources = publishes ? try await PublicationRoute.sources(of: content, session) : nil
            let problem: String? =
                publishes ? try await PublicationRoute.problem(ofPage: title, user: user, session, workspace) : nil
            return try await workspace.withSavedItems(of: user) { (items) throws(LeibrixError) -> JSON in
                guard kind == .page else {
                    return try items.save(kind, name: title, content: content, replaces: replaces)
                }
                return try items.savePage(
                    name: title, content: content, replaces: replaces, publishing: sources, problem: problem)
            }
        case .delete:
            try await workspace.withSavedItems(of: user) { (items) throws(LeibrixError) in
                try items.delete(kind, name: name)
            }
            return ["deleted": .string(name)]
        default:
            return try await workspace.withSavedItems(of: user) { (items) throws(LeibrixError) in
                JSON.array(try items.list(kind))
            }
        }
    }

    private func answerUploads(_ request: HTTPRequest, name: String, user: String, _ workspace: Workspace)
        async throws(LeibrixError) -> JSON
    {
        switch action {
        case .upload:
            let part = try Self.part(request, name: name)
            return try await workspace.withUploads(of: user) { (uploads) throws(LeibrixError) in
                try uploads.append(part)
            }
        case .delete:
            try await workspace.withUploads(of: user) { (uploads) throws(LeibrixError) in try uploads.delete(name) }
            return ["deleted": .string(name)]
        default:
            return try await workspace.withUploads(of: user) { (uploads) throws(LeibrixError) in try uploads.list() }
        }
    }

    private static func part(_ request: HTTPRequest, name: String) throws(LeibrixError) -> Uploads.Part {
        // A page of another site may send a form or plain text without asking first, but not this type.
        guard request.values("content-type") == ["application/octet-stream"] else {
            throw LeibrixError(
                .protocolViolation, "the body must be application/octet-stream",
                hint: "Send Content-Type: application/octet-stream.")
        }
        let invalid = LeibrixError(
            .invalidOption, "the upload's parameters cannot be read",
            hint: "They are size and offset in bytes, id, and replace=true or false.")
        var given: [String: String] = [:]
        for pair in request.target.drop(while: { $0 != "?" }).dropFirst().split(separator: "&") {
            let parts = pair.split(separator: "=", maxSplits: 1).map { String($0) }
            guard parts.count == 2, uploadParameters.contains(parts[0]) else { throw invalid }
            given[parts[0]] = parts[1]
        }
        guard let size = Int(given["size"] ?? "\(request.body.count)"), let offset = Int(given["offset"] ?? "0"),
            let replaces = Bool(given["replace"] ?? "false")
        else { throw invalid }
        return Uploads.Part(
            name: name, fileBytes: size, offset: offset, uploadID: given["id"], replaces: replaces, bytes: request.body)
    }
}
