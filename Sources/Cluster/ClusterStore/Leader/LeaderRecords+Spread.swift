// Datasets that are spread by date, between the leader's records and `SpreadMachine`. The READY set of such a dataset's
// shard is the candidate; that of the dataset is what statements read.
internal import Catalog
internal import ControlStore
internal import Coordination

extension LeaderRecords {
    /// The writes of one round, in their order. Each is a transaction of its own, since a set may fill one.
    func spread(
        _ machine: inout SpreadMachine, over workers: [WorkerReport], _ keys: ClusterKeys, floor: Int64, nowMS: Int64
    ) -> [Change] {
        var shards: [DatasetSpec] = []
        for case .dataset(let record) in records where record.spec.isSpread && record.spec.isShard {
            shards.append(record.spec)
        }
        machine.observe(workers, datasets: Set(shards.map { Self.name($0.key) }), nowMS: nowMS)
        var changes = Set(placements.keys).subtracting(shards.map(\.key)).map { placing($0, nil, keys) }
        for shard in shards {
            guard let dataset = spreadDataset(shard) else { continue }
            let old = placements[shard.key] ?? SpreadPlacement()
            let decision = machine.decide(Self.name(shard.key), dataset, placement: old, nowMS: nowMS)
            if decision.servesCandidate { changes.append(serving(candidateOf: shard, keys, floor: floor)) }
            if decision.placement != old { changes.append(placing(shard.key, decision.placement, keys)) }
        }
        return changes
    }

    /// nil until a worker has counted its periods.
    private func spreadDataset(_ shard: DatasetSpec) -> SpreadMachine.Dataset? {
        guard let candidate = sets[shard.key], let strategy = SpreadStrategy(rawValue: shard.sharding?.spread ?? "")
        else { return nil }
        let served = shard.wholeKey.flatMap { sets[$0] }
        return SpreadMachine.Dataset(
            strategy: strategy, copies: shard.replicas, token: candidate.token,
            rows: shard.rowsByPeriod(candidate.epochs),
            servedRows: served?.mark == candidate.mark ? nil : shard.rowsByPeriod(served?.epochs ?? []))
    }
}

extension MasterMachine.Unit {
    /// A spread dataset's shard is wherever a period is, and before there are any at one worker, which counts them. The
    /// dataset itself is at as many workers, so that planning and merging are spread too.
    mutating func spread(_ spec: DatasetSpec, over placements: [TenantName: SpreadPlacement]) {
        let workers = placements[spec.isShard ? spec.key : spec.key.shard(0)]?.workers ?? []
        if spec.isShard {
            (copies, parent, family, pinned) = (1, nil, LeaderRecords.name(spec.key), workers)
        } else {
            copies = max(copies, workers.count)
        }
    }
}

extension EpochSet {
    /// A holder knows the bytes of its own epochs alone. This takes the others from epochs with the same content.
    func sized(by others: [EpochRecord]) -> EpochSet {
        let known = Dictionary(others.map { ($0.epochID, $0) }) { $1 }
        var set = self
        for (index, epoch) in epochs.enumerated() where epoch.bytes == 0 {
            guard let other = known[epoch.epochID], other.sourceMark == epoch.sourceMark else { continue }
            set.epochs[index].bytes = other.bytes
        }
        return set
    }
}
