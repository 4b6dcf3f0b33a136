// Users and roles are made, changed and dropped when their transaction commits.
internal import Base
internal import Catalog
internal import Columnar
internal import ControlStore
internal import Session
internal import Testing

@Suite struct RoleTransactionTests {
    private func roles(_ fixture: Fixture) -> [String] { fixture.principals.users.map(\.name).filter { $0 != "admin" } }

    @Test func othersSeeThemAfterTheCommit() async throws {
        let fixture = try Fixture()
        let (admin, other) = (try fixture.session(), try fixture.session())
        try await admin.run("CREATE TABLE t (id int); BEGIN; CREATE ROLE readers; CREATE USER ana PASSWORD 'x'; GRANT readers TO ana; GRANT SELECT ON t TO readers")
        #expect(try await admin.run("SET LOCAL ROLE ana; SELECT count(*) FROM t") == [[0]])
        #expect(roles(fixture) == [])
        try await admin.run("COMMIT")
        #expect(roles(fixture) == ["ana", "readers"])
        #expect(try await other.run("SET ROLE ana; SELECT count(*) FROM t") == [[0]])
    }

    @Test func whatIsRolledBackLeavesNothing() async throws {
        let fixture = try Fixture()
        let admin = try fixture.session()
        try await admin.run("BEGIN; CREATE ROLE gone; ROLLBACK")
        try await admin.run("BEGIN; CREATE ROLE kept; SAVEPOINT s; CREATE ROLE undone; DROP ROLE kept; ROLLBACK TO s; COMMIT")
        #expect(await admin.failure("DO $$ BEGIN CREATE ROLE failed; RAISE EXCEPTION 'no'; END $$")?.sqlState == "P0001")
        #expect(roles(fixture) == ["kept"])
        #expect(await admin.failure("BEGIN READ ONLY; CREATE ROLE refused")?.sqlState == "25006")
    }

    @Test func aBlockMakesAndDropsThem() async throws {
        let fixture = try Fixture()
        let admin = try fixture.session()
        for _ in 0..<2 { try await admin.run("DO $$ BEGIN CREATE ROLE app; EXCEPTION WHEN duplicate_object THEN NULL; END $$") }
        #expect(roles(fixture) == ["app"])
        try await admin.run("DO $$ BEGIN DROP ROLE app; END $$")
        #expect(roles(fixture) == [])
    }

    @Test func aCommitThatFailsTakesBothBack() async throws {
        let fixture = try Fixture()
        let (admin, other) = (try fixture.session(), try fixture.session())
        try await admin.run("BEGIN; CREATE TABLE t (id int); CREATE ROLE first; CREATE ROLE taken")
        try await other.run("CREATE ROLE taken")
        #expect(await admin.failure("COMMIT")?.code == .duplicateObject)
        #expect(roles(fixture) == ["taken"])
        #expect(await admin.failure("SELECT * FROM t")?.code == .undefinedRelation)

        try await admin.run("CREATE TABLE a (id int); CREATE TABLE b (id int)")
        try await admin.run("BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT * FROM a; INSERT INTO b VALUES (1); CREATE ROLE second; DROP ROLE taken")
        try await other.run("BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT * FROM b; INSERT INTO a VALUES (1); COMMIT")
        #expect(await admin.failure("COMMIT")?.sqlState == "40001")
        #expect(roles(fixture) == ["taken"])
    }
}
