internal import Analyzer
package import Base
internal import Catalog
package import Columnar
internal import Platform
package import SQLSyntax
internal import TableEngine

/// Makes plans for the engine out of queries, and of the parts of other statements that are queries.
package struct QueryPlanner: StatementWork {
    let context: StatementContext
    private var scope = RowScope.reader

    package init(context: StatementContext) { self.context = context }

    /// A planner whose plans see these rows of tables with policies.
    package func reading(_ scope: RowScope) -> QueryPlanner {
        var planner = self
        planner.scope = scope
        return planner
    }

    /// Describes a query, or a part of a statement that is one. One hop, unless it was described before.
    package func enginePlan(
        _ parsed: ParsedQuery, _ types: [DataType?], range: Range<Int>? = nil, composed: RewrittenSQL? = nil,
        prefix: String = "",
        suffix: String = "", tag: String
    ) async throws(LeibrixError) -> EnginePlan {
        guard composed == nil else {
            return try await described(
                parsed, types, composed: composed, prefix: prefix, suffix: suffix, tag: tag, isClients: false)
        }
        return try await analyzing(parsed, range, types) { (parsed) async throws(LeibrixError) in
            let plan = try await described(
                parsed, types, range: range, prefix: prefix, suffix: suffix, tag: tag, isClients: prefix.isEmpty)
            guard prefix.isEmpty, plan.sourceNames.isEmpty, let named = NamedNumbers(plan.description.columns) else {
                return plan
            }
            return try await described(
                parsed, types, range: NamedNumbers.body(parsed.text, range), prefix: named.prefix, suffix: named.suffix,
                tag: tag, isClients: true)
        }
    }

    /// A query in DuckDB's dialect is left to DuckDB's grammar.
    private func engineText(_ parsed: ParsedQuery, _ range: Range<Int>?) throws(LeibrixError) -> RewrittenSQL {
        let (text, database) = (parsed.text, context.server.configuration.database)
        let isDuckDB = parsed.analysis == nil && !text.notes.needsTree && mayBeDuckDB(text)
        return try isDuckDB ? text.rewritten(range, database: database) : text.forEngine(range, database: database)
    }

    /// `isClients` where the columns are those of the client's query.
    func described(
        _ parsed: ParsedQuery, _ types: [DataType?], range: Range<Int>? = nil, composed: RewrittenSQL? = nil,
        prefix: String, suffix: String, tag: String, isClients: Bool
    ) async throws(LeibrixError) -> EnginePlan {
        let rewritten = if let composed { composed } else { try engineText(parsed, range) }
        let session = context.describing()
        let names: Set<String> = context.datasetDirectory.names
        let describer = Describer(
            rewritten: rewritten, parsed: parsed, prefix: prefix, suffix: suffix, clientTypes: types,
            wantedTypes: parsed.analysis?.wantedTypes ?? [:], session: session,
            volatileNames: volatileNames, datasetNames: names, tableNames: context.names.tableNames,
            output: isClients ? outputQuestion(parsed, range) : nil)
        let profile = context.profile(for: scope)
        let versions: StatementCache.Versions = versions
        var key: StatementCache.Key = StatementCache.Key(
            .described, prefix + rewritten.assemble(session: session).sql + suffix, profile, clientTypes: types)
        (key.numbers, key.wantedTypes) = (rewritten.parameters, describer.wantedTypes)
        var description: Description
        // A transaction that has changed definitions is described with them, for itself.
        let token = context.work.definitions == 0 ? 0 : try context.tableTransaction().scanToken
        if case .description(let known)? = context.server.statements.find(key, at: versions)?.value {
            description = known
        } else {
            do throws(LeibrixError) {
                description = try await engineDescription(describer, profile, token)
            } catch {
                var refusal: LeibrixError?
                do throws(LeibrixError) {
                    // The session's own worker may have the dataset that a replica lacks.
                    if !context.isAtReplica,
                        var source = try await SourceRoute(context).sourceDescription(describer, error)
                    {
                        if isClients, let analysis = parsed.analysis { source.description.output = analysis.columns }
                        return EnginePlan(
                            parsed: parsed, rewritten: rewritten, prefix: prefix, suffix: suffix,
                            description: source.description, tag: tag, sourceNames: source.names, scope: scope)
                    }
                } catch {
                    guard error.code == .notReady else { throw error }
                    refusal = error
                }
                if try await context.awaitArrival(after: error) {
                    return try await described(
                        parsed, types, range: range, composed: composed, prefix: prefix, suffix: suffix, tag: tag,
                        isClients: isClients)
                }
                // A dataset may have become READY since the engine looked for it, so that its source is not asked.
                guard error.code == .undefinedRelation, context.server.relationVersion != versions.relations else {
                    throw refusal ?? explained(error)
                }
                do throws(LeibrixError) {
                    description = try await engineDescription(describer, profile, token)
                } catch { throw refusal ?? explained(error) }
            }
            if context.work.definitions == 0 {
                context.server.statements.keep(.description(description), for: key, at: versions)
            }
        }
        if context.derived.hasVolatilePolicy { (description.isCacheable, description.tableFacts) = (false, nil) }
        if isClients, let analysis = parsed.analysis { description.output = analysis.columns }
        return EnginePlan(
            parsed: parsed, rewritten: rewritten, prefix: prefix, suffix: suffix, description: description, tag: tag,
            types: context.tableCatalog.types,
            scope: scope)
    }

    private func engineDescription(_ describer: Describer, _ profile: ExecutionProfile, _ token: UInt64)
        async throws(LeibrixError) -> Description
    {
        var profile = profile
        profile.oldestAccepted = context.session.staleness(of: describer.parsed, nil)?.oldest
        let chosen = StatementShapes(context: context).describing(describer.parsed, with: profile)
        // The engine may compute now() when it plans, and its plan serves a run at the same moment. In PostgreSQL's
        // protocol a transaction begins with parsing; in others a statement may run long after it was prepared.
        let hasBegun: Bool = context.transaction.isBlock || context.session.door == "postgres" && !context.isAtReplica
        let moment = hasBegun ? context.moment() : 0
        let lane: Admission.Lane = context.lane(isMonitoring: MonitoringQuery.mayBe(describer.parsed.text))
        return try await context.session.showingPlanning(of: describer.parsed) { () async throws(LeibrixError) in
            try await context.session.tracked(lane: lane) { (control) async throws(LeibrixError) in
                try await context.server.engine.withExecutor(
                    chosen, scanToken: token, momentMicros: moment, session: context.sessionNumber, control
                ) { (executor) throws(LeibrixError) in try describer.describe(executor) }
            }
        }
    }

    /// Functions that may answer otherwise each time: the engine's, and all whose statements the session runs.
    private var volatileNames: Set<String> {
        let own = context.tableCatalog.functions.filter(\.runsStatements)
        return own.isEmpty
            ? context.server.volatileNames : context.server.volatileNames.union(own.map { $0.name.lowercased() })
    }
}
