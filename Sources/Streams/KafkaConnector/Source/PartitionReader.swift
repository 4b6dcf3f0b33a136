internal import Base
internal import Columnar
internal import Connectors

/// The partitions that one source reads: all, or those of its task. They are numbered from 0, as slots.
struct PartitionShare {
    private let first: Int
    private let step: Int

    init(_ shard: SourceShard?) { (first, step) = (shard?.index ?? 0, shard?.count ?? 1) }

    func partition(at slot: Int) -> Int32 { Int32(first + slot * step) }
    func slot(of partition: Int32) -> Int { Int(partition) / step }
    func count(among partitions: Int32) -> Int { (Int(partitions) - first + step - 1) / step }
}

/// How far a partition is read. The last record's offset and timestamp tell a recreated topic from the original.
struct PartitionPosition: Equatable {
    var next: Int64
    var lastOffset: Int64 = -1
    var lastTimestampMS: Int64 = -1

    var text: String { "\(next):\(lastOffset):\(lastTimestampMS)" }
}

extension PartitionPosition {
    init(_ text: Substring) throws(LeibrixError) {
        let numbers = text.split(separator: ":").compactMap { Int64($0) }
        guard numbers.count == 3 else {
            throw LeibrixError(.streamCheckpointCorrupt, "a Kafka offset cannot be read", detail: String(text))
        }
        (next, lastOffset, lastTimestampMS) = (numbers[0], numbers[1], numbers[2])
    }
}

/// One partition's records, decoded ahead. Its position moves only as they are taken.
final class PartitionReader {
    private struct Entry {
        var position: PartitionPosition
        var row: Int?
        var rejection: MessageDecoder.Rejection?
    }

    let partition: Int32
    private(set) var position: PartitionPosition
    /// Whether the broker had nothing more at the last fetch.
    private(set) var isCaughtUp = false
    /// Whether the record at the saved offset is not the one that was read there.
    private(set) var isReplaced = false
    /// False until the partition has had a leader.
    var isStarted = true
    /// The partition's end when the ends of all were last asked for together.
    private var checkedEnd: Int64 = 0
    private var entries: [Entry] = []
    private var head = 0
    private var batch: Batch?

    init(_ partition: Int32, at position: PartitionPosition) { (self.partition, self.position) = (partition, position) }

    var isEmpty: Bool { head == entries.count }

    /// Whether records are unread that were there at the last check.
    var isBehind: Bool { position.next < checkedEnd }

    /// Whether the next row came after the last check, so that other partitions may have earlier ones by now.
    var isHeadUnchecked: Bool { entries[head].row != nil && entries[head].position.next > checkedEnd }

    /// Everything that is decoded was fetched before the check.
    func checked(end: Int64) { checkedEnd = max(end, entries.last?.position.next ?? 0) }

    /// A log that was truncated must not be waited for.
    func shorten(to end: Int64) { checkedEnd = min(checkedEnd, end) }

    /// The next record, if rows would be missing or stale without it.
    var headLoss: BadRecord? { entries[head].rejection.flatMap { $0.losesData ? $0.record : nil } }

    var headTimestampMS: Int64 { entries[head].row == nil ? .min : entries[head].position.lastTimestampMS }

    /// Decodes what has been fetched. Only when it is empty.
    func refill(_ client: KafkaClient, _ decoder: MessageDecoder, waitMS: Int32) throws(LeibrixError) {
        entries.removeAll(keepingCapacity: true)
        head = 0
        var badBytes = 0
        fetching: while entries.count < KafkaLimits.partitionRows, !decoder.builder.isFull,
            badBytes < ConnectorLimits.recordBytesMax
        {
            let fetched = try client.fetch(partition, waitMS: entries.isEmpty ? waitMS : 0) {
                (record) throws(LeibrixError) in
                guard record.offset >= position.next else {
                    if record.offset != position.lastOffset || record.timestampMS != position.lastTimestampMS {
                        isReplaced = true
                    }
                    return
                }
                let row = decoder.builder.count
                let rejection = try decoder.decode(record) { try? client.partitionCount() }
                badBytes += rejection?.record.raw.count ?? 0
                let after = PartitionPosition(
                    next: record.offset &+ 1, lastOffset: record.offset, lastTimestampMS: record.timestampMS)
                entries.append(
                    Entry(position: after, row: decoder.builder.count > row ? row : nil, rejection: rejection))
            }
            switch fetched {
            case .record: isCaughtUp = false
            case .nothing: break fetching
            case .end(let offset):
                // Transaction markers and aborted records take offsets, too.
                var after = entries.last?.position ?? position
                after.next = max(after.next, offset)
                entries.append(Entry(position: after))
                isCaughtUp = true
            }
        }
        batch = decoder.builder.take()
    }

    /// The event time of the next entry. Entries without one come first.
    func headTime(column: Int) -> Int64 {
        guard let row = entries[head].row, let times = batch?.columns[column], times.isValid(row) else { return .min }
        return times.load(row, as: Int64.self)
    }

    func takeHead(into output: BatchBuilder, order: [Int]) -> BadRecord? {
        let entry = entries[head]
        head += 1
        position = entry.position
        if let row = entry.row, let batch { output.append(row: row, of: batch, order: order) }
        return entry.rejection?.record
    }
}
