// One Kafka transaction per commit. It also carries the epoch, as the offset of a consumer group that is named like
// the transactional id, so rows and epoch become visible together.
internal import Base
internal import Catalog
internal import Columnar
internal import Connectors
internal import DuckDBKit

final class KafkaSink: ReplacingSink {
    private enum Compression: String, CaseIterable { case none, gzip, snappy, lz4, zstd }

    private struct Producer {
        let client: KafkaClient
        let group: String
        let keys: MessageEncoder?
        let values: MessageEncoder
    }

    static let options =
        ["key", "headers", "compression", "message.max.bytes", "replace_rows"] + SinkBatching.options
        + SinkDeadLetters.options

    let batching: SinkBatching
    let replacesRows: Bool
    let followsSchema = false
    private let options: KafkaOptions
    private let columns: [DataType.Field]
    private let messageKey: [Int]
    private let deletesByKey: Bool
    private let messageBytesMax: Int64
    private let deadLetters: SinkDeadLetters?
    private var hasCheckedAccess: Bool
    private let headers: [Int]
    private let compression: Compression
    private let buffer: ConnectorMemory.Reservation
    private var producer: Producer?
    private var replacement = TopicReplacement()

    init(_ spec: ConnectorSpec, _ context: ConnectorContext, _ reader: inout OptionReader) throws(LeibrixError) {
        options = try KafkaOptions(spec, context, &reader)
        columns = spec.columns
        deletesByKey = context.deletesByKey
        buffer = try context.reserveBuffer(KafkaLimits.bufferBytes, for: spec)
        messageKey = try reader.columns("key", among: columns)
        headers = try reader.columns("headers", among: columns)
        compression = try reader.choice("compression", default: .lz4)
        batching = try SinkBatching(rowsMax: 65_536, intervalMS: 100).overridden(by: &reader)
        deadLetters = try SinkDeadLetters(spec, context, &reader)
        // The broker's refusal fails a whole transaction, so dead letters need a limit here: by default Kafka's own.
        let bytesMax = Int64(buffer.bytes) - 1_024
        messageBytesMax =
            min(
                try reader.integer("message.max.bytes", in: 1_000...1_000_000_000)
                    ?? (deadLetters == nil ? .max : 1_000_000), bytesMax)
        hasCheckedAccess = !context.isNew
        replacesRows = try reader.replacesRows(key: messageKey)
        if replacesRows, options.envelope != .upsert {
            throw LeibrixError(
                .streamConnector, "replace_rows deletes a topic's other keys by tombstones",
                hint: "Say envelope = 'upsert'.")
        }
        if options.envelope == .append ? context.hasChanges : messageKey.isEmpty {
            throw LeibrixError(
                .streamConnector, "a KAFKA sink of rows that change needs an envelope and a key",
                hint: "Say envelope = 'upsert' or 'debezium', and key = 'column, …'.")
        }
        if options.envelope == .debezium, case .avro = options.format {
            throw LeibrixError(
                .streamNotSupported, "a sink writes Debezium events as JSON only",
                hint: "Use FORMAT JSON, or envelope = 'upsert'.")
        }
    }

    var key: [Int] { options.envelope == .append ? [] : messageKey }
    var notice: String? { deadLetters?.notice }

    func recover(identity: String) throws(LeibrixError) -> Int64? {
        let consumer = try KafkaClient(options, ["group.id": identity, "enable.auto.commit": "false"])
        guard try consumer.partitionCount() != nil else { throw consumer.missingTopic }
        let client = try KafkaClient(
            options, isProducer: true,
            [
                "transactional.id": identity, "compression.codec": compression.rawValue,
                "queue.buffering.max.kbytes": String(buffer.bytes >> 10),
                "message.max.bytes": String(messageBytesMax),
                "message.timeout.ms": String(KafkaLimits.transactionMS),
                // A key goes to the partition that Java's producer would choose.
                "partitioner": "murmur2_random",
            ])
        try client.initTransactions()
        if !hasCheckedAccess { try client.checkOffsetAccess(group: identity) }
        hasCheckedAccess = true
        producer = Producer(
            client: client, group: identity,
            keys: messageKey.isEmpty ? nil : try MessageEncoder(options, part: "key", messageKey, of: columns),
            values: try MessageEncoder(options, part: "value", Array(columns.indices), of: columns))
        // Only now is the last transaction of an earlier producer decided.
        return try consumer.committedOffset()
    }

    /// A topic that cannot be asked is still written to.
    func hasRows() -> Bool {
        guard let consumer = try? KafkaClient(options, ["enable.auto.commit": "false"]),
            let count = try? consumer.partitionCount()
        else { return false }
        for partition in 0..<count {
            guard let offsets = try? consumer.offsets(of: partition) else { return false }
            if !offsets.isEmpty { return true }
        }
        return false
    }

    func commit(_ parts: [SinkRows], epoch: Int64) throws(LeibrixError) {
        guard let producer else { throw LeibrixError(.internal, "the sink is not connected") }
        deadLetters?.discard()
        try producer.client.beginTransaction()
        try encode(parts, producer) { (message) throws(LeibrixError) in try produce(message, producer.client) }
        try deadLetters?.write(epoch: epoch)
        try producer.client.commitTransaction(offset: epoch, group: producer.group)
    }

    func stage(_ parts: [SinkRows], epoch: Int64) throws(LeibrixError) {
        guard let producer else { throw LeibrixError(.internal, "the sink is not connected") }
        try encode(parts, producer) { (message) throws(LeibrixError) in try replacement.stage(message) }
    }

    func commitReplacement(epoch: Int64) throws(LeibrixError) {
        guard let producer else { throw LeibrixError(.internal, "the sink is not connected") }
        let messages = try exchange(&replacement, with: TopicReplacement()).messages(replacing: options)
        deadLetters?.discard()
        try producer.client.beginTransaction()
        for message in messages { try produce(message, producer.client) }
        try deadLetters?.write(epoch: epoch)
        try producer.client.commitTransaction(offset: epoch, group: producer.group)
    }

    /// A message for each row, or with an envelope for each key's net change.
    private func encode(_ parts: [SinkRows], _ producer: Producer, _ body: (KafkaMessage) throws(LeibrixError) -> Void)
        throws(LeibrixError)
    {
        var changes = NetChanges<[UInt8]?, KafkaMessage>(deletesByKey: deletesByKey)
        for part in parts {
            let keys = producer.keys?.encode(part.batch)
            for (row, value) in producer.values.encode(part.batch).enumerated() {
                var message = KafkaMessage(key: keys?[row], value: value)
                for column in headers where part.batch.columns[column].isValid(row) {
                    message.headers[columns[column].name] = part.batch.columns[column].value(at: row).shownText
                }
                if options.envelope == .append {
                    try body(message)
                } else {
                    changes.add(message, key: message.key, isDelete: part.isDelete(row))
                }
            }
        }
        for change in changes.all {
            var message = change.last
            message.value =
                options.envelope == .upsert
                ? change.after?.value : Self.debezium(change.before?.value, change.after?.value)
            if change.before != nil || change.after != nil { try body(message) }
        }
    }

    private func produce(_ message: KafkaMessage, _ client: KafkaClient) throws(LeibrixError) {
        if try client.produce(message) { return }
        let reason = "a message of \(message.value?.count ?? 0) bytes is over message.max.bytes (\(messageBytesMax))"
        guard let deadLetters else {
            throw LeibrixError(.limitExceeded, reason, hint: "on_rejected = 'dead_letter' sets such rows aside.")
        }
        deadLetters.add(raw: message.value ?? [], reason: reason)
    }

    private static func debezium(_ before: [UInt8]?, _ after: [UInt8]?) -> [UInt8] {
        func text(_ row: [UInt8]?) -> String { row.map { String(decoding: $0, as: UTF8.self) } ?? "null" }
        let operation = after == nil ? "d" : before == nil ? "c" : "u"
        return Array(#"{"before":\#(text(before)),"after":\#(text(after)),"op":"\#(operation)"}"#.utf8)
    }

    func close() { (producer, replacement) = (nil, TopicReplacement()) }
}
