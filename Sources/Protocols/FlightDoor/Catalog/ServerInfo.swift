// The constant answers: GetSqlInfo and GetXdbcTypeInfo.
internal import Base
internal import ValueFormats

enum ServerInfo {
    private static let entries = ArrowTable.Field.required(
        "entries", .structure([.required("key", .int32), .optional("value", .list(.optional("item", .int32)))]))

    static let table = ArrowTable([
        .required("info_name", .integer(bits: 32, isSigned: false)),
        .required(
            "value",
            .denseUnion([
                .optional("string_value"), .optional("bool_value", .boolean),
                .optional("bigint_value", .integer(bits: 64, isSigned: true)), .optional("int32_bitmask", .int32),
                .optional("string_list", .list(.optional("item"))),
                .optional("int32_to_int32_list_map", .map(entries: entries)),
            ])),
    ])

    /// By their numbers in the enumeration SqlInfo.
    private static let values: [Int64: JSON] = [
        0: "Leibrix",
        2: "1.4",  // Arrow format version
        3: .bool(false),  // read-only
        4: .bool(true),  // SQL
        5: .bool(false),  // Substrait
        8: .integer(2),  // transactions with savepoints
        9: .bool(true),  // cancellation
        10: .bool(true),  // bulk ingest
        11: .bool(true),  // bulk ingest in transactions
        500: .bool(false),  // DDL of catalogs
        501: .bool(true),  // DDL of schemas
        502: .bool(true),  // DDL of tables
        503: .integer(3),  // identifiers fold to lower case
        504: "\"",  // identifier quote
        505: .integer(0),  // quoted identifiers do not fold
        506: .bool(false),  // all tables are selectable
        507: .integer(0),  // NULL sorts high
        508: ["DATASET", "ILIKE", "LIMIT", "OFFSET", "QUALIFY", "RETURNING", "SINK", "STREAM", "TENANT"],
        509: ["abs", "ceil", "exp", "floor", "ln", "log", "mod", "power", "round", "sign", "sqrt", "trunc"],
        510: ["concat", "left", "length", "lower", "ltrim", "repeat", "replace", "right", "rtrim", "substr", "upper"],
        511: ["current_database", "current_schema", "current_user", "version"],
        512: ["current_date", "date_part", "date_trunc", "now"],
        513: "\\",  // escape in patterns
        514: "$",  // further characters of names
        515: .bool(true),  // column aliases
        516: .bool(true),  // NULL + value is NULL
        518: .bool(true),  // table aliases
        519: .bool(false),  // table aliases must differ from table names
        520: .bool(true),  // expressions in ORDER BY
        521: .bool(true),  // ORDER BY columns that are not selected
        523: .bool(true),  // LIKE … ESCAPE
        524: .bool(true),  // NOT NULL
        529: "schema",
        530: "procedure",
        531: "database",
        532: .bool(true),  // the catalog comes first in a name
        556: .bool(true),  // the largest row includes blobs
        563: .bool(true),  // transactions
        572: .bool(true),  // batch updates
        573: .bool(true),  // savepoints
    ]

    /// Drivers read these as 64-bit numbers: 541 to 561 are maxima, where 0 means none or unknown, and 562 is the
    /// default isolation level, READ COMMITTED.
    private static let bigints: [Int64: JSON] = Dictionary(
        uniqueKeysWithValues: (Int64(541)...562).filter { $0 != 556 }.map { ($0, JSON.integer($0 == 562 ? 2 : 0)) })

    /// All rows where none is asked for.
    static func rows(_ wanted: Set<UInt64>, version: String) -> [[JSON]] {
        let all = values.merging(bigints) { $1 }.merging([1: .string(version)]) { $1 }.sorted { $0.key < $1.key }
        return all.filter { wanted.isEmpty || wanted.contains(UInt64($0.key)) }.map { number, value in
            let member: Int64 =
                switch value {
                case .string: 0
                case .bool: 1
                case .integer: bigints[number] == .none ? 3 : 2
                default: 4
                }
            return [.integer(number), .array([.integer(member), value])]
        }
    }

    static let typeTable = ArrowTable([
        .required("type_name"), .required("data_type", .int32), .optional("column_size", .int32),
        .optional("literal_prefix"), .optional("literal_suffix"), .optional("create_params", .list(.required("item"))),
        .required("nullable", .int32), .required("case_sensitive", .boolean), .required("searchable", .int32),
        .optional("unsigned_attribute", .boolean), .required("fixed_prec_scale", .boolean),
        .optional("auto_increment", .boolean), .optional("local_type_name"), .optional("minimum_scale", .int32),
        .optional("maximum_scale", .int32), .required("sql_data_type", .int32), .optional("datetime_subcode", .int32),
        .optional("num_prec_radix", .int32), .optional("interval_precision", .int32),
    ])

    /// In the order of their XDBC codes. Only numbers have digits.
    private static let types: [(name: String, code: Int64, digits: Int64?)] = [
        ("boolean", -7, nil), ("bigint", -5, 19), ("bytea", -3, nil), ("numeric", 3, 38), ("integer", 4, 10),
        ("smallint", 5, 5), ("real", 7, 7), ("double precision", 8, 15), ("interval", 10, nil), ("text", 12, nil),
        ("date", 91, nil), ("time", 92, nil), ("timestamp", 93, nil), ("timestamptz", 93, nil),
    ]

    static func typeRows(code wanted: Int64?) -> [[JSON]] {
        types.filter { $0.code == wanted ?? $0.code }.map { name, code, digits in
            let (isNumeric, no, nullable, searchable) = (
                name == "numeric", JSON.bool(false), JSON.integer(1), JSON.integer(3)
            )
            let quote: JSON = digits == nil ? "'" : .null
            let parameters: JSON = isNumeric ? ["precision", "scale"] : .null
            let radix: JSON = digits == nil ? .null : .integer(10)
            return [
                .string(name), .integer(code), .optional(digits), quote, quote, parameters, nullable,
                .bool(name == "text"),
                searchable, no, no, no, .string(name), .integer(0), .integer(isNumeric ? 38 : 0), .integer(code), .null,
                radix, .null,
            ]
        }
    }
}
