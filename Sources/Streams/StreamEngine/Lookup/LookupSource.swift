public import Base
public import Columnar

/// Rows by key, from outside the engine: what a lookup join asks.
///
/// Calls come from the thread that pushes rows, or from the engine's cores, several at a time.
public protocol LookupSource: AnyObject, Sendable {
    /// The rows whose `columns` equal a row of `keys`, as they are now. `keys` has a column of the source's type for each of
    /// `columns`, in their order; it is valid during the call, its values are never NULL. An error fails the rows that asked (LDB-9008).
    func lookUp(_ keys: Batch, columns: [Int]) throws(LeibrixError) -> LookupAnswer

    /// With a backlog, rows whose lookup fails with `sourceUnavailable` wait, and are asked for again at later ticks.
    var backlog: LookupBacklog? { get }
}

extension LookupSource {
    public var backlog: LookupBacklog? { nil }
}

/// A column of a lookup as a join compares it.
package struct LookupColumn: Sendable {
    package let column: Int
    /// A cast of the column: its SQL over `c0`, and what evaluates that.
    package var conversion: (sql: String, expression: any ForeignExpression)?

    package init(column: Int) { self.column = column }
}

/// A lookup that may be able to find rows by casts of its columns, such as `ts::date`.
package protocol ConvertingLookup: LookupSource {
    var convertsKeys: Bool { get }

    /// A key with a conversion has values of the conversion's type.
    func lookUp(_ values: Batch, by keys: [LookupColumn]) throws(LeibrixError) -> LookupAnswer
}

extension ConvertingLookup {
    package func lookUp(_ keys: Batch, columns: [Int]) throws(LeibrixError) -> LookupAnswer {
        try lookUp(keys, by: columns.map { LookupColumn(column: $0) })
    }
}

/// What a lookup found.
public struct LookupAnswer: Sendable {
    /// All columns of the lookup's rows.
    public var rows: Batch
    /// For each of the rows, which row of the keys it answers; ascending.
    public var keyRows: [Int32]

    public init(rows: Batch, keyRows: [Int32]) {
        self.rows = rows
        self.keyRows = keyRows
    }
}

/// A lookup as the planner knows it.
struct LookupDefinition: Sendable {
    var name: String
    var columns: [DataType.Field]
    var source: any LookupSource
}

struct LookupPlan: Sendable {
    var definition: LookupDefinition
    /// Over the input's columns, of the types of the lookup's `columns`.
    var keys: [Scalar]
    var columns: [LookupColumn]
    /// Rows without an answer leave with NULLs.
    var isLeft: Bool
    /// Over the input's columns and the lookup's behind them.
    var residual: Scalar?
    /// Rows may be retracted, and the lookup may have changed by then.
    var keepsAnswers = false
    /// Rows whose keys are NULL are asked for too.
    var asksNulls = false
    /// What the operator is called in leibrix.operators.
    var title: String { asksNulls ? "unnest" : "lookup join" }

    func lookUp(_ values: Batch) throws(LeibrixError) -> LookupAnswer {
        if let source = definition.source as? any ConvertingLookup { return try source.lookUp(values, by: columns) }
        return try definition.source.lookUp(values, columns: columns.map(\.column))
    }
}
