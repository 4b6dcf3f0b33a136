/// The limits and thresholds of partial aggregates and rollups. docs/guides/dashboards.md states those that users meet.
enum AccelerationLimits {
    /// Rows for each group, below which neither a partial nor a rollup saves enough.
    static let reductionMin = 4
    /// The same for the kernels: one thread merges their groups, each in the time that the plain plan takes for 8 rows.
    static let kernelReductionMin: Int = 8

    /// With more groups in a row group, computing and merging partials takes several times as long as the plain query.
    static let rowGroupGroupsMax = 16_384
    /// Automatic rollups and cached partials together take this share of their dataset's size, or the minimum.
    static let memoryShare = 0.2
    static let memoryBytesMin = 8 << 20
    /// The part of that which automatic rollups may take.
    static let rollupShare = 0.6
    /// With the ids, indexes, selections and memos of the scan kernels they take this share, or twice the minimum.
    static let derivedShare: Double = 0.6
    /// A relation with one row for each session is smaller than the dictionary of its key. So it may take so many times
    /// its size, up to half of what its tenant's largest relation may.
    static let joinedDerivedFactor: Int = 2
    /// The kernels leave a partial for each slice while those have at most so many groups together.
    static let kernelPartialGroupsMax: Int = 65_536
    /// Distinct values are collected in bitmaps, which can be cached, if at most so many rows are left to scan.
    /// Counting them in the kernels is some thirty times as fast.
    static let bitmapRowsMax: Int = 250_000
    /// A row of a rollup takes as long as the kernels need for so many of the dataset.
    static let rollupRowCost: Int = 16
    /// Partials of ragged time edges, for each query shape: a window that moves with now() never asks for one twice.
    static let edgePartialsMax = 16

    /// Merged partials take at most this part of the budget that partials share with rollups.
    static let mergedShare = 0.1
    static let mergedPartialsMax = 256
    static let demandsMax = 512
    static let candidatesMax = 256
    static let automaticRollupsMax = 24
    static let failedRollupsMax = 16
    static let dimensionsMax = 12
    static let measuresMax = 48
    static let termBytesMax = 8 << 10
    /// Queries that a rollup must cover to be built, and to be kept. Both counts decay.
    static let heatToBuild = 2.5
    static let heatToKeep = 0.25
    static let heatHalfLifeSeconds = 86_400.0
    /// The time between two choices of rollups: after queries that none covered, and otherwise.
    static let adviceSeconds = 2.0
    static let reviewSeconds = 60.0
    /// Reading this many rows takes about as long as planning a query, so a still smaller rollup gains nothing.
    static let freeRows = 100_000

    /// A table's row group is settled once two snapshots so far apart agree on it.
    static let tableSnapshotSeconds: Double = 2
    /// What was derived from a table is dropped when no aggregate has read it for so long.
    static let tableIdleSeconds: Double = 86_400

    /// The least working memory for building rollups.
    static let buildBytesMin: Int = 32 << 20
    static let epochGroupsMax = 2_000_000
    static let sampleRowsMax = 4_000_000
    /// The time that so many rows take tells what an estimate will cost.
    static let probeRows: Int = 8_192
    /// Files of a rollup, beyond which they are merged.
    static let partsMax = 8
    /// Rows of a rollup that one thread reads in one step.
    static let stepRowsMax = 250_000
    /// A rollup's first answer is checked against the dataset, and then one in this many.
    static let checkInterval = 64
}
