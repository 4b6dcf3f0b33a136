// What a source's own metadata says of a column's values, in the terms of our segments' statistics, and whether what was loaded
// can be it.
//
// The file formats promise only that their bounds enclose the values, so what was loaded must lie within them. Only a database
// computes the extremes of the snapshot that is read: where the dataset has all its rows, they must be equal.
internal import Base
internal import Catalog
internal import Columnar
internal import ColumnStore

/// A column's NULLs, smallest and largest value, over all rows of a snapshot.
struct SourceRange: Sendable {
    /// Of some of the rows: a file, a row group, a partition.
    struct Part: Sendable {
        var rows: Int64
        /// nil where nobody counted them.
        var nulls: Int64?
        var min: ColumnBound?
        var max: ColumnBound?
        /// Whether the bounds are values that are there.
        var isExact = false
        var rounding: Rounding = .none
    }

    /// How known writers round a bound, also inwards.
    enum Rounding: Sendable {
        case none
        /// Delta's statistics, and the Iceberg manifests that are converted from them.
        case milliseconds
        /// Decimals in deltalake's statistics.
        case double

        init(of type: DataType) {
            switch type.base {
            case .timestamp, .timestampTZ: self = .milliseconds
            case .decimal: self = .double
            default: self = .none
            }
        }

        /// How far a value may lie beyond a bound.
        func tolerance(at bound: Int128) -> UInt128 {
            switch self {
            case .none: 0
            case .milliseconds: 999
            // The conversion, the scaling and the shortest text each cost up to one part in 2^53.
            case .double: bound.magnitude >> 50
            }
        }
    }

    private var sum = StatisticsSum()
    private var areNullsKnown = true
    private var isExact = true
    private var rounding: Rounding = .none
    /// What the values take in the source's own pages, before compression; nil where it does not say.
    var bytes: Int64?

    init(_ parts: [Part] = []) { for part in parts { add(part) } }

    mutating func add(_ part: Part) {
        areNullsKnown = areNullsKnown && part.nulls != nil
        isExact = isExact && part.isExact
        if part.rounding != .none { rounding = part.rounding }
        let statistics = ColumnStatistics(nullCount: UInt64(clamping: part.nulls ?? 0), min: part.min, max: part.max)
        sum.add(statistics, rows: Int(clamping: part.rows))
    }

    /// From the smallest value to the largest; nil for what is no integer, or has no bounds.
    var integerSpan: UInt128? {
        let found = sum.statistics(distinct: 0)
        guard case .integer(let low)? = found.min, case .integer(let high)? = found.max else { return nil }
        return UInt128(bitPattern: high &- low)
    }

    /// Bytes that hold every value as its distance from the smallest.
    var integerWidth: Int? {
        guard let span = integerSpan else { return nil }
        return span <= 0xFF ? 1 : span <= 0xFFFF ? 2 : span <= 0xFFFF_FFFF ? 4 : span <= UInt128(UInt64.max) ? 8 : 16
    }

    /// nil when `loaded`, the statistics of `rows` rows, can be of this column; else what differs. `isAll`: they are all rows of the snapshot.
    func disagreement(_ loaded: ColumnStatistics, rows: Int64, isAll: Bool) -> String? {
        let source = sum.statistics(distinct: 0)
        if areNullsKnown, isAll ? loaded.nullCount != source.nullCount : loaded.nullCount > source.nullCount {
            return "the source has \(source.nullCount) NULLs, \(loaded.nullCount) were loaded"
        }
        guard let low = source.min, let high = source.max else { return nil }
        guard let foundLow = loaded.min, let foundHigh = loaded.max else {
            let isAllNull: Bool = isAll && !areNullsKnown && rows > 0 && loaded.nullCount == UInt64(rows)
            return isAllNull ? "the source has values, only NULLs were loaded" : nil
        }
        if differs(low, foundLow, isLeast: true, mustEqual: isAll && isExact) == true {
            return "the smallest value at the source is \(low.spelled), of the rows loaded \(foundLow.spelled)"
        }
        if differs(high, foundHigh, isLeast: false, mustEqual: isAll && isExact) == true {
            return "the largest value at the source is \(high.spelled), of the rows loaded \(foundHigh.spelled)"
        }
        return nil
    }

    /// nil when the two cannot be compared.
    private func differs(_ source: ColumnBound, _ loaded: ColumnBound, isLeast: Bool, mustEqual: Bool) -> Bool? {
        switch (source, loaded) {
        case (.integer(let a), .integer(let b)):
            mustEqual
                ? a != b
                : (isLeast ? b < a : b > a) && UInt128(bitPattern: max(a, b) &- min(a, b)) > rounding.tolerance(at: a)
        // A column that was widened has files whose bounds are spelled with a FLOAT's digits.
        case (.double(let a), .double(let b)): a != b && Double(Float(a)) != b && (mustEqual || (isLeast ? b < a : b > a))
        case (.string(let a), .string(let b)): Self.differs(a, b, isLeast: isLeast, mustEqual: mustEqual)
        default: nil
        }
    }

    /// Segments keep the first bytes of texts alone, rounded up for the largest.
    private static func differs(_ source: [UInt8], _ loaded: [UInt8], isLeast: Bool, mustEqual: Bool) -> Bool? {
        let bounds = StringBounds(of: source)
        guard isLeast else {
            guard let upper = mustEqual ? bounds.upper : bounds.upperOfPrefix else { return nil }
            return mustEqual ? loaded != upper : upper.lexicographicallyPrecedes(loaded)
        }
        return mustEqual ? loaded != bounds.lower : loaded.lexicographicallyPrecedes(bounds.lower)
    }
}

extension ColumnBound {
    /// Types whose bounds sources state in a way that is read here.
    static func isStated(for type: DataType) -> Bool {
        switch type.base {
        case .boolean, .tinyInt, .smallInt, .integer, .bigInt, .hugeInt, .real, .double, .decimal, .varchar, .date, .timestamp, .timestampTZ: true
        case .unsignedTinyInt, .unsignedSmallInt, .unsignedInteger, .unsignedBigInt: true
        default: false
        }
    }

    /// A value of the type as metadata spells it: `12.50`, `2024-01-31 12:30:00+00`, `true`. nil for what is none.
    init?(_ text: String, _ type: DataType) {
        switch type.base {
        case .boolean where text == "true": self = .integer(1)
        case .boolean where text == "false": self = .integer(0)
        case .tinyInt, .smallInt, .integer, .bigInt, .hugeInt, .unsignedTinyInt, .unsignedSmallInt, .unsignedInteger, .unsignedBigInt:
            guard let number = Int128(text) else { return nil }
            self = .integer(number)
        case .real:
            guard let number = Float(text), !number.isNaN else { return nil }
            self = .double(Double(number))
        case .double:
            guard let number = Double(text), !number.isNaN else { return nil }
            self = .double(number)
        case .decimal(_, let scale):
            guard let digits = Self.unscaled(text, Int(scale)) else { return nil }
            self = .integer(digits)
        case .varchar: self = .string(Array(text.utf8))
        case .date:
            guard let micros = Instant.parseMicros(text) else { return nil }
            self = .integer(Int128(micros.flooredDivision(by: 86_400_000_000).quotient))
        case .timestamp, .timestampTZ:
            guard let micros = Instant.parseMicros(text) else { return nil }
            self = .integer(Int128(micros))
        default: return nil
        }
    }

    /// 1.5 at scale 2 is 150; nil when digits would be lost.
    private static func unscaled(_ text: String, _ scale: Int) -> Int128? {
        let parts = text.split(separator: ".", maxSplits: 1, omittingEmptySubsequences: false)
        var fraction = parts.count == 2 ? String(parts[1]) : ""
        while fraction.count > scale, fraction.hasSuffix("0") { fraction.removeLast() }
        guard fraction.count <= scale, fraction.allSatisfy({ $0.isASCII && $0.isNumber }) else { return nil }
        return Int128(parts[0] + fraction + String(repeating: "0", count: scale - fraction.count))
    }

    fileprivate var spelled: String {
        switch self {
        case .integer(let number): String(number)
        case .double(let number): String(number)
        case .string(let bytes): "'" + String(decoding: bytes, as: UTF8.self) + "'"
        }
    }
}
