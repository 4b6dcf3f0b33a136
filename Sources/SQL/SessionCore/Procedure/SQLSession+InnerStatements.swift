public import Base
internal import Collations
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import SQLSyntax
package import TableEngine

extension SQLSession {
    /// What functions have raised since this was last asked.
    public func takeFunctionNotices() -> [LeibrixError] {
        calls.withLock { calls in
            defer { calls.notices = [] }
            return calls.notices
        }
    }

    package func makeReservation() -> MemoryReservation { MemoryReservation(beside: server.results) }

    /// Runs a statement within this one, and takes all its rows.
    package func answer(to sql: String) async throws(LeibrixError) -> ProcedureAnswer {
        let planning: MemoryReservation = makeReservation()
        defer { withExtendedLifetime(planning) {} }
        let parsed: ParsedQuery = try server.parsed.parse(sql, reserving: planning)
        var sql: String = sql
        switch parsed.statement {
        case .query where nesting.isImported: sql = server.collations.current?.withSourceDefault(parsed.text) ?? sql
        case .query, .cursor: break
        case .transaction:
            throw LeibrixError(
                .notSupported, "invalid transaction termination",
                hint: "A block is one transaction: EXCEPTION undoes parts of it.", sqlState: "2D000")
        case _ where nesting.isImported:
            throw LeibrixError(.notSupported, "an imported function may only run queries", hint: "Create your own.")
        case .setting: break
        // A function that writes although it is not VOLATILE must see what it has written.
        default: nesting.callerView = nil
        }
        guard let view = nesting.callerView else { return try await allRows(of: sql) }
        return try await view.scanning { [sql] () async throws(LeibrixError) in try await allRows(of: sql) }
    }

    private func allRows(of sql: String) async throws(LeibrixError) -> ProcedureAnswer {
        staleReads.enclosingStatements += 1
        defer { staleReads.enclosingStatements -= 1 }
        try usage.requireScanRowsLeft()
        let statement = try await prepare(StatementText(sql: sql), parameterTypes: [])
        switch statement.outcome {
        case .copyIn, .copyOut:
            throw LeibrixError(
                .notSupported, "cannot COPY to/from client in PL/pgSQL", hint: "INSERT … SELECT moves rows.")
        default: break
        }
        let execution = try await execute(statement, parameters: []).finished()
        var answer = ProcedureAnswer(columns: execution.columns, memory: makeReservation())
        while let batch = try await execution.next() {
            do throws(LeibrixError) { try answer.append(batch) } catch {
                await execution.close().finished()
                throw error
            }
        }
        // Variables hold a character(n) as tables do, without the blanks that clients get.
        for place in answer.columns.indices where answer.columns[place].declared?.oid == 1_042 {
            for row in answer.rows.indices {
                guard var text = answer.rows[row][place].asText else { continue }
                while text.last == " " { text.removeLast() }
                answer.rows[row][place] = .string(text)
            }
        }
        let tag = execution.commandTag(rows: answer.rows.count).split(separator: " ")
        (answer.command, answer.count) = (String(tag.first ?? ""), tag.last.flatMap { Int($0) } ?? 0)
        let notices = execution.takeNotices()
        calls.withLock { $0.notices += notices }
        await execution.close().finished()
        try usage.requireScanRowsLeft()
        return answer
    }
}

/// How far a session is inside functions.
package struct RoutineNesting {
    package var depth = 0
    /// How many of them triggers have called.
    package var triggers = 0
    /// The block that runs was reached by DO and CALL alone, outside a transaction block: it may COMMIT.
    package var ownsTransaction = false
    /// One of them has SECURITY DEFINER.
    package var isLent = false
    /// One of them was imported. Its author at the source must not change anything with its caller's rights.
    package var isImported: Bool = false
    /// In a STABLE or IMMUTABLE function: what the calling statement sees, which its queries read too.
    package var callerView: TableTransaction.KeptView?
    /// Who reads the cursor whose query is being started with its declarer's rights.
    var cursorReader: String?

    package init(
        depth: Int = 0, triggers: Int = 0, ownsTransaction: Bool = false, isLent: Bool = false,
        cursorReader: String? = nil
    ) {
        (self.depth, self.triggers, self.ownsTransaction, self.isLent, self.cursorReader) = (
            depth, triggers, ownsTransaction, isLent, cursorReader
        )
    }
}
