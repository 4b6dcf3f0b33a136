// `replace_rows` for a topic: one transaction with a tombstone for each key that the topic has and the sink's first rows
// lack, and with those rows. Both are held in memory until then, because a transaction may be open for seconds only.
internal import Base

struct TopicReplacement {
    /// For the dictionary's entry and the arrays' headers.
    private static let entryBytes = 128

    private var rows: [[UInt8]?: KafkaMessage] = [:]
    private var bytes = 0

    /// A message without a value deletes its key.
    mutating func stage(_ message: KafkaMessage) throws(LeibrixError) {
        let old =
            message.value == nil
            ? rows.removeValue(forKey: message.key) : rows.updateValue(message, forKey: message.key)
        bytes += Self.size(of: message) - (old.map(Self.size) ?? 0)
        try Self.requireFit(bytes)
    }

    private static func size(of message: KafkaMessage) -> Int {
        message.value.map { entryBytes + $0.count + (message.key?.count ?? 0) } ?? 0
    }

    private static func requireFit(_ bytes: Int) throws(LeibrixError) {
        guard bytes > KafkaLimits.replacementBytesMax else { return }
        throw LeibrixError(
            .limitExceeded,
            "replace_rows would hold more than \(KafkaLimits.replacementBytesMax >> 20) MB of rows and keys",
            hint: "Write to a new topic instead.")
    }

    /// Reads the whole topic.
    func messages(replacing options: KafkaOptions) throws(LeibrixError) -> [KafkaMessage] {
        let client = try KafkaClient.consumer(options, partitions: 1, bufferBytes: KafkaLimits.bufferBytes.lowerBound)
        guard let count = try client.partitionCount() else { throw client.missingTopic }
        var (tombstones, held) = ([KafkaMessage](), bytes)
        for partition in 0..<count {
            let offsets = try client.offsets(of: partition)
            if offsets.isEmpty { continue }
            try client.start(partition, at: offsets.lowerBound)
            var (stale, value) = (Set<[UInt8]>(), [UInt8]())
            var isAtEnd = false
            while !isAtEnd {
                let fetched = try client.fetch(partition, waitMS: KafkaLimits.requestMS) {
                    (record) throws(LeibrixError) in
                    isAtEnd = record.offset + 1 >= offsets.upperBound
                    guard let key = record.key, rows[key] == nil else { return }
                    if record.copyValue(to: &value) {
                        if stale.insert(key).inserted { held += Self.entryBytes + key.count }
                    } else if stale.remove(key) != nil {
                        held -= Self.entryBytes + key.count
                    }
                    try Self.requireFit(held)
                }
                switch fetched {
                case .record: break
                case .end: isAtEnd = true
                case .nothing: throw client.unavailable("partition \(partition) could not be read to its end")
                }
            }
            client.stopAll()
            tombstones += stale.map { KafkaMessage(key: $0, value: nil) }
        }
        return tombstones + Array(rows.values)
    }
}
