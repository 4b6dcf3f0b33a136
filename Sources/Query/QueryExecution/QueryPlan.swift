package import Base
package import Columnar
package import DuckDBKit

/// Value and planned type of $n, by number.
package typealias QueryParameters = [Int: (value: Value, type: DataType)]

/// A statement as one executor has planned it.
package protocol QueryPlan: AnyObject {
    var columns: [DataType.Field]? { get }
    /// Type by number.
    var parameterTypes: [Int: DataType?] { get }
    /// What it was found to read, whenever it was bound.
    var named: ReferencedObjects { get set }
    /// Of its last bind; nil on an instance that collects none.
    var facts: QueryFacts? { get }
    /// The CPU time of making it, until its first execution takes that over.
    var planningNanos: Int { get set }
    /// Whether other parameters, or state such as the time, make DuckDB bind it again.
    var holdsValues: Bool { get }
    /// What DuckDB executes for it.
    var prepared: CachedPlan { get }

    /// Sets the parameters. A query that the router decides on is also bound now, unless its plan still holds; returns
    /// the facts of this execution, which must be kept until it has started. `tableRows` are those of the largest table
    /// that such a query reads, and 0 for any other.
    func bind(_ parameters: QueryParameters, tableRows: Int, on connection: Connection) throws(LeibrixError)
        -> QueryFacts?
    /// After `bind`.
    func execute() throws(LeibrixError) -> QueryResult
}
