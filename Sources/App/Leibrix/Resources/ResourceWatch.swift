internal import ControlStore
internal import Platform
internal import Session

/// Keeps a process alive when memory or disk run out: it ends the largest statement before the kernel ends the process,
/// and refills the disk reserve when there is room again.
final class ResourceWatch: Sendable {
    private static let memoryMS = 50
    /// While memory is short: a statement can take a gigabyte a second.
    private static let shortMemoryMS = 4
    private static let diskMS = 1_000

    private let tickers: [Ticker]

    /// `reserve` is nil where there is none, or another process refills it.
    init(_ sql: SQLServer, reserve: DiskReserve?) {
        let memory = Ticker(name: "memory-watch", milliseconds: Self.memoryMS) { Self.watchMemory(sql) }
        guard let reserve else {
            tickers = [memory]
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
        tickers = [memory, disk]
    }

    /// Returns when no statement runs, memory is plenty, or a statement was stopped.
    private static func watchMemory(_ sql: SQLServer) {
        while sql.hasStatementInEngine {
            let available = FreeMemory.available
            guard available < 4 * FreeMemory.marginBytes else { return }
            // Below the margin of writes to tables, which fail by themselves.
            let least = FreeMemory.marginBytes / 4 * 3
            if available < least, !FreeMemory.has(least) { return sql.stopLargestStatement() }
            Pause.milliseconds(shortMemoryMS)
        }
    }

    func stop() { for ticker in tickers { ticker.stop() } }
}
