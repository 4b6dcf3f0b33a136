// A refresh of a spread dataset at one of its holders. The plan covers all epochs. Those of periods that are placed
// elsewhere become READY here with their row counts alone, as evicted ones do, so that all holders propose one set.
internal import Base
internal import Catalog
internal import Coordination

extension RefreshRun {
    /// The state to load; nil for the source's newest. A holder looks for a newer one only when it has its periods at
    /// the candidate, and statements read that: else a busy source would keep the holders apart for ever.
    private func followedMark(_ dataset: DatasetState) -> SpreadMark? {
        guard let candidate = engine.configuration.readyMark(key), let whole = dataset.spec.wholeKey else { return nil }
        // The first holder to load a new definition chooses its state.
        let (source, revision) = DatasetSpec.parts(ofMark: candidate)
        guard revision >= dataset.spec.revision else { return nil }
        let followed = SpreadMark(source)
        // REFRESH asks a holder that has loaded. A first load is forced too, and is no reason to leave the snapshot.
        if isForced, dataset.published != nil { return nil }
        if engine.lagsBehindPlacement(dataset) { return followed }
        let isImpatient = engine.steadyMS > dataset.rereadDueMS + DatasetLimits.shardPatienceMS
        let served = engine.configuration.readyMark(whole)
        return ShardRule.wanted(isFirst: true, first: candidate, whole: served, isImpatient: isImpatient)
            .map { _ in followed }
    }

    func needsSpreadLoad(_ dataset: DatasetState) throws(LeibrixError) -> Bool {
        guard let own = dataset.record.polledMark, !engine.lagsBehindPlacement(dataset) else { return true }
        if followedMark(dataset) == nil {
            let poll = try engine.loader.poll(dataset.spec, catalog)
            if poll.mark != SpreadMark(own).source || isPastWindow(dataset) { return true }
            if dataset.record.hasOutdatedOptions(catalog) { return true }
        }
        if dataset.failure != nil { try engine.clearFailures(key) }
        return false
    }

    func loadPlacedPeriods(_ dataset: DatasetState, _ loadID: Int64, reloadsAll: Bool, _ planned: inout [PlannedEpoch])
        throws(LeibrixError) -> Bool
    {
        // `dataset` is a copy without its snapshot, which tells whether this worker has loaded at all.
        let followed = followedMark(try engine.requireDataset(key, generation: generation))
        let (spec, held) = (dataset.spec, dataset.residentPeriods)
        let placed = engine.configuration.placedPeriods(key) ?? held
        // An epoch without rows here that the loader is not told of is planned as a new one.
        let ready = dataset.ready.filter { $0.eviction == nil || !placed.contains(spec.period(of: $0.range)) }
        let options: JSON = [
            "partial": true, "all": .bool(reloadsAll), "wanted": .optional(followed?.source),
            "followed": .optional(followed?.text), "full": .bool(dataset.needsFullRefresh),
        ]
        let isServed = spec.wholeKey.flatMap(engine.configuration.readyMark) != nil
        return try load(dataset, loadID, ready: ready, options: options, &planned) { plan, _ in
            let wanted = isServed ? plan.affordable(placed, held: held, of: spec) : placed
            plan.keep(wanted, of: dataset)
        }
    }
}

extension DatasetState {
    /// The periods whose rows are here.
    var residentPeriods: Set<Int64> { Set(spec.rowsByPeriod(ready.filter { $0.eviction == nil }).keys) }
}

extension LoadOutline {
    /// The placed periods that are held already, and of the others the newest that one load may take over.
    fileprivate func affordable(_ placed: Set<Int64>, held: Set<Int64>, of spec: DatasetSpec) -> Set<Int64> {
        let rows = Dictionary(loads.map { (spec.period(of: $0.slot.range), $0.expected.rows) }, uniquingKeysWith: +)
        var (wanted, left) = (placed.intersection(held), DatasetLimits.movedRowsMax)
        for period in placed.subtracting(held).sorted(by: >) where left > 0 {
            wanted.insert(period)
            left -= rows[period] ?? 0
        }
        return wanted
    }

    /// Cuts the plan down to these periods, and gives up the rows of all others.
    fileprivate mutating func keep(_ periods: Set<Int64>, of dataset: DatasetState) {
        func isElsewhere(_ range: TimeRange?, rows: Int64) -> Bool {
            rows > 0 && !periods.contains(dataset.spec.period(of: range))
        }
        let allRows = rows
        skipped = loads.filter { isElsewhere($0.slot.range, rows: $0.expected.rows) }.map { ($0, 0) }
        loads.removeAll { isElsewhere($0.slot.range, rows: $0.expected.rows) }
        bytes = Int64(Double(bytes) * Double(rows) / Double(max(allRows, 1)))
        var staying = Set(kept)
        for epoch in dataset.ready where epoch.eviction == nil && isElsewhere(epoch.range, rows: epoch.rows) {
            if staying.remove(epoch.versionKey) != nil { skipped.append((PlannedEpoch(epoch), 0)) }
        }
        kept = Array(staying)
        retired = dataset.ready.map(\.versionKey).filter { !staying.contains($0) }.map {
            ($0, "replaced by a newer load, gone from the source, or held by other workers")
        }
        isPartial = true
    }
}

extension PlannedEpoch {
    /// Of an epoch that is not to be written, so it needs no key.
    fileprivate init(_ epoch: EpochRecord) {
        func micros(_ milliseconds: Int64) -> Int64 { Int64(clamping: Int128(milliseconds) * 1_000) }
        let bounds = epoch.timeBounds
        self.init(
            key: 0, slot: EpochSlot(range: epoch.range, dimensionValues: epoch.dimensionValues),
            expected: Survey.Epoch(
                rows: epoch.rows, minMicros: bounds.map { micros($0.minMS) }, maxMicros: bounds.map { micros($0.maxMS) }
            ),
            sourceMark: epoch.sourceMark)
    }
}
