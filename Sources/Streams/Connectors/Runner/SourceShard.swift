package import Base
internal import Platform

/// The column by which producers have spread a topic's records, and how they turn its value into a partition.
package struct TopicKey: Sendable, Hashable {
    /// The bytes of a record's key. A source accepts one form only: the same value in two would be in two tasks.
    package enum Format: String, Sendable, CaseIterable { case text, json, binary }
    package enum Partitioner: String, Sendable, CaseIterable { case murmur2, crc32, fnv1a }

    package var column: String
    package var format = Format.text
    package var partitioner = Partitioner.murmur2

    package init(column: String) { self.column = column }
}

/// One task's share of a source: the partitions `p` with `p % count == index`.
package final class SourceShard: Sendable {
    package let index: Int
    package let count: Int
    /// How many partitions the topic had when the source was created. Keys stay with the task that they had then.
    package let partitionCount: Int
    package let key: TopicKey?
    private let checks = Lock((asked: 0, passed: 0))

    package init(index: Int, count: Int, partitionCount: Int, key: TopicKey?) {
        (self.index, self.count, self.partitionCount, self.key) = (index, count, partitionCount, key)
    }

    /// Asks the connector to find out whether it has read all that its partitions hold by now.
    package func requestCheck() -> Int {
        checks.withLock { checks in
            checks.asked += 1
            return checks.asked
        }
    }

    package func hasPassed(_ check: Int) -> Bool { checks.withLock { $0.passed >= check } }

    /// For the connector, after a poll without rows. `isCaughtUp` asks the broker, and is called only on request.
    package func runCheck(_ isCaughtUp: () throws(LeibrixError) -> Bool) throws(LeibrixError) {
        guard let check = checks.withLock({ $0.asked > $0.passed ? $0.asked : nil }), try isCaughtUp() else { return }
        checks.withLock { $0.passed = check }
    }
}

/// A connector that heeds `ConnectorContext.shard`.
package protocol ShardableSource: SourceConnector {
    /// Asks the other system. Blocks.
    func partitionCount() throws(LeibrixError) -> Int
}
