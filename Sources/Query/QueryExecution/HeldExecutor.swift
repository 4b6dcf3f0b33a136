package import Base
internal import DuckDBKit
internal import Platform

/// The executor of a transaction that reads one snapshot (REPEATABLE READ, SERIALIZABLE): taken at the first query, and kept to the end of the block.
package final class HeldExecutor: Sendable {
    private let executor = Lock<Executor?>(nil)

    package init() {}

    /// On a pool thread.
    package func begin(_ engine: Engine, _ profile: ExecutionProfile) throws(LeibrixError) -> Executor {
        if let known = executor.withLock({ $0 }) { return known }
        let taken = try engine.executors.checkOut(preferring: nil, profile)
        taken.connection.holdSnapshot(true)
        executor.withLock { $0 = taken }
        return taken
    }

    package var isBegun: Bool { executor.withLock { $0 != nil } }

    /// On a pool thread: lets the snapshot go and gives the executor back.
    package func end(_ engine: Engine) {
        guard let taken = executor.withLock({ $0.take() }) else { return }
        taken.connection.holdSnapshot(false)
        engine.executors.giveBack(taken)
    }
}
