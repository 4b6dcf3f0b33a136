package import Base

/// A type of a Delta table's schema, and its SQL.
package indirect enum DeltaType: Sendable {
    package struct Field: Sendable {
        package var name: String
        /// What the data files call it.
        package var stored: String
        package var type: DeltaType
    }

    /// Of Spark's `NULL AS x`: no file has such a column.
    case void
    case plain(sql: String)
    case list(DeltaType)
    case map(DeltaType, DeltaType)
    case structure([Field])

    private static let names = [
        "string": "VARCHAR", "long": "BIGINT", "integer": "INTEGER", "short": "SMALLINT", "byte": "TINYINT", "float": "FLOAT", "double": "DOUBLE",
        "boolean": "BOOLEAN", "binary": "BLOB", "date": "DATE", "timestamp": "TIMESTAMPTZ", "timestamp_ntz": "TIMESTAMP",
    ]

    /// nil where a type is not known.
    package static func make(_ json: JSON?, isMapped: Bool) -> DeltaType? {
        if let name = json?.string {
            guard name.hasPrefix("decimal(") else { return name == "void" ? .void : names[name].map { .plain(sql: $0) } }
            let sizes = name.split { !$0.isNumber }.compactMap { UInt8($0) }
            return sizes.count == 2 ? .plain(sql: "DECIMAL(\(sizes[0]), \(sizes[1]))") : nil
        }
        let inner = { (part: String) in make(json?[part], isMapped: isMapped) }
        switch json?["type"]?.string {
        case "array": return inner("elementType").map { .list($0) }
        case "map": return inner("keyType").flatMap { key in inner("valueType").map { .map(key, $0) } }
        default:
            guard let written = json?["fields"]?.array else { return nil }
            let fields = written.compactMap { field -> Field? in
                guard let name = field["name"]?.string, let type = make(field["type"], isMapped: isMapped) else { return nil }
                return Field(name: name, stored: isMapped ? physicalName(field) ?? name : name, type: type)
            }
            return fields.count == written.count ? .structure(fields) : nil
        }
    }

    /// With column mapping: what data files, statistics and partition values call a field.
    package static func physicalName(_ field: JSON) -> String? {
        field["metadata"]?["delta.columnMapping.physicalName"]?.string
    }

    package var isNested: Bool {
        switch self {
        case .void, .plain: false
        case .list, .map, .structure: true
        }
    }

    package var hasVoid: Bool {
        switch self {
        case .void: true
        case .plain: false
        case .list(let element): element.hasVoid
        case .map(let key, let value): key.hasVoid || value.hasVoid
        case .structure(let fields): fields.contains(where: \.type.hasVoid)
        }
    }

    package func sql(by name: (Field) -> String) -> String {
        switch self {
        case .void: "INTEGER"
        case .plain(let sql): sql
        case .list(let element): element.sql(by: name) + "[]"
        case .map(let key, let value): "MAP(\(key.sql(by: name)), \(value.sql(by: name)))"
        case .structure(let fields): "STRUCT(\(fields.map { "\(sqlIdentifier(name($0))) \($0.type.sql(by: name))" }.joined(separator: ", ")))"
        }
    }

    /// An expression whose fields have the files' names, with the table's. No cast does that: it matches fields by name.
    package func renamed(_ value: String, depth: Int = 0) -> String {
        guard sql(by: \.name) != sql(by: \.stored) else { return value }
        let item = "__lbx_item\(depth)"
        switch self {
        case .void, .plain: return value
        case .list(let element): return "list_transform(\(value), lambda \(item): \(element.renamed(item, depth: depth + 1)))"
        case .map(let key, let mapped):
            let entry = DeltaType.structure([Field(name: "key", stored: "key", type: key), Field(name: "value", stored: "value", type: mapped)])
            return "map_from_entries(\(DeltaType.list(entry).renamed("map_entries(\(value))", depth: depth)))"
        case .structure(let fields):
            let members = fields.map {
                "\(sqlIdentifier($0.name)) := \($0.type.renamed("struct_extract(\(value), \(sqlString($0.stored)))", depth: depth))"
            }
            return "CASE WHEN \(value) IS NOT NULL THEN struct_pack(\(members.joined(separator: ", "))) END"
        }
    }
}
