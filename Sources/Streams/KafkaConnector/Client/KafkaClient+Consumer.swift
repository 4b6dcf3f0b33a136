// Partitions are fetched directly, each into its own queue. No consumer group assigns them.
internal import Base
internal import CKafka

/// A fetched record, valid during the call that it is passed to.
@safe
struct KafkaRecord {
    fileprivate let message: UnsafeMutablePointer<rd_kafka_message_t>

    var partition: Int32 { unsafe message.pointee.partition }
    var offset: Int64 { unsafe message.pointee.offset }
    /// Negative where the record has none.
    var timestampMS: Int64 { unsafe rd_kafka_message_timestamp(message, nil) }
    var key: [UInt8]? { unsafe Self.bytes(message.pointee.key, message.pointee.key_len) }

    func hasKey(_ bytes: [UInt8]) -> Bool {
        guard let key = unsafe message.pointee.key else { return false }
        return unsafe UnsafeRawBufferPointer(start: key, count: message.pointee.key_len).elementsEqual(bytes)
    }

    /// Replaces the buffer's contents with the value; false for a tombstone.
    func copyValue(to buffer: inout [UInt8]) -> Bool {
        buffer.removeAll(keepingCapacity: true)
        guard let payload = unsafe message.pointee.payload else { return false }
        unsafe buffer.append(contentsOf: UnsafeRawBufferPointer(start: payload, count: message.pointee.len))
        return true
    }

    var headers: JSON {
        var list: OpaquePointer?
        guard unsafe rd_kafka_message_headers(message, &list) == RD_KAFKA_RESP_ERR_NO_ERROR else { return [:] }
        var members: [JSON.Member] = []
        var name: UnsafePointer<CChar>?
        var value: UnsafeRawPointer?
        var size = 0
        while unsafe rd_kafka_header_get_all(list, members.count, &name, &value, &size) == RD_KAFKA_RESP_ERR_NO_ERROR {
            let text = unsafe Self.bytes(value, size).map { String(decoding: $0, as: UTF8.self) }
            members.append(JSON.Member(unsafe String(cString: name!), .optional(text)))
        }
        return .object(members)
    }

    private static func bytes(_ start: UnsafeRawPointer?, _ count: Int) -> [UInt8]? {
        unsafe start.map { unsafe Array(UnsafeRawBufferPointer(start: $0, count: count)) }
    }
}

extension KafkaClient {
    enum Fetched {
        case record, nothing
        /// The partition has no more records below this offset.
        case end(Int64)
    }

    static func consumer(_ options: KafkaOptions, partitions: Int, bufferBytes: Int) throws(LeibrixError) -> KafkaClient
    {
        let partitionBytes = bufferBytes / partitions
        return try KafkaClient(
            options,
            [
                "isolation.level": "read_committed", "enable.partition.eof": "true", "auto.offset.reset": "error",
                "enable.auto.commit": "false", "auto.commit.enable": "false", "enable.auto.offset.store": "false",
                "fetch.wait.max.ms": "25", "fetch.error.backoff.ms": "25",
                // A fetch comes on top of the queues, and is 50 MB by default.
                "fetch.max.bytes": String(min(max(bufferBytes / 16, 1 << 20), 50 << 20)),
                "queued.max.messages.kbytes": String(max(partitionBytes >> 10, 64)),
                // The library spends some 300 bytes on each record beside its payload.
                "queued.min.messages": String(max(partitionBytes / 300, 256)),
            ])
    }

    /// The offsets that the partition holds.
    func offsets(of partition: Int32) throws(LeibrixError) -> Range<Int64> {
        // The protocol's times for the two ends.
        guard let low = try offset(of: partition, atMS: -2), let high = try offset(of: partition, atMS: -1) else {
            throw unavailable("partition \(partition) has no offsets yet")
        }
        return low..<max(low, high)
    }

    /// The end of each of the first partitions of a share, with one request a broker.
    func ends(count: Int, of share: PartitionShare) throws(LeibrixError) -> [Int64] {
        let list = unsafe makeList([Int64](repeating: -1, count: count), of: share)
        defer { unsafe rd_kafka_topic_partition_list_destroy(list) }
        try check(unsafe rd_kafka_offsets_for_times(handle, list, KafkaLimits.requestMS))
        var ends = [Int64](repeating: 0, count: count)
        for index in 0..<count {
            try check(unsafe list.pointee.elems[index].err)
            let (partition, offset) = unsafe (list.pointee.elems[index].partition, list.pointee.elems[index].offset)
            ends[share.slot(of: partition)] = offset
        }
        return ends
    }

    /// Starts a commit of each partition's offset to the client's group, which it does not join.
    func startCommit(_ offsets: [Int64], of share: PartitionShare) throws(LeibrixError) {
        if unsafe replies == nil { unsafe replies = rd_kafka_queue_new(handle) }
        let list = unsafe makeList(offsets, of: share)
        defer { unsafe rd_kafka_topic_partition_list_destroy(list) }
        try check(unsafe rd_kafka_commit_queue(handle, list, replies, nil, nil))
    }

    /// Whether that commit has succeeded. Throws where it has failed.
    func hasCommitted() throws(LeibrixError) -> Bool {
        guard let replies = unsafe replies, let event = unsafe rd_kafka_queue_poll(replies, 0) else { return false }
        defer { unsafe rd_kafka_event_destroy(event) }
        try check(unsafe rd_kafka_event_error(event))
        return true
    }

    private func makeList(_ offsets: [Int64], of share: PartitionShare)
        -> UnsafeMutablePointer<rd_kafka_topic_partition_list_t>
    {
        let list = unsafe rd_kafka_topic_partition_list_new(Int32(offsets.count))!
        for (slot, offset) in offsets.enumerated() {
            unsafe rd_kafka_topic_partition_list_add(list, topicName, share.partition(at: slot)).pointee.offset = offset
        }
        return unsafe list
    }

    /// The partition's end as of the last fetch, without a request.
    func knownEnd(of partition: Int32) -> Int64 {
        var (low, high): (Int64, Int64) = (0, 0)
        unsafe rd_kafka_get_watermark_offsets(handle, topicName, partition, &low, &high)
        return max(high, 0)
    }

    /// The first offset at or after a time; nil where all records are older.
    func offset(of partition: Int32, atMS time: Int64) throws(LeibrixError) -> Int64? {
        let found = try unsafe withOffset(time, of: partition) { (list) throws(LeibrixError) in
            try check(unsafe rd_kafka_offsets_for_times(handle, list, KafkaLimits.requestMS))
        }
        return found < 0 ? nil : found
    }

    func start(_ partition: Int32, at offset: Int64) throws(LeibrixError) {
        let queue = unsafe rd_kafka_queue_new(handle)
        unsafe queues[partition] = queue
        let status = unsafe rd_kafka_consume_start_queue(topic, partition, offset, queue)
        if status != 0 { try check(rd_kafka_last_error()) }
    }

    /// Ends the fetching of all partitions, and discards what was fetched.
    func stopAll() {
        while let entry = unsafe queues.popFirst() {
            unsafe rd_kafka_consume_stop(topic, entry.key)
            unsafe rd_kafka_queue_destroy(entry.value)
        }
    }

    /// Passes the partition's next record to `body`, if one comes in time.
    func fetch(_ partition: Int32, waitMS: Int32, _ body: (KafkaRecord) throws(LeibrixError) -> Void)
        throws(LeibrixError) -> Fetched
    {
        guard let message = unsafe rd_kafka_consume_queue(queues[partition], waitMS) else { return .nothing }
        defer { unsafe rd_kafka_message_destroy(message) }
        let code = unsafe message.pointee.err
        if code == RD_KAFKA_RESP_ERR__PARTITION_EOF { return .end(unsafe message.pointee.offset) }
        try check(code)
        try body(unsafe KafkaRecord(message: message))
        return .record
    }
}
