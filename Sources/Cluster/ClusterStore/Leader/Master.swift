// One master: it performs what the election decides, and leads while it may. Any number of them may run; none needs to know the others.
internal import Base
internal import Coordination
public import EtcdClient
public import Platform

public final class Master: Sendable {
    private struct State {
        var election: Election
        var leader: Leader?
        var isStopped = false
        /// The one that the leader's key hangs on.
        var lease: Int64?
    }

    private let configuration: MasterConfiguration
    private let client: EtcdClient
    private let keys: ClusterKeys
    private let clock: Clock
    /// One thread: what the election hears is in order.
    private let pool = BlockingPool(name: "election", threads: 1)
    private let state: Lock<State>
    private let ticker = Lock<Ticker?>(nil)
    private let follower = Lock<ClusterFollower?>(nil)

    public init(_ configuration: MasterConfiguration, _ client: EtcdClient, keys: ClusterKeys = ClusterKeys(), clock: Clock = .system) {
        self.configuration = configuration
        self.client = client
        self.keys = keys
        self.clock = clock
        state = Lock(State(election: Election(leaseMS: Int64(configuration.leaseSeconds) * 1_000)))
    }

    /// Campaigns from now on, for ever.
    public func start() {
        post(.start)
        let ticker = Ticker(name: "election-tick", milliseconds: 200) { [weak self] in self?.tick() }
        self.ticker.withLock { $0 = ticker }
        let leaderKey = keys.leader
        let follower = ClusterFollower(client, keys: keys, below: leaderKey) { [weak self] news in
            switch news {
            case .all(let entries, let revision): if entries.isEmpty { self?.post(.leaderGone(revision: revision)) }
            case .changes(let changes, _): if case .delete(_, let revision)? = changes.last { self?.post(.leaderGone(revision: revision)) }
            case .silent: break
            }
        }
        self.follower.withLock { $0 = follower }
    }

    public var isLeading: Bool { state.withLock { $0.leader != nil } }

    /// Gives the lead away at once. Blocks.
    public func stop() async {
        ticker.withLock { $0 }?.stop()
        follower.withLock { $0 }?.stop()
        state.withLock { $0.isStopped = true }
        try? await pool.run { [self] () throws(LeibrixError) in
            let (leader, lease) = state.withLock { state in
                defer { state.leader = nil }
                return (state.leader, state.lease)
            }
            leader?.stop()
            if let lease { try? client.revokeLease(lease) }
        }
    }

    private var nowMS: Int64 { Int64(clock.monotonicNanos() / 1_000_000) }

    private func post(_ event: Election.Event) { pool.start { [weak self] in self?.handle(event) } }

    /// While the store does not answer each tick takes seconds: no more than one waits.
    private func tick() { if pool.queued == 0 { post(.tick) } }

    private func handle(_ event: Election.Event) {
        let now = nowMS
        let actions = state.withLock { $0.isStopped ? [] : $0.election.handle(event, nowMS: now) }
        for action in actions { perform(action) }
    }

    private func perform(_ action: Election.Action) {
        let asked = nowMS
        do throws(EtcdError) {
            switch action {
            case .askForLease:
                let lease = try client.grantLease(seconds: configuration.leaseSeconds)
                state.withLock { $0.lease = lease }
                handle(.leaseGranted(lease, askedMS: asked))
            case .keepLease(let lease):
                try client.keepLease(lease)
                handle(.leaseKept(lease, askedMS: asked))
            case .endLease(let lease): try client.revokeLease(lease)
            case .campaign(let lease): handle(try campaign(lease))
            case .lead(let fence): lead(fence)
            case .stopLeading: stopLeading()
            }
        } catch {
            if error.kind == .leaseGone { handle(.leaseEnded) }
            // An outage is no order to do anything: the lease's own time decides.
        }
    }

    private func campaign(_ lease: Int64) throws(EtcdError) -> Election.Event {
        // A leader that refused every worker would stop the cluster, so a master of their release keeps the lead.
        let refusals: [LeibrixError?] = try client.get(.prefix(keys.workers)).entries.map {
            WorkerReport(text: $0.value)?.releaseRefusal
        }
        if let refusal = refusals.first ?? nil, refusals.allSatisfy({ $0 != nil }) {
            Log.error("master.cannot-lead", .text("error", refusal.description))
            return .tick
        }
        try keys.noticeRestoredSnapshot(client)
        _ = try client.transact(if: [.createRevision(keys.generation, 0)], [.put(keys.generation, "1")])
        let generation = try client.get(.key(keys.generation)).entries.first.flatMap { Int64($0.value) } ?? 1
        let outcome = try client.transact(
            if: [.createRevision(keys.leader, 0)], [.put(keys.leader, configuration.name, lease: lease)], else: [.get(.key(keys.leader))])
        if outcome.succeeded { return .won(Fence(generation: generation, revision: outcome.revision), lease: lease) }
        guard let holder = outcome.found.first?.first else { return .tick }
        // Ours, by a campaign whose answer was lost.
        return holder.lease == lease ? .won(Fence(generation: generation, revision: holder.createRevision), lease: lease) : .lost(to: holder.value)
    }

    private func lead(_ fence: Fence) {
        Log.info("master.leads", .text("master", configuration.name), .text("fence", fence.description))
        let leader = Leader(EtcdControlStore(client, keys: keys, right: fence), configuration, clock: clock) { [weak self] in self?.post(.leaseEnded) }
        state.withLock { $0.leader = leader }
    }

    private func stopLeading() {
        let leader = state.withLock { state in
            defer { state.leader = nil }
            return state.leader
        }
        leader?.stop()
        Log.warning("master.leads-no-more", .text("master", configuration.name))
    }
}
