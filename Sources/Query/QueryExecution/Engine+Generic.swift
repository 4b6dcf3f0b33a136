// Runs a statement's generic plans, and makes them beside its runs with plans for their values (ADR 0052).
internal import Base
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import QueryRouter

extension Engine {
    /// nil if the statement must be planned for its values. The inner result is nil if the router has a cached one.
    func runGenericPlan(
        _ request: EngineRequest, _ profile: GenericProfile, _ executor: Executor, _ control: StatementControl
    ) throws(LeibrixError) -> QueryResult?? {
        guard let variants = executor.variants(of: request.text.sql, profile), !variants.plans.isEmpty,
            !request.namesMoment
        else { return nil }
        try executor.apply(profile.profile)
        for plan in variants.plans where plan.isSmall || request.profile.accelerates {
            guard plan.fits(request.parameters), plan.takeTurn() else { continue }
            plan.policyValues = profile.policyValues
            executor.note(plan.prepared)
            executor.lastGenericPlan = plan
            let began: Int = CPUClock.threadNanos()
            do throws(LeibrixError) {
                var result: QueryResult? = try run(plan, request, executor)
                if let expected = request.expected { try Self.check(expected, result?.columns ?? expected) }
                executor.connection.liftGenericRowLimit()
                let nanos: Int = profile.choosesByCost ? request.spentNanos(since: began, on: executor.connection) : 0
                variants.noteRun(of: plan, nanos: nanos)
                return .some(result.take())
            } catch {
                guard error.code != .brokenInvariant else { throw error }
                variants.noteRun(of: plan, nanos: nil)
                executor.settle()
                executor.connection.revive()
                try control.check()
            }
        }
        return nil
    }
}

extension EngineRequest {
    /// A cast would read the clock for such a parameter, which a plan with a slot in its place cannot know.
    var namesMoment: Bool {
        parameters.values.contains { if case .string(let text) = $0.value { text.momentWord != nil } else { false } }
    }

    /// The CPU time of this thread since then, or that of planning and of all threads' tasks.
    func spentNanos(since began: Int, on connection: Connection) -> Int {
        max(CPUClock.threadNanos() - began, observed?.spentNanos(on: connection) ?? 0)
    }
}

extension Executor {
    func variants(of sql: String, _ generic: GenericProfile) -> PlanVariants? {
        followFunctions()
        guard kept.hasVariants, sql.utf8.count <= ExecutionLimits.planTextBytesMax else { return nil }
        return kept.entry(for: KeptPlans.Key(sql: sql, profile: generic.profile))?.variants
    }

    /// After a run with a plan for its values. A text that may never come again is not noted.
    func noteCustomRun(_ plan: any QueryPlan, isRepeat: Bool, _ request: EngineRequest, nanos: Int) {
        guard let generic = request.genericProfile, plan.prepared.kind == .select, !plan.prepared.callsSession,
            isRepeat || plan.holdsValues || generic.hasPolicySlots, plan.facts?.volatility != .volatile,
            request.text.sql.utf8.count <= ExecutionLimits.planTextBytesMax
        else { return }
        let variants: PlanVariants = variants(of: request.text.sql, generic) ?? PlanVariants()
        if variants.plans.isEmpty {
            kept.update(KeptPlans.Key(sql: request.text.sql, profile: generic.profile)) { $0.variants = variants }
        }
        variants.noteCustomRun(nanos: nanos)
    }

    /// Between the bind of a plan for the values and its execution. Returns whether it has used the connection.
    func makeDueGenericPlan(beside plan: any QueryPlan, _ reference: QueryFacts?, _ request: EngineRequest)
        throws(LeibrixError) -> Bool
    {
        guard !(plan is GenericPlan), let generic = request.genericProfile, request.routed?.inputs.isDryRun != true,
            let variants = variants(of: request.text.sql, generic), variants.wantsPlan, !request.namesMoment
        else { return false }
        let fitting: [GenericPlan] = variants.plans.filter { $0.fits(request.parameters) }
        // Without slots the plan that is kept for the text is the same.
        let hasSlots: Bool = plan.holdsValues || generic.hasPolicySlots
        // One that is not routed has no fast paths to keep, and is bound only as it runs.
        let isRouted: Bool = plan.facts?.readsDatasets == true || request.routed?.inputs.tableRows ?? 0 > 0
        let mayAccelerate: Bool = hasSlots && (reference != nil || !isRouted) && request.profile.accelerates
        let kinds: [Bool] = (fitting.isEmpty && generic.choosesByCost ? [true] : []) + (mayAccelerate ? [false] : [])
        guard !kinds.isEmpty, fitting.allSatisfy(\.isSmall) else { return false }
        let began: Int = CPUClock.threadNanos()
        var made: GenericPlan?
        do throws(GenericPlan.Obstacle) {
            (made, variants.obstacle) = (try makeGenericPlan(areSmall: kinds, reference, request, generic), nil)
        } catch {
            variants.obstacle = error.reason
        }
        variants.add(made)
        kept.update(KeptPlans.Key(sql: request.text.sql, profile: generic.profile)) { $0.variants = variants }
        report()
        try apply(request.profile)
        genericNanos = CPUClock.threadNanos() - began
        return true
    }

    private func makeGenericPlan(
        areSmall: [Bool], _ reference: QueryFacts?, _ request: EngineRequest, _ generic: GenericProfile
    ) throws(GenericPlan.Obstacle) -> GenericPlan {
        // The statement is prepared as any other, and so under policies that have their values.
        guard (try? apply(generic.sessionProfile)) != nil,
            let (made, isKept) = try? prepare(KeptPlans.Key(sql: request.text.sql, profile: generic.sessionProfile)),
            (try? apply(generic.profile)) != nil
        else { throw .needsValues }
        var obstacle: GenericPlan.Obstacle = .cannotBeKept
        for isSmall in areSmall where isKept && !made.callsSession {
            do throws(GenericPlan.Obstacle) {
                return try GenericPlan(
                    made, isSmall: isSmall, request.parameters, generic.policyValues, reference: reference,
                    on: connection)
            } catch {
                obstacle = error
            }
        }
        throw obstacle
    }

    /// For EXPLAIN ROUTE, of a statement whose own plan is not kept for this reason. nil if a generic plan would answer.
    func explain(_ miss: String, _ sql: String, _ generic: GenericProfile, _ parameters: QueryParameters) -> String? {
        guard let variants = variants(of: sql, generic) else { return miss }
        let fitting: [GenericPlan] = variants.plans.filter { $0.fits(parameters) }
        if fitting.contains(where: { !$0.isPaused }) { return nil }
        let cause: String =
            !fitting.isEmpty
            ? "it was slower than plans for the values"
            : variants.plans.isEmpty ? "that is made at the third run" : "those that are kept hold other values"
        return miss + "; no generic plan: " + (variants.obstacle ?? cause)
    }
}
