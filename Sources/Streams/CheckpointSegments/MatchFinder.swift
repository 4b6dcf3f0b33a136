// Finds the bytes of a new string in an old one. Most state changes in place, so the last match is continued first.
// Where that does not go far, records were inserted or removed, and a hash table of the old string's blocks says where
// the following ones are. Every match is compared byte by byte: a poor guess costs space, never correctness.

@safe
struct MatchFinder {
    struct Match {
        /// In the new string.
        var start: Int
        var count: Int
        /// The offset in the old string less `start`.
        var shift: Int

        var end: Int { start + count }
    }

    /// A shorter copy is no smaller than its bytes.
    private static let matchMin = 8
    /// A match of this length is taken without looking for a better one.
    private static let goodMatch = 128
    private static let blockBytes = 32
    /// Positions tried at once. Two blocks, so that one is whole at any alignment.
    private static let window = 64

    private let old: UnsafeRawBufferPointer
    private let new: UnsafeRawBufferPointer
    /// By hash: a block's number plus one. Built when first needed.
    private var blocks: [UInt32] = []
    private var hashShift: UInt64 = 0
    /// Positions before this one have been looked up.
    private var searched = 0

    init(old: UnsafeRawBufferPointer, new: UnsafeRawBufferPointer) {
        unsafe self.old = unsafe old
        unsafe self.new = unsafe new
    }

    /// The next match at or after `first`. `shift` is that of the match before.
    mutating func next(from first: Int, shift: Int, skippingAtMost skipMax: Int) -> Match? {
        let count = unsafe new.count
        var start = first
        while start < count, start - first <= skipMax {
            let positions = start..<min(start + Self.window, count)
            var best = firstMatch(in: positions, shift: shift)
            if best?.count ?? 0 < Self.goodMatch, start >= searched {
                searched = positions.upperBound
                if shift != 0 { best = better(best, firstMatch(in: positions, shift: 0)) }
                best = better(best, movedMatch(in: positions))
            }
            if var match = best {
                while match.start > first, length(at: match.start - 1, match.shift, atMost: 1) == 1 {
                    (match.start, match.count) = (match.start - 1, match.count + 1)
                }
                return match
            }
            start = positions.upperBound
        }
        return nil
    }

    /// Another shift must be clearly better: runs of equal values match in many places.
    private func better(_ known: Match?, _ other: Match?) -> Match? {
        guard let known, let other else { return known ?? other }
        return other.end > known.end + Self.window ? other : known
    }

    private func firstMatch(in positions: Range<Int>, shift: Int) -> Match? {
        for position in positions {
            let count = length(at: position, shift)
            if count >= Self.matchMin { return Match(start: position, count: count, shift: shift) }
        }
        return nil
    }

    private mutating func movedMatch(in positions: Range<Int>) -> Match? {
        if blocks.isEmpty { indexBlocks() }
        var best: Match?
        for position in positions where unsafe position + Self.blockBytes <= new.count {
            let block = unsafe Int(blocks[slot(new, position)]) - 1
            if block < 0 { continue }
            let shift = block * Self.blockBytes - position
            let count = length(at: position, shift)
            guard count >= Self.blockBytes, position + count > best?.end ?? 0 else { continue }
            best = Match(start: position, count: count, shift: shift)
            if count >= 2 * Self.goodMatch { break }
        }
        return best
    }

    /// Of equal blocks, the one that begins the longest run is kept.
    private mutating func indexBlocks() {
        let count = unsafe min(old.count / Self.blockBytes, Int(UInt32.max) - 1)
        let bits = Int.bitWidth - max(count, 8).leadingZeroBitCount + 1
        hashShift = UInt64(64 - bits)
        blocks = [UInt32](repeating: 0, count: 1 << bits)
        var runs = [UInt8](repeating: 0, count: 1 << bits)
        var block = 0
        while block < count {
            let place = unsafe slot(old, block * Self.blockBytes)
            var end = block + 1
            while end < count, unsafe slot(old, end * Self.blockBytes) == place { end += 1 }
            let run = UInt8(clamping: end - block)
            if run > runs[place] { (blocks[place], runs[place]) = (UInt32(block + 1), run) }
            block = end
        }
    }

    @inline(__always)
    private func slot(_ bytes: UnsafeRawBufferPointer, _ offset: Int) -> Int {
        var hash: UInt64 = 0
        for word in 0..<Self.blockBytes / 8 {
            let value = unsafe bytes.loadUnaligned(fromByteOffset: offset + word * 8, as: UInt64.self)
            hash = (hash ^ hash &>> 32 ^ value) &* 0x9E37_79B9_7F4A_7C15
        }
        return Int(truncatingIfNeeded: hash &>> hashShift)
    }

    /// How many bytes from `position` on equal those of the old string.
    @inline(__always)
    private func length(at position: Int, _ shift: Int, atMost bytesMax: Int = .max) -> Int {
        let source = position + shift
        guard source >= 0 else { return 0 }
        let limit = unsafe min(new.count - position, old.count - source, bytesMax)
        var count = 0
        while count + 8 <= limit {
            let ours = unsafe new.loadUnaligned(fromByteOffset: position + count, as: UInt64.self)
            let theirs = unsafe old.loadUnaligned(fromByteOffset: source + count, as: UInt64.self)
            if ours != theirs { return count + (ours ^ theirs).littleEndian.trailingZeroBitCount / 8 }
            count += 8
        }
        while count < limit, unsafe new[position + count] == old[source + count] { count += 1 }
        return count
    }
}
