package import Base
internal import Caching
package import Columnar
package import DuckDBKit
internal import StoredSubqueries

/// A prepared query in a cache, with the numbers of its parameters.
package final class CachedPlan: QueryPlan, SampleQuery {
    private let query: PreparedQuery
    private let part: PlanPart
    /// Numbers n of $n, in the order in which the query wants them bound.
    private let numbers: [Int]
    /// Whether one plan may serve all values of the parameters, and of which version it is.
    private var isOpen: Bool
    private var openVersion: UInt64 = 0
    /// It has functions whose statements the session runs. With parameters that may show only when it is executed.
    package var callsSession = false
    package var named = ReferencedObjects()
    package var facts: QueryFacts?
    package var planningNanos: Int = 0
    /// Of the large constants that planning has computed.
    var constantBytes: Int = 0
    /// The parameters that the plan holds as constants.
    private var boundValues: (values: ExactValues, types: [DataType])?
    /// Planning it in two parts was tried.
    var isUnsplittable: Bool = false
    /// Of a template: its statements are planned whole, since only then do they teach and read stored subqueries.
    var isSlow: Bool = false
    /// Of a whole plan: the slow template in whose place it was made.
    weak var slowTemplate: CachedPlan?

    /// Why it was bound again for its last run; nil if it was not.
    private(set) var rebindCause: PlanMiss?

    /// A plan that holds the transaction's time serves further runs at that time.
    private var keepsMoment: Bool = false
    /// The transaction's time at its last bind, if it holds that and no other state.
    private(set) var boundMomentMicros: Int64?
    /// DuckDB has bound it again as it started. It keeps nothing of that, and so would do it for each further run.
    var wasBoundLate: Bool = false

    static func prepare(
        _ sql: String, _ replan: ReplanOptions, as part: PlanPart, keepsMoment: Bool, on connection: Connection
    ) throws(LeibrixError) -> CachedPlan {
        var (names, facts): (ReferencedObjects, QueryFacts?) = (ReferencedObjects(), nil)
        let plan: CachedPlan = try connection.namesAsked(into: &names) { () throws(LeibrixError) in
            try connection.noteFacts(in: &facts) { () throws(LeibrixError) in
                try connection.binding(part) { () throws(LeibrixError) in
                    CachedPlan(try connection.prepare(sql, replan), part: part)
                }
            }
        }
        (plan.named, plan.facts, plan.keepsMoment) = (names, facts, keepsMoment && facts != nil)
        plan.noteMoment(of: connection)
        if plan.boundMomentMicros != nil { plan.query.keepMoment() }
        return plan
    }

    /// Of the part of another worker's plan that the connection has received (ADR 0027).
    package static func preparePart(on connection: Connection) throws(LeibrixError) -> CachedPlan {
        var facts: QueryFacts?
        let plan: CachedPlan = try connection.noteFacts(in: &facts) { () throws(LeibrixError) in
            CachedPlan(try connection.prepare(StageRun.partSQL))
        }
        // The asking worker then plans the statement without parts.
        guard facts?.dependsOn.isEmpty == true else {
            throw LeibrixError(.internal, "a part of the plan reads more than its rows")
        }
        plan.facts = facts
        return plan
    }

    package init(_ query: consuming PreparedQuery, part: PlanPart = .whole) {
        self.part = part
        numbers = query.parameterNames.map { Int($0) ?? 0 }
        isOpen =
            (1...ExecutionLimits.openPlanParametersMax).contains(numbers.count) && query.kind == .select
            && part == .whole
        self.query = query
    }

    package var columns: [DataType.Field]? { query.columns }
    package var kind: StatementKind { query.kind }
    package var prepared: CachedPlan { self }
    package var parameterTypes: [Int: DataType?] {
        Dictionary(zip(numbers, query.parameterTypes)) { first, _ in first }
    }

    package func settle() { query.settle() }

    package func keep(for patcher: Patcher) -> String? { query.keep(for: patcher) }

    var hasParameters: Bool { !numbers.isEmpty }

    /// It is planned for the values of its parameters, however little it reads.
    func needsValues() { isOpen = false }

    /// It is bound again before its next run.
    func expire() { query.expire() }

    /// A commit, or time, may have outdated a stored subquery that it reads. Or there is one to read by now.
    func choicesHold(on connection: Connection) -> Bool { facts.map(connection.storedChoicesHold(of:)) ?? true }

    /// Planning has computed something that can change, such as the time or a membership in a role.
    private var holdsState: Bool { facts?.folded.isEmpty == false }

    /// After a bind.
    private func noteMoment(of connection: Connection) {
        boundMomentMicros = nil
        // The start of a statement moves on within a transaction.
        guard keepsMoment, holdsState, facts?.volatility != .volatile, connection.momentMicros != 0,
            !connection.takeStatementStartRead()
        else { return }
        boundMomentMicros = connection.momentMicros
    }

    package var holdsValues: Bool { holdsState || !(isOpen || numbers.isEmpty) }

    /// For a `GenericPlan`. The parameters are set first, unless they are nil.
    func withQuery<T>(_ parameters: QueryParameters?, _ body: (borrowing PreparedQuery) -> T) throws(LeibrixError) -> T
    {
        if let parameters { _ = try set(parameters) }
        return body(query)
    }

    func executeSmall(_ dependencies: Dependencies, _ policyValues: PolicyValues) throws(LeibrixError) -> QueryResult {
        try query.executeGeneric(dependencies, policyValues)
    }

    package func bind(_ parameters: QueryParameters, tableRows: Int, on connection: Connection) throws(LeibrixError)
        -> QueryFacts?
    {
        guard let bound = try rebind(parameters, tableRows: tableRows, on: connection) else { return nil }
        guard bound.hasTemplates else { return bound }
        guard let own = try connection.instantiate(bound, filter: nil, isDescription: false) else { throw .stalePlan }
        connection.activate(own)
        return own
    }

    /// As `bind`, but the facts are the plan's own.
    func rebind(_ parameters: QueryParameters, tableRows: Int, on connection: Connection) throws(LeibrixError)
        -> QueryFacts?
    {
        let given = try set(parameters)
        let (known, holdsState) = (facts, holdsState)
        let isRouted = known?.readsDatasets == true || tableRows > 0 || part != .whole
        let isSame = boundValues.map { $0 == given } ?? numbers.isEmpty
        let hasGrown: Bool = known?.hasOutgrown(tableRows: tableRows) ?? (tableRows > 0)
        let hasOldChoices: Bool = !choicesHold(on: connection)
        if hasOldChoices {
            query.expire()
            isOpen = false
        }
        let hasOldState: Bool = holdsState && !(isRouted && boundMomentMicros == connection.momentMicros)
        var fresh: QueryFacts?
        let isBound = try connection.noteFacts(in: &fresh) { () throws(LeibrixError) in
            // An open plan would keep the state of its first run.
            isOpen =
                isOpen && !holdsState && !hasGrown
                && query.planOpen(rowsMax: ExecutionLimits.openPlanRowsMax, &openVersion)
            // Unless it is replaced below, a plan that holds values must not run with others.
            if hasOldState || hasGrown || !isOpen && !isSame && (isRouted || boundValues != nil) { query.expire() }
            // A query that cannot be bound without its values, as a series' bounds, has had no facts so far.
            guard known == nil ? hasParameters && kind == .select : isRouted else { return false }
            // An open plan must not be replaced by one for these values.
            let kept = known?.readsOnlyDatasets == true ? known?.dependencies : nil
            return try connection.binding(part) { query.rebind(keeping: kept, mayReplace: !isOpen) }
        }
        if isBound, fresh == nil, !isOpen { checkReuse(for: given, on: connection) }
        if fresh == nil {
            rebindCause = nil
        } else if hasOldChoices || hasGrown {
            rebindCause = hasGrown ? .grownTable : .otherChoices
        } else {
            rebindCause = hasOldState ? .otherState : isSame ? .catalogChanged : .otherValues
        }
        if isBound, !isOpen { boundValues = given }
        // After a bind that failed, the plan is still the old one.
        if isBound || isOpen { facts = fresh ?? known }
        if isBound, fresh != nil { noteMoment(of: connection) }
        return isBound ? facts : nil
    }

    /// Of a plan that is about to run as an earlier bind has left it.
    private func checkReuse(for given: (values: ExactValues, types: [DataType]), on connection: Connection) {
        InvariantWatch.holds(
            !holdsState || boundMomentMicros == connection.momentMicros, "a plan that holds the time runs at that time")
        InvariantWatch.audit(
            boundValues.map { $0 == given } ?? numbers.isEmpty, "a plan that holds parameters runs with their values")
    }

    private func set(_ parameters: QueryParameters) throws(LeibrixError) -> (values: ExactValues, types: [DataType]) {
        var (values, types) = ([Value](), [DataType]())
        for (index, number) in numbers.enumerated() {
            guard let (value, type) = parameters[number] else {
                throw LeibrixError(
                    .undefinedParameter, "there is no value for parameter $\(number)",
                    hint: "Bind one value a parameter.")
            }
            try query.bind(index, value, as: type)
            values.append(value)
            types.append(type)
        }
        return (ExactValues(wrappedValue: values), types)
    }

    package func execute() throws(LeibrixError) -> QueryResult { try query.execute(streaming: true) }

    package func execute(asPartOf run: StageRun) throws(LeibrixError) { try run.execute(part: query) }
}

extension QueryFacts {
    /// What is worth accelerating depends on a table's size, which no other change of the catalog need follow.
    func hasOutgrown(tableRows: Int) -> Bool {
        let planned: Int = relations.reduce(0) { $1.isDataset ? $0 : max($0, $1.rows) }
        return tableRows > 2 * planned || tableRows >= Self.tableRowsMin && planned < Self.tableRowsMin
    }
}
