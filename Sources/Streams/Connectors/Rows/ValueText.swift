// Values as JSON and CSV write them, from bytes, without a string in between for the common types.
internal import Base
internal import Columnar
internal import PostgresInput

enum ValueText {
    /// 10 to the power of `exponent`, which is at most 38.
    static func power(_ exponent: Int) -> Int128 { powers[exponent] }

    private static let powers: [Int128] = {
        var all: [Int128] = [1]
        for _ in 0..<38 { all.append(all[all.count - 1] * 10) }
        return all
    }()

    /// A whole number; nil for other text and beyond 64 bits.
    static func integer(_ bytes: borrowing [UInt8], _ range: Range<Int>) -> Int64? {
        guard !range.isEmpty else { return nil }
        var at = range.lowerBound
        let isNegative = bytes[at] == 45
        if isNegative || bytes[at] == 43 { at += 1 }
        guard at < range.upperBound else { return nil }
        var value: Int64 = 0
        while at < range.upperBound {
            let digit = bytes[at] &- 48
            guard digit < 10 else { return nil }
            let (product, first) = value.multipliedReportingOverflow(by: 10)
            let (sum, second) = product.subtractingReportingOverflow(Int64(digit))
            if first || second { return nil }
            value = sum
            at += 1
        }
        if isNegative { return value }
        return value == .min ? nil : -value
    }

    /// Digits and scale of a plain or scientific number; nil for other text and more than 38 digits.
    static func decimal(_ bytes: borrowing [UInt8], _ range: Range<Int>) -> (digits: Int128, scale: Int)? {
        var at = range.lowerBound
        let isNegative = at < range.upperBound && bytes[at] == 45
        if at < range.upperBound, isNegative || bytes[at] == 43 { at += 1 }
        var digits: Int128 = 0
        var scale = 0
        var seen = 0
        var point = false
        while at < range.upperBound {
            let byte = bytes[at]
            if byte == 46, !point {
                point = true
            } else if byte &- 48 < 10 {
                if digits > power(37) { return nil }
                digits = digits * 10 + Int128(byte - 48)
                seen += 1
                if point { scale += 1 }
            } else {
                break
            }
            at += 1
        }
        guard seen > 0 else { return nil }
        if at < range.upperBound {
            guard bytes[at] | 32 == 101, let exponent = integer(bytes, at + 1..<range.upperBound), exponent.magnitude <= 76 else { return nil }
            scale -= Int(exponent)
        }
        while scale < 0 {
            if digits.magnitude > power(37).magnitude { return nil }
            digits *= 10
            scale += 1
        }
        return (isNegative ? -digits : digits, scale)
    }

    /// A number beyond the type is no infinity.
    static func double(_ bytes: borrowing [UInt8], _ range: Range<Int>) throws(Misfit) -> Double {
        if let number = shortDecimal(bytes, range) { return number }
        guard let number = Double(String(decoding: bytes[range], as: UTF8.self)) else { throw .type }
        if number.isInfinite, bytes[range].contains(where: { $0 &- 48 < 10 }) { throw .range }
        return number
    }

    /// [-]digits[.digits] of up to 15 characters. Digits and divisor are exact doubles, so the quotient is rounded
    /// correctly.
    private static func shortDecimal(_ bytes: borrowing [UInt8], _ range: Range<Int>) -> Double? {
        guard (1...15).contains(range.count), bytes[range.upperBound - 1] &- 48 < 10 else { return nil }
        let isNegative = bytes[range.lowerBound] == UInt8(ascii: "-")
        var (digits, divisor) = (0, 0)
        for index in range.dropFirst(isNegative ? 1 : 0) {
            if bytes[index] &- 48 < 10 {
                (digits, divisor) = (digits * 10 + Int(bytes[index] - 48), divisor * 10)
            } else if bytes[index] == UInt8(ascii: "."), divisor == 0 {
                divisor = 1
            } else {
                return nil
            }
        }
        let magnitude = Double(digits) / Double(max(divisor, 1))
        return isNegative ? -magnitude : magnitude
    }

    static func boolean(_ bytes: borrowing [UInt8], _ range: Range<Int>) -> Bool? {
        guard range.count <= 5 else { return nil }
        switch String(decoding: bytes[range], as: UTF8.self).lowercased() {
        case "true", "t", "1", "yes", "on": return true
        case "false", "f", "0", "no", "off": return false
        default: return nil
        }
    }
}

extension BatchBuilder {
    /// The text `bytes[range]` as the column's type reads it.
    func set(_ index: Int, text bytes: [UInt8], _ range: Range<Int>) throws(Misfit) {
        let column = columns[index]
        switch column.type {
        case .varchar where column.isNumeric:
            let text = String(decoding: bytes[range], as: UTF8.self)
            guard case .string(let canonical)? = try? ValueInput(zone: .utc).value(text, .numeric) else { throw .type }
            column.store(Array(canonical.utf8), 0..<canonical.utf8.count, count)
        case .varchar:
            guard !column.isJSON || JSONLineReader.isValue(bytes, range) else { throw .type }
            column.store(bytes, range, count)
        case .boolean:
            guard let flag = ValueText.boolean(bytes, range) else { throw .type }
            column.store(flag ? 1 as UInt8 : 0, count)
        case .double, .real: try set(index, try ValueText.double(bytes, range))
        case .date:
            var reader = TimeReader(bytes, range)
            column.store(try reader.date(), count)
        case .time:
            var reader = TimeReader(bytes, range)
            column.store(try reader.time(), count)
        case .timestamp, .timestampTZ:
            var reader = TimeReader(bytes, range)
            column.store(try reader.timestamp(in: zone != nil && column.type == .timestampTZ ? zone : nil), count)
        case .uuid, .blob, .interval:
            guard let value = try? ValueInput(zone: .utc).value(String(decoding: bytes[range], as: UTF8.self), column.type) else { throw .type }
            try set(index, value)
        case .decimal(let width, let scale):
            guard let (digits, from) = ValueText.decimal(bytes, range) else { throw .type }
            try setScaled(index, digits, from, width, scale)
        default:
            if let number = ValueText.integer(bytes, range) { return try set(index, number) }
            guard let (digits, from) = ValueText.decimal(bytes, range) else { throw .type }
            guard from <= 38, digits % ValueText.power(from) == 0 else { throw .range }
            try set(index, digits / ValueText.power(from))
        }
    }

    /// Digits of any scale: what is far below the column's scale rounds to nothing.
    private func setScaled(_ index: Int, _ digits: Int128, _ from: Int, _ width: UInt8, _ scale: UInt8) throws(Misfit) {
        var digits = digits
        var from = from
        while from > Int(scale) + 38 {
            digits /= 10
            from -= 1
        }
        try setDigits(index, digits, from: UInt8(from), width: width, scale: scale)
    }
}
