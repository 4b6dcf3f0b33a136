// Describing and reading. A query runs at DoGet. Whatever may have an effect runs at GetFlightInfo, because drivers
// may drop a result without fetching it.
internal import Base
internal import Doorway
internal import RPCDoor
internal import Reactor
internal import SessionLink
internal import ValueFormats

/// One call of a client who has logged in, on its session's loop.
struct FlightCall {
    let service: FlightService
    let session: FlightSession
    let stream: RPCStream

    func serve(_ method: String) async throws(LeibrixError) {
        try await checkTenant()
        if method == "DoPut" { return try await put(Upload(stream)) }
        let bytes = try await stream.receive(bytesMax: FlightLimits.requestBytesMax) ?? []
        let request = try ProtoMessage(bytes[...])
        switch method {
        case "GetFlightInfo": try await sendInfo(descriptor: bytes)
        case "GetSchema": try await stream.send(result: schema(FlightCommand(descriptor: request)))
        case "DoGet": try await read(ticket: request.bytes(1))
        case "DoAction": try await act(request.text(1) ?? "", body: request.bytes(2))
        case "ListActions": try await listActions()
        default: try await listFlights(criteria: request.bytes(1))
        }
    }

    @discardableResult
    func query(_ sql: String, in transaction: String? = nil) async throws(LeibrixError) -> [[String?]] {
        try await session.withLink(in: transaction, for: stream) { link async throws(LeibrixError) in
            try await link.sql.query(sql)
        }
    }

    private func checkTenant() async throws(LeibrixError) {
        guard let tenant = stream.header("x-tenant-id"), !tenant.isEmpty else { return }
        guard try await query("SELECT tenant FROM leibrix.users WHERE name = \(sqlString(session.user))") == [[tenant]]
        else {
            throw LeibrixError(
                .permissionDenied, "user \"\(session.user)\" is not of tenant \"\(tenant)\"",
                hint: "Call as a user of that tenant.")
        }
    }

    func statement(_ command: FlightCommand) throws(LeibrixError) -> FlightStatement {
        switch command {
        case .text(let sql): return FlightStatement(sql, transaction: nil)
        case .statement(let sql, let transaction): return FlightStatement(sql, transaction: transaction)
        case .prepared(let handle), .preparedUpdate(let handle):
            guard let statement = session.statements[handle] else {
                throw LeibrixError(
                    .undefinedStatement, "the prepared statement does not exist", hint: "Prepare it again.")
            }
            return statement
        default:
            throw LeibrixError(
                .invalidValue, "the command does not belong to this method", hint: "See Flight SQL's specification.")
        }
    }

    /// Runs `body` at the snapshots that the call's epoch token names, if it has one.
    func withSnapshots<Result>(
        in transaction: String?, _ body: (FlightSession.Link) async throws(LeibrixError) -> Result
    ) async throws(LeibrixError) -> Result {
        let tokens = stream.metadata.filter { $0.name == "x-epoch-token" }.map(\.value)
        return try await session.withLink(in: transaction, for: stream) { link async throws(LeibrixError) in
            if tokens.isEmpty { return try await body(link) }
            guard link.sql.status == .idle else {
                throw LeibrixError(
                    .invalidOption, "an epoch token cannot be used in a transaction", hint: "Turn autocommit on.")
            }
            return try await atomically(link) { () async throws(LeibrixError) in
                try await EpochToken(tokens.joined(separator: ",")).pin(link.sql)
                return try await body(link)
            }
        }
    }

    /// Runs `body` in a transaction, or behind a savepoint of the open one: if it fails, nothing else does.
    func atomically<Result>(_ link: FlightSession.Link, _ body: () async throws(LeibrixError) -> Result)
        async throws(LeibrixError) -> Result
    {
        let isNested = link.sql.status != .idle
        try await link.sql.query(isNested ? "SAVEPOINT flight_call" : "BEGIN")
        do throws(LeibrixError) {
            let result = try await body()
            try await link.sql.query(isNested ? "RELEASE flight_call" : "COMMIT")
            return result
        } catch {
            if link.sql.isRunning { stream.end() }
            try? await link.sql.drain()
            let undone = try? await link.sql.query(
                isNested ? "ROLLBACK TO flight_call; RELEASE flight_call" : "ROLLBACK")
            if undone == nil { link.sql.close() }
            throw error
        }
    }

    /// Fills in what the server says about a statement, and returns its result's schema.
    func describe(_ statement: inout FlightStatement) async throws(LeibrixError) -> [UInt8] {
        try await withSnapshots(in: statement.transaction) { link async throws(LeibrixError) in
            try await statement.describe(link.sql)
            guard statement.returnsRows else { return ArrowMessage.schema([]) }
            let schema: [UInt8] = try await statement.resultSchema(link.sql)
            statement.noteReports(link.sql)
            return schema
        }
    }

    private func schema(_ command: FlightCommand) async throws(LeibrixError) -> [UInt8] {
        if case .catalog(let request) = command { return request.table.schema }
        var statement = try statement(command)
        return try await describe(&statement)
    }

    private func sendInfo(descriptor: [UInt8]) async throws(LeibrixError) {
        let fields = try ProtoMessage(descriptor[...])
        let command = try FlightCommand(descriptor: fields)
        var ticket = Array(fields.bytes(2))
        if case .catalog(let request) = command {
            return try await stream.sendInfo(schema: request.table.schema, descriptor: descriptor, ticket: ticket)
        }
        var statement = try statement(command)
        let schema = try await describe(&statement)
        if case .text = command {
            guard statement.returnsRows else { throw Self.noQuery }
            ticket = Array(statement.sql.utf8)
        } else if !statement.returnsRows {
            let count = try await change(statement)
            return try await stream.sendInfo(schema: schema, descriptor: descriptor, ticket: nil, records: count)
        } else if statement.mayHaveEffects {
            let result: StoredResult = StoredResult(schema: schema, user: session.user, service.resultFiles)
            _ = try await change(statement, into: result)
            session.results = session.results.suffix(FlightLimits.storedResultsMax - 1) + [result]
            ticket = FlightCommand.pack("TicketStatementQuery", [1: .text(result.handle)])
        } else {
            // A ticket with the text needs no state, so any connection to any gateway can read it.
            let isText: Bool = !statement.hasParameters && statement.transaction == nil
            let query = QueryTicket(command: isText ? Array(statement.sql.utf8) : ticket, settings: statement.settings)
            expect(query, of: command)
            ticket = query.bytes
        }
        try await stream.sendInfo(schema: schema, descriptor: descriptor, ticket: ticket)
    }

    private func expect(_ query: QueryTicket, of command: FlightCommand) {
        let now: UInt64 = session.loop.nowNanos
        let statement: String? = if case .prepared(let handle) = command { handle } else { nil }
        // A driver that runs a statement again has dropped its last result.
        session.pendingQueries.removeAll { $0.deadlineNanos < now || statement != nil && $0.statement == statement }
        session.pendingQueries.append((query.handle, statement, now + FlightLimits.orderWaitNanos))
    }

    private static let noQuery = LeibrixError(
        .notSupported, "the statement returns no rows", hint: "Run it with Flight SQL.")

    private func read(ticket: ArraySlice<UInt8>) async throws(LeibrixError) {
        service.beginReading(ticket, by: session.viewer, stream)
        defer { service.endReading(stream) }
        switch try FlightCommand(ticket) {
        case .catalog(let request): try await send(request)
        case .storedResult(let handle):
            guard let index = session.results.firstIndex(where: { $0.handle == handle }) else {
                throw LeibrixError(
                    .undefinedObject, "the ticket has expired", hint: "The rows of a change can be read once.")
            }
            try await session.results.remove(at: index).send(to: stream)
        case .query(let ticket):
            defer { session.pendingQueries.removeAll { $0.handle == ticket.handle } }
            try await read(statement(FlightCommand(ticket.command[...])), ticket)
        case let command: try await read(statement(command), nil)
        }
    }

    private func read(_ statement: FlightStatement, _ ticket: QueryTicket?) async throws(LeibrixError) {
        try await withSnapshots(in: statement.transaction) { link async throws(LeibrixError) in
            let current: SettingValues = link.sql.report?.current ?? SettingValues()
            let earlier: SettingValues = ticket?.settings.changes(since: current) ?? SettingValues()
            if link.sql.status == .idle, earlier.isEmpty { return try await sendRows(statement, ticket, link.sql) }
            // A result that the client drops is cancelled, which must not abort its transaction.
            try await atomically(link) { () async throws(LeibrixError) in
                try await link.sql.apply(earlier, isLocal: true)
                try await sendRows(statement, ticket, link.sql)
                if let ticket { try await link.sql.apply(current.changes(since: ticket.settings), isLocal: true) }
            }
        }
    }

    private func sendRows(_ query: FlightStatement, _ ticket: QueryTicket?, _ sql: RelayedSession)
        async throws(LeibrixError)
    {
        var statement: FlightStatement = query
        if !statement.returnsRows { try await statement.describe(sql) }
        guard statement.returnsRows else { throw Self.noQuery }
        if statement.rows.isEmpty { try await stream.send(arrow: statement.resultSchema(sql)) }
        for (index, values) in statement.rows.enumerated() {
            try stream.checkCancellation()
            try await sql.execute(statement.sql, types: statement.types, [values], as: .rows)
            let schema: [UInt8]? = try await sql.nextArrowMessage()
            // It has its snapshot by now.
            if index == statement.rows.count - 1 { session.pendingQueries.removeAll { $0.handle == ticket?.handle } }
            if let schema, index == 0 {
                stream.sendWarnings(of: sql)
                try await stream.send(arrow: schema)
            }
            while let batch = try await sql.nextArrowMessage() { try await stream.send(arrow: batch) }
        }
    }

    private func listFlights(criteria: ArraySlice<UInt8>) async throws(LeibrixError) {
        guard criteria.isEmpty else {
            throw LeibrixError(.notSupported, "flights are listed without criteria", hint: "Leave them out.")
        }
        let relations = """
            SELECT table_schema, table_name FROM information_schema.tables
            WHERE table_schema NOT IN \(CatalogRequest.systemSchemas) ORDER BY 1, 2
            """
        for path in try await query(relations) {
            try stream.checkCancellation()
            // Sources are relations that no query reads.
            try? await sendInfo(
                descriptor: ProtoMessage.encode([1: .number(1), 3: .text(path[0] ?? ""), 3: .text(path[1] ?? "")]))
        }
    }
}
