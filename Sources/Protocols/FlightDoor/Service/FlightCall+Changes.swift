// DoPut, and statements that change something. All rows of one call take effect together or not at all.
internal import Base
internal import Doorway
internal import RPCDoor
internal import SessionLink
internal import ValueFormats

extension FlightCall {
    func put(_ upload: Upload) async throws(LeibrixError) {
        let count: Int
        switch upload.command {
        case .prepared(let handle): return try await bind(upload, to: handle)
        case .preparedUpdate: count = try await update(statement(upload.command), upload)
        case .statement: count = try await change(statement(upload.command))
        case .ingest(let command):
            await session.waitForPendingQueries()
            var transaction: String? = command.transaction
            if transaction == nil { transaction = try session.ingestTransaction(isTemporary: command.isTemporary) }
            let local: SettingValues = transaction == nil ? session.localSettings : SettingValues()
            count = try await session.withLink(in: transaction, for: stream) {
                link async throws(LeibrixError) in
                try await atomically(link) { () async throws(LeibrixError) in
                    try await link.sql.apply(local, isLocal: true)
                    return try await command.run(upload, link.sql)
                }
            }
        default:
            throw LeibrixError(
                .notSupported, "DoPut takes commands of Flight SQL", hint: "Load rows with CommandStatementIngest.")
        }
        try await upload.finish()
        try await stream.send(result: ProtoMessage.encode([1: .number(count)]))
    }

    private func bind(_ upload: Upload, to handle: String) async throws(LeibrixError) {
        var statement = try statement(upload.command)
        try statement.bind(await upload.fields())
        while statement.hasParameters,
            let rows = try await upload.nextRows(nanosecondColumns: statement.nanosecondParameters)
        {
            statement.append(rows)
            try session.checkRoom(for: statement.bytes)
        }
        if session.statements[handle] != nil { session.statements[handle] = statement }
        try await upload.finish()
        try await stream.send(result: ProtoMessage.encode([1: .text(handle)]))
    }

    private func update(_ prepared: FlightStatement, _ upload: Upload) async throws(LeibrixError) -> Int {
        var statement = prepared
        try statement.bind(await upload.fields())
        guard statement.hasParameters else { return try await change(statement) }
        await session.waitForPendingQueries()
        return try await session.withLink(in: statement.transaction, for: stream) { link async throws(LeibrixError) in
            try await atomically(link) { () async throws(LeibrixError) in
                var count = 0
                while let rows = try await upload.nextRows(nanosecondColumns: statement.nanosecondParameters) {
                    // Large answers to a pipeline would block both ends.
                    for sets in statement.returnsRows ? rows.map({ [$0] }) : [rows] {
                        try await link.sql.execute(statement.sql, types: statement.types, sets, as: .rows)
                        try await link.sql.drain()
                        count += link.sql.affectedRows
                    }
                }
                return count
            }
        }
    }

    /// Runs a statement with its bound values, and returns how many rows it changed.
    func change(_ statement: FlightStatement, into result: StoredResult? = nil) async throws(LeibrixError) -> Int {
        let words = statement.words
        guard words.first != "copy" || !(words.contains("stdin") || words.contains("stdout")) else {
            throw LeibrixError(
                .notSupported, "COPY has no client to copy with here", hint: "Use a query, or bulk ingest.")
        }
        var count: Int = 0
        func run(_ sql: RelayedSession) async throws(LeibrixError) {
            for values in statement.rows {
                try stream.checkCancellation()
                try await sql.execute(statement.sql, types: statement.types, [values], as: .rows)
                _ = try await sql.nextArrowMessage()
                while let result, let batch = try await sql.nextArrowMessage() {
                    try await result.append(batch, in: session)
                }
                try await sql.drain()
                count += sql.affectedRows
            }
        }
        func perform(_ link: FlightSession.Link) async throws(LeibrixError) {
            // Rows that cannot be stored undo their statement. An import is not transactional.
            if statement.rows.count == 1, !statement.returnsRows || words.first == "import" {
                return try await run(link.sql)
            }
            try await atomically(link) { () async throws(LeibrixError) in try await run(link.sql) }
        }
        await session.waitForPendingQueries()
        if result == nil {
            try await session.withLink(in: statement.transaction, for: stream, perform)
        } else {
            try await withSnapshots(in: statement.transaction, perform)
        }
        return count
    }
}
