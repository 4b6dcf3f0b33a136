package import Base
internal import Caching
internal import Columnar
package import DuckDBKit

/// One connection to the engine with the plans made on it. Used by one thread at a time, by whoever checked it out.
package final class Executor: @unchecked Sendable {
    package let number: Int
    package let connection: Connection
    private let admission: AggregateAdmission?
    private var applied: ExecutionProfile?
    private var plans = LRUCache<PlanKey, CachedPlan>(countMax: ExecutionLimits.plansPerExecutorMax)

    private var macroVersion = 0

    /// Plans that may hold the memory of their last run: the newest's query may still be the connection's.
    private var ran: [CachedPlan] = []

    struct PlanKey: Hashable {
        @Bytewise var sql: String
        let profile: ExecutionProfile
        let caution: Caution
    }

    package init(number: Int, connection: Connection, admission: AggregateAdmission? = nil) {
        self.admission = admission
        self.number = number
        self.connection = connection
    }

    package var profile: ExecutionProfile? { applied }

    /// Brings the connection to a session's settings.
    package func apply(_ profile: ExecutionProfile) throws(LeibrixError) {
        guard applied != profile else { return }
        if !profile.searchPath.isEmpty, applied?.searchPath.hasSameBytes(as: profile.searchPath) != true {
            try connection.execute("SET search_path = \(Value.string(profile.searchPath).duckDBLiteral)")
        }
        if applied?.timeZone != profile.timeZone {
            try connection.execute("SET TimeZone = \(Value.string(profile.timeZone).duckDBLiteral)")
        }
        if applied?.scanRowsMax != profile.scanRowsMax {
            try connection.execute(profile.scanRowsMax.map { "SET VARIABLE lbx_scan_rows_max = \($0)::BIGINT" } ?? "RESET VARIABLE lbx_scan_rows_max")
        }
        connection.setDialect(profile.dialect, profile.dayOrder)
        connection.setLikeness(profile.likeness)
        connection.setDrafts(profile.drafts)
        connection.setRowPolicies(profile.rowPolicies)
        if let admission { connection.setAdmission(profile.accelerates ? admission : nil) }
        applied = profile
    }

    /// The plan for a text under the profile that is applied, made if need be. `isHit` tells whether it was there. A plan that was
    /// there runs over relations as they are, but says of its columns what was so when it was made: who describes asks for it anew.
    package func plan(_ sql: String, _ caution: Caution = Caution(), isAnew: Bool = false) throws(LeibrixError) -> (
        plan: CachedPlan, isHit: Bool
    ) {
        if case let version = connection.macroVersion, version != macroVersion {
            forgetPlans()
            macroVersion = version
        }
        let key = PlanKey(sql: sql, profile: applied ?? ExecutionProfile(searchPath: "", timeZone: ""), caution: caution)
        // A text is translated for the datasets that it reads, so their change needs more than another bind.
        if !isAnew, let plan = plans.value(for: key),
            plan.facts.map({ !$0.readsDatasets || $0.dependencies.hold }) ?? true
        {
            note(plan)
            return (plan, true)
        }
        _ = (connection.takePlanConstants(), connection.takeCalls())
        var names = AskedNames()
        var facts: QueryFacts?
        let plan = try connection.namesAsked(into: &names) { () throws(LeibrixError) in
            try connection.noteFacts(in: &facts) { () throws(LeibrixError) in
                CachedPlan(try connection.prepare(sql, caution))
            }
        }
        (plan.named, plan.facts) = (names, facts)
        plan.callsSession = connection.takeCalls()
        // Long texts are made by programs, with other constants each time; large constants that were computed would stay in the plan.
        let isKept =
            connection.takePlanConstants() <= ExecutionLimits.planConstantBytesMax
            && sql.utf8.count <= ExecutionLimits.planTextBytesMax
        if isKept { plans.insert(plan, for: key) }
        note(plan)
        return (plan, false)
    }

    /// The facts of the query of CREATE ROLLUP.
    package func declarationFacts(_ sql: String) throws(LeibrixError) -> QueryFacts? {
        connection.setAdmission(.declaration)
        defer { connection.setAdmission(applied?.accelerates == true ? admission : nil) }
        var facts: QueryFacts?
        try connection.noteFacts(in: &facts) { () throws(LeibrixError) in _ = try connection.prepare(sql) }
        return facts
    }

    package func forgetPlans() { plans.removeAll() }

    private func note(_ plan: CachedPlan) { if ran.last !== plan { ran.append(plan) } }

    /// Gives back the memory of what ran, when its result is closed.
    package func settle() { if let latest = ran.last, latest.settle(isOver: false) { settleEarlier(all: true) } }

    /// Another statement has begun on the connection: those before are over.
    package func settleEarlier(all: Bool = false) {
        guard ran.count > (all ? 0 : 1), let latest = ran.popLast() else { return }
        for plan in ran where plan !== latest { _ = plan.settle(isOver: true) }
        ran.removeAll(keepingCapacity: true)
        if !all { ran.append(latest) }
    }

    /// Gives up all that is kept of statements, of an executor that nobody uses.
    package func forget() {
        try? connection.execute("SELECT 1")
        ran.removeAll()
        plans.removeAll()
    }
}
