internal import Synchronization

/// The thread of a loop that waits for a doorbell. It starts with the first ring, and ends after a time without one.
package final class DemandThread: Sendable {
    private let bell = Doorbell()
    private let pool: BlockingPool
    private let isRunning = Atomic<Bool>(false)
    private let loop = Lock<Callback<@Sendable () -> Bool>?>(nil)

    package init(name: String) { pool = BlockingPool(name: name, threads: 1) }

    /// `loop` must look for work before it first waits. It returns false when `waitOrEnd` does, and true to end for
    /// good, which frees it. Without a loop, ringing starts nothing.
    package func setLoop(_ loop: @escaping @Sendable () -> Bool) { self.loop.withLock { $0 = Callback(loop) } }

    package func ring() {
        bell.ring()
        guard !isRunning.load(ordering: .sequentiallyConsistent), let loop = loop.withLock({ $0 }),
            !isRunning.exchange(true, ordering: .sequentiallyConsistent)
        else { return }
        pool.start { [self] in if loop.call() { extendLifetime(self.loop.withLock { $0.take() }) } }
    }

    /// Waits for a ring. Returns false if the loop must return instead; the next ring starts it again.
    package func waitOrEnd() -> Bool {
        if bell.wait(milliseconds: BlockingPool.idleMS) { return true }
        isRunning.store(false, ordering: .sequentiallyConsistent)
        // A ring just before that store has started nobody.
        return bell.wait(milliseconds: 0) && !isRunning.exchange(true, ordering: .sequentiallyConsistent)
    }

    package func wait(milliseconds: Int) { bell.wait(milliseconds: milliseconds) }

    /// See `Doorbell.watch`.
    package func watch(until end: UInt64) -> Bool { bell.watch(until: end) }
}
