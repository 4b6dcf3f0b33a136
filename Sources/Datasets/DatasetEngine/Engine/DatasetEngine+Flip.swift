// The flip: one commit makes a whole set READY, one publication shows it.
internal import Base
internal import Catalog
internal import Columnar
internal import ControlStore
internal import DuckDBKit
internal import Platform

extension DatasetEngine {
    /// Makes the load's epochs and the kept ones the dataset's READY set.
    ///
    /// 1. Everything that can fail comes first: the files are mapped and the snapshot is made.
    /// 2. The commit is the flip: after it a restart serves the new set, before it the old one.
    /// 3. Memory and the attached instances follow. Statements that run keep the snapshot they have.
    func flip(_ plan: LoadOutline, fresh: [ResidentEpoch], committed: () -> Void) throws(LeibrixError) {
        let key = plan.dataset
        let dataset = try requireDataset(key, generation: plan.generation)
        let kept = plan.kept.compactMap { dataset.epochs[$0] }
        let inherited: Set<SegmentRecord> = plan.inherited
        let replaced: [SegmentRecord] = plan.retired.flatMap { dataset.epochs[$0.version]?.record.segments ?? [] }
        guard kept.count == plan.kept.count, inherited.isSubset(of: replaced) else {
            throw LeibrixError(.internal, "an epoch of dataset \"\(key.name)\" that was to be kept is gone")
        }
        let record = flipped(dataset.record, plan)
        try Invariant.require(
            (kept + fresh).allSatisfy { record.owns($0.record) }, "a READY set has only its own dataset's epochs")
        let snapshot = try makeSnapshot(record, kept + fresh)
        var writes: [ControlWrite] = [.put(.dataset(record))]
        writes += fresh.map { .put(.epoch($0.record)) } + Self.newMarks(plan, dataset)
        writes += plan.retired.compactMap { gone in
            guard var old = dataset.epochs[gone.version]?.record else { return nil }
            old.removeSegments(inherited)
            return .put(.epoch(Self.retired(old, gone.reason)))
        }
        writes += Self.failures(dataset).map { .delete($0) }
        try commitUnlessDropped(key, dataset, writes)
        faults.reach(.afterFlip)
        committed()
        guard show(plan, record, snapshot, fresh) else {
            throw LeibrixError(.cancelled, "dataset \"\(key.name)\" was dropped while it loaded")
        }
        Log.info(
            "dataset.ready", .text("tenant", key.tenant), .text("dataset", key.name), .number("epochs", fresh.count), .number("kept", kept.count),
            .number("retired", plan.retired.count), .number("rows", plan.rows),
            .text("snapshot", record.snapshotID ?? ""))
    }

    /// The source moved on without a change to any epoch.
    func keep(_ plan: LoadOutline) throws(LeibrixError) {
        let dataset = try requireDataset(plan.dataset, generation: plan.generation)
        let record = flipped(dataset.record, plan)
        let writes: [ControlWrite] = [.put(.dataset(record))] + Self.failures(dataset).map { .delete($0) }
        try commitUnlessDropped(plan.dataset, dataset, writes + Self.newMarks(plan, dataset))
        let kept = plan.kept.compactMap { dataset.epochs[$0] }
        let snapshot =
            record.columns == dataset.record.columns && dataset.published != nil && plan.replacement == nil
                && record.flippedMicros == dataset.record.flippedMicros
                && record.origins.collations == dataset.record.origins.collations
                && record.lineage.hasIDs(of: dataset.record.lineage)
            ? nil : try makeSnapshot(record, kept)
        _ = show(plan, record, snapshot, [])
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

    private func flipped(_ record: DatasetRecord, _ plan: LoadOutline) -> DatasetRecord {
        var record = record
        record.spec = state.withLock { $0.datasets[plan.dataset]?.spec } ?? record.spec
        if let next = plan.replacement { record.spec = record.spec.replaced(by: next, revision: next.revision) }
        record.columns = plan.columns
        record.origins = plan.origins ?? record.origins
        record.fileNotes = plan.fileNotes ?? record.fileNotes
        record.sheets = plan.sheets ?? record.sheets
        record.filterColumns = plan.filterColumns ?? record.filterColumns
        record.loadedOptions = plan.loadedOptions ?? record.loadedOptions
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

    private func commitUnlessDropped(
        _ key: TenantName, _ dataset: DatasetState, _ writes: [ControlWrite]
    ) throws(LeibrixError) {
        try committing { () throws(LeibrixError) in
            // ALTER DATASET or CREATE ROLLUP may have committed since the record was made.
            let spec = try requireDataset(key, generation: dataset.generation).spec
            let writes = writes.map { write -> ControlWrite in
                guard case .put(.dataset(var record)) = write else { return write }
                record.spec = spec.reconciled(with: record)
                return .put(.dataset(record))
            }
            guard !state.withLock({ $0.isStopping }) else { throw LeibrixError(.shuttingDown, "the server is stopping") }
            try store.commit(writes)
        }
    }

    /// One at a time: what becomes of a dataset's record. Without it a flip could bring back what DROP took away.
    func committing(_ body: () throws(LeibrixError) -> Void) throws(LeibrixError) {
        try recordChanges.withLock { _ in Self.caught(body) }.get()
    }

    static func failures(_ dataset: DatasetState) -> [ControlKey] {
        dataset.epochs.values.filter { $0.machine.shown == .failed }.map {
            .epoch($0.record.datasetKey, epochID: $0.record.epochID, version: $0.record.version)
        }
    }

    /// Memory first, then the instances, under one lock; old snapshots and epochs are let go of after it. False when the dataset
    /// is gone.
    private func show(
        _ plan: LoadOutline, _ record: DatasetRecord, _ snapshot: RelationSnapshot?, _ fresh: [ResidentEpoch]
    ) -> Bool {
        let key = plan.dataset
        var (isThere, isRedefined): (Bool, Bool) = (false, true)
        var old: RelationSnapshot?
        var unpinned: [EpochVersion] = []
        let inherited: Set<SegmentRecord> = plan.inherited
        publishing.withLock { _ in
            let shownSpec = state.withLock { state -> DatasetSpec? in
                guard var dataset = state.datasets[key], dataset.generation == plan.generation else { return nil }
                isThere = true
                // Periods that a worker gives away at one state are served by others already.
                if !record.spec.isSpread || record.sourceMark != dataset.record.sourceMark {
                    dataset.keepForStages(nowMS: steadyMS)
                }
                let spec = dataset.spec
                isRedefined =
                    dataset.published == nil || dataset.record.columns != record.columns || spec != record.spec
                dataset.record = record
                // It may have been altered since the commit.
                dataset.record.spec = spec.reconciled(with: record)
                dataset.needsReload = false
                dataset.epochs = dataset.epochs.filter { $0.value.machine.state == .ready }
                for epoch in fresh { dataset.epochs[epoch.record.versionKey] = epoch }
                for version in plan.kept {
                    if let mark = plan.newMarks[version.epochID] { dataset.epochs[version]?.record.sourceMark = mark }
                }
                for (gone, reason) in plan.retired {
                    guard var epoch = dataset.epochs.removeValue(forKey: gone) else { continue }
                    epoch.record.removeSegments(inherited)
                    if Self.retire(gone, epoch, reason, &state) { unpinned.append(gone) }
                }
                if let snapshot {
                    for version in Array(dataset.epochs.keys) { dataset.epochs[version]?.pins += 1 }
                    old = dataset.published
                    dataset.published = snapshot
                }
                state.datasets[key] = dataset
                return dataset.spec
            }
            guard let snapshot else { return }
            for (catalog, version) in announce(snapshot, of: shownSpec) where !isRedefined {
                recordNewRows(in: catalog, version: version)
            }
        }
        updateAccelerator()
        withExtendedLifetime(old) {}
        startDeleting(unpinned)
        return isThere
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
            return nil
        }
    }
}
