// Reads every partition of a topic. Offsets are the source's position, so they are logged with the rows.
//
// With a watermark, partitions are merged by event time: a row leaves only when every partition with a backlog has
// a later one waiting. The source's watermark therefore never passes that of such a partition, however unevenly the
// broker serves them. A partition that is read to its end holds nobody back.
internal import Base
internal import Catalog
internal import Columnar
internal import Connectors
internal import Platform
internal import PostgresInput

final class KafkaSource: SourceConnector {
    private enum Start {
        case earliest, latest
        case time(milliseconds: Int64)
    }
    private enum DataLoss: String, CaseIterable { case fail, `continue` }

    static let options = ["start", "on_data_loss", "unknown", "buffer"]

    let schema: [DataType.Field]
    private let options: KafkaOptions
    private let start: Start
    private let onDataLoss: DataLoss
    private let buffer: ConnectorMemory.Reservation
    private let decoder: MessageDecoder
    private let output: BatchBuilder
    /// Among the decoder's columns.
    private let timeColumn: Int?
    private let clock: Clock
    private var client: KafkaClient?
    private var readers: [PartitionReader] = []
    /// As of the last poll, by partition.
    private var positions: [PartitionPosition] = []
    private var discoveryDue: UInt64 = 0
    private var turn = 0
    private var notice: String?

    init(_ spec: ConnectorSpec, _ context: ConnectorContext, _ runner: RunnerSettings, _ reader: inout OptionReader)
        throws(LeibrixError)
    {
        (schema, clock) = (spec.columns, context.clock)
        options = try KafkaOptions(spec, context, &reader)
        start = try Self.start(&reader)
        onDataLoss = try reader.choice("on_data_loss", default: .fail)
        buffer = try context.reserveBuffer(KafkaLimits.bufferBytes, requested: try reader.size("buffer"), for: spec)
        let decoder = try MessageDecoder(
            options, schema, ignoresUnknown: try reader.ignoresUnknown())
        self.decoder = decoder
        output = try BatchBuilder(schema.map(\.type), capacity: runner.batchRows)
        timeColumn = schema.firstIndex {
            $0.name.lowercased() == spec.eventTime?.lowercased() && $0.type.physicalWidth == 8
        }.map { decoder.order[$0] }
    }

    private static func start(_ reader: inout OptionReader) throws(LeibrixError) -> Start {
        guard let option = reader.take("start"), option.value != "earliest" else { return .earliest }
        if option.value == "latest" { return .latest }
        guard case .string(let text) = option.value,
            case .timestampTZ(let micros)? = try? ValueInput(zone: .utc).value(text, .timestampTZ)
        else {
            throw reader.invalid(option, takes: "'earliest', 'latest' or a timestamp")
        }
        return .time(milliseconds: max(0, micros / 1_000))
    }

    func open() throws(LeibrixError) {
        (positions, discoveryDue) = ([], 0)
        _ = output.take()
        try decoder.open()
        let count = try KafkaClient(options).partitionCount() ?? 1
        client = try KafkaClient.consumer(options, partitions: Int(max(count, 1)), bufferBytes: buffer.bytes)
    }

    func close() { (client, readers) = (nil, []) }

    func position() -> String { ([options.topic] + positions.map(\.text)).joined(separator: " ") }

    func restore(_ position: String) throws(LeibrixError) {
        let words = position.split(separator: " ")
        guard words.first == options.topic[...] else {
            return try dataLost("the saved offsets belong to topic \"\(words.first ?? "")\"")
        }
        positions = try words.dropFirst().map { (word) throws(LeibrixError) in try PartitionPosition(word) }
    }

    var lag: Int64? {
        client.map { client in readers.reduce(0) { $0 &+ max(0, client.knownEnd(of: $1.partition) &- $1.position.next) }
        }
    }

    func poll(_ rowsMax: Int) throws(LeibrixError) -> SourcePoll {
        guard let client else { return .idle }
        if clock.monotonicNanos() >= discoveryDue { try discoverPartitions(client) }
        for reader in readers where reader.isEmpty { try refill(reader, client) }
        var bad: [BadRecord] = []
        var badBytes = 0
        for _ in 0..<rowsMax {
            guard !output.isFull, badBytes < ConnectorLimits.recordBytesMax, let reader = try nextReader(client) else {
                break
            }
            if let record = reader.takeHead(into: output, order: decoder.order) {
                bad.append(record)
                badBytes += record.raw.count
            }
            if reader.isEmpty {
                turn += 1
                try refill(reader, client)
            }
        }
        let reached = readers.map(\.position)
        if reached == positions, output.count == 0 { return .idle }
        positions = reached
        return .rows(SourceRows(output.take(), bad: bad, notice: notice.take()))
    }

    /// The partition whose next record is due; nil where the poll has to end.
    private func nextReader(_ client: KafkaClient) throws(LeibrixError) -> PartitionReader? {
        if readers.count == 1, !readers[0].isEmpty { return readers[0] }
        var earliest: (reader: PartitionReader, time: Int64)?
        for step in readers.indices {
            let reader = readers[(turn + step) % readers.count]
            if reader.isEmpty, !reader.isCaughtUp, output.count == 0 {
                // A fetcher whose queue was full sleeps for up to a second, unless a request wakes it.
                _ = try client.offset(of: reader.partition, atMS: -1)
                try refill(reader, client, waitMS: 50)
            }
            if reader.isEmpty {
                if timeColumn != nil, !reader.isCaughtUp { return nil }
                continue
            }
            guard let timeColumn else { return reader }
            let time = reader.headTime(column: timeColumn)
            if time <= earliest?.time ?? .max { earliest = (reader, time) }
        }
        return earliest?.reader
    }

    private func refill(_ reader: PartitionReader, _ client: KafkaClient, waitMS: Int32 = 0) throws(LeibrixError) {
        try reader.refill(client, decoder, waitMS: waitMS)
        if reader.isReplaced {
            throw LeibrixError(
                .streamSourceFailed,
                "Kafka topic \"\(options.topic)\" was recreated: partition \(reader.partition) has other records than were read",
                hint: "Create the source again.")
        }
    }

    private func discoverPartitions(_ client: KafkaClient) throws(LeibrixError) {
        guard let count = try client.partitionCount(), count >= readers.count else {
            if !positions.isEmpty { try dataLost("it was deleted") }
            throw client.missingTopic
        }
        if count < positions.count { try dataLost("it was recreated with fewer partitions") }
        for partition in Int32(readers.count)..<count {
            let offsets = try client.offsets(of: partition)
            let position = try resumePosition(of: partition, holding: offsets, client)
            try client.start(partition, at: offsets.contains(position.lastOffset) ? position.lastOffset : position.next)
            readers.append(PartitionReader(partition, at: position))
        }
        discoveryDue = clock.monotonicNanos() + KafkaLimits.discoveryNanos
    }

    private func resumePosition(of partition: Int32, holding offsets: Range<Int64>, _ client: KafkaClient)
        throws(LeibrixError) -> PartitionPosition
    {
        if partition < positions.count {
            let saved = positions[Int(partition)]
            if saved.next < offsets.lowerBound {
                try dataLost(
                    "offsets \(saved.next) to \(offsets.lowerBound - 1) of partition \(partition) expired before they were read"
                )
            } else if saved.next > offsets.upperBound {
                try dataLost("it was recreated or truncated: partition \(partition) ends before offset \(saved.next)")
            } else {
                return saved
            }
        }
        // `start` is for the first time only: a partition that is added later is read whole.
        switch positions.isEmpty ? start : .earliest {
        case .earliest: return PartitionPosition(next: offsets.lowerBound)
        case .latest: return PartitionPosition(next: offsets.upperBound)
        case .time(let time):
            return PartitionPosition(next: try client.offset(of: partition, atMS: time) ?? offsets.upperBound)
        }
    }

    private func dataLost(_ reason: String) throws(LeibrixError) {
        let message = "Kafka topic \"\(options.topic)\": \(reason)"
        guard onDataLoss == .continue else {
            throw LeibrixError(
                .streamSourceFailed, message,
                hint: "ALTER SOURCE … SET (on_data_loss = 'continue') reads on from the oldest record.")
        }
        notice = message
    }
}
