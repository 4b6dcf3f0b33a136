internal import Base
internal import Columnar
internal import DuckDBKit
internal import Session
internal import Testing

/// A statement is prepared, another session alters its table, and only then it runs.
@Suite struct ReplanningTests {
    let session: SQLSession
    let other: SQLSession
    private let fixture: Fixture

    init() async throws {
        fixture = try Fixture()
        (session, other) = (try fixture.session(), try fixture.session())
        try await other.run("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)")
    }

    private func prepare(_ sql: String) async throws -> PreparedStatement {
        let statement = try await session.prepare(StatementText(sql: sql), parameterTypes: [])
        try await session.endImplicitTransaction(failed: false).finished()
        return statement
    }

    @Test(arguments: [
        "SELECT * FROM t WHERE id = $1", "SELECT * FROM t WHERE id % 2 = $1::int",
        "UPDATE t SET id = id WHERE id = $1 RETURNING *",
    ])
    func theResultHasTheNewColumns(_ sql: String) async throws {
        let stale = try await prepare(sql)
        try await other.run("ALTER TABLE t ADD note text DEFAULT 'new'")
        let (statement, execution) = try await session.executeFollowingColumns(stale, parameters: [1])
        #expect(statement.rowColumns.map(\.name) == ["id", "note"])
        #expect(try await execution.next()?.row(0) == [1, "new"])
        await execution.close().finished()
        try await session.endImplicitTransaction(failed: false).finished()
    }

    @Test func anInsertIsNotDoneTwice() async throws {
        try await other.run("CREATE TABLE log (n int)")
        let stale = try await prepare("INSERT INTO log VALUES (7) RETURNING *")
        try await other.run("ALTER TABLE log ADD note text")
        let (_, execution) = try await session.executeFollowingColumns(stale, parameters: [])
        while try await execution.next() != nil {}
        try await session.endImplicitTransaction(failed: false).finished()
        #expect(try await other.run("SELECT n FROM log") == [[7]])
    }

    @Test(arguments: ["READ COMMITTED", "REPEATABLE READ"])
    func aFunctionWritesOnceAndItsBlockCommits(_ isolation: String) async throws {
        try await other.run("CREATE TABLE log (n int)")
        try await other.run(
            "CREATE FUNCTION note() RETURNS int LANGUAGE plpgsql AS $$ BEGIN INSERT INTO log VALUES (7); RETURN 1; END $$"
        )
        let stale = try await prepare("SELECT *, note() FROM t")
        try await other.run("ALTER TABLE t ADD x text")
        try await session.run("BEGIN ISOLATION LEVEL \(isolation)")
        let (_, execution) = try await session.executeFollowingColumns(stale, parameters: [])
        while try await execution.next() != nil {}
        #expect(try await session.tagged("COMMIT").tag == "COMMIT")
        #expect(try await other.run("SELECT n FROM log") == [[7]])
    }

    @Test func valuesAreNotPassedToParametersOfAnotherType() async throws {
        let stale = try await prepare("SELECT * FROM t WHERE id = $1")
        try await other.run("ALTER TABLE t ALTER id TYPE bigint")
        let error = await #expect(throws: LeibrixError.self) {
            _ = try await session.executeFollowingColumns(stale, parameters: [1])
        }
        #expect(error?.changesResultType == true)
    }

    @Test func equalColumnsRepeatOnlyAQueryUnderReadCommitted() async throws {
        let query = try await prepare("SELECT * FROM t")
        let change = try await prepare("DELETE FROM t RETURNING *")
        #expect(session.isWorthRunning(query, after: query, earlier: 0))
        #expect(!session.isWorthRunning(query, after: query, earlier: 19))
        #expect(!session.isWorthRunning(change, after: change, earlier: 0))
        try await session.run("BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE t")
        #expect(!session.isWorthRunning(query, after: query, earlier: 0))
        try await session.run("ROLLBACK")
    }

    @Test(arguments: [
        "'cached plan must not change result type'",
        "'cached plan must not change result type' USING ERRCODE = '0A000'",
        "'busy' USING ERRCODE = '40001'", "'busy' USING ERRCODE = '40000'",
    ])
    func whatAFunctionRaisesRestartsNothing(_ raised: String) async throws {
        try await other.run("CREATE SEQUENCE runs")
        try await other.run(
            "CREATE FUNCTION fail() RETURNS int LANGUAGE plpgsql AS $$ BEGIN PERFORM nextval('runs'); RAISE \(raised); END $$"
        )
        let statement = try await prepare("SELECT fail() FROM t")
        await #expect(throws: LeibrixError.self) {
            _ = try await session.executeFollowingColumns(statement, parameters: [])
        }
        try await session.endImplicitTransaction(failed: true).finished()
        #expect(try await other.run("SELECT nextval('runs')") == [[2]])
    }

    @Test func aFunctionWritesOnceWhenItsQueryWaitsForALock() async throws {
        try await other.run("CREATE TABLE log (n int); SELECT pg_advisory_lock(7)")
        try await other.run(
            "CREATE FUNCTION note() RETURNS int LANGUAGE plpgsql AS $$ BEGIN INSERT INTO log VALUES (7); RETURN 7; END $$"
        )
        let waiting = Task { [session] in try await session.run("SELECT pg_advisory_lock(note())") }
        let waiters = "SELECT count(*) FROM leibrix.locks WHERE NOT granted"
        while try await other.run(waiters) == [[0]] { await Task.yield() }
        try await other.run("SELECT pg_advisory_unlock(7)")
        _ = try await waiting.value
        #expect(try await other.run("SELECT n FROM log") == [[7]])
        #expect(try await session.run("SELECT pg_advisory_unlock(7)") == [[true]])
        #expect(try await other.run("SELECT pg_try_advisory_lock(7)") == [[true]])
    }
}
