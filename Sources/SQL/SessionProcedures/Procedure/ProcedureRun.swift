// A block of PL/pgSQL, of DO, a function or a trigger, is walked through, and each of its statements runs as if the client had sent it, in one
// transaction with what stands around it. A block with handlers has a savepoint of its own.
internal import Base
internal import Catalog
internal import Columnar
internal import Platform
internal import SQLSyntax
internal import SessionCore

/// Where a block stands. It belongs to its session's running statement.
package final class ProcedureRun: @unchecked Sendable {
    enum Flow: Equatable {
        case next, ended
        /// EXIT or CONTINUE.
        case leaving(String?, isNext: Bool)
    }

    private static let savepoint = Identifier("pg_exception_block", position: 1)

    let session: SQLSession
    let text: SQLText
    let control: StatementControl
    /// nil of DO.
    let function: FunctionDefinition?
    package var variables = ProcedureVariables()
    var result = ProcedureResult()
    var rowCount = 0
    /// What the handler that runs has caught.
    var handled: LeibrixError?
    private(set) var conflictRule: ProcedureBlock.ConflictRule
    /// Of the variables, the result and the notices.
    private let memory: MemoryReservation
    /// The session's notices that wait for the statement's end.
    private var notices: (count: Int, bytes: Int) = (0, 0)

    init(session: SQLSession, text: SQLText, control: StatementControl, function: FunctionDefinition? = nil) {
        (self.session, self.text, self.control, self.function) = (session, text, control, function)
        memory = session.makeReservation()
        conflictRule = function?.language == "sql" ? .column : .error
        variables.open(label: function?.name)
        if function?.language != "sql" { variables.declare("found", .plain("boolean", false)) }
    }

    func setFound(_ isFound: Bool) {
        if let place = variables.find(["found"])?.place { variables[place].fields = ProcedureVariable.plain("boolean", .boolean(isFound)).fields }
    }

    /// After each step. A value was counted as part of an answer while it was made.
    private func countMemory() throws(LeibrixError) {
        session.calls.withLock { calls in
            if calls.notices.count < notices.count { notices = (0, 0) }
            for notice in calls.notices[notices.count...] {
                notices.bytes += [notice.message, notice.detail, notice.hint].reduce(256) { $0 + ($1?.utf8.count ?? 0) }
            }
            notices.count = calls.notices.count
        }
        // Notices are copied twice when they are sent, all at once.
        try memory.resize(to: variables.memoryBytes + result.memoryBytes + 3 * notices.bytes)
    }

    // MARK: Blocks

    func run(_ block: ProcedureBlock) async throws(LeibrixError) -> Flow {
        conflictRule = block.conflictRule ?? conflictRule
        variables.open(label: block.label)
        defer { variables.close() }
        for variable in block.variables {
            try await declare(variable)
            try countMemory()
        }
        for condition in block.handlers.flatMap(\.conditions) where condition != "others" { _ = try ProcedureConditions.state(of: condition) }
        let flow = try await block.handlers.isEmpty ? run(block.steps) : runGuarded(block)
        return block.label != nil && flow == .leaving(block.label, isNext: false) ? .next : flow
    }

    /// With what the block has done undone where a handler takes over.
    private func runGuarded(_ block: ProcedureBlock) async throws(LeibrixError) -> Flow {
        _ = try await session.perform(.savepoint(Self.savepoint))
        let depth = session.transaction.savepoints.count
        do throws(LeibrixError) {
            let flow = try await run(block.steps)
            _ = try await session.perform(.release(Self.savepoint))
            return flow
        } catch {
            // Blocks inside that did not catch it have taken theirs away.
            guard session.transaction.savepoints.count == depth else { throw error }
            _ = try await session.perform(.rollbackTo(Self.savepoint))
            _ = try await session.perform(.release(Self.savepoint))
            guard let handler = block.handlers.first(where: { $0.conditions.contains { ProcedureConditions.matches($0, error.sqlState) } }) else { throw error }
            let outer = handled
            handled = error
            defer { handled = outer }
            variables.declare("sqlstate", .plain("text", .string(error.sqlState)))
            variables.declare("sqlerrm", .plain("text", .string(error.message)))
            return try await run(handler.steps)
        }
    }

    private func run(_ steps: [ProcedureStep]) async throws(LeibrixError) -> Flow {
        for step in steps {
            try control.check()
            let flow = try await run(step)
            try countMemory()
            if flow != .next { return flow }
        }
        return .next
    }

    private func run(_ step: ProcedureStep) async throws(LeibrixError) -> Flow {
        switch step {
        case .nothing: break
        case .end: return .ended
        case .returns(let range):
            try await returns(range)
            return .ended
        case .returnNext(let range): try await returnNext(range)
        case .returnRows(let rows): try await returnRows(try await sql(rows))
        case .block(let block): return try await run(block)
        case .sql(let range, let into): try await perform(range, into)
        case .perform(let range):
            let hasNoList = text.tokens(in: range).first.map { text.isWord($0, "from") } ?? false
            try await take(try await session.answer(to: (hasNoList ? "SELECT 1 " : "SELECT ") + filled(range)), nil)
        case .execute(let rows, let into):
            let query: String = try await sql(rows)
            try await take(try await session.answer(to: query), into, query: query, setsFound: false)
        case .assign(let target, let range): try await assign(target, try expression(range))
        case .diagnostics(let items, let isStacked): try diagnose(items, isStacked: isStacked)
        case .open(let name, let rows, let isScroll): try await open(name, try await sql(rows), isScroll: isScroll)
        case .openBound(let name, let arguments): try await open(name, arguments)
        case .fetch(let name, let direction, let count, let targets): try await fetch(name, direction, count, into: targets)
        case .close(let name): try await close(name)
        case .endTransaction(let commits): try await endTransaction(commits: commits)
        case .branches(let branches, let otherwise): return try await run(branches, otherwise)
        case .loop(let loop, let label, let body): return try await run(loop, label, body)
        case .leave(let label, let isNext, let condition):
            if let condition, try await !holds(try expression(condition)) { break }
            return .leaving(label, isNext: isNext)
        case .raise(let raise): try await self.raise(raise)
        case .assert(let condition, let message):
            if try await holds(try expression(condition)) { break }
            throw LeibrixError(.invalidValue, try await shown(message) ?? "assertion failed", sqlState: "P0004")
        }
        return .next
    }

    private func run(_ branches: [ProcedureStep.Branch], _ otherwise: [ProcedureStep]?) async throws(LeibrixError) -> Flow {
        // The operand of CASE is computed once.
        let operand = if let range = branches.first?.operand { try await field(try expression(range)).sql } else { String?.none }
        for branch in branches {
            let condition = if let operand { "\(operand) IN (\(try filled(branch.condition)))" } else { try expression(branch.condition) }
            if try await holds(condition) { return try await run(branch.steps) }
        }
        if let otherwise { return try await run(otherwise) }
        throw LeibrixError(.invalidValue, "case not found", hint: "CASE statement is missing ELSE part.", sqlState: "20000")
    }

    private func endTransaction(commits: Bool) async throws(LeibrixError) {
        guard session.nesting.ownsTransaction, session.transaction.savepoints.isEmpty else {
            throw LeibrixError(
                .notSupported, "invalid transaction termination",
                hint:
                    "Only a CALL or DO that is sent by itself, outside BEGIN, ends transactions, and not in a block with EXCEPTION.",
                sqlState: "2D000")
        }
        _ = try await session.perform(commits ? TransactionStatement.commit(chain: true) : .rollback(chain: true))
    }

    // MARK: Loops

    private func run(_ loop: ProcedureStep.Loop, _ label: String?, _ body: [ProcedureStep]) async throws(LeibrixError) -> Flow {
        variables.open(label: label)
        defer { variables.close() }
        switch loop {
        case .forever:
            while true { if let flow = try await turn(label, body) { return flow } }
        case .whileTrue(let condition):
            while try await holds(try expression(condition)) { if let flow = try await turn(label, body) { return flow } }
            return .next
        case .numbers(let name, let from, let to, let step, let isReverse):
            let (first, last) = (try await number(from), try await number(to))
            let width = if let step { try await number(step) } else { 1 }
            guard width > 0 else { throw LeibrixError(.invalidValue, "BY value of FOR loop must be greater than zero", hint: "REVERSE counts down.", sqlState: "22023") }
            variables.declare(name.name, .plain("integer", .null))
            var numbers = stride(from: first, through: last, by: isReverse ? -width : width).makeIterator()
            return try await turns(label, body) { () throws(LeibrixError) in
                guard let number = numbers.next() else { return false }
                try put(.integer(Int64(number)), in: ProcedureTarget([name.name]))
                return true
            }
        case .rows(let targets, let source):
            let query: String = try await sql(source)
            let answer = try await session.answer(to: query)
            // A loop's record needs no declaration.
            if targets.count == 1, variables.find(targets[0].names) == nil { variables.declare(targets[0].names[0], ProcedureVariable(shape: .record, fields: [])) }
            let collations: [String?] = try await collations(of: answer, query: query, for: targets)
            if answer.rows.isEmpty { try await put(nil, of: answer, collations: collations, in: targets) }
            var rows = answer.rows[...]
            return try await turns(label, body) { () async throws(LeibrixError) in
                guard let row = rows.popFirst() else { return false }
                try await put(row, of: answer, collations: collations, in: targets)
                return true
            }
        case .cursor(let name, let cursor, let arguments):
            try await open(cursor, arguments)
            variables.declare(name.name, ProcedureVariable(shape: .record, fields: []))
            let flow = try await turns(label, body) { () async throws(LeibrixError) in try await fetch(cursor, "", nil, into: [ProcedureTarget([name.name])]) }
            try await close(cursor)
            return flow
        case .items(let targets, let slice, let array): return try await run(over: try await field(try expression(array)), slice, targets, label, body)
        }
    }

    /// FOREACH
    private func run(over array: Computed, _ slice: Int, _ targets: [ProcedureTarget], _ label: String?, _ body: [ProcedureStep]) async throws(LeibrixError) -> Flow {
        guard case .list = array.value else { throw LeibrixError(.invalidValue, "FOREACH expression must not be null", hint: "Give an array.", sqlState: "22004") }
        var types = [array.type]
        while case .list(let element) = types[types.count - 1].base { types.append(element) }
        guard slice < types.count else {
            throw LeibrixError(.invalidValue, "slice dimension (\(slice)) is out of the valid range 0..\(types.count - 1)", hint: "Name fewer.", sqlState: "2202E")
        }
        var items = types.dropFirst(slice + 1).reduce([array.value]) { items, _ in items.flatMap { $0.asList ?? [] } }[...]
        return try await turns(label, body) { () async throws(LeibrixError) in
            guard let item = items.popFirst() else { return false }
            try await put(Computed(value: item, type: types[types.count - 1 - slice]), in: targets)
            return true
        }
    }

    /// Runs a body for as long as `next` gives its variables values; FOUND says afterwards whether it ran at all.
    private func turns(_ label: String?, _ body: [ProcedureStep], next: () async throws(LeibrixError) -> Bool) async throws(LeibrixError) -> Flow {
        var hasRun = false
        defer { setFound(hasRun) }
        while try await next() {
            hasRun = true
            if let flow = try await turn(label, body) { return flow }
        }
        return .next
    }

    /// Once through a loop's body; nil goes on.
    private func turn(_ label: String?, _ body: [ProcedureStep]) async throws(LeibrixError) -> Flow? {
        try control.checkInLoop()
        let flow = try await run(body)
        guard case .leaving(let wanted, let isNext) = flow else { return flow == .next ? nil : flow }
        guard wanted == nil || wanted == label else { return flow }
        return isNext ? nil : .next
    }
}
