/// The types that generated columns and expressions have, each with values that are likely to be got wrong: the smallest and the
/// largest, leap days, infinities, texts that look like something else.
enum SQLKind: String, CaseIterable {
    case int2, int4, int8, float8, numeric, bool, text, date, timestamp, timestamptz, interval, uuid, bytea, jsonb

    /// How columns of it are declared.
    var declarations: [String] {
        switch self {
        case .int2: ["smallint"]
        case .int4: ["integer"]
        case .int8: ["bigint"]
        case .float8: ["double precision"]
        case .numeric: ["numeric(12,2)", "numeric(9,0)", "numeric(18,6)", "numeric(38,0)", "numeric"]
        case .text: ["text", "varchar(12)", "varchar"]
        default: [rawValue]
        }
    }

    /// As they stand between quotes.
    var common: [String] {
        switch self {
        case .int2, .int4, .int8: ["0", "1", "2", "3", "5", "7", "10", "-1", "-4", "100"]
        case .float8: ["0", "1", "1.5", "-2.25", "0.1", "100", "1e10"]
        case .numeric: ["0", "1", "0.5", "2.25", "-3.75", "10.00", "99", "0.01"]
        case .bool: ["t", "f"]
        case .text: ["a", "b", "abc", "ABC", "x y", "12", "7"]
        case .date: ["2024-01-01", "2024-01-31", "2023-06-15", "2020-02-29"]
        case .timestamp: ["2024-01-01 00:00:00", "2024-01-31 12:30:45", "2023-06-15 23:59:59.5"]
        case .timestamptz: ["2024-01-01 00:00:00+00", "2024-07-31 12:30:45+02", "2023-06-15 23:59:59.5-05"]
        case .interval: ["1 day", "2 hours", "1 month", "90 minutes"]
        case .uuid: ["00000000-0000-0000-0000-000000000001", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"]
        case .bytea: ["\\x01", "\\xdeadbeef"]
        case .jsonb: ["{\"a\": 1}", "[1, 2]", "\"x\"", "3"]
        }
    }

    var boundary: [String] {
        switch self {
        case .int2: ["32767", "-32768"]
        case .int4: ["2147483647", "-2147483648", "32768"]
        case .int8: ["9223372036854775807", "-9223372036854775808", "2147483648"]
        case .float8: ["NaN", "Infinity", "-Infinity", "1e300", "1e-300", "-0"]
        case .numeric: ["99999999", "-99999999", "0.000001", "123456.5"]
        case .bool: ["t", "f"]
        case .text: ["", " ", "a%", "a_c", "a\\b", "it's", "äöü", "日本", "NULL", " 7", "{a,b}"]
        case .date: ["0001-01-01", "9999-12-31", "1900-02-28", "infinity", "-infinity", "0044-03-15 BC"]
        case .timestamp: ["1970-01-01 00:00:00", "1969-12-31 23:59:59.999999", "2000-02-29 00:00:00.000001", "infinity", "-infinity"]
        case .timestamptz: ["1970-01-01 00:00:00+00", "2024-03-31 01:00:00+00", "2024-10-27 02:30:00+02", "infinity", "-infinity"]
        case .interval: ["0", "-1 days +02:00:00", "1 year 2 mons 3 days 04:05:06.789", "24 hours", "30 days"]
        case .uuid: ["ffffffff-ffff-ffff-ffff-ffffffffffff", "00000000-0000-0000-0000-000000000000"]
        case .bytea: ["\\x", "\\x00", "\\x5c27"]
        case .jsonb: ["{}", "null", "{\"b\": 1, \"a\": [true, null]}", "1.50", "[]"]
        }
    }

    /// A constant that has the type by itself. Numbers within the type's own range stand as they are.
    func literal(_ value: String, isPlain: Bool) -> String {
        switch self {
        case .int4 where value != "-2147483648", .numeric where value.contains("."): return value.first == "-" ? "(\(value))" : value
        case .bool: return value == "t" ? "true" : "false"
        case .text where isPlain: return Self.quoted(value)
        default: return "\(Self.quoted(value))::\(rawValue)"
        }
    }

    static func quoted(_ value: String) -> String { "'" + value.split(separator: "'", omittingEmptySubsequences: false).joined(separator: "''") + "'" }
}
