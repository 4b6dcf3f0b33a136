// All homes and standbys on one worker. Each is looked at in turn, on threads that a long copy of one does not take from the others.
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
        var homes: [HomeID: Home] = [:]
        var partEngines: [HomePart.Kind: any PartEngines] = [:]
        /// When each may be looked at again; never while it is.
        var dueNanos: [HomeID: UInt64] = [:]
        var ticker: Ticker?
    }

    public let member: any ClusterMember
    private let directory: String
    private let feed: ClusterFeed
    private let manages: @Sendable (String) -> Bool
    let context: HomeContext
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
        for folder in try HomeFolder.all(in: directory) where manages(folder.tenant) { _ = try home(folder.home) }
    }

    /// The cluster as it was last heard of.
    public var view: ClusterView { feed.view }

    /// To be called before `start`.
    public func register(_ engines: any PartEngines, for kind: HomePart.Kind) {
        state.withLock { $0.partEngines[kind] = engines }
    }

    /// Opens and closes tenants' engines from now on.
    public func start(_ engines: any HomeEngines) {
        if !view.isKnown {
            for (id, home) in state.withLock({ $0.homes }) {
                let control = control(id, engines)
                run(id, home) { () throws(LeibrixError) in try home.openIfUndisputed(control) }
            }
        }
        let ticker = Ticker(name: "homes-tick", milliseconds: Self.tickMS) { [weak self] in self?.tick(engines) }
        state.withLock { $0.ticker = ticker }
    }

    /// Hands every home that has a standby over to it, and opens no more. Blocks.
    public func stop(_ engines: any HomeEngines) {
        state.withLock { $0.ticker }?.stop()
        let handovers = state.withLock { $0.homes }.map { id, home in
            let done = Doorbell()
            run(id, home) { [self] () throws(LeibrixError) in
                defer { done.ring() }
                try home.handOver(view.map.workers, control(id, engines))
            }
            return done
        }
        for done in handovers { done.wait() }
    }

    private func control(_ id: HomeID, _ tenants: any HomeEngines) -> EngineControl {
        guard let kind = id.part?.kind else {
            return EngineControl(
                open: { (_) throws(LeibrixError) in try tenants.openEngines(of: id.tenant) },
                close: { tenants.closeEngines(of: id.tenant) })
        }
        let engines = state.withLock { $0.partEngines[kind] }
        return EngineControl(
            open: { (storage) throws(LeibrixError) in
                guard let engines else { throw LeibrixError(.internal, "no engines are registered for \(id)") }
                try engines.open(id, storage)
            }, close: { engines?.close(id) }, removed: { engines?.removed(id) })
    }

    func home(_ id: HomeID) throws(LeibrixError) -> Home {
        guard manages(id.tenant) else {
            throw LeibrixError(
                .notReady, "worker \(context.worker) does not know tenant \"\(id.tenant)\"", hint: "Try again.")
        }
        return try state.withLock { (state) throws(LeibrixError) in
            if let home = state.homes[id] { return home }
            let folder = HomeFolder(id, in: directory)
            let home = Home(folder, try folder.read(), context)
            state.homes[id] = home
            return home
        }
    }

    /// For a tenant that is gone, and whose engines are closed. Blocks.
    public func forget(_ tenant: String, _ engines: any HomeEngines) {
        let parts = ((try? HomeFolder.all(in: directory)) ?? []).map(\.home).filter { $0.tenant == tenant }
        for id in Set(parts + [HomeID(tenant)]) {
            let (folder, control) = (HomeFolder(id, in: directory), control(id, engines))
            let known = state.withLock { $0.homes.removeValue(forKey: id) }
            do throws(LeibrixError) {
                let home = if let known { known } else { Home(folder, try folder.read(), context) }
                if id.part != nil { home.shutDown(control) }
                try home.discardCopies(control)
            } catch { Log.warning("home.step", .text("tenant", tenant), .text("error", error.description)) }
        }
    }

    private func tick(_ engines: any HomeEngines) {
        let heard = view
        guard heard.isKnown else { return }
        for (id, record) in heard.homes where record.primary?.worker ?? heard.map.wanted[id] == context.worker {
            _ = try? home(id)
        }
        let now = Clock.system.monotonicNanos()
        for (id, home) in state.withLock({ state in state.homes.filter { state.dueNanos[$0.key, default: 0] <= now } })
        {
            if home.isRemoved {
                if heard.map.parts[id] == nil { state.withLock { ($0.homes[id], $0.dueNanos[id]) = (nil, nil) } }
                continue
            }
            run(id, home) { [self] () throws(LeibrixError) in
                let map = view.map
                let record = id.part == nil ? map.homes[id.tenant] : map.parts[id]
                try home.advance(record, wanted: map.wanted[id], map.workers, control(id, engines))
            }
        }
    }

    private func run(_ id: HomeID, _ home: Home, _ body: @escaping @Sendable () throws(LeibrixError) -> Void) {
        state.withLock { $0.dueNanos[id] = .max }
        pool.start { [self] in
            var pauseMS = 0
            do throws(LeibrixError) { try body() } catch {
                home.logFailure(error)
                pauseMS = min(home.machine.failures * Self.tickMS, Self.pauseMSMax)
            }
            state.withLock { $0.dueNanos[id] = Clock.system.monotonicNanos() + UInt64(pauseMS) * 1_000_000 }
        }
    }

    // MARK: - For the worker's other parts

    /// Throws `notReady` for a tenant whose home is not open here. Blocks.
    public func storage(of tenant: String) throws(LeibrixError) -> TenantStorage { try storage(of: HomeID(tenant)) }

    /// Throws `notReady` for a home that is not open here. Blocks.
    public func storage(of id: HomeID) throws(LeibrixError) -> TenantStorage {
        try home(id).storage(view.record(of: id))
    }

    public func serves(_ tenant: String) -> Bool { serves(HomeID(tenant)) }
    public func serves(_ home: HomeID) -> Bool { state.withLock { $0.homes[home] }?.isServing ?? false }

    /// Whether a new home will get a standby.
    public var expectsStandby: Bool { context.wantsStandby && view.workers.count(where: { !$0.isDraining }) > 1 }

    /// Gives up a home that is served here, with all its copies. Blocks.
    public func dissolve(_ tenant: String, _ engines: any HomeEngines) throws(LeibrixError) {
        try home(HomeID(tenant)).dissolve(control(HomeID(tenant), engines))
    }

    /// Whether this process has no copy of any home, not even an incomplete one.
    public var isEmpty: Bool { state.withLock { $0.homes }.values.allSatisfy { $0.machine.copies.isEmpty } }

    /// Blocks.
    public func stored(_ tenant: String) throws(LeibrixError) -> StoredHome { try stored(HomeID(tenant)) }

    /// Blocks.
    public func stored(_ home: HomeID) throws(LeibrixError) -> StoredHome {
        try StoredHome(home, context.client, keys: context.keys)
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
    public func ask(_ workers: [WorkerReport], _ request: JSON, withinMS: Int? = nil) -> [String: JSON] {
        let endMS = withinMS.map { Int(Clock.system.monotonicNanos() / 1_000_000) + $0 }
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
        for done in questions {
            _ = done.wait(milliseconds: endMS.map { max(1, $0 - Int(Clock.system.monotonicNanos() / 1_000_000)) })
        }
        return answers.byWorker.withLock { $0 }
    }

    public func describe(in report: inout WorkerReport) {
        let homes = state.withLock { $0.homes }
        (report.homes, report.copies, report.parts) = ([], [:], [:])
        report.marks = homes.mapValues { CopyMark.all(of: $0.machine.copies) }.filter { !$0.value.isEmpty }
        for (id, home) in homes {
            if id.part == nil {
                if home.isServing { report.homes.insert(id.tenant) }
                report.copies[id.tenant] = home.newestCopy
            } else {
                report.parts[id] = home.newestCopy.map { PartStatus(copy: $0, isServing: home.isServing) }
            }
        }
    }

    /// What the tenant's home, here or elsewhere, answers over a link; nil for a tenant without one. Throws `notReady` while it is away. Blocks.
    public func askHome(of tenant: String, _ request: JSON) throws(LeibrixError) -> JSON? {
        guard let primary = try stored(tenant).record?.primary else { return nil }
        guard let worker = view.map.workers[primary.worker] else { throw ClusterView.homeIsAway(tenant, primary.worker) }
        return try context.link(to: worker, request, timeoutMS: Self.questionMS).answer()
    }

    /// What the primary of a home, here or elsewhere, answers over a link. Throws `notReady` while there is none. Blocks.
    public func ask(_ home: HomeID, _ request: JSON, timeoutMS: Int? = nil) throws(LeibrixError) -> JSON {
        guard let record = try stored(home).record, !record.isDropped,
            let worker = record.primary.flatMap({ view.map.workers[$0.worker] })
        else { throw view.unavailability(of: home) }
        return try context.link(to: worker, request, timeoutMS: timeoutMS ?? Self.questionMS).answer()
    }

    /// Serves a request of kind "standby" until its link ends.
    public func follow(_ link: Link, _ request: JSON) async throws(LeibrixError) {
        let part = request["part"]?.string.map { HomePart($0) }
        guard let tenant = request["tenant"]?.string, let record = request["record"]?.string, part != .some(nil) else {
            throw LeibrixError(.protocolViolation, "a standby needs a tenant and its record", hint: "Bring all workers to one release.")
        }
        try await home(HomeID(tenant, part ?? nil)).follow(link, HomeRecord(record), arrivals)
    }
}
