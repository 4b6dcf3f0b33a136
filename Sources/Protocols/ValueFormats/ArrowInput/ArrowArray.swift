// Values leave as PostgreSQL's text, so that they pass the same checks and casts as those of any other client.
package import Base
internal import Columnar

/// A column of a client's record batch. Offsets and indexes are checked as values are read.
package struct ArrowArray {
    private static let hexDigits = Array("0123456789abcdef".utf8)

    let field: ArrowField
    let count: Int
    var validity: ArraySlice<UInt8>?
    /// Values, offsets, views or indexes.
    var values: ArraySlice<UInt8> = []
    var data: [ArraySlice<UInt8>] = []
    /// A list's items, or a dictionary and its deltas.
    var children: [ArrowArray] = []

    /// nil is NULL.
    package func text(_ row: Int) throws(LeibrixError) -> [UInt8]? {
        guard row >= 0, row < count else { throw .malformedArrow("an index is out of range") }
        if let validity, try !Self.bit(validity, row) { return nil }
        switch field.layout {
        case .null: return nil
        case .boolean: return [UInt8(ascii: try Self.bit(values, row) ? "t" : "f")]
        case .fixed(let scalar, let bytes): return try text(scalar, bytes, try integer(row, bytes))
        case .fixedBytes(let size): return text(bytes: try values.part(at: row * size, count: size))
        case .bytes(let offsetBytes):
            let range = try range(row, offsetBytes)
            return text(bytes: try data[0].part(at: range.lowerBound, count: range.count))
        case .view:
            let (length, _, buffer, offset) = try values.little((UInt32, UInt32, UInt32, UInt32).self, at: row * 16)
            if length <= 12 { return text(bytes: try values.part(at: row * 16 + 4, count: Int(length))) }
            guard buffer < data.count else { throw .malformedArrow("a view has no buffer") }
            return text(bytes: try data[Int(buffer)].part(at: Int(offset), count: Int(length)))
        case .list(_, let offsetBytes): return try children[0].list(try range(row, offsetBytes))
        case .fixedList(_, let size): return try children[0].list(row * size..<row * size + max(0, size))
        case .dictionary(_, _, let indexBytes):
            var index = Int(clamping: Self.unsigned(try integer(row, indexBytes), indexBytes))
            for part in children {
                if index < part.count { return try part.text(index) }
                index -= part.count
            }
            throw .malformedArrow("an index is not in its dictionary")
        }
    }

    /// The same, but a timestamp of nanoseconds has all nine digits. `text` cuts it to microseconds.
    package func textWithNanoseconds(_ row: Int) throws(LeibrixError) -> [UInt8]? {
        guard let cut = try text(row) else { return nil }
        guard case .fixed(.timestamp(unit: 3), _) = field.layout, field.type == .timestamp else { return cut }
        let nanos: Int128 = try integer(row, 8).flooredDivision(by: 1_000_000_000).remainder
        let seconds: [UInt8] = Array(cut.prefix { $0 != UInt8(ascii: ".") })
        return seconds + Array(".\(String(nanos + 1_000_000_000).dropFirst())".utf8)
    }

    private static func bit(_ bits: ArraySlice<UInt8>, _ row: Int) throws(LeibrixError) -> Bool {
        try bits.little(UInt8.self, at: row / 8) >> (row % 8) & 1 == 1
    }

    private static func unsigned(_ value: Int128, _ bytes: Int) -> UInt64 {
        UInt64(truncatingIfNeeded: value) & (UInt64.max >> (64 - 8 * bytes))
    }

    private func integer(_ row: Int, _ bytes: Int) throws(LeibrixError) -> Int128 {
        switch bytes {
        case 1: Int128(try values.little(Int8.self, at: row))
        case 2: Int128(try values.little(Int16.self, at: row * 2))
        case 4: Int128(try values.little(Int32.self, at: row * 4))
        case 8: Int128(try values.little(Int64.self, at: row * 8))
        default: try values.little(Int128.self, at: row * 16)
        }
    }

    private func range(_ row: Int, _ offsetBytes: Int) throws(LeibrixError) -> Range<Int> {
        let (start, end) = try (Int(integer(row, offsetBytes)), Int(integer(row + 1, offsetBytes)))
        guard start >= 0, start <= end else { throw .malformedArrow("offsets decrease") }
        return start..<end
    }

    private func text(bytes: ArraySlice<UInt8>) -> [UInt8] {
        guard case .blob = field.type else { return Array(bytes) }
        var out = [UInt8](ascii: "\\x")
        for byte in bytes {
            out.append(Self.hexDigits[Int(byte >> 4)])
            out.append(Self.hexDigits[Int(byte & 15)])
        }
        return out
    }

    private func list(_ rows: Range<Int>) throws(LeibrixError) -> [UInt8] {
        let (quote, backslash) = (UInt8(ascii: "\""), UInt8(ascii: "\\"))
        var out = [UInt8(ascii: "{")]
        for row in rows {
            if row > rows.lowerBound { out.append(UInt8(ascii: ",")) }
            switch (try text(row), field.type) {
            case (nil, _): out += "NULL".utf8
            case (let item?, .list): out += item
            case (let item?, _):
                out.append(quote)
                for byte in item {
                    if byte == quote || byte == backslash { out.append(backslash) }
                    out.append(byte)
                }
                out.append(quote)
            }
            guard out.count <= FormatLimits.arrowListBytesMax else {
                throw LeibrixError(
                    .limitExceeded, "a list's text is over \(FormatLimits.arrowListBytesMax) bytes", hint: "Split it.")
            }
        }
        return out + [UInt8(ascii: "}")]
    }

    private func text(_ scalar: ArrowField.Scalar, _ bytes: Int, _ value: Int128) throws(LeibrixError) -> [UInt8] {
        func micros(_ unit: Int, in valid: ClosedRange<Int128> = -(1 << 62)...1 << 62) throws(LeibrixError) -> Int64 {
            let micros =
                unit == 3 ? value.flooredDivision(by: 1_000).quotient : value * Int128(Digits.power(6 - 3 * unit))
            guard valid.contains(micros) else {
                throw LeibrixError(.outOfRange, "a value of \"\(field.name)\" is out of range", hint: "Check its unit.")
            }
            return Int64(micros)
        }
        let (low, high) = (Int32(truncatingIfNeeded: value), Int32(truncatingIfNeeded: value >> 32))
        switch scalar {
        case .signed: return unsafe Self.written { unsafe Digits.signed(Int64(value), to: $0) }
        case .unsigned: return unsafe Self.written { unsafe Digits.unsigned(Self.unsigned(value, bytes), to: $0) }
        case .float where bytes == 8:
            return unsafe Self.written { unsafe FloatText.double(Double(bitPattern: Self.unsigned(value, 8)), to: $0) }
        case .float:
            let real =
                bytes == 4
                ? Float(bitPattern: UInt32(bitPattern: low))
                : Float(Float16(bitPattern: UInt16(truncatingIfNeeded: low)))
            return unsafe Self.written { unsafe FloatText.real(real, to: $0) }
        case .decimal(let scale):
            return unsafe Self.written { unsafe DecimalPoint(scale: UInt8(scale)).text(wide: value, to: $0) }
        case .date:
            let days = bytes == 4 ? low : Int32(TemporalText.split(try micros(1)).days)
            return unsafe Self.written { unsafe TemporalText.date(days, to: $0) }
        case .time(let unit):
            let micros = try micros(unit, in: 0...86_400_000_000)
            return unsafe Self.written { unsafe TemporalText.time(micros, to: $0) }
        case .timestamp(let unit):
            let (micros, offset) = (try micros(unit), field.type == .timestampTZ ? Int32(0) : nil)
            return unsafe Self.written { unsafe TemporalText.timestamp(micros, offset: offset, to: $0) }
        case .duration(let unit): return Array("\(try micros(unit)) microseconds".utf8)
        case .interval where bytes == 4: return Array("\(low) months".utf8)
        case .interval where bytes == 8: return Array("\(low) days \(high) milliseconds".utf8)
        case .interval: return Array("\(low) months \(high) days \((value >> 64) / 1_000) microseconds".utf8)
        }
    }

    private static func written(_ write: (Bytes) -> Int) -> [UInt8] {
        unsafe [UInt8](unsafeUninitializedCapacity: 96) { buffer, count in count = unsafe write(buffer.baseAddress!) }
    }
}
