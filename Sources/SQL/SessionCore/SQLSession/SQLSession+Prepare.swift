internal import Analyzer
public import Base
internal import Catalog
public import Columnar
package import SQLSyntax
internal import Platform
internal import Synchronization
internal import TableEngine

extension SQLSession {
    public func prepare(
        _ statement: StatementText, parameterTypes: [DataType?]
    ) async throws(LeibrixError) -> PreparedStatement {
        status.withLock { $0.isBusy = true }
        if !rights.renew(for: self) { try await rights.awaitRenewal(for: self) }
        do throws(LeibrixError) {
            if let replica { return try await replica.prepare(statement, parameterTypes, in: self) }
            return try await prepareHere(statement, parameterTypes)
        } catch {
            if nesting.depth == 0, !usage.isRunning { countRefusal(of: statement.sql, error) }
            throw error
        }
    }

    func prepareHere(_ statement: StatementText, _ parameterTypes: [DataType?]) async throws(LeibrixError)
        -> PreparedStatement
    {
        try server.renewCollations()
        try server.renewBoundFunctions()
        if let last = transaction.lastStatementOffset, nesting.depth == 0 {
            transaction.hasLaterStatements = statement.offset < last
        }
        let recent = parameterTypes.isEmpty && !transaction.isFailed && work.definitions == 0 ? recentQuery : nil
        let (settings, relations) = (derived, server.relationVersion)
        if let known = recent?.statement(statement, settings, relations: relations) {
            server.counters.knownTexts.add()
            return known
        }
        let lookup = KnownStatements(session: self).lookUp(statement, parameterTypes)
        if let known = lookup?.known {
            recent?.keep(known, settings, relations: relations)
            return known
        }
        return try await guarded(statement.sql) { () async throws(LeibrixError) in
            try await planAndKeep(statement, parameterTypes, lookup)
        }
    }

    /// `prepare` in the middle of another call.
    func knownOrPlanned(_ statement: StatementText, _ types: [DataType?]) async throws(LeibrixError) -> PreparedStatement {
        let lookup = KnownStatements(session: self).lookUp(statement, types)
        return if let known = lookup?.known { known } else { try await planAndKeep(statement, types, lookup) }
    }

    private func planAndKeep(_ statement: StatementText, _ types: [DataType?], _ lookup: KnownStatements.Lookup?)
        async throws(LeibrixError) -> PreparedStatement
    {
        let isOutermost = planning == nil
        if isOutermost { planning = PlanningMeter() }
        let began: UInt64 = server.clock.monotonicNanos()
        var measured: SessionPlan?
        defer {
            if isOutermost, let nanos = planning?.finish() {
                let ownNanos: Int = nanos - (planning.take()?.engineNanos ?? 0)
                usage.didPlan(nanos: server.clock.monotonicNanos() - began, cpuNanos: ownNanos)
                measured?.planningNanos.store(nanos, ordering: .relaxed)
            }
        }
        let parsed = try server.parsed.parse(statement.sql)
        if nesting.depth == 0 { usage.expect(parsed.kind, application: application) }
        try refuseInFailedBlock(parsed.statement)
        tables?.renewDefinitions()
        try server.renewCollations()
        try server.renewBoundFunctions()
        let source = PlanSource(sql: statement.sql, clientTypes: types, basis: derived.basis)
        let prepared = try await plan(parsed, statement, types).made(of: source)
        measured = prepared.object as? SessionPlan
        if let lookup { await KnownStatements(session: self).keep(prepared, lookup) }
        return prepared
    }

    /// In a failed block only its end and ROLLBACK TO are accepted.
    func refuseInFailedBlock(_ statement: Statement) throws(LeibrixError) {
        guard transaction.isFailed else { return }
        switch statement {
        case .empty, .transaction(.commit), .transaction(.rollback), .transaction(.rollbackTo): return
        default: throw .failedTransaction
        }
    }

    func plan(
        _ parsed: ParsedQuery, _ text: StatementText, _ types: [DataType?]
    ) async throws(LeibrixError) -> PreparedStatement {
        // The body of PREPARE is planned by itself, each time under the search_path of that time.
        if case .prepared(.prepare) = parsed.statement { return try await plannedOnce(parsed, text, types) }
        if let missing = context.names.qualifiedCalls.firstMissing(in: parsed.text) { throw missing }
        var parsed = try server.databaseAlias?.removed(from: parsed, tableCatalog).map(server.parsed.parse) ?? parsed
        parsed = try context.withEngineCollations(parsed.text).map(server.parsed.parse) ?? parsed
        parsed = try context.names.withNamesakes(parsed.text, in: searchSchemas).map(server.parsed.parse) ?? parsed
        return try await context.planner.correcting(parsed) { (parsed) async throws(LeibrixError) in try await plannedOnce(parsed, text, types) }
    }

    private func plannedOnce(
        _ parsed: ParsedQuery, _ text: StatementText, _ types: [DataType?]
    ) async throws(LeibrixError) -> PreparedStatement {
        tables?.renewDefinitions()
        for family in server.families {
            if let planned = try await family.plan(parsed, text, types, in: self) { return planned }
        }
        switch parsed.statement {
        case .empty: return PreparedStatement(text: text, parameterTypes: [], outcome: .empty, plan: StatementPlan.empty)
        case .query(let head):
            if let gathered = await gatheredPlan(parsed, text, types) { return gathered }
            if let packed = try await packedPlan(parsed, text, types) { return packed }
            if let point = PointPlanning(context).analyzedPoint(parsed, text, types) { return point }
            let plan = try await context.planner.enginePlan(parsed, types, tag: Self.tag(head))
            if let point = PointPlanning(context).pointQuery(parsed, text, types, plan) {
                return prepared(text, plan, plan.columns, .point(point))
            }
            return prepared(text, plan, plan.columns, .engine(plan))
        case .prepared(.execute(let name, let arguments, _)):
            return try await executePlan(parsed, text, name, arguments)
        case .cursor(.fetch(let name, _)):
            return PreparedStatement(
                text: text, parameterTypes: [], outcome: .rows(try cursor(name).columns), plan: StatementPlan.local(parsed))
        case .cursor(.declare(_, _, _, _, let query)):
            let plan = try await context.planner.enginePlan(parsed, types, range: query, tag: "FETCH")
            return PreparedStatement(
                text: text, parameterTypes: plan.description.parameterTypes, outcome: .command, plan: StatementPlan.engine(plan))
        case .refused(let refused): throw Self.error(refused)
        default: return PreparedStatement(text: text, parameterTypes: [], outcome: .command, plan: StatementPlan.local(parsed))
        }
    }

    package func prepared(
        _ text: StatementText, _ plan: EnginePlan, _ columns: [ResultColumn], _ statement: StatementPlan
    ) -> PreparedStatement {
        let types = plan.description.parameterTypes
        return PreparedStatement(
            text: text, parameterTypes: types, outcome: .rows(columns), plan: statement, declaredParameters: plan.parsed.analysis?.declaredParameters(types) ?? [:])
    }

    private static func tag(_ head: QueryHead) -> String {
        switch head.keyword {
        case "describe", "summarize": "SHOW"
        default: "SELECT"
        }
    }

    package static func error(_ refused: RefusedStatement) -> LeibrixError {
        switch refused.reason {
        case .permission:
            LeibrixError(.permissionDenied, "permission denied for \(refused.command)", hint: refused.hint, position: refused.position)
        case .notSupported, .readOnly:
            LeibrixError(.notSupported, "\(refused.command) is not supported", hint: refused.hint, position: refused.position)
        }
    }

    private func executePlan(
        _ parsed: ParsedQuery, _ text: StatementText, _ name: Identifier, _ arguments: [Range<Int>]
    ) async throws(LeibrixError) -> PreparedStatement {
        let statement = try statement(name)
        guard arguments.count == statement.parameterTypes.count else {
            throw LeibrixError(
                .syntax, "wrong number of parameters for prepared statement \"\(name.name)\"",
                detail: "Expected \(statement.parameterTypes.count) parameters but got \(arguments.count).",
                hint: "Give one value a parameter.", position: name.position)
        }
        var plans: [EnginePlan] = []
        for (range, type) in zip(arguments, statement.parameterTypes) {
            // A numeric keeps the digits that it is given here.
            let name = type.isDecimal && type != .numeric ? "DECIMAL" : "\(type)"
            plans.append(try await context.planner.enginePlan(parsed, [], range: range, prefix: "SELECT CAST((", suffix: ") AS \(name))", tag: "SELECT"))
        }
        return PreparedStatement(
            text: text, parameterTypes: [], outcome: statement.outcome, plan: StatementPlan.named(statement, arguments: plans))
    }

    func statement(_ name: Identifier) throws(LeibrixError) -> PreparedStatement {
        guard let statement = statements[name.name] else {
            throw LeibrixError(
                .undefinedStatement, "prepared statement \"\(name.name)\" does not exist",
                hint: suggestion(for: name.name, among: Array(statements.named.keys), what: "statements"), position: name.position)
        }
        return statement
    }

    func cursor(_ name: Identifier) throws(LeibrixError) -> Cursor {
        guard let cursor = cursors[name.name] else {
            throw LeibrixError(
                .undefinedCursor, "cursor \"\(name.name)\" does not exist",
                hint: suggestion(for: name.name, among: Array(cursors.keys), what: "cursors"), position: name.position)
        }
        return cursor
    }
}
