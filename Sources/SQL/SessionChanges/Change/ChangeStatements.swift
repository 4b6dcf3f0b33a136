package import Base
internal import Catalog
package import Columnar
package import DuckDBKit
internal import SQLSyntax
package import SessionCore

/// INSERT, UPDATE, DELETE, MERGE, COPY, queries that lock rows, and deferred constraints.
package struct ChangeStatements: StatementFamily {
    package init() {}

    package func plan(
        _ parsed: ParsedQuery, _ text: StatementText, _ types: [DataType?], in session: SQLSession
    ) async throws(LeibrixError) -> PreparedStatement? {
        let context = session.context
        if let sql = parsed.withLockingItems {
            let inner = try context.server.parsed.parse(sql)
            if case .combined(let combined) = inner.statement {
                return try await CombinedHandler(context).combinedPlan(inner, text, types, combined)
            }
        }
        switch parsed.statement {
        case .change(let change):
            if let gathered = await session.gatheredPlan(parsed, text, types) { return gathered }
            if let packed = try await session.packedPlan(parsed, text, types) { return packed }
            let base = try ChangeHandler(context).throughViews(parsed, change)
            if base.checks.isEmpty, let written = try WrittenHandler(context).written(base.parsed, text, base.change) {
                return written.prepared
            }
            return try await ChangeHandler(context).changePlan(
                base.parsed, text, types, base.change, viewChecks: base.checks)
        case .combined(let combined):
            return try await CombinedHandler(context).combinedPlan(parsed, text, types, combined)
        case .copy(let copy): return try await CopyHandler(context).copyPlan(parsed, text, copy)
        case .copyFrom(let copy): return try await CopyHandler(context).copyInPlan(parsed, text, copy)
        case .locking(let query): return try await LockingHandler(context).lockingPlan(parsed, text, types, query)
        case .cursor(.declare(let name, _, let scroll, let hold, let query)):
            let inner = try context.server.parsed.parse(parsed.text.string(query))
            guard case .locking(let locking) = inner.statement else { return nil }
            let plan = try await LockingHandler(context).makeLockingPlan(inner, text, types, locking)
            return PreparedStatement(
                text: text, parameterTypes: plan.plan.description.parameterTypes, outcome: .command,
                plan: StatementPlan.declareLocking(plan, name, isScroll: scroll == true, isHold: hold))
        default: return nil
        }
    }

    package func perform(_ parsed: ParsedQuery, in session: SQLSession) async throws(LeibrixError) -> SQLExecution? {
        guard case .transaction(.setConstraints(let names, let isDeferred)) = parsed.statement else { return nil }
        return try await ConstraintChecks(session.context).setConstraints(names, isDeferred: isDeferred)
    }

    package func install(into connection: Connection, _ find: @escaping @Sendable (Int32) -> SQLSession?)
        throws(LeibrixError)
    {
        try RowByRowChange.install(into: connection, find)
    }

    package func willCommit(in session: SQLSession) async throws(LeibrixError) {
        try await ConstraintChecks(session.context).checkDeferred()
    }
}

extension ChangePlan {
    /// For the point statement of the same text.
    package var general: GeneralChange {
        GeneralChange(
            parsed: parsed, statement: statement, table: table, parameterTypes: parameterTypes, returned: returned,
            plan: .change(self)
        ) { (privileges) throws(LeibrixError) in try privileges.requirePrivileges(self) }
    }
}

extension StatementPlan {
    package static func change(_ plan: ChangePlan) -> StatementPlan {
        let isPlain = plan.plans.allSatisfy { $0.isPlain && $0.sourceNames.isEmpty }
        return .running(plan.parsed, reuse: isPlain ? .allSessions : .session) {
            (session, parameters) async throws(LeibrixError) in
            try await ChangeHandler(session.context).change(plan, parameters)
        }
    }

    static func written(_ statement: WrittenStatement) -> StatementPlan {
        .running(statement.parsed, reuse: .byShape) { (session, _) async throws(LeibrixError) in
            try await WrittenHandler(session.context).write(statement)
        }
    }

    static func combined(_ plan: CombinedPlan) -> StatementPlan {
        .running(plan.parsed) { (session, parameters) async throws(LeibrixError) in
            try await CombinedHandler(session.context).runCombined(plan, parameters)
        }
    }

    static func locking(_ plan: LockingPlan) -> StatementPlan {
        .running(plan.parsed) { (session, parameters) async throws(LeibrixError) in
            try await LockingHandler(session.context).lockRows(plan, parameters)
        }
    }

    static func declareLocking(_ plan: LockingPlan, _ name: Identifier, isScroll: Bool, isHold: Bool) -> StatementPlan {
        .running(plan.parsed) { (session, parameters) async throws(LeibrixError) in
            try await session.declareLocking(plan, parameters, name, isScroll: isScroll, isHold: isHold)
        }
    }

    static func copy(_ plan: EnginePlan) -> StatementPlan {
        .running(plan.parsed) { (session, parameters) async throws(LeibrixError) in
            try await session.query(plan, parameters, tag: .rows("COPY"))
        }
    }

    static func copyIn(_ plan: CopyInPlan) -> StatementPlan {
        .running(plan.parsed) { (session, _) async throws(LeibrixError) in
            try session.copyIn(plan)
        }
    }
}
