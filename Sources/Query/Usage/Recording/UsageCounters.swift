package import Base
internal import Synchronization

package enum StatementKind: Int, Sendable, CaseIterable {
    case query, write, ddl, load, other

    var name: String { ["query", "write", "ddl", "load", "other"][rawValue] }
}

/// In the order of their columns.
package enum FailureClass: Int, Sendable, CaseIterable {
    case invalid, denied, limit, timeout, cancelled, other

    package init(_ error: LeibrixError) {
        switch error.code {
        case .statementTimeout: self = .timeout
        case .cancelled: self = .cancelled
        case .permissionDenied, .readOnlyTransaction: self = .denied
        case .limitExceeded, .memoryBudget, .queueFull, .tooManyConnections: self = .limit
        case .notSupported, .undefinedCatalog, .protocolViolation: self = .invalid
        default:
            let classes: [String] = ["21", "22", "23", "25", "26", "2B", "34", "3F", "42", "44", "P0"]
            self = classes.contains(String(error.sqlState.prefix(2))) ? .invalid : .other
        }
    }
}

/// Buckets of microseconds, eight for each doubling. A bucket includes its upper bound.
enum LatencyBuckets {
    /// The last one begins after two hours.
    static let count: Int = 248

    static func index(nanos: UInt64) -> Int {
        let micros: Int = Int((max(nanos, 1) - 1) / 1_000)
        let shift: Int = max(Int.bitWidth - micros.leadingZeroBitCount - 4, 0)
        return min(shift * 8 + micros >> shift, count - 1)
    }

    static func boundMS(_ index: Int) -> Double {
        let shift: Int = max(index / 8 - 1, 0)
        return Double((index - shift * 8 + 1) << shift) / 1_000
    }
}

/// What the statements of one kind, role and application have used since it was last taken. Sessions add to it without
/// a lock.
final class UsageCounters: Sendable {
    let cpuNanos = Atomic<Int>(0)
    let queuedNanos = Atomic<Int>(0)
    let elapsedNanos = Atomic<Int>(0)
    let scannedRows = Atomic<Int>(0)
    let failures = InlineArray<6, Atomic<Int>> { _ in Atomic(0) }
    let latencies = InlineArray<248, Atomic<Int>> { _ in Atomic(0) }

    func take() -> UsageTotals {
        var totals = UsageTotals()
        totals.cpuMS = Double(cpuNanos.exchange(0, ordering: .relaxed)) / 1e6
        totals.queuedMS = Double(queuedNanos.exchange(0, ordering: .relaxed)) / 1e6
        totals.elapsedMS = Double(elapsedNanos.exchange(0, ordering: .relaxed)) / 1e6
        totals.scannedRows = Int64(scannedRows.exchange(0, ordering: .relaxed))
        totals.failures = failures.indices.map { Int64(failures[$0].exchange(0, ordering: .relaxed)) }
        for index in latencies.indices where latencies[index].load(ordering: .relaxed) != 0 {
            totals.latencies[LatencyBuckets.boundMS(index)] = Int64(latencies[index].exchange(0, ordering: .relaxed))
        }
        return totals
    }
}
