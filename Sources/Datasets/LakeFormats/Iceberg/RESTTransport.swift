internal import AWSSigning
package import Base
package import HTTPClient
package import Platform

/// Sends a REST catalog's requests: signs in, follows redirects, and repeats reads that a busy server turns away.
package final class RESTTransport: Sendable {
    /// Waits, and throws if its request is cancelled meanwhile. Only a caller that gives one is kept for minutes.
    package typealias Wait = @Sendable (_ milliseconds: Int) throws(LeibrixError) -> Void

    private enum Authorization {
        case none
        case bearer(String)
        /// OAuth 2's client credentials grant. `logins` are the id and secret for HTTP Basic: form-encoded as RFC 6749
        /// says, then as they are, for servers that do not decode them. A secret without an id is in the `form` instead.
        case oauth(server: String, logins: [String], form: [String: String])
        case aws(AWSSigner)
    }

    private static let redirectsMax = 5
    private static let retryPausesMS = [100, 400, 1_600]
    private static let retryAfterSecondsMax = 10
    private static let throttledMSMax: Int = 300_000
    private static let throttledPauseMSMax: Int = 20_000
    /// A request that has timed out is not repeated.
    private static let reconnectNanos: UInt64 = 4_000_000_000
    private static let busyStatuses = [408, 429, 500, 502, 503, 504]

    /// What errors call the server.
    private let title: String
    private let address: Lock<HTTPService>
    private var service: HTTPService { address.withLock { $0 } }
    private let authorization: Authorization
    private let environment: HTTPEnvironment
    private let clock: Clock
    private let wait: Wait?
    private let connections = HTTPConnections()
    private let granted = Lock<(token: String, untilNanos: UInt64)?>(nil)

    package init(
        _ settings: [String: String], _ environment: HTTPEnvironment, _ clock: Clock,
        title: String = "the Iceberg catalog", wait: Wait? = nil
    ) throws(LeibrixError) {
        (self.title, self.wait) = (title, wait)
        let service = try HTTPService(settings["uri"] ?? "")
        address = Lock(service)
        (self.environment, self.clock) = (environment, clock)
        if let name = settings["sigv4_service"] {
            authorization = .aws(
                AWSSigner(
                    service: name, region: settings["region"] ?? "", key: settings["key"] ?? "",
                    secret: settings["secret"] ?? "",
                    sessionToken: settings["session_token"].flatMap { $0.isEmpty ? nil : $0 }))
        } else if let secret = settings["client_secret"], settings["client_id"] != nil || settings["token"] == nil {
            var form: [String: String] = [
                "grant_type": "client_credentials", "scope": settings["oauth2_scope"] ?? "PRINCIPAL_ROLE:ALL",
            ]
            var logins: [String] = []
            if let id = settings["client_id"] {
                let (encoded, plain) = (
                    "\(PercentEncoding.encoded(id)):\(PercentEncoding.encoded(secret))", "\(id):\(secret)"
                )
                logins = (encoded == plain ? [plain] : [encoded, plain]).map { Base64.encode(Array($0.utf8)) }
            } else {
                form["client_secret"] = secret
            }
            authorization = .oauth(
                server: settings["oauth2_server_uri"] ?? service.origin + service.basePath + "/v1/oauth/tokens",
                logins: logins, form: form)
        } else {
            authorization = settings["token"].map(Authorization.bearer) ?? .none
        }
    }

    /// Sends later requests to the address that the catalog's configuration names. Catalogs also name addresses that
    /// only their own network reaches, or that lie behind a proxy which ends TLS: then the given one stays.
    func move(to uri: String) {
        guard let next = try? HTTPService(uri), next.origin + next.basePath != service.origin + service.basePath else {
            return
        }
        guard next.isSecure || !service.isSecure,
            (try? exchange(next, "GET", next.basePath + "/v1/config", [], [], isRead: false)) != nil
        else { return Log.warning("catalog.uri_ignored", .text("uri", next.origin + next.basePath)) }
        address.withLock { $0 = next }
    }

    /// A GET, or a POST of `post`. Returns nil for the status `expecting`.
    func request(
        _ path: String, query: [String: String] = [:], fields: [String] = [], post: JSON = .null, expecting: Int? = nil
    ) throws(LeibrixError) -> JSON? {
        let response = try response(path, query: query, fields: fields, post: post, expecting: [expecting ?? 200])
        return response.status == 200 ? try JSON.parse(utf8: response.body) : .none
    }

    /// The same, for the status 200 and those in `expecting`. A POST that `isRead` changes nothing, and may be
    /// repeated. `operation` names one of an AWS service that speaks JSON.
    package func response(
        _ path: String, query: [String: String] = [:], fields: [String] = [], post: JSON = .null, isRead: Bool = false,
        operation: String? = nil, expecting: [Int]
    ) throws(LeibrixError) -> HTTPService.Response {
        let (method, body) = post.isNull ? ("GET", []) : ("POST", Array(post.text().utf8))
        let query = AWSSigner.query(query)
        let target = service.origin + service.basePath + path + (query.isEmpty ? "" : "?" + query)
        // A commit that got no clear answer may have happened, so only its caller can repeat it.
        let isRead: Bool = isRead || post.isNull
        let type: String = operation == nil ? "application/json" : "application/x-amz-json-1.1"
        var (pauses, hasRenewed) = (isRead ? Self.retryPausesMS[...] : [], false)
        var throttledMS: Int = 0
        while true {
            let response = try send(method, target, fields + ["Content-Type: " + type], body, isRead: isRead) {
                (path, query) throws(LeibrixError) in try credentials(method, path, query, body, operation)
            }
            let isThrottled: Bool = response.status == 400 && Self.errorType(of: response) == "ThrottlingException"
            if response.status == 200 || expecting.contains(response.status) && !isThrottled { return response }
            if case .oauth = authorization, [401, 419].contains(response.status), !hasRenewed {
                granted.withLock { $0 = nil }
                hasRenewed = true
            } else if isRead, let wait,
                isThrottled || response.status == 429 || response.status == 503 && response.retryAfterSeconds != nil
            {
                let pause: Int = try pauseMS(after: response, waitedMS: throttledMS)
                try wait(pause)
                throttledMS += pause
            } else if isThrottled || Self.busyStatuses.contains(response.status), let pause = pauses.popFirst(),
                case let asked = response.retryAfterSeconds ?? 0, asked <= Self.retryAfterSecondsMax
            {
                Pause.milliseconds(max(pause, max(asked, 0) * 1_000))
            } else {
                throw Self.refusal(title, response)
            }
        }
    }

    /// Grows with the time waited, and varies so that the loaders of an import do not ask again together.
    private func pauseMS(after response: HTTPService.Response, waitedMS: Int) throws(LeibrixError) -> Int {
        let half: Int = min(max(waitedMS, 200), Self.throttledPauseMSMax) / 2
        let asked: Int = min(max(response.retryAfterSeconds ?? 0, 0), Self.throttledMSMax) * 1_000
        let pause: Int = max(half + Int(Random.integer(UInt64.self) % UInt64(half)), asked)
        guard waitedMS + pause > Self.throttledMSMax else { return pause }
        var error: LeibrixError = Self.refusal(title, response)
        error.hint = "It throttles requests for over five minutes. Refresh less often, or have its quota raised."
        throw error
    }

    /// The name of an AWS service's error, without its namespace.
    package static func errorType(of response: HTTPService.Response) -> String? {
        (try? JSON.parse(utf8: response.body))?["__type"]?.string?.parts(between: "#").last
    }

    package static func refusal(_ server: String, _ response: HTTPService.Response) -> LeibrixError {
        let body = try? JSON.parse(utf8: response.body)
        let reason =
            [body?["error"]?["message"], body?["error"], body?["message"], body?["Message"], body?["__type"]].compactMap
        { $0?.string }.first ?? ""
        return LeibrixError(
            .sourceUnavailable, "\(server) answered \(response.status) \(reason.prefix(500))",
            hint: "Check the address, the credentials, and that the namespace exists.")
    }

    /// Credentials go only to the first address's origin, whatever it redirects to.
    private func send(
        _ method: String, _ address: String, _ fields: [String], _ body: [UInt8], isRead: Bool = false,
        hasSecretBody: Bool = false, credentials: (_ path: String, _ query: String) throws(LeibrixError) -> [String]
    ) throws(LeibrixError) -> HTTPService.Response {
        var (address, home) = (address, String?.none)
        for _ in 0...Self.redirectsMax {
            let pieces = address.split(separator: "/", maxSplits: 3, omittingEmptySubsequences: false)
            let server = try HTTPService(pieces.prefix(3).joined(separator: "/"))
            let target = "/" + (pieces.dropFirst(3).first ?? "")
            home = home ?? server.origin
            guard server.origin == home || !hasSecretBody else {
                throw LeibrixError(
                    .sourceUnavailable, "the OAuth server redirects to \(server.origin), where the secret is not sent",
                    hint: "If it is meant for that server, name it in oauth2_server_uri.")
            }
            let path = String(target.prefix { $0 != "?" })
            let own = server.origin == home ? try credentials(path, String(target.dropFirst(path.count + 1))) : []
            let response = try exchange(server, method, target, fields + own, body, isRead: isRead)
            let statuses = method == "GET" ? [301, 302, 303, 307, 308] : [307, 308]
            guard statuses.contains(response.status), let location = response.location else { return response }
            address = location.hasPrefix("/") ? server.origin + location : location
        }
        throw LeibrixError(
            .sourceUnavailable, "\(title) redirects more than \(Self.redirectsMax) times",
            hint: "Check its address.")
    }

    /// A read is repeated when its connection breaks. Anything else gets a new connection, since libcurl sends a request
    /// again when a kept one turns out to be closed.
    private func exchange(
        _ server: HTTPService, _ method: String, _ target: String, _ fields: [String], _ body: [UInt8], isRead: Bool
    )
        throws(LeibrixError) -> HTTPService.Response
    {
        let begun: UInt64 = clock.monotonicNanos()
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

    private func credentials(_ method: String, _ path: String, _ query: String, _ body: [UInt8], _ operation: String?)
        throws(LeibrixError)
        -> [String]
    {
        switch authorization {
        case .none: []
        case .bearer(let token): ["Authorization: Bearer " + token]
        case .oauth(let server, let logins, let form): ["Authorization: Bearer " + (try token(server, logins, form))]
        case .aws(let signer):
            signer.fields(method, host: service.hostField, path: path, query: query, body: body, operation: operation)
        }
    }

    private func token(_ server: String, _ logins: [String], _ form: [String: String]) throws(LeibrixError) -> String {
        let now = clock.monotonicNanos()
        if let known = granted.withLock({ $0 }), now < known.untilNanos { return known.token }
        let body: [UInt8] = Array(AWSSigner.query(form).utf8)
        let response = try send(
            "POST", server, ["Content-Type: application/x-www-form-urlencoded"], body, hasSecretBody: logins.isEmpty
        ) { _, _ in
            logins.prefix(1).map { "Authorization: Basic " + $0 }
        }
        if [400, 401].contains(response.status), logins.count > 1 {
            return try token(server, Array(logins.dropFirst()), form)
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
