// DataRow messages in PostgreSQL's text format as MySQL's text or binary rows.
internal import Reactor
internal import ValueFormats

struct RowWriter {
    static let null: UInt8 = 0xFB

    let fields: [FieldType]
    let isBinary: Bool
    let rows: ByteBuffer

    /// The first column of the message at the front of `rows` whose value MySQL cannot express: NaN, an infinity, or a
    /// year outside 1 to 9999.
    var inexpressibleColumn: Int? {
        var offset: Int = 7
        for (index, field) in fields.enumerated() {
            let length = Int(rows.integer(at: offset, as: Int32.self))
            let start: Int = offset + 4
            offset = start + max(0, length)
            guard length > 0 else { continue }
            switch field {
            case .float, .double, .decimal: if !isDigit(offset - 1) { return index }
            case .date, .datetime, .timestamp: if !isDigit(offset - 1) || isDigit(start + 4) { return index }
            default: break
            }
        }
        return nil
    }

    /// Writes the payload for the message at the front of `rows`, which has no `inexpressibleColumn`.
    func append(to out: ByteBuffer) {
        // A binary row begins with a zero byte and a bitmap of its NULLs, whose first two bits are unused.
        let bitmap = out.count + 1
        if isBinary { out.append(little: 0, bytes: 1 + (fields.count + 9) / 8) }
        var offset = 7
        for (index, field) in fields.enumerated() {
            let length = Int(rows.integer(at: offset, as: Int32.self))
            let cell = offset + 4..<offset + 4 + max(0, length)
            offset = cell.upperBound
            if length >= 0 {
                append(cell, field, to: out)
                continue
            }
            let place = bitmap + (index + 2) / 8
            if isBinary {
                out.put(integer: out[place] | UInt8(1) << ((index + 2) % 8), at: place)
            } else {
                out.append(Self.null)
            }
        }
    }

    private func append(_ cell: Range<Int>, _ field: FieldType, to out: ByteBuffer) {
        switch field {
        case .tiny:
            let value: UInt8 = rows[cell.lowerBound] == UInt8(ascii: "t") ? 1 : 0
            if !isBinary { out.append(length: 1) }
            out.append(isBinary ? value : value + UInt8(ascii: "0"))
            return
        case .short, .long, .longLong:
            guard isBinary else { break }
            let value = isDigit(cell.lowerBound) ? number(cell) : 0 &- number(cell.dropFirst())
            out.append(little: value, bytes: field == .short ? 2 : field == .long ? 4 : 8)
            return
        case .float, .double, .decimal:
            guard isBinary, field != .decimal else { break }
            let text = String(decoding: rows.bytes(at: cell.lowerBound, count: cell.count), as: UTF8.self)
            let bits = field == .float ? UInt64((Float(text) ?? 0).bitPattern) : (Double(text) ?? 0).bitPattern
            out.append(little: Int(truncatingIfNeeded: bits), bytes: field == .float ? 4 : 8)
            return
        case .date, .datetime, .timestamp, .time:
            appendTemporal(cell, field, to: out)
            return
        case .blob:
            func nibble(_ offset: Int) -> UInt8 { rows[offset] & 15 + (isDigit(offset) ? 0 : 9) }
            out.append(length: cell.count / 2 - 1)
            for offset in stride(from: cell.lowerBound + 2, to: cell.upperBound, by: 2) {
                out.append(nibble(offset) << 4 | nibble(offset + 1))
            }
            return
        default: break
        }
        out.append(length: cell.count)
        out.append(cell, of: rows)
    }

    private func isDigit(_ offset: Int) -> Bool { rows[offset] &- UInt8(ascii: "0") < 10 }

    private func number(_ digits: Range<Int>) -> Int { digits.reduce(0) { $0 &* 10 &+ Int(rows[$1] & 15) } }

    /// Of `2026-01-31 10:00:00.5+01`: a fraction gets all six digits, and the offset is left out.
    private func appendTemporal(_ cell: Range<Int>, _ field: FieldType, to out: ByteBuffer) {
        let whole = cell.prefix(field == .time ? 8 : 19)
        let hasFraction = whole != cell && rows[whole.upperBound] == UInt8(ascii: ".")
        let fraction = cell.dropFirst(whole.count + 1).prefix(hasFraction ? 6 : 0).prefix(while: isDigit)
        guard isBinary else {
            out.append(length: whole.count + (hasFraction ? 7 : 0))
            out.append(hasFraction ? whole.lowerBound..<fraction.upperBound : whole, of: rows)
            if hasFraction { out.append(String(repeating: "0", count: 6 - fraction.count)) }
            return
        }
        out.append(length: (field == .date ? 4 : field == .time ? 8 : 7) + (hasFraction ? 4 : 0))
        // A time begins with its sign and its days.
        if field == .time {
            out.append(little: 0, bytes: 5)
        } else {
            out.append(little: number(whole.prefix(4)), bytes: 2)
        }
        for offset in stride(from: whole.lowerBound + (field == .time ? 0 : 5), to: whole.upperBound, by: 3) {
            out.append(little: number(offset..<offset + 2), bytes: 1)
        }
        if hasFraction {
            out.append(little: (fraction.count..<6).reduce(number(fraction)) { micros, _ in micros * 10 }, bytes: 4)
        }
    }
}
