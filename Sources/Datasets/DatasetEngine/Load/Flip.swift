// The flip: one commit makes whole sets READY, one publication shows them.
//
// 1. Everything that can fail comes first: the files are mapped and the snapshots are made.
// 2. The commit is the flip: after it a restart serves all the new sets, before it all the old ones.
// 3. Memory and the attached instances follow. Statements that run keep the snapshots they have.
internal import Base
internal import Catalog
internal import Columnar
internal import ControlStore
internal import DuckDBKit
internal import Platform

/// One dataset's part of a flip, ready to be committed.
struct Flip {
    private let plan: LoadOutline
    private let fresh: [ResidentEpoch]
    private let record: DatasetRecord
    /// nil where statements may keep the one that they have.
    private let snapshot: RelationSnapshot?
    private let writes: [ControlWrite]

    /// The `fresh` epochs and the kept ones are to be the READY set. With an empty plan the source has moved on without
    /// a change to any epoch.
    init(_ plan: LoadOutline, fresh: [ResidentEpoch], in engine: DatasetEngine) throws(LeibrixError) {
        let key = plan.dataset
        let dataset = try engine.requireDataset(key, generation: plan.generation)
        let kept = plan.kept.compactMap { dataset.epochs[$0] }
        let inherited: Set<SegmentRecord> = plan.inherited
        let replaced: [SegmentRecord] = plan.retired.flatMap { dataset.epochs[$0.version]?.record.segments ?? [] }
        guard plan.isEmpty || kept.count == plan.kept.count && inherited.isSubset(of: replaced) else {
            throw LeibrixError(.internal, "an epoch of dataset \"\(key.name)\" that was to be kept is gone")
        }
        let record: DatasetRecord = Self.flipped(dataset.record, plan, engine)
        try Invariant.require(
            plan.isEmpty || (kept + fresh).allSatisfy { record.owns($0.record) },
            "a READY set has only its own dataset's epochs")
        let looksSame: Bool =
            plan.isEmpty && record.columns == dataset.record.columns && dataset.published != nil
            && plan.replacement == nil && record.flippedMicros == dataset.record.flippedMicros
            && record.origins.collations == dataset.record.origins.collations
            && record.lineage.hasIDs(of: dataset.record.lineage)
        snapshot = looksSame ? nil : try engine.makeSnapshot(record, kept + fresh)
        // The snapshot gives its pins back when it goes, also if the commit fails.
        engine.state.withLock {
            for version in plan.kept where !looksSame { $0.datasets[key]?.epochs[version]?.pins += 1 }
        }
        var writes: [ControlWrite] = [.put(.dataset(record))]
        writes += fresh.map { .put(.epoch($0.record)) } + Self.newMarks(plan, dataset)
        writes += plan.retired.compactMap { gone in
            guard var old = dataset.epochs[gone.version]?.record else { return nil }
            old.removeSegments(inherited)
            return .put(.epoch(DatasetEngine.retired(old, gone.reason)))
        }
        self.writes = writes + DatasetEngine.failures(dataset).map { .delete($0) }
        (self.plan, self.fresh, self.record) = (plan, fresh, record)
    }

    /// Of datasets of one tenant. If it throws, none has changed. Returns those that were dropped after the commit.
    static func commit(_ flips: [Flip], in engine: DatasetEngine, committed: () -> Void) throws(LeibrixError)
        -> Set<TenantName>
    {
        try engine.committing { () throws(LeibrixError) in
            var writes: [ControlWrite] = []
            for flip in flips {
                // ALTER DATASET or CREATE ROLLUP may have committed since the record was made.
                let spec = try engine.requireDataset(flip.plan.dataset, generation: flip.plan.generation).spec
                writes += flip.writes.map { write -> ControlWrite in
                    guard case .put(.dataset(var record)) = write else { return write }
                    record.spec = spec.reconciled(with: record)
                    return .put(.dataset(record))
                }
            }
            guard !engine.state.withLock({ $0.isStopping }) else {
                throw LeibrixError(.shuttingDown, "the server is stopping")
            }
            try engine.store.commit(writes)
        }
        if flips.contains(where: { !$0.plan.isEmpty }) { engine.faults.reach(.afterFlip) }
        committed()
        let dropped: Set<TenantName> = show(flips, engine)
        for flip in flips where !flip.plan.isEmpty && !dropped.contains(flip.plan.dataset) {
            let plan: LoadOutline = flip.plan
            Log.info(
                "dataset.ready", .text("tenant", plan.dataset.tenant), .text("dataset", plan.dataset.name),
                .number("epochs", flip.fresh.count), .number("kept", plan.kept.count),
                .number("retired", plan.retired.count), .number("rows", plan.rows),
                .text("snapshot", flip.record.snapshotID ?? ""))
        }
        return dropped
    }

    private static func newMarks(_ plan: LoadOutline, _ dataset: DatasetState) -> [ControlWrite] {
        plan.kept.compactMap { version in
            guard let mark = plan.newMarks[version.epochID], var record = dataset.epochs[version]?.record else {
                return nil
            }
            record.sourceMark = mark
            return .put(.epoch(record))
        }
    }

    private static func flipped(_ record: DatasetRecord, _ plan: LoadOutline, _ engine: DatasetEngine) -> DatasetRecord
    {
        let (nowMicros, configuration) = (engine.nowMicros, engine.configuration)
        var record = record
        record.spec = engine.state.withLock { $0.datasets[plan.dataset]?.spec } ?? record.spec
        if let next = plan.replacement { record.spec = record.spec.replaced(by: next, revision: next.revision) }
        record.columns = plan.columns
        record.origins = plan.origins ?? record.origins
        record.fileNotes = plan.fileNotes ?? record.fileNotes
        record.sheets = plan.sheets ?? record.sheets
        record.filterColumns = plan.filterColumns ?? record.filterColumns
        record.loadedOptions = plan.loadedOptions ?? record.loadedOptions
        record.passedChecks = plan.passedChecks ?? record.passedChecks
        record.changedMicros = plan.changedMicros ?? record.changedMicros ?? record.flippedMicros ?? nowMicros
        record.snapshotID = plan.snapshotID
        // The source has returned to the rows of this copy, while another worker's are READY.
        if !plan.isEviction, record.sourceMark == plan.mark, LoadMark(plan.mark).digest != nil,
            configuration.readyMark(plan.dataset) ?? plan.mark != plan.mark
        {
            record.flippedMicros = nowMicros
        }
        record.sourceMark = plan.mark
        if !plan.isEmpty && !plan.isEviction || record.flippedMicros == nil { record.flippedMicros = nowMicros }
        return record
    }

    /// What the change of memory leaves for the instances, and for afterwards.
    private struct Outcome {
        var changes: [RelationChange] = []
        var isRedefined: Bool = false
        var dropped: Set<TenantName> = []
        var replaced: [RelationSnapshot?] = []
        var unpinned: [EpochVersion] = []
    }

    /// Memory first, then the instances, under one lock; old snapshots and epochs are let go of after it.
    private static func show(_ flips: [Flip], _ engine: DatasetEngine) -> Set<TenantName> {
        var outcome = Outcome()
        let nowMS: Int64 = engine.steadyMS
        engine.publishing.withLock { _ in
            let executors = engine.state.withLock { state in
                for flip in flips { flip.apply(to: &state, nowMS: nowMS, &outcome) }
                return flips.first.map { state.executors(of: $0.plan.dataset.tenant) } ?? []
            }
            for executor in executors where !outcome.changes.isEmpty {
                guard let version = engine.publish(outcome.changes, to: executor), !outcome.isRedefined else {
                    continue
                }
                engine.recordNewRows(in: executor.catalog, version: version)
            }
        }
        engine.updateAccelerator()
        withExtendedLifetime(outcome.replaced) {}
        engine.startDeleting(outcome.unpinned)
        return outcome.dropped
    }

    private func apply(to state: inout EngineState, nowMS: Int64, _ outcome: inout Outcome) {
        guard var dataset = state.datasets[plan.dataset], dataset.generation == plan.generation else {
            outcome.dropped.insert(plan.dataset)
            return
        }
        // Periods that a worker gives away at one state are served by others already.
        if !record.spec.isSpread || record.sourceMark != dataset.record.sourceMark {
            dataset.keepForStages(nowMS: nowMS)
        }
        let spec: DatasetSpec = dataset.spec
        if dataset.published == nil || dataset.record.columns != record.columns || spec != record.spec {
            outcome.isRedefined = true
        }
        dataset.record = record
        // It may have been altered since the commit.
        dataset.record.spec = spec.reconciled(with: record)
        dataset.needsReload = false
        dataset.epochs = dataset.epochs.filter { $0.value.machine.state == .ready }
        for var epoch in fresh {
            epoch.pins += 1
            dataset.epochs[epoch.record.versionKey] = epoch
        }
        for version in plan.kept {
            if let mark = plan.newMarks[version.epochID] { dataset.epochs[version]?.record.sourceMark = mark }
        }
        let inherited: Set<SegmentRecord> = plan.inherited
        for (gone, reason) in plan.retired {
            guard var epoch = dataset.epochs.removeValue(forKey: gone) else { continue }
            epoch.record.removeSegments(inherited)
            if DatasetEngine.retire(gone, epoch, reason, &state) { outcome.unpinned.append(gone) }
        }
        if let snapshot {
            outcome.replaced.append(dataset.published)
            dataset.published = snapshot
            if dataset.spec.isNamed { outcome.changes.append(.put(dataset: dataset.spec.name, snapshot)) }
        }
        state.datasets[plan.dataset] = dataset
    }
}

extension DatasetEngine {
    /// One at a time: what becomes of a dataset's record. Without it a flip could bring back what DROP took away.
    func committing(_ body: () throws(LeibrixError) -> Void) throws(LeibrixError) {
        try recordChanges.withLock { _ in Self.caught(body) }.get()
    }

    static func failures(_ dataset: DatasetState) -> [ControlKey] {
        dataset.epochs.values.filter { $0.machine.shown == .failed }.map {
            .epoch($0.record.datasetKey, epochID: $0.record.epochID, version: $0.record.version)
        }
    }

    /// The state between two publications, for whoever tells others what is READY: their next statement must find it.
    func shown<T: Sendable>(_ look: (EngineState) -> T) -> T {
        publishing.withLock { _ in state.withLock { look($0) } }
    }

    /// Returns the catalog's new version.
    @discardableResult
    func publish(_ changes: [RelationChange], to executor: EngineState.Executor) -> UInt64? {
        do throws(LeibrixError) {
            return try executor.catalog.publish(changes)
        } catch {
            Log.error("dataset.publish", .text("error", error.description))
            FailedPublications(engine: self).note(changes, tenant: executor.tenant)
            return nil
        }
    }
}
