internal import Platform

/// A lock for long work on threads that may block: first come, first served, and waiting can be cancelled.
final class Turn: Sendable {
    /// The first one holds it.
    private let queue = Lock<[Doorbell]>([])

    /// For the holder: whether somebody waits.
    var isWanted: Bool { queue.withLock { $0.count > 1 } }

    func hold<T>(check: CancellationCheck, _ body: () throws -> T) throws -> T {
        let bell = Doorbell()
        queue.withLock { $0.append(bell) }
        defer {
            queue.withLock { queue in
                queue.removeAll { $0 === bell }
                return queue.first
            }?.ring()
        }
        while queue.withLock({ $0.first !== bell }) {
            try check()
            bell.wait(milliseconds: 50)
        }
        try check()
        return try body()
    }
}
