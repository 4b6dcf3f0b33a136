/// A map that evicts its least recently used entries. Every operation takes constant time per entry that it touches.
///
/// It is bounded by `countMax`, and its owner can also bound the entries' total cost with `evict(toCost:)`.
/// It is inlinable because every statement uses several: unspecialized, each call looks up generic metadata.
@usableFromInline
package struct LRUCache<Key: Hashable, Value> {
    @usableFromInline typealias Entry = (key: Key, value: Value, cost: Int)

    /// A slot's neighbours in the order of use; -1 ends the list. `idleRounds` of its `spareRounds` are used up.
    @usableFromInline typealias Links = (newer: Int, older: Int, spareRounds: UInt8, idleRounds: UInt8)

    @usableFromInline package let countMax: Int
    /// The sum over all entries.
    @usableFromInline package internal(set) var cost: Int = 0
    @usableFromInline var slots: [Key: Int] = [:]
    @usableFromInline var entries: [Entry?] = []
    @usableFromInline var links: [Links] = []
    @usableFromInline var freeSlots: [Int] = []
    @usableFromInline var newest: Int = -1
    @usableFromInline var oldest: Int = -1

    package init(countMax: Int = .max) {
        precondition(countMax > 0)
        self.countMax = countMax
    }

    @inlinable package var count: Int { slots.count }

    /// Counts as a use.
    @inlinable
    package mutating func value(for key: Key) -> Value? {
        guard let slot = slots[key] else { return nil }
        if slot != newest {
            unlink(slot)
            linkAsNewest(slot)
        }
        return entries[slot]?.value
    }

    /// Replaces any entry of this key, and counts as a use. After each use it is passed over `spareRounds` times when
    /// it would be evicted, so that what many share outlasts a flood of what is used once.
    @inlinable
    package mutating func insert(_ value: Value, for key: Key, cost: Int = 0, spareRounds: UInt8 = 0) {
        if let slot = slots[key] { remove(slot) } else if count == countMax { removeOldest() }
        if freeSlots.isEmpty {
            freeSlots.append(entries.count)
            entries.append(nil)
            links.append(Links(newer: -1, older: -1, spareRounds: 0, idleRounds: 0))
        }
        let slot = freeSlots.removeLast()
        entries[slot] = Entry(key: key, value: value, cost: cost)
        slots[key] = slot
        links[slot].spareRounds = spareRounds
        self.cost += cost
        linkAsNewest(slot)
    }

    /// Evicts until the total cost is at most `costMax`.
    @inlinable
    package mutating func evict(toCost costMax: Int) {
        while cost > costMax, oldest >= 0 { removeOldest() }
    }

    /// In no order, and it counts as no use.
    package func forEach(_ body: (_ key: Key, _ cost: Int) -> Void) {
        for case let entry? in entries { body(entry.key, entry.cost) }
    }

    /// Takes time for every entry.
    package mutating func removeAll(where isRemoved: (Value) -> Bool) {
        for slot in entries.indices where entries[slot].map({ isRemoved($0.value) }) == true { remove(slot) }
    }

    package mutating func removeAll() { self = LRUCache(countMax: countMax) }

    @inlinable
    mutating func removeOldest() {
        while links[oldest].idleRounds < links[oldest].spareRounds {
            let (slot, rounds): (Int, UInt8) = (oldest, links[oldest].idleRounds + 1)
            unlink(slot)
            linkAsNewest(slot)
            links[slot].idleRounds = rounds
        }
        remove(oldest)
    }

    @inlinable
    mutating func remove(_ slot: Int) {
        guard let entry = entries[slot].take() else { return }
        unlink(slot)
        slots[entry.key] = nil
        cost -= entry.cost
        freeSlots.append(slot)
    }

    @inlinable
    mutating func linkAsNewest(_ slot: Int) {
        links[slot] = Links(newer: -1, older: newest, spareRounds: links[slot].spareRounds, idleRounds: 0)
        if newest >= 0 { links[newest].newer = slot } else { oldest = slot }
        newest = slot
    }

    @inlinable
    mutating func unlink(_ slot: Int) {
        let (newer, older) = (links[slot].newer, links[slot].older)
        if newer >= 0 { links[newer].older = older } else { newest = older }
        if older >= 0 { links[older].newer = newer } else { oldest = newer }
    }
}

extension LRUCache: Sendable where Key: Sendable, Value: Sendable {}
