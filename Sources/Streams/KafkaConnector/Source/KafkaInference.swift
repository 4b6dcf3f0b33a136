internal import Avro
internal import Base
internal import Catalog
internal import Columnar
internal import Connectors

/// Columns for a source that names none: the registry's latest schema, or what the newest JSON records have.
enum KafkaInference {
    static func columns(_ spec: ConnectorSpec, _ context: ConnectorContext, _ reader: inout OptionReader)
        throws(LeibrixError) -> [DataType.Field]
    {
        let options = try KafkaOptions(spec, context, &reader)
        let columns: [DataType.Field] =
            switch options.format {
            case .avro(let registry):
                try fields(registry, options).map {
                    DataType.Field($0.name, ConnectType(name: $0.connectName)?.dataType ?? $0.schema.dataType)
                }
            case .text(.json): try jsonColumns(options, eventTime: spec.eventTime)
            case .text: []
            }
        guard !columns.isEmpty else {
            throw LeibrixError(
                .streamSchema, "the columns of topic \"\(options.topic)\" cannot be inferred",
                detail: "That takes JSON objects in the topic, or an Avro schema in the registry.",
                hint: "List the columns.")
        }
        return columns
            + (options.envelope == .append
                ? [] : [DataType.Field("_offset", .bigInt), DataType.Field("_deleted", .boolean)])
    }

    /// The fields of a row in the topic's latest schema.
    static func fields(_ registry: SchemaRegistry, _ options: KafkaOptions) throws(LeibrixError) -> [AvroSchema.Field] {
        let fields = try registry.latest(subject: options.topic + "-value")?.fields ?? []
        return options.envelope == .debezium ? fields.first { $0.name == "after" }?.schema.fields ?? [] : fields
    }

    private static func jsonColumns(_ options: KafkaOptions, eventTime: String?) throws(LeibrixError) -> [DataType
        .Field]
    {
        let messages = try samples(options)
        guard options.envelope == .debezium else { return JSONInference.columns(of: messages, eventTime: eventTime) }
        let rows = messages.map { ($0["payload"] ?? $0)["after"] ?? .null }
        let known = ConnectType.fields(ofEvent: messages.last?["schema"])
        return JSONInference.columns(of: rows, eventTime: eventTime).map { column in
            DataType.Field(column.name, known.first { $0.name == column.name }?.type.dataType ?? column.type)
        }
    }

    private static func samples(_ options: KafkaOptions) throws(LeibrixError) -> [JSON] {
        let client = try KafkaClient.consumer(options, partitions: 1, bufferBytes: 0)
        guard let count = try client.partitionCount() else { throw client.missingTopic }
        var samples: [JSON] = []
        var bytes: [UInt8] = []
        var (recordsLeft, bytesLeft) = (KafkaLimits.sampleRecords, 4 * ConnectorLimits.recordBytesMax)
        func sample(_ record: KafkaRecord) {
            guard record.copyValue(to: &bytes), bytes.count <= ConnectorLimits.recordBytesMax,
                let json = try? JSON.parse(utf8: bytes)
            else { return }
            bytesLeft -= bytes.count
            samples.append(json)
        }
        for partition in 0..<count where recordsLeft > 0 {
            let offsets = try client.offsets(of: partition)
            if offsets.isEmpty { continue }
            try client.start(partition, at: offsets.suffix(recordsLeft).lowerBound)
            while recordsLeft > 0, bytesLeft > 0,
                case .record = try client.fetch(partition, waitMS: KafkaLimits.requestMS, sample)
            { recordsLeft -= 1 }
        }
        return samples
    }
}
