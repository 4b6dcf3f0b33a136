// An Avro schema (Apache Avro 1.11 specification, "Schema Declaration" and "Logical Types").
package import Base
package import Columnar

package indirect enum AvroSchema: Sendable {
    case null, boolean, int, long, float, double, bytes, string, uuid, date
    case fixed(Int)
    /// `size` is nil where the digits are `bytes`.
    case decimal(width: UInt8, scale: UInt8, size: Int?)
    case time(microsPerUnit: Int64)
    case timestamp(microsPerUnit: Int64, isUTC: Bool)
    case enumeration([String])
    case array(AvroSchema)
    case map(AvroSchema)
    case union([AvroSchema])
    case record([Field])

    package struct Field: Sendable {
        package var name: String
        package var aliases: [String]
        package var schema: AvroSchema
        package var defaultValue: JSON?
        /// The name that Kafka Connect gives the type, such as io.debezium.time.Date.
        package var connectName: String?
    }

    /// Throws `invalidValue` for what is no schema, and for a record that contains itself. `references` define
    /// names that the schema uses, each after those that it uses itself.
    package init(_ json: JSON, references: [JSON] = []) throws(LeibrixError) {
        var parser = Parser()
        for reference in references { _ = try parser.parse(reference, namespace: "") }
        self = try parser.parse(json, namespace: "")
    }

    /// A record's fields, also where the record may be null.
    package var fields: [Field] { if case .record(let fields) = unwrapped { fields } else { [] } }

    /// The other branch of a union with null.
    package var unwrapped: AvroSchema {
        guard case .union(let branches) = self else { return self }
        let others = branches.filter { if case .null = $0 { false } else { true } }
        return others.count == 1 ? others[0] : self
    }

    /// The column type for values of this schema. Nested values are JSON.
    package var dataType: DataType {
        switch unwrapped {
        case .boolean: .boolean
        case .int: .integer
        case .long: .bigInt
        case .float: .real
        case .double: .double
        case .bytes, .fixed: .blob
        case .null, .string, .enumeration, .union: .varchar
        case .uuid: .uuid
        case .date: .date
        case .decimal(let width, let scale, _): .decimal(width: width, scale: scale)
        case .time: .time
        case .timestamp(_, let isUTC): isUTC ? .timestampTZ : .timestamp
        case .array, .map, .record: .json
        }
    }

    private struct Parser {
        private static let namesMax = 1_000
        private static let logical: [String: AvroSchema] = [
            "string uuid": .uuid, "int date": .date,
            "int time-millis": .time(microsPerUnit: 1_000), "long time-micros": .time(microsPerUnit: 1),
            "long timestamp-millis": .timestamp(microsPerUnit: 1_000, isUTC: true),
            "long timestamp-micros": .timestamp(microsPerUnit: 1, isUTC: true),
            "long local-timestamp-millis": .timestamp(microsPerUnit: 1_000, isUTC: false),
            "long local-timestamp-micros": .timestamp(microsPerUnit: 1, isUTC: false),
        ]
        var named: [String: AvroSchema] = [
            "null": .null, "boolean": .boolean, "int": .int, "long": .long, "float": .float, "double": .double,
            "bytes": .bytes, "string": .string,
        ]

        mutating func parse(_ json: JSON?, namespace: String) throws(LeibrixError) -> AvroSchema {
            if let name = json?.string {
                guard let known = named[namespace + "." + name] ?? named[name] else {
                    throw invalid("type \"\(name)\" is unknown or recursive")
                }
                return known
            }
            if let branches = json?.array {
                return .union(
                    try branches.map { (branch) throws(LeibrixError) in try parse(branch, namespace: namespace) })
            }
            guard let json else { throw invalid("a type is missing") }
            guard let name = json["name"]?.string else { return try complex(json, namespace: namespace) }
            let full = name.contains(".") ? name : (json["namespace"]?.string ?? namespace) + "." + name
            let schema = try complex(json, namespace: full.split(separator: ".").dropLast().joined(separator: "."))
            guard named.count < Self.namesMax, named.updateValue(schema, forKey: full) == nil else {
                throw invalid("\"\(name)\" is defined twice, or there are over \(Self.namesMax) names")
            }
            return schema
        }

        private mutating func complex(_ json: JSON, namespace: String) throws(LeibrixError) -> AvroSchema {
            let (type, logicalType) = (json["type"]?.string ?? "", json["logicalType"]?.string ?? "")
            if let known = Self.logical[type + " " + logicalType] { return known }
            let size = type == "fixed" ? Int(json["size"]?.integer ?? -1) : nil
            let (width, scale) = (json["precision"]?.integer ?? 0, json["scale"]?.integer ?? 0)
            if logicalType == "decimal", type == "bytes" || size != nil, width > 0, (0...min(width, 38)).contains(scale)
            {
                return .decimal(width: UInt8(min(width, 38)), scale: UInt8(scale), size: size)
            }
            if let size { return .fixed(size) }
            switch type {
            case "enum": return .enumeration(json["symbols"]?.array?.compactMap(\.string) ?? [])
            case "array": return .array(try parse(json["items"], namespace: namespace))
            case "map": return .map(try parse(json["values"], namespace: namespace))
            case "record":
                var fields: [Field] = []
                for field in json["fields"]?.array ?? [] {
                    guard let name = field["name"]?.string else { throw invalid("a field has no name") }
                    let aliases = field["aliases"]?.array?.compactMap(\.string) ?? []
                    let schema = try parse(field["type"], namespace: namespace)
                    let branches = field["type"].map { $0.array ?? [$0] } ?? []
                    fields.append(
                        Field(
                            name: name, aliases: aliases, schema: schema, defaultValue: field["default"],
                            connectName: branches.compactMap { $0["connect.name"]?.string }.first))
                }
                return .record(fields)
            default: return try parse(json["type"], namespace: namespace)
            }
        }

        private func invalid(_ reason: String) -> LeibrixError {
            LeibrixError(.invalidValue, "the Avro schema cannot be read: \(reason)")
        }
    }
}
