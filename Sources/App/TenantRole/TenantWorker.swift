// A tenant process's part in a cluster; `WorkerTenants` is the other side. It does nothing on a single server.
internal import Base
internal import Catalog
internal import ClusterStore
internal import ControlStore
internal import DatasetEngine
internal import Doorway
internal import EtcdClient
internal import LeibrixServer
internal import Platform
internal import ProcessLink
internal import Reactor
internal import ServerConfiguration
internal import TenantMessages

final class TenantWorker: Sendable {
    private struct State {
        var tenant = ""
        var assignments: [String: DatasetAssignment] = [:]
        var setsVersion = 0
        var running: (engines: WorkerEngines, group: EventLoopGroup)?
        var tickers: [Ticker] = []
        /// Changes that came while the engines were starting.
        var early: [JSON] = []
        var reported: Holdings?
        var closedGate: CommitGate?
        var silentTicks = 0
    }

    private struct Member: ClusterMember {
        let name: String
        let secret: String
        let client: EtcdClient
        let keys = ClusterKeys()
        let worker: TenantWorker

        var setsVersion: Int { worker.state.withLock { $0.setsVersion } }

        func assignment(of dataset: TenantName) -> DatasetAssignment {
            worker.state.withLock { $0.assignments[dataset.name] } ?? DatasetAssignment()
        }

        func willRefresh(_ dataset: TenantName) {
            _ = try? worker.link.call("cluster.willRefresh", .string(dataset.name))
        }
    }

    private static let silenceMSMin = 10_000

    private let link: CallLink
    private let feed = ClusterFeed()
    private let state = Lock(State())
    /// Applies changes in order. The link's own thread cannot, because they call the worker.
    private let changes = BlockingPool(name: "cluster-changes", threads: 1)

    init(_ link: CallLink) { self.link = link }

    /// nil outside a cluster.
    func join(_ start: TenantStart) throws(LeibrixError) -> ClusterContext? {
        guard let secret = start.clusterSecret else { return nil }
        state.withLock { $0.tenant = start.tenant }
        let settings = start.configuration.cluster
        let member = Member(name: settings.name ?? "", secret: secret, client: try settings.client(), worker: self)
        return ClusterContext(member: member, feed: feed)
    }

    func start(_ parts: ServerParts, _ group: EventLoopGroup, leaseMS: Int) {
        guard let homes = parts.tenants.homes else { return }
        let engines = WorkerEngines(starting: parts, homes)
        let ticker = Ticker(name: "holdings", milliseconds: WorkerEngines.tickMS) { [self] in tick(engines) }
        let watchdog = Ticker(name: "worker-alive", milliseconds: WorkerEngines.tickMS) { [self] in watchWorker(leaseMS)
        }
        state.withLock { state in
            (state.running, state.tickers) = ((engines, group), [ticker, watchdog])
            for change in exchange(&state.early, with: []) { enqueue(change, &state) }
        }
        changes.start { engines.apply(.assigned(parts.datasets.known)) }
    }

    func stop(deadlineMS: Int) async { await state.withLock { $0.running }?.engines.stop(deadlineMS: deadlineMS) }

    func hear(_ name: String, _ argument: JSON, _ carried: PassedDescriptor?) {
        switch name {
        case "cluster.view": feed.receive(argument)
        case "cluster.change": state.withLock { enqueue(argument, &$0) }
        case "cluster.gate": state.withLock { setGate(isOpen: argument.bool == true, &$0) }
        case "cluster.alive":
            state.withLock { $0.silentTicks = 0 }
            link.tell("cluster.alive")
        case "cluster.leave": changes.start { [self] in state.withLock { $0.running }?.engines.handOverHomes() }
        case "cluster.link": if let carried { serve(argument, carried) }
        case "cluster.assignments":
            let all = Dictionary((argument.members ?? []).map { ($0.name, DatasetAssignment(json: $0.value)) }) { $1 }
            state.withLock { ($0.assignments, $0.setsVersion) = (all, $0.setsVersion + 1) }
        default: break
        }
    }

    /// It opens behind the changes that are queued. A process that starts meanwhile may hear only of the opening.
    private func setGate(isOpen: Bool, _ state: inout State) {
        if let gate = state.closedGate.take() { changes.start { gate.open() } }
        guard !isOpen else { return }
        state.closedGate = state.running?.engines.parts.principals.gate(of: state.tenant)
        state.closedGate?.close()
    }

    private func enqueue(_ json: JSON, _ state: inout State) {
        guard let engines = state.running?.engines else { return state.early.append(json) }
        if let change = ClusterChange(json: json, of: state.tenant) { changes.start { engines.apply(change) } }
    }

    private func serve(_ argument: JSON, _ carried: PassedDescriptor) {
        guard let (engines, group) = state.withLock({ $0.running }),
            let record = try? ConnectionRecord(json: argument["record"] ?? .null)
        else { return }
        group.adopt(carried.take(), peer: record.peer) { [link] socket in
            Task(executorPreference: socket.loop) {
                await engines.links.serve(
                    Link(continuing: socket, unread: record.bytes), argument["request"] ?? .null,
                    key: record.opening.key)
                socket.close()
                if let key = record.opening.key { link.tell("closed", .integer(Int64(key.processID))) }
            }
        }
    }

    private func tick(_ engines: WorkerEngines) {
        let holdings = engines.tick()
        if state.withLock({ exchange(&$0.reported, with: holdings) }) != holdings {
            link.tell("cluster.holdings", holdings.json)
        }
    }

    /// No client can reach a home behind a frozen worker, and its standby would not take over while it hears from it.
    private func watchWorker(_ leaseMS: Int) {
        let ticks = state.withLock { state in
            state.silentTicks += 1
            return state.silentTicks
        }
        if ticks * WorkerEngines.tickMS > max(leaseMS, Self.silenceMSMin) { ProcessEnd.now(1) }
    }
}
