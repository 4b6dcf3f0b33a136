// All tenants' homes and standbys on one worker. Each is looked at in turn, on threads that a long copy of one does not take from the others.
public import Base
public import Coordination
internal import EtcdClient
internal import Platform
public import Reactor

public final class HomeKeeper: Sendable {
    private static let tickMS = 200
    private static let pauseMSMax = 30_000
    private static let questionMS = 60_000

    private struct State {
        var view = ClusterView()
        var homes: [String: Home] = [:]
        /// When each may be looked at again; never while it is.
        var dueNanos: [String: UInt64] = [:]
        var drivers: (follower: ClusterFollower, ticker: Ticker)?
    }

    private let directory: String
    private let context: HomeContext
    private let group: EventLoopGroup
    private let state = Lock(State())
    private let pool = BlockingPool(name: "homes", threads: 16)
    /// Apart from the others, which may all be waiting for a worker that waits for this one.
    private let arrivals = BlockingPool(name: "new-standby", threads: 1)

    /// Blocks.
    public init(_ store: WorkerStore, directory: String, tls: TLSClientContext?, leaseMS: Int, wantsStandby: Bool) throws(LeibrixError) {
        self.directory = directory
        group = try EventLoopGroup(loops: 1)
        context = HomeContext(
            worker: store.name, client: store.client, keys: store.keys, secret: store.secret, tls: tls, loop: group.loops[0], leaseMS: leaseMS,
            wantsStandby: wantsStandby)
        for folder in try HomeFolder.all(in: directory) {
            let home = Home(folder, try folder.read(), context)
            state.withLock { $0.homes[folder.tenant] = home }
        }
        if let view = try? ClusterView(store.client, keys: store.keys) { state.withLock { $0.view = view } }
    }

    /// The cluster as it was last heard of.
    public var view: ClusterView { state.withLock { $0.view } }

    /// Opens and closes tenants' engines from now on.
    public func start(_ engines: any HomeEngines) {
        if !view.isKnown {
            for (tenant, home) in state.withLock({ $0.homes }) { run(tenant, home) { () throws(LeibrixError) in try home.openIfUndisputed(engines) } }
        }
        let keys = context.keys
        let follower = ClusterFollower(context.client, keys: keys) { [weak self] news in self?.state.withLock { $0.view.hear(news, keys: keys) } }
        let ticker = Ticker(name: "homes-tick", milliseconds: Self.tickMS) { [weak self] in self?.tick(engines) }
        state.withLock { $0.drivers = (follower, ticker) }
    }

    /// Standbys are fed until the engines have closed.
    public func stop() {
        let drivers = state.withLock { $0.drivers }
        drivers?.ticker.stop()
        drivers?.follower.stop()
    }

    private func home(_ tenant: String) -> Home {
        state.withLock { state in
            let home = state.homes[tenant] ?? Home(HomeFolder(tenant, in: directory), ([:], nil), context)
            state.homes[tenant] = home
            return home
        }
    }

    private func tick(_ engines: any HomeEngines) {
        guard view.isKnown else { return }
        for (tenant, record) in view.map.homes where record.primary?.worker == context.worker { _ = home(tenant) }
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

    public func describe(in report: inout WorkerReport) {
        let homes = state.withLock { $0.homes }
        report.homes = Set(homes.filter(\.value.isServing).keys)
        report.copies = homes.compactMapValues(\.newestCopy)
    }

    /// What the tenant's home, here or elsewhere, answers over a link; nil for a tenant without one. Throws `notReady` while it is away. Blocks.
    public func askHome(of tenant: String, _ request: JSON) throws(LeibrixError) -> JSON? {
        guard let primary = try StoredHome(tenant, context.client, keys: context.keys).record?.primary else { return nil }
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
