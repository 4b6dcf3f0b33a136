internal import Analyzer
// DO and CALL, and the statements that a block runs as if the client had sent them.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import SQLSyntax
internal import SessionCore

extension SQLSession {
    func run(_ statement: DoStatement, _ parsed: ParsedQuery) async throws(LeibrixError) -> SQLExecution {
        try requireCallDepth()
        nesting.depth += 1
        defer { nesting.depth -= 1 }
        let record = begin(parsed)
        record.update { $0.route = "control" }
        do throws(LeibrixError) {
            try await owningTransaction { () async throws(LeibrixError) in
                try await asBlock { () async throws(LeibrixError) in
                    try await tracked { (control) async throws(LeibrixError) in
                        let places = try await takePlaces(control)
                        defer { leave(places) }
                        _ = try await ProcedureRun(session: self, text: try SQLText(statement.body), control: control).run(statement.block)
                    }
                }
            }
            ending(record)(SQLExecution.End(rows: 0, bytes: 0, error: nil, isPartial: false))
            return SQLExecution(tag: .fixed("DO"), notices: takeFunctionNotices())
        } catch {
            ending(record)(SQLExecution.End(rows: 0, bytes: 0, error: error, isPartial: false))
            throw error
        }
    }

    private func owningTransaction<T>(_ body: () async throws(LeibrixError) -> T) async throws(LeibrixError) -> T {
        let outer = nesting.ownsTransaction
        nesting.ownsTransaction = outer || mayCommitInStatement
        defer { nesting.ownsTransaction = outer }
        return try await body()
    }

    /// CALL is a query of the procedure's one row.
    func callPlan(
        _ name: SQLSyntax.ObjectName, _ arguments: Range<Int>, _ parsed: ParsedQuery, _ text: StatementText, _ types: [DataType?]
    ) async throws(LeibrixError) -> PreparedStatement {
        let known = try context.names.functions(named: name)
        guard !known.isEmpty else {
            throw LeibrixError(.undefinedFunction, "procedure \(name.text) does not exist", hint: "pg_proc lists what there is.", position: name.position)
        }
        if !known.contains(where: \.isProcedure) {
            throw LeibrixError(.readOnlyRelation, "\(name.text) is not a procedure", hint: "To call a function, use SELECT.", position: name.position, sqlState: "42809")
        }
        let macro = FunctionMacros.procedurePrefix + (known.first(where: \.isNamesake).map { $0.schema + "." } ?? "") + name.last.name
        let composed = try parsed.text.forEngine([.text("SELECT * FROM \(sqlIdentifier(macro))("), .source(arguments), .text(")")])
        let plan = try await context.planner.enginePlan(parsed, types, composed: composed, tag: "CALL")
        let hasRow = known.contains { !$0.columns.isEmpty && $0.columns.map(\.name) == plan.columns.map(\.name) }
        return PreparedStatement(
            text: text, parameterTypes: plan.description.parameterTypes, outcome: hasRow ? .rows(plan.columns) : .command, plan: StatementPlan.call(plan, hasRow: hasRow))
    }

    func call(_ plan: EnginePlan, _ parameters: [Value], hasRow: Bool) async throws(LeibrixError) -> SQLExecution {
        let execution = try await owningTransaction { () async throws(LeibrixError) in try await query(plan, parameters, tag: .fixed("CALL")) }
        if hasRow { return execution }
        while try await execution.next() != nil {}
        let notices = execution.takeNotices()
        await execution.close().finished()
        return SQLExecution(tag: .fixed("CALL"), notices: notices)
    }

    /// Runs a block's statements, which may want savepoints: the implicit transaction is a transaction block meanwhile.
    func asBlock<T: Sendable>(_ body: () async throws(LeibrixError) -> T) async throws(LeibrixError) -> T {
        holdAccessMode()
        let isOwn = !transaction.isBlock
        let before: TransactionState = transaction
        if isOwn { openBlock() }
        let result: Result<T, LeibrixError>
        do throws(LeibrixError) {
            result = .success(try await body())
        } catch {
            var error = error
            // It is one in the block's text, which is a constant in the client's.
            error.position = nil
            result = .failure(error)
        }
        if isOwn {
            await closeCursors(Set(cursors.values.filter { !$0.isHold }.map(\.name)))
            // A cursor WITH HOLD outlives the transaction whose view it would start again with.
            for cursor in cursors.values { cursor.origin = nil }
            if !before.holdsSnapshot { await releaseHeld() }
            transaction.resumeImplicit(before, isMadeReadOnly: settings.isLocallyReadOnly)
        }
        return try result.get()
    }
}
