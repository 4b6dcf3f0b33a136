/// One column of one row group, in the encoding of its segment (docs/contributing/formats/segment.md).
struct Chunk {
    enum Encoding: UInt8 {
        case plain = 0
        case frame, constant, dictionary, strings
        case allNull = 8
        /// Nested or evicted: no value can be read.
        case other
        /// Only the functions of Chunk+Packed.swift read its `data`.
        case packed
    }

    var encoding: Encoding
    /// Bytes of a stored value or code.
    var width: Int
    var base: Int64 = 0
    var data: Buffer<UInt8>
    var validity: Bitmap?
    /// Of the values that are not NULL: integers, or the sort keys of doubles.
    var bounds: ClosedRange<Int64>?
    /// Where each string of a dictionary, or each row's, begins in the heap, and where the last one ends.
    var offsets: Buffer<UInt32> = Buffer()
    var heap: Buffer<UInt8> = Buffer()
    var unpackedTexts: UnpackedTexts?

    var hasNulls: Bool { validity != nil || encoding == .allNull }
    var dictionaryCount: Int { offsets.count - 1 }

    @inline(__always)
    func text(_ index: Int) -> Text {
        let start = Int(offsets[index])
        return heap.slice(start, count: Int(offsets[index &+ 1]) &- start)
    }

    /// Maps integers of up to 64 bits, or a dictionary's codes.
    @inline(__always)
    func mapIntegers<Result>(_ block: Block, into result: Buffer<Result>, _ map: (Int64) -> Result) {
        let base = base
        switch (encoding, width) {
        case (.frame, 1), (.dictionary, 1): block.gather(data, into: result) { map(base &+ Int64($0)) }
        case (.frame, 2), (.dictionary, 2):
            block.gather(data.viewed(as: UInt16.self), into: result) { map(base &+ Int64($0)) }
        case (.frame, 4), (.dictionary, 4):
            block.gather(data.viewed(as: UInt32.self), into: result) { map(base &+ Int64($0)) }
        case (.plain, 1): block.gather(data.viewed(as: Int8.self), into: result) { map(Int64($0)) }
        case (.plain, 2): block.gather(data.viewed(as: Int16.self), into: result) { map(Int64($0)) }
        case (.plain, 4): block.gather(data.viewed(as: Int32.self), into: result) { map(Int64($0)) }
        case (.plain, _): block.gather(data.viewed(as: Int64.self), into: result, map)
        case (.packed, _): mapUnpacked(block, into: result, map)
        default: result.prefix(block.count).fill(map(encoding == .constant ? constantInteger : 0))
        }
    }

    private var constantInteger: Int64 {
        switch width {
        case 1: Int64(data.load(Int8.self, at: 0))
        case 2: Int64(data.load(Int16.self, at: 0))
        case 4: Int64(data.load(Int32.self, at: 0))
        default: data.load(Int64.self, at: 0)
        }
    }

    func decode(_ block: Block, as kind: ValueKind, into values: inout Values) {
        switch kind {
        case .integer: decodeIntegers(block, into: values.integers)
        case .wide: decodeWide(block, into: values.memory)
        case .real: decodeReals(block, into: values.reals)
        case .text: decodeTexts(block, into: values.texts)
        case .opaque: break
        }
        values.hasNulls = decodeNulls(block, into: values.nulls)
    }

    func decodeIntegers(_ block: Block, into result: Buffer<Int64>) {
        encoding == .packed ? unpack(block, into: result) : mapIntegers(block, into: result) { $0 }
    }

    private func decodeWide(_ block: Block, into result: Buffer<Int128>) {
        let base = Int128(base)
        switch (encoding, width) {
        case (.plain, _):
            // Rows that DuckDB holds are aligned to eight bytes.
            block.gather(data.viewed(as: (UInt64, Int64).self), into: result) { Int128(_low: $0.0, _high: $0.1) }
        case (.constant, _): result.prefix(block.count).fill(data.load(Int128.self, at: 0))
        case (.packed, _): unpack(block, into: result)
        case (.frame, 8): block.gather(data.viewed(as: UInt64.self), into: result) { base &+ Int128($0) }
        // The sum of the base and an offset need not fit 64 bits.
        default: mapIntegers(block, into: result) { base &+ Int128($0 &- self.base) }
        }
    }

    private func decodeReals(_ block: Block, into result: Buffer<Double>) {
        switch (encoding, width) {
        case (.plain, 4): block.gather(data.viewed(as: Float.self), into: result) { Double($0) }
        case (.plain, _): block.gather(data.viewed(as: Double.self), into: result) { $0 }
        case (.constant, 4): result.prefix(block.count).fill(Double(data.load(Float.self, at: 0)))
        case (.constant, _): result.prefix(block.count).fill(data.load(Double.self, at: 0))
        case (.packed, _): unpackReals(block, into: result)
        default: result.prefix(block.count).fill(0)
        }
    }

    private func decodeTexts(_ block: Block, into result: Buffer<Text>) {
        switch encoding {
        case .dictionary: mapIntegers(block, into: result) { text(Int(truncatingIfNeeded: $0)) }
        case .strings: for index in 0..<block.count { result[index] = text(block.row(index)) }
        case .packed: unpackTexts(block, into: result)
        default: result.prefix(block.count).fill(encoding == .constant ? text(0) : Text())
        }
    }

    /// False, with nothing written, if no row of the chunk is NULL.
    func decodeNulls(_ block: Block, into nulls: Buffer<Bool>) -> Bool {
        if encoding == .allNull {
            nulls.prefix(block.count).fill(true)
        } else if let validity {
            for index in 0..<block.count { nulls[index] = !validity.has(block.row(index)) }
        }
        return hasNulls
    }
}
