import Base
import Columnar
import Foundation
import Leibrix
import Platform
import Synchronization
import Testing
import Waiting

/// A stream that stands still in a function, while the others go on.
@Suite(.serialized) struct SlowStreamTests {
    private final class Flag: Sendable {
        private let value = Atomic<Bool>(false)
        var isSet: Bool { value.load(ordering: .acquiring) }
        func set() { value.store(true, ordering: .releasing) }
    }

    private let gate = Flag()

    private func open() async throws -> Leibrix {
        let builder = Leibrix.builder().streamTimeSlice(.milliseconds(20))
        let db = try await builder.function("held", [.bigInt], returns: .bigInt) { [gate] values in
            while !gate.isSet { Pause.milliseconds(1) }
            return values[0]
        }.checkpoints(every: .milliseconds(50)).build()
        try await db.execute(
            """
            CREATE SOURCE s (n BIGINT); CREATE SOURCE other (n BIGINT);
            CREATE MATERIALIZED VIEW slow AS SELECT sum(held(n))::BIGINT AS n FROM s WHERE n < 10;
            CREATE MATERIALIZED VIEW fast AS SELECT count(*) AS n FROM s;
            CREATE MATERIALIZED VIEW apart AS SELECT count(*) AS n FROM other
            """)
        try await db.execute("INSERT INTO s VALUES (1)")
        return db
    }

    private func value(_ db: Leibrix, _ sql: String) async throws -> Value? {
        try await db.query(sql).collect().first?.values[0]
    }

    @Test func othersGoOnUntilTheBacklogIsFull() async throws {
        let db = try await open()
        defer { gate.set() }
        try await db.execute("INSERT INTO s VALUES (2), (3)")
        #expect(try await value(db, "SELECT n FROM fast") == 3)
        #expect(try await value(db, "SELECT max(backlog_rows) FROM leibrix.operators WHERE stream = 'slow'") == 3)
        try await db.execute("CREATE STREAM later AS SELECT n FROM s; DROP STREAM later")

        try await db.execute("INSERT INTO s SELECT 10 FROM generate_series(1, 99997)")
        let isPushed = Flag()
        let waiting = Task {
            try await db.execute("INSERT INTO s VALUES (4)")
            isPushed.set()
        }
        let reading = Task { try await value(db, "SELECT n FROM slow") }
        for _ in 0..<20 { try await db.execute("INSERT INTO other VALUES (1)") }
        #expect(try await value(db, "SELECT n FROM apart") == 20)
        #expect(try await value(db, "SELECT n FROM fast") == 100_000)
        #expect(!isPushed.isSet)

        gate.set()
        try await waiting.value
        // The reader has waited for at least the rows that were pushed before it.
        #expect([6, 10].contains(try await reading.value))
        #expect(try await value(db, "SELECT n FROM slow") == 10)
        #expect(try await value(db, "SELECT max(overruns) > 0 FROM leibrix.operators WHERE stream = 'slow'") == true)
        try await eventually(awaiting: {
            try await value(
                db, "SELECT max(epoch) >= (SELECT max(epoch) FROM leibrix.streams) FROM leibrix.checkpoints")
                == true
        })
        await db.shutdown()
    }

    @Test func aSlowStreamIsDroppedAtOnce() async throws {
        let db = try await open()
        defer { gate.set() }
        try await db.execute("INSERT INTO s VALUES (2); DROP MATERIALIZED VIEW slow; INSERT INTO s VALUES (3)")
        #expect(try await value(db, "SELECT n FROM fast") == 3)
        gate.set()
        try await db.checkpoint()
        await db.shutdown()
    }
}
