// An Xor filter with 8-bit fingerprints: 1.23 bytes per key, no false negatives, and 1 false positive in 256.
//
// Each key has three cells whose xor is its fingerprint. To build it, a key that is alone in one of its cells is
// removed, again and again; the cells are then assigned in the reverse order. If keys are left, another seed is tried.

package struct XorFilter: Sendable {
    package let keyCount: Int
    private var cells: [UInt8]
    private var seed: UInt64 = 0

    /// Of the keys' hashes, which may repeat. O(n) expected.
    package init(_ hashes: [Int]) {
        let distinct = Set(hashes)
        keyCount = distinct.count
        cells = Array(repeating: 0, count: (keyCount * 123 / 100 + 33) / 3 * 3)
        while !assign(distinct) { seed &+= 0x9E37_79B9_7F4A_7C15 }
    }

    package func mayContain(_ hash: Int) -> Bool { residue(mixed(hash)) == 0 }

    private mutating func assign(_ hashes: Set<Int>) -> Bool {
        var counts = [Int32](repeating: 0, count: cells.count)
        var xors = [UInt64](repeating: 0, count: cells.count)
        for key in hashes.map(mixed) {
            for third in 0..<3 {
                counts[cell(key, third)] += 1
                xors[cell(key, third)] ^= key
            }
        }
        var alone = counts.indices.filter { counts[$0] == 1 }
        var removed: [(key: UInt64, cell: Int)] = []
        while let index = alone.popLast() {
            guard counts[index] == 1 else { continue }
            let key = xors[index]
            removed.append((key, index))
            for third in 0..<3 {
                let other = cell(key, third)
                counts[other] -= 1
                xors[other] ^= key
                if counts[other] == 1 { alone.append(other) }
            }
        }
        guard removed.count == keyCount else { return false }
        for (key, index) in removed.reversed() { cells[index] = residue(key) }
        return true
    }

    private func residue(_ key: UInt64) -> UInt8 {
        UInt8(truncatingIfNeeded: key ^ key >> 32) ^ cells[cell(key, 0)] ^ cells[cell(key, 1)] ^ cells[cell(key, 2)]
    }

    private func cell(_ key: UInt64, _ third: Int) -> Int {
        let (length, rotated) = (cells.count / 3, key << (21 * third) | key >> (64 - 21 * third))
        return third * length + Int(rotated.multipliedFullWidth(by: UInt64(length)).high)
    }

    /// A bijection, so distinct hashes stay distinct.
    private func mixed(_ hash: Int) -> UInt64 {
        var key = UInt64(truncatingIfNeeded: hash) &+ seed
        for _ in 0..<2 { key = (key ^ key >> 32) &* 0xD6E8_FEB8_6659_FD93 }
        return key ^ key >> 32
    }
}
