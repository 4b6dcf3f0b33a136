internal import Synchronization

/// The rows that the queries of one statement have read, with those of its functions. Any thread may add to it.
package final class ScanTally: Sendable {
    private let count = Atomic<Int>(0)

    var rows: Int { count.load(ordering: .relaxed) }

    package func add(rows: Int) { count.wrappingAdd(rows, ordering: .relaxed) }

    func reset() { count.store(0, ordering: .relaxed) }
}
