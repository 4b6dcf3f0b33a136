// What a gateway knows of the cluster, and to whom it brings a tenant's client. It is kept when the store does not answer: what was true a
// moment ago is the best there is, and a worker that is gone shows that by itself.

public struct RoutingMap: Sendable {
    private(set) public var workers: [String: WorkerReport] = [:]
    /// By tenant.
    public var homes: [String: HomeRecord] = [:]
    /// The homes of databases and stream tasks, with those that were dropped lately.
    public var parts: [HomeID: HomeRecord] = [:]
    /// The workers at which parts are to be served.
    public var wanted: [HomeID: String] = [:]
    private var ready: [String: [String: Int64]] = [:]
    private var assigned: [String: [String]] = [:]
    /// By dataset and worker, the last set that it was heard to serve. A new set is READY a moment before anybody reports it: then this tells a worker that
    /// is one set behind from one that stopped loading long ago.
    private var served: [String: [String: Int64]] = [:]

    public init() {}

    public mutating func worker(_ report: WorkerReport) {
        workers[report.name] = report
        for (dataset, token) in report.serving { loaded(dataset, token: token, by: report.name) }
    }

    /// The worker that made a set READY has it before its report says so.
    public mutating func loaded(_ dataset: String, token: Int64, by worker: String) {
        let known = served[dataset]?[worker] ?? 0
        served[dataset, default: [:]][worker] = max(known, token)
    }

    public mutating func workerGone(_ name: String) { workers[name] = nil }
    public mutating func assign(_ unit: String, _ names: [String]) { assigned[unit] = names.isEmpty ? nil : names }

    /// nil: the dataset has no READY set any more.
    public mutating func ready(_ unit: String, dataset: String, token: Int64?) {
        ready[unit, default: [:]][dataset] = token
        if token == nil { served[dataset] = nil }
        if ready[unit]?.isEmpty == true { ready[unit] = nil }
    }

    /// Workers for a statement that reads these datasets of a unit (nil: any of them), the best first; `turn` spreads clients over equals.
    ///
    ///   1  has each dataset's newest READY set
    ///   2  has some: it asks the source for the others, or says that they are not ready
    ///   3  is leaving, or has none
    ///
    /// Nobody answers with a part: what a worker lacks it does not leave out.
    public func route(_ unit: String, datasets: [String]? = nil, turn: Int) -> [WorkerReport] {
        let (best, others) = rank(unit, datasets: datasets)
        let first = turn % max(1, best.count)
        return best[first...] + best[..<first] + others
    }

    /// The workers that are equally good, and the rest in their order.
    public func rank(_ unit: String, datasets: [String]?) -> (best: [WorkerReport], others: [WorkerReport]) {
        let sets = ready[unit] ?? [:]
        let wanted = datasets ?? Array(sets.keys)
        let holders = (wanted.isEmpty ? [unit] : wanted).compactMap { assigned[$0] ?? assigned[unit] }
        func rank(_ worker: WorkerReport) -> (Int, Int, Int, Int, Int) {
            let lacking = wanted.filter { sets[$0] != nil && worker.serving[$0] != sets[$0] }
            let ahead = lacking.compactMap { served[$0] }.reduce(0) { sum, tokens in sum + tokens.values.count { $0 > tokens[worker.name] ?? 0 } }
            // One that is leaving answers well, but its clients would have to move soon. Equals are of one release, so that a client who is spread
            // over them is not answered by two in turns.
            return (lacking.count, holders.count { !$0.contains(worker.name) }, ahead, worker.isDraining ? 1 : 0, worker.release.reduce(0) { $0 &* 1_000 &- $1 })
        }
        let ranked = workers.values.map { (rank: rank($0), worker: $0) }.sorted { $0.rank == $1.rank ? $0.worker.name < $1.worker.name : $0.rank < $1.rank }
        let best = ranked.prefix { $0.rank == ranked[0].rank }.map(\.worker)
        return (best, ranked.dropFirst(best.count).map(\.worker))
    }
}
