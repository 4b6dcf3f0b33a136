// Runs the statements of one call. The session itself refuses writes, also inside functions. The check of the first
// word keeps out what is no write and still no query, such as SET, SUBSCRIBE, COPY and DO.
internal import Base
internal import Columnar
internal import Doorway
internal import SQLSyntax

final class ReadOnlySession<Session: DoorSession> {
    private let session: Session
    /// Whether the session has seen a statement, and so has counted the call.
    private var hasPrepared = false
    /// What the audit log may show of the caller's SQL. Only queries are sure to hold no password.
    private var shownSQL: String?

    init(_ session: Session) { self.session = session }

    /// Returns the caller's text if it is one query.
    func admit(_ sql: String) throws(LeibrixError) -> String {
        let statements: [StatementText] = try session.split(sql)
        guard statements.count == 1 else {
            throw LeibrixError(
                .syntax, "a call runs one statement, not \(statements.count)", hint: "Make one call for each query.")
        }
        let text = try SQLText(statements[0].sql)
        let verb: String = text.tokens.first { $0.kind == .word }.map(text.lowered) ?? ""
        let queries = [
            "select", "with", "values", "table", "from", "pivot", "unpivot", "describe", "summarize", "explain", "show",
        ]
        guard queries.contains(verb) else {
            shownSQL = verb.prefix(30).uppercased() + " …"
            throw LeibrixError(
                .readOnlyTransaction, "only queries run through MCP", hint: "Send one SELECT.", position: 1)
        }
        shownSQL = statements[0].sql
        return statements[0].sql
    }

    /// The statement is stopped when the table is full.
    func table(_ sql: String, _ parameters: [String] = [], rowsMax: Int, bytesMax: Int = MCPLimits.resultBytesMax)
        async throws(LeibrixError) -> ResultTable
    {
        hasPrepared = true
        let types: [DataType?] = parameters.map { _ in .varchar }
        let prepared: PreparedStatement = try await session.prepare(StatementText(sql: sql), parameterTypes: types)
        guard prepared.parameterTypes.count == parameters.count else {
            throw LeibrixError(.invalidValue, "a query can have no parameters", hint: "Write the values into the SQL.")
        }
        let (executed, execution) = try await session.executeFollowingColumns(
            prepared, declaredTypes: types, parameters: parameters.map { .string($0) })
        do throws(LeibrixError) {
            var table = try ResultTable(executed.rowColumns, rowsMax: rowsMax, bytesMax: bytesMax)
            table.warnings = execution.takeWarnings()
            while !table.isFull, let batch = try await execution.next() { table.append(batch) }
            if table.isFull { await execution.close().finished() }
            try await session.endImplicitTransaction(failed: false).finished()
            table.route = session.lastRoute
            return table
        } catch {
            await execution.close().finished()
            throw error
        }
    }

    /// All rows of one of the server's own statements, as objects.
    func objects(_ sql: String, _ parameters: [String]) async throws(LeibrixError) -> [JSON] {
        (session as? any ToolCallRecording)?.setResultLimit(isOn: false)
        defer { (session as? any ToolCallRecording)?.setResultLimit(isOn: true) }
        return try await table(sql, parameters, rowsMax: .max, bytesMax: .max).objects
    }

    /// After a statement whose error the call survives.
    func recover() async throws(LeibrixError) { try await session.endImplicitTransaction(failed: true).finished() }

    /// Puts the call into the audit log, and into the usage if no statement of it is there.
    func record(_ call: ToolCall, error: LeibrixError?) {
        let takesSQL: Bool = call.tool.required.contains("sql")
        let arguments: String? = takesSQL ? shownSQL : call.arguments.isNull ? nil : call.arguments.text()
        // The lexer's errors may quote the text.
        let shown: LeibrixError? =
            takesSQL && shownSQL == nil ? error.map { LeibrixError($0.code, "the call was refused") } : error
        (session as? any ToolCallRecording)?.recordToolCall(
            call.tool.rawValue + (arguments.map { " " + $0 } ?? ""), error: shown, ranStatement: hasPrepared)
    }
}
