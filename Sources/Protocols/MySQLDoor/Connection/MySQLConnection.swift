// The commands of a client who has logged in.
internal import Base
internal import Doorway
internal import Reactor
internal import SessionLink
internal import ValueFormats

final class MySQLConnection {
    private enum Command: UInt8 {
        case quit = 1
        case useDatabase, query, fieldList
        case statistics = 9
        case kill = 12
        case ping = 14
        case prepare = 22
        case execute, longData, closeStatement, resetStatement, setOption
        case resetConnection = 31
    }

    private let channel: PacketChannel
    private let clients: ClientTable
    private let session: QuerySession
    private var statements: [Int: ClientStatement] = [:]
    private var lastStatementID: UInt32 = 0
    private var allowsMultipleStatements = false
    private var output: PacketWriter { channel.output }

    init(_ channel: PacketChannel, _ clients: ClientTable, _ session: QuerySession) {
        (self.channel, self.clients, self.session) = (channel, clients, session)
    }

    func run(_ login: HandshakeResponse, subject: String?) async throws(LeibrixError) {
        let (id, socket) = (session.state.connectionID, channel.socket)
        clients.opened(id, user: session.state.user, subject: subject, key: session.engine.key)
        socket.whenPeerCloses { [clients] in clients.disconnect(id) }
        session.engine.whenTerminated { socket.interrupt() }
        allowsMultipleStatements = login.capabilities.contains(.multiStatements)
        var failure: LeibrixError?
        do throws(LeibrixError) {
            try await session.use(login.database)
            output.ok(status: session.status)
            try await serve()
        } catch { failure = error }
        await session.engine.close()
        if let failure { throw failure }
    }

    private func serve() async throws(LeibrixError) {
        while channel.socket.isOpen {
            let ownMS = UInt64(clamping: session.engine.idleTimeoutMS)
            let idleMS = min(session.state.idleSeconds * 1_000, ownMS == 0 ? .max : ownMS)
            var reader = ByteReader(
                try await channel.exchange(deadline: channel.socket.loop.nowNanos + idleMS * 1_000_000))
            do throws(LeibrixError) {
                let number = try reader.byte()
                guard let command = Command(rawValue: number) else {
                    throw LeibrixError.unsupported("command \(number)")
                }
                try await perform(command, &reader)
                session.state.lastError = nil
                session.state.lastWarnings = exchange(&session.engine.warnings, with: [])
            } catch {
                guard channel.socket.isOpen else { return }
                output.error(error)
                (session.state.lastError, session.state.lastWarnings, session.engine.warnings) = (error, [], [])
                await session.recover()
            }
        }
    }

    private func perform(_ command: Command, _ reader: inout ByteReader) async throws(LeibrixError) {
        switch command {
        case .quit: return channel.socket.close()
        case .query: return try await query(Array(reader.rest))
        case .prepare: return try await prepare(Array(reader.rest))
        case .execute: return try await execute(statementID(&reader), &reader)
        case .longData: return try appendLongData(&reader)
        case .closeStatement:
            statements[try reader.little(4)] = nil
            return
        case .fieldList:
            let table = reader.cString()
            for column in try await session.columns(of: [table]) {
                output.definition(column.name, ColumnType(column), table: table)
            }
            return output.endOfList(status: session.status)
        case .statistics:
            let status = try InformationSchema.source(["information_schema", "session_status"], session.state)
            let uptime = try await session.engine.query("SELECT variable_value FROM \(status) s")[0][0] ?? ""
            let own = clients.all.count { $0.session?.user == session.state.user }
            return output.packet(Array("Uptime: \(uptime)  Threads: \(own)".utf8))
        case .setOption:
            allowsMultipleStatements = try reader.little(2) == 0
            return output.endOfList(status: session.status)
        case .useDatabase: try await session.use(reader.cString())
        case .kill: try await kill(UInt32(reader.little(4)), queryOnly: false)
        case .resetStatement: statements[try statementID(&reader)]?.longData = [:]
        case .resetConnection:
            statements = [:]
            try await session.reset()
        case .ping: break
        }
        output.ok(status: session.status)
    }

    private func query(_ sql: [UInt8], isBinary: Bool = false, parameters: [Expression] = []) async throws(LeibrixError)
    {
        if let translation = try await session.cachedTranslation(sql) {
            return try await sendRows(translation, isBinary: isBinary)
        }
        var parser = try session.parser(sql)
        repeat {
            parser.schema = session.state.schema
            let isFirst = parser.position == 0
            let statement = try parser.statement()
            guard parser.isAtEnd || allowsMultipleStatements else { throw parser.unexpected }
            let more = parser.isAtEnd ? 0 : ServerStatus.moreResults
            switch statement {
            case .query(let parsed):
                let key = isFirst && parser.isAtEnd && parameters.isEmpty ? sql : nil
                try await sendRows(
                    session.translate(parsed, parameters: parameters, cacheAs: key), isBinary: isBinary, more: more)
                continue
            case .set(let assignments):
                for (name, value) in assignments { try await session.set(name, to: value) }
                channel.writeSeconds = session.state.number("net_write_timeout")
            case .nextIsolation(let level): try session.setNextIsolation(level)
            case .use(let name): try await session.use(name)
            case .begin: try await session.beginTransaction()
            case .end: try await session.endTransaction()
            case .kill(let id, let queryOnly): try await kill(id, queryOnly: queryOnly)
            }
            output.ok(status: session.status | more)
        } while !parser.isAtEnd && channel.socket.isOpen
    }

    private func sendRows(_ translation: Translation, isBinary: Bool, more: UInt8 = 0) async throws(LeibrixError) {
        session.engine.warnings = []
        let columns = try await session.start(translation)
        let (engine, rows) = (session.engine, session.engine.rows)
        func discardRows() async throws(LeibrixError) {
            repeat { while let length = rows.dataRowLength { rows.consume(length) } } while try await engine.fetch()
        }
        guard !columns.isEmpty else {
            try await discardRows()
            throw .unsupported("a result without columns")
        }
        // Most errors come before the first row, and are then the whole answer.
        var hasRows = try await engine.fetch()
        output.packet { $0.append(length: columns.count) }
        let writer = RowWriter(fields: sendDefinitions(columns, translation.labels), isBinary: isBinary, rows: rows)
        while true {
            while hasRows, let length = rows.dataRowLength {
                if let place = writer.inexpressibleColumn {
                    let value: String = rows.dataRowTexts[place] ?? ""
                    try await discardRows()
                    throw LeibrixError(
                        .outOfRange, "MySQL's protocol cannot express the value \(value) in column \(place + 1)",
                        hint: "Cast the column to CHAR, or leave such rows out.")
                }
                output.packet(writer.append)
                rows.consume(length)
            }
            if output.buffer.count >= MySQLLimits.outputBytes { try await flushRows() }
            guard hasRows else { break }
            hasRows = try await engine.fetch()
        }
        rows.release(keeping: MySQLLimits.idleBufferBytes)
        output.endOfList(status: session.status | more, warnings: engine.warnings.count)
    }

    private func flushRows() async throws(LeibrixError) {
        do throws(LeibrixError) { try await channel.flush() } catch {
            channel.socket.close()
            throw error
        }
    }

    @discardableResult
    private func sendDefinitions(_ columns: [ColumnDescription], _ labels: [String: String] = [:]) -> [FieldType] {
        defer { if !columns.isEmpty { output.endOfList(status: session.status) } }
        return columns.map { column in
            let type = ColumnType(column)
            output.definition(labels[column.name] ?? column.name, type)
            return type.field
        }
    }

    private func kill(_ id: UInt32, queryOnly: Bool) async throws(LeibrixError) {
        guard let target = clients[id]?.session, target.user == session.state.user,
            target.subject == clients[session.state.connectionID]?.session?.subject
        else {
            throw LeibrixError(
                .undefinedObject, "Unknown thread id: \(id)", hint: "Users can kill their own connections.")
        }
        if queryOnly {
            await clients.sessions.cancel(target.key, client: channel.socket)
        } else {
            clients.disconnect(id)
        }
    }

    // MARK: Prepared statements

    private func hasRoom(for bytes: Int) -> Bool {
        statements.values.reduce(bytes) { $0 + $1.bytes } <= MySQLLimits.statementBytesMax
    }

    private func statementID(_ reader: inout ByteReader) throws(LeibrixError) -> Int {
        let id = try reader.little(4)
        guard statements[id] != nil else {
            throw LeibrixError(
                .undefinedStatement, "prepared statement \(id) does not exist", hint: "Prepare it again.")
        }
        return id
    }

    private func prepare(_ sql: [UInt8]) async throws(LeibrixError) {
        guard statements.count < MySQLLimits.statementsMax, hasRoom(for: sql.count) else {
            throw LeibrixError(.limitExceeded, "the connection has too many prepared statements", hint: "Close some.")
        }
        var (parser, columns, labels) = (try session.parser(sql), [ColumnDescription](), [String: String]())
        let (statement, count) = (try parser.statement(), parser.parameterCount)
        guard parser.isAtEnd else { throw parser.unexpected }
        guard count <= UInt16.max else { throw .tooComplex }
        if case .query(let parsed) = statement {
            let translation = try await session.translate(parsed, parameters: Array(repeating: .null, count: count))
            (columns, labels) = (try await session.engine.columns(of: translation.sql), translation.labels)
        }
        lastStatementID &+= 1
        statements[Int(lastStatementID)] = ClientStatement(sql: sql, parameterCount: count)
        output.packet { out in
            out.append(UInt8(0))
            out.append(little: Int(lastStatementID), bytes: 4)
            out.append(little: columns.count, bytes: 2)
            out.append(little: count, bytes: 2)
            out.append(little: 0, bytes: 3)
        }
        sendDefinitions(Array(repeating: ColumnDescription(name: "?", oid: 0), count: count))
        sendDefinitions(columns, labels)
    }

    private func execute(_ id: Int, _ reader: inout ByteReader) async throws(LeibrixError) {
        guard let sql = statements[id]?.sql, let values = try statements[id]?.values(&reader) else { return }
        try await query(sql, isBinary: true, parameters: values)
    }

    /// This command has no answer: the next execution reports what went wrong.
    private func appendLongData(_ reader: inout ByteReader) throws(LeibrixError) {
        let (id, index) = try (reader.little(4), reader.little(2))
        if !hasRoom(for: reader.rest.count) { statements[id]?.longData = nil }
        statements[id]?.longData?[index, default: []] += reader.rest
    }
}
