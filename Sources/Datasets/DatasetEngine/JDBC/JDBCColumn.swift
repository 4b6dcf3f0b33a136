// What a column of a JDBC result becomes here. Drivers report some types under a code that would lose values, such as
// PostgreSQL's timestamptz as TIMESTAMP and its money as DOUBLE, so the source's own name for the type comes first.
internal import Base
internal import Catalog

struct JDBCColumn: Sendable {
    /// A type of ours, and the reader of jdbc/Cell.java that gives its text.
    typealias Mapping = (type: String, reader: String)

    private static let text: Mapping = ("VARCHAR", "text")
    private static let digitsMax = 38
    private static let arrayElements: [String: String] = [
        "bool": "BOOLEAN", "boolean": "BOOLEAN", "int2": "SMALLINT", "smallint": "SMALLINT", "int4": "INTEGER",
        "integer": "INTEGER", "int8": "BIGINT", "bigint": "BIGINT", "float4": "FLOAT", "real": "FLOAT",
        "float8": "DOUBLE", "double precision": "DOUBLE", "text": "VARCHAR", "varchar": "VARCHAR",
        "character varying": "VARCHAR", "uuid": "UUID",
    ]

    let name: String
    /// As java.sql.JDBCType names it; a vendor's own code is its number.
    private let code: String
    /// The source's name for the type, in lower case.
    let typeName: String
    private let precision: Int
    private let scale: Int
    private let isSigned: Bool

    init(_ json: JSON) {
        name = json["name"]?.string ?? ""
        code = json["code"]?.string ?? ""
        typeName = json["type"]?.string?.lowercased() ?? ""
        precision = Int(json["precision"]?.integer ?? 0)
        scale = Int(json["scale"]?.integer ?? 0)
        isSigned = json["signed"]?.bool ?? true
    }

    /// nil for a type that has no text. `product` is the source's name for itself. `servesNanos` is true where the
    /// dataset has the column as TIMESTAMP_NS already, which it keeps.
    func mapping(_ options: JDBCOptions, product: String, servesNanos: Bool) -> Mapping? {
        switch (code, typeName) {
        case (_, "uuid"), (_, "uniqueidentifier"): ("UUID", "text")
        case (_, "json"), (_, "jsonb"): ("JSON", "text")
        case (_, "timestamptz"), (_, "timestampltz"), (_, "datetimeoffset"), (_, "timestamp with local time zone"),
            (_, "timestamp with time zone"), ("TIMESTAMP_WITH_TIMEZONE", _):
            ("TIMESTAMPTZ", "instant")
        case (_, "binary_float"): ("FLOAT", "float")
        case (_, "binary_double"): ("DOUBLE", "double")
        case ("REAL", _) where product == "SQLite": ("DOUBLE", "double")
        // Microseconds reach the year 9999, which many tables have for "no end".
        case ("TIMESTAMP", _) where options.allowsRounding && !servesNanos: ("TIMESTAMP", "timestamp")
        case ("DOUBLE", "money"), (_, "timetz"): Self.text
        // MySQL's TIME is a duration of up to 838 hours, and its tinyint(1) holds more than 0 and 1.
        case ("TIME", _) where product == "MySQL" || product == "MariaDB": Self.text
        case ("BIT", "tinyint"), ("BOOLEAN", "tinyint"), (_, "year"): ("SMALLINT", "long")
        case ("BIT", _) where precision > 1: product == "PostgreSQL" ? Self.text : ("BLOB", "bytes")
        case (_, "decfloat"): Self.decimal(Self.digitsMax, options.decimalScale)
        // Snowflake reports whole numbers of 38 digits as BIGINT.
        case ("NUMERIC", _), ("DECIMAL", _), ("BIGINT", "number"): decimal(options)
        default: standardMapping
        }
    }

    private var standardMapping: Mapping? {
        switch code {
        case "BIT", "BOOLEAN": ("BOOLEAN", "boolean")
        case "TINYINT": (isSigned ? "TINYINT" : "SMALLINT", "long")
        case "SMALLINT": (isSigned ? "SMALLINT" : "INTEGER", "long")
        case "INTEGER": (isSigned ? "INTEGER" : "BIGINT", "long")
        case "BIGINT": isSigned ? ("BIGINT", "long") : Self.decimal(20, 0)
        case "REAL": ("FLOAT", "float")
        case "FLOAT", "DOUBLE": ("DOUBLE", "double")
        case "CHAR", "NCHAR": ("VARCHAR", "padded")
        case "BINARY", "VARBINARY", "LONGVARBINARY", "BLOB": ("BLOB", "bytes")
        case "DATE": ("DATE", "date")
        case "TIME" where scale <= 6: ("TIME", "time")
        case "TIMESTAMP": scale <= 6 ? ("TIMESTAMP", "timestamp") : ("TIMESTAMP_NS", "nanos")
        case "ARRAY": Self.arrayElements[elementName].map { ($0 + "[]", "array") } ?? Self.text
        case "JAVA_OBJECT", "REF", "REF_CURSOR": nil
        default: Self.text
        }
    }

    /// PostgreSQL writes `_int4`, the standard `integer array`.
    private var elementName: String {
        typeName.hasSuffix(" array") ? String(typeName.dropLast(6).prefix { $0 != "(" }) : String(typeName.dropFirst())
    }

    /// A decimal without a declared scale has the precision 0 or, at Oracle, the scale -127.
    /// NUMBER(5, -2) has seven digits.
    private func decimal(_ options: JDBCOptions) -> Mapping {
        guard precision > 0, (-84...Self.digitsMax).contains(scale) else {
            return Self.decimal(Self.digitsMax, options.decimalScale)
        }
        return Self.decimal(min(max(precision - min(scale, 0), scale), Self.digitsMax), max(scale, 0))
    }

    private static func decimal(_ precision: Int, _ scale: Int) -> Mapping {
        ("DECIMAL(\(precision), \(scale))", "decimal \(precision) \(scale)")
    }
}
