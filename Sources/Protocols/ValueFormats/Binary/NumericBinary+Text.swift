// Numerics of any size, which are texts here, in PostgreSQL's binary form (see NumericBinary), and back.
internal import Base
internal import PostgresInput
internal import Reactor

extension NumericBinary {
    private static let negative: UInt16 = 0x4000
    private static let specials: [(name: String, sign: UInt16)] = [("NaN", 0xC000), ("Infinity", 0xD000), ("-Infinity", 0xF000)]

    static func append(text: Span<UInt8>, to out: ByteBuffer) {
        var plain: [UInt8] = []
        plain.reserveCapacity(text.count)
        for index in text.indices { plain.append(text[index]) }
        var digits: [UInt8] = []
        var point: Int?
        for byte in plain {
            if byte == UInt8(ascii: ".") { point = digits.count } else if (48...57).contains(byte) { digits.append(byte - 48) }
        }
        guard !digits.isEmpty else {
            let name = String(decoding: plain, as: UTF8.self)
            // PostgreSQL sends a bit of an infinity's sign as its scale.
            return put(groups: [], weight: 0, sign: specials.first { $0.name == name }?.sign ?? 0xC000, scale: name == "NaN" ? 0 : 32, to: out)
        }
        let whole = point ?? digits.count
        let scale = digits.count - whole
        // Groups lie around the point: both sides are filled up.
        digits = [UInt8](repeating: 0, count: (4 - whole % 4) % 4) + digits + [UInt8](repeating: 0, count: (4 - scale % 4) % 4)
        var groups = stride(from: 0, to: digits.count, by: 4).map { at in
            digits[at..<at + 4].reduce(UInt16(0)) { $0 * 10 + UInt16($1) }
        }
        var weight = (whole + 3) / 4 - 1
        let zeros = groups.prefix { $0 == 0 }.count
        groups.removeFirst(zeros)
        weight -= zeros
        while groups.last == 0 { groups.removeLast() }
        let isNegative = plain.first == UInt8(ascii: "-")
        put(groups: groups, weight: groups.isEmpty ? 0 : weight, sign: isNegative ? negative : 0, scale: scale, to: out)
    }

    private static func put(groups: [UInt16], weight: Int, sign: UInt16, scale: Int, to out: ByteBuffer) {
        out.append(integer: Int16(truncatingIfNeeded: groups.count))
        out.append(integer: Int16(truncatingIfNeeded: weight))
        out.append(integer: Int16(bitPattern: sign))
        out.append(integer: Int16(truncatingIfNeeded: scale))
        for group in groups { out.append(integer: Int16(truncatingIfNeeded: group)) }
    }

    /// What a client sends, as a text. Digits beyond the scale that is shown are cut, as PostgreSQL cuts them.
    static func text(_ bytes: [UInt8]) throws(LeibrixError) -> String {
        func short(_ index: Int) -> Int { Int(Int16(bitPattern: UInt16(bytes[2 * index]) << 8 | UInt16(bytes[2 * index + 1]))) }
        guard bytes.count >= 8, bytes.count == 8 + 2 * (short(0) & 0xFFFF) else { throw .invalidBinary("numeric", "the length does not fit") }
        let (count, weight, sign, scale) = (short(0) & 0xFFFF, short(1), UInt16(truncatingIfNeeded: short(2)), short(3))
        if let special = specials.first(where: { $0.sign == sign }) { return special.name }
        guard sign == 0 || sign == negative else { throw .invalidBinary("numeric", "the sign is unknown") }
        guard (0...16_383).contains(scale) else { throw .invalidBinary("numeric", "the scale is out of range") }
        var whole: [UInt8] = []
        var fraction = [UInt8](repeating: 48, count: weight < -1 ? min(4 * (-1 - weight), scale) : 0)
        for index in 0..<count {
            let group = short(4 + index)
            guard (0..<10_000).contains(group) else { throw .invalidBinary("numeric", "a digit is out of range") }
            let digits = [group / 1_000, group / 100 % 10, group / 10 % 10, group % 10].map { UInt8(48 + $0) }
            if index <= weight { whole += digits } else { fraction += digits }
        }
        if weight >= count { whole += [UInt8](repeating: 48, count: 4 * (weight + 1 - count)) }
        fraction = Array(fraction.prefix(scale)) + [UInt8](repeating: 48, count: max(scale - fraction.count, 0))
        let text = (sign == negative ? "-" : "") + "0" + String(decoding: whole, as: UTF8.self) + (scale > 0 ? "." + String(decoding: fraction, as: UTF8.self) : "")
        return try NumericInput.text(text)
    }
}
