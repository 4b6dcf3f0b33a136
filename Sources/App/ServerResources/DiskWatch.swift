// A disk that hangs returns no error: commits wait for ever, while the process answers its probes and keeps its lease.
// So one thread writes and syncs a small file again and again, and another counts how long that takes.
package import Base
internal import Platform
internal import ServerConfiguration

package final class DiskWatch: Sendable {
    private struct State {
        /// Seconds of the running probe; nil between two. Counted, not timed: the whole process may have been stopped.
        var waitedSeconds: Int?
        var freeBytes = Int.max
    }

    private static let probeMS = 2_000
    /// A disk that is merely busy syncs one sector sooner.
    private static let stallSeconds = 30

    private let directory: String
    private let endsProcess: Bool
    private let state = Lock(State())
    private let tickers = Lock<[Ticker]>([])

    /// `endsProcess` is for a worker, whose homes are taken over only when it has gone.
    package init(_ directory: String, endsProcess: Bool, _ metrics: MetricsRegistry) {
        (self.directory, self.endsProcess) = (directory, endsProcess)
        measure()
        let made = [
            Ticker(name: "disk-probe", milliseconds: Self.probeMS) { [weak self] in self?.probe() },
            Ticker(name: "disk-watch", milliseconds: 1_000) { [weak self] in self?.count() },
        ]
        tickers.withLock { $0 = made }
        metrics.computed("leibrix_disk_free_bytes", "Free space of the data directory's file system.") { [self] in
            state.withLock { $0.freeBytes }
        }
        metrics.computed("leibrix_disk_wait_seconds", "How long a write to that disk has been waiting.") { [self] in
            waitedSeconds
        }
    }

    private var waitedSeconds: Int { state.withLock { $0.waitedSeconds ?? 0 } }

    package var reasonsNotReady: [String] {
        let seconds = waitedSeconds
        return seconds < Self.stallSeconds ? [] : ["the data directory's disk has not responded for \(seconds) s"]
    }

    package func stop() { tickers.withLock { $0 = [] } }

    private func measure() {
        if let bytes = Files.freeBytes(at: directory) { state.withLock { $0.freeBytes = bytes } }
    }

    private func probe() {
        state.withLock { $0.waitedSeconds = 0 }
        // An error is an answer, and the statements that meet it report it.
        try? Self.writeAndSync(directory + "/disk-probe")
        measure()
        state.withLock { $0.waitedSeconds = nil }
    }

    private static func writeAndSync(_ path: String) throws(LeibrixError) {
        let file = try File(path, Files.exists(path) ? .write : .create)
        let bytes: [UInt8] = [0]
        try unsafe file.write(bytes.span.bytes, at: 0)
        try file.dataSync()
    }

    private func count() {
        let seconds = state.withLock { state -> Int? in
            state.waitedSeconds = state.waitedSeconds.map { $0 + 1 }
            return state.waitedSeconds
        }
        guard seconds == Self.stallSeconds else { return }
        // The log may be on the same disk.
        let isLogged = Doorbell()
        BlockingPool(name: "disk-stalled", threads: 1).start { [directory] in
            Log.error("disk.stalled", .text("directory", directory), .number("seconds", Self.stallSeconds))
            isLogged.ring()
        }
        isLogged.wait(milliseconds: 1_000)
        if endsProcess { ProcessEnd.now(1) }
    }
}
