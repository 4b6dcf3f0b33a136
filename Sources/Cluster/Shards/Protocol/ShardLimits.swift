enum ShardLimits {
    /// How often a statement that waits for shards looks whether it was cancelled, and REFRESH whether all have loaded.
    static let pollNanos: UInt64 = 50_000_000
    /// How long a worker that did not answer is asked last.
    static let shunNanos: UInt64 = 5_000_000_000
    /// How often shards that differ ask their source again.
    static let catchUpNanos: UInt64 = 1_000_000_000
    /// How long REFRESH tries again while shards have no worker, or do not come to one state of the source.
    static let refreshNanos: UInt64 = 60_000_000_000
    /// How long a tenant's engine for stages is kept unused.
    static let idleEngineNanos: UInt64 = 300_000_000_000
    /// The same if it has stored subqueries, which cost far more to make again.
    static let idleStoringEngineNanos: UInt64 = 3_600_000_000_000
    /// The plans of parts that one connection keeps.
    static let partPlansMax: Int = 64
    /// How long statements do without a replica that a holder has lacked.
    static let avoidedReplicaNanos: UInt64 = 2_000_000_000
    /// A tenant's stages that may wait for a thread at one worker.
    static let queuedStagesMax = 1_024
    /// How long a statement asks again for a period that is just moving.
    static let movingNanos: UInt64 = 2_000_000_000
    /// How often REFRESH asks the holders of a spread dataset whether they have loaded.
    static let followNanos: UInt64 = 500_000_000
    /// How often a spread dataset's holders are asked whether their loads fail.
    static let checkNanos: UInt64 = 3_000_000_000
    /// Links to one worker that are kept for a tenant's next stages, and for how long. The worker waits twice as long.
    static let idleLinksMax: Int = 16
    static let idleLinkNanos: UInt64 = 30_000_000_000
    static let frameBytesMax = Int(Int32.max)
}
