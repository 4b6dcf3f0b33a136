// The cached partial aggregates of one dataset. An epoch never changes, so an entry is never stale.
//
// All partials of one query shape stay or go together, by saved rows × hits ÷ bytes. That benefit halves whenever a
// sixteenth of the budget has been written since the shape was last used, so small old entries cannot crowd out new ones.
internal import DuckDBKit
internal import Glibc
internal import Platform

struct PartialCache: Sendable {
    struct Key: Hashable, Sendable {
        let epoch: UInt64
        let slice: Int
        /// Both nil where the query's time range holds the whole slice.
        let range: TickRange?
        let time: String?
        var lookupVersion: UInt64 = 0
        /// The bounded filters, unless the slice's bounds prove them.
        var conditions: String?

        /// Its constants will hardly come again.
        fileprivate var isEdge: Bool { range != nil || conditions != nil }

        fileprivate var place: UInt64 { epoch &+ UInt64(slice) }

        func hash(into hasher: inout Hasher) { hasher.combine(place) }
    }

    typealias Partials = [Key: PartialAggregate]

    private struct Shape: Sendable {
        var partials = Partials()
        var bytes = 0
        var sliceRows = 1
        var hits = 0
        var usedAt = 0.0

        /// The logarithm of the benefit.
        var priority: Double { usedAt + log2(Double(sliceRows * partials.count * min(hits, 16)) / Double(bytes)) }
    }

    private static let entryBytes = 256
    var bytes: Int { shapeBytes + merged.bytes }
    private var shapeBytes: Int = 0
    private(set) var merged = MergedPartials()
    private(set) var bytesMax = 0
    private var mergedBytesMax: Int = 0
    private var shapes: [String: Shape] = [:]
    /// Counts half-lives.
    private var clock = 0.0

    /// Everything that decides a slice's partial, except the time range and the bounded filters.
    static func shape(of aggregate: EpochAggregate) -> String {
        let filters = aggregate.terms.filter { $0.role == .filter && !$0.isBounded }.map(\.signature).sorted()
        let outputs = aggregate.terms.filter { $0.role == .key || $0.isMeasure }.map(\.signature)
        return outputs.joined(separator: ",") + " where " + filters.joined(separator: ",")
    }

    func partials(of shape: String) -> Partials { shapes[shape]?.partials ?? [:] }

    /// Counts a use of the shape, and adds what that has computed.
    mutating func add(_ results: [(key: Key, partial: PartialAggregate, rows: Int)], to name: String) {
        shapes[name]?.hits += 1
        shapes[name]?.usedAt = clock
        guard !results.isEmpty else { return }
        var shape = shapes.removeValue(forKey: name) ?? Shape(hits: 1)
        if shape.partials.keys.count(where: \.isEdge) > AccelerationLimits.edgePartialsMax + results.count {
            shape.partials = shape.partials.filter { !$0.key.isEdge }
        }
        // A partial from other rows of a dimension will hardly be asked for again.
        let versions: [UInt64: UInt64] = Dictionary(results.map { ($0.key.place, $0.key.lookupVersion) }) { $1 }
        shape.partials = shape.partials.filter { key, _ in versions[key.place].map { $0 == key.lookupVersion } ?? true }
        for result in results {
            shape.partials[result.key] = result.partial
            shape.sliceRows = max(shape.sliceRows, result.rows)
            clock += 16 * Double(result.partial.bytes + Self.entryBytes) / Double(bytesMax + 1)
        }
        shape.usedAt = clock
        store(shape, as: name)
        limit(to: bytesMax)
        Invariant.audit(shapeBytes == shapes.values.reduce(0) { $0 + $1.bytes }, "the bytes of partials add up")
        if !Invariant.holds(bytes <= bytesMax || shapes.isEmpty, "cached partials keep to their budget") {
            (shapes, shapeBytes) = ([:], 0)
        }
    }

    mutating func add(_ entry: MergedPartials.Entry) {
        guard entry.bytes <= mergedBytesMax else { return }
        merged.add(entry)
        limit(to: bytesMax)
    }

    mutating func keep(epochs: Set<UInt64>) {
        merged.remove { $0.slices.contains { !epochs.contains($0.epoch) } }
        for (name, var shape) in shapes where shape.partials.keys.contains(where: { !epochs.contains($0.epoch) }) {
            shape.partials = shape.partials.filter { epochs.contains($0.key.epoch) }
            store(shape, as: name)
        }
    }

    /// Merged partials keep their part while rollups and their successors briefly fill the whole budget.
    mutating func share(_ budget: Int, withRollupBytes rollupBytes: Int) {
        mergedBytesMax = Int(Double(budget) * AccelerationLimits.mergedShare)
        limit(to: budget - rollupBytes)
    }

    mutating func limit(to budget: Int) {
        bytesMax = max(budget, 0)
        merged.limit(to: mergedBytesMax)
        guard bytes > bytesMax else { return }
        // A little more than needed, so that the sort is paid for by many inserts.
        for (name, _) in shapes.map({ ($0.key, $0.value.priority) }).sorted(by: { $0.1 < $1.1 }) {
            guard bytes > bytesMax - bytesMax / 32 else { break }
            shapeBytes -= shapes.removeValue(forKey: name)?.bytes ?? 0
        }
    }

    private mutating func store(_ changed: Shape, as name: String) {
        var shape = changed
        let own = shape.partials.isEmpty ? 0 : name.utf8.count + Self.entryBytes
        shape.bytes = shape.partials.values.reduce(own) { $0 + $1.bytes + Self.entryBytes }
        shapeBytes += shape.bytes - changed.bytes
        shapes[name] = shape.partials.isEmpty ? nil : shape
    }
}
