internal import Platform

/// Threads for calls to several other systems, of which one system can occupy only a part.
package final class SharedPool<Key: Hashable & Sendable>: Sendable {
    private struct Share {
        var running = 0
        var waiting: ArraySlice<@Sendable () -> Void> = []
    }

    private let pool: BlockingPool
    private let threadsPerKey: Int
    private let shares = Lock<[Key: Share]>([:])

    package init(name: String, threads: Int, threadsPerKey: Int) {
        pool = BlockingPool(name: name, threads: threads)
        self.threadsPerKey = threadsPerKey
    }

    /// Runs `body` without waiting for it. Work of one key starts in order.
    package func start(for key: Key, _ body: @escaping @Sendable () -> Void) {
        let hasRoom = shares.withLock { shares in
            let hasRoom = shares[key, default: Share()].running < threadsPerKey
            if hasRoom { shares[key, default: Share()].running += 1 } else { shares[key]?.waiting.append(body) }
            return hasRoom
        }
        if hasRoom { run(key, body) }
    }

    private func run(_ key: Key, _ body: @escaping @Sendable () -> Void) {
        pool.start { [self] in
            body()
            let next = shares.withLock { shares -> (@Sendable () -> Void)? in
                if let next = shares[key]?.waiting.popFirst() { return next }
                shares[key]?.running -= 1
                if shares[key]?.running == 0 { shares[key] = nil }
                return nil
            }
            if let next { run(key, next) }
        }
    }
}
