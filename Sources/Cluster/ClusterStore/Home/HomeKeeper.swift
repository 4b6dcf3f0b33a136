// All tenants' homes and standbys on one worker. Each is looked at in turn, on threads that a long copy of one does not take from the others.
public import Base
public import Catalog
public import Coordination
internal import EtcdClient
internal import Platform
public import Reactor

public final class HomeKeeper: Sendable {
    private static let tickMS = 200
    private static let pauseMSMax = 30_000
    private static let questionMS = 60_000
    private static let broadcastNanos: UInt64 = 3_000_000_000

    private struct State {
        var homes: [String: Home] = [:]
        /// When each may be looked at again; never while it is.
        var dueNanos: [String: UInt64] = [:]
        var ticker: Ticker?
    }

    public let member: any ClusterMember
    private let directory: String
    private let feed: ClusterFeed
    private let manages: @Sendable (String) -> Bool
    private let context: HomeContext
    private let group: EventLoopGroup
    private let state = Lock(State())
    private let pool = BlockingPool(name: "homes", threads: 16)
    /// Apart from the others, which may all be waiting for a worker that waits for this one.
    private let arrivals = BlockingPool(name: "new-standby", threads: 1)

    /// `manages`: whether a tenant's copies are this process's. Blocks.
    public init(
        _ store: any ClusterMember, _ feed: ClusterFeed, directory: String, tls: TLSClientContext?, leaseMS: Int,
        wantsStandby: Bool, manages: @escaping @Sendable (String) -> Bool
    ) throws(LeibrixError) {
        self.directory = directory
        self.feed = feed
        member = store
        self.manages = manages
        group = try EventLoopGroup(loops: 1)
        context = HomeContext(
            worker: store.name, client: store.client, keys: store.keys, secret: store.secret, tls: tls, loop: group.loops[0], leaseMS: leaseMS,
            wantsStandby: wantsStandby)
        for folder in try HomeFolder.all(in: directory) where manages(folder.tenant) { _ = try home(folder.tenant) }
    }

    /// The cluster as it was last heard of.
    public var view: ClusterView { feed.view }

    /// Opens and closes tenants' engines from now on.
    public func start(_ engines: any HomeEngines) {
        if !view.isKnown {
            for (tenant, home) in state.withLock({ $0.homes }) { run(tenant, home) { () throws(LeibrixError) in try home.openIfUndisputed(engines) } }
        }
        let ticker = Ticker(name: "homes-tick", milliseconds: Self.tickMS) { [weak self] in self?.tick(engines) }
        state.withLock { $0.ticker = ticker }
    }

    /// Hands every home that has a standby over to it, and opens no more. Blocks.
    public func stop(_ engines: any HomeEngines) {
        state.withLock { $0.ticker }?.stop()
        let handovers = state.withLock { $0.homes }.map { tenant, home in
            let done = Doorbell()
            run(tenant, home) { [self] () throws(LeibrixError) in
                defer { done.ring() }
                try home.handOver(view.map.workers, engines)
            }
            return done
        }
        for done in handovers { done.wait() }
    }

    private func home(_ tenant: String) throws(LeibrixError) -> Home {
        guard manages(tenant) else {
            throw LeibrixError(
                .notReady, "worker \(context.worker) does not know tenant \"\(tenant)\"", hint: "Try again.")
        }
        return try state.withLock { (state) throws(LeibrixError) in
            if let home = state.homes[tenant] { return home }
            let folder = HomeFolder(tenant, in: directory)
            let home = Home(folder, try folder.read(), context)
            state.homes[tenant] = home
            return home
        }
    }

    /// For a tenant that is gone, and whose engines are closed. Blocks.
    public func forget(_ tenant: String, _ engines: any HomeEngines) {
        let folder = HomeFolder(tenant, in: directory)
        let known = state.withLock { $0.homes.removeValue(forKey: tenant) }
        do throws(LeibrixError) {
            let home = if let known { known } else { Home(folder, try folder.read(), context) }
            try home.discardCopies(engines)
        } catch { Log.warning("home.step", .text("tenant", tenant), .text("error", error.description)) }
    }

    private func tick(_ engines: any HomeEngines) {
        guard view.isKnown else { return }
        for (tenant, record) in view.map.homes where record.primary?.worker == context.worker { _ = try? home(tenant) }
        let now = Clock.system.monotonicNanos()
        for (tenant, home) in state.withLock({ state in state.homes.filter { state.dueNanos[$0.key, default: 0] <= now } }) {
            run(tenant, home) { [self] () throws(LeibrixError) in
                let map = view.map
                try home.advance(map.homes[tenant], map.workers, engines)
            }
        }
    }

    private func run(_ tenant: String, _ home: Home, _ body: @escaping @Sendable () throws(LeibrixError) -> Void) {
        state.withLock { $0.dueNanos[tenant] = .max }
        pool.start { [self] in
            var pauseMS = 0
            do throws(LeibrixError) { try body() } catch {
                Log.warning("home.step", .text("tenant", tenant), .text("error", error.description))
                pauseMS = min(home.machine.failures * Self.tickMS, Self.pauseMSMax)
            }
            state.withLock { $0.dueNanos[tenant] = Clock.system.monotonicNanos() + UInt64(pauseMS) * 1_000_000 }
        }
    }

    // MARK: - For the worker's other parts

    /// Throws `notReady` for a tenant whose home is not open here. Blocks.
    public func storage(of tenant: String) throws(LeibrixError) -> TenantStorage { try home(tenant).storage(view.map.homes[tenant]) }

    public func serves(_ tenant: String) -> Bool { state.withLock { $0.homes[tenant] }?.isServing ?? false }

    /// Gives up a home that is served here, with all its copies. Blocks.
    public func dissolve(_ tenant: String, _ engines: any HomeEngines) throws(LeibrixError) { try home(tenant).dissolve(engines) }

    /// Whether this process has no copy of any home, not even an incomplete one.
    public var isEmpty: Bool { state.withLock { $0.homes }.values.allSatisfy { $0.machine.copies.isEmpty } }

    /// Blocks.
    public func stored(_ tenant: String) throws(LeibrixError) -> StoredHome {
        try StoredHome(tenant, context.client, keys: context.keys)
    }

    /// Returns once every worker knows of the dataset's READY set, and so answers from no older one, or after a lease.
    public func awaitReplicas(of dataset: TenantName) async {
        let (token, loop) = (member.assignment(of: dataset).token, context.loop)
        let deadline = Clock.system.monotonicNanos() + UInt64(context.leaseMS) * 1_000_000
        await Task(executorPreference: loop) { [self] in
            while !serves(dataset.tenant), view.isServed(dataset, before: token),
                Clock.system.monotonicNanos() < deadline
            {
                await loop.sleep(nanos: 10_000_000)
            }
        }.value
    }

    /// Sends a request to these workers at once. Returns the answers that came in time, by worker. Blocks.
    public func ask(_ workers: [WorkerReport], _ request: JSON) -> [String: JSON] {
        final class Answers: Sendable { let byWorker = Lock<[String: JSON]>([:]) }
        let answers = Answers()
        let questions = workers.map { worker in
            let done = Doorbell()
            Task(executorPreference: context.loop) { [context] in
                defer { done.ring() }
                let link = try? await Link.open(
                    worker, request, secret: context.secret, tls: context.tls, on: context.loop)
                defer { link?.socket.close() }
                let answer = try? await link?.answer(context.loop.nowNanos + Self.broadcastNanos)
                answers.byWorker.withLock { $0[worker.name] = answer }
            }
            return done
        }
        for done in questions { done.wait() }
        return answers.byWorker.withLock { $0 }
    }

    public func describe(in report: inout WorkerReport) {
        let homes = state.withLock { $0.homes }
        report.homes = Set(homes.filter(\.value.isServing).keys)
        report.copies = homes.compactMapValues(\.newestCopy)
    }

    /// What the tenant's home, here or elsewhere, answers over a link; nil for a tenant without one. Throws `notReady` while it is away. Blocks.
    public func askHome(of tenant: String, _ request: JSON) throws(LeibrixError) -> JSON? {
        guard let primary = try stored(tenant).record?.primary else { return nil }
        guard let worker = view.map.workers[primary.worker] else { throw ClusterView.homeIsAway(tenant, primary.worker) }
        return try context.link(to: worker, request, timeoutMS: Self.questionMS).answer()
    }

    /// Serves a request of kind "standby" until its link ends.
    public func follow(_ link: Link, _ request: JSON) async throws(LeibrixError) {
        guard let tenant = request["tenant"]?.string, let record = request["record"]?.string else {
            throw LeibrixError(.protocolViolation, "a standby needs a tenant and its record", hint: "Bring all workers to one release.")
        }
        try await home(tenant).follow(link, HomeRecord(record), arrivals)
    }
}
