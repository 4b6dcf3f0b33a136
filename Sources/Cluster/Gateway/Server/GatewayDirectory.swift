// What all connections of a gateway share: the cluster as it was last heard of, and who is connected to which worker.
internal import Base
internal import Catalog
internal import ClusterStore
internal import Coordination
internal import Doorway
internal import EtcdClient
internal import Platform
internal import Reactor

/// One primary's time at a home. Each home counts its terms by itself.
struct HomeTerm: Sendable, Equatable {
    let part: HomePart?
    let number: Int64
}

final class GatewayDirectory: Sendable {
    private struct Entry {
        var client: Socket
        var worker: Socket?
        var workerName = ""
        var workerKey: CancelKey?
        /// Where the client's statement runs instead, at the moment.
        var replica: (name: String, socket: Socket, key: CancelKey?)?
        var user: String?
        /// The user was dropped; one of the same name may have been made since.
        var isRevoked = false
    }

    private struct State {
        var view = ClusterView()
        var entries: [CancelKey: Entry] = [:]
        var turn = 0
        /// By tenant and datasets.
        var routes: [[String]: Route] = [:]
        /// By tenant, anchor and datasets.
        var replicas: [[String]: Replicas] = [:]
        var shunnedUntilNanos: [String: UInt64] = [:]
        /// Workers that failed a probe, and have not answered one since.
        var suspects: Set<String> = []
        /// When each last answered a probe, by worker and tenant.
        var respondedNanos: [[String]: UInt64] = [:]
        var isDraining = false
    }

    private let state = Lock(State())
    let metrics = MetricsRegistry()
    let retries: Counter
    let refusals: Counter
    let replicas: ReplicaRouter

    init() {
        replicas = ReplicaRouter(metrics)
        retries = metrics.counter("leibrix_gateway_retries_total", "Statements sent to another worker after a failure.")
        refusals = metrics.counter("leibrix_gateway_refusals_total", "Logins refused by a tenant's connection limit.")
    }

    /// Connections to workers that are gone are ended: one that froze would keep its clients for ever.
    func hear(_ news: ClusterNews, _ keys: ClusterKeys) {
        let (lost, silent) = state.withLock { state -> ([Socket], Bool) in
            let wasSilent = state.view.silentSinceMS != nil
            let users = state.view.users
            state.view.hear(news, keys: keys)
            if state.view.users != users {
                for (key, entry) in state.entries where entry.user.map({ state.view.user($0) == nil }) == true {
                    state.entries[key]?.isRevoked = true
                }
            }
            (state.routes, state.replicas) = ([:], [:])
            let workers = state.view.map.workers
            let lost = state.entries.values.filter { $0.worker != nil && workers[$0.workerName] == nil }.compactMap(\.worker)
            let replicas = state.entries.values.compactMap(\.replica).filter { workers[$0.name] == nil }.map(\.socket)
            return (lost + replicas, !wasSilent && state.view.silentSinceMS != nil)
        }
        for socket in lost { socket.abort() }
        if silent, case .silent(_, let reason) = news { Log.warning("gateway.store-away", .text("reason", reason)) }
    }

    var view: ClusterView { state.withLock { $0.view } }

    static let unknownCluster = LeibrixError(.notReady, "this gateway has not heard of the cluster yet", hint: "Its store must answer once before clients can log in.")

    struct Route {
        var best: [WorkerReport]
        var others: [WorkerReport]
        /// More workers are the best for these datasets than for all of the tenant's.
        var isWider: Bool
        let affinity: ReplicaAffinity
        var shunned: [String] = []

        func workers(turn: Int) -> [WorkerReport] {
            let first = turn % max(1, best.count)
            let all = Array(best[first...] + best[..<first]) + others
            return shunned.isEmpty ? all : all.filter { !shunned.contains($0.name) } + all.filter { shunned.contains($0.name) }
        }
    }

    /// For a statement with these words.
    func route(_ tenant: String, _ words: Set<String>, database: String) -> Route {
        let now = Clock.system.monotonicNanos()
        return state.withLock { state in
            let home = state.view.homeID(tenant: tenant, database: database)
            if home.part != nil {
                let best = state.view.rank(home, datasets: []).best
                return Route(best: best, others: [], isWider: false, affinity: ReplicaAffinity(rows: [:]))
            }
            let datasets = state.view.datasets(of: tenant, among: words)
            var route = state.routes[[tenant] + datasets] ?? Self.route(tenant, datasets, state.view)
            if state.routes.count < GatewayLimits.routesMax { state.routes[[tenant] + datasets] = route }
            route.shunned = state.shunnedUntilNanos.compactMap { $0.value > now ? $0.key : nil } + state.suspects
            return route
        }
    }

    private static func route(_ tenant: String, _ datasets: [String], _ view: ClusterView) -> Route {
        let (best, others) = view.rank(tenant, datasets: datasets)
        return Route(
            best: best, others: Array(others.prefix(GatewayLimits.triesMax)),
            isWider: best.count > view.rank(tenant, datasets: []).best.count,
            affinity: view.affinity(of: tenant, datasets: datasets))
    }

    struct Replicas {
        var workers: [WorkerReport]
        let hasHome: Bool
        let affinity: ReplicaAffinity
    }

    /// The workers that may answer a query with these words in the place of `anchor`; nil if there are none.
    func replicas(_ tenant: String, _ words: Set<String>, anchor: String) -> Replicas? {
        let now = Clock.system.monotonicNanos()
        return state.withLock { state in
            let (home, named) = (state.view.home(of: tenant), state.view.datasets(of: tenant, among: words))
            // A query that names no dataset may read one through a view, which is unlikely beside a system table.
            guard home ?? anchor == anchor,
                !named.isEmpty || !words.contains(where: { $0 == "leibrix" || $0.hasPrefix("pg_") })
            else { return nil }
            let key = [tenant, anchor] + named
            var found: Replicas =
                state.replicas[key]
                ?? Replicas(
                    workers: state.view.replicas(of: anchor, tenant: tenant, datasets: named), hasHome: home != nil,
                    affinity: state.view.affinity(of: tenant, datasets: named))
            if state.replicas.count < GatewayLimits.routesMax { state.replicas[key] = found }
            found.workers = found.workers.filter {
                state.shunnedUntilNanos[$0.name] ?? 0 <= now && !state.suspects.contains($0.name)
            }
            return found.workers.isEmpty ? nil : found
        }
    }

    /// The worker that has the database's tables, whether it runs or not.
    func home(of tenant: String, database: String) -> String? {
        state.withLock { $0.view.record(of: $0.view.homeID(tenant: tenant, database: database))?.primary?.worker }
    }

    /// Whether a query in the database may write.
    func hasHome(_ tenant: String, database: String) -> Bool {
        state.withLock {
            $0.view.home(of: tenant) != nil || $0.view.homeID(tenant: tenant, database: database).part != nil
        }
    }

    func term(of tenant: String, database: String) -> HomeTerm? {
        state.withLock { state in
            let home = state.view.homeID(tenant: tenant, database: database)
            return state.view.record(of: home).map { HomeTerm(part: home.part, number: $0.term) }
        }
    }

    /// A worker that died keeps its lease for a while: not every statement should find that out anew.
    func shun(_ worker: String) { state.withLock { $0.shunnedUntilNanos[worker] = Clock.system.monotonicNanos() + GatewayLimits.shunNanos } }

    /// False if it is suspected already.
    func suspect(_ worker: String) -> Bool { state.withLock { $0.suspects.insert(worker).inserted } }
    func clearSuspicion(of worker: String) { state.withLock { _ = $0.suspects.remove(worker) } }

    /// One probe serves all the statements that wait for a worker.
    func responded(_ worker: String, tenant: String) {
        let now = Clock.system.monotonicNanos()
        state.withLock { state in
            state.respondedNanos = state.respondedNanos.filter { $0.value + GatewayLimits.silenceNanos > now }
            state.respondedNanos[[worker, tenant]] = now
        }
    }

    func hasRespondedLately(_ worker: String, tenant: String) -> Bool {
        let last = state.withLock { $0.respondedNanos[[worker, tenant]] }
        return last.map { $0 + GatewayLimits.silenceNanos > Clock.system.monotonicNanos() } ?? false
    }

    func nextTurn() -> Int {
        state.withLock { state in
            state.turn += 1
            return state.turn
        }
    }

    func unreachable(_ tenant: String, database: String, _ reason: LeibrixError?) -> LeibrixError {
        if hasHome(tenant, database: database) {
            let view = view
            return view.unavailability(of: view.homeID(tenant: tenant, database: database), detail: reason?.message)
        }
        return LeibrixError(
            .notReady, "no worker can be reached for tenant \"\(tenant)\"", detail: reason?.message, hint: "Try again; leibrix status tells which workers there are.")
    }

    /// nil when the gateway stops or is full.
    func add(_ client: Socket, most: Int) -> CancelKey? {
        let bytes = Random.bytes(8).reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
        let key = CancelKey(processID: Int32(truncatingIfNeeded: bytes >> 33), secret: Int32(truncatingIfNeeded: bytes))
        return state.withLock { state in
            guard !state.isDraining, state.entries[key] == nil,
                state.entries.count < most || Socket.evictLongestIdle(among: state.entries.values.map(\.client))
            else { return nil }
            state.entries[key] = Entry(client: client)
            return key
        }
    }

    /// Gives a client the number that its worker knows it by, which notifications and pg_backend_pid() show.
    func renumber(_ key: CancelKey, as processID: Int32) -> CancelKey {
        let new = CancelKey(processID: processID, secret: key.secret)
        return state.withLock { state in
            guard state.entries[new] == nil else { return key }
            state.entries[new] = state.entries.removeValue(forKey: key)
            return new
        }
    }

    func loggedIn(_ key: CancelKey, as user: String) {
        state.withLock { state in
            let isDropped = state.view.user(user) == nil
            state.entries[key]?.user = user
            state.entries[key]?.isRevoked = isDropped
        }
    }

    /// Throws once the client's user has been dropped.
    func checkUser(_ key: CancelKey) throws(LeibrixError) {
        guard state.withLock({ $0.entries[key]?.isRevoked }) == true else { return }
        throw LeibrixError(
            .undefinedUser, "terminating connection: its user was dropped", hint: "Connect as another user.")
    }

    func remove(_ key: CancelKey) {
        let gone = state.withLock { $0.entries.removeValue(forKey: key) }
        _ = gone
    }

    func connected(_ key: CancelKey, _ worker: Socket, _ name: String, _ workerKey: CancelKey?) {
        let old = state.withLock { state -> Entry? in
            let old = state.entries[key]
            state.entries[key]?.worker = worker
            state.entries[key]?.workerName = name
            state.entries[key]?.workerKey = workerKey
            return old
        }
        _ = old
    }

    /// nil: the client's own worker again.
    func use(_ replica: WorkerConnection?, for key: CancelKey) {
        let place = replica.map { (name: $0.name, socket: $0.socket, key: $0.key) }
        _ = state.withLock { state -> Socket? in
            defer { state.entries[key]?.replica = place }
            return state.entries[key]?.replica?.socket
        }
    }

    /// Where a client's statement runs.
    func place(_ key: CancelKey) -> (worker: WorkerReport, key: CancelKey)? {
        state.withLock { state in
            guard let entry = state.entries[key], let workerKey = entry.replica?.key ?? entry.workerKey,
                let worker = state.view.map.workers[entry.replica?.name ?? entry.workerName]
            else { return nil }
            return (worker, workerKey)
        }
    }

    var count: Int { state.withLock { $0.entries.count } }

    func drain() {
        let clients = state.withLock { state in
            state.isDraining = true
            return state.entries.values.map(\.client)
        }
        for client in clients { client.interrupt() }
    }

    func abort() { for client in state.withLock({ $0.entries.values.map(\.client) }) { client.abort() } }
}
