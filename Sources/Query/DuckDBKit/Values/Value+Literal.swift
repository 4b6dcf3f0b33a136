// Values as SQL text that DuckDB reads back as the same value and type.
internal import Base
public import Columnar

extension Value {
    public var duckDBLiteral: String {
        switch self {
        case .null: "NULL"
        case .boolean(let value): value ? "true" : "false"
        case .integer(let value): "(\(value))::BIGINT"
        case .unsigned(let value): "\(value)::UBIGINT"
        case .hugeInt(let value): "(\(value))::HUGEINT"
        case .unsignedHugeInt(let value): "\(value)::UHUGEINT"
        case .real(let value): "'\(value)'::REAL"
        case .double(let value): "'\(value)'::DOUBLE"
        case .decimal(let digits, let width, let scale): "'\(Value.decimalText(digits, scale: scale))'::DECIMAL(\(width),\(scale))"
        case .string(let text): sqlString(text)
        case .blob(let bytes): "from_hex('\(Value.hexadecimal(bytes))')"
        case .date(let days) where days.magnitude >= Int32.max: "'\(days < 0 ? "-" : "")infinity'::DATE"
        case .timestamp(let micros) where micros.magnitude >= Int64.max: "'\(micros < 0 ? "-" : "")infinity'::TIMESTAMP"
        case .timestampTZ(let micros) where micros.magnitude >= Int64.max: "'\(micros < 0 ? "-" : "")infinity'::TIMESTAMPTZ"
        case .date(let days): "('1970-01-01'::DATE + \(days))::DATE"
        case .time(let micros): "make_time(\(micros / 3_600_000_000), \(micros / 60_000_000 % 60), \(Double(micros % 60_000_000) / 1e6))"
        case .timeTZ: "'\(shownText)'::TIMETZ"
        case .timestamp(let micros): "make_timestamp(\(micros))"
        case .timestampTZ(let micros): "(make_timestamp(\(micros)) AT TIME ZONE 'UTC')"
        case .timestampNanos(let nanos): "make_timestamp_ns(\(nanos))"
        case .interval(let months, let days, let micros):
            "'\(months) months \(days) days \(micros) microseconds'::INTERVAL"
        case .uuid(let bits): "'\(Value.uuidText(bits))'::UUID"
        case .list(let items): "ARRAY[\(items.map(\.duckDBLiteral).joined(separator: ", "))]"
        case .structure(let fields) where fields.contains(where: \.name.isEmpty): "ROW(\(fields.map(\.value.duckDBLiteral).joined(separator: ", ")))"
        case .structure(let fields):
            "{\(fields.map { "\(sqlString($0.name)): \($0.value.duckDBLiteral)" }.joined(separator: ", "))}"
        case .map(let entries):
            "MAP {\(entries.map { "\($0.key.duckDBLiteral): \($0.value.duckDBLiteral)" }.joined(separator: ", "))}"
        }
    }
}
