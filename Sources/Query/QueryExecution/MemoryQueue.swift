// Reads that ran out of working memory beside other statements wait here for a second run, without a thread or an
// executor. They run again one at a time, since together they would fail in the same way.
//
// DuckDB does not account memory by statement, so nobody knows how much a read needs. The first in the queue therefore
// goes when it has the engine to itself, or when the others hold little and have stopped growing.
package import Base
internal import Platform

package final class MemoryQueue: Sendable {
    /// The engine at one moment.
    package struct Load: Sendable {
        let isIdle: Bool
        let usedBytes: Int
        let limitBytes: Int

        package init(isIdle: Bool, usedBytes: Int, limitBytes: Int) {
            (self.isIdle, self.usedBytes, self.limitBytes) = (isIdle, usedBytes, limitBytes)
        }
    }

    /// Decides from successive samples whether a second run has a chance.
    package struct Lull {
        private static let lengthMS: Int = 500
        private static let usedDivisor: Int = 4
        private static let growthDivisor: Int = 64

        private var start: (atMS: Int, usedBytes: Int)?

        package init() {}

        package mutating func hasCome(_ load: Load, atMS now: Int) -> Bool {
            if load.isIdle { return true }
            if load.usedBytes > load.limitBytes / Self.usedDivisor {
                start = nil
            } else if let start, load.usedBytes <= start.usedBytes + load.limitBytes / Self.growthDivisor {
                return now - start.atMS >= Self.lengthMS
            } else {
                start = (now, load.usedBytes)
            }
            return false
        }
    }

    private static let sampleMS: Int = 20

    /// In order of arrival. A statement stays in it until its second run has ended.
    private let queue: Lock<[ObjectIdentifier]> = Lock([])
    private let load: @Sendable () -> Load
    private let waits: Counter

    package init(_ metrics: MetricsRegistry, load: @escaping @Sendable () -> Load) {
        self.load = load
        waits = metrics.counter("leibrix_memory_waits_total", "Reads that waited for memory that others held.")
    }

    /// Returns when the statement should run again, after `milliseconds` at the latest. Throws if it is stopped first.
    /// `leave` must follow in either case.
    package func wait(_ control: StatementControl, milliseconds: Int) async throws(LeibrixError) {
        waits.add()
        queue.withLock { $0.append(ObjectIdentifier(control)) }
        let began: UInt64 = Clock.system.monotonicNanos()
        var lull: Lull = Lull()
        while true {
            try await control.suspend { wake in _ = StatementControl.reminders.arm(milliseconds: Self.sampleMS, wake) }
            let waitedMS: Int = Int((Clock.system.monotonicNanos() - began) / 1_000_000)
            let isFirst: Bool = queue.withLock { $0.first == ObjectIdentifier(control) }
            if waitedMS >= milliseconds || (isFirst && lull.hasCome(load(), atMS: waitedMS)) { return }
        }
    }

    package func leave(_ control: StatementControl) {
        queue.withLock { $0.removeAll { $0 == ObjectIdentifier(control) } }
    }
}
