internal import AWSSigning
internal import Base
internal import HTTPClient
internal import Platform

/// Sends a REST catalog's requests: signs in, follows redirects, and repeats reads that a busy server turns away.
final class RESTTransport: Sendable {
    private enum Authorization {
        case none
        case bearer(String)
        /// OAuth 2's client credentials grant. `logins` are the id and secret for HTTP Basic: form-encoded as RFC 6749
        /// says, then as they are, for servers that do not decode them.
        case oauth(server: String, logins: [String], scope: String)
        case aws(AWSSigner)
    }

    private static let redirectsMax = 5
    private static let retryPausesMS = [100, 400, 1_600]
    private static let retryAfterSecondsMax = 10
    /// A request that has timed out is not repeated.
    private static let reconnectNanos: UInt64 = 4_000_000_000
    private static let busyStatuses = [408, 429, 500, 502, 503, 504]

    private let service: HTTPService
    private let authorization: Authorization
    private let environment: HTTPEnvironment
    private let clock: Clock
    private let connections = HTTPConnections()
    private let granted = Lock<(token: String, untilNanos: UInt64)?>(nil)

    init(_ settings: [String: String], _ environment: HTTPEnvironment, _ clock: Clock) throws(LeibrixError) {
        (service, self.environment, self.clock) = (try HTTPService(settings["uri"] ?? ""), environment, clock)
        if let name = settings["sigv4_service"] {
            authorization = .aws(
                AWSSigner(
                    service: name, region: settings["region"] ?? "", key: settings["key"] ?? "",
                    secret: settings["secret"] ?? "",
                    sessionToken: settings["session_token"].flatMap { $0.isEmpty ? nil : $0 }))
        } else if let id = settings["client_id"], let secret = settings["client_secret"] {
            let (encoded, plain) = ("\(HTTPService.escaped(id)):\(HTTPService.escaped(secret))", "\(id):\(secret)")
            authorization = .oauth(
                server: settings["oauth2_server_uri"] ?? service.origin + service.basePath + "/v1/oauth/tokens",
                logins: (encoded == plain ? [plain] : [encoded, plain]).map { Base64.encode(Array($0.utf8)) },
                scope: settings["oauth2_scope"] ?? "PRINCIPAL_ROLE:ALL")
        } else {
            authorization = settings["token"].map(Authorization.bearer) ?? .none
        }
    }

    /// A GET, or a POST of `post`. Returns nil for the status `expecting`.
    func request(
        _ path: String, query: [String: String] = [:], fields: [String] = [], post: JSON = .null, expecting: Int? = nil
    ) throws(LeibrixError) -> JSON? {
        let response = try response(path, query: query, fields: fields, post: post, expecting: [expecting ?? 200])
        return response.status == 200 ? try JSON.parse(utf8: response.body) : .none
    }

    /// The same, for the status 200 and those in `expecting`.
    func response(
        _ path: String, query: [String: String] = [:], fields: [String] = [], post: JSON = .null, expecting: [Int]
    ) throws(LeibrixError) -> HTTPService.Response {
        let (method, body) = post.isNull ? ("GET", []) : ("POST", Array(post.text().utf8))
        let query = AWSSigner.query(query)
        let target = service.origin + service.basePath + path + (query.isEmpty ? "" : "?" + query)
        // A commit that got no clear answer may have happened, so only its caller can repeat it.
        var (pauses, hasRenewed) = (post.isNull ? Self.retryPausesMS[...] : [], false)
        while true {
            let response = try send(method, target, fields + ["Content-Type: application/json"], body) {
                (path, query) throws(LeibrixError) in try credentials(method, path, query, body)
            }
            if response.status == 200 || expecting.contains(response.status) { return response }
            if case .oauth = authorization, [401, 419].contains(response.status), !hasRenewed {
                granted.withLock { $0 = nil }
                hasRenewed = true
            } else if Self.busyStatuses.contains(response.status), let pause = pauses.popFirst(),
                case let asked = response.retryAfterSeconds ?? 0, asked <= Self.retryAfterSecondsMax
            {
                Pause.milliseconds(max(pause, max(asked, 0) * 1_000))
            } else {
                throw Self.refusal("the Iceberg catalog", response)
            }
        }
    }

    private static func refusal(_ server: String, _ response: HTTPService.Response) -> LeibrixError {
        let body = try? JSON.parse(utf8: response.body)
        let reason = (body?["error"]?["message"] ?? body?["error"] ?? body?["message"])?.string ?? ""
        return LeibrixError(
            .sourceUnavailable, "\(server) answered \(response.status) \(reason.prefix(500))",
            hint: "Check the address, the credentials, and that the namespace exists.")
    }

    /// Credentials go only to the first address's origin, whatever it redirects to.
    private func send(
        _ method: String, _ address: String, _ fields: [String], _ body: [UInt8],
        credentials: (_ path: String, _ query: String) throws(LeibrixError) -> [String]
    ) throws(LeibrixError) -> HTTPService.Response {
        var (address, home) = (address, String?.none)
        for _ in 0...Self.redirectsMax {
            let pieces = address.split(separator: "/", maxSplits: 3, omittingEmptySubsequences: false)
            let server = try HTTPService(pieces.prefix(3).joined(separator: "/"))
            let target = "/" + (pieces.dropFirst(3).first ?? "")
            home = home ?? server.origin
            let path = String(target.prefix { $0 != "?" })
            let own = server.origin == home ? try credentials(path, String(target.dropFirst(path.count + 1))) : []
            let response = try exchange(server, method, target, fields + own, body)
            let statuses = method == "GET" ? [301, 302, 303, 307, 308] : [307, 308]
            guard statuses.contains(response.status), let location = response.location else { return response }
            address = location.hasPrefix("/") ? server.origin + location : location
        }
        throw LeibrixError(
            .sourceUnavailable, "the Iceberg catalog redirects more than \(Self.redirectsMax) times",
            hint: "Check its address.")
    }

    /// A read is repeated when its connection breaks. Anything else gets a new connection, since libcurl sends a request
    /// again when a kept one turns out to be closed.
    private func exchange(
        _ server: HTTPService, _ method: String, _ target: String, _ fields: [String], _ body: [UInt8]
    )
        throws(LeibrixError) -> HTTPService.Response
    {
        let (isRead, begun) = (method == "GET", clock.monotonicNanos())
        var pauses = isRead ? Self.retryPausesMS[...] : []
        while true {
            do throws(LeibrixError) {
                return try server.response(
                    method, target, fields: fields, body: body, environment, connections: isRead ? connections : nil)
            } catch {
                guard clock.monotonicNanos() - begun < Self.reconnectNanos, let pause = pauses.popFirst() else {
                    throw error
                }
                Pause.milliseconds(pause)
            }
        }
    }

    private func credentials(_ method: String, _ path: String, _ query: String, _ body: [UInt8]) throws(LeibrixError)
        -> [String]
    {
        switch authorization {
        case .none: []
        case .bearer(let token): ["Authorization: Bearer " + token]
        case .oauth(let server, let logins, let scope): ["Authorization: Bearer " + (try token(server, logins, scope))]
        case .aws(let signer): signer.fields(method, host: service.hostField, path: path, query: query, body: body)
        }
    }

    private func token(_ server: String, _ logins: [String], _ scope: String) throws(LeibrixError) -> String {
        let now = clock.monotonicNanos()
        if let known = granted.withLock({ $0 }), now < known.untilNanos { return known.token }
        let form = Array(AWSSigner.query(["grant_type": "client_credentials", "scope": scope]).utf8)
        let response = try send("POST", server, ["Content-Type: application/x-www-form-urlencoded"], form) { _, _ in
            ["Authorization: Basic " + logins[0]]
        }
        if [400, 401].contains(response.status), logins.count > 1 {
            return try token(server, Array(logins.dropFirst()), scope)
        }
        let grant = try? JSON.parse(utf8: response.body)
        guard response.status == 200, let token = grant?["access_token"]?.string else {
            throw Self.refusal("the OAuth server", response)
        }
        // It is renewed when nine tenths of its time have passed.
        let seconds = UInt64(min(max(grant?["expires_in"]?.integer ?? 3_600, 0), 86_400))
        granted.withLock { $0 = (token, now + seconds * 900_000_000) }
        return token
    }
}
