// As much of FlatBuffers as Arrow's messages need. Whatever refers to something is written before it, and each field of a table has eight bytes: numbers are
// little-endian, so a reader of a narrower one finds it in the first of them.

enum FlatBuffer {
    case number(Int)
    case text(String)
    /// Fields by their number; nil for one that is absent.
    case table([FlatBuffer?])
    case tables([FlatBuffer])
    /// A vector of structures of two 64-bit numbers.
    case pairs([(Int, Int)])

    /// With this as the root, padded to eight bytes.
    var bytes: [UInt8] {
        var out = [UInt8](repeating: 0, count: 4)
        write(to: &out, referredAt: 0)
        out.pad(to: 8)
        return out
    }

    private func write(to out: inout [UInt8], referredAt slot: Int) {
        switch self {
        case .number(let value): out.put(Int64(value), at: slot)
        case .text(let text):
            Self.beginVector(text.utf8.count, &out, slot)
            out += text.utf8 + [0]
        case .pairs(let pairs):
            Self.beginVector(pairs.count, &out, slot)
            for number in pairs.flatMap({ [$0.0, $0.1] }) { out.append(little: Int64(number)) }
        case .tables(let items):
            Self.beginVector(items.count, &out, slot)
            Self.write(items, slotBytes: 4, to: &out)
        case .table(let fields):
            out.pad(to: 2)
            let layout = out.count
            for number in [4 + 2 * fields.count, 8 + 8 * fields.count] + fields.indices.map({ fields[$0] == nil ? 0 : 8 + 8 * $0 }) { out.append(little: UInt16(number)) }
            out.pad(to: 8)
            out.put(UInt32(out.count - slot), at: slot)
            out.append(little: Int64(out.count - layout))
            Self.write(fields, slotBytes: 8, to: &out)
        }
    }

    private static func write(_ items: [FlatBuffer?], slotBytes: Int, to out: inout [UInt8]) {
        let first = out.count
        out += repeatElement(0, count: slotBytes * items.count)
        for (place, item) in items.enumerated() { item?.write(to: &out, referredAt: first + slotBytes * place) }
    }

    /// The count stands just before a multiple of eight, where the items begin.
    private static func beginVector(_ count: Int, _ out: inout [UInt8], _ slot: Int) {
        while out.count % 8 != 4 { out.append(0) }
        out.put(UInt32(out.count - slot), at: slot)
        out.append(little: UInt32(count))
    }
}

extension [UInt8] {
    mutating func pad(to multiple: Int) { self += repeatElement(0, count: (multiple - count % multiple) % multiple) }

    mutating func append(little value: some FixedWidthInteger) { unsafe Swift.withUnsafeBytes(of: value.littleEndian) { unsafe append(contentsOf: $0) } }

    fileprivate mutating func put(_ value: some FixedWidthInteger, at place: Int) {
        for byte in 0..<value.bitWidth / 8 { self[place + byte] = UInt8(truncatingIfNeeded: value >> (8 * byte)) }
    }
}
