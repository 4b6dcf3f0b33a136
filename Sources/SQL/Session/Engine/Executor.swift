internal import Base
internal import Columnar
internal import DuckDBKit

/// One connection to the engine with the plans made on it. Used by one thread at a time, by whoever checked it out.
final class Executor: @unchecked Sendable {
    let number: Int
    let connection: Connection
    private var applied: ExecutionProfile?
    private var plans = LRUCache<PlanKey, CachedPlan>(countMax: SessionLimits.plansPerExecutorMax)

    private var macroVersion = 0

    /// Plans that may hold the memory of their last run: the newest's query may still be the connection's.
    private var ran: [CachedPlan] = []

    struct PlanKey: Hashable {
        @Bytewise var sql: String
        let profile: ExecutionProfile
        let caution: Caution
    }

    init(number: Int, connection: Connection) {
        self.number = number
        self.connection = connection
    }

    var profile: ExecutionProfile? { applied }

    /// Brings the connection to a session's settings.
    func apply(_ profile: ExecutionProfile) throws(LeibrixError) {
        guard applied != profile else { return }
        if !profile.searchPath.isEmpty, applied?.searchPath != profile.searchPath {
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
        applied = profile
    }

    /// The plan for a text under the profile that is applied, made if need be. `isHit` tells whether it was there. A plan that was
    /// there runs over relations as they are, but says of its columns what was so when it was made: who describes asks for it anew.
    func plan(_ sql: String, _ caution: Caution = Caution(), isAnew: Bool = false) throws(LeibrixError) -> (plan: CachedPlan, isHit: Bool) {
        if case let version = connection.macroVersion, version != macroVersion {
            forgetPlans()
            macroVersion = version
        }
        let key = PlanKey(sql: sql, profile: applied ?? ExecutionProfile(searchPath: "", timeZone: ""), caution: caution)
        if !isAnew, let plan = plans.value(for: key) {
            note(plan)
            return (plan, true)
        }
        _ = (connection.takePlanConstants(), connection.takeCalls())
        var names = AskedNames()
        let plan = try connection.namesAsked(into: &names) { () throws(LeibrixError) in CachedPlan(try connection.prepare(sql, caution)) }
        plan.named = names
        plan.callsSession = connection.takeCalls()
        // Long texts are made by programs, with other constants each time; large constants that were computed would stay in the plan.
        let isKept = connection.takePlanConstants() <= SessionLimits.planConstantBytesMax && sql.utf8.count <= SessionLimits.parsedBytesMax
        if isKept { plans.insert(plan, for: key) }
        note(plan)
        return (plan, false)
    }

    func forgetPlans() { plans.removeAll() }

    private func note(_ plan: CachedPlan) { if ran.last !== plan { ran.append(plan) } }

    /// Gives back the memory of what ran, when its result is closed.
    func settle() { if let latest = ran.last, latest.settle(isOver: false) { settleEarlier(all: true) } }

    /// Another statement has begun on the connection: those before are over.
    func settleEarlier(all: Bool = false) {
        guard ran.count > (all ? 0 : 1), let latest = ran.popLast() else { return }
        for plan in ran where plan !== latest { _ = plan.settle(isOver: true) }
        ran.removeAll(keepingCapacity: true)
        if !all { ran.append(latest) }
    }

    /// Gives up all that is kept of statements, of an executor that nobody uses.
    func forget() {
        try? connection.execute("SELECT 1")
        ran.removeAll()
        plans.removeAll()
    }
}

/// A prepared query in a cache, with the numbers of its parameters.
final class CachedPlan {
    private let query: PreparedQuery
    /// Numbers n of $n, in the order in which the query wants them bound.
    private let numbers: [Int]
    /// Whether one plan may serve all values of the parameters, and of which version it is.
    private var isOpen: Bool
    private var openVersion: UInt64 = 0
    /// It has functions whose statements the session runs. With parameters that may show only when it is executed.
    var callsSession = false
    /// What it was found to read, whenever it was bound.
    var named = AskedNames()

    init(_ query: consuming PreparedQuery) {
        numbers = query.parameterNames.map { Int($0) ?? 0 }
        isOpen = (1...SessionLimits.openPlanParametersMax).contains(numbers.count) && query.kind == .select
        self.query = query
    }

    var columns: [DataType.Field]? { query.columns }
    var kind: StatementKind { query.kind }
    /// Type by number.
    var parameterTypes: [Int: DataType?] {
        Dictionary(zip(numbers, query.parameterTypes)) { first, _ in first }
    }

    func settle(isOver: Bool) -> Bool { query.settle(isOver: isOver) }

    func execute(_ parameters: [Int: (value: Value, type: DataType)]) throws(LeibrixError) -> QueryResult {
        for (index, number) in numbers.enumerated() {
            guard let (value, type) = parameters[number] else {
                throw LeibrixError(.undefinedParameter, "there is no value for parameter $\(number)", hint: "Bind one value a parameter.")
            }
            try query.bind(index, value, as: type)
        }
        if isOpen { isOpen = query.planOpen(rowsMax: SessionLimits.openPlanRowsMax, &openVersion) }
        return try query.execute(streaming: true)
    }
}
