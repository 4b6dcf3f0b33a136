package import Base
package import Columnar
internal import Platform
package import StreamHost

/// A subscription as an execution reads it.
package final class SubscriptionFeed: Sendable {
    private let subscription: StreamSubscription
    private let control: StatementControl
    private let rowsLeft: Lock<Int>
    private let check: @Sendable () throws(LeibrixError) -> Void
    /// Rows at hand only: of a cursor.
    package let polls: Bool

    package init(
        _ subscription: StreamSubscription, rowsMax: Int?, polls: Bool, _ control: StatementControl,
        check: @escaping @Sendable () throws(LeibrixError) -> Void
    ) {
        self.check = check
        self.subscription = subscription
        self.control = control
        self.polls = polls
        rowsLeft = Lock(rowsMax ?? Int.max)
    }

    /// nil at the end, or when a cursor has all there is. Throws what stopped the statement.
    package func next() async throws(LeibrixError) -> Batch? {
        try control.check()
        let left = rowsLeft.withLock { $0 }
        guard left > 0 else { return nil }
        let batch: Batch?
        if polls {
            batch = try subscription.poll()
        } else {
            let subscription = subscription
            guard control.wait({ subscription.cancel() }) else {
                try control.check()
                return nil
            }
            batch = try await subscription.next()
            _ = control.wait(nil)
            try control.check()
        }
        guard let batch else { return nil }
        try check()
        let taken = batch.rowCount > left ? batch.slice(0..<left) : batch
        rowsLeft.withLock { $0 -= taken.rowCount }
        return taken
    }

    package func close() { subscription.cancel() }
}
