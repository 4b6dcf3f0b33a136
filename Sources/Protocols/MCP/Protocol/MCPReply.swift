package import Base

package struct MCPReply: Sendable {
    /// HTTP's.
    package let status: Int
    /// nil for a notification.
    package let body: JSON?
}

/// A fault of the request itself. One that a model could correct is a tool's result instead.
struct RPCError: Error {
    enum Code: Int64 {
        case parse = -32700
        case invalidRequest = -32600
        case methodNotFound = -32601
        case invalidParams = -32602
        case headerMismatch = -32020
        case unsupportedVersion = -32022
    }

    let code: Code
    let message: String
    let data: JSON?

    init(_ code: Code, _ message: String, data: JSON? = nil) {
        (self.code, self.message, self.data) = (code, message, data)
    }
}

/// What goes around the result of one request.
struct Envelope: Sendable {
    let serverVersion: String
    /// nil if it could not be read.
    var id: JSON?
    /// The client speaks a revision before 2026-07-28.
    var hasHandshake = false

    var server: JSON { ["name": "leibrix", "version": .string(serverVersion)] }

    func reply(_ result: [JSON.Member], isCacheable: Bool = false) -> MCPReply {
        var members: [JSON.Member] = result
        if !hasHandshake {
            members += [
                .init("resultType", "complete"), .init("_meta", ["io.modelcontextprotocol/serverInfo": server]),
            ]
            if isCacheable { members += [.init("ttlMs", .integer(MCPLimits.cacheMS)), .init("cacheScope", "public")] }
        }
        return MCPReply(status: 200, body: message("result", .object(members)))
    }

    func reply(_ error: RPCError) -> MCPReply {
        let content = JSON.compact([
            "code": .integer(error.code.rawValue), "message": .string(error.message), "data": error.data ?? .null,
        ])
        // To a client with a handshake, 404 means that its session has ended.
        let status: Int = hasHandshake ? 200 : error.code == .methodNotFound ? 404 : 400
        return MCPReply(status: status, body: message("error", content))
    }

    private func message(_ name: String, _ content: JSON) -> JSON {
        JSON.compact(["jsonrpc": "2.0", "id": id ?? .null, name: content])
    }
}

extension JSON {
    /// An object without the members that are null.
    static func compact(_ members: KeyValuePairs<String, JSON>) -> JSON {
        .object(members.filter { !$0.value.isNull }.map { Member($0.key, $0.value) })
    }

    static func strings(_ texts: [String]) -> JSON { .array(texts.map { .string($0) }) }
}
