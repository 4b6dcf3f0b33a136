internal import DuckDBKit
internal import Glibc

/// All that the advisor knows of one subquery.
struct SubqueryRecord<Statement: Sendable>: Sendable {
    enum State: String, Sendable {
        case learning = "LEARNING"
        case building = "BUILDING"
        case ready = "READY"
        case outdated = "OUTDATED"
        case dropped = "DROPPED"
    }

    let number: Int
    /// The latest that had it, and from which it is built.
    var statement: Statement
    /// The names of its datasets, by their ids.
    var inputs: [String: String]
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
    var size: (rows: Int, bytes: Int)?
    var buildNanos: Int = 0
    var spentNanos: Int = 0
    /// How often current rows were replaced for other columns or conditions.
    var replacements: Int = 0

    /// By shape: what a statement took without the stored rows.
    var baselines: [Int: Int] = [:]
    var hits: Int = 0
    var savedNanos: Int = 0
    /// Since the last build: the uses that had a baseline, its sum, and what they saved.
    var trial: (hits: Int, baselineNanos: Int, savedNanos: Int) = (0, 0, 0)
    /// Saved or expected time, as of `seenAt`.
    private var recentNanos: Double = 0

    init(number: Int, statement: Statement, inputs: [String: String], neededCreditNanos: Int) {
        (self.number, self.statement, self.inputs) = (number, statement, inputs)
        self.neededCreditNanos = neededCreditNanos
    }

    /// The measure by which rollups compete too: saved work, which fades, for each byte.
    func benefit(at now: Double) -> Double { faded(at: now) / Double(max(size?.bytes ?? 1, 1)) }

    mutating func see(addingNanos nanos: Int, at now: Double) {
        (recentNanos, seenAt) = (max(0, faded(at: now) + Double(nanos)), now)
    }

    private func faded(at now: Double) -> Double {
        recentNanos * exp2((seenAt - now) / StoredLimits.benefitHalfLifeSeconds)
    }

    mutating func forgetCredit() { (statements, creditNanos, dueSince) = ([], 0, nil) }
}
