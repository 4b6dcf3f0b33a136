// One request that runs a statement: who asks, a session for it, its answer, and the session's end. A connection that
// ends cancels its statement.
internal import Base
internal import Columnar
internal import Doorway
internal import MCP
internal import Platform
internal import Publishing
internal import Reactor
internal import Tracing
internal import ValueFormats
internal import Visitors
internal import Workspace

/// Of one connection.
final class QueryRunner<Service: HTTPService> {
    private let service: Service
    private let socket: Socket
    private let login: HTTPLogin
    private let console: ConsoleRoutes
    /// Of a request that another process has let in.
    private let record: ConnectionRecord?
    private let requests: RequestLimit
    private let visitors: VisitorQueue

    init(
        service: Service, socket: Socket, login: HTTPLogin, console: ConsoleRoutes, record: ConnectionRecord?,
        requests: RequestLimit, visitors: VisitorQueue
    ) {
        self.visitors = visitors
        self.requests = requests
        self.service = service
        self.socket = socket
        self.login = login
        self.console = console
        self.record = record
    }

    /// Answers the request. False when the connection is to end; throws when it did.
    func run(_ request: HTTPRequest) async throws(LeibrixError) -> Bool {
        let fields = OriginAccess(request, allowed: service.allowedOrigins).fields
        let body = AnswerBody(request, to: socket, fields: fields)
        let span = startSpan(request)
        do throws(LeibrixError) {
            if request.path == "/metrics", let metrics = service.namedMetrics {
                return try await scrape(request, metrics, body)
            }
            try login.requireEncryption()
            if request.path == "/status", let status = service.statusForUser {
                let opening = try await authenticate(request)
                try EmbeddedPage.checkRoute(request, opening)
                body.plain.append(status(opening.user).text() + "\n")
                try await body.finish()
                return !body.endsConnection
            }
            if ConsoleRoutes.serves(request.path) {
                try await console.answer(request, body)
                return !body.endsConnection
            }
            var opening = try await authenticate(request)
            try EmbeddedPage.checkRoute(request, opening)
            if request.path == HTTPPaths.ticket {
                let answer: JSON = ["ticket": .string(try login.issueTicket(request, opening))]
                body.plain.append(answer.text())
                try await body.finish()
                return !body.endsConnection
            }
            // As a setting the context reaches the session in whichever process serves it.
            if let span { opening.settings.append((TraceContext.settingName, span.context.traceparent)) }
            let keepsConnection = try await admit(request, opening, body)
            span?.end()
            return keepsConnection
        } catch {
            span?.end(error: error)
            if body.hasBegun { throw error }
            try await refuse(request, error, fields)
            return !body.endsConnection
        }
    }

    /// Where credentials are not taken, the answer is that to a request without them.
    private func scrape(_ request: HTTPRequest, _ metrics: any NamedMetrics, _ body: AnswerBody)
        async throws(LeibrixError) -> Bool
    {
        if login.takesCredentials {
            let opening = try await login.authenticate(request) { (user) throws(LeibrixError) in
                try metrics.authentication(user: user, isLoopback: socket.peer.isLoopback)
            }
            try EmbeddedPage.checkRoute(request, opening)
            body.plain.append(try await metrics.text(for: opening.user))
        } else {
            body.plain.append(service.metrics())
        }
        body.contentType = "text/plain; version=0.0.4; charset=utf-8"
        try await body.finish()
        return !body.endsConnection
    }

    /// A relayed request has its span in the process that the client is connected to.
    private func startSpan(_ request: HTTPRequest) -> TraceSpan? {
        let routes = [HTTPPaths.query, HTTPPaths.sources, HTTPPaths.admin, HTTPPaths.mcp]
        guard record == nil, SpanExporter.shared != nil, let route = routes.first(where: request.path.hasPrefix) else {
            return nil
        }
        let parent = request.values("traceparent").first.flatMap { TraceContext($0.utf8) }
        var span = TraceSpan("\(request.method) \(route)", parent: parent)
        span?.attributes = ["http.request.method": .string(request.method), "http.route": .string(route)]
        return span
    }

    private func authenticate(_ request: HTTPRequest) async throws(LeibrixError) -> SessionOpening {
        if let record { return record.opening }
        let isLoopback = socket.peer.isLoopback
        var opening = try await login.authenticate(request) { (user) throws(LeibrixError) in
            if let forwarder = service.forwarder {
                return try forwarder.authentication(user: user, isLoopback: isLoopback)
            }
            return try sessions().authentication(
                user: user, database: HTTPLogin.database, isLoopback: isLoopback, isEncrypted: socket.isEncrypted)
        }
        if let database = request.values("leibrix-database").first { opening.database = database }
        return opening
    }

    private func sessions() throws(LeibrixError) -> Service.Sessions {
        guard let sessions = service.sessions else {
            throw LeibrixError(
                .shuttingDown, "no statements are taken here now",
                hint: "Send them to a server or gateway that is ready.")
        }
        return sessions
    }

    /// Dispatches within the listener's limits. A relayed request was counted where its client is connected.
    private func admit(_ request: HTTPRequest, _ opening: SessionOpening, _ body: AnswerBody)
        async throws(LeibrixError) -> Bool
    {
        guard record == nil else { return try await dispatch(request, opening, body) }
        // It may have been evicted while its password was checked.
        guard socket.isOpen else { return false }
        try requests.begin(opening.user)
        socket.markBusy()
        defer {
            socket.markIdle()
            requests.end(opening.user)
        }
        guard let token = opening.token, token.page != nil else { return try await dispatch(request, opening, body) }
        let visitor = token.user + "\n" + token.subject
        guard try await visitors.enter(visitor, on: socket) else { return false }
        defer { visitors.leave(visitor) }
        guard socket.isOpen else { return false }
        return try await dispatch(request, opening, body)
    }

    /// To a worker, to the tenant's process, or to a session here. False when the connection is to end.
    private func dispatch(_ request: HTTPRequest, _ opening: SessionOpening, _ body: AnswerBody)
        async throws(LeibrixError) -> Bool
    {
        var call: ToolCall?
        switch MCPRoute.request(request, service) {
        case .answered(let reply)?: return try await MCPRoute.send(reply, body)
        case .call(let asked)?: call = asked
        case nil: break
        }
        if let forwarder = service.forwarder {
            let sql = try statement(of: request)?.sql ?? call?.routingSQL ?? WorkspaceRoute.pageQuery(of: request)
            return try await body.relay { () async throws(LeibrixError) in
                try await forwarder.forward(request.relayed, sql: sql, opening, from: socket)
            }
        }
        let sessions = try sessions()
        if let taker = try await sessions.taker(for: opening) {
            return try await body.relay { () async throws(LeibrixError) in
                try await RequestRelay(taker, socket).run(request, opening)
            }
        }
        if let call {
            let reply = try await withSession(sessions, ToolCall.opening(for: opening)) {
                (session) throws(LeibrixError) in
                try await MCPRoute.answer(call, opening, session, try workspace())
            }
            return try await MCPRoute.send(reply, body)
        } else if EmbeddedPage.isAsked(for: request, opening) {
            try await visit(try await EmbeddedPage(request, opening, try workspace()), request, sessions, body)
        } else if let query = try statement(of: request) {
            var opening = opening
            opening.settings += query.settings
            try await withSession(sessions, opening) { (session) throws(LeibrixError) in
                try await run(query, session, body)
            }
        } else if let route = WorkspaceRoute.matching(request.path).first(where: { $0.method == request.method }) {
            // The session applies the login's checks and the tenant's limit of connections.
            let answer = try await withSession(sessions, opening) { (session) throws(LeibrixError) in
                try await route.answer(request, opening, session, try workspace())
            }
            body.plain.append(answer.text() + "\n")
        } else if let route = ModelRoute.matching(request.path).first(where: { $0.rawValue == request.method }) {
            let answer = try await withSession(sessions, opening) { (session) throws(LeibrixError) in
                try await route.answer(request, opening, session, try workspace())
            }
            body.plain.append(answer.text(indent: true) + "\n")
        } else if let route = PublicationRoute.matching(request.path).first(where: { $0.method == request.method }) {
            let answer = try await withSession(sessions, opening) { (session) throws(LeibrixError) in
                try await route.answer(request, opening, session, try workspace())
            }
            body.plain.append(answer.text() + "\n")
        } else {
            try await take(request, sessions, opening, body)
        }
        try await body.finish()
        return !body.endsConnection
    }

    /// Answers with the page, or runs a statement on it. That starts again if a relation was changed meanwhile.
    private func visit(_ page: EmbeddedPage, _ request: HTTPRequest, _ sessions: Service.Sessions, _ body: AnswerBody)
        async throws(LeibrixError)
    {
        guard let query = try statement(of: request) else {
            let answer = try await withSession(sessions, page.opening) { (session) throws(LeibrixError) in
                try page.describe(try await page.visit(in: session, of: sessions))
            }
            return body.plain.append(answer.text() + "\n")
        }
        let opening = try page.opening(for: query)
        for attempt in 1...HTTPLimits.visitorAttemptsMax {
            var hasRows = false
            do throws(LeibrixError) {
                return try await withSession(sessions, opening) { (session) throws(LeibrixError) in
                    let visit = try await page.visit(in: session, of: sessions, isRetry: attempt > 1)
                    var confined = query
                    confined.sql = try page.statement(for: query.sql, visit, in: session)
                    do throws(LeibrixError) {
                        try await run(confined, session, body, isForVisitor: true) { () throws(LeibrixError) in
                            try visit.confirm()
                            hasRows = true
                        }
                    } catch {
                        // Even the kind of an error may tell of a relation that is not the page's.
                        if !hasRows { try visit.confirm() }
                        throw page.isPreview ? error : error.forVisitor
                    }
                }
            } catch {
                guard error.code == .serializationFailure, !hasRows, attempt < HTTPLimits.visitorAttemptsMax else {
                    throw error
                }
            }
        }
    }

    private func workspace() throws(LeibrixError) -> Workspace {
        guard let workspace = service.workspace else {
            throw LeibrixError(.notSupported, "this process has no workspace", hint: "Ask a server or a gateway.")
        }
        return workspace
    }

    /// nil for a request that brings rows, or is for the workspace.
    private func statement(of request: HTTPRequest) throws(LeibrixError) -> QueryRequest? {
        if request.path == HTTPPaths.query { return try QueryRequest(request) }
        return try AdminRoute.matching(request.path).first { $0.method == request.method }?.query(for: request)
    }

    private func refuse(_ request: HTTPRequest, _ error: LeibrixError, _ fields: [(name: String, value: String)])
        async throws(LeibrixError)
    {
        let isUnproved = error.code == .authenticationFailed
        let isTooMuch = error.code == .streamRejected
        let status = error.code == .protocolViolation ? 400 : isTooMuch ? 429 : error.code.httpStatus
        var response = HTTPResponse(status, error.json.text() + "\n", contentType: "application/json")
        response.fields = fields
        if isTooMuch { response.fields.append(("Retry-After", "1")) }
        if isUnproved { response.fields += login.challenges.map { ("WWW-Authenticate", $0) } }
        let out = ByteBuffer()
        out.append(bytes: response.encoded(withBody: true, close: !request.keepsAlive))
        try await socket.flush(out)
    }

    // MARK: Rows

    /// 202 once the rows are durable; all of the request's or none.
    private func take(
        _ request: HTTPRequest, _ sessions: Service.Sessions, _ opening: SessionOpening, _ body: AnswerBody
    ) async throws(LeibrixError) {
        let rows = try RowsRequest(request)
        let (count, members) = try await withSession(sessions, opening) { (session) throws(LeibrixError) in
            try await rows.push(into: session)
        }
        let names = members.map { ", \"\($0.name)\": \($0.value.text())" }.joined()
        body.status = 202
        body.plain.append("{\"rows\": \(count)\(names)}\n")
    }

    /// A session of its own, whose work ends with the connection.
    private func withSession<T>(
        _ sessions: Service.Sessions, _ opening: SessionOpening,
        _ body: (Service.Sessions.Session) async throws(LeibrixError) -> T
    ) async throws(LeibrixError) -> T {
        try await sessions.prepare(user: opening.user, database: opening.database)
        let session = try sessions.openSession(opening)
        let key = session.cancelKey
        socket.whenPeerCloses { sessions.abandon(key) }
        do throws(LeibrixError) {
            let result = try await body(session)
            socket.whenPeerCloses(nil)
            await session.close()
            return result
        } catch {
            socket.whenPeerCloses(nil)
            try? await session.endImplicitTransaction(failed: true).finished()
            await session.close()
            throw error
        }
    }

    // MARK: The statement

    /// `beforeRows` is called once the statement has bound its names and has its snapshot. A visitor of a published
    /// page gets enumerations as text, and of warnings only that the rows may be stale, and their age.
    private func run(
        _ query: QueryRequest, _ session: Service.Sessions.Session, _ body: AnswerBody,
        isForVisitor: Bool = false, beforeRows: () throws(LeibrixError) -> Void = {}
    ) async throws(LeibrixError) {
        let begun = Clock.system.monotonicNanos()
        let texts = try session.split(query.sql)
        guard texts.count == 1 else {
            throw LeibrixError(.syntax, "a request is one statement, not \(texts.count)", hint: "Send them one by one.")
        }
        if let command = texts[0].commandOfSession {
            throw LeibrixError(
                .notSupported, "\(command) has no effect here: each request is a session and a transaction of its own",
                hint: "Settings go with the request: {\"sql\": …, \"settings\": {\"statement_timeout\": \"5s\"}}. A DO block runs several changes as one.")
        }
        var statement: PreparedStatement = try await session.prepare(texts[0], parameterTypes: [])
        let types: [DataType?] = try await session.acceptedTypes(query.parameters.map(\.suggestedType), for: statement)
        if !types.isEmpty { statement = try await session.prepare(texts[0], parameterTypes: types) }
        if isForVisitor, let sql = EnumResults.asText(query.sql, columns: statement.rowColumns) {
            statement = try await session.prepare(StatementText(sql: sql), parameterTypes: types)
        }
        let parameters = try query.values(
            statement.parameterTypes, ValueCoding(settings: session.takeParameterStatus(), session: session))
        switch statement.outcome {
        case .rows, .empty, .command: break
        case .copyOut, .copyIn: throw LeibrixError(.notSupported, "COPY needs the PostgreSQL protocol", hint: "Use psql or a driver.")
        }
        var writer = try ResultWriter(query, statement.rowColumns, body)
        let (executed, execution) = try await session.executeFollowingColumns(
            statement, declaredTypes: types, parameters: parameters)
        do throws(LeibrixError) {
            try beforeRows()
            if executed !== statement { writer = try ResultWriter(query, executed.rowColumns, body) }
            writer.warn(isForVisitor ? Self.forVisitor(execution.takeWarnings()) : execution.takeWarnings())
            try await writer.writeRows(of: execution)
        } catch {
            await execution.close().finished()
            throw error
        }
        let (tag, route) = (execution.commandTag(rows: writer.rowCount), session.lastRoute)
        try await session.endImplicitTransaction(failed: false).finished()
        try writer.end(tag: tag, route: route, elapsedNanos: Clock.system.monotonicNanos() - begun)
    }

    private static func forVisitor(_ warnings: [LeibrixError]) -> [LeibrixError] {
        let stale: [String] = warnings.filter { $0.code == .notReady }.map(\.message)
        guard !stale.isEmpty else { return [] }
        // A dataset's warning ends its clause with an age, as in "3 hours ago". Its name stays hidden.
        let words: [Substring] = stale.flatMap { $0.split(separator: ": ").last?.split(separator: " ") ?? [] }
        let age: String? = words.indices.dropFirst(2).first { words[$0].hasPrefix("ago") }
            .map { ": some of it is from \(words[$0 - 2]) \(words[$0 - 1]) ago" }
        let message: String = "the data may be stale" + (age ?? "")
        return [LeibrixError(.notReady, message, hint: "Try again later.", sqlState: "01000")]
    }
}

extension LeibrixError {
    /// What a client gets of an error.
    var json: JSON {
        var members: [JSON.Member] = [
            .init("error", .string(message)), .init("code", .string(code.rawValue)), .init("sqlstate", .string(sqlState)),
            .init("hint", .optional(hint)),
        ]
        if let detail { members.append(.init("detail", .string(detail))) }
        if let position { members.append(.init("position", .integer(Int64(position)))) }
        return .object(members)
    }
}
