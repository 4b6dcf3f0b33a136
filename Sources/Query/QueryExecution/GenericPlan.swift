// The finished plan of a small statement, with slots for its parameters, its literals, the clock and its policies'
// values (ADR 0052). Whenever it gives no answer, the statement is planned for its values, which also reports its
// errors.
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
        /// Why its last attempt has given no plan, for EXPLAIN ROUTE.
        var obstacle: String?
    }

    /// Why a statement has no generic plan. Other users may read it, so it is never the engine's own message.
    struct Obstacle: Error {
        static let needsValues = Obstacle(reason: "it cannot be planned without its values")
        static let cannotBeKept = Obstacle(reason: "it calls functions that run statements, or has large constants")

        let reason: String
    }

    let prepared: CachedPlan
    var named: ReferencedObjects
    var planningNanos: Int = 0
    /// The values of the slots that stand for literals, for the next run.
    var literals: QueryParameters = [:]
    var policyValues = PolicyValues()
    /// What the engine took its parameters for before it had their values.
    let comparedTypes: [Int: DataType?]
    private(set) var facts: QueryFacts?
    private let dependencies: Dependencies
    /// Runs in a row whose values had other types.
    private var misfits: Int = 0
    private(set) var isOutdated: Bool = false
    private var runs: Int = 0

    /// A warm-up has a plan for the values, which may never build an index that this one needs.
    var buildsIndexes: Bool { runs > ExecutionLimits.genericDeferredRunsMax }

    var columns: [DataType.Field]? { prepared.columns }
    var parameterTypes: [Int: DataType?] { prepared.parameterTypes }
    var holdsValues: Bool { false }

    init(_ prepared: CachedPlan, _ parameters: QueryParameters, _ policyValues: PolicyValues, on connection: Connection)
        throws(Obstacle)
    {
        comparedTypes = prepared.parameterTypes
        var (names, found): (ReferencedObjects, QueryFacts?) = (ReferencedObjects(), nil)
        var reason: String? = Obstacle.needsValues.reason
        try? connection.namesAsked(into: &names) { () throws(LeibrixError) in
            try connection.noteFacts(in: &found) { () throws(LeibrixError) in
                reason = try prepared.makeGeneric(parameters, policyValues)
            }
        }
        let (calls, bytes): (Bool, Int) = (connection.takeCalls(), connection.takePlanConstants())
        if let reason { throw Obstacle(reason: reason) }
        guard let found, !calls, bytes <= ExecutionLimits.planConstantBytesMax,
            InvariantWatch.holds(
                found.folded.isSubset(of: [.minute, .clock]) && found.aggregates.isEmpty && !found.readsStoredSubquery,
                "a generic plan holds no state but the clock, and no rows of earlier statements")
        else { throw .cannotBeKept }
        names.formUnion(prepared.named)
        (self.prepared, named, facts, dependencies) = (prepared, names, found, found.dependencies)
    }

    func bind(_ parameters: QueryParameters, tableRows: Int, on connection: Connection) throws(LeibrixError)
        -> QueryFacts?
    {
        let fits: Bool = try prepared.setGeneric(literals.isEmpty ? parameters : parameters.merging(literals) { $1 })
        misfits = fits ? 0 : misfits + 1
        isOutdated = misfits >= ExecutionLimits.genericMisfitsMax
        guard fits else { throw .stalePlan }
        runs += 1
        return facts
    }

    func execute() throws(LeibrixError) -> QueryResult {
        do throws(LeibrixError) { return try prepared.executeGeneric(dependencies, policyValues) } catch {
            isOutdated = error.isStalePlan
            throw error
        }
    }
}

extension Engine {
    /// nil if the statement must be planned for its values.
    func runGenericPlan(
        _ request: EngineRequest, _ profile: GenericProfile, _ executor: Executor, _ control: StatementControl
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
            (nanos, entry.obstacle) = (CPUClock.threadNanos() - began, nil)
            return result
        } catch {
            guard error.code != .brokenInvariant else { throw error }
            if plan.isOutdated { entry.plan = nil }
            entry.obstacle = "its last runs have failed, or read too many rows"
            executor.settle()
            executor.connection.revive()
            try control.check()
            return nil
        }
    }
}
