internal import Glibc

extension Clock {
    /// The CPU time of all threads of this process.
    package static func processCPUNanos() -> Int {
        var used = timespec()
        unsafe clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used)
        return used.tv_sec * 1_000_000_000 + used.tv_nsec
    }
}
