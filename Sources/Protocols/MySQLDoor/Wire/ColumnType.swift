internal import SessionLink

/// The protocol's numbers for types.
enum FieldType: UInt8 {
    case oldDecimal, tiny, short, long, float, double, null, timestamp, longLong, int24, date, time, datetime, year
    case json = 245
    case decimal
    case blob = 252
    case varString
}

/// What a column is to a MySQL client. A type without a counterpart is its PostgreSQL text.
struct ColumnType {
    /// The declared length of a text without one: the longest VARCHAR, since tools will not group by TEXT.
    static let textLength = 16_383
    private static let text = ColumnType("varchar", .varString, .text, 4 * textLength)
    private static let json = ColumnType("json", .json, .other, 1 << 30)
    private static let byOID: [UInt32: ColumnType] = [
        16: .init("tinyint", .tiny, .boolean, 1), 21: .init("smallint", .short, .integer, 6),
        23: .init("int", .long, .integer, 11), 20: .init("bigint", .longLong, .integer, 20),
        700: .init("float", .float, .double, 12, decimals: 31),
        701: .init("double", .double, .double, 22, decimals: 31),
        1_700: .init("decimal", .decimal, .other, 67, decimals: 30), 1_082: .init("date", .date, .date, 10),
        1_083: .init("time", .time, .time, 17, decimals: 6),
        1_114: .init("datetime", .datetime, .datetime, 26, decimals: 6),
        1_184: .init("timestamp", .timestamp, .datetime, 26, decimals: 6),
        17: .init("longblob", .blob, .other, 1 << 30),
        114: json, 3_802: json, 19: text, 25: text, 1_042: text, 1_043: text,
    ]

    /// The branches of a CASE from type numbers to names.
    static let nameBranches = byOID.sorted { $0.key < $1.key }.map { "WHEN \($0) THEN '\($1.name)'" }.joined(
        separator: " ")

    private let name: String
    let field: FieldType
    private(set) var valueType: ValueType
    private(set) var length: Int
    private(set) var decimals: Int

    private init(_ name: String, _ field: FieldType, _ valueType: ValueType, _ length: Int, decimals: Int = 0) {
        (self.name, self.field, self.valueType, self.length, self.decimals) = (name, field, valueType, length, decimals)
    }

    init(_ column: ColumnDescription) {
        self = Self.byOID[column.oid] ?? ColumnType("text", .varString, .other, 4 * Self.textLength)
        let size = Int(column.modifier) - 4
        if size >= 0, valueType == .text { length = 4 * size }
        guard size >= 0, field == .decimal else { return }
        decimals = min(30, size & 0xFFFF)
        (valueType, length) = (.decimal(scale: decimals), size >> 16 + (decimals > 0 ? 2 : 1))
    }
}
