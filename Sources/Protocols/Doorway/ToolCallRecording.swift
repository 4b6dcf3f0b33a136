package import Base

/// A session that records the calls of MCP's tools.
package protocol ToolCallRecording {
    /// `call` is the tool's name and its arguments, without secrets. Unless it `ranStatement`, a failed call is also
    /// counted as a refused statement.
    func recordToolCall(_ call: String, error: LeibrixError?, ranStatement: Bool)

    /// Turns max_result_rows off for the server's own queries of the catalog, and on again.
    func setResultLimit(isOn: Bool)
}

extension SessionOpening {
    /// The `door` of a session that runs a tool's call.
    package static let mcpProtocol: String = "mcp"
}
