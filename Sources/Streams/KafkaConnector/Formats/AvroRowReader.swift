// Schema evolution: a record is decoded with the schema that wrote it, and its fields find their columns by name.
// The subject's latest schema supplies aliases, and defaults for the fields that older records lack.
internal import Avro
internal import Base
internal import Columnar
internal import Connectors

struct AvroRowReader {
    private let columns: [DataType.Field]
    private var positions: [String: Int] = [:]
    private var defaults: [Value.Field] = []

    init(_ columns: [DataType.Field], latest: [AvroSchema.Field]) {
        self.columns = columns
        for (position, column) in columns.enumerated() { positions[column.name.lowercased()] = position }
        for field in latest {
            let names = ([field.name] + field.aliases).map { $0.lowercased() }
            guard let position = names.compactMap({ positions[$0] }).first else { continue }
            for name in names where positions[name] == nil { positions[name] = position }
            if let json = field.defaultValue, !json.isNull {
                defaults.append(Value.Field(field.name, Self.value(json, field.schema.unwrapped)))
            }
        }
    }

    func read(_ record: Value, into builder: BatchBuilder) throws(RecordFault) {
        guard case .structure(let fields) = record else { throw RecordFault("the Avro value is not a record") }
        for field in defaults + fields {
            guard let position = positions[field.name] ?? positions[field.name.lowercased()] else { continue }
            do throws(Misfit) {
                switch field.value {
                case .list, .structure: try builder.set(position, Self.json(field.value).text())
                default: try builder.set(position, field.value)
                }
            } catch { throw .misfit(error, columns[position], ArraySlice(field.value.shownText.utf8)) }
        }
    }

    /// A default is written as the underlying type, so logical types go through the decoder.
    private static func value(_ json: JSON, _ schema: AvroSchema) -> Value {
        var encoder = AvroEncoder()
        let bytes = (json.string ?? "").unicodeScalars.map { UInt8(truncatingIfNeeded: $0.value) }
        switch schema {
        case .date, .time, .timestamp: encoder.long(json.integer ?? 0)
        case .bytes, .decimal(_, _, nil): encoder.blob(bytes)
        case .fixed, .decimal: encoder.raw(bytes)
        default: return .string(json.string ?? json.text())
        }
        var decoder = AvroDecoder(encoder.bytes[...])
        return (try? decoder.value(schema)) ?? .null
    }

    private static func json(_ value: Value) -> JSON {
        switch value {
        case .null: .null
        case .boolean(let flag): .bool(flag)
        case .integer(let number): .integer(number)
        case .real(let number): .number(Double(number))
        case .double(let number): .number(number)
        case .list(let items): .array(items.map(json))
        case .structure(let fields): .object(fields.map { JSON.Member($0.name, json($0.value)) })
        default: .string(value.shownText)
        }
    }
}
