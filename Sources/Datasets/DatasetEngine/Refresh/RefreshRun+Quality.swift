// A load's part in `max_shrink`, in checks, and in the age of rows.
internal import Base
internal import Catalog
internal import Platform
internal import RefreshRules

extension RefreshRun {
    /// Before anything is written, since the plan has the source's counts. Throws `constraint`.
    func checkShrink(_ plan: LoadOutline, loading spec: DatasetSpec) throws(LeibrixError) {
        guard let percent = spec.quality.maxShrink else { return }
        let dataset: DatasetState = try unpinnedDataset()
        let own: String? = dataset.record.sourceMark
        let served: String? = engine.configuration.readyMark(spec.wholeKey ?? key) ?? own
        if let accepted = dataset.spec.quality.shrinkAcceptedAfter, accepted == served { return }
        guard spec.selectsSameRows(as: dataset.spec), dataset.primaryMark.followed == nil else { return }
        // A copy that is behind is measured against what the cluster serves, which FORCE may have let through.
        let isBehind: Bool = engine.configuration.readyMark(key) ?? own != own
        let before: [EpochRecord] = (isBehind ? engine.configuration.readyEpochs(key) : nil) ?? dataset.ready
        let kept: [EpochRecord] = plan.kept.compactMap { dataset.epochs[$0]?.record }
        let newestEndMS: Int64? = (kept.compactMap(\.range) + plan.loads.compactMap(\.slot.range)).map(\.endMS).max()
        var cutoffMS: Int64?
        if let retain = spec.retain, let newestEndMS {
            cutoffMS = LoadPlanner.cutoff(
                retain, granularity: spec.granularity, newestEndMS: newestEndMS, nowMS: engine.nowMS)
        }
        let rows: Int64 = kept.reduce(0) { $0 + $1.rows } + plan.loads.reduce(0) { $0 + $1.expected.rows }
        let violation: LeibrixError? = ShrinkRule.violation(
            of: spec.wholeName, percent: percent, before: before, cutoffMS: cutoffMS, rowsAfter: rows)
        if let violation { throw violation }
    }

    /// Just before the commit. `validated` is the definition that the load began with.
    func settleChecks(_ validated: DatasetSpec, _ plan: inout LoadOutline) throws(LeibrixError) {
        let passed: [String] = validated.quality.checks.map(\.condition)
        let stored: DatasetSpec = try unpinnedDataset().spec
        let spec: DatasetSpec = plan.replacement ?? stored
        guard spec.quality.checks.allSatisfy({ passed.contains($0.condition) }) else {
            throw LeibrixError(
                .serializationFailure, "dataset \"\(spec.wholeName)\" got a check while it loaded",
                hint: "The load is tried again by itself.")
        }
        plan.passedChecks = passed
    }

    /// What the age of the rows counts from once the plan is done; nil if they keep their age.
    func timeOfChange(_ plan: LoadOutline, reloadsAll: Bool) throws(LeibrixError) -> Int64? {
        let record: DatasetRecord = try unpinnedDataset().record
        let foundDifference: Bool =
            !SourceAdapters.make(catalog, engine.configuration).marksAreExact && !reloadsAll && !plan.isPartial
            && !plan.loads.isEmpty
        let isRenewed: Bool = Freshness.renewsAge(
            from: .init(mark: record.polledMark, snapshotID: record.snapshotID),
            to: .init(mark: LoadMark(plan.mark).source, snapshotID: plan.snapshotID), foundDifference: foundDifference)
        guard record.flippedMicros == nil || isRenewed && !plan.isEmpty else { return nil }
        // A copy that comes late has rows that other workers have served for a while.
        let isCopy: Bool = engine.configuration.readyMark(key).map { LoadMark($0).withoutDigest } == plan.mark
        guard isCopy, record.flippedMicros == nil || record.spec.quality.freshWithin != nil,
            record.polledMark != LoadMark(plan.mark).source
        else { return engine.nowMicros }
        return engine.configuration.readyEpochs(key)?.compactMap(\.readyMicros).max() ?? engine.nowMicros
    }
}

extension DatasetSpec {
    /// A shard goes by the name of its dataset.
    var wholeName: DatasetName { wholeKey.map { DatasetName(key: $0.name) } ?? qualifiedName }

    /// A definition that selects other rows has no earlier size to be measured against.
    fileprivate func selectsSameRows(as other: DatasetSpec) -> Bool {
        source == other.source && selection.filter == other.selection.filter && filter == other.filter
            && dimensions == other.dimensions && snapshot == other.snapshot && selection.ref == other.selection.ref
    }
}
