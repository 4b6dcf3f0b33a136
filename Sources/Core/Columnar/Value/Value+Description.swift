/// As the cases are written: `integer(5)`. Logs and tests print rows by the thousand, and what Swift prints by itself it finds out by reflection, a
/// hundred times slower.
extension Value: CustomStringConvertible, CustomDebugStringConvertible {
    public var description: String {
        switch self {
        case .null: "null"
        case .boolean(let value): "boolean(\(value))"
        case .integer(let value): "integer(\(value))"
        case .unsigned(let value): "unsigned(\(value))"
        case .hugeInt(let value): "hugeInt(\(value))"
        case .unsignedHugeInt(let value): "unsignedHugeInt(\(value))"
        case .real(let value): "real(\(value))"
        case .double(let value): "double(\(value))"
        case .decimal(let value, let width, let scale): "decimal(\(value), width: \(width), scale: \(scale))"
        case .string(let value): "string(\(value.debugDescription))"
        case .blob(let value): "blob(\(value))"
        case .date(let value): "date(\(value))"
        case .time(let value): "time(\(value))"
        case .timeTZ(let value, let offset): "timeTZ(\(value), offset: \(offset))"
        case .timestamp(let value): "timestamp(\(value))"
        case .timestampTZ(let value): "timestampTZ(\(value))"
        case .timestampNanos(let value): "timestampNanos(\(value))"
        case .interval(let months, let days, let micros): "interval(months: \(months), days: \(days), micros: \(micros))"
        case .uuid(let value): "uuid(\(value))"
        case .list(let values): "list(\(values))"
        case .structure(let fields): "structure([\(fields.map { "\($0.name): \($0.value.description)" }.joined(separator: ", "))])"
        case .map(let entries): "map([\(entries.map { "\($0.key.description): \($0.value.description)" }.joined(separator: ", "))])"
        }
    }

    public var debugDescription: String { description }
}
