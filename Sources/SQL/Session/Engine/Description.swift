internal import Analyzer
internal import Columnar
internal import DuckDBKit

/// What is known of a statement before it runs.
struct Description: Sendable {
    /// One a parameter, $1 first: what the client's values are of.
    var parameterTypes: [DataType]
    /// What the engine expects for $n, where it is known.
    var bindTypes: [Int: DataType]
    var columns: [DataType.Field]
    /// Parameters that the text must cast, because the engine cannot tell their type.
    var casts: [Int: DataType]
    /// Relations named, as the engine prints them.
    var relations: [String]
    /// What a user must be allowed to read.
    var named = AskedNames()
    /// Whether the answer depends on nothing but text, parameters, settings and the published relations.
    var isCacheable: Bool
    /// Whether it names tables, so that it must be read at a transaction's snapshot.
    var readsTables: Bool
    /// The columns' names on the wire and where they come from, where they are known: one a column.
    var output: [AnalyzedColumn]?
    /// nil unless it reads a dataset.
    var datasetFacts: QueryFacts?
    /// Of an aggregate over tables alone. They count only while one of the tables is large.
    var tableFacts: QueryFacts?
    /// The number of the executor that described it.
    var executor: Int?
}
