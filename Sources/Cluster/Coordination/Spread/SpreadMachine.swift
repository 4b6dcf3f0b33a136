// What the leading master decides of datasets that are spread by date.
//
// Every holder counts the rows of all periods at one state of the source, and loads those that are placed on it. The
// first to finish makes that state the dataset's candidate (`ReadyRule`), which tells the leader the periods. It places
// the new ones, and statements read the candidate once the workers' reports show a copy of each period at it.
//
// A copy that is moved away stays as an extra until all holders of its period serve the state that statements read. All
// that a next leader needs is in the store: it only begins its waits again.

public struct SpreadMachine: Sendable {
    public struct Dataset: Sendable, Hashable {
        public var strategy: SpreadStrategy
        public var copies: Int
        /// Of the candidate.
        public var token: Int64
        /// The candidate's rows by period.
        public var rows: [Int64: Int64]
        /// The same of the earlier state that statements read, empty without one; nil if they read the candidate.
        public var servedRows: [Int64: Int64]?

        public init(
            strategy: SpreadStrategy, copies: Int, token: Int64, rows: [Int64: Int64], servedRows: [Int64: Int64]?
        ) {
            (self.strategy, self.copies, self.token) = (strategy, copies, token)
            (self.rows, self.servedRows) = (rows, servedRows)
        }
    }

    public struct Decision: Sendable, Hashable {
        /// Statements are to read the candidate from now on. To be stored before the placement.
        public var servesCandidate: Bool
        public var placement: SpreadPlacement
    }

    /// What a placement with nothing left to wait for was made from.
    private struct Inputs: Sendable, Hashable {
        let dataset: Dataset
        let candidates: [PlacementCandidate]
        let placement: SpreadPlacement
    }

    /// How long a candidate with one copy of each period waits for the other copies. Without them the loss of one
    /// worker would fail statements; waiting for ever, one worker's full disk would stop all refreshes.
    public static let replicaWaitMS: Int64 = 10_000

    /// How long a worker that is away keeps its periods.
    private let patienceMS: Int64
    private var workers: [String: WorkerReport] = [:]
    private var away: [String: (sinceMS: Int64, candidate: PlacementCandidate)] = [:]
    private var covered: [String: (token: Int64, sinceMS: Int64)] = [:]
    private var settled: [String: Inputs] = [:]

    public init(patienceMS: Int64) { self.patienceMS = patienceMS }

    /// Before each round of decisions, with the running workers and the names of all spread datasets.
    public mutating func observe(_ reports: [WorkerReport], datasets: Set<String>, nowMS: Int64) {
        var running = Dictionary(reports.map { ($0.name, $0) }) { $1 }
        for report in reports where report.isStopping { running[report.name]?.isDraining = true }
        for (name, report) in workers where running[name] == nil {
            // One that was draining is not expected back.
            away[name] = (report.isDraining ? nowMS - patienceMS : nowMS, PlacementCandidate(report))
        }
        workers = running
        away = away.filter { running[$0.key] == nil && nowMS - $0.value.sinceMS < patienceMS * 4 + 1 }
        covered = covered.filter { datasets.contains($0.key) }
        settled = settled.filter { datasets.contains($0.key) }
    }

    /// `name`: as the workers' reports have it. `placement`: as the store has it.
    public mutating func decide(_ name: String, _ dataset: Dataset, placement: SpreadPlacement, nowMS: Int64)
        -> Decision
    {
        let running = workers.values.filter { !$0.isDraining }.sorted { $0.name < $1.name }
            .map { PlacementCandidate($0) }
        let awaited = awaited(of: placement, nowMS: nowMS)
        let inputs = Inputs(dataset: dataset, candidates: running + awaited, placement: placement)
        if awaited.isEmpty, settled[name] == inputs { return Decision(servesCandidate: false, placement: placement) }

        let all = dataset.rows.merging(dataset.servedRows ?? [:]) { own, _ in own }
        let current = Dictionary(uniqueKeysWithValues: all.keys.map { ($0, placement.copies(of: $0)) })
        let holders =
            running.isEmpty
            ? placement.holders
            : dataset.strategy.place(all, of: name, copies: dataset.copies, on: inputs.candidates, current: current)
        let serves = dataset.servedRows != nil && isComplete(name, dataset, holders, placement, nowMS: nowMS)
        let isCurrent = serves || dataset.servedRows == nil
        var extras: [Int64: [String]] = [:]
        for (period, own) in holders {
            if isCurrent, own.allSatisfy({ has($0, period, of: name, at: dataset.token) }) { continue }
            let former = placement.copies(of: period).filter { !own.contains($0) }
            extras[period] = self.extras(period, of: name, holders: own, former: former, running)
        }
        let next = SpreadPlacement(holders: holders, extras: extras)
        settled[name] = dataset.servedRows == nil && next == placement && next.extras.isEmpty ? inputs : nil
        return Decision(servesCandidate: serves, placement: next)
    }

    /// The placement's workers that may be back soon. For a new leader their time away begins now.
    private mutating func awaited(of placement: SpreadPlacement, nowMS: Int64) -> [PlacementCandidate] {
        var awaited: [PlacementCandidate] = []
        for name in placement.workers where workers[name] == nil {
            let usual = workers.values.reduce(0) { $0 + $1.capacityBytes } / Int64(max(workers.count, 1))
            let known = away[name] ?? (sinceMS: nowMS, candidate: PlacementCandidate(name, capacityBytes: usual))
            away[name] = known
            guard nowMS - known.sinceMS < patienceMS else { continue }
            awaited.append(known.candidate)
        }
        return awaited
    }

    private func has(_ worker: String, _ period: Int64, of name: String, at token: Int64) -> Bool {
        workers[worker]?.serving[name] == token && workers[worker]?.holds(period, of: name) == true
    }

    private mutating func isComplete(
        _ name: String, _ dataset: Dataset, _ holders: [Int64: [String]], _ placement: SpreadPlacement, nowMS: Int64
    ) -> Bool {
        var lacksReplica = false
        for period in dataset.rows.keys {
            guard placement.copies(of: period).contains(where: { has($0, period, of: name, at: dataset.token) }) else {
                covered[name] = nil
                return false
            }
            let running = (holders[period] ?? []).filter { workers[$0] != nil }
            lacksReplica = lacksReplica || running.contains { !has($0, period, of: name, at: dataset.token) }
        }
        let sinceMS = covered[name].flatMap { $0.token == dataset.token ? $0.sinceMS : nil } ?? nowMS
        covered[name] = (dataset.token, sinceMS)
        return !lacksReplica || nowMS - sinceMS >= Self.replicaWaitMS
    }

    /// The former copies that have the period. If no holder runs, also one that is loading it, or else a new one.
    private func extras(
        _ period: Int64, of name: String, holders: [String], former: [String], _ running: [PlacementCandidate]
    ) -> [String] {
        let loaded = former.filter { workers[$0]?.holds(period, of: name) == true }
        guard loaded.isEmpty, holders.allSatisfy({ workers[$0] == nil }) else { return loaded }
        if let loading = former.first(where: { workers[$0]?.isDraining == false }) { return [loading] }
        let unit = PlacementUnit("\(name)/\(period)", copies: 1)
        return ConsistentHash().place([unit], on: running, current: [:])[unit.name] ?? []
    }
}
