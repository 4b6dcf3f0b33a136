package import Analyzer
package import Columnar
package import DuckDBKit

/// What is known of a statement before it runs.
package struct Description: Sendable {
    /// One a parameter, $1 first: what the client's values are of.
    package var parameterTypes: [DataType]
    /// What the engine expects for $n, where it is known.
    package var bindTypes: [Int: DataType]
    package var columns: [DataType.Field]
    /// Parameters that the text must cast, because the engine cannot tell their type.
    package var casts: [Int: DataType]
    /// Relations named, as the engine prints them.
    package var relations: [String]
    /// What a user must be allowed to read.
    package var named = ReferencedObjects()
    /// Whether the answer depends on nothing but text, parameters, settings and the published relations.
    package var isCacheable: Bool
    /// Whether it names tables, so that it must be read at a transaction's snapshot.
    package var readsTables: Bool
    /// The columns' names on the wire and where they come from, where they are known: one a column.
    package var output: [AnalyzedColumn]?
    /// nil unless it reads a dataset.
    package var datasetFacts: QueryFacts?
    /// Of an aggregate over tables alone. They count only while one of the tables is large.
    package var tableFacts: QueryFacts?
    /// The number of the executor that described it.
    package var executor: Int?
    /// Whether a second run could have effects, or give another answer over the same rows.
    package var isVolatile: Bool = true
    /// Whether running it may change something, through any view or function. True where nobody can tell.
    package var mayHaveEffects: Bool = false
    /// See `MonitoringQuery`.
    package var isMonitoring: Bool = false
}
