internal import Base
internal import Catalog
internal import Platform
internal import Residency

extension RefreshRun {
    /// The dataset without its snapshot, which would pin the epochs that this refresh evicts.
    func unpinnedDataset() throws(LeibrixError) -> DatasetState {
        var dataset = try engine.requireDataset(key, generation: generation)
        dataset.published = nil
        return dataset
    }

    /// Cuts a plan down to the epochs that pay, and evicts the others to make room. `refusal` is why the whole plan
    /// failed, for a dataset that is not yet partial. It is thrown where eviction is no remedy.
    func fit(_ plan: inout LoadOutline, _ loader: LoaderWorker, refusal: LeibrixError?) throws(LeibrixError) {
        let dataset = try unpinnedDataset()
        guard (replacement ?? dataset.spec).mayEvict(plan.columns) else {
            if let refusal { throw refusal }
            return
        }
        let sizes = try sizes(of: plan, dataset, loader)
        let kept = plan.kept.compactMap { dataset.epochs[$0]?.record }
        let (keptIDs, wasEvicted) = (Set(kept.map(\.epochID)), dataset.evictedStarts)
        var occupancy = Occupancy(kept)
        for (epoch, bytes) in zip(plan.loads, sizes) {
            let isIncumbent = !wasEvicted.containsStart(of: epoch.slot.range)
            occupancy.add(epoch.slot.range, rows: epoch.expected.rows, bytes: bytes, isIncumbent)
        }
        let (starts, room) = (occupancy.periods.map(\.start), engine.room(for: key))
        engine.state.withLock { $0.datasets[key]?.residency.follow(starts) }
        let evicted = occupancy.evictions(try unpinnedDataset().residency, room: room)
        if let refusal, evicted.isEmpty || evicted.count == starts.count { throw refusal }

        let all = zip(exchange(&plan.loads, with: []), sizes)
        plan.bytes = 0
        for (epoch, bytes) in all {
            if epoch.expected.rows > 0, evicted.containsStart(of: epoch.slot.range) {
                plan.skipped.append((epoch, bytes))
            } else {
                plan.loads.append(epoch)
                plan.bytes += bytes
            }
        }
        // Epochs that are being replaced serve until the flip, if there is room for both versions.
        let staying = dataset.ready.filter { !evicted.containsStart(of: $0.range) }.reduce(0) { $0 + $1.bytes }
        let isTight = Double(staying) + Double(plan.bytes) * DatasetLimits.sampledBytesError > Double(room)
        if dataset.spec.mayEvict(dataset.record.columns) {
            try engine.evict(from: key, generation: generation) {
                evicted.containsStart(of: $0.range) || isTight && !keptIDs.contains($0.epochID)
            }
        }
        plan.isPartial = true
        plan.kept = try unpinnedDataset().ready.filter { keptIDs.contains($0.epochID) }.map(\.versionKey)
    }

    /// The bytes that each epoch to be loaded will take.
    private func sizes(of plan: LoadOutline, _ dataset: DatasetState, _ loader: LoaderWorker) throws(LeibrixError)
        -> [Int64]
    {
        let alike = dataset.ready.filter { $0.columns == plan.columns }
        let measured = alike.filter { $0.eviction == nil }
        var (bytes, rows) = (measured.reduce(0) { $0 + $1.bytes }, measured.reduce(0) { $0 + $1.rows })
        if rows == 0, plan.rows > 0 {
            (bytes, rows) = (try loader.ask(["do": "estimate"])["bytes"]?.integer ?? plan.bytes, plan.rows)
        }
        let known = Dictionary(alike.map { ($0.epochID, $0) }) { first, _ in first }
        return plan.loads.map { epoch in
            if let old = known[epoch.slot.epochID], old.rows == epoch.expected.rows {
                return old.eviction?.bytes ?? old.bytes
            }
            return Int64(Double(bytes) * Double(epoch.expected.rows) / Double(max(rows, 1)))
        }
    }
}
