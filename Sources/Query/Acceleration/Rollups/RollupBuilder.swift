internal import Base
internal import Columnar
internal import DuckDBKit

/// Computes rollups of one snapshot of a dataset, on the calling thread.
struct RollupBuilder {
    let connection: Connection
    let dataset: RelationSnapshot
    /// Of a table: the only epochs that a rollup gets.
    let settledEpochs: Set<UInt64>?
    let files: RollupFiles
    /// It is asked before each step, and may block while statements need the processors.
    let isStopped: @Sendable () -> Bool

    private func define(_ definition: RollupDefinition) throws(LeibrixError) -> EpochAggregate {
        try connection.defineAggregate(
            over: dataset, settings: definition.settings, terms: definition.terms.map(\.stored),
            bucket: definition.time?.bucket ?? 0)
    }

    /// The definition as this dataset's queries have its terms. It differs if it was made without subcolumns: by a
    /// release before 0.6, or by a worker that has none of the rows. nil if it cannot be bound.
    func current(_ definition: RollupDefinition) -> RollupDefinition? {
        guard let aggregate = try? define(definition) else { return nil }
        let bound = Set(aggregate.terms.map(\.signature))
        let isCurrent = definition.terms.allSatisfy { bound.contains($0.signature) }
        return isCurrent ? definition : RollupNeed(aggregate, isComplete: true)?.definition
    }

    private func bind(_ definition: RollupDefinition) throws(LeibrixError) -> EpochAggregate {
        let aggregate = try define(definition)
        let bound = Set(aggregate.terms.map(\.signature))
        if let changed = definition.terms.first(where: { !bound.contains($0.signature) }) {
            throw LeibrixError(
                .notSupported, "\(changed.label) cannot be stored in a rollup", hint: "Use its columns instead.")
        }
        return aggregate
    }

    private static func sample(of aggregate: EpochAggregate) -> Range<Int>? {
        let largest = aggregate.epochs.filter(\.isResident).max { $0.rows.count < $1.rows.count }
        return largest?.rows.prefix(AccelerationLimits.sampleRowsMax)
    }

    /// What computing the definition takes for each row, judged by a few; and the rows that `estimateRows` would read.
    func probe(_ definition: RollupDefinition) -> (nanosPerRow: Double, sampleRows: Int) {
        guard let aggregate = try? bind(definition), !definition.terms.isEmpty, let sample = Self.sample(of: aggregate),
            !sample.isEmpty
        else { return (0, 0) }
        let (rows, began) = (sample.prefix(AccelerationLimits.probeRows), CPUClock.threadNanos())
        _ = try? connection.compute(.scan(rows: rows, nil), of: aggregate, groupsMax: AccelerationLimits.epochGroupsMax)
        return (Double(CPUClock.threadNanos() - began) / Double(rows.count), sample.count)
    }

    /// The rows of a rollup with these groups, judged by the largest epoch; nil if it would not reduce enough.
    func estimateRows(_ definition: RollupDefinition) -> Int? {
        guard let aggregate = try? bind(definition), let sample = Self.sample(of: aggregate) else { return nil }
        guard !definition.terms.isEmpty else { return aggregate.epochs.count }
        // A larger rollup must also beat the scan kernels.
        let free = Int(Double(AccelerationLimits.freeRows / 2) * Double(sample.count) / Double(dataset.rowCount))
        let groupsMax = min(
            sample.count / AccelerationLimits.reductionMin, max(free, sample.count / AccelerationLimits.rollupRowCost))
        guard let partial = try? connection.compute(.scan(rows: sample, nil), of: aggregate, groupsMax: groupsMax)
        else { return nil }
        return Int(Double(partial.batch.rowCount) * Double(dataset.rowCount) / Double(sample.count))
    }

    /// Adds the epochs that the rollup lacks, the newest first, while their rows are within `rowsMax`. Its parts are
    /// merged when they are many, or a third of their rows retired. Returns the rows that it has read of the dataset,
    /// and those of the first epoch that it has left out.
    func update(_ rollup: inout Rollup, bytesMax: Int, rowsMax: Int) throws(LeibrixError) -> (read: Int, next: Int?) {
        let aggregate = try bind(rollup.definition)
        let (epochs, places) = (aggregate.epochs, rollup.places)
        let liveRows = epochs.reduce(0) { $0 + (places[$1.epoch]?.rows.count ?? 0) }
        let merges = rollup.parts.count >= AccelerationLimits.partsMax || liveRows * 3 < rollup.rows * 2
        var missing = epochs.filter {
            places[$0.epoch] == nil && $0.isResident && settledEpochs?.contains($0.epoch) ?? true
        }
        var (added, read): (Set<UInt64>, Int) = ([], 0)
        while let newest = missing.last, newest.rows.count <= rowsMax - read {
            added.insert(missing.removeLast().epoch)
            read += newest.rows.count
        }
        let wanted = epochs.filter { places[$0.epoch] == nil ? added.contains($0.epoch) : merges }
        var parts = merges ? [] : rollup.parts
        if !wanted.isEmpty {
            let room = parts.reduce(bytesMax) { $0 - $1.bytes }
            let part = try files.write(wanted.map(\.epoch), of: rollup, bytesMax: room) {
                (index) throws(LeibrixError) in
                let known = places[wanted[index].epoch].map { AggregateStep.rollup($0.snapshot, rows: $0.rows, nil) }
                return try rows(known ?? .scan(rows: wanted[index].rows, nil), of: aggregate)
            }
            parts.append(part)
        }
        rollup.setParts(parts)
        if merges { try files.removeUnused(of: rollup) }
        return (read, missing.last?.rows.count)
    }

    /// The terms that fail on some row, such as a division that the queries guard with a filter.
    func failingTerms(of definition: RollupDefinition) -> [RollupTerm] {
        definition.terms.filter { term in
            guard term != definition.time?.column else { return false }
            guard let alone = try? bind(RollupDefinition(settings: definition.settings, measures: [term])) else {
                return true
            }
            return alone.slices.contains { !$0.isEvicted && (try? rows(.scan(rows: $0.rows, nil), of: alone)) == nil }
        }
    }

    func rows(_ step: AggregateStep, of aggregate: EpochAggregate) throws(LeibrixError) -> Batch {
        guard !isStopped() else { throw LeibrixError(.shuttingDown, "the server is stopping") }
        let groupsMax = AccelerationLimits.epochGroupsMax
        guard let partial = try connection.compute(step, of: aggregate, groupsMax: groupsMax) else {
            throw LeibrixError(
                .memoryBudget, "an epoch has more than \(groupsMax) groups", hint: "Group by fewer columns.")
        }
        return partial.batch
    }
}

extension ArraySlice<EpochAggregate.Slice> {
    fileprivate var isResident: Bool { first?.isEvicted != true }
}
