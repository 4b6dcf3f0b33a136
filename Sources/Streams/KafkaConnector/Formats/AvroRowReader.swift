// Schema evolution: a record is decoded with the schema that wrote it, and its fields find their columns by name.
// The subject's latest schema supplies aliases, and defaults for the fields that older records lack.
internal import Avro
internal import Base
internal import Columnar
internal import Connectors

struct AvroRowReader {
    private let columns: [DataType.Field]
    private let encodings: EncodedValues
    private var positions: [String: Int] = [:]
    private var defaults: [(field: Value.Field, index: Int, connectName: String?)] = []

    init(_ columns: [DataType.Field], latest: [AvroSchema.Field], _ encodings: EncodedValues) {
        (self.columns, self.encodings) = (columns, encodings)
        for (position, column) in columns.enumerated() { positions[column.name.lowercased()] = position }
        for (index, field) in latest.enumerated() {
            let names = ([field.name] + field.aliases).map { $0.lowercased() }
            guard let position = names.compactMap({ positions[$0] }).first else { continue }
            for name in names where positions[name] == nil { positions[name] = position }
            if let json = field.defaultValue, !json.isNull {
                defaults.append(
                    (Value.Field(field.name, Self.value(json, field.schema.unwrapped)), index, field.connectName))
            }
        }
    }

    /// `schema` has the fields that the record was written with.
    func read(_ record: Value, _ schema: [AvroSchema.Field], into builder: BatchBuilder) throws(RecordFault) {
        guard case .structure(let fields) = record else { throw RecordFault("the Avro value is not a record") }
        for (field, index, connectName) in defaults where index >= fields.count || fields[index].name != field.name {
            if !fields.contains(where: { $0.name == field.name }) { try set(field, connectName, in: builder) }
        }
        for (index, field) in fields.enumerated() {
            try set(field, index < schema.count ? schema[index].connectName : nil, in: builder)
        }
    }

    /// Returns whether the Debezium event is a delete. Throws `RecordFault` and `IncompleteEvent`.
    func read(event: Value, _ schema: AvroSchema, into builder: BatchBuilder) throws -> Bool {
        guard case .structure(let members) = event else { throw RecordFault("the Avro value is not a record") }
        func row(_ name: String) -> [Value.Field]? {
            if case .structure(let fields)? = members.first(where: { $0.name == name })?.value { fields } else { nil }
        }
        if members.contains(where: { $0.name == "op" && $0.value == "t" }) { throw IncompleteEvent.truncate }
        let (before, after) = (row("before"), row("after"))
        guard var fields = after ?? before else { throw RecordFault("the event has neither \"before\" nor \"after\"") }
        for index in fields.indices where Self.isPlaceholder(fields[index].value) {
            let name = fields[index].name
            let old = before?.first { $0.name == name && !Self.isPlaceholder($0.value) }?.value ?? .null
            if old.isNull, after != nil, position(of: name) != nil { throw IncompleteEvent.unavailable(name) }
            fields[index].value = old
        }
        let image = schema.fields.first { $0.name == (after == nil ? "before" : "after") }
        try read(.structure(fields), image?.schema.fields ?? [], into: builder)
        return after == nil
    }

    private static func isPlaceholder(_ value: Value) -> Bool {
        switch value {
        case .string(let text): IncompleteEvent.spellings.contains(text)
        case .blob(let bytes): bytes.elementsEqual(IncompleteEvent.placeholder.utf8)
        case .list(let items) where items.count == 1: isPlaceholder(items[0])
        case .list(let items): items.elementsEqual(IncompleteEvent.placeholder.utf8) { $0 == .integer(Int64($1)) }
        default: false
        }
    }

    private func position(of name: String) -> Int? { positions[name] ?? positions[name.lowercased()] }

    private func set(_ field: Value.Field, _ connectName: String?, in builder: BatchBuilder) throws(RecordFault) {
        guard let position = position(of: field.name) else { return }
        let known = connectName.flatMap { ConnectType(name: $0) }
        let value = try encodings.value(field.value, known, for: columns[position]) ?? field.value
        do throws(Misfit) {
            switch value {
            case .list, .structure: try builder.set(position, Self.json(value).text())
            default: try builder.set(position, value)
            }
        } catch { throw .misfit(error, columns[position], ArraySlice(value.shownText.utf8)) }
    }

    /// A default is written as the underlying type, so logical types go through the decoder.
    private static func value(_ json: JSON, _ schema: AvroSchema) -> Value {
        var encoder = AvroEncoder()
        let bytes = (json.string ?? "").unicodeScalars.map { UInt8(truncatingIfNeeded: $0.value) }
        switch schema {
        case .date, .time, .timestamp: encoder.long(json.integer ?? 0)
        case .int, .long: return .integer(json.integer ?? 0)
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
