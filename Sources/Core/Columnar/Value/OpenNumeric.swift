// Arithmetic on the values of `DataType.numeric`, a decimal digit at a time: for one row, where the engine is not asked.

/// A number of any size with a scale of its own, NaN or an infinity.
package struct OpenNumeric {
    private enum Kind { case finite, infinite, notANumber }

    /// Digits before the point and behind it that PostgreSQL's numeric has room for.
    package static let wholeMax = 131_072
    package static let scaleMax = 16_383

    private var kind = Kind.finite
    private var isNegative = false
    /// The lowest first, and the last one is not 0: zero has none.
    private var digits: [UInt8] = []
    package private(set) var scale = 0

    /// From the text that a column holds.
    package init(_ text: String) {
        for byte in text.utf8.reversed() {
            switch byte {
            case 48...57: digits.append(byte - 48)
            case UInt8(ascii: "."): scale = digits.count
            case UInt8(ascii: "-"): isNegative = true
            case UInt8(ascii: "I"): kind = .infinite
            case UInt8(ascii: "N"): kind = .notANumber
            default: break
            }
        }
        while digits.last == 0 { digits.removeLast() }
    }

    /// From sums a place, the lowest first, which may be beyond a digit or below zero as long as the whole is not.
    private init(places: [Int], scale: Int, isNegative: Bool) {
        var carry = 0
        for place in places {
            let digit = ((place + carry) % 10 + 10) % 10
            carry = (place + carry - digit) / 10
            digits.append(UInt8(digit))
        }
        if carry > 0 { digits.append(UInt8(carry)) }
        while digits.last == 0 { digits.removeLast() }
        self.scale = scale
        self.isNegative = isNegative && !digits.isEmpty
    }

    private static let notANumber = OpenNumeric("NaN")

    package var text: String {
        guard kind == .finite else { return kind == .notANumber ? "NaN" : isNegative ? "-Infinity" : "Infinity" }
        var bytes: [UInt8] = isNegative ? [UInt8(ascii: "-")] : []
        for power in (-scale..<max(wholeCount, 1)).reversed() {
            if power == -1 { bytes.append(UInt8(ascii: ".")) }
            bytes.append(48 + UInt8(digit(power)))
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    package var isFinite: Bool { kind == .finite }
    /// Digits before the point; below 1, minus the zeros behind it.
    package var wholeCount: Int { digits.count - scale }
    private var isZero: Bool { kind == .finite && digits.isEmpty }

    private func digit(_ power: Int) -> Int { digits.indices.contains(power + scale) ? Int(digits[power + scale]) : 0 }

    /// Rounds half away from zero; places below zero lie before the point.
    package func rounded(places: Int) -> OpenNumeric {
        guard isFinite else { return self }
        var kept = (-places..<max(wholeCount, 1 - places)).map(digit)
        if digit(-places - 1) >= 5 { kept[0] += 1 }
        return OpenNumeric(places: [Int](repeating: 0, count: max(-places, 0)) + kept, scale: max(places, 0), isNegative: isNegative)
    }

    /// As numeric(precision, scale) holds it; nil where it is too large.
    package func fitted(precision: Int, scale: Int) -> OpenNumeric? {
        let value = rounded(places: scale)
        return kind == .notANumber || value.isZero || isFinite && value.wholeCount <= precision - scale ? value : nil
    }

    /// The unscaled digits of a DECIMAL(width, scale); nil where that cannot hold it.
    package func decimal(width: Int, scale: Int) -> Int128? {
        guard isFinite, let value = fitted(precision: width, scale: scale) else { return nil }
        return value.digits.reversed().reduce(0) { $0 * 10 + Int128($1) } * (isNegative ? -1 : 1)
    }

    /// Negative, zero or positive. NaN is equal to itself and above all numbers.
    package static func order(_ a: OpenNumeric, _ b: OpenNumeric) -> Int {
        guard a.rank == b.rank, a.isFinite else { return a.rank - b.rank }
        return a.rank * magnitudeOrder(a, b)
    }

    private var rank: Int { kind == .notANumber ? 3 : (isFinite ? 1 : 2) * (isNegative ? -1 : 1) }

    private static func powers(_ a: OpenNumeric, _ b: OpenNumeric) -> Range<Int> { -max(a.scale, b.scale)..<max(a.wholeCount, b.wholeCount) }

    private static func magnitudeOrder(_ a: OpenNumeric, _ b: OpenNumeric) -> Int {
        powers(a, b).last { a.digit($0) != b.digit($0) }.map { a.digit($0) - b.digit($0) } ?? 0
    }

    package var negated: OpenNumeric {
        var value = self
        value.isNegative = !isNegative && !isZero
        return value
    }

    package func adding(_ other: OpenNumeric) -> OpenNumeric {
        guard isFinite, other.isFinite else { return isFinite ? other : other.isFinite || rank == other.rank ? self : .notANumber }
        let (large, small) = Self.magnitudeOrder(self, other) >= 0 ? (self, other) : (other, self)
        let sign = isNegative == other.isNegative ? 1 : -1
        let places = Self.powers(self, other).map { large.digit($0) + sign * small.digit($0) }
        return OpenNumeric(places: places, scale: max(scale, other.scale), isNegative: large.isNegative)
    }

    /// O(digits of one × digits of the other).
    package func multiplied(by other: OpenNumeric) -> OpenNumeric {
        guard isFinite, other.isFinite else {
            if kind == .notANumber || other.kind == .notANumber || isZero || other.isZero { return .notANumber }
            return OpenNumeric(isNegative == other.isNegative ? "Infinity" : "-Infinity")
        }
        var places = [Int](repeating: 0, count: digits.count + other.digits.count)
        for (i, left) in digits.enumerated() { for (j, right) in other.digits.enumerated() { places[i + j] += Int(left * right) } }
        let product = OpenNumeric(places: places, scale: scale + other.scale, isNegative: isNegative != other.isNegative)
        return product.scale > Self.scaleMax ? product.rounded(places: Self.scaleMax) : product
    }
}
