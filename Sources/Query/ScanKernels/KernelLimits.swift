/// The limits and thresholds of the scan kernels.
enum KernelLimits {
    /// Rows that are processed at a time, so that their decoded values stay in the first-level cache.
    static let blockRows: Int = 2_048
    /// Fewer rows are read before a second thread has woken up.
    static let rowsPerWorker: Int = 100_000
    /// A selection of at most one row in this many is a list, and otherwise a bitmap.
    static let listRatio: Int = 32
    /// More values than this are looked up, and not compared one by one.
    static let comparedValuesMax: Int = 8

    /// A set of more integers is not looked up in an index.
    static let indexedValuesMax: Int = 1_024
    /// How many values ahead a lookup in an index asks for memory.
    static let prefetchedProbes: Int = 8
    /// A set of integers is a bitmap if its range needs at most the first number of bits, or few for each member.
    static let memberBitsMin: Int = 1 << 21
    static let memberBitsMax: Int = 1 << 27

    /// The bits of an index into a virtual column's memo: of one operand, and of several together.
    static let memoBitsMax: Int = 25
    static let combinedMemoBitsMax: Int = 20
    /// The host takes about so many times as long for a row as a memo does.
    static let evaluationCost: Int = 8
    /// An expression gets a memo by row in the run that asks for it this often.
    static let hotExpressionRuns: Int = 2
    /// A filter's path is computed for a whole row group, and kept, if one row in this many reaches the filter.
    static let pathBuildRatio: Int = 8
    /// The expressions of one dataset that are remembered. The least recently used goes first.
    static let keptExpressionsMax: Int = 256

    /// Groups index arrays directly while there are at most so many possible ones: in all, and for each row.
    static let directGroupsMax: Int = 1 << 24
    static let directGroupsPerRow: Int = 4
    static let directGroupsMin: Int = 4_096
    /// An array by a key's id spares hashing if there are at most so many ids for each row, and rows for each id.
    static let anchorRatio: Int = 16
    /// So many groups of one such id are searched one by one.
    static let chainedGroupsMax: Int = 12
    /// Distinct values are counted in bitmaps of at most so many bits: for one worker, and for each row.
    static let distinctBitsMax: Int = 1 << 28
    static let distinctBitsPerRow: Int = 128
    /// Larger sets of distinct values are partitioned, so that each hash table stays in the cache.
    static let partitionRows: Int = 32_768
    static let quantileBinsMax: Int = 1 << 16
    static let histogramCellsMax: Int = 1 << 21

    /// A result for each step costs about as much as scanning this many rows. With few steps that does not matter.
    static let stepRowsMin: Int = 16_384
    static let cheapStepsMax: Int = 24
    /// The first rows of each group are picked while they are read: up to so many, and so many in all groups.
    static let pickedRanksMax: Int = 128
    static let pickedCellsMax: Int = 1 << 22
    /// Row groups in one window of a time series.
    static let windowGroups: Int = 6

    /// Ids for whole row groups are built once queries have numbered a quarter as many rows without them.
    static let idsBuildRatio: Int = 4
    /// A query with fewer rows numbers them faster than it could read stored ids.
    static let idsDemandRowsMin: Int = 50_000
    /// Texts of this mean length get stored ids only if each occurs so often.
    static let longTextBytes: Int = 96
    static let longTextRepeatsMin: Int = 8
    /// A dictionary keeps its translations into so many others.
    static let translationsMax: Int = 8
    /// A dictionary may have so many values of other columns: in all, or for each of its own.
    static let borrowedIdsMin: Int = 1 << 20
    static let borrowedIdsRatio: Int = 4
    /// No statement notices the building of so many ids, or of an index of so many rows. More can be left to a warm-up.
    static let freeIdsMax: Int = 32_768
    static let freeIndexRowsMax: Int = 250_000
    /// A dictionary of more values is not in the processor's cache. An id then costs as much as a simple expression
    /// does for so many rows.
    static let cachedValuesMax: Int = 65_536
    static let uncachedIdCost: Int = 16
    /// A filter that keeps at most one row in this many is worth an index, after so many queries with other values.
    static let indexSelectivity: Int = 64
    static let indexDemandMin: Int = 3
    static let indexRowsMin: Int = 100_000
    /// Where no rows are counted, a column needs so many values for each that is asked for, since they may be skewed.
    static let lookupValuesMin: Int = 512
    /// A key set is counted exactly, and asks only where the column has so many values for each key.
    static let keySetValuesMin: Int = 16
    /// With fewer values a single key has more rows than an index would fetch, whatever the source says.
    static let advisedValuesMin: Int = 32
    /// An open row group gets an index from so many rows on, and another once it has grown by this part.
    static let openIndexRowsMin: Int = 16_384
    static let openIndexGrowth: Int = 64
    /// A query indexes at most so many rows, or an eighth of those that it reads.
    static let indexBuildRows: Int = 2_000_000
    /// The benefit of stored ids and indexes halves in so many runs.
    static let halfLifeRuns: Double = 1_024
    /// Numbering a row without stored ids takes about as long as filtering so many.
    static let numberingCost: Int = 64
    /// Cached selections: their number, and their share of the budget.
    static let selectionsMax: Int = 64
    static let selectionShare: Int = 16
    /// A condition's results are kept for a row group in which so many rows reach it.
    static let keptConditionRowsMin: Int = 512
    /// A scan tests the listed rows again, so it asks the kernels only about conditions that keep one row in this many.
    static let listedConditionRatio: Int = 8
    /// A hash table of this size asks for huge pages.
    static let hugePagesBytesMin: Int = 4 << 20
    /// Working memory is charged in steps of this size.
    static let reservationBytes: Int = 1 << 20
}
