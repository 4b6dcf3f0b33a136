/// The pace and the bounds that an operator sets.
package struct ArchiveOptions: Sendable, Hashable {
    package var intervalMS = 1_000
    package var retainMS = 7 * 86_400_000 { didSet { isRetainGiven = true } }
    /// See `Retention`.
    package private(set) var isRetainGiven = false
    /// What a database may keep on its disk for an archive that does not take it.
    package var backlogBytes = 1_000_000_000

    package init() {}

    /// Between two signs of life of a writer, and between its checks that it still is the owner.
    var heartbeatMicros: Int64 { Int64(intervalMS) * 5_000 }
    /// Between two looks at the definitions, and at the backlog.
    var watchMS: Int { min(intervalMS, 1_000) }
    /// Between two steps of `ArchiveScrub`.
    var scrubMicros: Int64 { Int64(intervalMS) * 60_000 }
    /// How long a promotion waits for the primary's first answer, which is due within a heartbeat.
    var handoverMS: Int { min(5 * intervalMS, 30_000) + 3_000 }
    /// Between two looks of a follower.
    package var pollMS: Int { max(intervalMS / 4, 10) }
    /// A new base is due after so much log, or after so long with any.
    var baseBytes: Int { backlogBytes / 16 }
    var baseMicros: Int64 { Int64(min(retainMS / 4, 3_600_000)) * 1_000 }
    /// A follower that has grown by so much, and by the size of its base, loads the next base.
    var reloadBytes: Int { backlogBytes / 4 }
}

enum ArchiveLimits {
    static let chunkBytes = 4 << 20
    /// An entry takes no further record from this size on.
    static let entryBytes = 4 << 20
    /// A new base is due after so many entries, each of which costs a reader a request.
    static let entriesPerBase = 600
    /// How long closing waits for the last upload. The next start uploads what is left.
    static let closeMS = 5_000
    /// How long opening waits for the bucket, and how long where writes are refused until it has answered.
    static let openMS: Int = 3_000
    static let reopenMS: Int = 10_000
    /// Of one round, where workers compete for the number of the definitions.
    static let publishAttemptsMax = 5
    /// After a load that failed, a follower waits so many polls.
    static let reloadPausePolls = 20
    /// How long a promotion waits for the last commits of a primary that has answered.
    static let handoverMS = 15_000
    /// Changes of definitions that wait for the bucket, each with its time. Further ones are merged.
    static let pendingDefinitionsMax = 64
    /// A change of definitions whose time is known less exactly leaves a gap.
    static let definitionsPrecisionMicros: Int64 = 2_500_000
    /// A record may become durable so much later than its time.
    static let durabilityMicros: Int64 = 10_000_000
}
