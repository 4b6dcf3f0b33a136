package import Base
package import Columnar
package import DuckDBKit

/// A prepared query in a cache, with the numbers of its parameters.
package final class CachedPlan {
    private let query: PreparedQuery
    /// Numbers n of $n, in the order in which the query wants them bound.
    private let numbers: [Int]
    /// Whether one plan may serve all values of the parameters, and of which version it is.
    private var isOpen: Bool
    private var openVersion: UInt64 = 0
    /// It has functions whose statements the session runs. With parameters that may show only when it is executed.
    package var callsSession = false
    /// What it was found to read, whenever it was bound.
    package var named = AskedNames()
    /// Of its last bind; nil on an instance that collects none.
    package var facts: QueryFacts?

    package init(_ query: consuming PreparedQuery) {
        numbers = query.parameterNames.map { Int($0) ?? 0 }
        isOpen = (1...ExecutionLimits.openPlanParametersMax).contains(numbers.count) && query.kind == .select
        self.query = query
    }

    package var columns: [DataType.Field]? { query.columns }
    package var kind: StatementKind { query.kind }
    /// Type by number.
    package var parameterTypes: [Int: DataType?] {
        Dictionary(zip(numbers, query.parameterTypes)) { first, _ in first }
    }

    package func settle(isOver: Bool) -> Bool { query.settle(isOver: isOver) }

    /// Sets the parameters. A query over datasets is also bound now, unless its plan still holds; returns its facts.
    package func bind(_ parameters: [Int: (value: Value, type: DataType)], on connection: Connection)
        throws(LeibrixError) -> QueryFacts?
    {
        for (index, number) in numbers.enumerated() {
            guard let (value, type) = parameters[number] else {
                throw LeibrixError(
                    .undefinedParameter, "there is no value for parameter $\(number)",
                    hint: "Bind one value a parameter.")
            }
            try query.bind(index, value, as: type)
        }
        let known = facts
        let readsClock = known?.volatility == .perMinute || known?.volatility == .perTransaction
        var fresh: QueryFacts?
        let isBound = try connection.noteFacts(in: &fresh) {
            // An open plan would keep the time of its first run.
            isOpen = isOpen && !readsClock && query.planOpen(rowsMax: ExecutionLimits.openPlanRowsMax, &openVersion)
            if readsClock || !(isOpen || numbers.isEmpty) && known?.readsDatasets == true { query.expire() }
            guard let known, known.readsDatasets else { return false }
            // An open plan must not be replaced by one for these values.
            return query.rebind(keeping: known.readsOnlyDatasets ? known.dependencies : nil, mayReplace: !isOpen)
        }
        // After a bind that failed, the plan is still the old one.
        if isBound || isOpen { facts = fresh ?? known }
        return isBound ? facts : nil
    }

    package func execute() throws(LeibrixError) -> QueryResult { try query.execute(streaming: true) }
}
