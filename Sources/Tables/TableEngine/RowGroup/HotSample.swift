internal import ColumnStore
// How many distinct values the columns of a hot group have, from a random sample of its live rows. The estimator is
// Duj1 of Haas and Stokes ("Estimating the number of classes in a finite population", 1998).
internal import Columnar
internal import Synchronization

struct HotSample {
    private static let rowsMax: Int = 1_024

    let group: Int
    /// The row versions that the group had.
    let versions: Int
    /// About how many of them were not ended.
    let liveRows: Int
    /// For each column; 0 is unknown.
    let distinct: [UInt64]

    /// Under the table's lock.
    init(of store: RowGroupStore) {
        let versions: Int = store.publishedRows
        let drawn: [Int] = Self.slots(among: versions)
        let live: [Int] = drawn.filter { unsafe store.access.pointee.deleted[$0].load(ordering: .relaxed) == 0 }
        let liveRows: Int = versions * live.count / max(drawn.count, 1)
        group = store.number
        self.versions = versions
        self.liveRows = liveRows
        distinct = store.columns.map { Self.estimate($0, slots: live, rows: liveRows) }
    }

    /// Scattered by SplitMix64: evenly spaced rows would miss the equal values that lie side by side.
    private static func slots(among versions: Int) -> [Int] {
        guard versions > rowsMax else { return Array(0..<versions) }
        var slots: Set<Int> = []
        for draw: UInt64 in 1...UInt64(rowsMax) {
            var bits: UInt64 = draw &* 0x9E37_79B9_7F4A_7C15
            bits = (bits ^ (bits >> 30)) &* 0xBF58_476D_1CE4_E5B9
            bits = (bits ^ (bits >> 27)) &* 0x94D0_49BB_1331_11EB
            slots.insert(Int((bits ^ (bits >> 31)) % UInt64(versions)))
        }
        return Array(slots)
    }

    private static func estimate(_ column: HotColumn, slots: [Int], rows: Int) -> UInt64 {
        var counts: [Int: Int] = Dictionary(minimumCapacity: slots.count)
        var values: Double = 0
        for slot: Int in slots where !column.isNull(slot) {
            guard let hash: Int = column.valueHash(slot) else { return 0 }
            counts[hash, default: 0] += 1
            values += 1
        }
        guard values > 0 else { return 0 }
        let singles = Double(counts.values.count { $0 == 1 })
        let sampledShare: Double = Double(slots.count) / Double(rows)
        return UInt64((values * Double(counts.count) / (values - singles + singles * sampledShare)).rounded())
    }
}

extension HotColumn {
    /// Nil for a nested value. Of a long text only the length and the beginning count.
    fileprivate func valueHash(_ row: Int) -> Int? {
        let textBytesMax: Int = 256
        var hasher = Hasher()
        switch form {
        case .integer, .real, .double, .interval:
            unsafe hasher.combine(bytes: UnsafeRawBufferPointer(start: values + row * width, count: width))
        case .bytes:
            let start = Int(unsafe offsets[row])
            let length: Int = Int(unsafe offsets[row + 1]) - start
            hasher.combine(length)
            unsafe hasher.combine(bytes: UnsafeRawBufferPointer(start: heap! + start, count: min(length, textBytesMax)))
        case .list, .structure, .array, .null: return nil
        }
        return hasher.finalize()
    }
}
