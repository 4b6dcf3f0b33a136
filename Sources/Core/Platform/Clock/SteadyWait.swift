internal import CLinux
internal import Glibc

/// Deadlines of pthread's conditions by the steady clock: a wall clock that is set back would lengthen them by as much.
enum SteadyWait {
    /// Makes a condition whose waits end by `deadline`.
    static func initialize(_ condition: UnsafeMutablePointer<pthread_cond_t>) {
        var attributes = pthread_condattr_t()
        unsafe pthread_condattr_init(&attributes)
        unsafe pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC)
        unsafe pthread_cond_init(condition, &attributes)
        unsafe pthread_condattr_destroy(&attributes)
    }

    static func deadline(milliseconds: Int) -> timespec {
        var until = timespec()
        unsafe clock_gettime(CLOCK_MONOTONIC, &until)
        let nanos = until.tv_nsec + milliseconds % 1_000 * 1_000_000
        until.tv_sec += milliseconds / 1_000 + nanos / 1_000_000_000
        until.tv_nsec = nanos % 1_000_000_000
        return until
    }
}
