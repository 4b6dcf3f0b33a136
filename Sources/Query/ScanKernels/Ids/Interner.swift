// Dense ids for distinct values, in the order of their first appearance: a hash table with linear probing.
//
// A slot is 32 bits. Its low bits hold the id plus one, and those that the table's size leaves over hold more of the
// hash, so that a probe seldom reads a key that does not match. Slots are prefetched a few keys ahead, since a table of
// millions of keys is not in the cache.
//
// Keys and slots are written once, and a table that has been outgrown is left as it is. So a `View` finds the keys that
// were there when it was taken, while another thread adds more.
internal import Glibc

protocol InternedKey {
    var hash: UInt64 { get }
    func matches(_ other: Self) -> Bool
    /// A copy that lives as long as the heap.
    func copy(to heap: TextHeap) -> Self
    /// Asks for what `matches` reads besides the key itself.
    func prefetchContent()
}

extension InternedKey {
    @inline(__always) func prefetchContent() {}
}

@inline(__always)
func mix(_ a: UInt64, _ b: UInt64) -> UInt64 {
    let product = (a ^ 0x9E37_79B9_7F4A_7C15).multipliedFullWidth(by: b ^ 0xD6E8_FEB8_6659_FD93)
    let folded = (product.high ^ product.low ^ a) &* 0xBF58_476D_1CE4_E5B9
    return folded ^ folded >> 32
}

extension Int64: InternedKey {
    @inline(__always) var hash: UInt64 { mix(UInt64(bitPattern: self), 0) }
    @inline(__always) func matches(_ other: Int64) -> Bool { self == other }
    @inline(__always) func copy(to heap: TextHeap) -> Int64 { self }
}

extension Int128: InternedKey {
    @inline(__always) var hash: UInt64 { mix(UInt64(truncatingIfNeeded: self), UInt64(truncatingIfNeeded: self >> 64)) }
    @inline(__always) func matches(_ other: Int128) -> Bool { self == other }
    @inline(__always) func copy(to heap: TextHeap) -> Int128 { self }
}

extension Buffer<UInt8>: InternedKey {
    /// Up to the last eight bytes. Among texts of one length below that, it differs where they do.
    @inline(__always)
    private var tail: UInt64 {
        if count >= 8 { return load(UInt64.self, at: count &- 8) }
        if count >= 4 { return UInt64(load(UInt32.self, at: 0)) << 32 | UInt64(load(UInt32.self, at: count &- 4)) }
        return count == 0 ? 0 : UInt64(self[0]) << 16 | UInt64(self[count >> 1]) << 8 | UInt64(self[count &- 1])
    }

    @inline(__always)
    var hash: UInt64 {
        var (state, offset) = (UInt64(truncatingIfNeeded: count), 0)
        while offset &+ 8 < count { (state, offset) = (mix(load(UInt64.self, at: offset), state), offset &+ 8) }
        return mix(tail, state)
    }

    @inline(__always)
    func matches(_ other: Text) -> Bool {
        guard count == other.count, tail == other.tail else { return false }
        if count <= 8 { return true }
        return unsafe memcmp(base, other.base, count &- 8) == 0
    }

    func copy(to heap: TextHeap) -> Text { heap.add(self) }

    @inline(__always)
    func prefetchContent() {
        prefetch(0)
        prefetch(count &- 1)
    }
}

/// Bytes that never move.
final class TextHeap {
    private var pages: [Storage<UInt8>] = []
    private var free: Text = Text()
    private(set) var bytes: Int = 0

    func add(_ text: Text) -> Text {
        if text.count > free.count {
            let page = Storage<UInt8>(count: max(text.count, min(max(bytes, 1 << 10), 1 << 20)))
            pages.append(page)
            (free, bytes) = (page.buffer, bytes + page.bytes)
        }
        let copy = free.prefix(text.count)
        copy.copy(from: text)
        free = free.slice(text.count, count: free.count - text.count)
        return copy
    }
}

final class Interner<Key: InternedKey> {
    private var slots: Storage<UInt32> = Storage(count: 16, zeroed: true)
    private var stored: Storage<Key> = Storage(count: 12)
    private let heap: TextHeap = TextHeap()
    private(set) var count: Int = 0

    /// By id. Valid until the next key is added.
    var keys: Buffer<Key> { stored.buffer.prefix(count) }
    var bytes: Int { slots.bytes + count * MemoryLayout<Key>.stride + heap.bytes }

    /// The slot that has the key, or the empty one where it belongs.
    @inline(__always)
    private static func probe(_ key: Key, _ hash: UInt64, _ slots: Buffer<UInt32>, _ keys: Buffer<Key>) -> Int {
        let mask = UInt32(truncatingIfNeeded: slots.count &- 1)
        let tag = UInt32(truncatingIfNeeded: hash >> 32) & ~mask
        var place = UInt32(truncatingIfNeeded: hash) & mask
        while case let slot = slots[id: place], slot != 0 {
            if slot & ~mask == tag, keys[id: (slot & mask) &- 1].matches(key) { break }
            place = (place &+ 1) & mask
        }
        return Int(place)
    }

    @inline(__always)
    func contains(_ key: Key) -> Bool { slots.buffer[Self.probe(key, key.hash, slots.buffer, stored.buffer)] != 0 }

    /// The keys that it has now. It must not outlive the interner, which owns the texts.
    struct View: @unchecked Sendable {
        fileprivate let slots: Storage<UInt32>
        fileprivate let stored: Storage<Key>
        fileprivate let count: UInt32

        var keys: Buffer<Key> { stored.buffer.prefix(Int(count)) }

        /// Sets each key's hash, and its id or else `absent`. Returns how many are absent.
        func find(_ keys: Buffer<Key>, hashes: Buffer<UInt64>, into ids: Buffer<UInt32>) -> Int {
            defer { extendLifetime(self) }
            let (slots, stored, count) = (slots.buffer, stored.buffer, count)
            let mask = UInt32(truncatingIfNeeded: slots.count &- 1)
            /// The id in a slot. That of an empty slot, or of a later key, is at least `count`.
            @inline(__always) func id(in slot: UInt32) -> UInt32 { (slot & mask) &- 1 }
            @inline(__always) func home(_ index: Int) -> UInt32 { UInt32(truncatingIfNeeded: hashes[index]) & mask }
            for index in keys.indices { hashes[index] = keys[index].hash }
            let prefetchedEnd = slots.count > 1 << 16 ? keys.count &- 24 : 0
            var absentCount = 0
            for index in keys.indices {
                if index < prefetchedEnd {
                    slots.prefetch(Int(home(index &+ 24)))
                    stored.prefetch(Int(slots.loadShared(home(index &+ 14)) & mask) &- 1)
                    let near = id(in: slots.loadShared(home(index &+ 6)))
                    if near < count { stored[id: near].prefetchContent() }
                }
                let tag = UInt32(truncatingIfNeeded: hashes[index] >> 32) & ~mask
                var (place, found) = (home(index), Interner.absent)
                while case let slot = slots.loadShared(place), id(in: slot) < count {
                    if slot & ~mask == tag, stored[id: id(in: slot)].matches(keys[index]) {
                        found = id(in: slot)
                        break
                    }
                    place = (place &+ 1) & mask
                }
                ids[index] = found
                absentCount &+= found == Interner.absent ? 1 : 0
            }
            return absentCount
        }
    }

    private static var absent: UInt32 { .max }

    var view: View { View(slots: slots, stored: stored, count: UInt32(count)) }

    /// Sets the id of each key, and adds those that are new. `hashes` is scratch memory.
    func intern(_ keys: Buffer<Key>, hashes: Buffer<UInt64>, into ids: Buffer<UInt32>) {
        add(view.find(keys, hashes: hashes, into: ids), of: keys, hashes: hashes, into: ids)
    }

    /// Gives ids to the keys that a view did not find. Some may have been added since it was taken.
    func add(_ absentCount: Int, of keys: Buffer<Key>, hashes: Buffer<UInt64>, into ids: Buffer<UInt32>) {
        if count + absentCount > stored.buffer.count { grow(toHold: count + absentCount) }
        let (slots, stored) = (slots.buffer, stored.buffer)
        let mask = UInt32(truncatingIfNeeded: slots.count &- 1)
        var count = count
        for index in keys.indices where ids[index] == Self.absent {
            if index &+ 16 < keys.count { slots.prefetch(Int(UInt32(truncatingIfNeeded: hashes[index &+ 16]) & mask)) }
            let place = Self.probe(keys[index], hashes[index], slots, stored)
            if slots[place] == 0 {
                stored[count] = keys[index].copy(to: heap)
                count &+= 1
                let tag = UInt32(truncatingIfNeeded: hashes[index] >> 32) & ~mask
                slots.storeShared(tag | UInt32(truncatingIfNeeded: count), at: place)
            }
            ids[index] = (slots[place] & mask) &- 1
        }
        self.count = count
    }

    /// The table is at most three quarters full.
    @inline(never)
    private func grow(toHold wanted: Int) {
        var size = slots.buffer.count * (slots.buffer.count < 1 << 20 ? 4 : 2)
        while size / 4 * 3 < wanted { size *= 2 }
        let larger = Storage<Key>(scatteredCount: size / 4 * 3)
        larger.buffer.copy(from: keys)
        (stored, slots) = (larger, Storage(scatteredCount: size))
        let (keys, slots, mask) = (keys, slots.buffer, UInt32(size - 1))
        for id in keys.indices {
            if id &+ 16 < keys.count { slots.prefetch(Int(UInt32(truncatingIfNeeded: keys[id &+ 16].hash) & mask)) }
            let hash = keys[id].hash
            var place = UInt32(truncatingIfNeeded: hash) & mask
            while slots[id: place] != 0 { place = (place &+ 1) & mask }
            slots[id: place] = UInt32(truncatingIfNeeded: hash >> 32) & ~mask | UInt32(truncatingIfNeeded: id &+ 1)
        }
    }
}
