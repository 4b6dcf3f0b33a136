extension Top {
    /// Drops the groups that `count` others certainly precede. Ties stay, as do NULL and NaN, since the host orders
    /// those by further keys and by where NULLs go. `isReal`: the measure's values are doubles.
    func candidates(among groups: Buffer<UInt32>, by measure: any Accumulator, isReal: Bool, _ arena: Arena)
        throws(KernelError) -> Buffer<UInt32>
    {
        guard groups.count > count else { return groups }
        let column = try ResultColumn(count: min(groups.count, KernelLimits.blockRows), arena)
        var ranking = Ranking(count: count)
        var kept = groups
        // The threshold rises during the first round, and the second applies the last one to what is left.
        for isFirst in [true, false] {
            var end = 0
            for start in stride(from: 0, to: kept.count, by: KernelLimits.blockRows) {
                let block = kept.slice(start, count: min(KernelLimits.blockRows, kept.count - start))
                measure.write(block, to: column)
                for index in block.indices {
                    if let rank = rank(column, index, isReal: isReal) {
                        guard rank >= ranking.threshold else { continue }
                        if isFirst, rank > ranking.threshold { ranking.add(rank) }
                    }
                    kept[end] = block[index]
                    end &+= 1
                }
            }
            ranking.raiseThreshold()
            kept = kept.prefix(end)
        }
        return kept
    }

    /// The greater, the earlier.
    @inline(__always)
    private func rank(_ column: ResultColumn, _ index: Int, isReal: Bool) -> Int128? {
        guard !column.nulls[index] else { return nil }
        var rank = column.values[index]
        if isReal {
            let real = Double(bitPattern: UInt64(truncatingIfNeeded: rank))
            guard !real.isNaN else { return nil }
            // Adding zero makes the two zeros tie.
            rank = Int128(sortKey(real + 0))
        }
        return isAscending ? ~rank : rank
    }
}

/// The best ranks so far. Whenever there are twice as many as needed, the worse half goes.
private struct Ranking {
    let count: Int
    private var best: [Int128] = []
    private(set) var threshold: Int128 = .min

    init(count: Int) { self.count = count }

    @inline(never)
    mutating func add(_ rank: Int128) {
        best.append(rank)
        if best.count >= 2 * count { raiseThreshold() }
    }

    mutating func raiseThreshold() {
        guard best.count >= count else { return }
        best.sort(by: >)
        best.removeLast(best.count - count)
        threshold = best[count - 1]
    }
}
