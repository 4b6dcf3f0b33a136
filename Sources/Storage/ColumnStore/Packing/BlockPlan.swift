// Integers as small multiples of one factor above the least value of their block: sorted keys, times and whole amounts.
// Unlike deltas and runs, a row is read without those before it.
internal import CPacking

/// The block size and width that take the fewest bytes.
@safe
struct BlockPlan {
    private static let shifts: ClosedRange<Int> = 5...17

    private let values: UnsafePointer<Int64>
    private let rows: Int
    private let divisor: ExactDivisor
    private var anchors: [Int64] = []
    private var shift: Int = 0
    private var width: Int = 0
    private(set) var bytes: Int = .max

    /// nil if some block's values are more than 32 bits apart. Unsigned values may be given by their bits.
    init?(_ values: UnsafePointer<Int64>, rows: Int) {
        unsafe self.values = unsafe values
        self.rows = rows
        var (lows, highs) = unsafe Self.bounds(values, rows: rows)
        divisor = unsafe ExactDivisor(commonTo: values, rows: rows, above: lows.min() ?? 0)
        for shift in Self.shifts {
            let span = divisor.quotient(zip(lows, highs).reduce(0) { max($0, UInt64(bitPattern: $1.1 &- $1.0)) })
            guard span <= UInt32.max else { break }
            let width = span <= UInt8.max ? 1 : span <= UInt16.max ? 2 : 4
            if case let size = rows * width + lows.count * 8, size <= bytes {
                (anchors, self.shift, self.width, bytes) = (lows, shift, width, size)
            }
            (lows, highs) = (lows.joiningPairs(min), highs.joiningPairs(max))
        }
        if anchors.isEmpty { return nil }
    }

    private static func bounds(_ values: UnsafePointer<Int64>, rows: Int) -> (lows: [Int64], highs: [Int64]) {
        var (lows, highs): ([Int64], [Int64]) = ([], [])
        let size = 1 << shifts.lowerBound
        for start in stride(from: 0, to: rows, by: size) {
            var (low, high) = (Int64.max, Int64.min)
            for row in start..<min(start + size, rows) {
                let value = unsafe values[row]
                (low, high) = (min(low, value), max(high, value))
            }
            lows.append(low)
            highs.append(high)
        }
        return (lows, highs)
    }

    /// With an `exponent` the integers are the digits of doubles.
    func pack(valueWidth: Int, exponent: Int? = nil) -> PackedData {
        var header = lbx_packed(rows: rows, width: width, valueWidth: valueWidth, shift: shift, count: exponent ?? 0)
        header.factor = divisor.value
        let packed = PackedData(exponent == nil ? .blocks : .decimals, header)
        unsafe packed.table.copyMemory(from: anchors, byteCount: anchors.count * 8)
        switch width {
        case 1: unsafe write(UInt8.self, to: packed.stored)
        case 2: unsafe write(UInt16.self, to: packed.stored)
        default: unsafe write(UInt32.self, to: packed.stored)
        }
        return packed
    }

    @inline(__always)
    private func write<Stored: FixedWidthInteger & BitwiseCopyable>(_: Stored.Type, to start: UnsafeMutableRawPointer) {
        let stored = unsafe start.assumingMemoryBound(to: Stored.self)
        for (block, anchor) in anchors.enumerated() {
            for row in block << shift..<min((block + 1) << shift, rows) {
                let distance = UInt64(bitPattern: unsafe values[row] &- anchor)
                unsafe stored[row] = Stored(truncatingIfNeeded: divisor.quotient(distance))
            }
        }
    }
}

extension [Int64] {
    func joiningPairs(_ join: (Int64, Int64) -> Int64) -> [Int64] {
        stride(from: 0, to: count, by: 2).map { join(self[$0], self[Swift.min($0 + 1, count - 1)]) }
    }
}

/// Divides its multiples by a multiplication with its inverse modulo 2^64 (Granlund and Montgomery, "Division by Invariant
/// Integers using Multiplication", 1994, section 9).
private struct ExactDivisor {
    let value: UInt64
    private let zeros: UInt64
    private let inverse: UInt64
    private let quotientMax: UInt64

    init(_ value: UInt64) {
        (self.value, zeros, quotientMax) = (value, UInt64(value.trailingZeroBitCount), UInt64.max / value)
        let odd = value &>> zeros
        // Each step of Newton's method doubles the three bits that are right at first.
        inverse = (0..<5).reduce(odd) { inverse, _ in inverse &* (2 &- odd &* inverse) }
    }

    /// The greatest common divisor of all distances from `least`.
    init(commonTo values: UnsafePointer<Int64>, rows: Int, above least: Int64) {
        var found: ExactDivisor?
        for row in 0..<rows {
            let distance = UInt64(bitPattern: unsafe values[row] &- least)
            if found?.divides(distance) ?? (distance == 0) { continue }
            var (larger, smaller) = (distance, found?.value ?? 0)
            while smaller != 0 { (larger, smaller) = (smaller, larger % smaller) }
            found = ExactDivisor(larger)
            if larger == 1 { break }
        }
        self = found ?? ExactDivisor(1)
    }

    @inline(__always)
    func quotient(_ multiple: UInt64) -> UInt64 { (multiple &>> zeros) &* inverse }

    @inline(__always)
    private func divides(_ number: UInt64) -> Bool {
        number & (1 &<< zeros &- 1) == 0 && quotient(number) <= quotientMax
    }
}

/// The least power of ten that makes integers of all values, from which a division gives back their very bits. Writes
/// those integers. nil if there is none, as with a NaN, an infinity or -0. ALP (Afroozeh, Kuffó and Boncz, 2023) has the
/// idea; this has no list of exceptions, which a read by position would have to search.
func decimalExponent(of values: UnsafePointer<Double>, rows: Int, digits: UnsafeMutablePointer<Int64>) -> Int? {
    var power = 1.0
    exponents: for exponent in 0...Int(LBX_PACKED_EXPONENT_MAX) {
        defer { power *= 10 }
        for row in 0..<rows {
            let value = unsafe values[row]
            guard abs(value * power) < 0x1p50 else { return nil }
            // The sum has no bits for a fraction, so it rounds.
            let whole = (value * power + 0x1.8p52) - 0x1.8p52
            guard (whole / power).bitPattern == value.bitPattern else { continue exponents }
            unsafe digits[row] = Int64(whole)
        }
        return exponent
    }
    return nil
}
