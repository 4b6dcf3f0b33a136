// Which subqueries to store, by what statements have measurably spent on them. No I/O and no clock: the caller reports
// statements and builds, and removes the rows of the keys that it is given.
//
//   LEARNING ── enough credit ──> BUILDING ──> READY ── no patch is possible ──> STALE ──> OUTDATED ── funds ───┐
//                                    │  ▲        │ does not pay, or does not fit   │ in use, and funds            │
//                          it failed └──┼─> DROPPED ── after a pause, more credit ─┤                              │
//                                       └──────────────────────────────────────────┴───── with credit ────────────┘
//
// A build starts only if the tenant's account covers its estimate. The first makes that estimate from samples, and may
// end there: the subquery is then DEFERRED.
//
// STALE rows serve sessions with `max_staleness`, and are rebuilt before they are too old for them. OUTDATED rows serve
// nobody and are freed; those that had repaid their build are rebuilt at once.
//
// A statement's time is credited to each of its subqueries by their estimated shares of its work. So one that many
// reports have wins over a larger one that few have, and of those that the same reports have, the largest wins.
package import DuckDBKit
internal import Scheduling

/// One statement that has run to its end.
package struct SubqueryUse: Sendable {
    package var subqueries: [Subquery]
    /// Hashes of its text without literals, and of these.
    package var shape: Int
    package var constants: Int
    /// The CPU time of executing it.
    package var nanos: Int
    /// How old an answer it accepted.
    var maxStalenessSeconds: Double = 0
    /// The runs that it stands for in the credit of builds. A recipe reports fewer than it has seen.
    package var weight: Double = 1

    package init(_ subqueries: [Subquery], shape: Int, constants: Int, nanos: Int) {
        (self.subqueries, self.shape, self.constants, self.nanos) = (subqueries, shape, constants, nanos)
    }
}

struct BuildOrder<Statement: Sendable>: Sendable {
    let number: Int
    let statement: Statement
    let inputs: [String]
    let extraction: Extraction
    let item: LearningItem
    /// 0 if it has none yet.
    let estimatedNanos: Int
    /// What it is expected to save.
    let gainNanos: Int
    /// Of the inputs that are tables.
    let tableBytes: Int
    /// Sessions read the stale rows that it replaces, and those will soon be too old for them.
    let isUrgent: Bool
}

enum BuildOutcome: Sendable, Equatable {
    /// Without a key, patches can only tell that a change does not concern the rows.
    case built(rows: Int, bytes: Int, isPatchable: Bool = false, key: String? = nil)
    /// The reason has no value of a row in it.
    case failed(reason: String)
    /// It costs about so much, and that is more than there was to spend on it.
    case deferred(estimatedNanos: Int, reason: String)
}

struct SubqueryAdvisor<Statement: Sendable>: Sendable {
    typealias Record = SubqueryRecord<Statement>

    let limits: StoredLimits
    var records: [Subquery.Digest: Record] = [:]
    /// The estimate of the best build that was due at the last look, if the funds did not cover it.
    private(set) var claimedNanos: Int = 0
    private var quietAt: Double = 0
    private var recordCount: Int = 0
    /// Shapes that are slower with rows which others gain from, and until when they do without them.
    private var harmedUntil: [Int: Double] = [:]
    /// Of the build that is running: when it was ordered, and whether it only renews the same rows.
    private var running: (orderedAt: Double, isRenewal: Bool) = (0, false)

    init(limits: StoredLimits) { self.limits = limits }

    /// Returns the keys of stored subqueries that have turned out not to pay.
    mutating func observe(_ use: SubqueryUse, of statement: Statement, at now: Double) -> [Subquery.Digest] {
        var useless: [Subquery.Digest] = []
        let served = use.subqueries.count(where: \.isServed)
        for (index, subquery) in use.subqueries.enumerated() {
            let nanos = Int(Double(use.nanos) * subquery.share)
            if subquery.isServed {
                if !noteHit(subquery.key, use, among: served, at: now) { useless.append(subquery.key) }
            } else if lacksOnlyPatch(index, of: use) {
                // A build would give it nothing that a patch does not.
                records[subquery.key]?.see(addingNanos: 0, at: now)
            } else if nanos >= limits.statementNanosMin {
                noteDemand(index, use, nanos: Int(Double(nanos) * use.weight), statement, at: now)
            }
        }
        return useless
    }

    /// Whether the subquery, or one around it, has stored rows that would serve it once they are patched.
    private func lacksOnlyPatch(_ index: Int, of use: SubqueryUse) -> Bool {
        sequence(first: index) { use.subqueries[$0].parent }.contains {
            use.subqueries[$0].fits && records[use.subqueries[$0].key]?.patching != nil
        }
    }

    /// Whether statements of the shape should read no stored subquery.
    func isHarmed(_ shape: Int, at now: Double) -> Bool { harmedUntil[shape].map { now < $0 } ?? false }

    /// Returns whether it still pays for any shape.
    private mutating func noteHit(_ key: Subquery.Digest, _ use: SubqueryUse, among count: Int, at now: Double) -> Bool
    {
        guard var record = records[key], record.size != nil else { return true }
        defer { records[key] = record }
        (record.hits, record.isInUse, record.readAt) = (record.hits + 1, true, now)
        record.cost.unreadNanos -= exchange(&record.cost.awaitedNanos, with: 0)
        record.tolerate(use.maxStalenessSeconds, at: now)
        let baseline = record.baselines[use.shape]
        let saved = baseline.map { ($0 - use.nanos) / count } ?? 0
        record.savedNanos += saved
        record.see(addingNanos: saved, at: now)
        guard limits.dropsUnprofitable else { return true }
        guard let baseline, record.state == .ready || record.state == .stale else { return true }
        record.trials[use.shape, default: ShapeTrial(at: now)].add(
            baselineNanos: baseline / count, savedNanos: saved, at: now)
        guard let trial = record.trials[use.shape], let failure = trial.failure else { return true }
        if record.trials.values.contains(where: { $0.needsRows(at: now) }) {
            if trial.isHarmed {
                harmedUntil = harmedUntil.filter { now < $0.value }
                harmedUntil[use.shape] = now + StoredLimits.unjudgedSeconds
            }
            return true
        }
        Self.drop(&record, failure, at: now)
        return false
    }

    private mutating func noteDemand(
        _ index: Int, _ use: SubqueryUse, nanos: Int, _ statement: Statement, at now: Double
    ) {
        let subquery = use.subqueries[index]
        if subquery.onlyAddsColumns {
            records[subquery.key]?.demand.add(columns: subquery.columns)
            records[subquery.key]?.creditNanos += nanos
            if records[subquery.key]?.statements.count ?? 0 < limits.statementsMin {
                records[subquery.key]?.statements.insert(use.constants)
            }
            return
        }
        if records[subquery.key] == nil {
            guard makeRoom() else { return }
            recordCount += 1
        }
        var record =
            records.removeValue(forKey: subquery.key)
            ?? Record(number: recordCount, statement: statement, inputs: [:], neededCreditNanos: limits.creditNanosMin)
        (record.statement, record.inputs) = (statement, subquery.inputs)
        // The page's next tile is heard of only when it has ended, and may take as long as this one.
        quietAt = max(quietAt, now + limits.quietSeconds * max(1, Double(use.nanos) / StoredLimits.quickNanos))
        record.demand.add(subquery)
        if record.demand.isTooWide {
            record.demand = SubqueryDemand()
            record.demand.add(subquery)
        }
        (record.creditNanos, record.tableBytes) = (record.creditNanos + nanos, subquery.tableBytes)
        record.tolerate(use.maxStalenessSeconds, at: now)
        record.see(addingNanos: record.size == nil ? nanos : 0, at: now)
        if record.statements.count < limits.statementsMin { record.statements.insert(use.constants) }
        if record.baselines.count < StoredLimits.shapesMax || record.baselines[use.shape] != nil {
            // The first run of a shape also pays for ids and indexes.
            record.baselines[use.shape] = min(use.nanos, 2 * (record.baselines[use.shape] ?? use.nanos))
        }
        var parent = subquery.parent
        while let outer = parent.map({ use.subqueries[$0] }) {
            if records[outer.key] != nil {
                record.relatives.insert(outer.key)
                records[outer.key]?.relatives.insert(subquery.key)
            }
            parent = outer.parent
        }
        records[subquery.key] = record
    }

    private mutating func makeRoom() -> Bool { records.count < StoredLimits.subqueriesMax || forgetOne() }

    /// Forgets subqueries without rows until the statements of the others fit.
    mutating func forgetStatements(beyond bytesMax: Int, size: (Statement) -> Int) {
        while records.values.reduce(0, { $0 + size($1.statement) }) > bytesMax, forgetOne() {}
    }

    /// A literal inside a subquery gives it a new key in each statement, and those records go first.
    private mutating func forgetOne() -> Bool {
        func rank(_ record: Record) -> (Int, Double) {
            (record.state == .learning && record.statements.count < limits.statementsMin ? 0 : 1, record.seenAt)
        }
        let idle = records.filter { $0.value.size == nil && $0.value.state != .building }
        guard let (key, oldest) = idle.min(by: { rank($0.value) < rank($1.value) }) else { return false }
        records[key] = nil
        for relative in oldest.relatives { records[relative]?.relatives.remove(key) }
        return true
    }

    /// The next build, if one is due, `funds` cover it, and none is running. `buildEnded` must follow.
    mutating func nextBuild(at now: Double, funds: Int) -> BuildOrder<Statement>? {
        claimedNanos = 0
        guard !records.values.contains(where: { $0.state == .building }) else { return nil }
        let due: [(key: Subquery.Digest, value: Record)] = urgentRebuilds(at: now) + demanded(at: now)
        guard let (key, record) = due.first(where: { $0.value.cost.estimatedNanos < funds }) else {
            claimedNanos = due.first?.value.cost.estimatedNanos ?? 0
            return nil
        }
        let isFragmented: Bool = record.patching?.isFragmented == true
        running = (now, record.state == .outdated || record.state == .stale || isFragmented)
        if isFragmented { records[key]?.rebuildReason = "patches have replaced an eighth of its rows" }
        records[key]?.state = .building
        return BuildOrder(
            number: record.number, statement: record.statement, inputs: Array(record.inputs.keys),
            extraction: record.demand.extraction(of: key), item: record.item,
            estimatedNanos: record.cost.estimatedNanos, gainNanos: running.isRenewal ? .max : gain(of: record),
            tableBytes: record.tableBytes.values.reduce(0, +), isUrgent: record.state == .stale && record.isOutdated)
    }

    private func gain(of record: Record) -> Int { record.creditNanos * limits.gainFactor }

    /// Of those in use whose inputs have changed. No statement has to miss them first, and no pause is waited for.
    private func urgentRebuilds(at now: Double) -> [(key: Subquery.Digest, value: Record)] {
        let allSeconds = records.values.reduce(0) { $0 + ($1.isOutdated && $1.size != nil ? $1.cost.buildSeconds : 0) }
        func dueAt(_ record: Record) -> Double {
            if let patching = record.patching { return patching.isFragmented ? now : .infinity }
            guard record.isOutdated, record.size != nil, let tolerance = record.tolerances.keys.min() else {
                return record.state == .outdated ? record.rebuildAt ?? .infinity : .infinity
            }
            let lead = max(tolerance * StoredLimits.rebuildLeadShare, allSeconds * StoredLimits.rebuildLeadFactor)
            return record.currentAt + tolerance - lead
        }
        let due = records.filter { $1.isInUse && !$1.hasFailed && dueAt($1) <= now }
        return due.sorted { dueAt($0.value) < dueAt($1.value) }
    }

    /// The best gain first. A subquery waits for a better one around it or inside it, even if only its own build is
    /// covered: that build would use up the funds and the credit of both.
    private mutating func demanded(at now: Double) -> [(key: Subquery.Digest, value: Record)] {
        let due = records.filter { isDue($0.value, at: now) }
        for key in due.keys where records[key]?.dueSince == nil { records[key]?.dueSince = now }
        let hasWaited = due.values.contains { now - ($0.dueSince ?? now) >= limits.patienceSeconds }
        guard hasWaited || now >= quietAt else { return [] }
        func net(_ record: Record) -> Int { gain(of: record) - record.cost.estimatedNanos }
        let ordered = due.sorted { (net($0.value), $1.value.number) > (net($1.value), $0.value.number) }
        return ordered.reduce(into: []) { chosen, next in
            if !chosen.contains(where: { $0.value.relatives.contains(next.key) }) { chosen.append(next) }
        }
    }

    private func isDue(_ record: Record, at now: Double) -> Bool {
        record.statements.count >= limits.statementsMin && record.creditNanos >= record.neededCreditNanos
            && now >= record.pausedUntil && gain(of: record) >= record.cost.estimatedNanos
    }

    func hasBuilds(at now: Double, funds: Int) -> Bool {
        records.values.contains { $0.state == .building || isDue($0, at: now) && $0.cost.estimatedNanos < funds }
    }

    mutating func describe(_ key: Subquery.Digest, sql: String) { records[key]?.sql = sql }

    mutating func buildEnded(_ key: Subquery.Digest, _ outcome: BuildOutcome, nanos: Int, at now: Double) {
        guard var record = records[key] else { return }
        defer { records[key] = record }
        record.cost.spentNanos += nanos
        record.cost.unreadNanos += nanos
        switch outcome {
        case .built(let rows, let bytes, let isPatchable, let patchKey):
            // Two statements may compute different columns from the same rows, and would take turns for ever.
            record.replacements = record.size == nil || running.isRenewal ? 0 : record.replacements + 1
            let isSettling = record.replacements < StoredLimits.freeReplacements
            record.neededCreditNanos =
                isSettling ? limits.creditNanosMin : max(record.creditNanos, nanos) * StoredLimits.retryCreditFactor
            (record.state, record.reason, record.size) = (.ready, nil, (rows, bytes))
            (record.cost.buildNanos, record.cost.buildSeconds) = (nanos, now - running.orderedAt)
            (record.cost.estimatedNanos, record.readAt) = (nanos, now)
            (record.patching, record.patches.key, record.isOutdated, record.rebuildAt) = (
                Patching(), patchKey, false, nil
            )
            if !isPatchable { record.stopPatching("its statement could not be planned for patches") }
            (record.currentAt, record.change) = (running.orderedAt, .current)
            (record.isInUse, record.hasFailed, record.cost.awaitedNanos) = (false, false, nanos)
            record.tolerances = record.tolerances.filter { [record] in record.isWorthTolerating($0.key) }
            record.trials = record.baselines.mapValues { _ in ShapeTrial(at: now) }
            record.forgetCredit()
            for relative in record.relatives { records[relative]?.forgetCredit() }
        case .deferred(let estimatedNanos, let reason):
            (record.state, record.reason) = (record.size == nil ? .deferred : record.restingState, reason)
            record.cost.estimatedNanos = estimatedNanos
            // With its comparisons it has fewer rows.
            if !record.demand.appliesComparisons, record.demand.hasConstantComparison, estimatedNanos > gain(of: record)
            {
                (record.demand.appliesComparisons, record.cost.estimatedNanos) = (true, 0)
            }
        case .failed(let reason):
            (record.state, record.reason, record.hasFailed) = (record.restingState, reason, true)
            if !record.demand.appliesComparisons, record.demand.hasConstantComparison {
                (record.demand.appliesComparisons, record.cost.estimatedNanos) = (true, 0)
            } else {
                record.neededCreditNanos = max(record.creditNanos, nanos) * StoredLimits.retryCreditFactor
                record.dueSince = nil
            }
        }
    }

    /// With each comparison of its inputs with their present state. Returns whether its rows are still of use.
    mutating func checked(_ key: Subquery.Digest, _ inputs: StoredSet.Inputs, at now: Double) -> Bool {
        guard var record = records[key], record.size != nil else { return false }
        defer { records[key] = record }
        if now - record.readAt >= (record.isInUse ? StoredLimits.unreadSeconds : StoredLimits.neverReadSeconds) {
            Self.drop(&record, "no statement has read it for long", at: now)
            return false
        }
        record.tolerances = record.tolerances.filter { now - $1 < max(2 * $0, StoredLimits.toleranceSecondsMin) }
        guard inputs != .current else {
            if !record.isOutdated { (record.change, record.currentAt) = (.current, now) }
            record.patching?.changedAt = nil
            return true
        }
        record.change = inputs
        if inputs == .redefined {
            record.stopPatching("a dataset or table that it reads was truncated, altered or dropped")
        } else if record.patching != nil, now - record.seenAt >= StoredLimits.patchedIdleSeconds {
            record.stopPatching("no statement has read it for an hour")
        }
        if record.patching?.changedAt == nil { record.patching?.changedAt = now }
        if record.patching == nil, !record.isOutdated { outdate(&record, at: now) }
        let isTolerated = record.tolerances.keys.contains { now - record.currentAt <= $0 }
        if inputs == .redefined || !isTolerated && record.patching == nil { record.size = nil }
        if record.state != .building { record.state = record.size == nil ? .outdated : isTolerated ? .stale : .ready }
        return record.size != nil
    }

    private func outdate(_ record: inout Record, at now: Double) {
        (record.isOutdated, record.reason) = (true, "a dataset or table that it reads has changed")
        record.wastedBuilds = record.isInUse ? 0 : min(record.wastedBuilds + 1, StoredLimits.wastedBuildsMax)
        let hasPaid: Bool = record.trials.values.reduce(0) { $0 + max($1.savedNanos, 0) } >= record.cost.buildNanos
        if hasPaid, record.change != .redefined, now - record.seenAt < StoredLimits.unjudgedSeconds {
            record.rebuildAt = now + limits.datasetPatchSeconds
        } else if !hasPaid, !record.tableBytes.isEmpty {
            // Tables may change again at any time.
            record.neededCreditNanos = max(record.neededCreditNanos, record.cost.buildNanos << record.wastedBuilds)
        }
    }

    /// Returns the keys of the stored subqueries that must go for the others to fit, the least beneficial first.
    mutating func evict(toBytes bytesMax: Int, at now: Double) -> [Subquery.Digest] {
        let stored = records.filter { $0.value.size != nil }
        var bytes = stored.values.reduce(0) { $0 + ($1.size?.bytes ?? 0) }
        var evicted: [Subquery.Digest] = []
        for (key, var record) in stored.sorted(by: { $0.value.benefit(at: now) < $1.value.benefit(at: now) }) {
            guard bytes > bytesMax else { break }
            bytes -= record.size?.bytes ?? 0
            Self.drop(&record, "its memory was needed", at: now)
            records[key] = record
            evicted.append(key)
        }
        return evicted
    }

    /// After a wrong answer over these relations. Returns the keys of the stored subqueries that it may have read.
    mutating func distrust(over relations: Set<String>, at now: Double) -> [Subquery.Digest] {
        let suspect: [Subquery.Digest: Record] = records.filter {
            $1.size != nil && relations.isSuperset(of: $1.inputs.values)
        }
        for (key, var record) in suspect {
            Self.drop(&record, "an answer over its inputs failed its check", at: now)
            records[key] = record
        }
        return Array(suspect.keys)
    }

    /// After a patch of its rows has broken an invariant. Returns the rows to free.
    mutating func distrust(_ key: Subquery.Digest, at now: Double) -> [Subquery.Digest] {
        guard var record = records[key] else { return [key] }
        Self.drop(&record, "a patch failed an internal check", at: now)
        records[key] = record
        return [key]
    }

    private static func drop(_ record: inout Record, _ reason: String, at now: Double) {
        if record.state != .building { record.state = .dropped }
        (record.size, record.reason, record.pausedUntil) = (nil, reason, now + StoredLimits.droppedSeconds)
        record.neededCreditNanos =
            max(record.neededCreditNanos, record.cost.buildNanos) * StoredLimits.retryCreditFactor
        record.forgetCredit()
    }
}
