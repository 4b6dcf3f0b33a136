internal import Base

/// One SQL value, for the few places that work a value at a time: parameters, settings, system tables, bounds.
public enum Value: Hashable, Sendable {
    case null
    case boolean(Bool)
    /// Every signed integer type up to 64 bits.
    case integer(Int64)
    case unsigned(UInt64)
    /// Cases of 128 bits are boxed. Inline they would align the enum to 16 bytes, which Swift 6.3 does not honour for
    /// all its temporaries: reading such a value crashed.
    indirect case hugeInt(Int128)
    indirect case unsignedHugeInt(UInt128)
    case real(Float)
    case double(Double)
    /// The unscaled digits: 1.50 is 150 at scale 2.
    indirect case decimal(Int128, width: UInt8, scale: UInt8)
    case string(String)
    case blob([UInt8])
    /// Days since 1970-01-01.
    case date(Int32)
    /// Microseconds since midnight.
    case time(Int64)
    /// Microseconds since midnight, and the offset east of UTC in seconds.
    case timeTZ(Int64, offset: Int32)
    /// Microseconds since 1970-01-01 00:00:00, without a zone.
    case timestamp(Int64)
    /// Microseconds since 1970-01-01 00:00:00 UTC.
    case timestampTZ(Int64)
    /// Nanoseconds since 1970-01-01 00:00:00.
    case timestampNanos(Int64)
    case interval(months: Int32, days: Int32, micros: Int64)
    indirect case uuid(UInt128)
    case list([Value])
    case structure([Field])
    case map([Entry])

    public struct Field: Hashable, Sendable {
        public var name: String
        public var value: Value
        public init(_ name: String, _ value: Value) {
            self.name = name
            self.value = value
        }
    }

    public struct Entry: Hashable, Sendable {
        public var key: Value
        public var value: Value
        public init(_ key: Value, _ value: Value) {
            self.key = key
            self.value = value
        }
    }

    public var isNull: Bool { if case .null = self { true } else { false } }

    /// Texts are equal where their bytes are.
    public static func == (left: Value, right: Value) -> Bool {
        switch (left, right) {
        case (.null, .null): true
        case (.string(let a), .string(let b)): a.hasSameBytes(as: b)
        case (.boolean(let a), .boolean(let b)): a == b
        case (.integer(let a), .integer(let b)), (.time(let a), .time(let b)), (.timestamp(let a), .timestamp(let b)): a == b
        case (.timestampTZ(let a), .timestampTZ(let b)), (.timestampNanos(let a), .timestampNanos(let b)): a == b
        case (.unsigned(let a), .unsigned(let b)): a == b
        case (.hugeInt(let a), .hugeInt(let b)): a == b
        case (.unsignedHugeInt(let a), .unsignedHugeInt(let b)), (.uuid(let a), .uuid(let b)): a == b
        case (.real(let a), .real(let b)): a == b
        case (.double(let a), .double(let b)): a == b
        case (.decimal(let a, let width, let scale), .decimal(let b, let otherWidth, let otherScale)): (a, width, scale) == (b, otherWidth, otherScale)
        case (.blob(let a), .blob(let b)): a == b
        case (.date(let a), .date(let b)): a == b
        case (.timeTZ(let a, let offset), .timeTZ(let b, let otherOffset)): (a, offset) == (b, otherOffset)
        case (.interval(let months, let days, let a), .interval(let otherMonths, let otherDays, let b)): (months, days, a) == (otherMonths, otherDays, b)
        case (.list(let a), .list(let b)): a == b
        case (.structure(let a), .structure(let b)): a == b
        case (.map(let a), .map(let b)): a == b
        default: false
        }
    }
}

extension Value: ExpressibleByStringLiteral, ExpressibleByIntegerLiteral, ExpressibleByBooleanLiteral, ExpressibleByNilLiteral {
    public init(stringLiteral value: String) { self = .string(value) }
    public init(integerLiteral value: Int64) { self = .integer(value) }
    public init(booleanLiteral value: Bool) { self = .boolean(value) }
    public init(nilLiteral: ()) { self = .null }
}

extension Value {
    /// The text of an optional, or NULL.
    public static func optional(_ text: String?) -> Value { text.map { .string($0) } ?? .null }
    public static func optional(_ number: Int64?) -> Value { number.map { .integer($0) } ?? .null }
    public static func optional(micros: Int64?) -> Value { micros.map { .timestampTZ($0) } ?? .null }
}
