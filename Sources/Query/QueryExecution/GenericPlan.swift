// The finished plan of a small statement, with slots for its parameters, its literals and the clock (ADR 0052).
// Whenever it gives no answer, the statement is planned for its values, which also reports its errors.
internal import Base
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import QueryRouter

final class GenericPlan: QueryPlan {
    /// What an executor knows of a statement that is planned for each run.
    final class Entry {
        var trial: GenericTrial = GenericTrial()
        var plan: GenericPlan?
        /// Of a shape.
        var slots: LiteralSlots?
    }

    let prepared: CachedPlan
    var named: AskedNames
    var planningNanos: Int = 0
    /// The values of the slots that stand for literals, for the next run.
    var literals: QueryParameters = [:]
    /// What the engine took its parameters for before it had their values.
    let comparedTypes: [Int: DataType?]
    private(set) var facts: QueryFacts?
    /// Runs in a row whose values had other types, or another LIMIT.
    private var misfits: Int = 0
    private(set) var isOutdated: Bool = false
    private var runs: Int = 0

    /// A warm-up has a plan for the values, which may never build an index that this one needs.
    var buildsIndexes: Bool { runs > ExecutionLimits.genericDeferredRunsMax }

    var columns: [DataType.Field]? { prepared.columns }
    var parameterTypes: [Int: DataType?] { prepared.parameterTypes }
    var holdsValues: Bool { false }

    init?(_ prepared: CachedPlan, _ parameters: QueryParameters, on connection: Connection) {
        comparedTypes = prepared.parameterTypes
        var (names, found): (AskedNames, QueryFacts?) = (AskedNames(), nil)
        let isPlanned: Bool? = try? connection.namesAsked(into: &names) { () throws(LeibrixError) in
            try connection.noteFacts(in: &found) { () throws(LeibrixError) in try prepared.makeGeneric(parameters) }
        }
        let (calls, bytes): (Bool, Int) = (connection.takeCalls(), connection.takePlanConstants())
        guard isPlanned == true, let found, !calls, bytes <= ExecutionLimits.planConstantBytesMax else { return nil }
        guard
            InvariantWatch.holds(
                found.folded.isSubset(of: [.minute, .clock]) && found.aggregates.isEmpty && !found.readsStoredSubquery,
                "a generic plan holds no state but the clock, and no rows of earlier statements")
        else { return nil }
        names.formUnion(prepared.named)
        (self.prepared, named, facts) = (prepared, names, found)
    }

    func bind(_ parameters: QueryParameters, tableRows: Int, on connection: Connection) throws(LeibrixError)
        -> QueryFacts?
    {
        let kept: Dependencies? = facts?.readsOnlyDatasets == true ? facts?.dependencies : nil
        let values: QueryParameters = literals.isEmpty ? parameters : parameters.merging(literals) { $1 }
        let fit: PreparedQuery.GenericFit = try prepared.beginGeneric(values, keeping: kept)
        misfits = fit == .otherValues ? misfits + 1 : 0
        isOutdated = fit == .outdated || misfits >= ExecutionLimits.genericMisfitsMax
        guard fit == .ready else { throw .stalePlan }
        runs += 1
        return facts
    }
}

extension Engine {
    /// nil if the statement must be planned for its values. `profile` is the session's.
    func runGenericPlan(
        _ request: EngineRequest, _ profile: ExecutionProfile, _ executor: Executor, _ control: StatementControl
    ) throws(LeibrixError) -> QueryResult? {
        guard let entry = try executor.dueGenericEntry(request.text.sql, profile, request.parameters),
            let plan = entry.plan
        else { return nil }
        let began: Int = CPUClock.threadNanos()
        var nanos: Int?
        defer { entry.trial.ranGeneric(nanos: nanos) }
        do throws(LeibrixError) {
            guard let result = try run(plan, request, executor) else { throw LeibrixError.stalePlan }
            try Self.check(request.expected ?? result.columns, result.columns)
            executor.connection.liftGenericRowLimit()
            nanos = CPUClock.threadNanos() - began
            return result
        } catch {
            guard error.code != .brokenInvariant else { throw error }
            if plan.isOutdated { entry.plan = nil }
            executor.settle()
            executor.connection.revive()
            try control.check()
            return nil
        }
    }
}
