internal import Base
internal import Columnar

/// The unit of a number that counts time since 1970, or since midnight.
enum EpochUnit: String, CaseIterable {
    case auto, seconds, milliseconds, microseconds, nanoseconds

    private static let nanos: KeyValuePairs<EpochUnit, Int128> = [
        .seconds: 1_000_000_000, .milliseconds: 1_000_000, .microseconds: 1_000, .nanoseconds: 1,
    ]
    /// The years 2001 to 2286, in which a number's digits tell its unit.
    private static let recognizedNanos: Range<Int128> = 1_000_000_000_000_000_000..<10_000_000_000_000_000_000

    /// The microseconds in a whole or fractional count; nil where the unit is not known.
    func micros(_ number: Value) -> Int128? {
        for (unit, factor) in Self.nanos where unit == self || self == .auto {
            let nanos: Int128
            switch number {
            case .integer(let count): nanos = Int128(count) * factor
            case .double(let count) where count.magnitude < 1e19:
                let whole = count.rounded(.down)
                nanos = Int128(whole) * factor + Int128(((count - whole) * Double(factor) / 1_000).rounded()) * 1_000
            default: return nil
            }
            if self != .auto || Self.recognizedNanos.contains(nanos) {
                return nanos.flooredDivision(by: 1_000).quotient
            }
        }
        return nil
    }
}

/// What a Kafka Connect schema says of a field whose value does not speak for itself.
enum ConnectType: Equatable {
    /// The unscaled digits as big-endian two's complement.
    case decimal(scale: Int)
    /// A structure of `scale` and `value`.
    case variableDecimal
    case days
    case time(EpochUnit)
    case timestamp(EpochUnit)
    /// A string, so neither base64 nor digits in bytes.
    case text

    private static let named: [String: ConnectType] = [
        "io.debezium.data.VariableScaleDecimal": .variableDecimal,
        "io.debezium.time.Date": .days, "org.apache.kafka.connect.data.Date": .days,
        "io.debezium.time.Time": .time(.milliseconds), "org.apache.kafka.connect.data.Time": .time(.milliseconds),
        "io.debezium.time.MicroTime": .time(.microseconds), "io.debezium.time.NanoTime": .time(.nanoseconds),
        "io.debezium.time.Timestamp": .timestamp(.milliseconds),
        "org.apache.kafka.connect.data.Timestamp": .timestamp(.milliseconds),
        "io.debezium.time.MicroTimestamp": .timestamp(.microseconds),
        "io.debezium.time.NanoTimestamp": .timestamp(.nanoseconds),
    ]

    init?(name: String?) {
        guard let known = Self.named[name ?? ""] else { return nil }
        self = known
    }

    /// From a field of the schema that Connect's JSON converter sends with each event.
    init?(field: JSON) {
        if field["name"]?.string == "org.apache.kafka.connect.data.Decimal" {
            guard let scale = field["parameters"]?["scale"]?.string.flatMap({ Int($0) }) else { return nil }
            self = .decimal(scale: scale)
        } else if field["type"]?.string == "string" {
            self = .text
        } else {
            self.init(name: field["name"]?.string)
        }
    }

    /// The types of a row's fields, by name, in the schema of a Debezium event.
    static func fields(ofEvent schema: JSON?) -> [(name: String, type: ConnectType)] {
        let row = schema?["fields"]?.array?.first { $0["field"]?.string == "after" }
        return (row?["fields"]?.array ?? []).compactMap { field in
            ConnectType(field: field).map { (field["field"]?.string ?? "", $0) }
        }
    }

    /// For an inferred column; nil where the values tell.
    var dataType: DataType? {
        switch self {
        case .decimal, .variableDecimal: .numeric
        case .days: .date
        case .time: .time
        case .timestamp: .timestamp
        case .text: nil
        }
    }
}
