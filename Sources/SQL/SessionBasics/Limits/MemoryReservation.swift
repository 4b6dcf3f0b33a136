package import Base
internal import Platform
package import QueryRouter

/// Memory that a statement holds outside the engine, counted against the tenant's `memory` for as long as this lives.
/// Less than a megabyte is not counted.
package final class MemoryReservation: Sendable {
    private static let granuleBytes: Int = 1 << 20

    private let results: ResultCache
    private let held: Lock<(bytes: Int, reserved: Int)> = Lock((0, 0))

    /// `results` gives way when there is no room.
    package init(beside results: ResultCache) { self.results = results }

    deinit {
        let reserved: Int = held.withLock { $0.reserved }
        if reserved > 0 { _ = results.reserve(-reserved) }
    }

    package var bytes: Int { held.withLock { $0.bytes } }

    /// Throws, and keeps its size, if the limit has no room.
    package func resize(to bytes: Int) throws(LeibrixError) {
        let wanted: Int = bytes - bytes % Self.granuleBytes
        let more: Int = wanted - held.withLock { $0.reserved }
        guard more == 0 || results.reserve(more) || results.giveUpMemory() && results.reserve(more) else {
            throw LeibrixError(
                .memoryBudget, "the values of a function or block need \(wanted >> 20) MB, more than is left of memory",
                hint: "Keep large values in a table, work on fewer rows at a time, or raise the tenant's memory.")
        }
        held.withLock { $0 = (bytes, $0.reserved + more) }
    }

    package func add(_ more: Int) throws(LeibrixError) { try resize(to: bytes + more) }
}
