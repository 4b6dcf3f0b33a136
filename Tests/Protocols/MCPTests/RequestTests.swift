import Base
import Testing

@testable import MCP

@Suite struct RequestTests {
    private let meta =
        #""_meta":{"io.modelcontextprotocol/protocolVersion":"2026-07-28","#
        + #""io.modelcontextprotocol/clientCapabilities":{}}"#

    /// Of the current revision, unless `headers` replace or, by an empty value, remove its headers.
    private func request(_ method: String, params: String? = nil, _ headers: [String: String] = [:]) -> MCPRequest {
        raw(#"{"jsonrpc":"2.0","id":7,"method":"\#(method)","params":{\#(params ?? meta)}}"#, method: method, headers)
    }

    private func raw(_ body: String, method: String = "", _ headers: [String: String] = [:]) -> MCPRequest {
        let all = ["content-type": "application/json", "mcp-protocol-version": "2026-07-28", "mcp-method": method]
            .merging(headers) { $1 }.filter { !$0.value.isEmpty }
        return MCPRequest(body: Array(body.utf8), serverVersion: "1.2.3") { all[$0].map { [$0] } ?? [] }
    }

    private func reply(_ request: MCPRequest) -> MCPReply? {
        if case .answered(let reply) = request { reply } else { nil }
    }

    private func fault(_ request: MCPRequest) -> [Int64?] {
        [reply(request).map { Int64($0.status) }, reply(request)?.body?["error"]?["code"]?.integer]
    }

    @Test func discoveryNamesVersionsAndMayBeCached() throws {
        let body = try #require(reply(request("server/discover"))?.body)
        #expect(body["id"]?.integer == 7)
        #expect(body["result"]?["supportedVersions"] == ["2026-07-28", "2025-11-25", "2025-06-18"])
        #expect(body["result"]?["resultType"] == "complete" && body["result"]?["cacheScope"] == "public")
        #expect(body["result"]?["_meta"]?["io.modelcontextprotocol/serverInfo"]?["version"] == "1.2.3")
    }

    @Test func headersMustAgreeWithTheBody() {
        let call = #""name":"query",\#(meta)"#
        #expect(fault(request("tools/list", ["mcp-protocol-version": ""])) == [400, -32020])
        #expect(fault(request("tools/list", ["mcp-protocol-version": "2025-11-25"])) == [400, -32020])
        #expect(fault(request("tools/list", ["mcp-method": "ping"])) == [400, -32020])
        #expect(fault(request("tools/call", params: call)) == [400, -32020])
        #expect(fault(request("tools/call", params: call, ["mcp-name": "describe"])) == [400, -32020])
        for name in ["query", "=?base64?cXVlcnk=?="] {
            #expect(reply(request("tools/call", params: call, ["mcp-name": name])) == nil)
        }
    }

    @Test func malformedRequestsHaveTheirCodes() {
        #expect(fault(raw("{")) == [400, -32700])
        #expect(fault(raw("[]")) == [400, -32600])
        #expect(fault(raw(#"{"jsonrpc":"2.0","id":null,"method":"tools/list"}"#)) == [400, -32600])
        #expect(fault(request("tools/list", ["content-type": "text/plain"])) == [400, -32600])
        #expect(fault(request("tools/list", params: "")) == [400, -32602])
        #expect(fault(request("prompts/list")) == [404, -32601])
        #expect(
            fault(request("tools/call", params: #""name":"drop",\#(meta)"#, ["mcp-name": "drop"])) == [400, -32602])
        let unknown = request("tools/list", params: "", ["mcp-protocol-version": "2099-01-01"])
        #expect(fault(unknown) == [400, -32022])
        #expect(reply(unknown)?.body?["error"]?["data"]?["requested"] == "2099-01-01")
    }

    @Test func earlierRevisionsShakeHands() {
        for (asked, agreed) in [("2025-06-18", "2025-06-18"), ("2024-11-05", "2025-11-25")] {
            let answer = reply(
                request("initialize", params: #""protocolVersion":"\#(asked)""#, ["mcp-protocol-version": ""]))
            #expect(answer?.body?["result"]?["protocolVersion"]?.string == agreed)
            #expect(answer?.body?["result"]?["resultType"]?.string == nil)
        }
        let notified = reply(raw(#"{"jsonrpc":"2.0","method":"notifications/initialized"}"#))
        #expect(notified?.status == 202 && notified?.body?.text() == nil)
        #expect(fault(request("prompts/list", params: "", ["mcp-protocol-version": "2025-06-18"])) == [200, -32601])
    }

    @Test func listsAndTextsAreCutAtTheirLimits() {
        #expect(!BoundedList([1, 2], countMax: 2).isTruncated)
        #expect(BoundedList([1, 2, 3], countMax: 2).items == [1, 2])
        let bySize = BoundedList(["ab", "long text", "c"], bytesMax: 10)
        #expect(bySize.items == ["ab"] && bySize.isTruncated)
        let kept = "x" + String(repeating: "é", count: 999)
        #expect(JSON.clipped(kept + "éé").string == kept + "…")
        #expect(JSON.clipped(kept + "y").string == kept + "y")
    }
}
