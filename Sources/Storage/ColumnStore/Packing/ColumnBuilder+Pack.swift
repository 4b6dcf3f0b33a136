// Replaces a planned column's encoding by a packed one, where that saves enough to pay for decoding. Columns of one or two
// bytes a row, on which dashboards filter and group, are never packed.
internal import Columnar

extension ColumnBuilder {
    /// `node` is the last that `cursor` has placed.
    func pack(_ node: inout ColumnNode, _ cursor: inout BufferCursor) {
        guard let data = node.data, [.plain, .frame, .strings].contains(node.encoding), type.isPackable else { return }
        let before = data.length + (node.heap?.length ?? 0)
        let saving = form == .bytes ? before * 2 / 5 : max(before / 4, rows * 3 / 2)
        let bytesMax = before - max(saving, ColumnStoreLimits.packingSavingMin)
        guard bytesMax > rows else { return }
        let found = form == .bytes ? packTexts(node, bytesMax: bytesMax) : packValues(node, bytesMax: bytesMax)
        guard let found, found.bytes <= bytesMax else { return }
        cursor = BufferCursor(offset: data.offset)
        (node.encoding, node.packing, node.width, node.base) = (.frame, found.packing, 0, Int64(before - found.bytes))
        (node.data, node.heap, packed) = (cursor.place(found.bytes), nil, found)
    }

    private func packTexts(_ node: ColumnNode, bytesMax: Int) -> PackedData? {
        // Shorter strings need no memory beside DuckDB's vectors, and compare as two words.
        guard strings.heapBytes > (rows - nulls) * Int(shortStringMax) else { return nil }
        let texts = unsafe StagedTexts(
            offsets: strings.offsets.elements(UInt32.self), heap: strings.heap.elements(UInt8.self), rows: rows,
            nulls: nulls, longest: Int(node.statistics.lengthMax ?? 0))
        // The field of a NULL struct may have kept its text, which would pass for that of an empty row.
        let areNullsEmpty = nulls == 0 || (0..<rows).allSatisfy { !isNull($0) || texts.range($0).isEmpty }
        if areNullsEmpty, let hex = texts.packHex(), hex.bytes <= bytesMax { return hex }
        return texts.packSymbols(bytesMax: bytesMax - rows)
    }

    private func packValues(_ node: ColumnNode, bytesMax: Int) -> PackedData? {
        let integers = AlignedBuffer(capacity: width <= 8 ? rows * 8 : 0)
        defer { extendLifetime(integers) }
        let (blocks, exponent) = unsafe planBlocks(integers.elements(Int64.self))
        // Integers of four bytes keep their order, which filters on ranges use.
        let dictionary =
            node.width >= 8 || form == .real
            ? ValueDictionaryPlan(rows: rows, valueWidth: width, distinct: Int(node.statistics.distinct)) : nil
        if let dictionary, dictionary.bytes <= min(bytesMax, (blocks?.bytes ?? .max) - rows / 2),
            let packed = unsafe dictionary.pack(values.base)
        {
            return packed
        }
        guard let blocks, blocks.bytes <= bytesMax else { return nil }
        return blocks.pack(valueWidth: width, exponent: exponent)
    }

    /// Writes the integers that the plan is of.
    private func planBlocks(_ integers: UnsafeMutablePointer<Int64>) -> (BlockPlan?, exponent: Int?) {
        var exponent: Int?
        let rows = rows
        switch form {
        case .integer(.int32):
            let source = unsafe values.elements(Int32.self)
            for row in 0..<rows { unsafe integers[row] = Int64(source[row]) }
        case .integer(.uint32):
            let source = unsafe values.elements(UInt32.self)
            for row in 0..<rows { unsafe integers[row] = Int64(source[row]) }
        case .integer(.int64), .integer(.uint64): unsafe integers.update(from: values.elements(Int64.self), count: rows)
        case .double:
            exponent = unsafe decimalExponent(of: values.elements(Double.self), rows: rows, digits: integers)
            if exponent == nil { return (nil, nil) }
        default: return (nil, nil)
        }
        // A NULL's slot repeats the first value, which would widen every later block of a sorted column.
        if nulls > 0 { for row in 1..<rows where isNull(row) { unsafe integers[row] = integers[row - 1] } }
        return (unsafe BlockPlan(integers, rows: rows), exponent)
    }
}

extension DataType {
    /// False where not all bits are a value, which the verifier would have to check.
    var isPackable: Bool {
        switch base {
        case .bit, .enumeration, .time, .timeNS, .timeTZ: false
        default: physicalForm.map { $0 == .bytes || $0.width >= 4 } ?? false
        }
    }
}

extension Packing {
    func suits(_ form: PhysicalForm) -> Bool {
        switch (self, form) {
        case (.values, .integer(let kind)): kind.width >= 8
        case (.blocks, .integer(let kind)): kind.width == 4 || kind.width == 8
        case (.values, .real), (.values, .double), (.values, .interval), (.decimals, .double): true
        case (.hex, .bytes), (.symbols, .bytes): true
        default: false
        }
    }
}
