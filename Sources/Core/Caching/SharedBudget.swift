internal import Platform
internal import Synchronization

/// One limit in bytes for several caches that cannot evict each other's entries, since different threads own them.
///
/// A cache may have what the others leave, and at least an equal share. So the sum exceeds the limit until those that
/// have more than their share ask again.
package final class SharedBudget: Sendable {
    package struct Use: Sendable, Equatable {
        package var bytes: Int
        package var entries: Int

        package init(bytes: Int = 0, entries: Int = 0) { (self.bytes, self.entries) = (bytes, entries) }
    }

    private struct State {
        var bytesMax: Int = MemoryLedger.textCacheBytesMin
        var total: Use = Use()
        var caches: Int = 0
    }

    private let state: Lock<State> = Lock(State())
    private let exceeded: Atomic<Bool> = Atomic(false)
    private let hitCount: Atomic<Int> = Atomic(0)

    package init() {}

    package var hits: Int { hitCount.load(ordering: .relaxed) }

    package func countHit() { hitCount.add(1, ordering: .relaxed) }

    package var total: Use { state.withLock { $0.total } }

    /// It takes no lock.
    package var isExceeded: Bool { exceeded.load(ordering: .relaxed) }

    package func resize(to bytesMax: Int) {
        state.withLock { $0.bytesMax = bytesMax }
        replace(Use(), with: Use())
    }

    /// The bytes that a cache may have, given what it last reported.
    package func allowance(beside own: Use) -> Int {
        state.withLock { state in
            let caches: Int = state.caches + (own.bytes > 0 ? 0 : 1)
            return max(state.bytesMax - (state.total.bytes - own.bytes), state.bytesMax / caches)
        }
    }

    /// Reports a cache's new size.
    package func replace(_ old: Use, with new: Use) {
        state.withLock { state in
            state.total.bytes += new.bytes - old.bytes
            state.total.entries += new.entries - old.entries
            state.caches += new.bytes.signum() - old.bytes.signum()
            exceeded.store(state.total.bytes > state.bytesMax, ordering: .relaxed)
        }
    }
}
