// Statements that were seen before. A text as it was sent is looked up first, and then the text with parameters in the
// place of its values (ADR 0052). That serves only if it has the columns of the text as it was sent.
internal import Base
package import Columnar
internal import DuckDBKit
internal import SQLSyntax

struct KnownStatements {
    /// A statement looked up: what is known, or what to keep it under.
    struct Lookup {
        var known: PreparedStatement?
        let key: StatementCache.Key
        let versions: StatementCache.Versions
        var sharedKey: StatementCache.Key?
        /// nil if there is no point in planning a text with parameters.
        var shape: TextShape?
        var history: ShapeHistory?
        var widths: TextShape.Widths?
    }

    let session: SQLSession

    private var server: SQLServer { session.server }
    private var derived: DerivedSettings { session.derived }

    /// nil in a failed block, and where the transaction's own definitions decide.
    func lookUp(_ statement: StatementText, _ types: [DataType?]) -> Lookup? {
        guard !session.transaction.isFailed, session.work.definitions == 0,
            statement.sql.utf8.count <= SessionLimits.parsedBytesMax
        else { return nil }
        let key = StatementCache.Key(.prepared, statement.sql, derived.profile, clientTypes: types)
        var lookup = Lookup(key: key, versions: .init(relations: server.relationVersion, tables: session.planVersion))
        if case (.statement(var known), let isCurrent)? = server.statements.find(key, at: lookup.versions) {
            if !isCurrent {
                known = known.made(of: PlanSource(sql: statement.sql, clientTypes: types, basis: derived.basis))
                keep(text: known, lookup)
            }
            server.counters.knownTexts.add()
            lookup.known = known.renewed(statement)
            return lookup
        }
        lookup.sharedKey = withoutPolicyValues(key)
        if let shared = lookup.sharedKey,
            case .statement(let known)? = server.statements.find(shared, at: lookup.versions)?.value
        {
            server.counters.knownTexts.add()
            let source = PlanSource(sql: statement.sql, clientTypes: types, basis: derived.basis)
            lookup.known = known.made(of: source).renewed(statement)
            return lookup
        }
        lookup.shape = shape(of: statement)
        findLifted(statement, &lookup)
        return lookup
    }

    /// A query for the engine gets its policies only as it runs, so the sessions of all customers share it.
    private func withoutPolicyValues(_ key: StatementCache.Key) -> StatementCache.Key? {
        derived.policySlots?.applied(to: derived.profile).map {
            .init(key.phase, key.sql, $0, clientTypes: key.clientTypes)
        }
    }

    private func shape(of statement: StatementText) -> TextShape? {
        guard let split = session.recentQuery?.split,
            let place = split.statements.firstIndex(where: { $0.offset == statement.offset && $0.sql == statement.sql })
        else { return (try? SQLText(statement.sql)).flatMap { TextShape($0, tokens: 0..<$0.tokens.count - 1) } }
        return TextShape(split.text, tokens: split.tokens[place])
    }

    private func findLifted(_ statement: StatementText, _ lookup: inout Lookup) {
        guard let shape = lookup.shape else { return }
        // A point plan is found without writing its text.
        if case .statement(let inner)? = server.statements.find(.point(of: shape, lookup.key), at: lookup.versions)?
            .value
        {
            lookup.known = lifted(statement, lookup, inner, shape.literals, [], isForIndex: true)
            lookup.shape = nil
            return
        }
        guard
            case .history(let history)? = server.statements.find(.history(of: shape, lookup.key), at: lookup.versions)?
                .value
        else { return }
        (lookup.history, lookup.widths) = (history, history.widths(for: shape))
        guard let widths = lookup.widths else { return }
        let (text, key) = liftedText(shape, widths, history, lookup)
        guard let found = server.statements.find(key, at: lookup.versions)?.value else { return }
        if case .statement(let inner) = found {
            let literals = text.sources.lazy.map(\.literal)
            lookup.known = lifted(statement, lookup, inner, literals, widths, isForIndex: history.isForIndex)
            history.noteUse()
        }
        lookup.shape = nil
    }

    private func liftedText(
        _ shape: TextShape, _ widths: TextShape.Widths, _ history: ShapeHistory, _ lookup: Lookup
    )
        -> (TextShape.Parameterized, StatementCache.Key)
    {
        let text: TextShape.Parameterized = shape.parameterized(widths, castsDecimals: !history.isForIndex)
        var key: StatementCache.Key = lookup.key
        (key.phase, key.sql, key.clientTypes) = (.lifted, text.sql, shape.types(of: text, given: key.clientTypes))
        guard history.isForIndex else { return (text, withoutPolicyValues(key) ?? key) }
        key.numbers = text.sources.map(\.literal.sizeClass)
        return (text, key)
    }

    private func lifted(
        _ statement: StatementText, _ lookup: Lookup, _ inner: PreparedStatement,
        _ literals: some Sequence<TextShape.Literal>, _ widths: TextShape.Widths, isForIndex: Bool
    ) -> PreparedStatement? {
        guard let plan = inner.sessionPlan,
            let own = LiftedStatement(
                statement.sql, literals, as: inner.parameterTypes, widths, isForIndex: isForIndex, zone: zone(for: plan)
            ),
            let types = own.clientTypes(planned: inner.parameterTypes, given: lookup.key.clientTypes)
        else { return nil }
        server.counters.knownShapes.add()
        let source = PlanSource(sql: statement.sql, clientTypes: lookup.key.clientTypes, basis: derived.basis)
        return PreparedStatement(
            text: statement, parameterTypes: types, outcome: inner.outcome,
            object: SessionPlan(.lifted(plan, own), source),
            declaredParameters: [:])
    }

    private func zone(for plan: StatementPlan) -> LiftedStatement.Zone {
        plan.hasDuckDBDialect && !derived.isUTC ? nil : derived.profile.timeZone
    }

    /// Keeps what was planned, and plans its text with parameters too once its shape has come back.
    func keep(_ prepared: PreparedStatement, _ lookup: Lookup) async {
        guard session.work.definitions == 0, session.planVersion == lookup.versions.tables,
            let plan = prepared.sessionPlan,
            plan.isForAll
        else { return }
        // The shape of a statement by key is worth keeping, and its constants are not.
        let isKeptByShape: Bool = if case .family(let own) = plan { own.reuse == .byShape } else { false }
        let shape: TextShape? = mayLift(prepared, plan) ? lookup.shape : nil
        if !isKeptByShape, shape == nil || !plan.isForIndex || lookup.history != nil { keep(text: prepared, lookup) }
        guard let shape else { return }
        guard let history = lookup.history, history.isForIndex == plan.isForIndex else {
            let history = ShapeHistory(shape, isForIndex: plan.isForIndex, liftsOperands: !plan.hasDuckDBDialect)
            return server.statements.keep(.history(history), for: .history(of: shape, lookup.key), at: lookup.versions)
        }
        guard let widths = lookup.widths, history.isForIndex || history.wantsPlan() else { return }
        var (text, key): (TextShape.Parameterized, StatementCache.Key) = liftedText(shape, widths, history, lookup)
        guard let inner = await planLifted(text.sql, key.clientTypes, like: prepared, plan) else {
            return server.statements.keep(.unliftable, for: key, at: lookup.versions)
        }
        let misfits: [Int] = shape.misfits(of: text, inner.parameterTypes, zone: zone(for: plan))
        guard misfits.isEmpty || history.isForIndex else { return history.fix(misfits) }
        if history.isForIndex, text.sources.count == shape.slots.count,
            !shape.slots.contains(where: { $0.isList || $0.isKey })
        {
            key = .point(of: shape, lookup.key)
        }
        server.statements.keep(.statement(inner), for: key, at: lookup.versions, plan: inner.enginePlan)
    }

    private func mayLift(_ prepared: PreparedStatement, _ plan: StatementPlan) -> Bool {
        guard let query = prepared.enginePlan else { return plan.isForIndex && prepared.parameterTypes.isEmpty }
        // Without acceleration a statement is the reference for the others.
        return derived.profile.accelerates && !query.description.relations.isEmpty && !query.description.mayHaveEffects
            && prepared.declaredParameters.isEmpty
    }

    private func keep(text prepared: PreparedStatement, _ lookup: Lookup) {
        let key: StatementCache.Key? = prepared.enginePlan == nil ? nil : lookup.sharedKey
        server.statements.keep(
            .statement(prepared), for: key ?? lookup.key, at: lookup.versions, plan: prepared.enginePlan)
    }

    private func planLifted(
        _ sql: String, _ types: [DataType?], like prepared: PreparedStatement, _ plan: StatementPlan
    )
        async -> PreparedStatement?
    {
        guard var parsed = try? ParsedQuery(sql) else { return nil }
        if let query = prepared.enginePlan { parsed = ParsedQuery(parsed, standingFor: query.parsed) }
        guard let inner = try? await session.plan(parsed, StatementText(sql: sql), types), inner.gives(prepared.outcome)
        else { return nil }
        if plan.isForIndex { return if case .point? = inner.sessionPlan { inner } else { nil } }
        // Without the facts of its description a query has no result cache, and is not checked.
        guard let own = inner.enginePlan?.description, let given = prepared.enginePlan?.description,
            (own.datasetFacts ?? own.tableFacts) != nil || (given.datasetFacts ?? given.tableFacts) == nil
        else { return nil }
        return inner.sessionPlan?.isForAll == true ? inner : nil
    }
}

extension StatementContext {
    /// nil unless a text with parameters would serve this one.
    package func liftedPlan(of sql: String, _ types: [DataType?]) -> StatementPlan? {
        let plan: StatementPlan? = KnownStatements(session: session).lookUp(StatementText(sql: sql), types)?.known?
            .sessionPlan
        return if case .lifted? = plan { plan } else { nil }
    }
}

extension StatementPlan {
    /// Whether an index answers it, or may answer its shape.
    fileprivate var isForIndex: Bool {
        switch self {
        case .point: true
        case .family(let plan): plan.reuse == .byShape
        default: false
        }
    }

    fileprivate var hasDuckDBDialect: Bool {
        if case .engine(let plan) = self { plan.parsed.analysis == nil } else { false }
    }

    /// Whether any session may run it.
    var isForAll: Bool {
        switch self {
        case .point: true
        case .family(let plan): plan.reuse != .session
        case .lifted(let plan, _): plan.isForAll
        case .engine(let plan):
            if case .query = plan.parsed.statement { plan.isPlain && plan.sourceNames.isEmpty } else { false }
        default: false
        }
    }
}

extension PreparedStatement {
    fileprivate var enginePlan: EnginePlan? { if case .engine(let plan)? = sessionPlan { plan } else { nil } }

    fileprivate func renewed(_ text: StatementText) -> PreparedStatement {
        text.offset == self.text.offset ? self : renamed(text)
    }

    fileprivate func gives(_ other: Outcome) -> Bool {
        switch (outcome, other) {
        case (.command, .command): true
        case (.rows(let columns), .rows(let others)): columns == others
        default: false
        }
    }
}
