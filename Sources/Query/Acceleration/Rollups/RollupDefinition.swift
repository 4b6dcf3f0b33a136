internal import DuckDBKit

/// A dimension or a measure of a rollup.
struct RollupTerm: Sendable, Hashable, Comparable {
    let signature: String
    var label = ""
    /// What the builder binds.
    var stored = ""

    static func == (a: Self, b: Self) -> Bool { a.signature == b.signature }
    static func < (a: Self, b: Self) -> Bool { a.signature < b.signature }
    func hash(into hasher: inout Hasher) { hasher.combine(signature) }
}

/// What a rollup groups by and what it adds up. It has no filter: what queries filter by is among its dimensions.
struct RollupDefinition: Sendable, Hashable {
    struct Time: Sendable, Hashable {
        let column: RollupTerm
        /// The width of a bucket, a day at most, in the column's unit.
        var bucket: Int64
        let ticksPerDay: Int64
    }

    let settings: String
    var time: Time?
    var dimensions: Set<RollupTerm> = []
    var measures: Set<RollupTerm> = []

    /// In the order of the stored columns.
    var terms: [RollupTerm] { (time.map { [$0.column] } ?? []) + dimensions.sorted() + measures.sorted() }

    /// The width of the buckets in which the rollup has a column; 1 for its exact values.
    private func bucket(of column: RollupTerm) -> Int64? {
        time?.column == column ? time?.bucket : dimensions.contains(column) ? 1 : nil
    }

    func bucket(for aggregate: EpochAggregate) -> Int64? {
        aggregate.timeTerm.flatMap { bucket(of: RollupTerm(signature: aggregate.terms[$0].signature)) }
    }

    /// Whether the aggregate over the rollup's rows equals that over the dataset's, the time range aside, and the rows
    /// that may fail a bounded filter which it lacks.
    func covers(_ aggregate: EpochAggregate) -> Bool {
        aggregate.terms.allSatisfy { term in
            // The filter would be applied to the starts of buckets, if those were of its column.
            computes(term, of: aggregate)
                || term.isBounded
                    && bucket(of: RollupTerm(signature: aggregate.terms[term.columns[0]].signature)) == nil
        }
    }

    func lacksBoundedFilter(of aggregate: EpochAggregate) -> Bool {
        aggregate.terms.contains { $0.isBounded && !computes($0, of: aggregate) }
    }

    private func computes(_ term: EpochAggregate.Term, of aggregate: EpochAggregate) -> Bool {
        func has(_ term: EpochAggregate.Term) -> Bool { bucket(of: RollupTerm(signature: term.signature)) == 1 }
        if term.isMeasure { return measures.contains(RollupTerm(signature: term.signature)) }
        if term.role == .column { return true }
        let hasGrain = term.grain == 0 || bucket(for: aggregate).map(term.grain.isMultiple) == true
        return hasGrain && term.columns.allSatisfy { has(aggregate.terms[$0]) } || has(term)
    }

    func hasGroups(of other: RollupDefinition) -> Bool {
        guard other.dimensions.allSatisfy({ bucket(of: $0) == 1 }) else { return false }
        return other.time.map { bucket(of: $0.column).map($0.bucket.isMultiple) == true } ?? true
    }

    func covers(_ other: RollupDefinition) -> Bool { hasGroups(of: other) && measures.isSuperset(of: other.measures) }

    /// With the other's groups too; nil if the two cannot be built together.
    func grouped(alsoBy other: RollupDefinition) -> RollupDefinition? {
        guard settings == other.settings, time == nil || other.time == nil || time?.column == other.time?.column else {
            return nil
        }
        var union = self
        union.dimensions.formUnion(other.dimensions)
        union.time = time ?? other.time
        if let wanted = other.time { union.refine(to: wanted.bucket) }
        union.mergeExactTime()
        return union.dimensions.count <= AccelerationLimits.dimensionsMax ? union : nil
    }

    fileprivate mutating func refine(to grain: Int64) {
        var (a, b) = (time?.bucket ?? 0, grain)
        while b != 0 { (a, b) = (b, a % b) }
        time?.bucket = a
    }

    /// A column is stored once.
    fileprivate mutating func mergeExactTime() {
        if let column = time?.column, dimensions.remove(column) != nil { time?.bucket = 1 }
    }
}

/// The smallest rollup that covers an aggregate.
struct RollupNeed: Sendable, Hashable {
    var definition: RollupDefinition
    /// The dimensions that it filters by.
    var filters: Set<RollupTerm> = []
}

extension RollupNeed {
    /// nil if no rollup can cover it. Without `isComplete` the terms are only good for comparing, which is cheaper.
    init?(_ aggregate: EpochAggregate, isComplete: Bool) {
        var isPossible = true
        func term(_ index: Int) -> RollupTerm {
            let own = aggregate.terms[index]
            guard isComplete else { return RollupTerm(signature: own.signature) }
            let (label, stored) = (aggregate.label(ofTerm: index), aggregate.stored(term: index) ?? "")
            isPossible = isPossible && (1...AccelerationLimits.termBytesMax).contains(stored.utf8.count)
            let call = "\(own.role)(\(label == "?" && own.role == .count ? "*" : label))"
            return RollupTerm(signature: own.signature, label: own.isMeasure ? call : label, stored: stored)
        }
        definition = RollupDefinition(settings: aggregate.settings)
        if let time = aggregate.timeTerm, case let day = aggregate.ticksPerDay, day > 0 {
            definition.time = RollupDefinition.Time(column: term(time), bucket: day, ticksPerDay: day)
        }
        for (index, own) in aggregate.terms.enumerated() where own.role != .column && !own.isBounded {
            guard ![.bitmap, .distinct, .statistic].contains(own.role) else { return nil }
            if own.isMeasure {
                definition.measures.insert(term(index))
                continue
            }
            let dimensions = (own.isOpaque ? [index] : own.columns).map(term)
            definition.dimensions.formUnion(dimensions)
            if !own.isOpaque { definition.refine(to: own.grain) }
            if !own.isOpaque, own.role == .filter { filters.formUnion(dimensions) }
        }
        definition.mergeExactTime()
        guard isPossible, definition.dimensions.count <= AccelerationLimits.dimensionsMax,
            definition.measures.count <= AccelerationLimits.measuresMax
        else { return nil }
    }
}
