// PostgreSQL's names of types, and DuckDB's, as columns are stored. Where DuckDB has less than PostgreSQL says (numeric
// without a precision), the widest that it has is taken.
package import Base
package import Catalog
package import Columnar
internal import Doorway
package import SQLSyntax

/// The type of a column as it was declared.
package struct ColumnType: Sendable {
    package var type: DataType
    package var modifier: TypeModifier?
    /// smallserial, serial, bigserial
    package var isSerial = false
    package var userType: TableID?
    package var elementType: TableID?

    package init(
        type: DataType, modifier: TypeModifier? = nil, isSerial: Bool = false, userType: TableID? = nil,
        elementType: TableID? = nil
    ) {
        (self.type, self.modifier, self.isSerial, self.userType, self.elementType) = (
            type, modifier, isSerial, userType, elementType
        )
    }
}

extension ColumnType {
    /// A user's type, or an array of it.
    package init(_ own: TypeDefinition, dimensions: Int) {
        self.init(type: (0..<dimensions).reduce(own.storedType) { type, _ in .list(type) }, modifier: own.domain?.modifier)
        guard dimensions > 0 else {
            userType = own.id
            return
        }
        elementType = own.domain == nil ? nil : own.id
        // Nothing fits the elements of an array to other modifiers than lengths.
        if own.storedType != .varchar { modifier = nil }
    }

    /// nil for a name that is not PostgreSQL's: the engine may know it (STRUCT(…), MAP(…)).
    package init?(_ name: TypeName) throws(LeibrixError) {
        guard let element = try Self.element(name) else { return nil }
        self = element
        guard name.dimensions > 0 else { return }
        guard !isSerial else {
            throw LeibrixError(.notSupported, "array of serial is not implemented", hint: "Use an array of integer.", position: name.position)
        }
        for _ in 0..<name.dimensions { type = .list(type) }
    }

    private static let plain: [String: DataType] = [
        "smallint": .smallInt, "int2": .smallInt, "integer": .integer, "int": .integer, "int4": .integer, "bigint": .bigInt, "int8": .bigInt,
        "real": .real, "float4": .real, "double precision": .double, "float8": .double, "double": .double, "boolean": .boolean, "bool": .boolean,
        "text": .varchar, "string": .varchar, "name": .varchar, "bytea": .blob, "blob": .blob, "date": .date, "uuid": .uuid, "json": .json,
        "jsonb": .jsonb, "oid": .bigInt, "tinyint": .tinyInt, "hugeint": .hugeInt, "uhugeint": .unsignedHugeInt, "utinyint": .unsignedTinyInt,
        "usmallint": .unsignedSmallInt, "uinteger": .unsignedInteger, "ubigint": .unsignedBigInt, "timestamp_s": .timestampSeconds,
        "timestamp_ms": .timestampMillis, "timestamp_ns": .timestampNanos,
        "inet": .inet, "cidr": .cidr, "macaddr": .macaddr, "tsvector": .alias("tsvector", .varchar), "tsquery": .alias("tsquery", .varchar),
        "hstore": .alias("hstore", .varchar), "citext": .citext,
    ]
    private static let serials: [String: DataType] = [
        "serial": .integer, "serial4": .integer, "bigserial": .bigInt, "serial8": .bigInt, "smallserial": .smallInt, "serial2": .smallInt,
    ]
    private static let refused: Set<String> = [
        "money", "macaddr8", "xml", "point", "line", "lseg", "box", "path", "polygon", "circle", "pg_lsn",
    ]

    private static func element(_ name: TypeName) throws(LeibrixError) -> ColumnType? {
        if let type = serials[name.name] { return ColumnType(type: type, modifier: nil, isSerial: true) }
        if let type = plain[name.name] ?? DataType.rangeElements[name.name].map({ _ in .alias(name.name, .varchar) }) {
            guard name.modifiers.isEmpty else { throw noModifier(name) }
            return ColumnType(type: type, modifier: TypeModifier.implied[name.name])
        }
        switch name.name {
        case "numeric", "decimal", "dec": return try numeric(name)
        case "float":
            let digits = name.modifiers.first ?? 53
            guard (1...53).contains(digits) else { throw outOfRange("precision for type float must be between 1 and 53 bits", name) }
            return ColumnType(type: digits <= 24 ? .real : .double, modifier: nil)
        case "character varying", "varchar", "nvarchar": return ColumnType(type: .varchar, modifier: try length(name).map(TypeModifier.length) ?? .anyLength)
        case "character", "char", "bpchar", "nchar":
            let count = try length(name) ?? (name.name == "bpchar" ? nil : 1)
            return ColumnType(type: .varchar, modifier: count.map(TypeModifier.fixedLength))
        case "bit": return ColumnType(type: .bit, modifier: .fixedLength(try length(name) ?? 1))
        case "bit varying", "varbit": return ColumnType(type: .bit, modifier: try length(name).map(TypeModifier.length))
        default: return try temporal(name)
        }
    }

    private static func temporal(_ name: TypeName) throws(LeibrixError) -> ColumnType? {
        let type: DataType
        switch name.name {
        case "timestamp", "datetime": type = .timestamp
        case "timestamp with time zone", "timestamptz": type = .timestampTZ
        case "time": type = .time
        case "time with time zone", "timetz": type = .timeTZ
        case "interval": return ColumnType(type: .interval, modifier: name.modifiers.first.map { .fields(IntervalFields(modifier: Int32($0))) })
        case let other where refused.contains(other):
            throw LeibrixError(
                .notSupported, "type \"\(other)\" is not supported", hint: "Use text, numeric or another type that the engine has.", position: name.position)
        default: return nil
        }
        guard let precision = name.modifiers.first else { return ColumnType(type: type, modifier: nil) }
        guard (0...6).contains(precision) else { throw outOfRange("\(name.name)(\(precision)) precision must be between 0 and 6", name) }
        return ColumnType(type: type, modifier: precision == 6 ? nil : .precision(precision))
    }

    private static func numeric(_ name: TypeName) throws(LeibrixError) -> ColumnType {
        guard let width = name.modifiers.first else { return ColumnType(type: .numeric, modifier: nil) }
        let scale = name.modifiers.count > 1 ? name.modifiers[1] : 0
        // Nothing fits the elements of an array to a modifier.
        let (widths, scales) = name.dimensions == 0 ? (1...1_000, -1_000...1_000) : (1...38, 0...max(width, 0))
        guard widths.contains(width) else { throw outOfRange("NUMERIC precision \(width) must be between 1 and \(widths.upperBound)", name) }
        guard scales.contains(scale) else { throw outOfRange("NUMERIC scale \(scale) must be between \(scales.lowerBound) and \(scales.upperBound)", name) }
        guard width <= 38, (0...width).contains(scale) else { return ColumnType(type: .numeric, modifier: .digits(precision: width, scale: scale)) }
        let type = DataType.decimal(width: UInt8(width), scale: UInt8(scale))
        // Told apart from numeric as earlier releases stored it.
        return ColumnType(type: type, modifier: type.isEarlierNumeric ? .length(38) : nil)
    }

    private static func length(_ name: TypeName) throws(LeibrixError) -> Int? {
        guard let length = name.modifiers.first else { return nil }
        guard (1...10_485_760).contains(length) else { throw outOfRange("length for type \(name.name) must be between 1 and 10485760", name) }
        return length
    }

    private static func outOfRange(_ message: String, _ name: TypeName) -> LeibrixError {
        LeibrixError(.invalidOption, message, hint: "Change the number in brackets.", position: name.position)
    }

    private static func noModifier(_ name: TypeName) -> LeibrixError {
        LeibrixError(
            .syntax, "type modifier is not allowed for type \"\(name.name)\"", hint: "Leave the brackets out.", position: name.position)
    }
}

extension TypeModifier {
    /// Of the types that are held as wider ones: the bytes of a `name`, and the bits of an `oid`.
    fileprivate static let implied: [String: TypeModifier] = ["name": .precision(63), "oid": .precision(32)]

    /// Whether it comes from a type's name, and was not written.
    package var isImplied: Bool { Self.implied.values.contains(self) }
}

extension TableColumn {
    /// The column's type as PostgreSQL writes it, for messages.
    package var declaredType: String {
        switch (type.base, modifier) {
        case (.varchar, .length(let length)?): modifier == .anyLength ? "character varying" : "character varying(\(length))"
        case (.list(.varchar), .length(let length)?): modifier == .anyLength ? "character varying[]" : "character varying(\(length))[]"
        case (.varchar, .fixedLength(let length)?): "character(\(length))"
        case (.list(.varchar), .fixedLength(let length)?): "character(\(length))[]"
        case (.bit, .length(let length)?): "bit varying(\(length))"
        case (.bit, .fixedLength(let length)?): "bit(\(length))"
        case (.interval, .fields(let fields)?): fields.sql
        default: type.postgresName
        }
    }
}

extension DataType {
    /// A text in canonical form: see `JSONBText`.
    package static let jsonb = DataType.alias("jsonb", .varchar)
    package var isJSONB: Bool { self == .jsonb }

    /// Texts in the form that the engine's casts give them.
    static let inet = DataType.alias("inet", .varchar)
    static let cidr = DataType.alias("cidr", .varchar)
    static let macaddr = DataType.alias("macaddr", .varchar)

    /// The type as PostgreSQL names it in messages.
    package var postgresName: String {
        if self == .numeric { return "numeric" }
        return switch base {
        case .boolean: "boolean"
        case .smallInt, .tinyInt, .unsignedTinyInt: "smallint"
        case .integer, .unsignedSmallInt: "integer"
        case .bigInt, .unsignedInteger: "bigint"
        case .real: "real"
        case .double: "double precision"
        case .decimal(let width, let scale): "numeric(\(width),\(scale))"
        case .varchar: if self == .json { "json" } else if case .alias(let name, _) = self { name } else { "text" }
        case .blob: "bytea"
        case .date: "date"
        case .time: "time without time zone"
        case .timeTZ: "time with time zone"
        case .timestamp: "timestamp without time zone"
        case .timestampTZ: "timestamp with time zone"
        case .interval: "interval"
        case .uuid: "uuid"
        case .list(let element): element.postgresName + "[]"
        default: description
        }
    }
}
