// Keyed queries run whole in each task, which is right only if all rows with one value of the shard key reach one task.
// So each record must show that: its key is that value, in the source's one form, and hashes to this task.
internal import Base
internal import CKafka
internal import Columnar
internal import Connectors
internal import Platform

struct KeyCheck {
    private let shard: SourceShard
    private let key: TopicKey
    private let column: Int
    /// What stands before and behind the value.
    private let opening: [UInt8]
    private let closing: [UInt8]
    private var expected: [UInt8] = []
    /// The topic's partitions when a record last failed the check.
    private var topic: (partitionCount: Int32, dueNanos: UInt64) = (0, 0)

    /// nil for a source without a shard key. `columns` are the decoder's.
    init?(_ shard: SourceShard?, _ columns: [DataType.Field]) {
        guard let shard, let key = shard.key, let column = columns.firstIndex(where: { $0.name == key.column }) else {
            return nil
        }
        (self.shard, self.key, self.column) = (shard, key, column)
        opening = key.format == .json ? Array("{\(JSON.string(key.column).text()):".utf8) : []
        closing = key.format == .json ? Array("}".utf8) : []
    }

    /// What is wrong with the key of the record whose row `builder` is building; nil if nothing is.
    /// `partitionCount` asks the broker.
    mutating func fault(of record: KafkaRecord, _ builder: BatchBuilder, partitionCount: () -> Int32?) -> String? {
        expected.removeAll(keepingCapacity: true)
        expected += opening
        guard builder.appendKey(column, as: key.format, to: &expected) else {
            return "the shard key \"\(key.column)\" is NULL"
        }
        expected += closing
        guard record.hasKey(expected) else {
            return "the record's key is not its \"\(key.column)\" as \(key.format) "
                + "(a source's key_format is 'text', 'json' or 'binary')"
        }
        let task = Int(partition(of: expected, among: Int32(shard.partitionCount))) % shard.count
        if task == shard.index { return nil }
        if case let now = Clock.system.monotonicNanos(), now >= topic.dueNanos {
            topic = (partitionCount() ?? 0, now + KafkaLimits.discoveryNanos)
        }
        let later = stride(from: Int32(shard.partitionCount) + 1, through: topic.partitionCount, by: 1)
        let found = record.partition
        if later.contains(where: { partition(of: expected, among: $0) == found }) {
            return "the record's key belongs to task \(task), but the topic has grown from \(shard.partitionCount) to "
                + "\(topic.partitionCount) partitions, which moves keys between tasks (create the source again)"
        }
        return
            "the record's key belongs to task \(task), by \(key.partitioner) over \(shard.partitionCount) partitions "
            + "(a source's partitioner is 'murmur2', 'crc32' or 'fnv1a')"
    }

    private func partition(of bytes: [UInt8], among count: Int32) -> Int32 {
        switch key.partitioner {
        case .murmur2: unsafe rd_kafka_msg_partitioner_murmur2(nil, bytes, bytes.count, count, nil, nil)
        case .crc32: unsafe rd_kafka_msg_partitioner_consistent(nil, bytes, bytes.count, count, nil, nil)
        case .fnv1a: unsafe rd_kafka_msg_partitioner_fnv1a(nil, bytes, bytes.count, count, nil, nil)
        }
    }
}
