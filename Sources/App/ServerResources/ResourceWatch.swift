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

    private let tickers: [Ticker]

    /// `reserve` is nil where there is none, or another process refills it.
    package init(_ sql: SQLServer, _ datasets: DatasetEngine, reserve: DiskReserve?) {
        let memory = Ticker(name: "memory-watch", milliseconds: Self.memoryMS) { Self.watchMemory(sql, datasets) }
        let idle = Lock(IdleTrim())
        let trim = Ticker(name: "idle-trim", milliseconds: IdleTrim.periodMS) {
            if idle.withLock({ $0.isDue(cpuNanos: Clock.processCPUNanos()) }) { FreeMemory.trimAllocators() }
        }
        guard let reserve else {
            tickers = [memory, trim]
            return
        }
        reserve.refill(to: 0)
        let mostBytes = Lock(reserve.bytes)
        let disk = Ticker(name: "disk-reserve", milliseconds: Self.diskMS) {
            let bytes = reserve.bytes
            let most = mostBytes.withLock { most in
                most = max(most, bytes)
                return most
            }
            reserve.refill(to: most)
        }
        tickers = [memory, trim, disk]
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

    package func stop() { for ticker in tickers { ticker.stop() } }
}
