package import Base
internal import Catalog
internal import Columnar
internal import Platform
package import SQLSyntax
internal import TableEngine

extension SQLSession {
    func declare(
        _ plan: EnginePlan, _ parameters: [Value], _ name: Identifier, isScroll: Bool?, isHold: Bool
    ) async throws(LeibrixError) -> SQLExecution {
        try requireRoom(for: name, isHold: isHold)
        let execution = try await query(plan, parameters, tag: .rows("FETCH"), isCursor: true)
        let cursor = Cursor(
            name: name.name, text: plan.parsed.sql, createdMicros: server.clock.wallMicros(), columns: plan.columns, isHold: isHold,
            isScroll: isScroll, execution: execution)
        if transaction.isBlock { cursor.origin = CursorOrigin(plan, parameters, isScroll: isScroll, in: self) }
        if transaction.isBlock, cursor.origin != nil || Cursor.readsUser(plan, tableCatalog) {
            cursor.computedFor = user.name
        }
        if isScroll == true {
            try await reading(from: execution) { () async throws(LeibrixError) in
                try await cursor.takeAll(bytesMax: server.configuration.heldRowsBytesMax)
            }
        }
        // Outside a block the transaction ends with this statement: the rows must outlive it.
        if isHold && !transaction.isBlock { try await materialize(execution) }
        if nesting.depth == 0 { suspend(execution.control) }
        cursors[name.name] = cursor
        return SQLExecution(tag: .fixed("DECLARE CURSOR"))
    }

    package func requireRoom(for name: Identifier, isHold: Bool) throws(LeibrixError) {
        if !isHold && !transaction.isBlock {
            throw LeibrixError(
                .noActiveTransaction, "DECLARE CURSOR can only be used in transaction blocks",
                hint: "BEGIN first, or declare the cursor WITH HOLD.", position: name.position)
        }
        guard cursors[name.name] == nil else {
            throw LeibrixError(
                .duplicateCursor, "cursor \"\(name.name)\" already exists", hint: "CLOSE it first.", position: name.position)
        }
        guard cursors.count < SessionLimits.cursorsMax else {
            throw LeibrixError(.limitExceeded, "a session keeps at most \(SessionLimits.cursorsMax) cursors open", hint: "CLOSE some.")
        }
    }

    /// UPDATE or DELETE … WHERE CURRENT OF name: the row that was fetched last.
    private func changeCurrent(_ name: Identifier, _ range: Range<Int>, _ parsed: ParsedQuery) async throws(LeibrixError) -> SQLExecution {
        let cursor = try cursor(name)
        guard let locked = cursor.lockedRows, let row = cursor.currentRow(of: locked) else {
            let isScan = cursor.lockedRows != nil
            throw LeibrixError(
                .objectInUse, isScan ? "cursor \"\(name.name)\" is not positioned on a row" : "cursor \"\(name.name)\" is not a simply updatable scan of a table",
                hint: isScan ? "FETCH one first." : "DECLARE it FOR SELECT … FOR UPDATE.", position: name.position, sqlState: "24000")
        }
        let text = parsed.text
        let change = try ParsedQuery(
            text.string(0..<range.lowerBound) + "rowid = \(row.rawValue)" + text.string(range.upperBound..<text.bytes.count))
        let prepared = try await plan(change, StatementText(sql: change.sql), [])
        guard let plan = prepared.sessionPlan else { throw LeibrixError(.internal, "the statement was prepared by another server") }
        let execution = try await run(plan, [])
        let tag: String = execution.commandTag(rows: 1)
        guard cursor.updatedRow != row || !tag.hasSuffix(" 0") else {
            await execution.close().finished()
            throw LeibrixError(
                .notSupported, "the row of cursor \"\(name.name)\" has been updated through it already",
                hint: "Assign all columns in one UPDATE, or name the row by its key.", position: name.position)
        }
        if tag == "UPDATE 1" { cursor.updatedRow = row }
        return execution
    }

    func perform(_ statement: CursorStatement, _ parsed: ParsedQuery) async throws(LeibrixError) -> SQLExecution {
        switch statement {
        case .fetch(let name, let direction):
            let cursor = try cursor(name)
            let batches = try await fetch(cursor, direction)
            return SQLExecution(columns: cursor.columns, batches: batches, tag: .rows("FETCH"))
        case .move(let name, let direction):
            let batches = try await fetch(try cursor(name), direction)
            return SQLExecution(tag: .fixed("MOVE \(batches.reduce(0) { $0 + $1.rowCount })"))
        case .close(let name):
            _ = try cursor(name)
            await closeCursors([name.name])
            return SQLExecution(tag: .fixed("CLOSE CURSOR"))
        case .closeAll:
            await closeCursors(Set(cursors.keys))
            return SQLExecution(tag: .fixed("CLOSE CURSOR ALL"))
        case .changeCurrent(let name, let range): return try await changeCurrent(name, range, parsed)
        case .declare: throw LeibrixError(.internal, "DECLARE is planned as its query")
        }
    }

    private func fetch(_ cursor: Cursor, _ direction: CursorDirection) async throws(LeibrixError) -> [Batch] {
        let cursor = try await cursor.followingRole(of: self)
        try cursor.requireUser(user.name)
        return try await reading(from: cursor.execution) { () async throws(LeibrixError) in
            try await cursor.fetch(direction, bytesMax: server.configuration.heldRowsBytesMax)
        }
    }

    public func movement(_ statement: PreparedStatement) -> (cursor: String, rows: Int?)? {
        guard !statements.portalNotes.isEmpty, transactionStatus != .failed, case .local(let parsed)? = statement.sessionPlan,
            case .cursor(.move(let name, .forward(let rows))) = parsed.statement, rows ?? 1 > 0
        else { return nil }
        return (name.name, rows)
    }

    public func cursorColumns(_ name: String) -> [ResultColumn]? { cursors[name]?.columns }

    package func closeCursors(_ names: Set<String>) async {
        for name in names {
            if let cursor = cursors.removeValue(forKey: name) { await cursor.execution.close().finished() }
        }
    }

    /// Closes the cursors of a transaction that has failed.
    func closeUncommittedCursors() async { await closeCursors(Set(cursors.filter { !$0.value.isCommitted }.keys)) }

    func commitCursors() { for cursor in cursors.values { cursor.isCommitted = true } }

    /// At the end of a block: cursors WITH HOLD keep their rows in memory, the others are closed.
    func endCursors(committed: Bool) async throws(LeibrixError) {
        for cursor in Array(cursors.values) where !cursor.isCommitted {
            guard committed && cursor.isHold else {
                await closeCursors([cursor.name])
                continue
            }
            do throws(LeibrixError) {
                let current = try await cursor.followingRole(of: self)
                try await materialize(current.execution)
            } catch {
                await closeCursors([cursor.name])
                throw error
            }
        }
    }
}
