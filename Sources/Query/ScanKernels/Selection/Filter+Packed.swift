// Conditions on packed chunks with vector instructions: on a dictionary's codes, or on integers decoded a block at a time.
internal import CScanKernels

extension Filter {
    /// Clears the bits of the values that fail, whether or not they are NULL. False if it has no way for this test.
    func applyPacked(to bits: Bitmap, _ chunk: Chunk, rows: Int, _ worker: Worker) -> Bool {
        if let dictionary = chunk.packedDictionary, let ranges = codeRanges(dictionary.values, worker) {
            bits.keep(dictionary.codes, width: dictionary.width, in: ranges, isNegated: isNegated)
            return true
        }
        guard let ranges = integerRanges else { return false }
        for start in stride(from: 0, to: rows, by: KernelLimits.blockRows) {
            let block = Block(start: start, count: min(KernelLimits.blockRows, rows - start))
            let words = bits.slice(start / 64, count: wordCount(bits: block.count))
            guard words.bitCount() > 0 else { continue }
            words.keep(chunk.unpackedIntegers(block, worker), width: 8, in: ranges, isNegated: isNegated)
        }
        return true
    }

    private var integerRanges: [lbx_stored_range]? {
        switch test {
        case .range(let low, let high): low <= high ? [lbx_stored_range(low...high)] : []
        case .integers(let set) where set.keys.count <= KernelLimits.comparedValuesMax:
            set.keys.map { lbx_stored_range($0...$0) }
        default: nil
        }
    }

    private func codeRanges(_ values: Buffer<UInt8>, _ worker: Worker) -> [lbx_stored_range]? {
        func ranges<Key: InternedKey>(_ set: ValueSet<Key>) -> [lbx_stored_range]? {
            guard set.keys.count <= 8 * KernelLimits.comparedValuesMax else { return nil }
            let keys = values.viewed(as: Key.self)
            var ranges: [lbx_stored_range] = []
            for start in stride(from: 0, to: keys.count, by: KernelLimits.blockRows) {
                let passing = worker.byCode.prefix(min(KernelLimits.blockRows, keys.count - start))
                set.test(keys.slice(start, count: passing.count), into: passing)
                for index in passing.indices where passing[index] {
                    ranges.append(lbx_stored_range(low: UInt64(start + index), span: 0))
                }
            }
            return ranges
        }
        switch test {
        case .integers(let set): return ranges(set)
        case .wide(let set): return ranges(set)
        default: return nil
        }
    }
}

extension Chunk {
    /// The bytes of 64-bit integers, in the worker's memory for filters.
    func unpackedIntegers(_ block: Block, _ worker: Worker) -> Buffer<UInt8> {
        let integers = worker.tested.integers.prefix(block.count)
        unpack(block, into: integers)
        return integers.viewed()
    }
}

extension lbx_stored_range {
    /// Of 64-bit integers.
    init(_ range: ClosedRange<Int64>) {
        self.init(
            low: UInt64(bitPattern: range.lowerBound), span: UInt64(bitPattern: range.upperBound &- range.lowerBound))
    }
}
