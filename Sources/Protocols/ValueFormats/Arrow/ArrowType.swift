// What each type is in Arrow. One without an exact counterpart (numeric without a precision, uuid, json, enumerations) is its PostgreSQL text.
// For Flight SQL, see ArrowNumeric.
internal import Columnar

struct ArrowType {
    /// The numbers of the union `Type` in Arrow's Schema.fbs.
    enum Kind: Int {
        case integer = 2
        case float, binary, text, boolean, decimal, date, time, timestamp, interval, list, structure, union
        case map = 17
    }

    let kind: Kind
    private let fields: [FlatBuffer?]
    private let children: [FlatBuffer]

    init(_ kind: Kind, _ numbers: Int..., zone: String? = nil, children: [FlatBuffer] = []) {
        (self.kind, self.children) = (kind, children)
        fields = numbers.map { .number($0) } + [zone.map { .text($0) }]
    }

    static func of(_ type: DataType) -> ArrowType {
        let (seconds, millis, micros, nanos) = (0, 1, 2, 3)
        return switch type {
        case .boolean: .init(.boolean)
        case .tinyInt, .smallInt, .integer, .bigInt: .init(.integer, type.physicalWidth * 8, 1)
        case .unsignedTinyInt, .unsignedSmallInt, .unsignedInteger, .unsignedBigInt: .init(.integer, type.physicalWidth * 8, 0)
        case .real, .double: .init(.float, type.physicalWidth / 4)
        case .decimal(let width, let scale): .init(.decimal, Int(width), Int(scale))
        case .hugeInt: .init(.decimal, 38, 0)
        case .blob: .init(.binary)
        case .date: .init(.date, 0)
        case .time: .init(.time, micros, 64)
        case .timeNS: .init(.time, nanos, 64)
        case .timestampSeconds: .init(.timestamp, seconds)
        case .timestampMillis: .init(.timestamp, millis)
        case .timestamp: .init(.timestamp, micros)
        case .timestampNanos: .init(.timestamp, nanos)
        case .timestampTZ: .init(.timestamp, micros, zone: "UTC")
        // Months, days and nanoseconds.
        case .interval: .init(.interval, 2)
        case .list(let element), .array(let element, _): .init(.list, children: [of(element).field("item")])
        case .structure(let fields): .init(.structure, children: fields.map { of($0.type).field($0.name) })
        case .map(let key, let value):
            .init(
                .map,
                children: [ArrowType(.structure, children: [of(key).field("key", isNullable: false), of(value).field("value")]).field("entries", isNullable: false)])
        default: .init(.text)
        }
    }

    func field(_ name: String, isNullable: Bool = true, metadata: KeyValuePairs<String, String> = [:]) -> FlatBuffer {
        let pairs = metadata.map { FlatBuffer.table([.text($0.key), .text($0.value)]) }
        return .table(
            [.text(name), .number(isNullable ? 1 : 0), .number(kind.rawValue), .table(fields), nil, .tables(children)]
                + (pairs.isEmpty ? [] : [.tables(pairs)]))
    }
}
