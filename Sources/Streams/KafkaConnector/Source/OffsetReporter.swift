internal import Base

/// Commits a source's offsets to a consumer group, for tools that show lag. The source never reads them back.
struct OffsetReporter {
    private let group: String
    private let share: PartitionShare
    private var reported: [Int64] = []
    private var pending: [Int64]?
    private var dueNanos: UInt64 = 0

    init(group: String, share: PartitionShare) { (self.group, self.share) = (group, share) }

    /// For a new client.
    mutating func reset() { pending = nil }

    /// Never waits. Returns why the last report failed.
    mutating func report(_ offsets: [Int64], to client: KafkaClient, now: UInt64) -> String? {
        do throws(LeibrixError) {
            if let sent = pending, try client.hasCommitted() { (reported, pending) = (sent, nil) }
            guard pending == nil, now >= dueNanos, offsets != reported, !offsets.isEmpty else { return nil }
            dueNanos = now + KafkaLimits.reportNanos
            try client.startCommit(offsets, of: share)
            pending = offsets
            return nil
        } catch {
            pending = nil
            return "offsets could not be reported to group \"\(group)\": \(error.message)"
        }
    }
}
