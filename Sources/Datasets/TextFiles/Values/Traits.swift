/// How values are written. The traits of all values of a column decide its type.
struct Traits: OptionSet, Sendable, Hashable {
    var rawValue: UInt64

    // Each value that is not missing has one of these kinds.
    static var text: Traits { Traits(rawValue: 1 << 0) }
    static var boolean: Traits { Traits(rawValue: 1 << 1) }
    static var number: Traits { Traits(rawValue: 1 << 2) }
    /// NaN and infinities.
    static var notFinite: Traits { Traits(rawValue: 1 << 3) }
    static var date: Traits { Traits(rawValue: 1 << 4) }
    static var zonedTimestamp: Traits { Traits(rawValue: 1 << 5) }
    static var time: Traits { Traits(rawValue: 1 << 6) }
    static var nested: Traits { Traits(rawValue: 1 << 7) }
    static var kinds: Traits { Traits(rawValue: 0xFF) }

    /// Text unless a type is declared: `007`, `+49301`, `1.2.24`, `9:05`, a number in JSON's quotes.
    static var code: Traits { Traits(rawValue: 1 << 8) }
    /// DuckDB's reader would not give it the same value.
    static var needsRewrite: Traits { Traits(rawValue: 1 << 9) }

    /// `1.5`, `1,234.5`
    static var decimalPoint: Traits { Traits(rawValue: 1 << 10) }
    /// `1,5`, `1.234,5`
    static var decimalComma: Traits { Traits(rawValue: 1 << 11) }
    /// `1.234`: three decimals, or a thousand.
    static var pointOrThousands: Traits { Traits(rawValue: 1 << 12) }
    static var commaOrThousands: Traits { Traits(rawValue: 1 << 13) }
    /// `1.234.567` and `1 234`, which may as well be an address or a phone number.
    static var looseGroups: Traits { Traits(rawValue: 1 << 14) }
    /// `1.234,5` and `0,25`, which are no lists of numbers.
    static var certainComma: Traits { Traits(rawValue: 1 << 15) }
    static var scientific: Traits { Traits(rawValue: 1 << 16) }
    static var exceedsSmallInt: Traits { Traits(rawValue: 1 << 17) }
    static var exceedsInteger: Traits { Traits(rawValue: 1 << 18) }
    static var exceedsBigInt: Traits { Traits(rawValue: 1 << 19) }
    /// DOUBLE would lose digits of it.
    static var exceedsDouble: Traits { Traits(rawValue: 1 << 20) }
    /// `3.10`
    static var trailingZero: Traits { Traits(rawValue: 1 << 21) }
    /// `3.1`
    static var oneDecimal: Traits { Traits(rawValue: 1 << 22) }
    /// `#DIV/0!`, which counts as missing.
    static var formulaError: Traits { Traits(rawValue: 1 << 23) }

    static var clock: Traits { Traits(rawValue: 1 << 24) }
    static var notMidnight: Traits { Traits(rawValue: 1 << 25) }
    static var nanoseconds: Traits { Traits(rawValue: 1 << 26) }
    /// Its fields are numbers, of which the first is not a year of four digits.
    static var needsOrder: Traits { Traits(rawValue: 1 << 27) }
    static var notDMY: Traits { Traits(rawValue: 1 << 28) }
    static var notMDY: Traits { Traits(rawValue: 1 << 29) }
    static var notYMD: Traits { Traits(rawValue: 1 << 30) }
    /// Nobody who writes the year first would have written it.
    static var unlikelyYMD: Traits { Traits(rawValue: 1 << 31) }
    static var ambiguousOrder: Traits { Traits(rawValue: 1 << 32) }
    static var shortYear: Traits { Traits(rawValue: 1 << 33) }
    /// A year of two digits that is in the future or the past: in the last field, and in the first.
    static var ambiguousCentury: Traits { Traits(rawValue: 1 << 34) }
    static var ambiguousLeadingCentury: Traits { Traits(rawValue: 1 << 35) }
    /// `10.11.12`, and `01.02.24`, which unlike it is no version.
    static var dottedPairs: Traits { Traits(rawValue: 1 << 36) }
    static var paddedPairs: Traits { Traits(rawValue: 1 << 37) }
    /// A time that is formatted as elapsed, and one of those that is no time of day.
    static var duration: Traits { Traits(rawValue: 1 << 38) }
    static var exceedsDay: Traits { Traits(rawValue: 1 << 39) }

    /// Each trait by itself.
    var each: [Traits] { (0..<64).map { Traits(rawValue: 1 << $0) }.filter { has($0) } }

    // These run for every cell. In debug builds OptionSet's own, and its array literals, are generic calls that allocate.
    static func == (one: Traits, other: Traits) -> Bool { one.rawValue == other.rawValue }
    func union(_ other: Traits) -> Traits { Traits(rawValue: rawValue | other.rawValue) }

    /// Whether it has any of them.
    @inline(__always) func has(_ wanted: Traits) -> Bool { rawValue & wanted.rawValue != 0 }
    @inline(__always) mutating func add(_ more: Traits, if condition: Bool = true) {
        if condition { rawValue |= more.rawValue }
    }
}
