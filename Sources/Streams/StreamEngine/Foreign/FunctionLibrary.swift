public import Base
public import Columnar

/// Expressions that the engine has no instructions for: evaluated elsewhere, a chunk of rows in one call, by DuckDB as the host has it.
///
/// What it answers depends on its arguments alone, so that the log can be told again.
public protocol FunctionLibrary: AnyObject, Sendable {
    /// Whether TIMESTAMPTZ is read and written in another zone than UTC: then what depends on it is the library's.
    var hasOwnZone: Bool { get }

    /// Whether values are those of a SELECT to the last digit: numerics of any size, and the library's equality and order for types that have their own.
    var isExact: Bool { get }

    /// Whether the query is in PostgreSQL's dialect.
    var isPostgres: Bool { get }

    /// Whether sums and products of decimals get room for all the digits that they may have.
    var provesDigits: Bool { get }

    /// The rules that the stream is planned by.
    var planVersion: StreamPlanVersion { get }

    /// Whether `doc->'$.a'` is a path and `list[-1]` the last element, as in DuckDB, or from the sixth plan version
    /// on is refused. nil keeps a stored plan, in which only the engine's own instructions read paths.
    var hasDuckDBAccessors: Bool? { get }

    /// `sql` over the columns c0, c1, … of these types. `functions` are the names it calls. Throws what it is refused with.
    func expression(_ sql: String, _ types: [DataType], functions: [String]) throws(LeibrixError) -> any ForeignExpression

    /// The rows that `unnest(sql)` makes of each row, a column an expression; as a lookup that is asked by all its columns. Throws as above.
    func elements(_ sql: [String], _ types: [DataType], functions: [String]) throws(LeibrixError) -> (columns: [DataType], source: any LookupSource)

    /// A literal's value as a SELECT reads it; nil if the library cannot tell. Throws for a text that is no such value.
    func value(of literal: String, as type: DataType) throws(LeibrixError) -> Value?

    /// Whether a function may get another body while the stream runs.
    func isReplaceable(_ function: String) -> Bool

    /// The user-defined aggregate of this name.
    func aggregate(named name: String) -> (any ForeignAggregate)?
}

extension FunctionLibrary {
    public var hasOwnZone: Bool { false }
    public var hasDuckDBAccessors: Bool? { nil }
    public var isExact: Bool { false }
    public var isPostgres: Bool { false }
    public func value(of literal: String, as type: DataType) throws(LeibrixError) -> Value? { nil }
    public func isReplaceable(_ function: String) -> Bool { false }
    public var provesDigits: Bool { false }
    public var planVersion: StreamPlanVersion { .current }
    public func aggregate(named name: String) -> (any ForeignAggregate)? { nil }
}

/// One expression of a library. Several threads may evaluate it.
public protocol ForeignExpression: AnyObject, Sendable {
    var type: DataType { get }

    /// In words, what its value depends on beside its arguments; nil for nothing.
    var dependency: String? { get }

    /// One column with a value for each row, which may be 0 to `StreamLimits.chunkRowsMax`. Throws where one of them fails.
    func values(_ rows: Batch) throws(LeibrixError) -> Batch

    /// The value of an expression without columns.
    func constant() throws(LeibrixError) -> Value
}

extension ForeignExpression {
    public var dependency: String? { nil }
}

/// A call of one; equal texts over equal arguments are the same.
struct ForeignCall: Hashable, Sendable {
    let sql: String
    let expression: any ForeignExpression
    /// Whether its result is chosen among numbers of different scales.
    var pads: Bool = false
    /// The arguments whose scale does not show in its result.
    var roundedArguments: Set<Int> = []

    static func == (left: ForeignCall, right: ForeignCall) -> Bool { left.sql.hasSameBytes(as: right.sql) }
    func hash(into hasher: inout Hasher) { hasher.combine(sql) }
}
