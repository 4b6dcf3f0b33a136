internal import Base
internal import Foundation
internal import Platform
internal import PostgresClient
internal import SampleDashboards
internal import Synchronization

/// Changes the events in PostgreSQL: 100 transactions a second, of ten rows each.
final class EventWriter: Sendable {
    enum Pattern {
        /// Six inserts, three updates and a delete, among the newest 1% of the rows. One update in 100 is of any row.
        case recent
        /// Ten updates of any rows.
        case spread
    }

    private static let periodNanos: UInt64 = 10_000_000
    private static let insertedRows = 6

    private struct State {
        var nextID: Int
        var random = SeededGenerator(seed: 3)
        var changedRows = 0
        var commits: [Sighting] = []
    }

    private let rows: Int
    private let port: Int
    private let state: Mutex<State>

    init(rows: Int, _ postgres: LocalPostgres) {
        (self.rows, port) = (rows, postgres.port)
        state = Mutex(State(nextID: rows))
    }

    /// Each commit of inserts, with its last event's id.
    var commits: [Sighting] { state.withLock { $0.commits } }

    /// Returns what `body` does, and the rows that were changed each second meanwhile.
    func running<T>(_ pattern: Pattern, during body: () throws -> T) throws -> (value: T, rate: Double) {
        state.withLock { $0.changedRows = 0 }
        let wire = try PostgresConnection(host: "127.0.0.1", port: port, user: "admin", database: "postgres")
        let start = Clock.system.monotonicNanos()
        let writer = try Companion(wire) { [self] wire, number in
            // Open loop: a transaction that is late does not delay the following ones.
            let (due, now) = (start + UInt64(number) * Self.periodNanos, Clock.system.monotonicNanos())
            if due > now { usleep(UInt32((due - now) / 1_000)) }
            try commit(pattern, wire)
        }
        let result = Result { try body() }
        let seconds = try writer.stop().seconds
        return (try result.get(), Double(state.withLock { $0.changedRows }) / seconds)
    }

    private func commit(_ pattern: Pattern, _ wire: PostgresConnection) throws {
        let statements = state.withLock { transaction(pattern, &$0) }
        let tags = try wire.query(statements.joined(separator: "; ")).map(\.tag)
        let nanos = Clock.system.monotonicNanos()
        state.withLock { state in
            state.changedRows += tags.reduce(0) { $0 + ($1.split(separator: " ").last.flatMap { Int($0) } ?? 0) }
            if pattern == .recent { state.commits.append(Sighting(number: state.nextID - 1, nanos: nanos)) }
        }
    }

    private func transaction(_ pattern: Pattern, _ state: inout State) -> [String] {
        let first = state.nextID
        func pick(_ range: Range<Int>) -> Int { Int.random(in: range, using: &state.random) }
        func update(_ ids: [Int]) -> String {
            let list = ids.map(String.init).joined(separator: ", ")
            return "UPDATE events SET revenue = revenue + 1, latency_ms = latency_ms + 1 WHERE event_id IN (\(list))"
        }
        guard pattern == .recent else { return [update((0..<10).map { _ in pick(0..<first) })] }
        let recent = first - max(rows / 100, 100)..<first
        let updated = (0..<3).map { _ in pick(0..<100) == 0 ? pick(0..<first) : pick(recent) }
        // New events repeat old ones, which are never deleted, a millisecond apart.
        let (deleted, model) = (pick(recent), pick(0..<rows / 4))
        state.nextID += Self.insertedRows
        let id = "event_id + \(first - model)"
        return [
            """
            INSERT INTO events SELECT \(id), to_timestamp(\(EventSample.end)) + (\(id) - \(rows)) * interval '1 ms',
            \(EventDatabase.attributes) FROM events WHERE event_id >= \(model) AND event_id < \(model + Self.insertedRows)
            """,
            update(updated), "DELETE FROM events WHERE event_id = \(deleted)",
        ]
    }
}
