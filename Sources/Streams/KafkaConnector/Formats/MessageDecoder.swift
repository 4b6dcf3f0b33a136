internal import Avro
internal import Base
internal import Catalog
internal import Columnar
internal import Connectors

/// Turns records into rows: the payload's columns first, then the metadata columns.
final class MessageDecoder {
    enum Metadata: String {
        case partition = "_partition"
        case offset = "_offset"
        case topicOffset = "_topic_offset"
        case timestamp = "_timestamp"
        case key = "_key"
        case headers = "_headers"
        case deleted = "_deleted"

        var types: [DataType] {
            switch self {
            case .partition: [.integer, .bigInt]
            case .offset, .topicOffset: [.bigInt]
            case .timestamp: [.timestampTZ, .timestamp]
            case .key: [.varchar, .blob]
            case .headers: [.json, .varchar]
            case .deleted: [.boolean]
            }
        }
    }

    /// Why a record gives no row.
    struct Rejection {
        var record: BadRecord
        /// Whether the record is sound, so that rows would be missing or stale without it.
        var losesData: Bool
    }

    static let options = ["unknown"] + EncodedValues.options

    let builder: BatchBuilder
    /// The builder's column for each of the source's.
    let order: [Int]
    private let options: KafkaOptions
    private let metadata: [Metadata]
    private let json: JSONRowReader
    private let encodings: EncodedValues
    private var text: RecordDecoder { json.text }
    private var avro: (key: AvroRowReader, value: AvroRowReader)?
    private var value: [UInt8] = []
    private var keyCheck: KeyCheck?

    init(_ options: KafkaOptions, _ columns: [DataType.Field], _ reader: inout OptionReader, shard: SourceShard? = nil)
        throws(LeibrixError)
    {
        try BatchBuilder.checkRead(columns)
        self.options = options
        let payload = columns.filter { Metadata(rawValue: $0.name) == nil }
        let all = payload + columns.filter { !payload.contains($0) }
        metadata = columns.compactMap { Metadata(rawValue: $0.name) }
        keyCheck = KeyCheck(shard, all)
        order = columns.compactMap(all.firstIndex)
        builder = try BatchBuilder(all.map(\.type), capacity: KafkaLimits.partitionRows)
        let format: RecordFormat = if case .text(let format) = options.format { format } else { .json }
        let spelling = reader.has("unknown") ? nil : MemberSpelling(payload)
        let text = try RecordDecoder(format, payload, ignoresUnknown: try reader.ignoresUnknown())
        text.spelling = spelling
        encodings = try EncodedValues(&reader, isDebezium: options.envelope == .debezium)
        json = JSONRowReader(text, encodings, isDebezium: options.envelope == .debezium)
        for (kind, column) in zip(metadata, all[payload.count...]) where !kind.types.contains(column.type) {
            throw LeibrixError(
                .streamSchema, "column \"\(column.name)\" cannot be \(column.type)",
                hint: "Declare it as \(kind.types[0]).")
        }
        guard options.envelope == .append || metadata.contains(.deleted) else {
            throw LeibrixError(
                .streamSchema, "envelope '\(options.envelope)' needs a column that marks deletes",
                hint: "Add the column _deleted BOOLEAN.")
        }
    }

    var notice: String? { text.spelling?.notice }

    /// Discards unfinished rows and asks the registry for the latest schema.
    func open() throws(LeibrixError) {
        _ = builder.take()
        guard case .avro(let registry) = options.format else { return }
        avro = (
            AvroRowReader(text.fields, latest: [], encodings),
            AvroRowReader(text.fields, latest: try KafkaInference.fields(registry, options), encodings)
        )
    }

    /// Adds at most one row. Throws where the registry fails. `partitionCount` asks the broker, to explain a rejection.
    func decode(_ record: KafkaRecord, partitionCount: () -> Int32? = { nil }) throws(LeibrixError) -> Rejection? {
        let hasValue = record.copyValue(to: &value)
        // Debezium follows each delete event with a tombstone, for compaction.
        if !hasValue, options.envelope == .debezium { return nil }
        builder.beginRow()
        let reason: String
        var losesData = false
        do {
            let isDelete = hasValue ? try readValue() : try readTombstone(record)
            try readMetadata(record, isDelete: isDelete)
            if let fault = keyCheck?.fault(of: record, builder, partitionCount: partitionCount) {
                throw LeibrixError(.streamSchema, fault)
            }
            builder.endRow()
            return nil
        } catch let error as LeibrixError {
            guard error.code == .invalidValue || error.code == .streamSchema else { throw error }
            (reason, losesData) = (error.message, error.code == .streamSchema)
        } catch let event as IncompleteEvent {
            (reason, losesData) = (event.reason, true)
        } catch {
            reason = (error as? RecordFault)?.reason ?? "the key or timestamp does not fit its column"
        }
        let place = "partition \(record.partition), offset \(record.offset)"
        let raw = Array(value.prefix(ConnectorLimits.recordBytesMax))
        return Rejection(record: BadRecord(reason: reason, place: place, raw: raw), losesData: losesData)
    }

    /// Returns whether the record is a delete.
    private func readValue() throws -> Bool {
        if case .avro(let registry) = options.format, let reader = avro?.value {
            let (row, schema) = try registry.decode(value)
            if options.envelope == .debezium { return try reader.read(event: row, schema, into: builder) }
            try reader.read(row, schema.fields, into: builder)
        } else {
            if options.envelope == .debezium { return try json.read(event: value, into: builder) }
            try text.decode(message: value, value.indices, into: builder)
        }
        return false
    }

    /// A tombstone's columns come from its key, unless the source identifies rows by `_key`.
    private func readTombstone(_ record: KafkaRecord) throws -> Bool {
        guard options.envelope == .upsert, let key = record.key else {
            throw RecordFault("a record without a value needs a key and envelope = 'upsert'")
        }
        if metadata.contains(.key) { return true }
        if case .avro(let registry) = options.format {
            let (row, schema) = try registry.decode(key)
            try avro?.key.read(row, schema.fields, into: builder)
        } else {
            try text.decode(message: key, key.indices, into: builder)
        }
        return true
    }

    private func readMetadata(_ record: KafkaRecord, isDelete: Bool) throws(Misfit) {
        for index in metadata.indices {
            let column = text.fields.count + index
            switch metadata[index] {
            case .partition: try builder.set(column, Int64(record.partition))
            // The source replaces the topic's offset when it emits the row.
            case .offset, .topicOffset: try builder.set(column, record.offset)
            case .timestamp: if record.timestampMS >= 0 { try builder.set(column, Int128(record.timestampMS) * 1_000) }
            case .headers: try builder.set(column, record.headers.text())
            case .deleted: try builder.set(column, isDelete)
            case .key:
                guard let key = record.key else { continue }
                if builder.types[column] == .blob {
                    try builder.set(column, .blob(key))
                } else {
                    guard let text = String(validating: key, as: UTF8.self) else { throw .type }
                    try builder.set(column, text)
                }
            }
        }
    }
}
