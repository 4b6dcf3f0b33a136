// Partial aggregates and rollups of all datasets and large tables in this process. Each has its own lock and its own budget, so
// tenants share only the maintenance of rollups, which is one background job at a time.
package import Base
package import DuckDBKit
package import Platform
internal import ScanKernels
package import Scheduling
internal import Synchronization

public final class Accelerator: Sendable {
    private struct Told {
        var roster = DatasetRoster([])
        var spareBytes: Int?
        var updatedAt: Double = -.infinity
        /// The tables and stored relations of the last pass.
        var others: Set<String> = []
    }

    /// Whether rollups are chosen automatically.
    let learns: Bool
    let datasets = Lock<[String: RollupMaintenance]>([:])
    let tables: Lock<[String: FollowedTable]> = Lock([:])
    private let owners: Lock<[WeakStoredRelations]> = Lock([])
    /// What `update` was last told. Its lock orders the changes of `datasets`.
    private let told: Lock<Told> = Lock(Told())
    /// Of the same, for those who cannot wait for an update to end.
    private let room: Lock<(usedBytes: Int, spareBytes: Int?)> = Lock((0, nil))
    private let directory: String
    private let clock: Clock
    /// For all background work of the process.
    package let scheduler: Scheduler = Scheduler()
    private let builder = Lock<Connection?>(nil)
    /// The tenants whose maintenance is waiting.
    private let scheduled: Lock<Set<String>> = Lock([])
    private let stopped = Atomic(false)
    private let quarantines = Atomic<UInt64>(0)
    private let plantedFault = Lock<PlantedFault?>(nil)
    /// The ids that statements or maintenance have asked for in the last two periods of `reviewSeconds`.
    private let used: Lock<(now: Set<String>, before: Set<String>, since: Double)> = Lock(([], [], 0))

    package init(directory: String, learns: Bool = true, clock: Clock = .system) {
        (self.directory, self.learns, self.clock) = (directory, learns, clock)
    }

    package var fault: PlantedFault? { plantedFault.withLock { $0 } }
    package func plant(_ fault: PlantedFault) { plantedFault.withLock { $0 = fault } }

    var now: Double { Double(clock.monotonicNanos()) / 1e9 }
    var isStopped: Bool { stopped.load(ordering: .relaxed) }
    package func stop() {
        stopped.store(true, ordering: .relaxed)
        scheduler.cancelJobs(of: self)
    }

    /// Grows when a rollup was found wrong. Results that were cached before must not be served.
    package var generation: UInt64 { quarantines.load(ordering: .acquiring) }
    func distrustResults() { quarantines.add(1, ordering: .releasing) }

    func dataset(_ id: String) -> AcceleratedDataset? {
        used.withLock { _ = $0.now.insert(id) }
        return datasets.withLock { $0[id]?.dataset }
    }

    /// With a tenant, its tables get automatic indexes for lookups too.
    package func makeAdmission(
        options: PlannerOptions = PlannerOptions(), stored: StoredSet? = nil, tenant: String? = nil
    ) -> AggregateAdmission {
        let kernels = DatasetKernels(self, tenant: tenant)
        return AggregateAdmission(kernels: kernels, options: options, stored: stored) { [self] estimate in
            if dataset(estimate.dataset)?.state.withLock({ $0.status.declared.isEmpty }) == false { return nil }
            let later: Int? = dataset(estimate.dataset)?.state.withLock { $0.status.snapshot?.laterSegmentIDs.count }
            let isLoneJoin = estimate.hasJoins && estimate.epochs == 1 + (later ?? 0)
            let rowsMin = isLoneJoin ? options.joinedSingleEpochRowsMin : options.datasetRowsMin
            if estimate.rows < rowsMin { return "the dataset has fewer than \(rowsMin) rows" }
            if let groups = estimate.kernelGroups, groups * AccelerationLimits.kernelReductionMin <= estimate.rows {
                return nil
            }
            let reduces = estimate.sliceGroups * AccelerationLimits.reductionMin <= estimate.sliceRows
            guard reduces else { return "it has nearly as many groups as rows" }
            return estimate.sliceGroups <= AccelerationLimits.rowGroupGroupsMax ? nil : "it has too many groups"
        }
    }

    /// Before `plan`: the first aggregate over a table gives it caches and a budget.
    package func follow(_ aggregate: EpochAggregate, tenant: String) {
        guard let table = aggregate.table, table.accelerationID == aggregate.dataset else { return }
        follow(table, named: aggregate.relation, tenant: tenant)
    }

    func follow(_ table: any AcceleratedRelation, named relation: String, tenant: String) {
        let (now, id) = (now, table.accelerationID)
        let isNew = tables.withLock { tables in
            guard tables[id] == nil else {
                tables[id]?.usedAt = now
                return false
            }
            let name = String(relation.trimmingPrefix("public.").trimmingPrefix("main."))
            tables[id] = FollowedTable(table, tenant: tenant, name: name, now: now)
            return true
        }
        if isNew { refresh() }
    }

    /// Large mirrors with indexes at their source are followed as soon as they are published there.
    package func followMirrors(in relations: RelationCatalog, tenant: String) {
        relations.tableObserver.withLock { observer in
            observer = TableObserver { [weak self] table, name in
                guard let self, learns, !table.sourceIndexes.isEmpty else { return }
                scheduler.submit(JobTicket(.rollups, owner: self, tenant: tenant)) { [weak table] _ in
                    guard let table, table.facts().rows >= QueryFacts.tableRowsMin else { return }
                    self.follow(table, named: name, tenant: tenant)
                }
            }
        }
    }

    /// For as long as it lives.
    package func add(_ owner: any StoredRelations) { owners.withLock { $0.append(WeakStoredRelations(owner: owner)) } }

    /// Repeats the last `update`, after a change of tables or stored relations.
    package func refresh() { told.withLock { apply(&$0, to: nil) } }

    /// Who would provide each epoch now. Changes nothing.
    package func plan(_ aggregate: EpochAggregate) -> AggregatePlan {
        let shape = PartialCache.shape(of: aggregate)
        let known = dataset(aggregate.dataset)?.state.withLock {
            ($0.rollups, $0.partials.partials(of: shape), $0.partials.merged.entries(of: shape))
        }
        return AggregatePlan(
            aggregate, shape: shape, rollups: known?.0 ?? [], cached: known?.1 ?? [:], merged: known?.2 ?? [])
    }

    /// Before the query runs. `finish` must follow, however it ends.
    package func start(_ plan: AggregatePlan) {
        plan.checkInvariants()
        let known = dataset(plan.aggregate.dataset)?.state.withLock { ($0.partials.bytesMax, $0.status.isChurning) }
        let (room, isChurning) = known ?? (0, false)
        plan.aggregate.assign(
            plan.steps, merging: plan.mergedSteps, retaining: isChurning ? 0 : room / 2,
            wantsSteps: plan.wantsSteps && !isChurning)
    }

    /// Caches the steps that were computed to their end, and learns from the query.
    /// `scannedRows` are those of the whole query.
    package func finish(_ plan: AggregatePlan, scannedRows: Int? = nil) {
        var results = plan.aggregate.collect(steps: plan.steps.count)
        if plan.scans.count > 1, fault == .misfiledPartials { results.swapAt(plan.scans[0].step, plan.scans[1].step) }
        guard let dataset = dataset(plan.aggregate.dataset) else { return }
        let computed = plan.scans.compactMap { scan in results[scan.step].map { (scan.key, $0, scan.rows) } }
        dataset.state.withLock { $0.partials.add(computed, to: plan.shape) }
        if let entry = plan.mergedEntry(results[plan.steps.count]) { dataset.state.withLock { $0.partials.add(entry) } }
        for use in plan.uses { dataset.noteUse(use, by: plan.aggregate) }
        if let hit = plan.cachedStep { dataset.noteUse(ofPartial: hit, by: plan.aggregate) }
        // An index has left fewer rows than a rollup would, so estimating one only takes processor time.
        let rowsMax = min(AccelerationLimits.freeRows, plan.summary.rows / AccelerationLimits.rollupRowCost)
        let isIndexed = scannedRows.map { $0 > 0 && $0 < rowsMax } == true && plan.aggregate.hasKernel
        if learns, !isIndexed { dataset.noteDemand(plan) }
    }

    /// Learns from a query that ran without this plan, so many times.
    package func noteDemand(of plan: AggregatePlan, runs: Int) {
        guard learns, let dataset = dataset(plan.aggregate.dataset) else { return }
        for _ in 0..<runs { dataset.noteDemand(plan) }
    }

    /// Tells all datasets that there are, after each change. `spareBytes` is the memory that
    /// no epoch needs, which datasets and tables share by their sizes; nil if there is no limit.
    package func update(_ statuses: [DatasetStatus], spareBytes: Int? = nil) {
        let (roster, now): (DatasetRoster, Double) = (DatasetRoster(statuses), now)
        room.withLock { $0 = (roster.usedBytes, spareBytes) }
        used.withLock { if now - $0.since >= AccelerationLimits.reviewSeconds { $0 = ([], $0.now, now) } }
        told.withLock { told in
            (told.roster, told.spareBytes, told.updatedAt) = (roster, spareBytes, now)
            apply(&told, to: nil)
        }
    }

    /// Several times a second while no dataset changes: looks only at those that are in use. Returns false instead if
    /// an `update` is due, as it is once in `reviewSeconds`.
    package func revisit(spareBytes: Int?) -> Bool {
        let ids: Set<String> = used.withLock { $0.now.union($0.before) }
        return told.withLock { told in
            guard told.spareBytes == spareBytes, now - told.updatedAt < AccelerationLimits.reviewSeconds else {
                return false
            }
            apply(&told, to: ids)
            return true
        }
    }

    /// Whether every dataset could be loaded anew while an earlier version of each is still mapped.
    package func hasRoomForRetiredEpochs(quotaBytes: Int64?) -> Bool {
        room.withLock { 2 * $0.usedBytes <= $0.spareBytes ?? .max && 3 * Int64($0.usedBytes) <= quotaBytes ?? .max }
    }

    private func refreshTables(at now: Double) -> [DatasetStatus] {
        let before = tables.withLock { $0 }
        // Outside the lock, which queries take: a snapshot waits for the table's writers.
        let refreshed = before.mapValues { $0.refreshed(at: now) }
        tables.withLock { tables in
            for (id, var table) in refreshed {
                table?.usedAt = tables[id]?.usedAt ?? now
                tables[id] = table
            }
        }
        return withExtendedLifetime(before) { refreshed.values.compactMap { $0?.status } }
    }

    /// To all tables and stored relations, and to the datasets with these ids, or with nil to all.
    private func apply(_ told: inout Told, to ids: Set<String>?) {
        let (now, roster): (Double, DatasetRoster) = (now, told.roster)
        var (others, spareBytes): ([DatasetStatus], Int?) = (refreshTables(at: now), told.spareBytes)
        let living = owners.withLock { owners in
            owners.removeAll { $0.owner == nil }
            return owners
        }
        for owner in living.compactMap(\.owner) {
            let stored = owner.statuses(beside: roster, spareBytes: spareBytes)
            others += stored
            spareBytes = spareBytes.map { spare in max(0, stored.reduce(spare) { $0 - $1.bytes }) }
        }
        let allBytes = others.reduce(1.0 + Double(roster.usedBytes)) { $0 + Double($1.bytes) }
        let largestBytes: [String: Int] = roster.largestBytesByTenant.merging(
            others.map { ($0.tenant, $0.bytes) }, uniquingKeysWith: max)
        var due: [String: [String]] = [:]
        var added: [String: RollupMaintenance] = [:]
        for var status in (ids?.compactMap { roster.statuses[$0] } ?? Array(roster.statuses.values)) + others {
            if let spareBytes { status.spareBytes = Int(Double(spareBytes) * Double(status.bytes) / allBytes) }
            let known: RollupMaintenance? = datasets.withLock { [id = status.id] in $0[id] }
            let own: RollupMaintenance =
                known
                ?? RollupMaintenance(
                    AcceleratedDataset(status, scheduler.account(of: status.tenant), now: now),
                    directory: folder(status))
            if known == nil { added[status.id] = own }
            if own.dataset.update(status, largestBytes: largestBytes[status.tenant] ?? 0, now: now) {
                due[status.tenant, default: []].append(status.id)
            }
        }
        let earlier: Set<String> = exchange(&told.others, with: Set(others.map(\.id)))
        let dropped: [RollupMaintenance] = datasets.withLock { [added, current = told.others] all in
            all.merge(added) { $1 }
            return (ids == nil ? Set(all.keys) : earlier).filter { roster.statuses[$0] == nil && !current.contains($0) }
                .compactMap { all.removeValue(forKey: $0) }
        }
        for own in dropped { deleteFiles { try? Files.removeTree(own.files.directory) } }
        for (tenant, ids) in due where scheduled.withLock({ $0.insert(tenant).inserted }) {
            scheduler.submit(JobTicket(.rollups, owner: self, tenant: tenant)) { [self] job in
                scheduled.withLock { _ = $0.remove(tenant) }
                for id in ids { maintain(id, job) }
            }
        }
    }

    /// It is urgent so that it precedes any later maintenance of the same folder.
    private func deleteFiles(_ delete: @escaping @Sendable () -> Void) {
        scheduler.submit(JobTicket(.rollups, owner: self, tenant: "", isUrgent: true)) { _ in delete() }
    }

    /// Returns once a dataset's rollups have followed the last `update`.
    package func catchUp(_ id: String) async throws(LeibrixError) {
        guard let tenant = dataset(id)?.state.withLock({ $0.status.tenant }) else { return }
        await scheduler.complete(JobTicket(.rollups, owner: self, tenant: tenant, isUrgent: true)) {
            self.maintain(id, $0)
        }
    }

    /// Deletes the files of a tenant's datasets that were dropped just before a crash. After the first `update`.
    package func removeOrphans(ofTenants tenants: Set<String>) {
        deleteFiles { [self] in
            for folder in tenants.map({ directory + "/" + stableDigest([$0]) }) {
                for entry in (try? Files.list(folder)) ?? [] where dataset(entry.name) == nil {
                    try? Files.removeTree(folder + "/" + entry.name)
                }
            }
        }
    }

    private func folder(_ status: DatasetStatus) -> String {
        "\(directory)/\(stableDigest([status.tenant]))/\(status.id)"
    }

    private func maintain(_ id: String, _ job: BackgroundJob) {
        guard !isStopped, let own = datasets.withLock({ $0[id] }) else { return }
        do throws(LeibrixError) { try own.run(for: self, job) } catch {
            Log.warning("rollup.maintenance", .text("error", error.description))
        }
    }

    /// From within maintenance. Like all background work it gets half of the tenant's working memory, but a declared
    /// rollup gets what a statement would.
    func connection(for status: DatasetStatus) throws(LeibrixError) -> Connection {
        let memory: Int = scheduler.memoryBytes(of: status.tenant)
        let bytes: Int = max(status.declared.isEmpty ? memory / 2 : memory, AccelerationLimits.buildBytesMin)
        let connection: Connection = if let known = builder.withLock({ $0 }) { known } else { try openBuilder() }
        connection.revive()
        if connection.memoryLimitBytes != bytes { try connection.execute("SET memory_limit = '\(bytes)B'") }
        return connection
    }

    /// The instance is opened when the first rollup is considered. It has no folder to spill to.
    private func openBuilder() throws(LeibrixError) -> Connection {
        let made: Connection = try Database(DatabaseConfiguration(threads: 1)).connect()
        try made.execute("SET temp_directory = ''; SET enable_external_access = false")
        try made.installDialect()
        // Definitions may call the planner's own functions.
        try made.installFacts()
        builder.withLock { $0 = made }
        return made
    }
}
