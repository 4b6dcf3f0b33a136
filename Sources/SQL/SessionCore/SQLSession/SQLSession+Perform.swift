internal import Base
internal import Columnar
internal import Platform
internal import SQLSyntax

extension SQLSession {
    /// Statements that need no engine, or use it only in parts.
    func perform(_ parsed: ParsedQuery) async throws(LeibrixError) -> SQLExecution {
        if case .transaction(.setConstraints) = parsed.statement {
            try enterTransaction(parsed)
            return try await performInFamily(parsed)
        }
        if case .transaction(let statement) = parsed.statement { return try await perform(statement) }
        try enterTransaction(parsed)
        switch parsed.statement {
        case .setting(let statement): return try await perform(statement)
        case .prepared(let command): return try await perform(command, parsed)
        case .cursor(let statement): return try await perform(statement, parsed)
        case .notification(let statement): return try perform(statement)
        default: return try await performInFamily(parsed)
        }
    }

    /// The tag of a statement that a read-only transaction refuses. Every definition passes here, whichever store it
    /// is for, so only the exceptions are listed.
    private static func definingCommand(_ statement: Statement) -> String? {
        switch statement {
        // Readers may keep a table from being altered.
        case .table(.lock(let lock)) where lock.isWeak: nil
        case .administration(.dataset(.showTables)), .administration(.dataset(.showCreate)): nil
        case .table(let statement): statement.tag
        case .stream(let statement): statement.tag
        case .administration(let statement): statement.tag
        default: nil
        }
    }

    private func performInFamily(_ parsed: ParsedQuery) async throws(LeibrixError) -> SQLExecution {
        if let command = Self.definingCommand(parsed.statement) { try refuseReadOnly(command) }
        defer { staleReads.noteEnd(of: parsed.statement) }
        for family in server.families {
            if let execution = try await family.perform(parsed, in: self) { return execution }
        }
        throw LeibrixError(.internal, "no family of statements runs this one")
    }

    private func perform(_ statement: SettingStatement) async throws(LeibrixError) -> SQLExecution {
        switch statement {
        case .set(let scope, let name, let value):
            let values: [String]? = if case .values(let values) = value { values } else { nil }
            try assign(name.name, values, isLocal: scope == .local, position: name.position)
            let warnings: [LeibrixError] = scope == .local ? transaction.warnings(for: "SET LOCAL") : []
            return SQLExecution(tag: .fixed("SET"), notices: warnings)
        case .reset(let name):
            try assign(name.name, nil, isLocal: false, position: name.position)
            return SQLExecution(tag: .fixed("RESET"))
        case .resetAll:
            keepReadOnly()
            settings.resetAll()
            return SQLExecution(tag: .fixed("RESET"))
        case .discard(let what): return try await discard(what)
        }
    }

    private func discard(_ what: String) async throws(LeibrixError) -> SQLExecution {
        switch what {
        case "ALL":
            guard !transaction.isBlock, !hasUncommittedWork else {
                throw LeibrixError(
                    .failedTransaction, "DISCARD ALL cannot run inside a transaction block",
                    hint: "COMMIT or ROLLBACK first, or send it by itself.", sqlState: "25001")
            }
            await closeCursors(Set(cursors.keys))
            forgetStatements()
            keepReadOnly()
            settings.resetAll()
            try settings.reset("role")
            statements.forgotten = .everything
            lastExecutor = nil
            unlockAllAdvisory()
            stopListening()
            try await dropTemporary()
            // In a pipeline it is a transaction of its own, as in PostgreSQL.
            if !transaction.isInScript { try await commitTables() }
        case "TEMP", "TEMPORARY": try await dropTemporary()
        case "PLANS": lastExecutor = nil
        default: break
        }
        return SQLExecution(tag: .fixed("DISCARD \(what)"))
    }

    private func perform(_ command: PreparedStatementCommand, _ parsed: ParsedQuery) async throws(LeibrixError) -> SQLExecution {
        switch command {
        case .prepare(let name, let types, let body):
            try await prepareNamed(name, types, body, parsed)
            return SQLExecution(tag: .fixed("PREPARE"))
        case .deallocate(let name):
            _ = try statement(name)
            statements.protocolStatements[name.name] = nil
            statements.named[name.name] = nil
            statements.statementNotes[name.name] = nil
            note(forgottenStatement: name.name)
            return SQLExecution(tag: .fixed("DEALLOCATE"))
        case .deallocateAll:
            forgetStatements()
            if case .everything = statements.forgotten {} else { statements.forgotten = .allStatements }
            return SQLExecution(tag: .fixed("DEALLOCATE ALL"))
        case .execute: throw LeibrixError(.internal, "EXECUTE is planned as the statement it names")
        }
    }

    private func forgetStatements() {
        statements.named = [:]
        statements.protocolStatements = [:]
        statements.statementNotes = [:]
    }

    private func note(forgottenStatement name: String) {
        switch statements.forgotten {
        case .nothing: statements.forgotten = .statements([name])
        case .statements(let names): statements.forgotten = .statements(names + [name])
        case .allStatements, .everything: break
        }
    }

    private func prepareNamed(
        _ name: Identifier, _ types: [String], _ body: Range<Int>, _ parsed: ParsedQuery
    ) async throws(LeibrixError) {
        guard statements[name.name] == nil else {
            throw LeibrixError(
                .duplicateStatement, "prepared statement \"\(name.name)\" already exists", hint: "DEALLOCATE it first.",
                position: name.position)
        }
        guard statements.named.count < SessionLimits.namedStatementsMax else {
            throw LeibrixError(.limitExceeded, "a session keeps at most \(SessionLimits.namedStatementsMax) statements", hint: "DEALLOCATE some.")
        }
        let offset = parsed.text.characters(before: body.lowerBound)
        let text = StatementText(sql: parsed.text.string(body))
        let wanted = try await parameterTypes(types)
        let statement: PreparedStatement
        do throws(LeibrixError) {
            statement = try await prepare(text, parameterTypes: wanted)
        } catch {
            var error = error
            error.position = error.position.map { $0 + offset }
            throw error
        }
        if case .copyOut = statement.outcome {
            throw LeibrixError(.syntax, "COPY cannot be prepared", hint: "Run it directly.", position: offset + 1)
        }
        statements.named[name.name] = statement.renamed(text)
        statements.statementNotes[name.name] = StatementNote(statement, server.clock.wallMicros(), isSQL: true, text: parsed.sql)
    }

    /// The types a PREPARE names, as the engine reads them.
    private func parameterTypes(_ names: [String]) async throws(LeibrixError) -> [DataType?] {
        var types: [DataType?] = []
        for name in names {
            let plan = try await context.planner.enginePlan(try server.parsed.parse("SELECT CAST(NULL AS \(name))"), [], tag: "SELECT")
            let type = plan.description.columns.first?.type
            // numeric has no digits of its own: each value brings them.
            types.append(type?.isDecimal == true ? .numeric : type)
        }
        return types
    }
}
