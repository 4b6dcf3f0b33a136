/// A binary fraction of any size. Sums and products of finite doubles are exact in it.
///
/// The value is the sum of `digits[i] * 2^(24 * (exponent + i))`. Digits are signed and at most 2^23 in magnitude, so
/// there is no separate sign and a row of products fits 64 bits. Neither end is a zero digit.
struct BinaryNumber {
    private static let digitBits = 24

    private(set) var digits: [Int64]
    private(set) var exponent: Int

    /// Normalizes digits of any magnitude below 2^62.
    init(digits raw: [Int64], exponent: Int) {
        digits = raw
        var carry: Int64 = 0
        var index = 0
        while index < digits.count || carry != 0 {
            if index == digits.count { digits.append(0) }
            let sum = digits[index] + carry
            carry = (sum + 1 << (Self.digitBits - 1)) >> Self.digitBits
            digits[index] = sum - carry << Self.digitBits
            index += 1
        }
        while digits.last == 0 { digits.removeLast() }
        let zeros = digits.firstIndex { $0 != 0 } ?? 0
        digits.removeFirst(zeros)
        self.exponent = digits.isEmpty ? 0 : exponent + zeros
    }

    /// `value` must be finite.
    init(_ value: Double) {
        let power = value == 0 ? 0 : Int(value.exponent) - 52
        let shift = (power % Self.digitBits + Self.digitBits) % Self.digitBits
        let whole = Int64(value.significand * 0x1p52) * (value < 0 ? -1 : 1)
        let (high, low) = whole.quotientAndRemainder(dividingBy: 1 << Self.digitBits)
        self.init(digits: [low << shift, high << shift], exponent: (power - shift) / Self.digitBits)
    }

    var isZero: Bool { digits.isEmpty }

    /// The quotient, rounded. It overflows only if the quotient itself does.
    func divided(by divisor: Double) -> Double {
        let top = digits.suffix(5)
        let whole = top.reversed().reduce(Int128(0)) { $0 << Self.digitBits + Int128($1) }
        let power = (exponent + top.startIndex) * Self.digitBits
        return Double(sign: .plus, exponent: power, significand: Double(huge: whole) / divisor)
    }

    func adding(_ other: Self, times factor: Int64 = 1) -> Self {
        let low = min(exponent, other.exponent)
        var sum = [Int64](repeating: 0, count: max(exponent + digits.count, other.exponent + other.digits.count) - low)
        for index in digits.indices { sum[exponent - low + index] = digits[index] }
        for index in other.digits.indices { sum[other.exponent - low + index] += other.digits[index] * factor }
        return Self(digits: sum, exponent: low)
    }

    static func - (left: Self, right: Self) -> Self { left.adding(right, times: -1) }

    static func * (left: Self, right: Self) -> Self {
        var product = [Int64](repeating: 0, count: left.digits.count + right.digits.count)
        for i in left.digits.indices {
            for j in right.digits.indices { product[i + j] += left.digits[i] * right.digits[j] }
        }
        return Self(digits: product, exponent: left.exponent + right.exponent)
    }
}
