internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import QueryChecks
internal import SQLSyntax
internal import TableEngine

/// Finds a query's shape, and with it whether the query is accelerated and may run again in the background.
struct StatementShapes {
    let context: StatementContext

    /// To describe a query with. Its plan is made then, so a shape with the plain plan saves the planning too.
    func describing(_ parsed: ParsedQuery, with profile: ExecutionProfile) -> ExecutionProfile {
        guard profile.accelerates else { return profile }
        var own = profile
        let (engine, shape): (Engine, Shape) = (context.server.engine, shapeName(parsed, profile).shape)
        own.accelerates = engine.reruns.plan(of: shape, constants: nil) == .accelerated
        if own.accelerates, engine.isSlowerWithStoredSubqueries(shape.hashValue) { own.skipStoredSubqueries() }
        return own
    }

    /// Of a query that the router decides on, with its described facts.
    func run(_ plan: EnginePlan, _ facts: QueryFacts, _ parameters: [Value], _ profile: ExecutionProfile) -> ShapeRun {
        var constants = Hasher()
        constants.combine(explainedText(plan.parsed) ?? plan.parsed.sql)
        constants.combine(parameters)
        constants.combine(profile.rowPolicies)
        constants.combine(profile.trust)
        let name: ShapeName = shapeName(plan.parsed, profile)
        let statement = ShapedStatement(shape: name.shape, constants: constants.finalize())
        var chosen = context.server.engine.reruns.plan(of: statement.shape, constants: statement.constants)
        let canRerun = canRerun(plan, facts, profile)
        // A rollup may stand in for evicted epochs, which the plain plan would fetch from the source.
        if case .plain = chosen, !canRerun || facts.relations.contains(where: \.isPartial) { chosen = .accelerated }
        let origin = ShapeRun.Origin(
            tenant: context.user.tenant, role: context.currentUserName, fingerprint: plan.parsed.shape,
            page: context.session.identity.reader?.page, visitor: context.session.identity.reader?.visitor)
        return ShapeRun(
            statement, name: name, origin: origin, text: plan.parsed.shownText, plan: chosen,
            isObserved: canRerun && plan.tag != "EXPLAIN")
    }

    /// It has no effect, and reads only what can be read again as it was. A stream's view cannot.
    private func canRerun(_ plan: EnginePlan, _ facts: QueryFacts, _ profile: ExecutionProfile) -> Bool {
        let isPure = plan.description.isCacheable || plan.description.tableFacts != nil
        guard isPure, context.work.definitions == 0, profile.drafts == nil else { return false }
        return facts.relations.allSatisfy { relation in
            guard !relation.isDataset, let tables = context.tables else { return relation.isDataset }
            return !tables.hasWritten && tables.hasTable(schema: relation.schema, engineName: relation.name)
        }
    }

    private func shapeName(_ parsed: ParsedQuery, _ profile: ExecutionProfile) -> ShapeName {
        let explained = explainedText(parsed).flatMap { try? SQLText($0) }.map { Fingerprint($0) }
        let text = (explained ?? parsed.fingerprint).text
        var settings: String = profile.key
        // An application's customers share its shapes, or each would be checked and measured from the beginning. Other
        // restricted users must not: a shape's plan and EXPLAIN tell what it has cost over another customer's rows.
        if context.login.hasTrustedSQL, profile.trust.hasTrustedSQL {
            let unrestricted: ExecutionProfile = ExecutionProfile(
                searchPath: profile.searchPath, timeZone: profile.timeZone, dialect: profile.dialect)
            settings = unrestricted.key + (context.settings.value("disabled_rewrites") ?? "") + profile.trust.key
            for policy in profile.rowPolicies {
                settings += policy.name + ((try? SQLText(policy.condition)).map { Fingerprint($0).text } ?? "")
            }
        }
        return ShapeName(
            text: text.dropLast(text.utf8.last == UInt8(ascii: ";") ? 1 : 0), role: context.currentUserName,
            settings: settings)
    }

    /// EXPLAIN has the shape of its query.
    private func explainedText(_ parsed: ParsedQuery) -> String? {
        let query: Range<Int>
        switch parsed.statement {
        case .explain(let explain): query = explain.query
        case .explainRoute(let range): query = range
        default: return nil
        }
        return String(decoding: parsed.sql.utf8.dropFirst(query.lowerBound).prefix(query.count), as: UTF8.self)
    }
}
