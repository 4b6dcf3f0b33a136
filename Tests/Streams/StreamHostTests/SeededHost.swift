import Base
import Columnar
import ControlStore
import DuckDBKit
import Platform
import StreamEngine
import Synchronization
import Testing

@testable import StreamHost

/// A host whose clock only the test moves, so that two of them make the same rows of the same pushes.
final class SeededHost {
    private final class Counter: Sendable { let value = Atomic<Int64>(0) }

    static let columns: [DataType.Field] = [
        .init("k", .bigInt), .init("v", .bigInt), .init("note", .varchar), .init("ts", .timestamp),
    ]

    private let fixture: HostFixture
    private let database: Database
    private let store: SQLiteControlStore
    private var configuration: StreamHostConfiguration
    private let now = Counter()
    private(set) var host: StreamHost

    init(_ configure: (inout StreamHostConfiguration) -> Void = { _ in }) throws {
        fixture = try HostFixture()
        database = try Database(DatabaseConfiguration(threads: 1))
        store = try SQLiteControlStore(directory: fixture.directory)
        configuration = StreamHostConfiguration(directory: fixture.directory + "/streams")
        configuration.allocatesLogLate = true
        configuration.clock = Clock(
            monotonicNanos: Clock.system.monotonicNanos, wallMicros: { [now] in now.value.load(ordering: .relaxed) })
        configure(&configuration)
        host = try StreamHost(configuration, store: store, database: database)
    }

    deinit { host.close() }

    /// A clock for task budgets that now and then jumps: by more than a slice, or by more than a push waits.
    static func jumpingClock(seed: UInt64) -> Clock {
        let (reads, nanos) = (Counter(), Counter())
        return Clock(
            monotonicNanos: {
                var generator = SeededGenerator(
                    seed: seed << 32 | UInt64(reads.value.add(1, ordering: .relaxed).newValue))
                let chance = generator.next() % 400
                let jump: Int64 = chance == 0 ? 2_000_000_000 : chance < 12 ? 10_000_000 : 0
                return UInt64(nanos.value.add(jump, ordering: .relaxed).newValue)
            }, wallMicros: { 0 })
    }

    func createSource(_ name: String, _ time: SourceDefinition.EventTime) throws {
        var source = object(.source, name)
        (source.columns, source.eventTime) = (Self.columns, time)
        try host.create(source)
    }

    func push(_ source: String, _ rows: [[Value]]) throws { try host.push(source, [Batch.rows(rows, Self.columns)]) }

    func pass(seconds: Int64) throws {
        now.value.add(seconds * 1_000_000, ordering: .relaxed)
        try host.tellTime()
    }

    /// Goes on from what is on the disk.
    func crash() throws {
        host.abandon()
        host = try StreamHost(configuration, store: store, database: database)
    }

    /// Every row that has left a stream, with its epoch and weight.
    func output(_ stream: String) throws -> [[Value]] {
        StreamTasks(host).catchUp()
        return try rows(host.subscribe(stream, after: 0))
    }

    /// The rows of a view as a statement finds them, sorted.
    func view(_ name: String) throws -> [String] {
        let view = try #require(host.state.withLock { $0.views[name] })
        _ = try view.snapshot(token: 0)
        return view.allRows.map { "\($0)" }.sorted()
    }
}
