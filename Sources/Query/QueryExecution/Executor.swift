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
    var kept: KeptPlans
    /// Of the plan that `plan` has last returned, until the executor is settled. nil if that plan is not kept.
    private var lastEntry: KeptPlans.Entry?
    /// Until the executor is settled.
    var lastGenericPlan: GenericPlan?
    /// The CPU time of making a generic plan beside the running statement.
    var genericNanos: Int = 0

    /// Its statement has broken an invariant, so what that has used must be dropped.
    var hasBrokenInvariant: Bool = false

    private var macroVersion = 0
    /// When it was last given back, by the count of its pool's sweeps.
    var usedAtSweep: Int = 0

    /// Plans that may hold the memory of their last run.
    private var ran: [CachedPlan] = []
    /// For one statement. DuckDB's usual workers would run its tasks at the priority of everybody else's.
    var givesWay: Bool = false { didSet { if givesWay != oldValue { connection.giveWay(givesWay) } } }

    package init(
        number: Int, connection: Connection, admission: AggregateAdmission? = nil, budget: SharedBudget? = nil,
        plansMax: Int = ExecutionLimits.plansPerExecutorMax
    ) {
        kept = KeptPlans(countMax: plansMax)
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
        _ sql: String, _ replan: ReplanOptions = ReplanOptions(), isAnew: Bool = false,
        parameters: QueryParameters? = nil
    ) throws(LeibrixError) -> (plan: any QueryPlan, isHit: Bool) {
        followFunctions()
        // The plan that is made now stays until the next, since a description is followed by its execution.
        if budget?.isExceeded == true { trimPlans() }
        defer { report() }
        let key: KeptPlans.Key = KeptPlans.Key(
            sql: sql, profile: applied ?? ExecutionProfile(searchPath: "", timeZone: ""), replan: replan)
        lastEntry = kept.entry(for: key)
        let known: (any QueryPlan)? = isAnew ? nil : lastEntry?.plan
        // A whole plan that would be bound again for each execution is worth replacing too.
        let whole = known as? CachedPlan
        if let parameters, replan == ReplanOptions(), known == nil || whole.map(isWorthSplitting) == true {
            whole?.isUnsplittable = true
            let began = CPUClock.threadNanos()
            if let plan = split(key, parameters, isKnown: whole != nil) {
                plan.planningNanos = CPUClock.threadNanos() - began
                lastEntry = kept.update(key) { $0.plan = plan }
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
        let (plan, isKept) = try prepare(key)
        plan.planningNanos = CPUClock.threadNanos() - began
        lastEntry = isKept ? kept.update(key) { $0.plan = plan } : nil
        if isKept, parameters != nil, Self.hasOneAggregate(plan), let parts = StatementParts(sql) {
            let templateKey: KeptPlans.Key = key.ofPart(.template, parts.template.sql)
            if let template = kept.entry(for: templateKey) {
                plan.slowTemplate = template.plan?.prepared.isSlow == true ? template.plan?.prepared : nil
            } else {
                kept.update(templateKey) { _ in }
            }
        }
        note(plan)
        return (plan, false)
    }

    /// Why no earlier statement's plan could be what `plan` has last returned. From now on that one counts as such.
    func takeMiss() -> PlanMiss? {
        guard let lastEntry else { return .tooLarge }
        return lastEntry.miss.take()
    }

    func followFunctions() {
        guard case let version = connection.macroVersion, version != macroVersion else { return }
        forgetPlans()
        macroVersion = version
    }

    private static func hasOneAggregate(_ plan: CachedPlan) -> Bool {
        plan.facts.map { ($0.aggregates.count == 1 || $0.hasTemplates) && !$0.readsStoredSubquery } ?? false
    }

    private func isWorthSplitting(_ plan: CachedPlan) -> Bool {
        // One that was just described at this moment runs as it is, and its text may never come again.
        let isReady: Bool = !plan.hasParameters && plan.boundMomentMicros == connection.momentMicros
        return !plan.isUnsplittable && plan.holdsValues && !isReady && Self.hasOneAggregate(plan)
    }

    func prepare(_ key: KeptPlans.Key) throws(LeibrixError) -> (plan: CachedPlan, isKept: Bool) {
        _ = (connection.takePlanConstants(), connection.takeCalls())
        let keepsMoment: Bool = admission != nil && key.profile.accelerates && key.replan == ReplanOptions()
        let plan = try CachedPlan.prepare(key.sql, key.replan, as: key.part, keepsMoment: keepsMoment, on: connection)
        plan.callsSession = connection.takeCalls()
        plan.constantBytes = connection.takePlanConstants()
        // Long texts are made by programs, with other constants each time; large constants that were computed would stay in the plan.
        let isKept =
            plan.constantBytes <= ExecutionLimits.planConstantBytesMax
            && key.sql.utf8.count <= ExecutionLimits.planTextBytesMax
        return (plan, isKept)
    }

    private func split(_ key: KeptPlans.Key, _ parameters: QueryParameters, isKnown: Bool) -> SplitPlan? {
        guard isKnown || kept.hasTemplates, key.sql.utf8.count <= ExecutionLimits.planTextBytesMax,
            let parts = StatementParts(key.sql), case let templateKey = key.ofPart(.template, parts.template.sql),
            let template = template(templateKey, isKnown: isKnown),
            let filter = filter(key.ofPart(.filter, parts.filter.sql))
        else { return nil }
        let plan: SplitPlan? = SplitPlan(parts, template: template, filter: filter, parameters, on: connection)
        if template.facts?.isReusable != true { refuseTemplate(templateKey, template) }
        return plan
    }

    /// A template is planned when a second statement has it, so that a query which comes once pays for one bind.
    private func template(_ key: KeptPlans.Key, isKnown: Bool) -> CachedPlan? {
        let entry: KeptPlans.Entry? = kept.entry(for: key)
        if let plan = entry?.plan?.prepared { return plan.isSlow ? nil : plan }
        guard isKnown || entry != nil, entry?.unsuitable == nil else { return nil }
        let made: (plan: CachedPlan, isKept: Bool)? = try? prepare(key)
        // With parameters, that shows only once it is bound to their values.
        let mayBeReusable: Bool = made.map { $0.plan.hasParameters || $0.plan.facts?.isReusable == true } ?? false
        guard let (plan, isKept) = made, isKept, !plan.callsSession, mayBeReusable else {
            refuseTemplate(key, made?.plan)
            return nil
        }
        kept.update(key) { $0.plan = plan }
        return plan
    }

    private func refuseTemplate(_ key: KeptPlans.Key, _ plan: CachedPlan?) {
        kept.update(key) { ($0.plan, $0.unsuitable) = (nil, .init(dependencies: plan?.facts?.dependencies)) }
    }

    private func filter(_ key: KeptPlans.Key) -> CachedPlan? {
        if let plan = kept.entry(for: key)?.plan { return plan.prepared }
        guard let (plan, isKept) = try? prepare(key), isKept, !plan.callsSession else { return nil }
        kept.update(key) { $0.plan = plan }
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
        kept.removeAll()
        report()
    }

    /// Evicts the least recently used entries until it is within its share of the budget.
    func trimPlans() {
        guard let bytesMax = budget?.allowance(beside: reported) else { return }
        kept.evict(toBytes: bytesMax)
        report()
    }

    func report() {
        let use: SharedBudget.Use = kept.use
        if use != reported { budget?.replace(exchange(&reported, with: use), with: use) }
    }

    func note(_ plan: CachedPlan) { if ran.last !== plan { ran.append(plan) } }

    /// Ends the connection's query, and gives back the memory of what ran.
    package func settle() {
        connection.endQuery()
        for plan in ran { plan.settle() }
        if lastGenericPlan.take() != nil { connection.endGenericRun() }
        connection.releaseStoredRows()
        ran.removeAll(keepingCapacity: true)
        (lastEntry, genericNanos) = (nil, 0)
    }
}
