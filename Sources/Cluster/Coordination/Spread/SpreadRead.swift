/// Whom one statement asks for which periods of a spread dataset. Every period that it needs is in exactly one share
/// that is answered, or the statement fails.
///
/// A share has all periods for which its worker is the choice, also those outside the statement's range. They add no
/// rows, and the worker sees the same few shares again and again, for which it keeps what it has prepared.
public struct SpreadRead: Sendable {
    public struct Share: Sendable, Hashable {
        public let worker: String
        public let periods: [Int64]
    }

    /// What the statement knows of the cluster when it deals.
    public struct Cluster: Sendable {
        public var placement: SpreadPlacement
        /// Of each running worker, the periods that it reports.
        public var held: [String: Set<Int64>]
        /// Workers that did not answer a moment ago. They are asked last.
        public var shunned: Set<String>

        public init(placement: SpreadPlacement, held: [String: Set<Int64>], shunned: Set<String> = []) {
            (self.placement, self.held, self.shunned) = (placement, held, shunned)
        }
    }

    public enum Step: Sendable, Hashable {
        case ask([Share])
        case done
        /// No copy of this period is left to ask. `mayPass`: a worker that should have it has refused, as happens for
        /// a moment while it moves.
        case unserved(period: Int64, mayPass: Bool)
    }

    private let needed: Set<Int64>
    /// Held periods when the statement's snapshot was published. They keep that snapshot for a while.
    private let formerWorkers: [String]
    private var rotation = 0
    /// In no share that was answered or is being asked.
    private var open: Set<Int64>
    private var failed: Set<String> = []
    private var lacking: [String: Set<Int64>] = [:]

    /// `turn` counts statements. Those whose range is at one worker, such as today's, take turns at its replicas.
    public init(needed: Set<Int64>, _ placement: SpreadPlacement, formerWorkers: [String] = [], turn: Int = 0) {
        (self.needed, self.formerWorkers) = (needed, formerWorkers)
        open = needed.union(placement.holders.keys)
        let first = needed.first.flatMap { placement.holders[$0]?.first }
        if needed.allSatisfy({ placement.holders[$0]?.first == first }) { rotation = turn }
    }

    /// At first, and whenever all shares have ended.
    public mutating func next(_ cluster: Cluster) -> Step {
        var dealt: [String: [Int64]] = [:]
        for period in open {
            if let worker = choice(for: period, cluster) {
                dealt[worker, default: []].append(period)
            } else if needed.contains(period) {
                let isReported = cluster.held.contains { $0.value.contains(period) && !failed.contains($0.key) }
                return .unserved(period: period, mayPass: isReported)
            }
        }
        open = []
        let shares = dealt.filter { $0.value.contains(where: needed.contains) }.sorted { $0.key < $1.key }
        return shares.isEmpty ? .done : .ask(shares.map { Share(worker: $0.key, periods: $0.value.sorted()) })
    }

    /// Once all shares have ended: whether they were all answered.
    public var isDone: Bool { open.isEmpty }

    /// The worker did not answer to the end. What it has sent does not count.
    public mutating func fail(_ share: Share) {
        failed.insert(share.worker)
        open.formUnion(share.periods)
    }

    /// The worker has answered nothing, because it lacks these periods at the statement's snapshot.
    public mutating func refuse(_ share: Share, lacking periods: Set<Int64>) {
        lacking[share.worker, default: []].formUnion(periods.isEmpty ? Set(share.periods) : periods)
        open.formUnion(share.periods)
    }

    /// After a pause: those that refused are asked again.
    public mutating func forgetRefusals() { lacking = [:] }

    private func choice(for period: Int64, _ cluster: Cluster) -> String? {
        func isLeft(_ worker: String) -> Bool {
            cluster.held[worker] != nil && !failed.contains(worker) && lacking[worker]?.contains(period) != true
        }
        var copies = cluster.placement.holders[period] ?? []
        if rotation > 0, copies.count > 1 { copies.swapAt(0, rotation % copies.count) }
        if let extras = cluster.placement.extras[period] { copies += extras }
        var fallback: String?
        for worker in copies where cluster.held[worker]?.contains(period) == true && isLeft(worker) {
            guard cluster.shunned.contains(worker) else { return worker }
            fallback = fallback ?? worker
        }
        guard fallback == nil, needed.contains(period) else { return fallback }
        // Reports lag, and tell of the newest snapshot alone.
        return (copies + formerWorkers + cluster.placement.workers).first(where: isLeft)
    }
}
