// Bitmaps of distinct values are large, and their union is hardly larger than one of them. So the union of a query's
// whole slices outlasts the slices' own partials, and after an append only the newest epochs are left to add.
internal import DuckDBKit

struct MergedPartials: Sendable {
    struct Entry: Sendable {
        let shape: String
        /// Its query reaches the newest epoch, as a standing dashboard does. Such entries are evicted last.
        let isCurrent: Bool
        let slices: Set<PartialCache.Key>
        let partial: PartialAggregate

        var bytes: Int { partial.bytes + shape.utf8.count + slices.capacity * MemoryLayout<PartialCache.Key>.stride }
    }

    /// The least recently used first.
    private var entries: [Entry] = []
    private(set) var bytes: Int = 0

    func entries(of shape: String) -> [Entry] { entries.filter { $0.shape == shape } }

    mutating func add(_ entry: Entry) {
        remove { $0.shape == entry.shape && $0.isCurrent == entry.isCurrent && $0.slices.isSubset(of: entry.slices) }
        entries.append(entry)
        bytes += entry.bytes
    }

    mutating func remove(where isGone: (Entry) -> Bool) {
        entries.removeAll(where: isGone)
        bytes = entries.reduce(0) { $0 + $1.bytes }
    }

    mutating func limit(to budget: Int) {
        while bytes > budget || entries.count > AccelerationLimits.mergedPartialsMax {
            bytes -= entries.remove(at: entries.firstIndex { !$0.isCurrent } ?? 0).bytes
        }
    }
}
