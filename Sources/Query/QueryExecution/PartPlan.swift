// A holder plans its part of another worker's statement (ADR 0027) as it would a statement: for its values at first,
// and then once for all values (ADR 0052).
package import Base
package import DuckDBKit
internal import Platform

/// The plan of one run of a part, whose aggregates are active on the connection.
package struct PartPlan {
    package let prepared: CachedPlan
    package let facts: QueryFacts
    /// Whether an earlier run has made it.
    package let isKept: Bool
    fileprivate var generic: GenericPlan?
    fileprivate var variants: PlanVariants?
    fileprivate var planningNanos: Int = 0

    /// The CPU time decides whether a generic plan goes on serving. It is nil after a failure.
    package func noteRun(nanos: Int?) {
        if let generic {
            variants?.noteRun(of: generic, nanos: nanos.map { planningNanos + $0 })
        } else if let nanos {
            variants?.noteCustomRun(nanos: planningNanos + nanos)
        }
    }
}

extension Executor {
    /// `part` is the one that the connection has received. `variant` tells apart the connection's settings.
    package func plan(of part: StageRun.Part, variant: String) throws(LeibrixError) -> PartPlan {
        let (began, profile) = (CPUClock.threadNanos(), ExecutionProfile(searchPath: "", timeZone: ""))
        let shared: KeptPlans.Key? = part.keyWithoutValues.map { KeptPlans.Key(sql: $0 + variant, profile: profile) }
        let variants: PlanVariants? = shared.map { kept.entry(for: $0)?.variants ?? PlanVariants() }
        var plan: PartPlan =
            if let generic = variants.flatMap(genericPart) { generic } else {
                try customPart(KeptPlans.Key(sql: part.key + variant, profile: profile))
            }
        (plan.variants, plan.planningNanos) = (variants, CPUClock.threadNanos() - began)
        guard let shared, let variants, !plan.isKept else { return plan }
        if variants.wantsPlan, !variants.plans.contains(where: { $0.fits([:]) }) {
            _ = (connection.takePlanConstants(), connection.takeCalls())
            variants.add(
                try? GenericPlan(
                    CachedPlan.preparePart(on: connection), isSmall: false, [:], PolicyValues(), reference: plan.facts,
                    on: connection))
            connection.activate(plan.facts)
        }
        kept.update(shared) { $0.variants = variants }
        return plan
    }

    private func genericPart(among variants: PlanVariants) -> PartPlan? {
        for plan in variants.plans where plan.fits([:]) && plan.takeTurn() {
            if let facts = try? plan.bind([:], tableRows: 0, on: connection) {
                note(plan.prepared)
                return PartPlan(prepared: plan.prepared, facts: facts, isKept: true, generic: plan)
            }
            variants.noteRun(of: plan, nanos: nil)
        }
        return nil
    }

    private func customPart(_ key: KeptPlans.Key) throws(LeibrixError) -> PartPlan {
        let known: CachedPlan? = (kept.entry(for: key)?.plan?.prepared).flatMap {
            $0.choicesHold(on: connection) ? $0 : nil
        }
        let plan: CachedPlan = if let known { known } else { try CachedPlan.preparePart(on: connection) }
        if known == nil { kept.update(key) { $0.plan = plan } }
        note(plan)
        guard let facts = plan.facts else { throw LeibrixError(.internal, "a part was planned without facts") }
        guard facts.hasTemplates else { return PartPlan(prepared: plan, facts: facts, isKept: known != nil) }
        guard let instance = try connection.instantiate(facts, filter: nil, isDescription: false) else {
            throw LeibrixError(.internal, "the aggregates of a part could not be completed")
        }
        connection.activate(instance)
        return PartPlan(prepared: plan, facts: instance, isKept: known != nil)
    }
}
