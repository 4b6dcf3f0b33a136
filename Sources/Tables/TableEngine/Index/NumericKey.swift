// Keys of `DataType.numeric`: bytes whose order is the numbers', the same for 1.0 and 1.00.
//
//   1 -Infinity, 2 a number below zero, 3 zero, 4 a number above zero, 5 Infinity, 6 NaN
//   of a number: the place of its first digit in three bytes, then its digits, two a byte, plus 1, without zeros at the end; then 0
//   below zero all behind the first byte is complemented

enum NumericKey {
    static func bytes(_ text: UnsafeRawBufferPointer) -> [UInt8] {
        let isNegative = unsafe text.first == UInt8(ascii: "-")
        let start = isNegative ? 1 : 0
        guard start < text.count else { return [3] }
        switch unsafe text[start] {
        case UInt8(ascii: "N"): return [6]
        case UInt8(ascii: "I"): return [isNegative ? 1 : 5]
        default: break
        }
        var digits: [UInt8] = []
        var place = 0
        var isFraction = false
        for index in start..<text.count {
            let byte = unsafe text[index]
            if byte == UInt8(ascii: ".") {
                isFraction = true
                continue
            }
            if digits.isEmpty, byte == 48 {
                if isFraction { place -= 1 }
                continue
            }
            if digits.isEmpty, isFraction { place -= 1 }
            if !digits.isEmpty, !isFraction { place += 1 }
            digits.append(byte - 48)
        }
        while digits.last == 0 { digits.removeLast() }
        if digits.isEmpty { return [3] }
        let shifted = UInt32(place + (1 << 23))
        var key: [UInt8] = [isNegative ? 2 : 4, UInt8(truncatingIfNeeded: shifted >> 16), UInt8(truncatingIfNeeded: shifted >> 8), UInt8(truncatingIfNeeded: shifted)]
        for index in stride(from: 0, to: digits.count, by: 2) { key.append(digits[index] * 10 + (index + 1 < digits.count ? digits[index + 1] : 0) + 1) }
        key.append(0)
        if isNegative { for index in 1..<key.count { key[index] = ~key[index] } }
        return key
    }
}
