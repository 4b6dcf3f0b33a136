// What a worker knows: the cluster's definitions and READY sets, and its own datasets and epochs. Pure: what follows from a write or from news is
// decided here, and done by WorkerStore.
internal import Base
internal import Catalog
internal import ControlStore
internal import Coordination

struct WorkerRecords: Sendable {
    /// Definitions as the leader has them, by path.
    var known: [String: String] = [:]
    var sets: [TenantName: ReadySet] = [:] { didSet { setsVersion += 1 } }
    private(set) var setsVersion = 0
    /// This worker's changes of datasets that the leader has not answered yet. Engines must not hear them as news,
    /// which could reach a tenant's process after its next change.
    var pending: [LeaderRequest.Definition] = []
    /// By path, the ids of the datasets whose records were deleted, or changed elsewhere. A key may be used and given up
    /// again before an engine hears of the first change.
    private var superseded: [String: Set<Int64>] = [:]
    private(set) var datasets: [TenantName: DatasetRecord] = [:]
    private var epochs: [TenantName: [EpochKey: EpochRecord]] = [:]
    /// The READY set that was known when a refresh began.
    var begun: [TenantName: Int64] = [:]
    /// For each tenant and dataset that is placed, whether on this worker; nil until the cluster said so.
    var assigned: [String: Bool]?
    /// Of the last change that this worker made through the leader.
    var ownRevision: Int64 = 0

    private struct EpochKey: Hashable {
        var epochID: String
        var version: Int64
    }

    /// The worker's own store as it was left.
    mutating func remember(_ own: ControlState) {
        let records: [ControlRecord] =
            own.tenants.values.map { .tenant($0) } + own.users.values.map { .user($0) } + own.catalogs.values.map { .catalog($0) }
            + own.datasets.values.map { .dataset($0) } + own.settings.map { .setting(name: $0, value: $1) }
        for record in records { known[record.key.path] = record.definition.etcdValue }
        apply(records.map { .put($0) } + own.epochs.map { .put(.epoch($0)) })
    }

    // MARK: - This worker's writes

    /// An engine writes a dataset's whole record when it loads or unloads epochs, and hears of other workers' changes a
    /// moment after this store. Such a write must undo no ALTER, DROP or REFRESH … FULL.
    mutating func reconciled(_ writes: [ControlWrite]) throws(LeibrixError) -> [ControlWrite] {
        for case .delete(.dataset(let key)) in writes {
            if let dropped = datasets[key] { superseded[ControlKey.dataset(key).path, default: []].insert(dropped.id) }
        }
        for case .put(.setting(let name, let value)) in writes where name.hasPrefix(LastDatasetID.prefix) {
            try requireUnusedID(value, at: ControlKey.setting(name).path)
        }
        var withEpochs: Set<TenantName> = []
        for case .put(.epoch(let epoch)) in writes { withEpochs.insert(epoch.datasetKey) }
        let isTransaction: Bool =
            writes.count {
                if case .put(.dataset(let record)) = $0 { return record.spec.isNamed }
                return $0.key.isPrincipal
            } > 1
        return try writes.map { (write) throws(LeibrixError) in
            guard case .put(.dataset(var record)) = write else { return write }
            let current = known[write.key.path].flatMap { ControlRecord(etcdValue: $0) }
            guard case .dataset(let defined)? = current, defined.createdMicros == record.createdMicros else {
                guard superseded[write.key.path]?.contains(record.id) == true else { return write }
                throw LeibrixError(.cancelled, "dataset \"\(record.spec.name)\" was dropped meanwhile")
            }
            if withEpochs.contains(record.spec.key), record.spec.revision <= defined.spec.revision {
                record.spec = defined.spec
            }
            guard Self.follows(record, defined, among: writes) else {
                throw LeibrixError(
                    .serializationFailure, "dataset \"\(record.spec.name)\" was renamed or replaced meanwhile",
                    hint: "Run the statement again.")
            }
            // Half of a switch or of a transaction must not be committed, and `definitions` would leave this half out.
            let isPart: Bool = record.spec.binding != defined.spec.binding || isTransaction
            let (own, known): (DatasetAccess, DatasetAccess) = (record.spec.access, defined.spec.access)
            let isRival: Bool = own.version == known.version && own != known && !withEpochs.contains(record.spec.key)
            // Only a load may bring old rights along: anything else would be acknowledged, and not stored.
            let isLoad: Bool =
                withEpochs.contains(record.spec.key)
                || datasets[record.spec.key].map {
                    ($0.sourceMark, $0.flippedMicros) != (record.sourceMark, record.flippedMicros)
                } == true
            guard !isRival, isLoad && !isPart || !hasNewerAccess(than: record) else {
                throw LeibrixError(
                    .serializationFailure, "the privileges of dataset \"\(record.spec.name)\" were changed meanwhile",
                    hint: "Run the statement again.")
            }
            if record.spec.definitionRevision == defined.spec.definitionRevision,
                record.spec.revision < defined.spec.revision
            {
                record.spec.revision = defined.spec.revision
                record.spec.reloadedRevision = defined.spec.reloadedRevision
            }
            return .put(.dataset(record))
        }
    }

    /// The leader refuses the write if this worker's knowledge is behind, so the setting only grows.
    private func requireUnusedID(_ id: String, at path: String) throws(LeibrixError) {
        guard case .setting(_, let last)? = known[path].flatMap({ ControlRecord(etcdValue: $0) }),
            Int64(last) ?? 0 >= Int64(id) ?? 0
        else { return }
        throw LeibrixError(
            .serializationFailure, "a dataset was created through another worker meanwhile",
            hint: "Run the statement again.")
    }

    /// Whether the writer of `record` has heard of every rename and switch that `defined` has been through.
    private static func follows(_ record: DatasetRecord, _ defined: DatasetRecord, among writes: [ControlWrite]) -> Bool
    {
        if record.spec.binding.changes > defined.spec.binding.changes { return true }
        // An equal count may be that of another worker's change.
        guard record.spec.binding == defined.spec.binding, record.spec.name == defined.spec.name else { return false }
        // A version gives up its name only once.
        return record.spec.binding.standing != .outgoing
            || !writes.contains {
                if case .put(.dataset(let next)) = $0 { next.id == record.id && next.spec.isNamed } else { false }
            }
    }

    /// What only the leader may write. A definition that the cluster has already is none.
    func definitions(in writes: [ControlWrite]) -> [LeaderRequest.Definition] {
        writes.compactMap { write in
            switch write {
            case .put(.epoch), .delete(.epoch): return nil
            case .put(.dataset(let record)) where hasNewerAccess(than: record): return nil
            case .put(let record):
                let (path, value) = (record.key.path, record.definition.etcdValue)
                return known[path] == value ? nil : LeaderRequest.Definition(path: path, value: value, was: known[path])
            case .delete(let key): return known[key.path].map { LeaderRequest.Definition(path: key.path, value: nil, was: $0) }
            }
        }
    }

    /// A flip writes its dataset's record, and the engine may not have heard of the latest REVOKE yet.
    private func hasNewerAccess(than record: DatasetRecord) -> Bool {
        let value = known[ControlKey.dataset(record.spec.key).path]
        guard case .dataset(let current)? = value.flatMap({ ControlRecord(etcdValue: $0) }) else { return false }
        return current.createdMicros == record.createdMicros && current.spec.access.version > record.spec.access.version
    }

    /// The sets that a flip would make READY.
    func proposals(in writes: [ControlWrite]) -> [LeaderRequest.Proposal] {
        var (proposals, next): ([LeaderRequest.Proposal], WorkerRecords) = ([], self)
        for case .put(.dataset(let record)) in writes where record.flippedMicros != nil {
            let key = record.spec.key
            let old = datasets[key]
            // An eviction is this worker's own matter, and may be of a set that is no longer the newest.
            let hasEpochs = writes.contains {
                guard case .put(.epoch(let epoch)) = $0 else { return false }
                return epoch.datasetKey == key && epoch.state == .ready && epoch.eviction == nil
            }
            guard hasEpochs || old?.sourceMark != record.sourceMark || old?.flippedMicros != record.flippedMicros else { continue }
            if proposals.isEmpty { next.apply(writes) }
            proposals.append(
                LeaderRequest.Proposal(
                    dataset: key, createdMicros: record.createdMicros, mark: record.sourceMark, epochs: next.ready(key),
                    known: begun[key] ?? 0))
        }
        return proposals
    }

    /// The leader's answer may come after the news of a later set, or of the dataset's end.
    mutating func accepted(_ proposal: LeaderRequest.Proposal, token: Int64) {
        guard case .dataset(let record)? = known[ControlKey.dataset(proposal.dataset).path].flatMap({ ControlRecord(etcdValue: $0) }),
            record.createdMicros == proposal.createdMicros, sets[proposal.dataset]?.token ?? 0 <= token
        else { return }
        sets[proposal.dataset] = ReadySet(token: token, mark: proposal.mark, rows: EpochSet.rows(proposal.epochs))
    }

    /// Its READY epochs, without what is a matter of this worker's files.
    private func ready(_ dataset: TenantName) -> [EpochRecord] {
        readyEpochs(of: dataset).sorted { $0.epochID < $1.epochID }.map { epoch in
            var epoch = epoch
            // The set belongs to the dataset's record, and each byte of it counts against the store's limit.
            epoch.datasetID = nil
            epoch.segments = []
            epoch.columns = []
            epoch.eviction = nil
            return epoch
        }
    }

    /// A dropped dataset's epochs stay recorded until its last statement ends, and its key may be in use again by then.
    private func readyEpochs(of key: TenantName) -> [EpochRecord] {
        guard let record = datasets[key] else { return [] }
        return (epochs[key] ?? [:]).values.filter { $0.state == .ready && record.owns($0) }
    }

    mutating func apply(_ writes: [ControlWrite]) {
        for write in writes {
            switch write {
            case .put(.dataset(let record)):
                guard let old = datasets.updateValue(record, forKey: record.spec.key), old.id != record.id else {
                    break
                }
                // One transaction has dropped a dataset, and created another with its key.
                superseded[write.key.path, default: []].insert(old.id)
                sets[record.spec.key] = nil
            case .put(.epoch(let epoch)): epochs[epoch.datasetKey, default: [:]][EpochKey(epochID: epoch.epochID, version: epoch.version)] = epoch
            case .delete(.dataset(let key)): datasets[key] = nil
            case .delete(.epoch(let key, let epochID, let version)): epochs[key]?[EpochKey(epochID: epochID, version: version)] = nil
            default: break
            }
        }
    }

    // MARK: - The cluster's news

    mutating func hearSet(_ key: String, _ value: String?, _ keys: ClusterKeys) {
        guard let dataset = ClusterKeys.tail(key, after: keys.sets).flatMap({ LeaderRecords.dataset($0) }) else { return }
        let set = value.flatMap { EpochSet($0) }
        // News of an older set come after the answer to this worker's own proposal.
        if let set, let old = sets[dataset], old.token > set.token { return }
        sets[dataset] = set?.ready
    }

    /// Definitions as they are now, nil for those that are gone: what this worker's engines have to follow.
    mutating func hear(_ values: [String: String?]) -> [ControlWrite] {
        var writes: [ControlWrite] = []
        for (path, value) in values.sorted(by: { $0.key < $1.key }) where known[path] != value {
            if pending.contains(where: { $0.path == path && $0.value == value }) {
                known[path] = value
                continue
            }
            let old = known[path].flatMap { ControlRecord(etcdValue: $0) }
            if case .dataset(let dataset)? = old { superseded[path, default: []].insert(dataset.id) }
            guard let value else {
                known[path] = nil
                if let old { writes.append(.delete(old.key)) }
                continue
            }
            // One that a newer release wrote is left as it was.
            guard let record = ControlRecord(etcdValue: value) else { continue }
            known[path] = value
            // One transaction has dropped a role, whose sessions must end, and created its namesake.
            if case .user(let before)? = old, case .user(let after) = record, before.id != after.id {
                writes.append(.delete(record.key))
            }
            guard case .dataset(let dataset) = record, let own = datasets[dataset.spec.key] else {
                writes.append(.put(record))
                continue
            }
            if own.createdMicros == dataset.createdMicros {
                var merged = own
                merged.spec = dataset.spec
                writes.append(.put(.dataset(merged)))
            } else {
                // Another dataset of the same name.
                writes += [.delete(.dataset(dataset.spec.key)), .put(record)]
            }
        }
        return writes
    }

    /// Whether this worker is to have it; one that was never told holds what it held.
    func holds(_ dataset: TenantName) -> Bool {
        guard let assigned else { return datasets[dataset]?.flippedMicros != nil }
        return assigned[LeaderRecords.name(dataset)] ?? (assigned[ControlKey.part(dataset.tenant)] == true && datasets[dataset]?.spec.isShard != true)
    }

    func assignment(of dataset: TenantName) -> DatasetAssignment {
        DatasetAssignment(isHeld: holds(dataset), token: sets[dataset]?.token ?? 0, mark: sets[dataset]?.mark)
    }

    /// Datasets that are loaded here, of which a restored store has no READY set.
    var unrecorded: [TenantName] { datasets.filter { $1.flippedMicros != nil && sets[$0] == nil }.keys.sorted() }

    /// Datasets of which others have a newer set than this worker, which should have it.
    var behind: [TenantName] {
        sets.filter { dataset, set in assigned != nil && holds(dataset) && datasets[dataset].map { $0.sourceMark != set.mark } ?? false }.keys.sorted()
    }

    /// Of each spread dataset, the periods whose rows are here.
    var periods: [String: Set<Int64>] {
        var periods: [String: Set<Int64>] = [:]
        for (key, record) in datasets where record.spec.isSpread && record.spec.isShard {
            let held = readyEpochs(of: key).filter { $0.rows > 0 && $0.eviction == nil }
            if !held.isEmpty { periods[LeaderRecords.name(key)] = Set(held.map { record.spec.period(of: $0.range) }) }
        }
        return periods
    }

    /// Tokens of the sets that are read here as the cluster has them.
    func serving(_ published: [(dataset: TenantName, mark: String?)]) -> [String: Int64] {
        var serving: [String: Int64] = [:]
        for (dataset, mark) in published {
            guard let set = sets[dataset], set.mark == mark, datasets[dataset]?.spec.isSharded == true || set.rows == EpochSet.rows(ready(dataset)) else { continue }
            serving[LeaderRecords.name(dataset)] = set.token
        }
        return serving
    }
}
