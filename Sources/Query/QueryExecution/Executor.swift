package import Base
package import Caching
internal import Columnar
package import DuckDBKit

/// One connection to the engine with the plans made on it. Used by one thread at a time, by whoever checked it out.
package final class Executor: @unchecked Sendable {
    package let number: Int
    package let connection: Connection
    private let admission: AggregateAdmission?
    private let budget: SharedBudget?
    /// What `budget` was last told.
    private var reported: SharedBudget.Use = SharedBudget.Use()
    private var applied: ExecutionProfile?
    private var plans = LRUCache<PlanKey, any QueryPlan>(countMax: ExecutionLimits.plansPerExecutorMax)
    private var templates: LRUCache<PlanKey, Template> = LRUCache(countMax: ExecutionLimits.templatesPerExecutorMax)
    private var filters: LRUCache<PlanKey, CachedPlan> = LRUCache(countMax: ExecutionLimits.filtersPerExecutorMax)
    private var generics: LRUCache<PlanKey, GenericPlan.Entry> = LRUCache(countMax: ExecutionLimits.plansPerExecutorMax)
    private var hasRunGenericPlan: Bool = false

    private var macroVersion = 0
    /// When it was last given back, by the count of its pool's sweeps.
    var usedAtSweep: Int = 0

    /// Plans that may hold the memory of their last run.
    private var ran: [CachedPlan] = []

    struct PlanKey: Hashable {
        @Bytewise var sql: String
        let profile: ExecutionProfile
        let caution: Caution

        /// An estimate of an entry's memory: the syntax tree, the bound plan and the physical plan.
        func bytes(with plan: CachedPlan? = nil) -> Int {
            let own: Int = 512 + sql.utf8.count + 2 * profile.key.utf8.count
            guard let plan else { return own }
            let parts: Int = 1 + (plan.facts.map { $0.relations.count + $0.aggregates.count } ?? 0)
            return own + plan.constantBytes + parts * ExecutionLimits.planPartBytes + sql.utf8.count
                * ExecutionLimits.planBytesPerTextByte
        }

        func ofTemplate(_ sql: String) -> PlanKey { PlanKey(sql: sql, profile: profile.forTemplates, caution: caution) }
    }

    private enum Template {
        /// One statement had it.
        case seen
        case planned(CachedPlan)
        /// For as long as these hold.
        case unsuitable(Dependencies?)
    }

    package init(number: Int, connection: Connection, admission: AggregateAdmission? = nil, budget: SharedBudget? = nil)
    {
        self.budget = budget
        self.admission = admission
        self.number = number
        self.connection = connection
    }

    deinit { budget?.replace(reported, with: SharedBudget.Use()) }

    package var profile: ExecutionProfile? { applied }

    /// Brings the connection to a session's settings.
    package func apply(_ profile: ExecutionProfile) throws(LeibrixError) {
        connection.acceptStale(since: profile.oldestAccepted)
        guard applied != profile else { return }
        if !profile.searchPath.isEmpty, applied?.searchPath.hasSameBytes(as: profile.searchPath) != true {
            try connection.execute("SET search_path = \(Value.string(profile.searchPath).duckDBLiteral)")
        }
        if applied?.timeZone != profile.timeZone {
            try connection.execute("SET TimeZone = \(Value.string(profile.timeZone).duckDBLiteral)")
        }
        if applied?.scanRowsMax != profile.scanRowsMax {
            try connection.execute(
                profile.scanRowsMax.map { "SET VARIABLE lbx_scan_rows_max = \($0)::BIGINT" }
                    ?? "RESET VARIABLE lbx_scan_rows_max")
        }
        if (applied?.isReference ?? false) != profile.isReference {
            try connection.execute("SET VARIABLE lbx_reference_mode = \(profile.isReference)")
        }
        connection.setDialect(profile.dialect, profile.dayOrder)
        connection.setLikeness(profile.likeness)
        connection.setDrafts(profile.drafts)
        connection.setRowPolicies(profile.rowPolicies, trust: profile.trust)
        if let admission { connection.setAdmission(profile.accelerates ? admission : nil) }
        if var options = admission?.options, profile.tracesRewrites || !profile.disabledRewrites.isEmpty {
            (options.disabledRules, options.traces) = (profile.disabledRewrites, profile.tracesRewrites)
            connection.setPlannerOptions(options)
        }
        applied = profile
    }

    /// The plan for a text under the profile that is applied, made if need be. `isHit` tells whether it was there. A plan that was
    /// there runs over relations as they are, but says of its columns what was so when it was made: who describes asks for it anew.
    /// With `parameters` it may be put together from parts that other statements have left.
    package func plan(
        _ sql: String, _ caution: Caution = Caution(), isAnew: Bool = false, parameters: QueryParameters? = nil
    ) throws(LeibrixError) -> (plan: any QueryPlan, isHit: Bool) {
        followFunctions()
        // The plan that is made now stays until the next, since a description is followed by its execution.
        if budget?.isExceeded == true { trimPlans() }
        defer { report() }
        let key = PlanKey(
            sql: sql, profile: applied ?? ExecutionProfile(searchPath: "", timeZone: ""), caution: caution)
        let known = isAnew ? nil : plans.value(for: key).flatMap { Self.holds($0) ? $0 : nil }
        // A whole plan that would be bound again for each execution is worth replacing too.
        let whole = known as? CachedPlan
        if let parameters, caution == Caution(), known == nil || whole.map(Self.isWorthSplitting) == true {
            whole?.isUnsplittable = true
            let began = CPUClock.threadNanos()
            if let plan = split(key, parameters, isKnown: whole != nil) {
                plan.planningNanos = CPUClock.threadNanos() - began
                plans.insert(plan, for: key, cost: key.bytes(with: plan.prepared))
                note(plan.prepared)
                return (plan, known != nil)
            }
        }
        if let known {
            budget?.countHit()
            note(known.prepared)
            return (known, true)
        }
        let began = CPUClock.threadNanos()
        let (plan, isKept) = try prepare(sql, caution, as: .whole)
        plan.planningNanos = CPUClock.threadNanos() - began
        if isKept { plans.insert(plan, for: key, cost: key.bytes(with: plan)) }
        if isKept, parameters != nil, Self.hasOneAggregate(plan), let parts = StatementParts(sql),
            case let shape = key.ofTemplate(parts.template.sql)
        {
            switch templates.value(for: shape) {
            case nil: templates.insert(.seen, for: shape, cost: shape.bytes())
            case .planned(let template) where template.isSlow: plan.slowTemplate = template
            default: break
            }
        }
        note(plan)
        return (plan, false)
    }

    private func followFunctions() {
        guard case let version = connection.macroVersion, version != macroVersion else { return }
        forgetPlans()
        macroVersion = version
    }

    /// After a run with a plan for its values.
    func noteCustomRun(_ sql: String, _ profile: ExecutionProfile, nanos: Int) {
        guard sql.utf8.count <= ExecutionLimits.planTextBytesMax else { return }
        let key: PlanKey = PlanKey(sql: sql, profile: profile, caution: Caution())
        let known: GenericPlan.Entry? = generics.value(for: key)
        let entry: GenericPlan.Entry = known ?? GenericPlan.Entry()
        entry.trial.ranCustom(nanos: nanos)
        if known == nil { generics.insert(entry, for: key, cost: key.bytes()) }
    }

    /// nil unless its generic plan is to be tried now. That is made if need be, and the profile is applied.
    func dueGenericEntry(_ sql: String, _ profile: ExecutionProfile, _ parameters: QueryParameters)
        throws(LeibrixError) -> GenericPlan.Entry?
    {
        guard generics.count > 0 else { return nil }
        followFunctions()
        let key: PlanKey = PlanKey(sql: sql, profile: profile, caution: Caution())
        guard let entry = generics.value(for: key), entry.trial.isDue else { return nil }
        try apply(profile)
        if entry.plan?.facts?.dependencies.hold != true {
            entry.plan = nil
            if let (made, isKept) = try? prepare(sql, Caution(), as: .whole), isKept, !made.callsSession {
                entry.plan = GenericPlan(made, parameters, on: connection)
            }
            generics.insert(entry, for: key, cost: key.bytes(with: entry.plan?.prepared))
            report()
        }
        guard let plan = entry.plan else {
            entry.trial.foundUnsuitable()
            return nil
        }
        note(plan.prepared)
        hasRunGenericPlan = true
        return entry
    }

    /// A text is translated for the datasets that it reads, so their change needs more than another bind.
    private static func holds(_ plan: any QueryPlan) -> Bool {
        plan.facts.map { !$0.readsDatasets && plan is CachedPlan || $0.dependencies.hold } ?? true
    }

    private static func hasOneAggregate(_ plan: CachedPlan) -> Bool {
        plan.facts.map { ($0.aggregates.count == 1 || $0.hasTemplates) && !$0.readsStoredSubquery } ?? false
    }

    private static func isWorthSplitting(_ plan: CachedPlan) -> Bool {
        !plan.isUnsplittable && plan.holdsValues && hasOneAggregate(plan)
    }

    private func prepare(_ sql: String, _ caution: Caution, as part: PlanPart) throws(LeibrixError) -> (
        plan: CachedPlan, isKept: Bool
    ) {
        _ = (connection.takePlanConstants(), connection.takeCalls())
        var names = AskedNames()
        var facts: QueryFacts?
        let plan = try connection.namesAsked(into: &names) { () throws(LeibrixError) in
            try connection.noteFacts(in: &facts) { () throws(LeibrixError) in
                try connection.binding(part) { () throws(LeibrixError) in
                    CachedPlan(try connection.prepare(sql, caution), part: part)
                }
            }
        }
        (plan.named, plan.facts) = (names, facts)
        plan.callsSession = connection.takeCalls()
        plan.constantBytes = connection.takePlanConstants()
        // Long texts are made by programs, with other constants each time; large constants that were computed would stay in the plan.
        let isKept =
            plan.constantBytes <= ExecutionLimits.planConstantBytesMax
            && sql.utf8.count <= ExecutionLimits.planTextBytesMax
        return (plan, isKept)
    }

    /// A template is planned when a second statement has it, so that a query which comes once pays for one bind.
    private func split(_ key: PlanKey, _ parameters: QueryParameters, isKnown: Bool) -> SplitPlan? {
        guard isKnown || templates.count > 0, key.sql.utf8.count <= ExecutionLimits.planTextBytesMax,
            let parts = StatementParts(key.sql), case let shape = key.ofTemplate(parts.template.sql)
        else { return nil }
        let template: CachedPlan
        switch templates.value(for: shape) {
        case .planned(let plan) where plan.facts?.dependencies.hold == true:
            guard !plan.isSlow else { return nil }
            template = plan
        case .unsuitable(let dependencies) where dependencies?.hold ?? true: return nil
        case nil where !isKnown: return nil
        default:
            let made = try? prepare(parts.template.sql, Caution(), as: .template)
            // With parameters, that shows only once it is bound to their values.
            let mayBeReusable = made.map { $0.plan.hasParameters || $0.plan.facts?.isReusable == true } ?? false
            guard let (plan, isKept) = made, isKept, !plan.callsSession, mayBeReusable else {
                templates.insert(.unsuitable(made?.plan.facts?.dependencies), for: shape, cost: shape.bytes())
                return nil
            }
            templates.insert(.planned(plan), for: shape, cost: shape.bytes(with: plan))
            template = plan
        }
        let filterKey = PlanKey(sql: parts.filter.sql, profile: key.profile, caution: key.caution)
        var filter = filters.value(for: filterKey)
        if filter?.facts?.dependencies.hold != true {
            guard let (plan, isKept) = try? prepare(parts.filter.sql, Caution(), as: .filter), isKept,
                !plan.callsSession
            else { return nil }
            filters.insert(plan, for: filterKey, cost: filterKey.bytes(with: plan))
            filter = plan
        }
        let plan = filter.flatMap { SplitPlan(parts, template: template, filter: $0, parameters, on: connection) }
        if template.facts?.isReusable != true {
            templates.insert(.unsuitable(template.facts?.dependencies), for: shape, cost: shape.bytes())
        }
        return plan
    }

    /// The facts of the query of CREATE ROLLUP.
    package func declarationFacts(_ sql: String) throws(LeibrixError) -> QueryFacts? {
        connection.setAdmission(.declaration)
        defer { connection.setAdmission(applied?.accelerates == true ? admission : nil) }
        var facts: QueryFacts?
        try connection.noteFacts(in: &facts) { () throws(LeibrixError) in _ = try connection.prepare(sql) }
        return facts
    }

    package func forgetPlans() {
        plans.removeAll()
        templates.removeAll()
        filters.removeAll()
        generics.removeAll()
        report()
    }

    /// Evicts the least recently used entries of its largest cache until it is within its share of the budget.
    func trimPlans() {
        guard let bytesMax = budget?.allowance(beside: reported) else { return }
        while planBytes > bytesMax {
            switch max(plans.cost, templates.cost, filters.cost, generics.cost) {
            case generics.cost: generics.evict(toCost: generics.cost - 1)
            case plans.cost: plans.evict(toCost: plans.cost - 1)
            case filters.cost: filters.evict(toCost: filters.cost - 1)
            default: templates.evict(toCost: templates.cost - 1)
            }
        }
        report()
    }

    private var planBytes: Int { plans.cost + templates.cost + filters.cost + generics.cost }

    private func report() {
        let use: SharedBudget.Use = SharedBudget.Use(
            bytes: planBytes, entries: plans.count + templates.count + filters.count + generics.count)
        if use != reported { budget?.replace(exchange(&reported, with: use), with: use) }
    }

    private func note(_ plan: CachedPlan) { if ran.last !== plan { ran.append(plan) } }

    /// Ends the connection's query, and gives back the memory of what ran.
    package func settle() {
        connection.endQuery()
        for plan in ran { plan.settle() }
        if exchange(&hasRunGenericPlan, with: false) { connection.endGenericRun() }
        connection.releaseStoredRows()
        ran.removeAll(keepingCapacity: true)
    }
}
