import Base
import Columnar
import ConnectorTestKit
import Connectors
import DuckDBKit
import Foundation
import JournalConnector
import Leibrix
import Platform
import Synchronization
import Testing
import Waiting

/// The test kit, the example connector, and the options that every sink has.
@Suite struct ConnectorKitTests {
    private final class Folder: Sendable {
        let path = FileManager.default.temporaryDirectory.path + "/lbx-kit-\(UUID().uuidString)"
        deinit { try? FileManager.default.removeItem(atPath: path) }
    }

    /// A target in memory, and a two-phase sink into it that can be given faults.
    private final class Shelf: SinkConnector {
        enum Fault { case showsEarly, neverRollsBack, commitsTwice }

        struct State {
            var open: [[Value]] = []
            var prepared: [Int: [[Value]]] = [:]
            var shown: [[Value]] = []
            /// Calls that fail after their effect, by name, and how often they will.
            var failing: [String: Int] = [:]
            var writes = 0
        }

        let state = Mutex(State())
        private let fault: Fault?

        init(_ fault: Fault? = nil) { self.fault = fault }

        var rows: [[Value]] { state.withLock { $0.shown + (fault == .showsEarly ? $0.open : []) } }

        private func call(_ name: String, _ body: (inout State) -> Void) throws(LeibrixError) {
            let fails = state.withLock { state in
                body(&state)
                state.failing[name, default: 0] -= 1
                return state.failing[name, default: 0] >= 0
            }
            if fails { throw LeibrixError(.sourceUnavailable, "\(name) failed") }
        }

        func open() {}
        func begin() {}
        func close() {}

        func write(_ batch: Batch, weights: [Int8]) throws(LeibrixError) {
            try call("write") { ($0.open, $0.writes) = ($0.open + (0..<batch.rowCount).map(batch.row), $0.writes + 1) }
        }

        func preCommit(_ epoch: Int) throws(LeibrixError) -> String {
            if fault != .showsEarly { try call("preCommit") { ($0.prepared[epoch], $0.open) = ($0.open, []) } }
            return ""
        }

        func commit(_ epoch: Int, _ token: String) throws(LeibrixError) {
            try call("commit") { state in
                state.shown += state.prepared[epoch] ?? []
                if fault != .commitsTwice { state.prepared[epoch] = nil }
            }
        }

        func rollback(to epoch: Int, _ token: String?) {
            if fault != .neverRollsBack { state.withLock { ($0.open, $0.prepared) = ([], [:]) } }
        }
    }

    /// The journal's connectors, each without one guarantee.
    private final class Careless: SourceConnector, TransactionalSink {
        private let (source, sink): (JournalSource, JournalSink)
        private let forgetsEpoch: Bool
        private var identity = ""

        init(_ journal: Journal, forgetsEpoch: Bool = false) {
            (source, sink, self.forgetsEpoch) = (JournalSource(journal), JournalSink(journal), forgetsEpoch)
        }

        var schema: [DataType.Field] { source.schema }
        var batching: SinkBatching { sink.batching }
        func open() throws(LeibrixError) { try source.open() }
        func poll(_ rowsMax: Int) throws(LeibrixError) -> SourcePoll { try source.poll(rowsMax) }
        func position() -> String { source.position() }
        func restore(_ position: String) {}
        func close() {}

        func recover(identity: String) throws(LeibrixError) -> Int64? {
            self.identity = identity
            let epoch = try sink.recover(identity: identity)
            return forgetsEpoch ? nil : epoch
        }

        func commit(_ rows: [SinkRows], epoch: Int64) throws(LeibrixError) {
            _ = try sink.recover(identity: identity)
            try sink.commit(rows, epoch: epoch)
        }
    }

    private let folder = Folder()
    private let kit = ConnectorTestKit(seed: 1)
    private let columns: [DataType.Field] = [.init("n", .bigInt), .init("name", .varchar)]
    private let rows: [[Value]] = (0..<40).map { [.integer($0), $0 % 5 == 0 ? .null : .string("row \($0)")] }

    private func broken(_ check: () throws -> Void) -> BrokenGuarantee.Guarantee? {
        #expect(throws: BrokenGuarantee.self, performing: check)?.guarantee
    }

    private func value(_ db: Leibrix, _ sql: String) async throws -> Value? {
        try await db.query(sql).collect().first?.values[0]
    }

    @Test func theExampleKeepsItsGuarantees() throws {
        let journal = try Journal(folder: folder.path, columns: columns)
        try kit.checkTransactionalSink(
            columns: columns, rows: rows, make: { JournalSink(journal) }, visible: journal.rows)
        try kit.checkSource(expecting: rows) { JournalSource(journal) }
        #expect(broken { try kit.checkSource(expecting: rows) { Careless(journal) } } == .resumesAtPosition)
        #expect(
            broken { try kit.checkSource(expecting: Array(rows[1...])) { JournalSource(journal) } }
                == .readsEveryRowOnce)
    }

    @Test func brokenSinksAreFound() throws {
        for forgets in [false, true] {
            let journal = try Journal(folder: "\(folder.path)/\(forgets)", columns: columns)
            let make = { Careless(journal, forgetsEpoch: forgets) }
            let found = broken {
                try kit.checkTransactionalSink(columns: columns, rows: rows, make: make, visible: journal.rows)
            }
            #expect(found == (forgets ? .reportsEpoch : .fencesEarlierWriters))
        }
        let check = { (shelf: Shelf) in
            try kit.checkSink(columns: columns, rows: rows, make: { shelf }, visible: { shelf.rows })
        }
        try check(Shelf())
        #expect(broken { try check(Shelf(.showsEarly)) } == .hidesUncommittedRows)
        #expect(broken { try check(Shelf(.neverRollsBack)) } == .recovers)
        #expect(broken { try check(Shelf(.commitsTwice)) } == .recovers)
    }

    @Test func aTransactionalSinkIsRegistered() async throws {
        let builder = Leibrix.builder().profile(.embedded(directory: folder.path + "/data"))
            .transactionalSinkConnector("journal", options: Journal.options) {
                spec, context, options throws(LeibrixError) in
                JournalSink(try Journal(spec, context, &options))
            }
            .sourceConnector("journal", options: Journal.options) { spec, context, _, options throws(LeibrixError) in
                JournalSource(try Journal(spec, context, &options))
            }
        for life in 1...2 {
            let db = try await builder.build()
            if life == 1 {
                try await db.execute(
                    """
                    CREATE SOURCE s (n BIGINT);
                    CREATE SINK out AS SELECT n FROM s INTO JOURNAL (path = '\(folder.path)/j', retry_initial = '10ms');
                    CREATE SOURCE back (n BIGINT) FROM JOURNAL (path = '\(folder.path)/j', wait_for_readers = 1);
                    CREATE MATERIALIZED VIEW total AS SELECT sum(n)::BIGINT AS n FROM back
                    """)
            }
            try await db.execute("INSERT INTO s VALUES (1), (2)")
            try await eventually(awaiting: { try await value(db, "SELECT n FROM total") == .integer(Int64(3 * life)) })
            await db.shutdown()
        }
        #expect(try Journal(folder: folder.path + "/j", columns: [columns[0]]).rows() == [[1], [2], [1], [2]])
    }

    private final class Now: Sendable { let millis = Atomic<UInt64>(1_000) }

    /// A database with one sink into the shelf, and a clock that stands still.
    private func open(_ shelf: Shelf, _ options: String, _ now: Now? = nil) async throws -> Leibrix {
        var builder = Leibrix.builder().profile(.inMemory).logLevel(.error).sinkConnector("shelf") { _, _, _ in shelf }
        if let now {
            let nanos: @Sendable () -> UInt64 = { now.millis.load(ordering: .relaxed) * 1_000_000 }
            builder = builder.clock(Clock(monotonicNanos: nanos, wallMicros: Clock.system.wallMicros))
        }
        let db = try await builder.build()
        try await db.execute("CREATE SOURCE s (n BIGINT); CREATE SINK out AS SELECT n FROM s INTO SHELF (\(options))")
        return db
    }

    private func awaitState(_ db: Leibrix, _ state: Value) async throws {
        try await eventually(awaiting: { try await value(db, "SELECT state FROM leibrix.sinks") == state })
    }

    @Test func retriesWriteEachRowOnceAndEnd() async throws {
        let shelf = Shelf()
        let db = try await open(shelf, "retry_attempts = 3, retry_initial = '1ms', retry_max = '2ms'")
        shelf.state.withLock { $0.failing = ["write": 1, "preCommit": 1, "commit": 1] }
        try await db.execute("INSERT INTO s VALUES (1), (2)")
        try await eventually(awaiting: { try await value(db, "SELECT rows FROM leibrix.sinks") == 2 })
        #expect(shelf.rows == [[1], [2]])

        shelf.state.withLock { ($0.failing, $0.writes) = (["write": 4], 0) }
        try await db.execute("INSERT INTO s VALUES (3)")
        try await awaitState(db, "FAILED")
        #expect(shelf.state.withLock { $0.writes } == 4)
        try await db.execute("ALTER SINK out RESUME")
        try await awaitState(db, "RUNNING")
        #expect(shelf.rows == [[1], [2], [3]])
        let refusal = await #expect(throws: LeibrixError.self) {
            try await db.execute("CREATE SINK bad AS SELECT n FROM s INTO SHELF (max_rows_per_second = 0)")
        }
        #expect(refusal?.code == .streamConfiguration)
        await db.shutdown()
    }

    @Test func theBreakerOpensAndTheRateIsLimited() async throws {
        let (shelf, now) = (Shelf(), Now())
        let db = try await open(
            shelf, "breaker_failures = 1, breaker_cooldown = '1 minute', max_rows_per_second = 1", now)
        shelf.state.withLock { $0.failing = ["write": 1] }
        try await db.execute("INSERT INTO s VALUES (1), (2), (3)")
        try await awaitState(db, "CIRCUIT OPEN")
        // Each push wakes the sink.
        now.millis.add(59_000, ordering: .relaxed)
        for number in 4...5 { try await db.execute("INSERT INTO s VALUES (\(number))") }
        #expect(shelf.state.withLock { $0.writes } == 1)
        // An epoch is written whole, and the pause after it is as long as its rows are worth.
        for (millis, count) in [(1_000, 3), (2_000, 3), (1_000, 4), (1_000, 5)] {
            now.millis.add(UInt64(millis), ordering: .relaxed)
            try await eventually(awaiting: {
                try await value(db, "SELECT rows FROM leibrix.sinks") == .integer(Int64(count))
            })
        }
        #expect(shelf.rows == [[1], [2], [3], [4], [5]])
        await db.shutdown()
    }
}
