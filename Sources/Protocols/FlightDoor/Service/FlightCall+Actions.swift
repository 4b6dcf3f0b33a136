// DoAction: prepared statements, transactions, cancellation and session options.
internal import Base
internal import Doorway
internal import RPCDoor
internal import SessionLink

extension FlightCall {
    private static let actions: KeyValuePairs = [
        "cancel_query": "Ends the caller's readings of the ticket in the body.",
        "health_check": "Answers OK when the caller's statements are served.",
        "CreatePreparedStatement": "Prepares a statement.", "ClosePreparedStatement": "Frees a prepared statement.",
        "BeginTransaction": "Begins a transaction.", "EndTransaction": "Commits or rolls back.",
        "BeginSavepoint": "Sets a savepoint.", "EndSavepoint": "Releases a savepoint or rolls back to it.",
        "CancelFlightInfo": "Cancels a running query.", "CancelQuery": "The older form of CancelFlightInfo.",
        "SetSessionOptions": "Changes settings.", "GetSessionOptions": "Lists the settings.",
        "CloseSession": "Ends the session and its token.",
    ]

    private static let ingestOption: String = "ingest_in_transaction"

    func listActions() async throws(LeibrixError) {
        for (type, text) in Self.actions {
            try await stream.send(ProtoMessage.encode([1: .text(type), 2: .text(text)]))
        }
    }

    func act(_ type: String, body: ArraySlice<UInt8>) async throws(LeibrixError) {
        // Some clients wrap a request in Any, and some do not.
        func request() throws(LeibrixError) -> ProtoMessage {
            if let packed = try ProtoMessage.unpack(body) { packed.message } else { try ProtoMessage(body) }
        }
        var result: [UInt8]?
        switch type {
        case "health_check": result = Array((try await query("SELECT 'OK'")[0][0] ?? "").utf8)
        case "cancel_query":
            result = Array((service.cancelReadings(of: body, by: session.viewer) ? "cancelled" : "not running").utf8)
        case "CancelFlightInfo": result = ProtoMessage.encode([1: try cancel(request())])
        case "CancelQuery": result = FlightCommand.pack("ActionCancelQueryResult", [1: try cancel(request())])
        case "CreatePreparedStatement": result = try await prepare(request())
        case "ClosePreparedStatement":
            let handle: String = try request().text(1) ?? ""
            session.statements[handle] = nil
            session.pendingQueries.removeAll { $0.statement == handle }
        case "BeginTransaction": result = try await beginTransaction()
        case "EndTransaction": try await endTransaction(request())
        case "BeginSavepoint": result = try await beginSavepoint(request())
        case "EndSavepoint": try await endSavepoint(request())
        case "SetSessionOptions": result = try await setOptions(request())
        case "GetSessionOptions": result = try await options()
        case "CloseSession":
            service.sessions.remove(session)
            result = ProtoMessage.encode([1: .number(1)])
        default:
            throw LeibrixError(
                .notSupported, "there is no action \"\(type)\"", hint: "ListActions names those there are.")
        }
        if let result { try await stream.send(result: result) }
    }

    private func cancel(_ request: ProtoMessage) throws(LeibrixError) -> ProtoMessage.Value {
        let (cancelled, notCancellable) = (1, 3)
        let ticket = try request.message(1).message(3).message(1).bytes(1)
        return .number(service.cancelReadings(of: ticket, by: session.viewer) ? cancelled : notCancellable)
    }

    private func prepare(_ request: ProtoMessage) async throws(LeibrixError) -> [UInt8] {
        var statement = FlightStatement(Placeholders.numbered(request.text(1) ?? ""), transaction: request.nonEmpty(2))
        statement.avoidsTransactions = statement.transaction == nil && !session.transactions.isEmpty
        let (schema, handle) = (try await describe(&statement), randomHandle())
        try session.checkRoom(for: statement.bytes)
        guard session.statements.count < FlightLimits.statementsMax else {
            throw LeibrixError(.limitExceeded, "the session has too many prepared statements", hint: "Close some.")
        }
        session.statements[handle] = statement
        return FlightCommand.pack(
            "ActionCreatePreparedStatementResult",
            [1: .text(handle), 2: .bytes(schema), 3: .bytes(statement.parameterSchema)])
    }

    private func beginTransaction() async throws(LeibrixError) -> [UInt8] {
        let id = randomHandle()
        await session.waitForPendingQueries()
        session.begunTransactions = session.begunTransactions.filter { session.transactions.contains($0.key) }
        try await session.withLink(in: nil, for: stream) { link async throws(LeibrixError) in
            try await link.sql.query("BEGIN")
            link.transaction = id
        }
        // Drivers keep a statement over a commit or the end of autocommit, and expect it in their next transaction.
        for (handle, statement) in session.statements where !statement.avoidsTransactions {
            session.statements[handle]?.transaction = statement.transaction ?? id
        }
        return FlightCommand.pack("ActionBeginTransactionResult", [1: .text(id)])
    }

    /// True to commit or release, false to roll back.
    private static func keeps(_ request: ProtoMessage) throws(LeibrixError) -> Bool {
        guard let action = request.number(2), action == 1 || action == 2 else {
            throw LeibrixError(.invalidOption, "the request names no action", hint: "Ask to commit or to roll back.")
        }
        return action == 1
    }

    private func endTransaction(_ request: ProtoMessage) async throws(LeibrixError) {
        let (id, commits) = (request.text(1) ?? "", try Self.keeps(request))
        await session.waitForPendingQueries()
        defer { if !session.transactions.contains(id) { session.begunTransactions[id] = nil } }
        // One that is already gone has been rolled back.
        if commits || session.transactions.contains(id) {
            try await session.withLink(in: id, for: stream) { link async throws(LeibrixError) in
                // Drivers forget a transaction whose commit has failed, so it ends either way.
                defer { link.transaction = nil }
                let hasFailed = link.sql.status == .failed
                try await link.sql.query(commits ? "COMMIT" : "ROLLBACK")
                guard commits, hasFailed else { return }
                throw LeibrixError(
                    .failedTransaction, "the transaction was rolled back: one of its statements failed",
                    hint: "Roll back after an error, and run the transaction again.")
            }
        }
        for (handle, statement) in session.statements where statement.transaction == id {
            session.statements[handle]?.transaction = nil
        }
    }

    /// A savepoint's id is its transaction's, a space, and its name in SQL.
    private func beginSavepoint(_ request: ProtoMessage) async throws(LeibrixError) -> [UInt8] {
        let (transaction, name) = (request.text(1) ?? "", randomHandle())
        try await query("SAVEPOINT \(sqlIdentifier(name))", in: transaction)
        return FlightCommand.pack("ActionBeginSavepointResult", [1: .text("\(transaction) \(name)")])
    }

    private func endSavepoint(_ request: ProtoMessage) async throws(LeibrixError) {
        let id = (request.text(1) ?? "").parts(between: " ")
        await session.waitForPendingQueries()
        try await query(
            (Self.keeps(request) ? "RELEASE " : "ROLLBACK TO ") + sqlIdentifier(id.last ?? ""), in: id.first ?? "")
    }

    private func options() async throws(LeibrixError) -> [UInt8] {
        let sql = """
            SELECT name, setting FROM pg_settings
            UNION ALL SELECT 'catalog', current_database() UNION ALL SELECT 'schema', current_schema()
            UNION ALL SELECT '\(Self.ingestOption)', '\(session.ingestInTransaction ? "on" : "off")'
            """
        return try await query(sql, in: session.catalogTransaction).flatMap { row in
            ProtoMessage.encode([1: .message([1: .text(row[0] ?? ""), 2: .message([1: .text(row[1] ?? "")])])])
        }
    }

    /// Returns the errors by option name.
    private func setOptions(_ request: ProtoMessage) async throws(LeibrixError) -> [UInt8] {
        let (invalidName, invalidValue) = (1, 2)
        var errors: [UInt8] = []
        for option in try request.messages(1) {
            let (name, values) = (option.text(1) ?? "", try Self.values(option.message(2)))
            if name == "catalog", values == [session.login.opening.database] { continue }
            let value = values.isEmpty ? "DEFAULT" : values.map(sqlString).joined(separator: ", ")
            let sql = "SET \(sqlIdentifier(name == "schema" ? "search_path" : name)) = \(value)"
            do throws(LeibrixError) {
                if name == Self.ingestOption {
                    session.ingestInTransaction = try Self.flag(values)
                    continue
                }
                await session.waitForPendingQueries()
                try await session.withLink(in: session.catalogTransaction, for: stream) {
                    link async throws(LeibrixError) in
                    try await atomically(link) { () async throws(LeibrixError) in _ = try await link.sql.query(sql) }
                }
            } catch {
                let reason = error.sqlState == "42704" && name != "catalog" ? invalidName : invalidValue
                errors += ProtoMessage.encode([1: .message([1: .text(name), 2: .message([1: .number(reason)])])])
            }
        }
        return errors
    }

    private static func flag(_ values: [String]) throws(LeibrixError) -> Bool {
        switch values.joined(separator: ",").lowercased() {
        case "on", "true", "1": return true
        case "off", "false", "0", "": return false
        default: throw LeibrixError(.invalidOption, "the option requires a Boolean value", hint: "Use on or off.")
        }
    }

    /// A SessionOptionValue as texts; none asks for the default.
    private static func values(_ value: ProtoMessage) throws(LeibrixError) -> [String] {
        if let flag = value.number(2) { return [flag == 0 ? "off" : "on"] }
        if let bits = value.number(3) { return [String(Int64(bitPattern: bits))] }
        if let bits = value.number(4) { return [String(Double(bitPattern: bits))] }
        return try value.texts(1) + value.message(5).texts(1)
    }
}
