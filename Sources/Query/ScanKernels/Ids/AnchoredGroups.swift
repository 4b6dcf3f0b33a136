// Dense numbers for combinations of keys of which one, the anchor, mostly determines the others, as a visit does its
// visitor. An array by the anchor's id has the first group of each. Its next few are chained to that, and only those
// beyond are hashed.

struct AnchoredGroups {
    /// By group: the anchor's id, and the other keys' ids as the digits of one number.
    let anchors: Buffer<UInt32>
    let others: Buffer<UInt32>

    /// Both have one element for each row. Each of `rowAnchors` is replaced by its row's group.
    init(rowAnchors: Buffer<UInt32>, rowOthers: Buffer<UInt32>, anchorCount: Int, _ part: Part) throws(KernelError) {
        let (arena, worker) = (part.arena, part.team.workers[0])
        // A group's number plus one: by the anchor's id, and by the id of a hashed pair.
        let first = try arena.allocate(UInt32.self, count: anchorCount, zeroed: true)
        // By group: the next one of its anchor, plus one.
        let next = try arena.allocate(UInt32.self, count: rowAnchors.count)
        let further = try arena.allocate(UInt32.self, count: rowAnchors.count, zeroed: true)
        // The groups are never more than the rows read so far, so their other keys can take those rows' place.
        let (anchors, others) = (try arena.allocate(UInt32.self, count: rowAnchors.count), rowOthers)
        let (hashed, pairs, places) = (Interner<Int64>(), worker.values.integers, worker.groups)
        var count: UInt32 = 0
        for start in stride(from: 0, to: rowAnchors.count, by: KernelLimits.blockRows) {
            try worker.enter(part.pieces[0].scan)
            var missed = 0
            for row in start..<min(start + KernelLimits.blockRows, rowAnchors.count) {
                let (anchor, other) = (rowAnchors[row], rowOthers[row])
                var (link, previous, length) = (first[id: anchor], UInt32(0), 0)
                while link != 0, others[id: link &- 1] != other {
                    (previous, link, length) = (link, next[id: link &- 1], length &+ 1)
                }
                if link == 0, length < KernelLimits.chainedGroupsMax {
                    (anchors[id: count], others[id: count], next[id: count]) = (anchor, other, 0)
                    count &+= 1
                    link = count
                    if previous == 0 { first[id: anchor] = link } else { next[id: previous &- 1] = link }
                } else if link == 0 {
                    pairs[missed] = Int64(anchor) << 32 | Int64(other)
                    places[missed] = UInt32(truncatingIfNeeded: row)
                    missed &+= 1
                }
                rowAnchors[row] = link &- 1
            }
            guard missed > 0 else { continue }
            let (ids, bytes) = (worker.ids.prefix(missed), hashed.bytes)
            hashed.intern(pairs.prefix(missed), hashes: worker.hashes, into: ids)
            try arena.charge(hashed.bytes - bytes)
            for index in ids.indices {
                if further[id: ids[index]] == 0 {
                    anchors[id: count] = UInt32(truncatingIfNeeded: pairs[index] >> 32)
                    others[id: count] = UInt32(truncatingIfNeeded: pairs[index])
                    count &+= 1
                    further[id: ids[index]] = count
                }
                rowAnchors[id: places[index]] = further[id: ids[index]] &- 1
            }
        }
        (self.anchors, self.others) = (anchors.prefix(Int(count)), others.prefix(Int(count)))
    }

    /// The key to take as the anchor. It must have so many values that it may well determine the others, and so few
    /// that its array costs less than hashing the rows.
    static func anchor(among counts: [Int], rows: Int) -> Int? {
        guard let anchor = counts.indices.max(by: { counts[$0] < counts[$1] }),
            counts[anchor] * KernelLimits.anchorRatio >= rows, counts[anchor] <= rows * KernelLimits.anchorRatio
        else { return nil }
        let others = counts.indices.reduce(1.0) { $1 == anchor ? $0 : $0 * Double(counts[$1]) }
        return others <= Double(UInt32.max) ? anchor : nil
    }
}
