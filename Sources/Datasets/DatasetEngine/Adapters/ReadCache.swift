/// What a loader has read of files that do not change, by the files' marks. Each use asks for the files of one table.
///
/// A refresh needs all of its table's items, so a limit below that would make every refresh read them again. The limit
/// therefore grows with the largest use, and the items that were used longest ago go first.
struct ReadCache<Item: Sendable>: Sendable {
    private struct Slot {
        let item: Item
        let rows: Int64
        var lastUse: Int64
    }

    /// How many tables of the largest size fit.
    private static var largestUsesMax: Int64 { 4 }

    private var slots: [String: Slot] = [:]
    private var rowsMax: Int64
    private var rows: Int64 = 0
    private var use: Int64 = 0
    private var rowsInUse: Int64 = 0

    init(rowsMax: Int64 = DatasetLimits.footerRowsMax) { self.rowsMax = rowsMax }

    subscript(key: String) -> Item? { slots[key]?.item }

    /// Begins a use. Returns the places of the keys whose items the caller must read and insert.
    mutating func beginUse(of keys: [String]) -> [Int] {
        (use, rowsInUse) = (use + 1, 0)
        var missing: [Int] = []
        for (place, key) in keys.enumerated() {
            guard let index = slots.index(forKey: key) else {
                missing.append(place)
                continue
            }
            if slots.values[index].lastUse != use { rowsInUse += slots.values[index].rows }
            slots.values[index].lastUse = use
        }
        return missing
    }

    mutating func insert(_ item: Item, rows count: Int64, for key: String) {
        let replaced: Slot? = slots.updateValue(Slot(item: item, rows: count, lastUse: use), forKey: key)
        rows += count - (replaced?.rows ?? 0)
        rowsInUse += count
    }

    /// Returns the items that no longer fit. None of them belongs to this use.
    mutating func endUse() -> [Item] {
        rowsMax = max(rowsMax, Self.largestUsesMax * rowsInUse)
        guard rows > rowsMax else { return [] }
        var evicted: [Item] = []
        // A quarter is freed at once, so that the next uses need not sort again.
        for (key, slot) in slots.sorted(by: { $0.value.lastUse < $1.value.lastUse })
        where rows > rowsMax - rowsMax / 4 && slot.lastUse < use {
            slots[key] = nil
            rows -= slot.rows
            evicted.append(slot.item)
        }
        return evicted
    }
}
