internal import Base
internal import Columnar
internal import Session
internal import Testing

/// Workers that share a table of jobs, and transactions that only an empty answer ties to each other.
@Suite struct QueueTests {
    @Test func everyWorkerGetsAJob() async throws {
        let fixture = try Fixture()
        let (a, b) = (try fixture.session(), try fixture.session())
        try await a.run("CREATE TABLE jobs (id int PRIMARY KEY, state text DEFAULT 'ready'); INSERT INTO jobs (id) SELECT i FROM range(1, 101) t(i)")
        try await a.run("BEGIN")
        #expect(try await a.run("SELECT id FROM jobs ORDER BY id LIMIT 50 FOR UPDATE").count == 50)
        // The limit counts rows that are free, behind as many that are not.
        #expect(try await b.run("SELECT id FROM jobs ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED") == [[51]])
        #expect(try await b.run("SELECT id FROM jobs ORDER BY id FOR UPDATE SKIP LOCKED LIMIT 2") == [[51], [52]])
        #expect(await b.failure("SELECT id FROM jobs ORDER BY id LIMIT 2 OFFSET 1 FOR UPDATE SKIP LOCKED")?.sqlState == "0A000")
        #expect(try await b.run("SELECT id FROM jobs ORDER BY id FETCH FIRST ROW ONLY FOR UPDATE SKIP LOCKED") == [[51]])
        let taking = "UPDATE jobs SET state = 'taken' WHERE id IN (SELECT id FROM jobs WHERE state = 'ready' ORDER BY id LIMIT 2 FOR UPDATE SKIP LOCKED) RETURNING id"
        #expect(try await b.run(taking) == [[51], [52]])
        #expect(try await b.run("SELECT count(*) FROM (SELECT id FROM jobs LIMIT 100 FOR UPDATE SKIP LOCKED) AS free") == [[50]])
        try await a.run("ROLLBACK")
    }

    @Test func anEmptyAnswerIsARead() async throws {
        let fixture = try Fixture()
        let (a, b) = (try fixture.session(), try fixture.session())
        try await a.run("CREATE TABLE seats (row int, until int); INSERT INTO seats VALUES (1, 10)")
        for session in [a, b] {
            try await session.run("BEGIN ISOLATION LEVEL SERIALIZABLE")
            // No row is that late: the table's bounds say so.
            #expect(try await session.run("SELECT count(*) FROM seats WHERE until > 100") == [[0]])
            try await session.run("INSERT INTO seats VALUES (2, 200)")
        }
        try await a.run("COMMIT")
        #expect(await b.failure("COMMIT")?.sqlState == "40001")
    }
}
