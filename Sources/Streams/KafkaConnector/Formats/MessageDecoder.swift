internal import Avro
internal import Base
internal import Columnar
internal import Connectors

/// Turns records into rows: the payload's columns first, then the metadata columns.
final class MessageDecoder {
    enum Metadata: String {
        case partition = "_partition"
        case offset = "_offset"
        case timestamp = "_timestamp"
        case key = "_key"
        case headers = "_headers"
        case deleted = "_deleted"

        var types: [DataType] {
            switch self {
            case .partition: [.integer, .bigInt]
            case .offset: [.bigInt]
            case .timestamp: [.timestampTZ, .timestamp]
            case .key: [.varchar, .blob]
            case .headers: [.json, .varchar]
            case .deleted: [.boolean]
            }
        }
    }

    let builder: BatchBuilder
    /// The builder's column for each of the source's.
    let order: [Int]
    private let options: KafkaOptions
    private let metadata: [Metadata]
    private let text: RecordDecoder
    private var avro: (key: AvroRowReader, value: AvroRowReader)?
    private var value: [UInt8] = []

    init(_ options: KafkaOptions, _ columns: [DataType.Field], ignoresUnknown: Bool) throws(LeibrixError) {
        try BatchBuilder.checkRead(columns)
        self.options = options
        let payload = columns.filter { Metadata(rawValue: $0.name) == nil }
        let all = payload + columns.filter { !payload.contains($0) }
        metadata = columns.compactMap { Metadata(rawValue: $0.name) }
        order = columns.compactMap(all.firstIndex)
        builder = try BatchBuilder(all.map(\.type), capacity: KafkaLimits.partitionRows)
        let format: RecordFormat = if case .text(let format) = options.format { format } else { .json }
        text = try RecordDecoder(format, payload, ignoresUnknown: ignoresUnknown)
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

    /// Discards unfinished rows and asks the registry for the latest schema.
    func open() throws(LeibrixError) {
        _ = builder.take()
        guard case .avro(let registry) = options.format else { return }
        avro = (
            AvroRowReader(text.fields, latest: []),
            AvroRowReader(text.fields, latest: try KafkaInference.fields(registry, options))
        )
    }

    /// Adds at most one row. Returns a record that gives none through its own fault; throws where the registry fails.
    func decode(_ record: KafkaRecord) throws(LeibrixError) -> BadRecord? {
        let hasValue = record.copyValue(to: &value)
        // Debezium follows each delete event with a tombstone, for compaction.
        if !hasValue, options.envelope == .debezium { return nil }
        builder.beginRow()
        let reason: String
        do {
            let isDelete = hasValue ? try readValue() : try readTombstone(record)
            try readMetadata(record, isDelete: isDelete)
            builder.endRow()
            return nil
        } catch let error as LeibrixError {
            guard error.code == .invalidValue else { throw error }
            reason = error.message
        } catch {
            reason = (error as? RecordFault)?.reason ?? "the key or timestamp does not fit its column"
        }
        let place = "partition \(record.partition), offset \(record.offset)"
        return BadRecord(reason: reason, place: place, raw: Array(value.prefix(ConnectorLimits.recordBytesMax)))
    }

    /// Returns whether the record is a delete.
    private func readValue() throws -> Bool {
        var isDelete = false
        if case .avro(let registry) = options.format {
            var row = try registry.decode(value)
            if options.envelope == .debezium, case .structure(let fields) = row {
                (row, isDelete) = try Self.image { name in fields.first { $0.name == name && !$0.value.isNull }?.value }
            }
            try avro?.value.read(row, into: builder)
        } else {
            var row = value.indices
            if options.envelope == .debezium {
                var members = try RecordDecoder.members(value, row)
                if let payload = members["payload"] { members = try RecordDecoder.members(value, payload) }
                (row, isDelete) = try Self.image { members[$0] }
            }
            try text.decode(message: value, row, into: builder)
        }
        return isDelete
    }

    /// The row of a Debezium event, and whether it is deleted.
    private static func image<Row>(_ member: (String) -> Row?) throws -> (Row, Bool) {
        if let after = member("after") { return (after, false) }
        if let before = member("before") { return (before, true) }
        throw RecordFault("the event has neither \"before\" nor \"after\"")
    }

    /// A tombstone's columns come from its key, unless the source identifies rows by `_key`.
    private func readTombstone(_ record: KafkaRecord) throws -> Bool {
        guard options.envelope == .upsert, let key = record.key else {
            throw RecordFault("a record without a value needs a key and envelope = 'upsert'")
        }
        if metadata.contains(.key) { return true }
        if case .avro(let registry) = options.format {
            try avro?.key.read(try registry.decode(key), into: builder)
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
            case .offset: try builder.set(column, record.offset)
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
