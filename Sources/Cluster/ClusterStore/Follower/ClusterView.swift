// The cluster as gateways and operators see it, from the store's news alone.
public import Base
public import Catalog
internal import ControlStore
public import Coordination
public import EtcdClient

public struct ClusterView: Sendable {
    public private(set) var map = RoutingMap()
    public private(set) var users: [String: UserRecord] = [:]
    public private(set) var tenants: [String: TenantRecord] = [:]
    /// Datasets that are defined, and what is READY of them.
    public private(set) var datasets: [TenantName: ReadySummary] = [:]
    public private(set) var leader: String?
    private var assignments: [String: [String]] = [:]
    /// Of the datasets that are spread by date, by their shards.
    private(set) var spreadGranularities: [TenantName: Granularity] = [:]
    private(set) var spreadPlacements: [TenantName: SpreadPlacement] = [:]
    /// Copies of a dataset that is made without `replicas`.
    public private(set) var replicas = 1
    /// Each tenant's datasets as workers' reports name them, with their own names in lower case.
    private var names: [String: [String: String]] = [:]
    /// Of each dataset and shard: the key of its version, and of a version also its label and whether it was replaced.
    private var versions: [TenantName: (whole: TenantName, label: String, isOutgoing: Bool)] = [:]
    /// By tenant, the views that all workers serve, in lower case.
    private var viewNames: [String: Set<String>] = [:]
    /// What gateways prove to workers; nil until a first master has led.
    public private(set) var secret: String?
    public private(set) var generation: Int64 = 0
    /// Since when the store has not answered, by the steady clock; nil while it does.
    public private(set) var silentSinceMS: Int64?
    public internal(set) var isKnown = false
    private var reports: [String: WorkerReport] = [:]
    private var drained: Set<String> = []

    public struct ReadySummary: Sendable, Hashable {
        /// 0: nothing is READY.
        public var token: Int64 = 0
        public var epochs = 0
        public var rows: Int64 = 0
        public var bytes: Int64 = 0
    }

    public init() {}

    /// Workers by name, draining ones marked.
    public var workers: [WorkerReport] { map.workers.values.sorted { $0.name < $1.name } }

    /// Why running workers of unsupported releases are not among `workers`.
    package var releaseRefusals: [LeibrixError] {
        reports.sorted { $0.key < $1.key }.compactMap(\.value.releaseRefusal)
    }

    public mutating func hear(_ news: ClusterNews, keys: ClusterKeys) {
        switch news {
        case .all(let entries, _):
            self = ClusterView()
            isKnown = true
            for entry in entries { apply(entry.key, entry.value, keys) }
        case .changes(let changes, _):
            silentSinceMS = nil
            for change in changes {
                if case .put(let entry) = change { apply(entry.key, entry.value, keys) } else { apply(change.key, nil, keys) }
            }
        case .silent(let since, _): silentSinceMS = since
        }
    }

    mutating func apply(_ key: String, _ value: String?, _ keys: ClusterKeys) {
        if let path = ClusterKeys.tail(key, after: keys.records) {
            record(path, value)
        } else if let path = ClusterKeys.tail(key, after: keys.sets), let dataset = LeaderRecords.dataset(path) {
            let set = value.flatMap { EpochSet($0) }
            let ready = set?.epochs.filter { $0.state == .ready } ?? []
            // A set is deleted after its dataset.
            guard set != nil || datasets[dataset] != nil else { return }
            datasets[dataset] = ReadySummary(
                token: set?.token ?? 0, epochs: ready.count, rows: ready.reduce(0) { $0 + $1.rows }, bytes: ready.reduce(0) { $0 + $1.bytes })
            map.ready(ControlKey.part(dataset.tenant), dataset: LeaderRecords.name(dataset), token: set?.token)
            if let set, let worker = set.worker {
                map.loaded(LeaderRecords.name(dataset), token: set.token, by: worker)
            }
        } else if let name = ClusterKeys.tail(key, after: keys.workers) {
            reports[name] = value.flatMap { WorkerReport(text: $0) }
            tell(name)
        } else if let name = ClusterKeys.tail(key, after: keys.drained) {
            if value == nil { drained.remove(name) } else { drained.insert(name) }
            tell(name)
        } else if let unit = ClusterKeys.tail(key, after: keys.assignments) {
            assignments[unit] = value.map(Assignments.read)
            map.assign(unit, assignments[unit] ?? [])
        } else if let tenant = ClusterKeys.tail(key, after: keys.homes) {
            let (tenant, record) = (ClusterKeys.name(tenant), value.map { HomeRecord($0) })
            map.homes[tenant] = record
            viewNames[tenant] = (try? record?.sharedCatalog()).map { Set($0.views.map { $0.name.lowercased() }) }
        } else if let home = ClusterKeys.part(key, after: keys.parts) {
            map.parts[home] = value.map { HomeRecord($0) }
        } else if let home = ClusterKeys.part(key, after: keys.wanted) {
            map.wanted[home] = value
        } else if let shard = ClusterKeys.tail(key, after: keys.spreads).flatMap(LeaderRecords.dataset) {
            spreadPlacements[shard] = value.flatMap { try? JSON.parse($0) }.map { SpreadPlacement(json: $0) }
        } else if key == keys.replicas {
            replicas = value.flatMap { Int($0) } ?? 1
        } else if key == keys.leader {
            leader = value
        } else if key == keys.secret {
            secret = value
        } else if key == keys.generation {
            generation = value.flatMap { Int64($0) } ?? 0
        }
    }

    private mutating func record(_ path: String, _ value: String?) {
        guard let value else {
            // The key's own name tells what is gone.
            users = users.filter { ControlKey.user($0.key).path != path }
            tenants = tenants.filter { ControlKey.tenant($0.key).path != path }
            for dataset in datasets.keys where ControlKey.dataset(dataset).path == path {
                datasets[dataset] = nil
                (spreadGranularities[dataset], versions[dataset]) = (nil, nil)
                names[dataset.tenant]?[LeaderRecords.name(dataset)] = nil
                map.ready(ControlKey.part(dataset.tenant), dataset: LeaderRecords.name(dataset), token: nil)
            }
            return
        }
        switch ControlRecord(etcdValue: value) {
        case .user(let user): users[user.name] = user
        case .tenant(let tenant): tenants[tenant.name] = tenant
        case .dataset(let dataset):
            let spec: DatasetSpec = dataset.spec
            names[spec.tenant, default: [:]][LeaderRecords.name(spec.key)] =
                spec.isNamed ? spec.qualifiedName.name.lowercased() : nil
            versions[spec.key] = (spec.wholeKey ?? spec.key, spec.label, spec.binding.standing == .outgoing)
            let isSpreadShard = dataset.spec.isSpread && dataset.spec.isShard
            spreadGranularities[dataset.spec.key] = isSpreadShard ? dataset.spec.granularity : nil
            if datasets[dataset.spec.key] == nil { datasets[dataset.spec.key] = ReadySummary() }
        default: break
        }
    }

    private func isOutgoing(_ key: TenantName) -> Bool { versions[versions[key]?.whole ?? key]?.isOutgoing == true }

    /// What people know a key by: `sales`, a shard `shop.sales#0`, and one of a version that loads `sales@3#0`.
    package func label(_ key: TenantName) -> String {
        guard let whole = versions[key]?.whole, let version = versions[whole] else {
            return DatasetName(key: key.name).description
        }
        return DatasetName(key: version.label).description + key.name.dropFirst(whole.name.count)
    }

    /// `datasets` in the order of their labels, without the versions that were replaced and are about to go.
    package var listedDatasets: [TenantName] {
        let kept = datasets.keys.filter { !isOutgoing($0) }
        return kept.map { (TenantName($0.tenant, label($0)), $0) }.sorted { $0.0 < $1.0 }.map(\.1)
    }

    private mutating func tell(_ name: String) {
        guard var report = reports[name], report.releaseRefusal == nil else { return map.workerGone(name) }
        if drained.contains(name) { report.isDraining = true }
        map.worker(report)
    }
}

extension ClusterView {
    /// The cluster as its store has it now. Blocks.
    public init(_ client: EtcdClient, keys: ClusterKeys = ClusterKeys()) throws(EtcdError) {
        self.init()
        let (entries, revision) = try client.get(.prefix(keys.prefix))
        hear(.all(entries, revision: revision), keys: keys)
    }

    /// The worker that has a tenant's tables and streams, whether it runs or not.
    public func home(of tenant: String) -> String? { map.homes[tenant]?.primary?.worker }

    public static func homeIsAway(_ tenant: String, _ worker: String, detail: String? = nil) -> LeibrixError {
        if worker.isEmpty { return beingRestored(HomeID(tenant)) }
        return LeibrixError(
            .notReady, "worker \(worker), which has the tables and streams of tenant \"\(tenant)\", does not serve them", detail: detail,
            hint: "Try again; leibrix status tells whether a standby takes over. If there is none, start the worker.")
    }

    /// The tenant's datasets that are among these words in lower case; none stands for all.
    public func datasets(of tenant: String, among words: Set<String>) -> [String] {
        // A view may read any of them.
        guard viewNames[tenant]?.isDisjoint(with: words) ?? true else { return [] }
        return (names[tenant] ?? [:]).filter { words.contains($0.value) }.keys.sorted()
    }

    /// The tenant's datasets without their shards; those of all tenants for nil.
    public func wholeDatasets(of tenant: String?) -> [TenantName] {
        names.filter { tenant ?? $0.key == $0.key }.flatMap { $0.value.keys.compactMap(LeaderRecords.dataset) }
    }

    /// Whether a worker still takes an earlier set than this one for the newest.
    public func isServed(_ dataset: TenantName, before token: Int64) -> Bool {
        map.workers.values.contains { $0.serving[LeaderRecords.name(dataset)] ?? token < token }
    }

    /// Whether a running worker that would take a dataset over from this one has yet to load it.
    public func awaitsSuccessor(of worker: String, for dataset: TenantName) -> Bool {
        // Nobody loads a version that was replaced.
        if isOutgoing(dataset) { return false }
        if isSpreadShard(dataset) { return hasLastCopy(worker, ofSpread: dataset) }
        var successors = assigned(dataset).filter { $0 != worker }
        if let home = map.homes[dataset.tenant], home.primary != nil,
            names[dataset.tenant]?[LeaderRecords.name(dataset)] != nil
        {
            successors = home.primary?.worker == worker ? Array(home.workers.dropFirst()) : []
        }
        return successors.contains { map.workers[$0] != nil }
            && !holders(of: dataset).contains(where: successors.contains)
    }

    /// Who may answer a statement over these datasets: the tenant's home alone, if it has one.
    public func rank(_ tenant: String, datasets: [String]) -> (best: [WorkerReport], others: [WorkerReport]) {
        if let home = home(of: tenant) { return (map.workers[home].map { [$0] } ?? [], []) }
        return map.rank(ControlKey.part(tenant), datasets: datasets.isEmpty ? names[tenant].map { Array($0.keys) } : datasets)
    }

    /// Who may answer in the place of `anchor`. Without `datasets`, all that have any of the tenant's.
    public func replicas(of anchor: String, tenant: String, datasets: [String]) -> [WorkerReport] {
        let wanted = datasets.isEmpty ? Array((names[tenant] ?? [:]).keys) : datasets
        return map.replicas(of: anchor, datasets: wanted, needsAll: !datasets.isEmpty)
    }

    /// The order in which a statement over these datasets prefers workers. Without `datasets` it may read any.
    public func affinity(of tenant: String, datasets wanted: [String]) -> ReplicaAffinity {
        let rows: [(String, Int64)] = (wanted.isEmpty ? datasetNames(of: tenant) : wanted).map { name in
            (name, LeaderRecords.dataset(name).flatMap { datasets[$0]?.rows } ?? 0)
        }
        return ReplicaAffinity(rows: Dictionary(rows) { first, _ in first })
    }

    /// As workers' reports name a dataset.
    package static func name(_ dataset: TenantName) -> String { LeaderRecords.name(dataset) }

    /// The tenant's datasets without their shards, by those names.
    package func datasetNames(of tenant: String) -> [String] { Array((names[tenant] ?? [:]).keys) }

    /// Workers that run, are not drained, and are to hold a dataset with this name in their reports.
    package func activeWorkers(assignedTo dataset: String) -> Set<String> {
        Set((LeaderRecords.dataset(dataset).map(assigned) ?? []).filter { map.workers[$0]?.isDraining == false })
    }

    /// Tenants of which a worker is to hold anything.
    public func tenants(at worker: String) -> [String] {
        let placed = assignments.filter { $0.value.contains(worker) }.keys.map { ClusterKeys.name($0.prefix { $0 != "/" }) }
        return Set(placed + homes.filter { $0.record.workers.contains(worker) }.map(\.home.tenant)).sorted()
    }

    /// Workers that are to hold a dataset.
    public func assigned(_ dataset: TenantName) -> [String] { assignments[LeaderRecords.name(dataset)] ?? assignments[ControlKey.part(dataset.tenant)] ?? [] }

    /// Workers that run and are to hold all of these shards, each with whether it has their newest sets.
    public func workers(ofShards shards: [TenantName]) -> [(worker: WorkerReport, isCurrent: Bool)] {
        let names = shards.map(LeaderRecords.name)
        return (names.first.flatMap { assignments[$0] } ?? []).compactMap { name in
            guard let worker = map.workers[name], names.allSatisfy({ assignments[$0]?.contains(name) == true }) else { return nil }
            return (worker, zip(names, shards).allSatisfy { worker.serving[$0] == datasets[$1]?.token })
        }
    }

    /// Assigned copies of datasets and shards that do not serve the READY set.
    public var missingCopies: Int {
        listedDatasets.reduce(0) { $0 + Set(assigned($1)).subtracting(holders(of: $1)).count }
    }

    /// Workers that serve the newest READY set of a dataset.
    public func holders(of dataset: TenantName) -> [String] {
        guard let token = datasets[dataset]?.token, token > 0 else { return [] }
        return workers.filter { $0.serving[LeaderRecords.name(dataset)] == token }.map(\.name)
    }
}

extension ClusterKeys {
    /// Makes every fence so far smaller than all to come. Returns the new generation.
    public func beginGeneration(_ client: EtcdClient) throws(EtcdError) -> Int64 {
        let next = (try client.get(.key(generation)).entries.first.flatMap { Int64($0.value) } ?? 0) + 1
        _ = try client.transact([.put(generation, String(next)), .delete(.key(leader))])
        return next
    }

    /// Asks for a part to be served by a worker, or by `PartPlacement.anyWorker`.
    public func move(_ home: HomeID, to worker: String, _ client: EtcdClient) throws(EtcdError) {
        _ = try client.transact([.put(wanted(home), worker)])
    }

    /// Takes a worker's tenants away, or lets it have some again.
    public func drain(_ worker: String, _ isDrained: Bool, _ client: EtcdClient) throws(EtcdError) {
        _ = try client.transact([isDrained ? .put(drained + worker, "") : .delete(.key(drained + worker))])
    }
}
