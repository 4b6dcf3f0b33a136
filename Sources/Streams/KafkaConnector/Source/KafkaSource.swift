// Reads every partition of a topic, or a task's. Offsets are the source's position, so they are logged with the rows.
//
// With a watermark, partitions are merged by event time, and change events otherwise by their records' timestamps. A
// row leaves only when every partition with a backlog has a later one waiting, however unevenly the broker serves
// them. Which partitions there are, and which have a backlog, is asked after the row was fetched: an answer from before
// may be minutes old.
internal import Base
internal import Catalog
internal import Columnar
internal import Connectors
internal import Platform
internal import PostgresInput

final class KafkaSource: ShardableSource {
    private enum Start {
        case earliest, latest
        case time(milliseconds: Int64)
    }
    /// A worker may have many tasks with nothing to read. They stop fetching until a partition has grown.
    private enum Activity {
        case fetching(lastRecordNanos: UInt64)
        case resting(checkNanos: UInt64)
    }
    private enum DataLoss: String, CaseIterable { case fail, `continue` }

    static let options = ["start", "on_data_loss", "buffer", "topic_timeout", "group.id"] + MessageDecoder.options

    let schema: [DataType.Field]
    private let options: KafkaOptions
    private let shard: SourceShard?
    private let share: PartitionShare
    private let start: Start
    private let onDataLoss: DataLoss
    private let buffer: ConnectorMemory.Reservation
    private let decoder: MessageDecoder
    private let output: BatchBuilder
    /// Among the decoder's columns.
    private let timeColumn: Int?
    /// `_offset` of change events without `_partition`. It has to order a key's events also where the key has moved to
    /// another partition, so it is raised above that of the row before.
    private let sequenceColumn: Int?
    private var sequence: Int64 = -1
    private let topicOffsetColumn: Int?
    /// The sum of the partitions' positions. It grows with each row, and follows from the stored offsets alone.
    private var topicPosition: Int64 = 0
    private let topicTimeoutNanos: UInt64
    private var missingSinceNanos: UInt64?
    private var reporter: OffsetReporter?
    private let clock: Clock
    private var client: KafkaClient?
    private var readers: [PartitionReader] = []
    /// As of the last poll, by slot.
    private var positions: [PartitionPosition] = []
    private var discoveryDue: UInt64 = 0
    private var activity = Activity.fetching(lastRecordNanos: 0)
    private var turn = 0
    private var notice: String?
    private var hasReportedSpelling = false

    init(_ spec: ConnectorSpec, _ context: ConnectorContext, _ runner: RunnerSettings, _ reader: inout OptionReader)
        throws(LeibrixError)
    {
        (schema, clock) = (spec.columns, context.clock)
        (shard, share) = (context.shard, PartitionShare(context.shard))
        if context.shard != nil { try Self.requireShardable(spec, runner) }
        var options = try KafkaOptions(spec, context, &reader)
        if reader.has("group.id") {
            let group = try reader.required("group.id", of: "KAFKA", example: "leibrix")
            options.properties["group.id"] = group
            reporter = OffsetReporter(group: group, share: share)
        }
        self.options = options
        let hasPartition = spec.columns.contains { $0.name == "_partition" }
        sequenceColumn =
            options.envelope == .append || hasPartition ? nil : spec.columns.firstIndex { $0.name == "_offset" }
        topicOffsetColumn = spec.columns.firstIndex { $0.name == MessageDecoder.Metadata.topicOffset.rawValue }
        let timeoutMS = try RunnerSettings.milliseconds("topic_timeout", &reader) ?? KafkaLimits.topicTimeoutMS
        topicTimeoutNanos = UInt64(timeoutMS) * 1_000_000
        start = try Self.start(&reader)
        onDataLoss = try reader.choice("on_data_loss", default: .fail)
        buffer = try context.reserveBuffer(KafkaLimits.bufferBytes, requested: try reader.size("buffer"), for: spec)
        let decoder = try MessageDecoder(options, schema, &reader, shard: context.shard)
        self.decoder = decoder
        output = try BatchBuilder(schema.map(\.type), capacity: runner.batchRows)
        timeColumn = schema.firstIndex {
            $0.name.lowercased() == spec.eventTime?.lowercased() && $0.type.physicalWidth == 8
        }.map { decoder.order[$0] }
    }

    private static func requireShardable(_ spec: ConnectorSpec, _ runner: RunnerSettings) throws(LeibrixError) {
        func refusal(_ what: String, _ hint: String) -> LeibrixError {
            LeibrixError(.streamNotSupported, "a sharded source cannot have \(what)", hint: hint)
        }
        if runner.alignmentGroup != nil { throw refusal("an alignment_group", "Leave it out.") }
        if runner.deadLetterPath != nil {
            throw refusal("the option dead_letter", "Leave it out: each task keeps a file in its own folder.")
        }
        if spec.columns.contains(where: { $0.name == MessageDecoder.Metadata.topicOffset.rawValue }) {
            throw refusal("the column _topic_offset", "Declare _partition and _offset instead.")
        }
    }

    func partitionCount() throws(LeibrixError) -> Int {
        let client = try KafkaClient(options)
        guard let count = try client.partitionCount() else { throw client.missingTopic }
        return Int(count)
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
        (positions, discoveryDue, sequence) = ([], 0, -1)
        activity = .fetching(lastRecordNanos: clock.monotonicNanos())
        reporter?.reset()
        _ = output.take()
        try decoder.open()
        let count = share.count(among: try KafkaClient(options).partitionCount() ?? 1)
        client = try KafkaClient.consumer(options, partitions: max(count, 1), bufferBytes: buffer.bytes)
    }

    func close() { (client, readers) = (nil, []) }

    func position() -> String {
        ([options.topic] + positions.map(\.text) + (sequence < 0 ? [] : ["#\(sequence)"])).joined(separator: " ")
    }

    func restore(_ position: String) throws(LeibrixError) {
        var words = position.split(separator: " ")
        if let last = words.last, last.hasPrefix("#"), let number = Int64(last.dropFirst()) {
            (sequence, words) = (number, words.dropLast())
        }
        guard words.first == options.topic[...] else {
            return try dataLost("the saved offsets belong to topic \"\(words.first ?? "")\"")
        }
        positions = try words.dropFirst().map { (word) throws(LeibrixError) in try PartitionPosition(word) }
        if sequenceColumn != nil { sequence = max(sequence, positions.map(\.lastOffset).max() ?? -1) }
    }

    var lag: Int64? {
        client.map { client in readers.reduce(0) { $0 &+ max(0, client.knownEnd(of: $1.partition) &- $1.position.next) }
        }
    }

    func poll(_ rowsMax: Int) throws(LeibrixError) -> SourcePoll {
        guard let client else { return .idle }
        let now = clock.monotonicNanos()
        if now >= discoveryDue { try discoverPartitions(client, now: now) }
        // The rows of the last poll are durable by now.
        notice = reporter?.report(positions.map(\.next), to: client, now: now) ?? notice
        if try rests(client, now: now) { return try idle(client, now: now) }
        for reader in readers where reader.isEmpty { try refill(reader, client) }
        topicPosition = readers.reduce(0) { $0 &+ $1.position.next }
        var bad: [BadRecord] = []
        var badBytes = 0
        for taken in 0..<rowsMax {
            guard !output.isFull, badBytes < ConnectorLimits.recordBytesMax, let reader = try nextReader(client) else {
                break
            }
            if onDataLoss == .fail, let record = reader.headLoss {
                // The rows before it are pushed first.
                if taken > 0 { break }
                throw LeibrixError(
                    .streamSourceFailed, "Kafka topic \"\(options.topic)\", \(record.place): \(record.reason)",
                    hint: "ALTER SOURCE … SET (on_data_loss = 'continue') sends such records to the dead letters.")
            }
            if let record = takeHead(of: reader) {
                bad.append(record)
                badBytes += record.raw.count
            }
            if reader.isEmpty {
                turn += 1
                try refill(reader, client)
            }
        }
        if !hasReportedSpelling, notice == nil, let text = decoder.notice {
            (notice, hasReportedSpelling) = (text, true)
        }
        let reached = readers.map(\.position)
        if reached == positions, output.count == 0, notice == nil { return try idle(client, now: now) }
        (positions, activity) = (reached, .fetching(lastRecordNanos: now))
        return .rows(SourceRows(output.take(), bad: bad, notice: notice.take()))
    }

    private func idle(_ client: KafkaClient, now: UInt64) throws(LeibrixError) -> SourcePoll {
        guard let shard else { return .idle }
        try shard.runCheck { () throws(LeibrixError) in try isCaughtUp(client) }
        if case .fetching(let last) = activity, now >= last + KafkaLimits.quietNanos, !readers.isEmpty,
            readers.allSatisfy({ $0.isStarted && $0.isCaughtUp && $0.isEmpty })
        {
            client.stopAll()
            activity = .resting(checkNanos: now + KafkaLimits.wakeCheckNanos)
        }
        return .idle
    }

    /// Whether it goes on resting. If not, its partitions are opened again at their positions, as after a restart.
    private func rests(_ client: KafkaClient, now: UInt64) throws(LeibrixError) -> Bool {
        guard case .resting(let due) = activity else { return false }
        if readers.count == positions.count, notice == nil {
            if now < due { return true }
            activity = .resting(checkNanos: now + KafkaLimits.wakeCheckNanos)
            if try client.ends(count: readers.count, of: share) == positions.map(\.next) { return true }
        }
        client.stopAll()
        (readers, activity) = ([], .fetching(lastRecordNanos: now))
        try discoverPartitions(client, now: now)
        return false
    }

    /// Asks the broker: what the last fetch has told may be minutes old.
    private func isCaughtUp(_ client: KafkaClient) throws(LeibrixError) -> Bool {
        guard !readers.isEmpty, readers.allSatisfy(\.isStarted) else { return false }
        let ends: [Int64] = try endsOfAllPartitions(client)
        return zip(readers, ends).allSatisfy { $0.position.next >= $1 }
    }

    private func takeHead(of reader: PartitionReader) -> BadRecord? {
        let (count, before) = (output.count, reader.position.next)
        let bad = reader.takeHead(into: output, order: decoder.order)
        topicPosition &+= reader.position.next &- before
        if let topicOffsetColumn, output.count > count {
            output.replaceLast(topicOffsetColumn, with: topicPosition &- 1)
        }
        if let sequenceColumn, output.count > count {
            sequence = max(sequence + 1, reader.position.lastOffset)
            output.replaceLast(sequenceColumn, with: sequence)
        }
        return bad
    }

    private var isOrdered: Bool { timeColumn != nil || options.envelope != .append }

    /// The partition whose next record is due; nil where the poll has to end.
    private func nextReader(_ client: KafkaClient) throws(LeibrixError) -> PartitionReader? {
        if readers.count == 1, !readers[0].isEmpty, !isOrdered || !readers[0].isHeadUnchecked { return readers[0] }
        var earliest: (reader: PartitionReader, time: Int64)?
        for step in readers.indices {
            let reader = readers[(turn + step) % readers.count]
            if reader.isEmpty, reader.isStarted, !reader.isCaughtUp || reader.isBehind, output.count == 0 {
                // A fetcher whose queue was full sleeps for up to a second, unless a request wakes it.
                if let end = try client.offset(of: reader.partition, atMS: -1) { reader.shorten(to: end) }
                try refill(reader, client, waitMS: 50)
            }
            if reader.isEmpty {
                if reader.isBehind { return nil }
                continue
            }
            guard isOrdered else { return reader }
            let time = timeColumn.map(reader.headTime) ?? reader.headTimestampMS
            if time <= earliest?.time ?? .max { earliest = (reader, time) }
        }
        guard earliest?.reader.isHeadUnchecked == true else { return earliest?.reader }
        let ends: [Int64] = try endsOfAllPartitions(client)
        for (reader, end) in zip(readers, ends) { reader.checked(end: end) }
        topicPosition = readers.reduce(0) { $0 &+ $1.position.next }
        return try nextReader(client)
    }

    /// Partitions are listed after the ends were asked for, so one that is added later has no record from before them.
    private func endsOfAllPartitions(_ client: KafkaClient) throws(LeibrixError) -> [Int64] {
        while true {
            let ends: [Int64] = try client.ends(count: readers.count, of: share)
            try discoverPartitions(client, now: clock.monotonicNanos())
            if readers.count == ends.count { return ends }
        }
    }

    private func refill(_ reader: PartitionReader, _ client: KafkaClient, waitMS: Int32 = 0) throws(LeibrixError) {
        guard reader.isStarted else { return }
        try reader.refill(client, decoder, waitMS: waitMS)
        if reader.isReplaced {
            throw LeibrixError(
                .streamSourceFailed,
                "Kafka topic \"\(options.topic)\" was recreated: partition \(reader.partition) has other records than were read",
                hint: "Create the source again.")
        }
    }

    private func discoverPartitions(_ client: KafkaClient, now: UInt64) throws(LeibrixError) {
        let found = try client.partitions().map { (count: share.count(among: $0.count), leaderless: $0.leaderless) }
        discoveryDue = now + KafkaLimits.discoveryNanos
        if found?.count ?? 0 < positions.count {
            // Brokers learn of a topic and its partitions at different times, so one answer proves nothing.
            let since = missingSinceNanos ?? now
            missingSinceNanos = since
            if now - since < topicTimeoutNanos {
                guard readers.isEmpty else { return }
                throw client.unavailable("the broker does not know the topic, or not all of its partitions")
            }
        } else {
            missingSinceNanos = nil
        }
        guard let (count, leaderless) = found, count >= readers.count else {
            if !positions.isEmpty { try dataLost("it was deleted") }
            throw client.missingTopic
        }
        if count < positions.count { try dataLost("it was recreated with fewer partitions") }
        for slot in 0..<count where slot >= readers.count || !readers[slot].isStarted {
            let partition = share.partition(at: slot)
            guard let reader = try makeReader(partition, hasLeader: !leaderless.contains(partition), client) else {
                break
            }
            if slot < readers.count { readers[slot] = reader } else { readers.append(reader) }
        }
    }

    /// nil for an added partition that has no leader yet.
    private func makeReader(_ partition: Int32, hasLeader: Bool, _ client: KafkaClient) throws(LeibrixError)
        -> PartitionReader?
    {
        guard hasLeader else {
            // The others must wait where its rows would be late, or its start is not known yet.
            if isOrdered || positions.isEmpty { throw client.unavailable("partition \(partition) has no leader") }
            notice = "partition \(partition) had no leader, and is read from when it has one"
            guard let saved = savedPosition(of: partition) else { return nil }
            let reader = PartitionReader(partition, at: saved)
            reader.isStarted = false
            return reader
        }
        let offsets = try client.offsets(of: partition)
        let position = try resumePosition(of: partition, holding: offsets, client)
        try client.start(partition, at: offsets.contains(position.lastOffset) ? position.lastOffset : position.next)
        return PartitionReader(partition, at: position)
    }

    private func savedPosition(of partition: Int32) -> PartitionPosition? {
        positions.dropFirst(share.slot(of: partition)).first
    }

    private func resumePosition(of partition: Int32, holding offsets: Range<Int64>, _ client: KafkaClient)
        throws(LeibrixError) -> PartitionPosition
    {
        if let saved = savedPosition(of: partition) {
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
