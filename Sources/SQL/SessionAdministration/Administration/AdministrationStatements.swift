package import Base
internal import Catalog
package import Columnar
internal import DuckDBKit
internal import SQLSyntax
internal import SessionChanges
package import SessionCore
internal import SessionDefinitions
internal import TableEngine

/// Users, tenants, databases, grants and policies; catalogs and datasets; streams, mirrors and subscriptions.
package struct AdministrationStatements: StatementFamily {
    package init() {}

    package func plan(
        _ parsed: ParsedQuery, _ text: StatementText, _ types: [DataType?], in session: SQLSession
    ) async throws(LeibrixError) -> PreparedStatement? {
        let context = session.context
        switch parsed.statement {
        case .administration(.dataset(let dataset)) where !DatasetHandler.columns(of: dataset).isEmpty:
            return DatasetHandler.plan(dataset, parsed, text)
        case .administration(.refreshDataset(let refresh)) where refresh.returnsReceipts:
            return PreparedStatement(
                text: text, parameterTypes: [], outcome: .rows(RefreshHandler.columns), plan: .local(parsed))
        case .stream(.subscribe(let subscribe)):
            let plan = try StreamHandler(context).subscribePlan(parsed, parsed, subscribe, tag: "SUBSCRIBE")
            return PreparedStatement(
                text: text, parameterTypes: [], outcome: .rows(plan.columns), plan: StatementPlan.subscribe(plan))
        case .cursor(.declare(let name, _, let scroll, let hold, let query)) where session.isSubscribe(parsed, query):
            return try session.declarePlan(parsed, text, name, isScroll: scroll == true, isHold: hold, query)
        case .copy(let copy):
            guard case .query(let query) = copy.source, session.isSubscribe(parsed, query) else { return nil }
            let (format, inner) = (
                try CopyFormat(copy.options), try context.server.parsed.parse(parsed.text.string(query))
            )
            guard case .stream(.subscribe(let subscribe)) = inner.statement else { return nil }
            let plan = try StreamHandler(context).subscribePlan(parsed, inner, subscribe, tag: "COPY")
            try format.check(plan.columns, copy.options)
            return PreparedStatement(
                text: text, parameterTypes: [], outcome: .copyOut(format, plan.columns),
                plan: StatementPlan.subscribe(plan))
        default: return nil
        }
    }

    package func perform(_ parsed: ParsedQuery, in session: SQLSession) async throws(LeibrixError) -> SQLExecution? {
        let context = session.context
        switch parsed.statement {
        case .stream(let statement):
            if statement.needsCommit(of: context) { try await context.commitEarlierStatements() }
            try await context.willDefine(parsed.statement)
            return try await StreamHandler(context).performStream(statement, parsed)
        case .administration(let statement):
            if let done = try await performOnParameter(statement, parsed, context) { return done }
            if let done = try await AccessHandler(context).perform(parsed) { return done }
            let effect: StatementEffect = try statement.effect(in: context)
            if effect.needsCommit(of: context.work) {
                try await Rehearsal(context).run(statement, parsed)
                try await context.commitEarlierStatements()
            }
            try await context.willDefine(parsed.statement)
            let execution: SQLExecution = try await administer(statement, parsed, context)
            if effect == .commits, context.tables?.hasDefined == true || context.work.hasControlChanges {
                try await context.commitEarlierStatements()
            }
            return execution
        default: return nil
        }
    }

    package func prepareCommit(in session: SQLSession) async throws(LeibrixError) -> (any PreparedCommit)? {
        let context: StatementContext = session.context
        guard let tables = context.tables, tables.hasDefined, context.server.datasets != nil else { return nil }
        let claimed: ClaimedNames = try context.server.commitIntents(of: context.user.tenant).claim(newIn: tables) {
            context.names.isDataset(schema: $0.schema, name: $0.name)
        }
        return NewTables(claimed: claimed)
    }

    /// nil unless it is GRANT or REVOKE on a parameter.
    private func performOnParameter(
        _ statement: AdministrationStatement, _ parsed: ParsedQuery, _ context: StatementContext
    ) async throws(LeibrixError) -> SQLExecution? {
        switch statement {
        case .grant(let grant), .revoke(let grant):
            guard case .parameter(let name) = grant.privilege else { return nil }
            let revokes = if case .revoke = statement { true } else { false }
            return try await AccessHandler(context).perform(grant, on: name, revokes: revokes, parsed)
        default: return nil
        }
    }

    private func administer(
        _ statement: AdministrationStatement, _ parsed: ParsedQuery, _ context: StatementContext
    ) async throws(LeibrixError) -> SQLExecution {
        switch statement {
        case .grant(let grant) where !grant.isOfRole:
            try await GrantHandler(context).changePrivileges(grant, revokes: false, parsed)
        case .revoke(let grant) where !grant.isOfRole:
            try await GrantHandler(context).changePrivileges(grant, revokes: true, parsed)
        case .dataset(let dataset): try await DatasetHandler(context).perform(dataset, parsed)
        case .refreshDataset(let refresh): try await RefreshHandler(context: context).perform(refresh, parsed)
        default: try await AdministrationHandler(context).administer(statement, parsed)
        }
    }
}

private struct NewTables: PreparedCommit {
    let claimed: ClaimedNames

    func finish(isCommitted: Bool) async { claimed.release() }
    func publish() async throws(LeibrixError) {}
}

extension StatementContext {
    /// For a dataset that gets its name at once, without a draft.
    func claim(dataset name: DatasetName) throws(LeibrixError) -> ClaimedNames {
        try server.commitIntents(of: user.tenant).claim(datasets: [name], beside: tables)
    }
}

extension StatementPlan {
    static func subscribe(_ plan: SubscribePlan) -> StatementPlan {
        .running(plan.parsed) { (session, _) async throws(LeibrixError) in
            try await session.subscribe(plan)
        }
    }

    static func declareSubscription(_ plan: SubscribePlan, _ name: Identifier, isHold: Bool) -> StatementPlan {
        .running(plan.parsed) { (session, _) async throws(LeibrixError) in
            try await session.declare(plan, name, isHold: isHold)
        }
    }
}
