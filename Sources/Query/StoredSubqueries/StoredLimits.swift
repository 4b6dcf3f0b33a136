/// When a subquery is stored, and what it may cost. docs/guides/dashboards.md states those that users meet.
package struct StoredLimits: Sendable {
    /// A statement must spend so much on a subquery to count. The fast paths have served the others well enough.
    package var statementNanosMin: Int = 5_000_000
    /// A subquery is stored once so many different statements have spent so much on it together.
    package var statementsMin: Int = 2
    package var creditNanosMin: Int = 40_000_000
    /// A page's other tiles may want more columns, so a build waits for a pause, but not for ever.
    package var quietSeconds: Double = 0.5
    package var patienceSeconds: Double = 30
    /// A build is expected to save so many times what its statements have spent without it, and must cost no more.
    package var gainFactor: Int = 8
    /// A sample cannot pause, nor can one task of DuckDB's. A build that takes so much more without funds is stopped.
    static let unpausedNanosMax: Int = 1_000_000_000
    static let sampledShare: Double = 0.02
    /// A small row group may take so many times the bytes for each row.
    static let sampleErrorFactor: Int = 2
    /// Unless a statement comes first, rows are patched so long after a change. A lake's datasets are refreshed in a row.
    package var datasetPatchSeconds: Double = 1
    package var tablePatchSeconds: Double = 10

    /// After a slower statement the pause is longer in proportion.
    static let quickNanos: Double = 250_000_000
    /// Whether rows are dropped that fail the trial below.
    package var dropsUnprofitable: Bool = true
    /// After so many uses by one shape it must have saved this part of what those statements took before.
    static let judgedHits: Int = 6
    static let savedShareMin: Double = 0.15
    /// One that makes its statements take twice as long is judged after so many. An expression over a small dimension's
    /// column, for example, is computed for each stored row, where a lookup computed it for each row of the dimension.
    static let harmfulHits: Int = 3
    /// A shape that is not judged yet keeps the rows from being dropped for so long after its last use, or the build.
    /// One that gains keeps them for `benefitHalfLifeSeconds`. One that is slower with them does without them for so long.
    static let unjudgedSeconds: Double = 600
    /// What was dropped needs so many times the credit.
    static let retryCreditFactor: Int = 2
    /// From this replacement of current rows on, each further one needs that factor too.
    static let freeReplacements: Int = 2
    /// What was dropped is not tried again for so long.
    static let droppedSeconds: Double = 600
    /// Rows are dropped when no statement has read them for so long: since their build, and since their last use.
    static let neverReadSeconds: Double = 86_400
    static let unreadSeconds: Double = 7 * 86_400
    static let benefitHalfLifeSeconds: Double = 3_600

    /// Stale rows are rebuilt when they have this part of their readers' `max_staleness` left, or so many times the
    /// duration of all such builds if that is longer.
    static let rebuildLeadShare: Double = 0.25
    static let rebuildLeadFactor: Double = 2
    /// A value of `max_staleness` is forgotten when nobody has asked with it for twice as long, and at least for this.
    static let toleranceSecondsMin: Double = 60
    static let tolerancesMax: Int = 8
    /// The credit that a rebuild needs doubles with each build that nobody could read, so many times.
    static let wastedBuildsMax: Int = 8

    /// A patch reads at most this part of the inputs' rows.
    static let patchedShareMax: Double = 0.3
    /// Beyond this part of hidden rows, they are built again.
    static let hiddenShareMax: Double = 0.125
    /// Rows that no statement has wanted for so long are no longer patched.
    static let patchedIdleSeconds: Double = 3_600
    /// A smaller row group of earlier patches is merged into that of the next.
    static let appendedRowsMin: Int = 1_024
    /// A row group that no patch has changed for so long is worth a part of a rollup.
    static let settledSeconds: Double = 30

    /// Of one subquery's inputs before packing; and of all stored subqueries, of their tenant's datasets and
    /// their tables.
    static let sizeFactorMax: Double = 1.5
    static let bytesMin: Int = 8 << 20
    /// Rollups, indexes and cached partials need the rest of the spare memory.
    static let spareShare: Double = 0.5

    static let subqueriesMax: Int = 256
    static let columnsMax: Int = 128
    static let shapesMax: Int = 64
    static let statementBytesMax: Int = 256 << 10
    /// Of the statements that all records keep together.
    static let keptStatementBytesMax: Int = 8 << 20

    package init() {}
}
