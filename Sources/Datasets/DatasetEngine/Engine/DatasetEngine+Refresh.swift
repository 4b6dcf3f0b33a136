// When a dataset is refreshed: by the clock, by REFRESH, at its creation. The poll runs on one pool, the load on another,
// so that a long load does not keep other sources from being asked.
internal import Acceleration
package import Base
package import Catalog
internal import DuckDBKit
internal import Platform
internal import RemoteCalls
internal import Synchronization

extension DatasetEngine {
    /// Starts what is due. Runs on the ticker's thread and does not block.
    func tick() {
        verifyAfterDamage()
        if state.withLock({ $0.verifyDueMS ?? .max <= steadyMS && $0.verifyDueMS.take() != nil }) { startVerifying() }
        let (hasChanged, summary, spareBytes) = state.withLock { state in
            let hasChanged: Bool = state.keptSummary == nil
            if hasChanged { staleness.renew(state) }
            return (hasChanged, state.keepSummary(), state.spareBytes)
        }
        if hasChanged || !accelerator.revisit(spareBytes: spareBytes) { updateAccelerator() }
        if summary.hasEarlierShards { releaseEarlierShards() }
        renewBudget(onlyIfDue: true)
        let now: Int64 = steadyMS
        if summary.rebalancesMS.contains(where: { $0 <= now }) { rebalance() }
        if summary.nextOwnPollMS ?? .max <= now { startDuePolls(now) }
        loader.tidy()
    }

    private func startDuePolls(_ now: Int64) {
        let (due, near) = state.withLock { state -> ([DatasetSpec], [DatasetSpec]) in
            let due = state.isStopping ? [] : state.datasets.values.filter { !$0.lane.isRunning && $0.schedule.isDue(now) && !$0.spec.isSharded }.map(\.spec)
            guard !due.isEmpty else { return ([], []) }
            let near: [DatasetState] = state.datasets.values.filter { [catalogs = state.catalogs] dataset in
                !dataset.lane.isRunning && dataset.spec.snapshot == nil && dataset.spec.selection.ref == nil
                    && dataset.schedule.isNearlyDue(
                        now, isOfPostgres: catalogs[dataset.spec.catalog]?.type == .postgres)
            }
            return (due, near.map(\.spec))
        }
        var alone = Set(due.map(\.key).filter(configuration.loads))
        for (name, specs) in Dictionary(grouping: near.filter { $0.sharding == nil && configuration.loads($0.key) }, by: \.catalog) {
            guard specs.count > 1, specs.contains(where: { alone.contains($0.key) }), let catalog = catalog(name), SourceAdapters.pollsTogether(catalog) else { continue }
            alone.subtract(specs.map(\.key))
            let most: Int =
                catalog.type == .postgres ? DatasetLimits.postgresPollTablesMax : DatasetLimits.pollTablesMax
            for start in stride(from: 0, to: specs.count, by: most) {
                pollTogether(specs[start...].prefix(most), catalog)
            }
        }
        for spec in due where alone.contains(spec.key) {
            request(spec.key, isForced: false, isPeriodic: spec.refreshMS != nil, waiter: nil)
        }
    }

    /// When the next tick is needed, even if the process stays idle.
    var nextTickMS: Int? {
        guard configuration.restsWhenIdle else { return DatasetLimits.tickMS }
        let now: Int64 = steadyMS
        let deadlines: [Int64?] = state.withLock { state in
            // The accelerator gives way to a load while it writes.
            if state.pendingLoads > 0 { return [now] }
            let summary: DatasetSummary = state.keptSummary ?? DatasetSummary(state.datasets.values)
            return [summary.nextPollMS, summary.rebalancesMS.filter { $0 > now }.min(), state.verifyDueMS]
        }
        return (deadlines + [loader.nextTidyMS]).compactMap(\.self).min().map {
            max(Int($0 - now), DatasetLimits.tickMS)
        }
    }

    /// A question costs more than what it asks for. A dataset that this one has no answer for asks alone, and hears why.
    private func pollTogether(_ specs: ArraySlice<DatasetSpec>, _ catalog: CatalogSpec) {
        let begun = state.withLock { state in
            specs.compactMap { spec -> (spec: DatasetSpec, generation: Int64)? in
                guard let dataset = state.datasets[spec.key], dataset.spec == spec else { return nil }
                return state.datasets[spec.key]?.lane.request(isForced: false, waiter: nil) == true ? (spec, dataset.generation) : nil
            }
        }
        guard !begun.isEmpty else { return }
        pollPool.start(for: catalog.key) { [self] in
            beginRefresh(of: begun.map(\.spec.key))
            let polls = (try? loader.poll(all: begun.map(\.spec), catalog)) ?? []
            for (place, (spec, generation)) in begun.enumerated() {
                if place < polls.count, let poll = polls[place] {
                    refresh(spec.key, generation, isForced: false, poll)
                } else {
                    startRefresh(spec.key, generation, isForced: false)
                }
            }
        }
    }

    /// Refreshes of the dataset read all of its source, until one that began after this call has succeeded.
    package func requireFullRefresh(tenant: String, name: String) throws(LeibrixError) {
        let key = TenantName(tenant, name)
        _ = try requireDataset(key)
        state.withLock { $0.datasets[key]?.fullRefreshes.asked += 1 }
    }

    /// The same for every replica, shard and period in a cluster, also at workers that are away. The revision is part
    /// of each mark, so what they load is a new READY set even if the source looks unchanged.
    package func requireFullRefreshOfAllCopies(_ key: TenantName) async throws(LeibrixError) {
        try await update(key) { $0.reloaded() }
    }

    func request(_ key: TenantName, isForced: Bool, isPeriodic: Bool = false, waiter: RefreshLane.Waiter?) {
        guard configuration.loads(key), record(key)?.spec.isSharded != true else {
            waiter?(.failure(Self.heldElsewhere(key)))
            return
        }
        if !isPeriodic, let joint = JointRefresh(following: key, in: self, finish: waiter) { return joint.start() }
        let begun = state.withLock { state -> (starts: Bool, generation: Int64)? in
            guard !state.isStopping, let starts = state.datasets[key]?.lane.request(isForced: isForced, waiter: waiter) else { return nil }
            return (starts, state.datasets[key]?.generation ?? 0)
        }
        guard let begun else {
            waiter?(.failure(Self.unavailable(key)))
            return
        }
        if begun.starts { startRefresh(key, begun.generation, isForced: isForced) }
    }

    static func heldElsewhere(_ key: TenantName) -> LeibrixError {
        LeibrixError(
            .notReady, "dataset \"\(key.name)\" is held by other workers now",
            hint: "Connect again, and run the statement there.")
    }

    static func unavailable(_ key: TenantName) -> LeibrixError {
        LeibrixError(
            .undefinedDataset, "dataset \"\(key.name)\" was dropped, or the server is stopping",
            hint: "SHOW DATASETS lists those there are.")
    }

    private func startRefresh(_ key: TenantName, _ generation: Int64, isForced: Bool) {
        let catalog = record(key)?.spec.catalog
        pollPool.start(for: catalog) { [self] in refresh(key, generation, isForced: isForced, nil) }
    }

    private func refresh(_ key: TenantName, _ generation: Int64, isForced: Bool, _ poll: Loader.Poll?) {
        // Who waits for a dataset that was dropped was told by DROP.
        guard let dataset = try? requireDataset(key, generation: generation) else { return }
        if poll == nil { beginRefresh(of: [key]) }
        let replacement = dataset.replacement?.revision == dataset.spec.revision ? nil : dataset.replacement
        let source = (replacement ?? dataset.spec).catalog
        let catalog: CatalogSpec
        do throws(LeibrixError) { catalog = try requireCatalog(source) } catch {
            return ended(key, generation, .failure(error))
        }
        var run = RefreshRun(
            engine: self, key: key, generation: generation, catalog: catalog, isForced: isForced,
            replacement: replacement)
        if dataset.awaitsUpgradeCheck {
            state.withLock { $0.datasets[key]?.awaitsUpgradeCheck = false }
            let isBehind: Bool = configuration.readyMark(key).map { $0 != dataset.record.sourceMark } ?? false
            run.isUpgradeCheck = !isForced && !isBehind
        }
        switch Self.caught({ () throws(LeibrixError) in try run.needsLoad(poll) }) {
        case .success(false): ended(key, generation, .success(()), keepsSnapshot: run.isUpgradeCheck)
        case .success(true): startLoad(run)
        case .failure(let error) where run.isUpgradeCheck:
            run.postponeUpgradeCheck(error)
            ended(key, generation, .success(()), keepsSnapshot: true)
        case .failure(let error):
            run.recordFailure(error, planned: [])
            ended(key, generation, .failure(error))
        }
    }

    private func startLoad(_ run: RefreshRun) {
        // That is no failure of the dataset, which a suspended tenant would show until it resumes.
        let refused: [RefreshLane.Waiter]? = state.withLock { state in
            guard !state.isStopping else { return state.datasets[run.key]?.lane.abandoned() ?? [] }
            state.pendingLoads += 1
            return nil
        }
        if let refused {
            for waiter in refused { waiter(.failure(LeibrixError(.shuttingDown, "the server is stopping"))) }
            return
        }
        ProcessActivity.note()
        loadPool.start { [self] in
            let endTurn: @Sendable () -> Void = configuration.awaitLoadTurn()
            let result: Result<Void, LeibrixError> = Self.caught { () throws(LeibrixError) in try run.load() }
            endTurn()
            state.withLock { $0.pendingLoads -= 1 }
            ended(run.key, run.generation, result, keepsSnapshot: run.isUpgradeCheck, hasLoaded: true)
            ProcessActivity.note()
        }
    }

    /// Work that `keepsSnapshot`, such as an eviction, does not look for newer rows. So its success neither ends a
    /// failure nor postpones the next poll.
    func ended(
        _ key: TenantName, _ generation: Int64, _ result: Result<Void, LeibrixError>, keepsSnapshot: Bool = false,
        hasLoaded: Bool = false, isRetried: Bool = true
    ) {
        let now = steadyMS
        let shown: Result<Void, LeibrixError> = result.flatMap { FailedPublications(engine: self).retry(key) }
        let result: Result<Void, LeibrixError> = shown.mapError { error in
            var error = error
            error.message.replace("dataset \"\(key.name)\"", with: "dataset \"\(state.withLock { $0.label(key) })\"")
            return error
        }
        let jitter = Double(UInt32(truncatingIfNeeded: Random.integer(UInt64.self))) / Double(UInt32.max)
        let next = state.withLock { state -> (waiters: [RefreshLane.Waiter], startsNext: Bool, isForced: Bool)? in
            guard var dataset = state.datasets[key], dataset.generation == generation else { return nil }
            dataset.running = nil
            if !keepsSnapshot { dataset.polls += 1 }
            switch result {
            case .success where keepsSnapshot: break
            case .success:
                (dataset.failure, dataset.confirmedMicros) = (nil, nowMicros)
                dataset.primaryMark.refreshSucceeded()
                dataset.schedule.succeeded(now)
            case .failure(let error):
                dataset.hasOnlyFailedReplacement = dataset.replacement != nil && dataset.staleSinceMicros == nil
                dataset.failure = error
                // A table that is being made again is looked for at each period.
                let isAwaited: Bool = error.code == .undefinedSourceTable && dataset.spec.onSchemaChange == .follow
                if !isRetried || isAwaited && dataset.spec.refreshMS != nil {
                    dataset.schedule.succeeded(now)
                } else {
                    dataset.schedule.failed(now, jitter: jitter, loadMS: hasLoaded ? dataset.loadMS : 0)
                }
            }
            let next = dataset.lane.finished()
            let wasResuming: Bool = dataset.isResuming
            if !keepsSnapshot { dataset.isResuming = false }
            state.datasets[key] = dataset
            staleness.note(dataset)
            if wasResuming {
                hasResuming.store(state.datasets.values.contains(where: \.isResuming), ordering: .relaxed)
            }
            return next
        }
        if case .failure(let error) = result {
            Log.warning("dataset.refresh", .text("tenant", key.tenant), .text("dataset", key.name), .text("error", error.description))
        }
        timer.withLock { $0 }?.wake(inMS: DatasetLimits.tickMS)
        guard let next else { return }
        for waiter in next.waiters { waiter(result) }
        if next.startsNext { startRefresh(key, generation, isForced: next.isForced) }
    }
}
