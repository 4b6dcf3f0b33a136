internal import Catalog
package import Columnar

/// A type as PostgreSQL has it: pg_type's number and pg_attribute's modifier, -1 for none.
package struct SQLType: Sendable, Hashable {
    package var oid: UInt32
    package var modifier: Int32

    package init(_ oid: UInt32, modifier: Int32 = -1) { (self.oid, self.modifier) = (oid, modifier) }

    /// nil for what PostgreSQL has no type of its own for.
    package init?(_ type: DataType) {
        switch type.base {
        case .null, .map, .union, .other, .structure, .enumeration: return nil
        case .list(let element) where SQLType(element) == nil, .array(let element, _) where SQLType(element) == nil: return nil
        case .timestampNanos, .list(.timestampNanos), .timeNS: self = SQLType(type.postgres.oid).withNanoseconds
        default: self.init(type.postgres.oid, modifier: type.postgres.modifier)
        }
    }

    /// The engine's type for a parameter of it; nil for those that the engine is left to find: names, numbers of objects, users' types.
    package var parameterType: DataType? {
        if hasNanoseconds, oid == PostgresOID.time { return .timeNS }
        if hasNanoseconds { return oid == PostgresOID.timestamp ? .timestampNanos : .list(.timestampNanos) }
        guard let type = PostgresType[oid], let element = type.isArray ? PostgresType[type.elementOID] : type else { return nil }
        return element.isOfValues ? type.dataType : nil
    }

    /// The engine's timestamp of nanoseconds is a `timestamp(9)` here, and its time a `time(9)`. Other types stay.
    package var withNanoseconds: SQLType { hasSeconds ? SQLType(oid, modifier: 9) : self }
    var hasNanoseconds: Bool { hasSeconds && modifier == 9 }
    private var hasSeconds: Bool {
        [PostgresOID.timestamp, PostgresOID.timestampArray, PostgresOID.time].contains(oid)
    }

    /// The name in a cast that gives a constant this type. nil for texts, which need none, and for arrays whose elements' modifiers would be lost.
    var castName: String? {
        guard let type = PostgresType[oid] else { return nil }
        let isText: Bool = type.category == "S" && type.name != "citext"
        guard type.isArray else { return type.isOfValues && !isText ? type.name : nil }
        guard let element = PostgresType[type.elementOID], element.isOfValues, !["numeric", "bpchar"].contains(element.name) else { return nil }
        return element.name + "[]"
    }
}

extension PostgresType {
    fileprivate var isOfValues: Bool { kind == .range || kind == .multirange || Self.namesOfValues.contains(name) }

    private static let namesOfValues: Set<String> = [
        "bool", "int2", "int4", "int8", "float4", "float8", "numeric", "text", "varchar", "bpchar", "bytea", "date", "time", "timetz", "timestamp", "timestamptz",
        "interval", "uuid", "json", "jsonb", "inet", "cidr", "macaddr", "tsvector", "tsquery", "citext",
    ]
}

/// Numbers of pg_type that the analyzer names.
package enum PostgresOID {
    static let bool: UInt32 = 16
    static let bytea: UInt32 = 17
    package static let name: UInt32 = 19
    static let int8: UInt32 = 20
    static let int2: UInt32 = 21
    static let int4: UInt32 = 23
    package static let text: UInt32 = 25
    static let json: UInt32 = 114
    package static let unknown: UInt32 = 705
    package static let varcharArray: UInt32 = 1015
    package static let bpchar: UInt32 = 1042
    package static let varchar: UInt32 = 1043
    static let time: UInt32 = 1083
    static let timestamp: UInt32 = 1114
    static let timestampArray: UInt32 = 1115
    static let interval: UInt32 = 1186
    package static let numeric: UInt32 = 1700
    static let record: UInt32 = 2249
    static let any: UInt32 = 2276
    package static let void: UInt32 = 2278
    static let jsonb: UInt32 = 3802
}
