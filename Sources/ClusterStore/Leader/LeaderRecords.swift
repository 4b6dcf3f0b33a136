// The records as the leader decides by them: pure, so that what is allowed is tested without a store. Only the leader writes records, so what
// it has in memory is what the store has.
internal import Base
internal import Catalog
internal import ControlStore
internal import Coordination
internal import EtcdClient

struct LeaderRecords: Sendable {
    private(set) var values: [String: String] = [:]
    private(set) var sets: [TenantName: EpochSet] = [:]

    /// What is to be written, and then to be told to `done`.
    struct Change: Sendable {
        var operations: [EtcdOperation] = []
        fileprivate var values: [String: String?] = [:]
        fileprivate var sets: [TenantName: EpochSet?] = [:]
        /// Of the READY set that the answer tells of.
        var token: Int64 = 0
    }

    init() {}

    init(_ entries: [EtcdEntry], _ keys: ClusterKeys) {
        for entry in entries {
            if let path = ClusterKeys.tail(entry.key, after: keys.records) { values[path] = entry.value }
            guard let path = ClusterKeys.tail(entry.key, after: keys.sets), let set = EpochSet(entry.value), let name = Self.dataset(path) else { continue }
            sets[name] = set
        }
    }

    static func dataset(_ path: String) -> TenantName? {
        let parts = path.split(separator: "/")
        return parts.count == 2 ? TenantName(ClusterKeys.name(parts[0]), ClusterKeys.name(parts[1])) : nil
    }

    mutating func done(_ change: Change) {
        for (path, value) in change.values { values[path] = value }
        for (dataset, set) in change.sets { sets[dataset] = set }
    }

    var records: [ControlRecord] { values.values.compactMap { ControlRecord(etcdValue: $0) } }

    // MARK: - Decisions

    /// Throws `serializationFailure` when somebody else was faster, and `limitExceeded` beyond a tenant's bounds.
    func define(_ definitions: [LeaderRequest.Definition], _ keys: ClusterKeys) throws(LeibrixError) -> Change {
        var change = Change()
        for definition in definitions {
            guard values[definition.path] == definition.was else {
                throw LeibrixError(
                    .serializationFailure, "\(definition.path) was changed through another worker meanwhile", hint: "Run the statement again.")
            }
            change.values[definition.path] = .some(definition.value)
            guard let value = definition.value else {
                change.operations.append(.delete(.key(keys.records + definition.path)))
                if case .dataset(let record)? = definition.was.flatMap({ ControlRecord(etcdValue: $0) }) {
                    change.sets[record.spec.key] = .some(nil)
                    change.operations.append(.delete(.key(keys.set(record.spec.key))))
                }
                continue
            }
            guard let record = ControlRecord(etcdValue: value), record.key.path == definition.path else {
                throw LeibrixError(.invalidValue, "the record for \(definition.path) cannot be read", hint: "Bring all masters and workers to one version.")
            }
            if definition.was == nil, case .dataset(let dataset) = record { try admit(dataset.spec.key) }
            change.operations.append(.put(keys.records + definition.path, value))
        }
        return change
    }

    private func tenant(_ name: String) -> TenantRecord? {
        guard case .tenant(let tenant)? = values[ControlKey.tenant(name).path].flatMap({ ControlRecord(etcdValue: $0) }) else { return nil }
        return tenant
    }

    /// Counted over all that the tenant has, through whichever worker it came.
    private func admit(_ dataset: TenantName) throws(LeibrixError) {
        guard let most = tenant(dataset.tenant)?.maxDatasets else { return }
        let prefix = "tenants/\(ControlKey.part(dataset.tenant))/datasets/"
        guard values.keys.filter({ $0.hasPrefix(prefix) }).count >= Int(most) else { return }
        throw LeibrixError(
            .limitExceeded, "tenant \"\(dataset.tenant)\" has its \(most) datasets already", hint: "Drop one, or ask an administrator to raise max_datasets.")
    }

    /// `floor`: what every new token is above.
    func ready(_ proposal: LeaderRequest.Proposal, _ keys: ClusterKeys, floor: Int64) throws(LeibrixError) -> Change {
        guard case .dataset(let record)? = values[ControlKey.dataset(proposal.dataset).path].flatMap({ ControlRecord(etcdValue: $0) }),
            record.createdMicros == proposal.createdMicros
        else { throw LeibrixError(.cancelled, "dataset \"\(proposal.dataset.name)\" was dropped while it loaded") }
        let old = sets[proposal.dataset]
        let rows = EpochSet.rows(proposal.epochs)
        var change = Change()
        switch ReadyRule.decide(old?.ready, proposed: proposal.mark, rows: rows, known: proposal.known) {
        case .copy(let token): change.token = token
        case .refuse(let reason):
            throw LeibrixError(.serializationFailure, "dataset \"\(proposal.dataset.name)\": \(reason)", hint: "It is loaded again by itself.")
        case .next:
            var set = EpochSet()
            set.token = max((old?.token ?? 0) + 1, floor)
            set.mark = proposal.mark
            set.epochs = proposal.epochs
            change.token = set.token
            change.sets[proposal.dataset] = set
            change.operations = [.put(keys.set(proposal.dataset), set.text)]
        }
        return change
    }

    // MARK: - Placement

    /// Tenants and datasets, by their keys below `assignments/`.
    func units(copies: Int, homes: [String: HomeRecord]) -> [String: MasterMachine.Unit] {
        var units: [String: MasterMachine.Unit] = [:]
        for record in records {
            switch record {
            case .tenant(let tenant): units[ControlKey.part(tenant.name)] = .init(copies: copies, pinned: homes[tenant.name]?.workers ?? [])
            case .dataset(let dataset):
                let (name, set) = (Self.name(dataset.spec.key), sets[dataset.spec.key])
                units[name] = .init(
                    copies: dataset.spec.replicas, bytes: set?.epochs.reduce(0) { $0 + $1.bytes } ?? 0, ready: set.map { [name: $0.token] } ?? [:],
                    parent: ControlKey.part(dataset.spec.tenant))
            default: break
            }
        }
        return units
    }

    /// As workers' reports name a dataset.
    static func name(_ dataset: TenantName) -> String { "\(ControlKey.part(dataset.tenant))/\(ControlKey.part(dataset.name))" }
}
