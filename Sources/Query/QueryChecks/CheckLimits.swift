/// The limits of shapes and their reruns.
package enum CheckLimits {
    /// Shapes of one database that are remembered, and those with a mismatch besides.
    static let shapesMax: Int = 4_096
    package static let distrustedShapesMax: Int = 4_096
    /// Rows of leibrix.query_shapes. The cheapest give way.
    static let totaledShapesMax: Int = 1_024
    static let totaledTextLengthMax: Int = 4_096
    /// Sets of constants with a choice of their own, in a shape whose constants decide which plan is cheaper.
    static let variantsMax: Int = 32
    /// The first runs fill caches. This one is the first that is judged.
    static let firstWarmRun: Int = 3
    /// After its early runs, one in so many of a shape is checked.
    static let sampleInterval: Int = 64
    static let measureIntervalMax: Int = 256
    /// A plan is clearly slower if it takes this much more than 1.2 times the other.
    static let marginNanos: Int = 2_000_000
    /// Plain runs before acceleration is tried again. They double each time it loses.
    static let plainRuns: ClosedRange<Int> = 8...1_024
    /// Samples leave so much of the funds for checks to new shapes, whose first checks need no more to start.
    static let reservedNanos: Int = 100_000_000
    /// A sample needs no more funds than this, however long it has taken before.
    static let sampleNanosMax: Int = 30_000_000_000
    /// The plain plan of a shape whose warm runs cost more may save much, so it is measured from the funds for builds.
    static let costlyNanos: Int = 100_000_000
    /// A measurement waits for at most so many runs while they still leave work to warm-ups.
    static let coldRunsMax: Int = 3
    /// So many cold runs in a row ask for no stored subquery, since ids and indexes may make it needless.
    static let unstoredColdRuns: Int = 2
    /// So many warm-ups may follow each other. Then the runs between two of them double, within these bounds.
    static let eagerWarmUps: Int = 4
    static let warmUpPauseRuns: ClosedRange<Int> = 1...64
    /// Plain runs cost so many times as much as the planning that reports their demand.
    static let plainNanosPerReportNano: Int = 10
    /// One report counts for at most so many runs.
    static let reportedRunsMax: Int = 16
    /// The least estimate of a rerun. Estimates are set aside, or all that wait would count on the same funds.
    static let rerunNanosMin: Int = 10_000_000
    /// How often a check is started that has to give way for memory.
    package static let attemptsMax: Int = 3
    /// Of a larger answer only the number of rows is compared.
    package static let answerBytesMax: Int = 2 << 20
    package static let answerCellsMax: Int = 200_000
    /// From a statement's end until its rerun has ended or is given up. So long it may keep the rows of tables.
    package static let rerunLifeMS: Int = 60_000
    /// How long a rerun may go on after a publication, and so keep retired epochs mapped.
    package static let outdatedMS: Int = 1_000
}
