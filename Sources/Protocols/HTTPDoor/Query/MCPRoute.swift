// Connects /mcp to the target MCP. Origins, logins, limits and relaying are those of every other request.
internal import Base
internal import Catalog
internal import Coordination
internal import Doorway
internal import ExploreSQL
internal import MCP
internal import Reactor
internal import Workspace

enum MCPRoute {
    /// nil for a request of another path.
    static func request(_ request: HTTPRequest, _ service: some HTTPService) -> MCPRequest? {
        guard request.path == HTTPPaths.mcp else { return nil }
        return MCPRequest(body: request.body, serverVersion: service.version, header: request.values)
    }

    static func answer(_ call: ToolCall, _ opening: SessionOpening, _ session: some DoorSession, _ workspace: Workspace)
        async throws(LeibrixError) -> MCPReply
    {
        let context = ToolContext(tenant: try workspace.user(opening.user).tenant) { (relation) throws(LeibrixError) in
            guard opening.database == HTTPLogin.database else { return try ModelRoute.file(of: nil) }
            let item = try await workspace.withSavedItems(of: opening.user) { (items) throws(LeibrixError) in
                try items.find(.model, name: relation.sql)
            }
            return try ModelRoute.file(of: item)
        }
        // A gateway knows a replica's refusal by its HTTP status.
        return try await call.answer(in: session, context) { ReplicaRefusal(rawValue: $0.sqlState) != nil }
    }

    /// False when the connection is to end.
    static func send(_ reply: MCPReply, _ body: AnswerBody) async throws(LeibrixError) -> Bool {
        body.status = reply.status
        body.plain.append(reply.body?.text() ?? "")
        try await body.finish()
        return !body.endsConnection
    }
}
