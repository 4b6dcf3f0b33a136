package import ControlStore
package import DatasetEngine
internal import Glibc
internal import Platform
package import Session

/// Keeps a process alive when memory or disk run out: it ends the largest statement or loader before the kernel ends
/// the process (under Kubernetes, all processes of the container), and refills the disk reserve when there is room again.
package final class ResourceWatch: Sendable {
    private static let memoryMS = 50
    /// While memory is short: a statement can take a gigabyte a second.
    private static let shortMemoryMS = 4
    private static let diskMS = 1_000

    private let timers: [DemandTimer]
    private let disk: Ticker?

    /// `reserve` is nil where there is none, or another process refills it.
    package init(_ sql: SQLServer, _ datasets: DatasetEngine, reserve: DiskReserve?) {
        let memory = DemandTimer(name: "memory-watch", periodMS: Self.memoryMS) {
            Self.watchMemory(sql, datasets)
            let usage: ProcessUsage = .own
            let isBusy: Bool = usage[.runningStatements] > 0 || usage[.busyLoaders] > 0 || sql.hasStatementInEngine
            return isBusy ? Self.memoryMS : nil
        }
        datasets.observeLoaders { [weak memory] in memory?.noteWork() }
        let idle = Lock(IdleTrim())
        let trim = DemandTimer(name: "idle-trim", periodMS: IdleTrim.periodMS) {
            let nanos: Int = Clock.processCPUNanos()
            if idle.withLock({ $0.isDue(cpuNanos: nanos) }) { FreeMemory.trimAllocators() }
            return idle.withLock { $0.isPending } ? IdleTrim.periodMS : nil
        }
        timers = [memory, trim]
        for timer in timers { timer.followActivity() }
        guard let reserve else {
            disk = nil
            return
        }
        reserve.refill(to: 0)
        let mostBytes = Lock(reserve.bytes)
        disk = Ticker(name: "disk-reserve", milliseconds: Self.diskMS) {
            let bytes = reserve.bytes
            let most = mostBytes.withLock { most in
                most = max(most, bytes)
                return most
            }
            reserve.refill(to: most)
        }
    }

    /// Returns when nothing runs, memory is plenty, or a statement was stopped.
    private static func watchMemory(_ sql: SQLServer, _ datasets: DatasetEngine) {
        while sql.hasStatementInEngine || !datasets.busyLoaders.isEmpty {
            let available = FreeMemory.available
            guard available < 4 * FreeMemory.marginBytes else { return }
            // Below the margin of writes to tables, which fail by themselves.
            let least = FreeMemory.marginBytes / 4 * 3
            if available < least, !FreeMemory.has(least) {
                if let loader = loaderToStop(sql, datasets) {
                    Log.warning("loader.out-of-memory", .number("process", loader))
                    datasets.stopLoaderForMemory(loader)
                } else {
                    return sql.stopLargestStatement()
                }
            }
            Pause.milliseconds(shortMemoryMS)
        }
    }

    /// The largest, unless it is too small to matter, or statements run here and this process holds more.
    private static func loaderToStop(_ sql: SQLServer, _ datasets: DatasetEngine) -> Int32? {
        let loaders = datasets.busyLoaders.map { (process: $0, bytes: MemoryBound.held(by: $0) ?? 0) }
        guard let largest = loaders.max(by: { $0.bytes < $1.bytes }) else { return nil }
        let own = sql.hasStatementInEngine ? MemoryBound.held(by: getpid()) ?? 0 : 0
        return largest.bytes > max(own, FreeMemory.marginBytes / 2) ? largest.process : nil
    }

    package func stop() {
        for timer in timers { timer.stop() }
        disk?.stop()
    }
}
