public import Base
public import Doorway
public import Workspace

/// What the door serves: the process's state, and statements.
public protocol HTTPService: Sendable {
    associatedtype Sessions: DoorService

    /// Why the server does not take statements yet or any more; empty when it is ready.
    func reasonsNotReady() -> [String]
    /// The same for an orchestrator, whose rolling update a dataset that cannot load must not hold up.
    func reasonsNotReadyExcludingDatasets() -> [String]
    /// The product's.
    var version: String { get }
    /// Prometheus text.
    func metrics() -> String
    /// An object: version, uptime, what is there.
    func status() -> JSON
    /// Answers /status for requests with a login, by the user's name; nil where a login adds nothing.
    var statusForUser: (@Sendable (String) -> JSON)? { get }
    /// Who answers statements; nil while nobody does.
    var sessions: Sessions? { get }
    /// Origins (`https://host[:port]`) whose pages may read the answers; `*` is all.
    var allowedOrigins: [String] { get }
    /// Who has statements answered elsewhere instead.
    var forwarder: (any RequestForwarder)? { get }
    /// Answers /metrics for requests with a login; nil where no passwords are taken.
    var namedMetrics: (any NamedMetrics)? { get }
    /// Saved pages and queries, and uploads; nil where there are no sessions.
    var workspace: Workspace? { get }
}

extension HTTPService {
    public func reasonsNotReadyExcludingDatasets() -> [String] { reasonsNotReady() }
    public var statusForUser: (@Sendable (String) -> JSON)? { nil }
    public var forwarder: (any RequestForwarder)? { nil }
    public var namedMetrics: (any NamedMetrics)? { nil }
    public var workspace: Workspace? { nil }
}

enum HTTPRoutes {
    static let paths = ["/health", "/ready", "/status", "/metrics", "/openapi.json"]

    /// nil: a request that has to wait for something, which `QueryRunner` answers.
    static func respond(_ request: HTTPRequest, _ service: some HTTPService) -> HTTPResponse? {
        let access = OriginAccess(request, allowed: service.allowedOrigins)
        guard let response = route(request, service, access) else { return nil }
        var answer = response
        answer.fields += access.fields
        return answer
    }

    private static func methods(of path: String) -> [String] {
        if path == HTTPPaths.query || path.hasPrefix(HTTPPaths.sources) && path != HTTPPaths.sources { return ["POST"] }
        if path == HTTPPaths.signIn { return ["GET", "POST"] }
        if path == HTTPPaths.ticket || path == HTTPPaths.mcp { return ["POST"] }
        if path == HTTPPaths.embeddedPage { return ["GET"] }
        if paths.contains(path) || ConsoleRoutes.serves(path) || path + "/" == ManualFile.root {
            return ["GET", "HEAD"]
        }
        return AdminRoute.matching(path).map(\.method) + WorkspaceRoute.matching(path).map(\.method)
            + ModelRoute.matching(path).map(\.rawValue) + PublicationRoute.matching(path).map(\.method)
    }

    private static func route(_ request: HTTPRequest, _ service: some HTTPService, _ access: OriginAccess) -> HTTPResponse? {
        let methods = methods(of: request.path)
        guard !methods.isEmpty else {
            return HTTPResponse(404, "There is no \(request.path.prefix(200)). /openapi.json lists the routes.\n")
        }
        if request.method == "OPTIONS" { return access.preflight }
        guard methods.contains(request.method) else {
            let allowed = methods.joined(separator: ", ")
            return HTTPResponse(405, "\(request.path.prefix(200)) takes \(allowed).\n", allow: allowed + ", OPTIONS")
        }
        if request.path + "/" == ManualFile.root {
            var response = HTTPResponse(308, "")
            response.fields = [("Location", "manual/")]
            return response
        }
        guard paths.contains(request.path) else { return access.isRefused ? access.refusal : nil }
        switch request.path {
        case "/openapi.json": return HTTPResponse(200, OpenAPI.text, contentType: "application/json")
        case "/metrics" where service.namedMetrics != nil && !request.values("authorization").isEmpty: return nil
        case "/status" where service.statusForUser != nil && !request.values("authorization").isEmpty: return nil
        case "/health": return HTTPResponse(200, "ok\n")
        case "/ready":
            let excludesDatasets = request.target == "/ready?exclude=datasets"
            let reasons = excludesDatasets ? service.reasonsNotReadyExcludingDatasets() : service.reasonsNotReady()
            return reasons.isEmpty ? HTTPResponse(200, "ready\n") : HTTPResponse(503, reasons.joined(separator: "\n") + "\n")
        case "/status": return HTTPResponse(200, service.status().text() + "\n", contentType: "application/json")
        default: return HTTPResponse(200, service.metrics(), contentType: "text/plain; version=0.0.4; charset=utf-8")
        }
    }
}

/// Whether a page may talk to this server (Fetch, "CORS protocol"). Loopback trusts whoever connects, and a browser connects
/// for any page: so a page of another origin is refused unless it was allowed.
struct OriginAccess {
    private static let allowedHeaders = """
        Authorization, Content-Type, Traceparent, Tracestate, Leibrix-Database, MCP-Protocol-Version, Mcp-Method, Mcp-Name
        """

    private let origin: String?
    private let isAllowed: Bool

    init(_ request: HTTPRequest, allowed: [String]) {
        guard let origin = request.values("origin").first else {
            origin = nil
            isAllowed = true
            return
        }
        self.origin = origin
        // A page under https has a certificate for its name, so that name is not one pointed here by a stranger.
        let host = request.values("host").first ?? ""
        let isOwn = origin == "https://\(host)" || origin == "http://\(host)" && Self.isAddress(host)
        isAllowed = isOwn || allowed.contains(origin) || allowed.contains("*")
    }

    /// A name in Host may be one that its owner points at this machine; an address or localhost cannot.
    static func isAddress(_ host: String) -> Bool {
        let name = host.hasPrefix("[") ? host[...] : host.prefix { $0 != ":" }
        return name.hasPrefix("[") || name == "localhost" || name.allSatisfy { $0.isASCII && $0.isNumber || $0 == "." }
    }

    var isRefused: Bool { !isAllowed }

    var refusal: HTTPResponse {
        HTTPResponse(403, "Pages of \(origin?.prefix(200) ?? "") may not send statements. The server's setting http_origins (--http-origins) names those that may.\n")
    }

    var fields: [(name: String, value: String)] {
        guard let origin, isAllowed else { return [] }
        return [("Access-Control-Allow-Origin", origin), ("Vary", "Origin")]
    }

    var preflight: HTTPResponse {
        guard isAllowed else { return refusal }
        var response = HTTPResponse(204, "")
        response.fields = [
            ("Access-Control-Allow-Methods", "GET, POST, PATCH, DELETE, OPTIONS"),
            ("Access-Control-Allow-Headers", Self.allowedHeaders),
            ("Access-Control-Max-Age", "600"),
        ]
        return response
    }
}
