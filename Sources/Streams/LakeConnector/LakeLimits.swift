/// What bounds the maintenance of a sink's table.
enum LakeLimits {
    /// Attempts at a commit while other writers come first.
    static let conflictsMax = 20
    /// Files of a similar size, or commits of upserts, that are compacted together.
    static let compactionFanIn = 16
    /// Larger files are not compacted again.
    static let smallFileBytes = 16 << 20
    static let compactionBytesMax = 64 << 20
    /// The keys of a compaction of upserts have to fit the connector's memory.
    static let compactionRowsMax = 1_000_000
    static let compactionsPerCommitMax = 4
    /// Commits without maintenance after it has failed.
    static let maintenancePauseCommits = 16
    /// A sink's manifests are merged when there are so many.
    static let mergedManifestsMin = 20
    static let mergedManifestsMax = 100
    /// A manifest with so many files is not rewritten again, which bounds the work of a commit.
    static let sealedManifestFiles = 500
    /// Earlier metadata files, which readers may be about to open.
    static let metadataFilesKept = 50
    /// Older metadata files that one expiry looks at.
    static let sweptMetadataFilesMax = 100
    static let checkpointInterval: Int64 = 20
    static let checkpointActionsMax = 200_000
    static let snapshotsMax = 500
    static let retentionMS: Int64 = 86_400_000
    /// Iceberg's own default, for branches other than the sink's.
    static let branchAgeMS: Int64 = 5 * 86_400_000
}
