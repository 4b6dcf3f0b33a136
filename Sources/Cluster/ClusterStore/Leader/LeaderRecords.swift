// The records as the leader decides by them: pure, so that what is allowed is tested without a store. Only the leader writes records, so what
// it has in memory is what the store has.
internal import Base
internal import Catalog
internal import ControlStore
internal import Coordination
internal import EtcdClient

struct LeaderRecords: Sendable {
    private(set) var values: [String: String] = [:]
    /// The same, read: placement looks at all of them twice a second.
    private var parsed: [String: ControlRecord] = [:]
    private(set) var sets: [TenantName: EpochSet] = [:]
    /// By the shard of each spread dataset.
    private(set) var placements: [TenantName: SpreadPlacement] = [:]
    /// The largest token of a dataset that was dropped. One of the same name goes on from there, so that no worker's old copy passes for it.
    private var droppedToken: Int64 = 0

    /// What is to be written, and then to be told to `done`.
    struct Change: Sendable {
        var operations: [EtcdOperation] = []
        var conditions: [EtcdCompare] = []
        fileprivate var values: [String: String?] = [:]
        fileprivate var sets: [TenantName: EpochSet?] = [:]
        fileprivate var placements: [TenantName: SpreadPlacement?] = [:]
        /// Of the READY sets that the answer tells of.
        var tokens: [Int64] = []
    }

    init() {}

    init(_ entries: [EtcdEntry], _ keys: ClusterKeys) {
        for entry in entries {
            if let path = ClusterKeys.tail(entry.key, after: keys.records) { store(path, entry.value) }
            if let shard = ClusterKeys.tail(entry.key, after: keys.spreads).flatMap(Self.dataset) {
                placements[shard] = SpreadPlacement(json: (try? JSON.parse(entry.value)) ?? .null)
            }
            guard let path = ClusterKeys.tail(entry.key, after: keys.sets), let set = EpochSet(entry.value), let name = Self.dataset(path) else { continue }
            sets[name] = set
        }
    }

    static func dataset(_ path: String) -> TenantName? {
        let parts = path.split(separator: "/")
        return parts.count == 2 ? TenantName(ClusterKeys.name(parts[0]), ClusterKeys.name(parts[1])) : nil
    }

    mutating func done(_ change: Change) {
        for (path, value) in change.values { store(path, value) }
        for (shard, placement) in change.placements { placements[shard] = placement }
        for (dataset, set) in change.sets {
            if set == nil { droppedToken = max(droppedToken, sets[dataset]?.token ?? 0) }
            sets[dataset] = set
        }
    }

    private mutating func store(_ path: String, _ value: String?) { (values[path], parsed[path]) = (value, value.flatMap { ControlRecord(etcdValue: $0) }) }

    var records: [ControlRecord] { Array(parsed.values) }

    // MARK: - Decisions

    /// Throws `serializationFailure` when somebody else was faster, and `limitExceeded` beyond a tenant's bounds.
    func define(_ definitions: [LeaderRequest.Definition], _ keys: ClusterKeys) throws(LeibrixError) -> Change {
        var change = Change()
        var growing: Set<String> = []
        for definition in definitions {
            guard values[definition.path] == definition.was else {
                throw LeibrixError(
                    .serializationFailure, "\(definition.path) was changed through another worker meanwhile", hint: "Run the statement again.")
            }
            change.values[definition.path] = .some(definition.value)
            if case .dataset(let old)? = parsed[definition.path], !Self.isRecord(definition.value, of: old) {
                change.sets[old.spec.key] = .some(nil)
                change.operations.append(.delete(.key(keys.set(old.spec.key))))
            }
            guard let value = definition.value else {
                change.operations.append(.delete(.key(keys.records + definition.path)))
                continue
            }
            guard let record = ControlRecord(etcdValue: value), record.key.path == definition.path else {
                throw LeibrixError(.invalidValue, "the record for \(definition.path) cannot be read", hint: "Bring all masters and workers to one version.")
            }
            if definition.was == nil, case .dataset(let dataset) = record, dataset.spec.isNamed {
                growing.insert(dataset.spec.tenant)
            }
            change.operations.append(.put(keys.records + definition.path, value))
        }
        for tenant in growing { try requireDatasetLimit(of: tenant, after: change) }
        try requireUniqueNames(after: change)
        return change
    }

    /// False if the dataset is dropped, even where a new one gets its key.
    private static func isRecord(_ value: String?, of dataset: DatasetRecord) -> Bool {
        guard case .dataset(let record)? = value.flatMap({ ControlRecord(etcdValue: $0) }) else { return false }
        return record.id == dataset.id
    }

    /// Keys do not show that two workers have given one name to two datasets.
    private func requireUniqueNames(after change: Change) throws(LeibrixError) {
        var names: Set<TenantName> = []
        var specs: [DatasetSpec] = []
        for case .dataset(let record)? in change.values.values.map({ $0.flatMap { ControlRecord(etcdValue: $0) } }) {
            specs.append(record.spec)
        }
        guard !specs.isEmpty else { return }
        for case (let path, .dataset(let record)) in parsed where change.values[path] == nil && record.spec.isNamed {
            names.insert(TenantName(record.spec.tenant, record.spec.name))
        }
        for spec in specs where spec.isNamed && !names.insert(TenantName(spec.tenant, spec.name)).inserted {
            throw LeibrixError(
                .serializationFailure, "the name \"\(spec.name)\" was taken through another worker meanwhile",
                hint: "Run the statement again.")
        }
    }

    private func tenant(_ name: String) -> TenantRecord? {
        guard case .tenant(let tenant)? = parsed[ControlKey.tenant(name).path] else { return nil }
        return tenant
    }

    /// Counted over all that the tenant has, through whichever worker it came.
    private func requireDatasetLimit(of name: String, after change: Change) throws(LeibrixError) {
        guard let most = tenant(name)?.maxDatasets else { return }
        let records: [ControlRecord] =
            parsed.compactMap { change.values[$0] == nil ? $1 : nil }
            + change.values.values.compactMap { $0.flatMap { ControlRecord(etcdValue: $0) } }
        let count: Int = records.count {
            if case .dataset(let record) = $0 { record.spec.tenant == name && record.spec.isNamed } else { false }
        }
        guard count > Int(most) else { return }
        throw LeibrixError(
            .limitExceeded, "tenant \"\(name)\" has its \(most) datasets already",
            hint: "Drop one, or ask an administrator to raise max_datasets.")
    }

    /// Sets of different datasets, in one change. Throws if any is refused.
    func ready(all proposals: [LeaderRequest.Proposal], _ keys: ClusterKeys, floor: Int64, from worker: String)
        throws(LeibrixError) -> Change
    {
        var all = Change()
        for proposal in proposals {
            let change: Change = try ready(proposal, keys, floor: floor, from: worker)
            all.operations += change.operations
            all.tokens += change.tokens
            all.sets.merge(change.sets) { $1 }
        }
        return all
    }

    /// `floor`: what every new token is above.
    func ready(
        _ proposal: LeaderRequest.Proposal, _ keys: ClusterKeys, floor: Int64, from worker: String? = nil
    ) throws(LeibrixError) -> Change {
        guard case .dataset(let record)? = parsed[ControlKey.dataset(proposal.dataset).path],
            record.createdMicros == proposal.createdMicros
        else { throw LeibrixError(.cancelled, "dataset \"\(proposal.dataset.name)\" was dropped while it loaded") }
        let (old, floor) = (sets[proposal.dataset], max(floor, droppedToken + 1))
        let rows = EpochSet.rows(proposal.epochs)
        var change = Change()
        switch ReadyRule.decide(old?.ready, proposed: proposal.mark, rows: rows, known: proposal.known) {
        case .copy(let token):
            change.tokens = [token]
            if record.spec.isSpread, let old, case let set = old.sized(by: proposal.epochs), set != old {
                change.sets[proposal.dataset] = set
                change.operations = [.put(keys.set(proposal.dataset), set.text)]
            }
        case .refuse(let reason):
            throw LeibrixError(.serializationFailure, "dataset \"\(proposal.dataset.name)\": \(reason)", hint: "It is loaded again by itself.")
        case .next:
            var set = EpochSet()
            set.token = max((old?.token ?? 0) + 1, floor)
            set.mark = proposal.mark
            set.worker = worker
            set.epochs = proposal.epochs
            if record.spec.isSpread, let old { set = set.sized(by: old.epochs) }
            change.tokens = [set.token]
            change.sets[proposal.dataset] = set
            change.operations = [.put(keys.set(proposal.dataset), set.text)]
            if let key = record.spec.wholeKey, !record.spec.isSpread, var whole = whole(key, of: record.spec, with: set)
            {
                whole.token = max((sets[key]?.token ?? 0) + 1, floor)
                change.sets[key] = whole
                change.operations.append(.put(keys.set(key), whole.text))
            }
        }
        return change
    }

    /// A sharded dataset is READY at a state of its source with the last of its shards.
    private func whole(_ key: TenantName, of shard: DatasetSpec, with set: EpochSet) -> EpochSet? {
        let parts = (0..<(shard.sharding?.count ?? 0)).map { key.shard($0) == shard.key ? set : sets[key.shard($0)] }
        guard ShardRule.completes(parts.map { $0?.mark }, whole: sets[key]?.mark) else { return nil }
        let epochs = Dictionary(parts.flatMap { $0?.epochs ?? [] }.map { ($0.epochID, $0) }) { one, other in
            var sum = one.createdMicros > other.createdMicros ? one : other
            (sum.rows, sum.bytes) = (one.rows + other.rows, one.bytes + other.bytes)
            if let a = one.timeBounds ?? other.timeBounds, let b = other.timeBounds ?? one.timeBounds {
                sum.timeBounds = TimeBounds(minMS: min(a.minMS, b.minMS), maxMS: max(a.maxMS, b.maxMS))
            }
            return sum
        }
        var whole = EpochSet()
        (whole.mark, whole.epochs) = (set.mark, epochs.values.sorted { $0.epochID < $1.epochID })
        for place in whole.epochs.indices { whole.epochs[place].dataset = key.name }
        return whole
    }

    /// Makes the candidate of a spread dataset's shard the dataset's READY set.
    func serving(candidateOf shard: DatasetSpec, _ keys: ClusterKeys, floor: Int64) -> Change {
        var change = Change()
        guard let key = shard.wholeKey, let set = sets[shard.key], var whole = whole(key, of: shard, with: set) else {
            return change
        }
        whole.token = max((sets[key]?.token ?? 0) + 1, floor, droppedToken + 1)
        change.sets[key] = whole
        change.operations = [.put(keys.set(key), whole.text)]
        return change
    }

    // MARK: - Placement

    /// nil for a dataset that is gone.
    func placing(_ shard: TenantName, _ placement: SpreadPlacement?, _ keys: ClusterKeys) -> Change {
        let key = keys.spreads + Self.name(shard)
        var change = Change()
        change.placements[shard] = .some(placement)
        change.operations = [placement.map { .put(key, $0.json.text()) } ?? .delete(.key(key))]
        return change
    }

    /// Tenants and datasets, by their keys below `assignments/`.
    func units(copies: Int, homes: [String: HomeRecord]) -> [String: MasterMachine.Unit] {
        var units: [String: MasterMachine.Unit] = [:]
        for record in records {
            switch record {
            case .tenant(let tenant): units[ControlKey.part(tenant.name)] = .init(copies: copies, pinned: homes[tenant.name]?.workers ?? [])
            case .dataset(let dataset):
                let (name, set) = (Self.name(dataset.spec.key), sets[dataset.spec.key])
                units[name] = .init(
                    copies: dataset.spec.isOnAllWorkers ? Int(Int32.max) : dataset.spec.replicas,
                    bytes: dataset.spec.isSharded ? 0 : set?.epochs.reduce(0) { $0 + $1.bytes } ?? 0,
                    ready: set.map { [name: $0.token] } ?? [:], parent: ControlKey.part(dataset.spec.tenant))
                if dataset.spec.isSpread {
                    units[name]?.spread(dataset.spec, over: placements)
                    continue
                }
                guard let sharding = dataset.spec.sharding, let index = sharding.index else { continue }
                // A tenant's shards of one number stay together, which co-located joins need.
                let family = "\(ControlKey.part(dataset.spec.tenant))//\(sharding.count)"
                units[name]?.family = family
                units[name]?.parent = "\(family).\(index)"
            default: break
            }
        }
        return units
    }

    /// As workers' reports name a dataset.
    static func name(_ dataset: TenantName) -> String { "\(ControlKey.part(dataset.tenant))/\(ControlKey.part(dataset.name))" }
}
