// One POST to the MCP endpoint, by the Streamable HTTP transport of the Model Context Protocol, revision 2026-07-28.
//
// That revision is stateless: each request names its version in `_meta`, and repeats it and its method in headers.
// Clients of the two revisions before it begin with `initialize`. They get no session id, so they are stateless too.
// Every answer is one JSON object: the server sends no notifications, and so never opens an event stream.
internal import Base

package enum MCPRequest: Sendable {
    /// It needs no session.
    case answered(MCPReply)
    case call(ToolCall)

    static let currentVersion = "2026-07-28"
    static let handshakeVersions = ["2025-11-25", "2025-06-18"]
    static let versions: JSON = .array(([currentVersion] + handshakeVersions).map { .string($0) })
    private static let versionKey = "io.modelcontextprotocol/protocolVersion"
    private static let capabilitiesKey = "io.modelcontextprotocol/clientCapabilities"

    /// `header` gives the values of a header field by its name in lower case.
    package init(body: [UInt8], serverVersion: String, header: (String) -> [String]) {
        var envelope = Envelope(serverVersion: serverVersion)
        do throws(RPCError) {
            let message: JSON = try Self.message(body, header)
            guard let id = message["id"] else {
                self = .answered(MCPReply(status: 202, body: nil))
                return
            }
            guard id.string != nil || id.integer != nil else {
                throw RPCError(.invalidRequest, "the id must be a text or an integer")
            }
            envelope.id = id
            let (method, params) = (message["method"]?.string ?? "", message["params"] ?? JSON.null)
            envelope.hasHandshake = try Self.hasHandshake(method, params, header)
            self = try Self.dispatch(method, params, envelope)
        } catch {
            self = .answered(envelope.reply(error))
        }
    }

    private static func message(_ body: [UInt8], _ header: (String) -> [String]) throws(RPCError) -> JSON {
        // A page of another site may send a form or plain text without a preflight request, but not JSON.
        guard header("content-type").first?.prefix(while: { $0 != ";" }).lowercased() == "application/json" else {
            throw RPCError(.invalidRequest, "send Content-Type: application/json")
        }
        guard let message = try? JSON.parse(utf8: body, keepsDigits: true) else {
            throw RPCError(.parse, "the body is not JSON")
        }
        guard message["jsonrpc"] == "2.0", message["method"]?.string != nil else {
            throw RPCError(.invalidRequest, "the body must be one request or notification of JSON-RPC 2.0")
        }
        return message
    }

    /// Whether the client speaks a revision with `initialize`. Throws unless the headers agree with the body.
    private static func hasHandshake(_ method: String, _ params: JSON, _ header: (String) -> [String])
        throws(RPCError) -> Bool
    {
        let declared: String? = params["_meta"]?[versionKey]?.string
        if declared == nil, method == "initialize" { return true }
        guard let version = header("mcp-protocol-version").first else {
            throw RPCError(.headerMismatch, "the header MCP-Protocol-Version is missing")
        }
        if let declared { try require("MCP-Protocol-Version", toBe: declared, header) }
        if handshakeVersions.contains(version) { return true }
        guard version == currentVersion else {
            let data: JSON = ["supported": versions, "requested": .string(version)]
            throw RPCError(.unsupportedVersion, "this version of the protocol is not supported", data: data)
        }
        guard declared != nil, params["_meta"]?[capabilitiesKey]?.members != nil else {
            throw RPCError(.invalidParams, "params._meta needs \(versionKey) and \(capabilitiesKey)")
        }
        try require("Mcp-Method", toBe: method, header)
        if method == "tools/call", let name = params["name"]?.string { try require("Mcp-Name", toBe: name, header) }
        return false
    }

    private static func require(_ name: String, toBe expected: String, _ header: (String) -> [String]) throws(RPCError)
    {
        let values: [String] = header(name.lowercased())
        let encoded = "=?base64?\(Base64.encode(Array(expected.utf8)))?="
        guard values == [expected] || name == "Mcp-Name" && values == [encoded] else {
            throw RPCError(.headerMismatch, "the header \(name) must be \(expected.prefix(100)), as in the body")
        }
    }

    private static func dispatch(_ method: String, _ params: JSON, _ envelope: Envelope) throws(RPCError) -> MCPRequest
    {
        let description: [JSON.Member] = [
            .init("capabilities", ["tools": .object([JSON.Member]())]),
            .init("instructions", .string(Tool.instructions)),
        ]
        switch method {
        case "server/discover" where !envelope.hasHandshake:
            return .answered(envelope.reply([.init("supportedVersions", versions)] + description, isCacheable: true))
        case "initialize" where envelope.hasHandshake:
            let version = handshakeVersions.first { $0 == params["protocolVersion"]?.string } ?? handshakeVersions[0]
            let server: [JSON.Member] = [
                .init("protocolVersion", .string(version)), .init("serverInfo", envelope.server),
            ]
            return .answered(envelope.reply(server + description))
        case "ping" where envelope.hasHandshake:
            return .answered(envelope.reply([]))
        case "tools/list":
            guard params["cursor"]?.isNull ?? true else { throw RPCError(.invalidParams, "the list has one page") }
            return .answered(
                envelope.reply([.init("tools", .array(Tool.allCases.map(\.definition)))], isCacheable: true))
        case "tools/call":
            guard let tool = params["name"]?.string.flatMap({ Tool(rawValue: $0) }) else {
                let names: String = Tool.allCases.map(\.rawValue).joined(separator: ", ")
                throw RPCError(.invalidParams, "there is no such tool; the tools are \(names)")
            }
            let arguments: JSON = params["arguments"] ?? .null
            guard arguments.isNull || arguments.members != nil else {
                throw RPCError(.invalidParams, "the arguments must be an object")
            }
            return .call(ToolCall(tool: tool, arguments: arguments, envelope: envelope))
        default:
            throw RPCError(.methodNotFound, "there is no method \(method.prefix(100))")
        }
    }
}
