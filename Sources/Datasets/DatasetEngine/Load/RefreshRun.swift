// One refresh of one dataset, from the poll to the flip. Everything here blocks, on one thread of the engine's pools. What reads the
// source is done by a loader.
internal import Base
internal import Catalog
internal import Coordination
internal import Columnar
internal import ControlStore
internal import Platform

struct RefreshRun: Sendable {
    let engine: DatasetEngine
    let key: TenantName
    /// Of the dataset that the refresh began for.
    let generation: Int64
    let catalog: CatalogSpec
    var isForced: Bool
    /// It reads the source because the cluster's READY set has other rows at the same mark.
    var isComparing: Bool = false
    /// The definition to load in place of the dataset's.
    var replacement: DatasetSpec?
    /// Where `replacement` follows a migration: the version that it replaces.
    var migratedVersion: Int64?
    /// What the source has said during this refresh.
    var polledMark: String?
    /// It checks an earlier release's READY set against its own snapshot. Nobody has asked for newer rows, so it does
    /// nothing where that snapshot cannot be read.
    var isUpgradeCheck: Bool = false
    /// It publishes this load together with others, and says which state of the source to read.
    var joint: JointRefresh?

    /// Whether there is something to load. `known`: what the source has said since this refresh began.
    mutating func needsLoad(_ known: Loader.Poll?) throws(LeibrixError) -> Bool {
        // Kept epochs are sound, and damaged ones are loaded again.
        // Statements wait for a poll after a resume, so that one leaves it to the load.
        if try !engine.requireDataset(key, generation: generation).isResuming { _ = engine.verifyRecovered(key) }
        let dataset = try engine.requireDataset(key, generation: generation)
        let awaitsLoad: Bool = replacement != nil || dataset.record.isOutdated || dataset.needsFullRefresh
        if awaitsLoad || dataset.published == nil { isUpgradeCheck = false }
        if awaitsLoad { return true }
        if dataset.spec.isSpread { return try needsSpreadLoad(dataset) }
        if engine.wantedEvictions(dataset) != dataset.evictedStarts { return true }
        let poll =
            if let known { known } else {
                try engine.loader.poll(
                    aimed(dataset.spec), catalog, wanted: wantedMark(dataset), last: dataset.record.polledMark)
            }
        polledMark = poll.mark
        let adapter: any SourceAdapter = SourceAdapters.make(catalog, engine.configuration)
        let marksSuffice: Bool = adapter.marksShowEveryChange && !dataset.spec.postgres.followsClock
        engine.state.withLock { $0.datasets[key]?.isReread = !poll.isCertain || !marksSuffice }
        func decisive(_ mark: String) -> String {
            ServerAdapter.decisivePart(
                of: ServerAdapter.mark(mark, spelledLike: dataset.record.sourceMark), for: dataset.spec)
        }
        let isSame: Bool =
            decisive(dataset.spec.recordedMark(poll.mark))
            == dataset.record.sourceMark.map { decisive(LoadMark($0).withoutDigest) }
            && dataset.published != nil
        if isUpgradeCheck { return isSame }
        if isSame, !isForced, mustCompare(dataset, polled: poll.mark) { (isForced, isComparing) = (true, true) }
        if dataset.record.hasOutdatedOptions(catalog) { return true }
        if !marksSuffice, dataset.spec.refreshMS != nil, engine.steadyMS >= dataset.rereadDueMS {
            return true
        }
        guard isSame, adapter.marksAreExact || !isForced, !isPastWindow(dataset) else {
            // Another mark without a proof: reading takes a bounded share of the time.
            let isResting = !poll.isCertain && !isForced && dataset.published != nil && engine.steadyMS < dataset.rereadDueMS
            return !isResting
        }
        if dataset.failure != nil { try engine.clearFailures(key) }
        return false
    }

    /// The spec as the loader gets it: at the snapshot that REFRESH has named.
    private func aimed(_ spec: DatasetSpec) -> DatasetSpec {
        var spec: DatasetSpec = spec
        spec.snapshot = joint?.snapshot(of: key) ?? spec.snapshot
        return spec
    }

    private func wantedMark(_ dataset: DatasetState) -> String? {
        if let joint { return joint.wantedMark(of: key) }
        if isUpgradeCheck { return dataset.record.polledMark }
        // A follower does not measure what its primary has published, so it must not read anything later.
        if dataset.spec.quality.maxShrink != nil, let mark = dataset.primaryMark.followed {
            return LoadMark(mark).source
        }
        // Moving epochs in and out of memory is no reason to leave the snapshot.
        if !isForced, dataset.spec.refreshMS == nil, dataset.failure == nil, dataset.isPartial,
            !dataset.record.awaitsReload
        {
            let isBehind = engine.configuration.readyMark(key).map { $0 != dataset.record.sourceMark } ?? false
            return isBehind ? nil : dataset.record.polledMark
        }
        guard let whole = dataset.spec.wholeKey else { return nil }
        let wanted: String? = ShardRule.wanted(
            isFirst: key == whole.shard(0), first: engine.configuration.readyMark(whole.shard(0)), whole: engine.configuration.readyMark(whole),
            isImpatient: isForced || engine.steadyMS > dataset.rereadDueMS + DatasetLimits.shardPatienceMS)
        guard let parts = wanted.map(DatasetSpec.parts(ofMark:)), parts.revision == dataset.spec.revision else {
            return nil
        }
        return parts.source
    }

    /// Whether an epoch has left the retention window while the source stayed the same.
    func isPastWindow(_ dataset: DatasetState) -> Bool {
        guard let retain = dataset.spec.retain else { return false }
        let ranges = dataset.ready.compactMap(\.range)
        guard let newest = ranges.map(\.endMS).max(),
            let cutoff = LoadPlanner.cutoff(
                retain, granularity: dataset.spec.granularity, newestEndMS: newest, nowMS: engine.nowMS)
        else { return false }
        return ranges.contains { $0.endMS <= cutoff }
    }

    func load() throws(LeibrixError) {
        if try unpinnedDataset().isResuming { _ = engine.verifyRecovered(key) }
        var dataset = try unpinnedDataset()
        // A new definition keeps neither the columns nor the epochs of the old one.
        let isRedefined = replacement != nil || dataset.record.isOutdated
        if isRedefined {
            dataset.record = DatasetRecord(
                spec: replacement ?? dataset.spec, createdMicros: dataset.record.createdMicros)
        }
        let loadID = engine.beginLoad(key)
        engine.renewBudget()
        let begun = engine.steadyMS
        defer {
            let now = engine.steadyMS
            engine.state.withLock { $0.scheduleReread(of: key, loadMS: now - begun, nowMS: now) }
            // Moving epochs takes at most half of the time. The first load says nothing of what that costs.
            let rested = dataset.isPartial ? now + (now - begun) : now
            engine.state.withLock { $0.datasets[key]?.rebalanceDueMS = rested }
        }
        var planned: [PlannedEpoch] = []
        do throws(LeibrixError) {
            // A database's rows are compared instead, where one worker has them all.
            let isExact = SourceAdapters.make(catalog, engine.configuration).marksAreExact
            let reloadsAll = dataset.needsFullRefresh || !isExact && isForced && dataset.spec.sharding != nil
            // Loaders remember footers and manifests, which a full refresh must not rely on.
            if dataset.needsFullRefresh { engine.loader.forget(tenant: key.tenant) }
            if try !load(dataset, loadID, reloadsAll: reloadsAll || isRedefined, &planned) {
                // An epoch that was kept may hold what an older version misread.
                _ = try load(dataset, loadID, reloadsAll: true, &planned)
            }
            let asked = dataset.fullRefreshes.asked
            engine.state.withLock { $0.datasets[key]?.fullRefreshes.done = asked }
            MissedColumns(engine: engine, key: key).forget()
        } catch  where isUpgradeCheck && planned.isEmpty {
            engine.endLoad(loadID, phase: nil)
            postponeUpgradeCheck(error)
        } catch {
            let next: Result<RefreshRun?, LeibrixError> = DatasetEngine.caught { () throws(LeibrixError) in
                try following(error)
            }
            if case .success(let run?) = next {
                engine.endLoad(loadID, phase: nil)
                return try run.load()
            }
            let failure: LeibrixError = if case .failure(let refusal) = next { refusal } else { error }
            if replacement == nil { MissedColumns(engine: engine, key: key).note(after: failure) }
            recordFailure(failure, planned: planned, loadID: loadID)
            throw failure
        }
    }

    /// False when all that was loaded agrees with the source, but together with the epochs that were kept does not: load those too.
    private func load(
        _ dataset: DatasetState, _ loadID: Int64, reloadsAll: Bool, _ planned: inout [PlannedEpoch]
    ) throws(LeibrixError) -> Bool {
        do throws(LeibrixError) {
            return try load(dataset.record, loadID, reloadsAll: reloadsAll, refusal: nil, &planned)
        } catch  where error.code == .memoryBudget && !dataset.isPartial {
            guard dataset.spec.fallback, dataset.spec.sharding == nil, dataset.spec.timeColumn != nil else {
                throw error
            }
            return try load(dataset.record, loadID, reloadsAll: reloadsAll, refusal: error, &planned)
        }
    }

    /// With a `refusal` of the whole plan, only the epochs that fit are loaded.
    private func load(
        _ record: DatasetRecord, _ loadID: Int64, reloadsAll: Bool, refusal: LeibrixError?,
        _ planned: inout [PlannedEpoch]
    ) throws(LeibrixError) -> Bool {
        var dataset = try unpinnedDataset()
        dataset.record = record
        if record.spec.isSpread { return try loadPlacedPeriods(dataset, loadID, reloadsAll: reloadsAll, &planned) }
        let (isPartial, evictions) = (refusal != nil || dataset.isPartial, engine.wantedEvictions(dataset))
        // An evicted epoch that the loader is not told of is planned as a new one.
        var ready: [EpochRecord] = dataset.ready
        ready.removeAll { $0.eviction != nil && !evictions.containsStart(of: $0.range) }
        let options: JSON = [
            "partial": .bool(isPartial), "all": .bool(reloadsAll), "wanted": .optional(wantedMark(dataset)),
            "forced": .bool(isForced), "full": .bool(dataset.needsFullRefresh), "polled": .optional(polledMark),
            "complete": .bool(!dataset.needsReload),
        ]
        return try load(dataset, loadID, ready: ready, options: options, &planned) {
            (plan, loader) throws(LeibrixError) in
            guard isPartial else { return }
            try fit(&plan, loader, refusal: refusal)
            let gone = Set(try unpinnedDataset().ready.map(\.versionKey)).subtracting(plan.kept)
            plan.retired = gone.map { ($0, "replaced by a newer load, or gone from the source") }
        }
    }

    /// Has a loader plan beside the epochs that are `ready`, and performs what `cut` leaves of its plan.
    func load(
        _ dataset: DatasetState, _ loadID: Int64, ready: [EpochRecord], options: JSON, _ planned: inout [PlannedEpoch],
        cut: (inout LoadOutline, LoaderWorker) throws(LeibrixError) -> Void
    ) throws(LeibrixError) -> Bool {
        var record: DatasetRecord = dataset.record
        record.spec = aimed(record.spec)
        let common: JSON = [
            "do": "load", "catalog": catalog.json, "table": Loader.table(dataset.spec), "dataset": record.json,
            "now_ms": .integer(engine.nowMS),
        ]
        let members: [JSON.Member] = (common.members ?? []) + (options.members ?? [])
        try engine.configuration.check(catalog)
        return try engine.loader.use(key.tenant, dataset: dataset.spec.name) { loader throws(LeibrixError) in
            try engine.setRunning(key, generation, loader)
            let epochChanges: JSON = loader.sentEpochs.withLock { $0.send(ready, of: dataset.spec.key) }
            let answer = try loader.ask(.object(members + [JSON.Member("ready", epochChanges)]))
            guard var plan = answer["plan"].flatMap({ LoadOutline(json: $0) }) else {
                throw LeibrixError(.internal, "the loader told of its plan in a way that is not understood")
            }
            plan.generation = generation
            (plan.replacement, plan.mark) = (replacement, dataset.spec.recordedMark(plan.mark))
            // A holder that follows another one's window has not applied its own options.
            if options["followed"]?.string == nil { plan.loadedOptions = dataset.spec.loadOptions }
            try admitColumns(of: &plan, loading: dataset.record)
            planned = plan.loads
            try checkEpochs(plan)
            try checkShrink(plan, loading: dataset.spec)
            let epochs = plan.loads.count + plan.kept.count
            if epochs > dataset.readyCount { try engine.configuration.admitEpochs?(key, epochs) }
            try cut(&plan, loader)
            plan.changedMicros = try timeOfChange(plan, reloadsAll: options["all"]?.bool == true)
            return try perform(plan, loadID, loader, validating: dataset.spec)
        }
    }

    /// The tenant's max_epochs: what it would have once the plan is done.
    private func checkEpochs(_ plan: LoadOutline) throws(LeibrixError) {
        guard let most = engine.configuration.epochsMax(key.tenant) else { return }
        let others = engine.state.withLock { state in
            // Versions that do not have the name are there only for the time of a replacement.
            let current: DatasetSpec? =
                state.datasets[key]?.spec.wholeKey.flatMap { state.datasets[$0]?.spec } ?? state.datasets[key]?.spec
            let id: Int64? = current?.isNamed == false ? state.datasets[key]?.record.id : nil
            return state.datasets.values.filter {
                $0.spec.tenant == key.tenant && $0.spec.key != key && $0.record.id != id
            }
            .reduce(0) { $0 + $1.readyCount }
        }
        let wanted = plan.loads.count + plan.kept.count
        guard Int64(others + wanted) > most else { return }
        throw LeibrixError(
            .limitExceeded, "dataset \"\(key.name)\" needs \(wanted) epochs; with \(others) of other datasets that passes \(most), the tenant's max_epochs",
            hint: "Choose a coarser granularity or a shorter range, or ask an administrator to raise the bound.")
    }

    /// Refuses what will not fit. A load near the budget is begun: its row groups are counted as they come, which is exact.
    private func checkBudget(_ plan: LoadOutline, _ loader: LoaderWorker, replacing replaced: Int64)
        throws(LeibrixError)
    {
        if plan.isPartial { return engine.reclaim(plan.bytes, for: key) }
        // A dataset that cannot fit anyway takes nothing from the others before it knows its share.
        if plan.bytes / DatasetLimits.roughBytesError < engine.room(for: key, takingAll: true) {
            engine.reclaim(plan.bytes * DatasetLimits.roughBytesError, for: key)
        }
        guard !engine.state.withLock({ $0.hasRoom(for: plan.bytes * DatasetLimits.roughBytesError - replaced) }) else {
            return
        }
        let bytes = try loader.ask(["do": "estimate"])["bytes"]?.integer ?? plan.bytes
        try engine.state.withLock { state throws(LeibrixError) in
            guard !state.hasRoom(for: Int64(Double(bytes) / DatasetLimits.sampledBytesError) - replaced) else { return }
            try state.checkBudget(bytes, for: "loading \(plan.rows) rows of dataset \"\(key.name)\"")
        }
    }

    private func perform(_ plan: LoadOutline, _ loadID: Int64, _ loader: LoaderWorker, validating spec: DatasetSpec)
        throws(LeibrixError) -> Bool
    {
        func stage(_ plan: LoadOutline, _ written: EpochLoad?) throws(LeibrixError) {
            let marked: LoadOutline = try digested(plan, written: written?.records ?? [], loader)
            let load = StagedLoad(run: self, plan: marked, loadID: loadID, validated: spec, written: written)
            if let joint { return joint.add(load) }
            guard try StagedLoad.publish([load], in: engine).isEmpty else { throw DatasetEngine.dropped(key) }
        }
        if plan.isEmpty {
            _ = try loader.ask(["do": "end"])
            try stage(plan, nil)
            return true
        }
        try MappingLimit.check(plan, segments: engine.state.withLock { $0.segmentCount })
        let memory = LoadMemory(engine, plan, overdraftHolder: joint?.keys[0] ?? key)
        var isLeftToJoint: Bool = false
        defer { if !isLeftToJoint { memory.end() } }
        try checkBudget(plan, loader, replacing: memory.replacedBytes)
        let load = try EpochLoad(engine: engine, plan: plan, loadID: loadID, memory: memory)
        do throws(LeibrixError) {
            try load.write(loader)
            try load.validate()
            guard load.disagreement == nil else {
                try load.forget()
                return false
            }
            if load.isUnchanged {
                try load.forget()
                var same: LoadOutline = plan
                (same.loads, same.kept, same.retired) = ([], plan.retired.map(\.version), [])
                same.changedMicros = nil
                try stage(same, nil)
                return true
            }
            if let violation = load.checkViolation { throw violation }
            try stage(plan, load)
            isLeftToJoint = joint != nil
        } catch {
            // Nothing may write there any more.
            loader.interrupt()
            // After this error another plan may follow, which would not know of these records.
            if error.code == .memoryBudget { try load.forget() } else { load.abandon() }
            throw error
        }
        return true
    }

    /// The next refresh or start checks again.
    func postponeUpgradeCheck(_ error: LeibrixError) {
        Log.warning(
            "dataset.unchecked", .text("tenant", key.tenant), .text("dataset", key.name),
            .text("error", error.description))
    }

    /// Keeps the reason in leibrix.epochs and leibrix.loads. The READY set is not touched.
    func recordFailure(_ error: LeibrixError, planned: [PlannedEpoch], loadID: Int64? = nil) {
        let id = loadID ?? engine.beginLoad(key)
        engine.endLoad(id, phase: .failed, error: error.message)
        engine.keepFailures(key, generation, error, planned)
    }
}
