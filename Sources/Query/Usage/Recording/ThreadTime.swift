internal import DuckDBKit
internal import Glibc

/// The CPU time of a piece of work on the calling thread. Reading the thread's clock is a system call, so short work
/// counts with its elapsed time. Longer work may have slept, and gets what the thread has used and nobody was charged.
package enum ThreadTime {
    private static let shortNanos: UInt64 = 1_000_000

    /// Its value is the part of the thread's CPU time that has been charged.
    private static let key: pthread_key_t = {
        var key = pthread_key_t()
        _ = unsafe pthread_key_create(&key, nil)
        return key
    }()

    package static func charge(elapsedNanos elapsed: UInt64) -> Int {
        let charged: Int = unsafe Int(bitPattern: pthread_getspecific(key))
        let total: Int = elapsed < shortNanos ? charged + Int(elapsed) : CPUClock.threadNanos()
        _ = unsafe pthread_setspecific(key, UnsafeRawPointer(bitPattern: total))
        return min(max(total - charged, 0), Int(elapsed))
    }
}
