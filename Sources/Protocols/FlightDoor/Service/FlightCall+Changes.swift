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
        case .statement: count = try await change(statement(upload.command)).count
        case .ingest(let command):
            count = try await session.withLink(in: command.transaction, for: stream) {
                link async throws(LeibrixError) in
                try await atomically(link) { () async throws(LeibrixError) in try await command.run(upload, link.sql) }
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
        while statement.hasParameters, let rows = try await upload.nextRows() {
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
        guard statement.hasParameters else { return try await change(statement).count }
        return try await session.withLink(in: statement.transaction, for: stream) { link async throws(LeibrixError) in
            try await atomically(link) { () async throws(LeibrixError) in
                var count = 0
                while let rows = try await upload.nextRows() {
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

    /// Runs a statement with its bound values: how many rows it changed, and the record batches that it returned.
    func change(_ statement: FlightStatement) async throws(LeibrixError) -> (count: Int, batches: [[UInt8]]) {
        let words = statement.words
        guard words.first != "copy" || !(words.contains("stdin") || words.contains("stdout")) else {
            throw LeibrixError(
                .notSupported, "COPY has no client to copy with here", hint: "Use a query, or bulk ingest.")
        }
        var (count, batches, bytes) = (0, [[UInt8]](), 0)
        func run(_ sql: RelayedSession) async throws(LeibrixError) {
            for values in statement.rows {
                try stream.checkCancellation()
                try await sql.execute(statement.sql, types: statement.types, [values], as: .rows)
                _ = try await sql.nextArrowMessage()
                while statement.returnsRows, let batch = try await sql.nextArrowMessage() {
                    bytes += batch.count
                    try session.checkRoom(for: bytes)
                    batches.append(batch)
                }
                try await sql.drain()
                count += sql.affectedRows
            }
        }
        try await session.withLink(in: statement.transaction, for: stream) { link async throws(LeibrixError) in
            guard statement.rows.count == 1, !statement.returnsRows else {
                return try await atomically(link) { () async throws(LeibrixError) in try await run(link.sql) }
            }
            try await run(link.sql)
            if ["SET", "RESET", "DISCARD ALL"].contains(link.sql.tags.last),
                !words.prefix(2).contains(where: ["local", "transaction"].contains)
            {
                try session.record(setting: statement.sql, on: link)
            }
            // COMMIT or ROLLBACK as SQL: the driver still counts on a transaction.
            if link.transaction != nil, link.sql.status == .idle { try await link.sql.query("BEGIN") }
        }
        return (count, batches)
    }
}
