internal import DuckDBKit
internal import Glibc
internal import Scheduling

/// All that the advisor knows of one subquery.
struct SubqueryRecord<Statement: Sendable>: Sendable {
    enum State: String, Sendable {
        case learning = "LEARNING"
        /// Its build was estimated, and waits for funds or for more statements to gain from it.
        case deferred = "DEFERRED"
        case building = "BUILDING"
        case ready = "READY"
        /// An input has changed, and the rows serve those who accept their age.
        case stale = "STALE"
        case outdated = "OUTDATED"
        case dropped = "DROPPED"
    }

    struct BuildCost: Sendable {
        /// Of the last build of all rows.
        var buildNanos: Int = 0
        var buildSeconds: Double = 0
        var spentNanos: Int = 0
        /// Of the next build; 0 until a sample or a build has told.
        var estimatedNanos: Int = 0
        /// The part of it whose rows no statement has read, and the part of that whose rows one still may read.
        var unreadNanos: Int = 0
        var awaitedNanos: Int = 0
    }

    struct PatchHistory: Sendable {
        var key: String?
        var count: Int = 0
        var keys: Int = 0
        var nanos: Int = 0
    }

    let number: Int
    /// The latest that had it, and from which it is built.
    var statement: Statement
    /// The names of its datasets and tables, by their ids.
    var inputs: [String: String]
    /// As of the last statement that it did not serve.
    var tableBytes: [String: Int] = [:]
    /// Of the last build.
    var sql: String?
    var demand = SubqueryDemand()
    /// The subqueries around it and inside it. Their statements' time is the same time.
    var relatives: Set<Subquery.Digest> = []

    /// Since the last build: some of the statements that it did not serve, and what they spent on it.
    var statements: Set<Int> = []
    var creditNanos: Int = 0
    var neededCreditNanos: Int
    var dueSince: Double?
    var pausedUntil: Double = 0
    var seenAt: Double = 0

    var state: State = .learning
    var reason: String?
    /// Of the stored rows; nil without any.
    var size: (rows: Int, bytes: Int)? { didSet { if size == nil { patching = nil } } }
    /// When they were last known to be current, and what has changed since.
    var currentAt: Double = 0
    var change: StoredSet.Inputs = .current
    /// Whether a statement has read them.
    var isInUse: Bool = false
    /// When that last happened, or they were built.
    var readAt: Double = 0
    /// After a failed build only new credit brings another.
    var hasFailed: Bool = false
    /// When each `max_staleness` was last asked with.
    var tolerances: [Double: Double] = [:]
    var cost: BuildCost = BuildCost()
    /// How often current rows were replaced for other columns or conditions.
    var replacements: Int = 0
    /// How many builds in a row were outdated before anybody read them.
    var wastedBuilds: Int = 0
    /// Set if its outdated rows had repaid their build, so that no statement has to miss them.
    var rebuildAt: Double?

    /// nil once the rows cannot follow their inputs.
    var patching: Patching?
    var patches: PatchHistory = PatchHistory()
    /// Why a patch last could not do.
    var rebuildReason: String?
    /// Its rows were seen to be outdated for good.
    var isOutdated: Bool = false

    /// By shape: what a statement took without the stored rows.
    var baselines: [Int: Int] = [:]
    var hits: Int = 0
    var savedNanos: Int = 0
    /// By shape, for those that have a baseline.
    var trials: [Int: ShapeTrial] = [:]
    /// Saved or expected time, as of `seenAt`.
    private var recentNanos: Double = 0

    init(number: Int, statement: Statement, inputs: [String: String], neededCreditNanos: Int) {
        (self.number, self.statement, self.inputs) = (number, statement, inputs)
        self.neededCreditNanos = neededCreditNanos
    }

    var item: LearningItem { LearningItem(.storedSubquery, relation: relations, name: String(number)) }
    var relations: String { Set(inputs.values).sorted().joined(separator: ", ") }

    /// The measure by which rollups compete too: saved work, which fades, for each byte.
    func benefit(at now: Double) -> Double { faded(at: now) / Double(max(size?.bytes ?? 1, 1)) }

    mutating func see(addingNanos nanos: Int, at now: Double) {
        (recentNanos, seenAt) = (max(0, faded(at: now) + Double(nanos)), now)
    }

    private func faded(at now: Double) -> Double {
        recentNanos * exp2((seenAt - now) / StoredLimits.benefitHalfLifeSeconds)
    }

    mutating func forgetCredit() { (statements, creditNanos, dueSince) = ([], 0, nil) }

    /// What it is when no build runs.
    var restingState: State {
        if size == nil { return .dropped }
        return change == .current ? .ready : !tolerances.isEmpty ? .stale : patching == nil ? .outdated : .ready
    }

    /// A build must leave time in which its rows are young enough.
    func isWorthTolerating(_ seconds: Double) -> Bool { seconds > cost.buildSeconds * StoredLimits.rebuildLeadFactor }

    mutating func tolerate(_ seconds: Double, at now: Double) {
        guard isWorthTolerating(seconds), tolerances[seconds] != nil || tolerances.count < StoredLimits.tolerancesMax
        else { return }
        tolerances[seconds] = now
    }

    /// Only statements that miss the rows from now on ask for a rebuild.
    mutating func stopPatching(_ reason: String) {
        (patching, rebuildReason) = (nil, reason)
        forgetCredit()
    }
}
