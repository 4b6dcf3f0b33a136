// Chooses a provider for each epoch: statistics, the smallest rollup that covers the query, a cached partial, or a scan.
// Every row that passes the query's time range is in exactly one step. It asks nobody and takes O(slices + rollups).
package import DuckDBKit
internal import Platform

/// How much each provider does for a query.
package struct ProviderSummary: Sendable, Equatable {
    package var rollups: [String] = []
    package var rollupEpochs = 0
    package var cachedSlices = 0
    package var statisticsSlices = 0
    package var scannedSlices = 0
    /// The most rows that are read, from the dataset and from rollups.
    package var rows = 0
    /// Those of them that no filter and no join can spare.
    package var certainRows = 0
    package var readsEvicted = false
    /// Why no rollup is used.
    package var withoutRollup: String?

    package init() {}

    package mutating func add(_ other: ProviderSummary) {
        rollups += other.rollups.filter { !rollups.contains($0) }
        rollupEpochs += other.rollupEpochs
        cachedSlices += other.cachedSlices
        statisticsSlices += other.statisticsSlices
        scannedSlices += other.scannedSlices
        rows += other.rows
        certainRows += other.certainRows
        readsEvicted = readsEvicted || other.readsEvicted
        withoutRollup = withoutRollup ?? other.withoutRollup
    }
}

package struct AggregatePlan: Sendable {
    /// A rollup's part in the plan.
    struct Use: Sendable {
        let rollup: Rollup
        let bucket: Int64?
        /// It serves only the rows that are proven to pass the bounded filters.
        let needsProof: Bool
        var savedRows = 0
        /// The epochs that it provides, each with the range of its buckets.
        var epochs: [(id: UInt64, rows: Range<Int>, range: TickRange?)] = []
    }

    struct CachedStep: Sendable {
        let partial: PartialAggregate
        let rows: Range<Int>
        let range: TickRange?
    }

    package let aggregate: EpochAggregate
    package private(set) var summary = ProviderSummary()
    let shape: String
    private(set) var steps: [AggregateStep] = []
    /// The steps whose results are worth caching.
    private(set) var scans: [(step: Int, key: PartialCache.Key, rows: Int)] = []
    private(set) var uses: [Use]
    /// One of the cached partials that it uses, drawn for a check.
    private(set) var cachedStep: CachedStep?
    private let draw: Int = Int(truncatingIfNeeded: Clock.system.monotonicNanos() >> 4 & 0xFF_FFFF)
    private var usesKernel: Bool = false
    /// The kernels finish each group's distinct counts or statistics, so they must see all rows.
    private var isWhole: Bool = false
    /// Rows that the query reads without acceleration.
    private(set) var plainRows = 0
    /// Those of them in epochs that a rollup without the bounded filters could serve.
    private(set) var provenRows: Int = 0
    /// The slices whose partials are also cached as one, and their steps.
    private var mergedSlices: Set<PartialCache.Key> = []
    private(set) var mergedSteps: [Int] = []
    /// What is cached of them already.
    private var reused: MergedPartials.Entry?

    init(
        _ aggregate: EpochAggregate, shape: String, rollups: [Rollup], cached: PartialCache.Partials,
        merged: [MergedPartials.Entry]
    ) {
        (self.aggregate, self.shape) = (aggregate, shape)
        let usable = aggregate.isFinal ? [] : rollups
        let covering = usable.filter { $0.definition.covers(aggregate) }.sorted { $0.rows < $1.rows }
        let paying = covering.filter { $0.isDeclared || !aggregate.hasKernel || $0.beatsKernels(on: aggregate) }
        uses = paying.map {
            let needsProof: Bool = $0.definition.lacksBoundedFilter(of: aggregate)
            return Use(rollup: $0, bucket: $0.definition.bucket(for: aggregate), needsProof: needsProof)
        }
        if uses.isEmpty { planMerge(merged) }
        chooseKernel(cached)
        let cached = isWhole ? [:] : cached
        for epoch in aggregate.epochs {
            let needed = epoch.lazy.filter { !$0.isPruned && aggregate.range?.overlaps($0.times) ?? true }
            guard !needed.isEmpty else { continue }
            let range = aggregate.range?.clipped(to: epoch)
            let isFree = range == nil && needed.allSatisfy(\.isInStatistics)
            let rows: Int = isFree ? 0 : needed.reduce(0) { $0 + $1.rows.count }
            plainRows += rows
            provenRows += epoch.allSatisfy(\.isProven) || aggregate.provenTimes(of: epoch) != nil ? rows : 0
            if !isFree, let edges = addRollup(epoch, range) {
                for edge in edges { addScans(epoch, edge, cached) }
            } else {
                addScans(epoch, range, cached)
            }
        }
        uses.removeAll { $0.epochs.isEmpty }
        summary.rollups = uses.map(\.rollup.name)
        if uses.isEmpty { summary.withoutRollup = reason(covering.first, hasRollups: !rollups.isEmpty) }
    }

    /// Before it runs.
    func checkInvariants() {
        InvariantWatch.audit(coversEachRowOnce(merged: reused?.slices ?? []), "each row of an aggregate is in one step")
        InvariantWatch.holds(
            !isWhole || summary.cachedSlices == 0 && mergedSteps.isEmpty, "an aggregate that needs all rows merges none"
        )
        guard Invariant.runsCostlyChecks else { return }
        let transient: Set<UInt64> = Set(aggregate.slices.filter(\.isTransient).map(\.epoch))
        InvariantWatch.holds(
            !(scans.map(\.key) + mergedSlices).contains { transient.contains($0.epoch) },
            "only rows that an epoch identifies leave a partial")
    }

    /// Whether the kernels are to leave a partial for each of their steps.
    var wantsSteps: Bool {
        !isWhole && !scans.isEmpty && scans.count * aggregate.sliceGroups <= AccelerationLimits.kernelPartialGroupsMax
    }

    private mutating func chooseKernel(_ cached: PartialCache.Partials) {
        guard aggregate.hasKernel else { return }
        isWhole = aggregate.isFinal || aggregate.terms.contains { $0.role == .distinct || $0.role == .statistic }
        let hasBitmaps = aggregate.terms.contains { $0.role == .bitmap }
        if hasBitmaps, !isWhole {
            let known: Set<UInt64> = Set((reused?.slices ?? []).union(cached.keys).map { $0.epoch ^ $0.lookupVersion })
            let missing = aggregate.slices.filter { slice in
                !slice.isPruned && aggregate.range?.overlaps(slice.times) ?? true
                    && !known.contains(slice.epoch ^ slice.lookupVersion)
            }
            isWhole = missing.reduce(0) { $0 + $1.rows.count } > AccelerationLimits.bitmapRowsMax
        }
        usesKernel = isWhole || !hasBitmaps
        if isWhole { (mergedSlices, mergedSteps, reused, steps, summary) = ([], [], nil, [], ProviderSummary()) }
    }

    /// The newest epoch is left out, since the next refresh may replace it. Groups by time would not shrink.
    private mutating func planMerge(_ cached: [MergedPartials.Entry]) {
        guard aggregate.terms.contains(where: { $0.role == .bitmap }),
            !aggregate.terms.contains(where: { $0.role == .key && $0.grain > 0 })
        else { return }
        let newest = newestSlice?.epoch
        for epoch in aggregate.epochs where epoch.epoch != newest {
            for index in epoch.indices where !epoch[index].isPruned && !epoch[index].isEvicted {
                guard !epoch[index].isTransient, epoch[index].isProven else { continue }
                guard aggregate.range?.clipped(to: epoch[index...index]) == nil else { continue }
                mergedSlices.insert(
                    PartialCache.Key(
                        epoch: epoch.epoch, slice: index - epoch.startIndex, range: nil, time: nil,
                        lookupVersion: epoch[index].lookupVersion))
            }
        }
        if mergedSlices.count < 2 { mergedSlices = [] }
        reused = cached.filter { $0.slices.isSubset(of: mergedSlices) }.max { $0.slices.count < $1.slices.count }
        guard let reused else { return }
        if reused.slices.count < mergedSlices.count { mergedSteps.append(steps.count) }
        steps.append(.cached(reused.partial, rows: nil, nil))
        summary.cachedSlices += reused.slices.count
    }

    private var newestSlice: EpochAggregate.Slice? {
        aggregate.slices.max { $0.times?.upperBound ?? .min < $1.times?.upperBound ?? .min }
    }

    /// What to cache, given the result of the merged steps.
    func mergedEntry(_ result: PartialAggregate?) -> MergedPartials.Entry? {
        guard let result else { return reused }
        let isCurrent = aggregate.range?.overlaps(newestSlice?.times) ?? true
        return MergedPartials.Entry(shape: shape, isCurrent: isCurrent, slices: mergedSlices, partial: result)
    }

    private var readsWholeSlices: Bool { !aggregate.hasJoins && !aggregate.terms.contains { $0.role == .filter } }

    private func reason(_ covering: Rollup?, hasRollups: Bool) -> String {
        if plainRows == 0 { return "statistics answer it" }
        if let statistic = aggregate.terms.firstIndex(where: { $0.role == .statistic }) {
            return "\(aggregate.label(ofTerm: statistic)) cannot be merged from sums and counts"
        }
        if aggregate.terms.contains(where: { $0.role == .bitmap || $0.role == .distinct }) {
            return "rollups hold no large distinct counts"
        }
        if aggregate.isFinal { return "it may have too many groups to be kept for each epoch" }
        guard let covering else {
            return hasRollups
                ? "no rollup has its dimensions, measures and time grain" : "the dataset has no rollup yet"
        }
        guard covering.state == .ready else { return "rollup \(covering.name) is \(covering.state.rawValue)" }
        guard covering.isDeclared || !aggregate.hasKernel || covering.beatsKernels(on: aggregate) else {
            return "scanning is faster than rollup \(covering.name)"
        }
        if provenRows == 0 { return "the bounds of no row group prove the filters that rollup \(covering.name) lacks" }
        return "rollup \(covering.name) has no whole time bucket of the range"
    }

    /// Returns the ranges that are left to scan, or nil if no rollup has anything of the epoch.
    private mutating func addRollup(_ epoch: ArraySlice<EpochAggregate.Slice>, _ range: TickRange?) -> [TickRange]? {
        for index in uses.indices {
            guard let place = uses[index].rollup.places[epoch.epoch] else { continue }
            var (whole, edges) = (range, [TickRange]())
            var served: TickRange? = range
            if uses[index].needsProof, !epoch.allSatisfy(\.isProven) {
                guard let proven = aggregate.provenTimes(of: epoch) else { continue }
                served = proven
            }
            if let served {
                guard let buckets = uses[index].bucket.flatMap(served.wholeBuckets(of:)),
                    epoch.contains(where: { buckets.overlaps($0.times) })
                else { continue }
                (whole, edges) = (buckets, (range ?? TickRange(low: .min, high: .max)).subtracting(buckets))
            }
            append(place, whole)
            uses[index].epochs.append((epoch.epoch, epoch.rows, whole))
            uses[index].savedRows += edges.isEmpty ? epoch.rows.count - place.rows.count : 0
            return edges
        }
        return nil
    }

    /// Neighbouring epochs of a rollup are read in one step.
    private mutating func append(_ place: Rollup.Place, _ range: TickRange?) {
        summary.rollupEpochs += 1
        summary.rows += place.rows.count
        var rows = place.rows
        if case .rollup(let snapshot, let before, range)? = steps.last, snapshot === place.snapshot,
            before.upperBound == rows.lowerBound, before.count < AccelerationLimits.stepRowsMax
        {
            rows = before.lowerBound..<rows.upperBound
            steps.removeLast()
        }
        steps.append(.rollup(place.snapshot, rows: rows, range))
    }

    private mutating func addScans(
        _ epoch: ArraySlice<EpochAggregate.Slice>, _ range: TickRange?, _ cached: PartialCache.Partials
    ) {
        for index in epoch.indices where !epoch[index].isPruned && range?.overlaps(epoch[index].times) ?? true {
            let (slice, range) = (epoch[index], range?.clipped(to: epoch[index...index]))
            let time = range == nil ? nil : aggregate.timeTerm.map { aggregate.terms[$0].signature }
            var key: PartialCache.Key = PartialCache.Key(
                epoch: slice.epoch, slice: index - epoch.startIndex, range: range, time: time,
                lookupVersion: slice.lookupVersion)
            if !slice.isProven { key.conditions = aggregate.boundedFilters }
            if reused?.slices.contains(key) == true { continue }
            if mergedSlices.contains(key) { mergedSteps.append(steps.count) }
            // The slices of an evicted epoch are not those that it had in memory.
            if !slice.isEvicted, let partial = cached[key] {
                summary.cachedSlices += 1
                if draw % summary.cachedSlices == 0 {
                    cachedStep = CachedStep(partial: partial, rows: slice.rows, range: range)
                }
                steps.append(.cached(partial, rows: slice.rows, range))
                continue
            }
            if range == nil && slice.isInStatistics {
                summary.statisticsSlices += 1
            } else if slice.isEvicted {
                summary.readsEvicted = true
                summary.rows += slice.rows.count
            } else {
                if range == nil && readsWholeSlices { summary.certainRows += slice.rows.count }
                summary.scannedSlices += 1
                summary.rows += slice.rows.count
                if !slice.isTransient { scans.append((steps.count, key, slice.rows.count)) }
            }
            let isKernel = usesKernel && !(range == nil && slice.isInStatistics)
            steps.append(isKernel ? .kernel(rows: slice.rows, range) : .scan(rows: slice.rows, range))
        }
    }
}
