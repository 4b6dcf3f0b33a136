// Two encodings that store fewer elements than a row group's lists have. Tags and resource attributes repeat as a whole,
// so such lists are codes into the distinct ones. An entry with a field for each type of value has mostly NULLs, so such
// a field stores only its values.
internal import Columnar

/// What a node has in the place of its builder's values and children, between planning and encoding.
struct CompactElements {
    var child: ColumnBuilder
    /// Of a list: the number of each row's distinct list, and where those begin and end in `child`.
    var codes: [UInt16] = []
    var offsets: [UInt32] = []
}

extension ColumnBuilder {
    private static let sparedElementsMin: Int = 1_024

    /// Of a column without children. nil unless at least half of it is NULL.
    func valuesWithoutNulls() -> CompactElements? {
        guard children.isEmpty, nulls >= max(rows / 2, Self.sparedElementsMin) else { return nil }
        var runs: [Range<Int>] = []
        var start = 0
        for row in 0...rows where row == rows || isNull(row) {
            if start < row { runs.append(start..<row) }
            start = row + 1
        }
        return copy(of: runs).map { CompactElements(child: $0) }
    }

    /// Of a list. nil unless the distinct lists have at most half of the elements.
    func distinctLists() -> CompactElements? {
        let elements = children[0]
        guard elements.rows >= 2 * Self.sparedElementsMin, elements.hasComparableRows else { return nil }
        let ends = unsafe values.elements(UInt32.self)
        var (lists, codes, offsets): ([Range<Int>], [UInt16], [UInt32]) = ([], [], [0])
        var byHash: [UInt64: UInt16] = [:]
        for row in 0..<rows {
            let list = unsafe (row == 0 ? 0 : Int(ends[row - 1]))..<Int(ends[row])
            let hash = elements.hash(of: list, seed: UInt64(list.count))
            if let code = byHash[hash], elements.hasEqualRows(list, lists[Int(code)]) {
                codes.append(code)
                continue
            }
            let end = Int(offsets[lists.count]) + list.count
            guard let code = UInt16(exactly: lists.count), end <= elements.rows / 2 else { return nil }
            byHash[hash] = code
            codes.append(code)
            lists.append(list)
            offsets.append(UInt32(end))
        }
        return elements.copy(of: lists).map { CompactElements(child: $0, codes: codes, offsets: offsets) }
    }

    private func copy(of runs: [Range<Int>]) -> ColumnBuilder? {
        let memory = ViewMemory()
        defer { extendLifetime(memory) }
        let (source, copy) = (view(memory), try? ColumnBuilder(type: type))
        for run in runs { copy?.append(source, run) }
        return copy
    }

    /// Whether `bits(at:)` tells all values apart, here and in the children. Texts without a dictionary hardly repeat.
    private var hasComparableRows: Bool {
        switch form {
        case .list, .array: false
        case .bytes: strings.isDictionary
        default: children.allSatisfy(\.hasComparableRows)
        }
    }

    /// A value, or the code of a text; nil for NULL.
    @inline(__always)
    private func bits(at row: Int, isText: Bool) -> UInt128? {
        if isNull(row) { return nil }
        switch width {
        case 0: return isText ? unsafe UInt128(strings.codes.elements(UInt32.self)[row]) : 0
        case 1: return unsafe UInt128(values.elements(UInt8.self)[row])
        case 2: return unsafe UInt128(values.elements(UInt16.self)[row])
        case 4: return unsafe UInt128(values.elements(UInt32.self)[row])
        case 8: return unsafe UInt128(values.elements(UInt64.self)[row])
        default: return unsafe values.elements(UInt128.self)[row]
        }
    }

    private func hash(of range: Range<Int>, seed: UInt64) -> UInt64 {
        let isText = form == .bytes
        var hash = seed
        for row in range { hash = hash &* 0x1_0000_01B3 &+ (bits(at: row, isText: isText).map(hashInteger) ?? 1) }
        for child in children { hash = child.hash(of: range, seed: hash) }
        return hash
    }

    private func hasEqualRows(_ first: Range<Int>, _ second: Range<Int>) -> Bool {
        let isText = form == .bytes
        return first.count == second.count
            && zip(first, second).allSatisfy { bits(at: $0, isText: isText) == bits(at: $1, isText: isText) }
            && children.allSatisfy { $0.hasEqualRows(first, second) }
    }
}

/// For each word of a validity: the number of values before it.
func forEachRank(_ words: UnsafePointer<UInt64>, rows: Int, _ visit: (_ word: Int, _ rank: UInt32) -> Void) {
    var rank: UInt32 = 0
    for word in 0..<validityWords(rows) {
        visit(word, rank)
        rank &+= UInt32(unsafe words[word].nonzeroBitCount)
    }
}
