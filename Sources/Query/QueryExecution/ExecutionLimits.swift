/// The limits of executors and their plans.
package enum ExecutionLimits {
    /// The longest text whose plan is kept.
    static let planTextBytesMax = 64 << 10
    /// Batches that are awaited for the result cache. A hash aggregate gives a small one for each partition.
    static let cachedBatchesMax = 256
    /// Bytes that kept plans must have held for a statement that found no memory to be tried again.
    static let memoryWorthGivingUp = 1 << 20
    /// The texts that an executor keeps plans for: statements, a template for each tile, and a filter for each page.
    package static let plansPerExecutorMax: Int = 384
    /// How often an unused template or generic plan is passed over when it would be evicted.
    static let planSpareRounds: UInt8 = 8
    /// About what a kept plan takes for each relation or aggregate, and for each byte of its text.
    static let planPartBytes: Int = 16 << 10
    static let planBytesPerTextByte: Int = 80
    /// A plan with more bytes of large constants is not kept.
    static let planConstantBytesMax = 256 << 10
    /// Rows of relations read at most by a plan that serves all values of its parameters: reading more takes longer than planning anew.
    static let openPlanRowsMax = 50_000
    /// Such a plan compares each row with each parameter of an IN (…); of constants the engine makes a hash table.
    static let openPlanParametersMax = 64
    /// The first runs of a generic plan leave its indexes to warm-ups.
    static let genericDeferredRunsMax: Int = 4
    /// The generic plans of one statement: for NULLs, booleans, the digits of decimals, and values that a plan needs.
    static let planVariantsMax: Int = 12
    /// Beside a longer run, a template saves too little planning to do without stored subqueries for it.
    static let templateRunNanosMax: Int = 15_000_000
    /// What an administrator has beyond the limits, to list sessions and to cancel.
    static let reservedThreads: Int = 2
    static let reservedExecutors: Int = 4
    /// How long an executor stays unused before it is closed, unless it is among those that are always kept.
    package static let executorIdleSeconds: Int = 10
    /// Batches fetched in one hop, and the bytes after which a hop ends earlier.
    package static let groupBatchesMax = 16
    package static let groupBytesMax = 2 << 20
}
