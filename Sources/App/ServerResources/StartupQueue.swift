internal import Platform
internal import ServerConfiguration

/// Starts tenants' processes, as many at a time as there are processors. Started all at
/// once, each would be as late as the last.
package final class StartupQueue: Sendable {
    /// A start that takes longer goes on beside the next ones.
    private static let turnMS = 5_000

    private let turns = BlockingPool(name: "tenant-turns", threads: max(2, Machine.processors))
    private let unfinished = Lock(0)

    package init() {}

    /// Those that wait for their turn, or have neither started nor failed yet.
    package var count: Int { unfinished.withLock { $0 } }

    /// Blocks until it is the caller's turn. Returns the function that ends it.
    package func awaitTurn() -> @Sendable () -> Void {
        let given = Doorbell()
        let end = Lock<Callback<@Sendable () -> Void>?>(nil)
        add { ended in
            end.withLock { $0 = Callback(ended) }
            given.ring()
        }
        given.wait()
        return end.withLock { $0 }?.call ?? {}
    }

    /// `start` returns at once, and calls its argument when the start has ended.
    package func add(_ start: @escaping @Sendable (_ ended: @escaping @Sendable () -> Void) -> Void) {
        unfinished.withLock { $0 += 1 }
        turns.start { [self] in
            let done = Doorbell()
            start {
                self.unfinished.withLock { $0 -= 1 }
                done.ring()
            }
            _ = done.wait(milliseconds: Self.turnMS)
        }
    }
}
