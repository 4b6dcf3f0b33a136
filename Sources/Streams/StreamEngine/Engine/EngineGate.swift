internal import Platform
internal import Synchronization

/// The engine's lock: a `Lock` that can be tried as well.
struct EngineGate: ~Copyable, Sendable {
    private let mutex = Mutex(())
    private let watch = LockWatch()

    func withLock<T>(_ body: () -> T) -> T {
        watch.willTake()
        defer { watch.didGive() }
        return mutex.withLock { _ in body() }
    }

    /// nil at once where somebody is inside: nobody waits, so it may be called under any lock.
    func withLockIfFree<T>(_ body: () -> T) -> T? { mutex.withLockIfAvailable { _ in body() } }
}
