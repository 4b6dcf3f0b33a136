package import Columnar
package import Doorway
internal import PostgresInput

/// How a result column or a parameter travels.
package enum WireFormat: Int16, Sendable { case text, binary }

/// Settings that change how values are written.
package struct FormatContext: Sendable {
    var zone: TimeZone = .utc
    var intervalStyle = IntervalStyle.postgres
    var escapesBytea = false
    var dateStyle: DateStyle?
    /// Digits that floating-point numbers lose; nil writes those that they need.
    var floatDigitsLess: Int?
    /// A row in the binary format names the type of each field.
    package var userTypes: (any DoorSession)?
    var isFlightNumericText: Bool = false

    package init() {}

    /// Whether the writers that know no settings of dates and numbers will do.
    package var isUsual: Bool { dateStyle == nil && floatDigitsLess == nil }

    /// The number of the composite type that the session gives a struct, or of its array for lists of one.
    package func compositeOID(of type: DataType) -> UInt32? {
        type.hasStructElements ? userTypes?.userTypeOID(type) : nil
    }

    /// Settings that the session reports to the door, and PostgreSQL to no client.
    package static let unannounced = ["bytea_output", "extra_float_digits", "flight_numeric"]

    /// Takes notice of a reported setting.
    package mutating func apply(_ name: String, _ value: String) {
        switch name.lowercased() {
        case "timezone": zone = TimeZone(named: value) ?? zone
        case "intervalstyle": intervalStyle = IntervalStyle(setting: value) ?? intervalStyle
        case "bytea_output": escapesBytea = value.lowercased() == "escape"
        case "flight_numeric": isFlightNumericText = value.lowercased() == "text"
        case "datestyle": dateStyle = DateStyle(setting: value)
        case "extra_float_digits": floatDigitsLess = Int(value).flatMap { $0 > 0 ? nil : -$0 }
        default: break
        }
    }
}

extension DataType {
    /// Whether it is a struct, inside any number of lists.
    package var hasStructElements: Bool {
        switch self {
        case .structure: true
        case .list(let element), .array(let element, _): element.hasStructElements
        default: false
        }
    }
}

/// The pieces of DuckDB's packed values.
enum Packed {
    /// 40 bits of microseconds over 24 bits of offset, stored so that it sorts.
    @inline(__always)
    static func timeTZ(_ bits: UInt64) -> (micros: Int64, offset: Int32) { (Int64(bits >> 24), 57_599 - Int32(bits & 0xFF_FFFF)) }

    @inline(__always)
    static func interval(_ bits: UInt128) -> (months: Int32, days: Int32, micros: Int64) {
        (Int32(truncatingIfNeeded: bits), Int32(truncatingIfNeeded: bits >> 32), Int64(truncatingIfNeeded: bits >> 64))
    }

    /// Stored with its highest bit flipped, so that it sorts.
    @inline(__always)
    static func uuid(_ bits: UInt128) -> UInt128 { bits ^ (1 << 127) }

    static func uuidText(_ bits: UInt128, to out: Bytes) -> Int {
        let digits: StaticString = "0123456789abcdef"
        var used = 0
        for nibble in 0..<32 {
            if nibble == 8 || nibble == 12 || nibble == 16 || nibble == 20 {
                unsafe out[used] = UInt8(ascii: "-")
                used += 1
            }
            unsafe out[used] = digits.utf8Start[Int(truncatingIfNeeded: (bits >> UInt128(124 - 4 * nibble)) & 15)]
            used += 1
        }
        return used
    }
}
