/// A number as it is written: `-1,234.50`, `1.234,5`, `1 234,5`, `1e-05`.
struct NumberText {
    private static let powers = (0...66).map { Double("1e\($0)") ?? 1 }

    private(set) var traits = Traits.number
    /// Digits before and after the decimal separator. `1.234` counts as four and none until it is `decimal`.
    private(set) var wholeDigits = 0
    private(set) var scale = 0
    private(set) var trailingZeros = 0
    /// All digits as one integer, rounded.
    private(set) var mantissa = 0.0
    private var leadingZeros = 0
    private var isNegative = false
    /// The decimal and the thousands separator; 0 where there is none.
    private var mark: UInt8 = 0
    private var group: UInt8 = 0

    /// Without the exponent.
    var value: Double { (isNegative ? -mantissa : mantissa) / Self.powers[scale] }

    /// `1.234` and `1,234`, read with three decimals.
    var decimal: NumberText {
        var number = self
        (number.wholeDigits, number.scale) = (wholeDigits - 3, 3)
        return number
    }

    /// What it means before a percent sign.
    var hundredth: NumberText {
        var number = self
        (number.wholeDigits, number.scale) = (max(wholeDigits - 2, 0), scale + 2)
        return number
    }

    /// `isNative` for the numbers of JSON and workbooks, which have one spelling.
    init?(_ bytes: [UInt8], _ range: Range<Int>, isNative: Bool) {
        var at = range.lowerBound
        let end = range.upperBound
        guard range.count <= 64 else { return nil }
        isNegative = bytes[at] == Byte.minus
        traits.add(Traits.code.union(.needsRewrite), if: bytes[at] == Byte.plus)
        if isNegative || bytes[at] == Byte.plus {
            at += 1
        } else if bytes[at] == 0xE2, bytes[range].starts(with: "\u{2212}".utf8) {
            (isNegative, at) = (true, at + 3)
            traits.add(.needsRewrite)
        }
        let head = digits(bytes, &at, end)
        let isPadded = head > 0 && bytes[at - head] == Byte.zero
        traits.add(.code, if: isPadded && head > 1)
        wholeDigits = head
        while at < end, bytes[at] | 0x20 != UInt8(ascii: "e") {
            guard mark == 0, let separator = Self.separator(bytes, &at, end) else { return nil }
            let run = digits(bytes, &at, end)
            if run == 3, !isNative, head >= 1, head <= 3, !isPadded, group == 0 || group == separator {
                (group, wholeDigits) = (separator, wholeDigits + 3)
            } else if run > 0, separator != group, separator == Byte.point || separator == Byte.comma && head > 0 {
                (mark, scale) = (separator, run)
            } else {
                return nil
            }
        }
        guard wholeDigits + scale > 0, at == end || readExponent(bytes, at + 1..<end, isNative: isNative) else {
            return nil
        }
        traits.add(.certainComma, if: mark == Byte.comma && (group != 0 || isPadded || bytes[end - scale] == Byte.zero))
        classify(bytes, range)
        if isPadded, head == 1 { wholeDigits = 0 }
    }

    @inline(__always) private mutating func digits(_ bytes: [UInt8], _ at: inout Int, _ end: Int) -> Int {
        let start = at
        while at < end, bytes[at] &- 0x30 < 10 {
            let digit = bytes[at] &- 0x30
            mantissa = mantissa * 10 + Double(digit)
            if mantissa == 0 { leadingZeros += 1 }
            trailingZeros = digit == 0 ? trailingZeros + 1 : 0
            at += 1
        }
        return at - start
    }

    /// Both no-break spaces give 0xA0.
    private static func separator(_ bytes: [UInt8], _ at: inout Int, _ end: Int) -> UInt8? {
        let byte = bytes[at]
        if byte == Byte.point || byte == Byte.comma || byte == Byte.space || byte == UInt8(ascii: "'") {
            at += 1
            return byte
        }
        guard byte >= 0xC2 else { return nil }
        for space: [UInt8] in [[0xC2, 0xA0], [0xE2, 0x80, 0xAF]] where bytes[at..<end].starts(with: space) {
            at += space.count
            return 0xA0
        }
        return nil
    }

    private mutating func readExponent(_ bytes: [UInt8], _ range: Range<Int>, isNative: Bool) -> Bool {
        let isSigned = range.first.map { bytes[$0] == Byte.plus || bytes[$0] == Byte.minus } ?? false
        let digits = range.dropFirst(isSigned ? 1 : 0)
        guard (1...3).contains(digits.count), bytes[digits].allSatisfy(\.isDigit) else { return false }
        if mark == 0, group == Byte.point || group == Byte.comma, wholeDigits <= 6 {
            (mark, group, wholeDigits, scale) = (group, 0, wholeDigits - 3, 3)
        }
        traits.add(.scientific)
        // `12E34` is likelier a part number.
        traits.add(.code, if: !isNative && mark == 0 && (!isSigned || wholeDigits > 1))
        return group == 0 && Double(String(decoding: bytes[digits], as: UTF8.self)) ?? 0 < 300
    }

    private mutating func classify(_ bytes: [UInt8], _ range: Range<Int>) {
        if mark != 0 {
            traits.add(mark == Byte.point ? .decimalPoint : Traits.decimalComma.union(.needsRewrite))
            traits.add(.trailingZero, if: scale == 2 && trailingZeros == 1)
            traits.add(.oneDecimal, if: scale == 1)
        } else if wholeDigits <= 6, group == Byte.point || group == Byte.comma {
            traits.add(group == Byte.point ? .pointOrThousands : Traits.commaOrThousands.union(.needsRewrite))
        } else {
            traits.add(.decimalPoint, if: group == Byte.comma)
            traits.add(.decimalComma, if: group == Byte.point)
            traits.add(.looseGroups, if: group == Byte.point || group == Byte.space)
        }
        traits.add(.needsRewrite, if: group != 0 && !traits.has(.pointOrThousands))
        guard wholeDigits + scale > 4 else { return }
        let magnitude = abs(value)
        let isScientific = traits.has(.scientific)
        traits.add(.exceedsSmallInt, if: magnitude > (isNegative ? 32_768 : 32_767))
        traits.add(.exceedsInteger, if: magnitude > (isNegative ? 2_147_483_648 : 2_147_483_647))
        if wholeDigits > 18 {
            let whole = bytes[range].filter(\.isDigit).prefix(wholeDigits)
            traits.add(
                .exceedsBigInt, if: Int64((isNegative ? "-" : "") + String(decoding: whole, as: UTF8.self)) == nil)
        }
        // DOUBLE keeps any 15 digits, and its own values are printed with up to 17.
        let significant = wholeDigits + scale - leadingZeros - trailingZeros
        let isBeyondIntegers = !isScientific && (magnitude >= 0x1p53 || wholeDigits > 15 && trailingZeros < scale)
        traits.add(.exceedsDouble, if: significant > 17 || significant > 15 && isBeyondIntegers)
    }

    /// Appends the number with a decimal point and nothing between its thousands.
    func write(_ bytes: [UInt8], _ range: Range<Int>, hasDecimalComma: Bool, to output: inout [UInt8]) {
        let isDecimal = traits.has(hasDecimalComma ? .commaOrThousands : .pointOrThousands)
        let separator = isDecimal ? group : mark
        if isNegative, bytes[range.lowerBound] != Byte.minus { output.append(Byte.minus) }
        for index in range {
            let byte = bytes[index]
            if byte == separator {
                output.append(Byte.point)
            } else if byte.isDigit || byte == Byte.minus || byte | 0x20 == UInt8(ascii: "e") {
                output.append(byte)
            }
        }
    }
}

/// The digits that the numbers of a column need.
struct Digits: Sendable {
    var whole = 0
    var scale = 0
    /// Without trailing zeros.
    var neededScale = 0
    var sum = 0.0

    mutating func add(_ number: NumberText) {
        whole = max(whole, number.wholeDigits)
        scale = max(scale, number.scale)
        neededScale = max(neededScale, number.scale - number.trailingZeros)
        sum += number.value
    }

    func merged(with other: Digits) -> Digits {
        Digits(
            whole: max(whole, other.whole), scale: max(scale, other.scale),
            neededScale: max(neededScale, other.neededScale), sum: sum + other.sum)
    }
}
