internal import CLinux

/// Time as the product sees it: the machine's, or a test's.
public struct Clock: Sendable {
    /// Nanoseconds from an arbitrary start; never goes back.
    public var monotonicNanos: @Sendable () -> UInt64
    /// Microseconds since 1970-01-01 00:00:00 UTC.
    public var wallMicros: @Sendable () -> Int64

    public init(monotonicNanos: @escaping @Sendable () -> UInt64, wallMicros: @escaping @Sendable () -> Int64) {
        self.monotonicNanos = monotonicNanos
        self.wallMicros = wallMicros
    }

    public static let system = Clock(
        monotonicNanos: { nanos(CLOCK_MONOTONIC) },
        wallMicros: { Int64(nanos(CLOCK_REALTIME) / 1_000) })

    /// The CPU time of all threads of this process.
    package static func processCPUNanos() -> Int { Int(nanos(CLOCK_PROCESS_CPUTIME_ID)) }

    /// The same of another process, without its children; nil once it is gone.
    package static func cpuNanos(ofProcess process: Int32) -> Int? {
        // What clock_getcpuclockid(3) computes.
        let id = clockid_t(~process << 3 | 2)
        var time = timespec()
        return unsafe clock_gettime(id, &time) == 0 ? time.tv_sec * 1_000_000_000 + time.tv_nsec : nil
    }

    private static func nanos(_ id: clockid_t) -> UInt64 {
        var time = timespec()
        unsafe clock_gettime(id, &time)
        return UInt64(time.tv_sec) * 1_000_000_000 + UInt64(time.tv_nsec)
    }
}
