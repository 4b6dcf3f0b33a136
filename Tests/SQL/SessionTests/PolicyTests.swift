internal import Base
internal import Columnar
internal import Session
internal import Testing

/// Ana may read row 1, Bob row 2, and both may update all rows. The expected values are PostgreSQL's.
@Suite struct PolicyTests {
    let session: SQLSession
    private let fixture: Fixture

    init() async throws {
        fixture = try Fixture()
        session = try fixture.session()
        try await session.run("CREATE USER ana; CREATE USER bob")
        try await session.run(
            """
            CREATE TABLE t (id int PRIMARY KEY, owner text, n int); INSERT INTO t VALUES (1, 'ana', 0), (2, 'bob', 0);
            GRANT ALL ON t TO PUBLIC; ALTER TABLE t ENABLE ROW LEVEL SECURITY;
            CREATE POLICY reads ON t FOR SELECT USING (owner = current_user);
            CREATE POLICY writes ON t FOR UPDATE USING (true)
            """)
    }

    @Test(arguments: [
        ("RETURNING 1", 2), ("RETURNING 'x'::text AS done, true", 2), ("WHERE 1 = 1", 2),
        ("RETURNING id", 1), ("RETURNING *", 1), ("RETURNING 1 AS one, owner", 1), ("WHERE n >= 0", 1),
    ])
    func aClauseOfConstantsReadsNoRow(_ clause: String, _ rows: Int) async throws {
        #expect(try await session.tagged("SET ROLE ana; UPDATE t SET n = 7 \(clause)").tag == "UPDATE \(rows)")
    }

    @Test(arguments: ["", "SCROLL", "NO SCROLL"])
    func aCursorHasTheUserOfItsFirstFetch(_ kind: String) async throws {
        try await session.run("BEGIN; SET ROLE ana; DECLARE c \(kind) CURSOR FOR SELECT current_user::text; RESET ROLE")
        #expect(try await session.run("FETCH ALL c") == [["admin"]])
        try await session.run("COMMIT")
    }

    @Test func aCursorKeepsItsPoliciesAndItsSnapshot() async throws {
        let query = "CURSOR FOR SELECT id, n FROM t"
        try await session.run("BEGIN; SET ROLE ana; DECLARE a \(query); DECLARE b \(query); DECLARE c \(query)")
        try await fixture.session().run("UPDATE t SET n = 5")
        try await session.run("UPDATE t SET n = 6")
        #expect(try await session.run("FETCH ALL a") == [[1, 0]])
        #expect(try await session.run("SET ROLE bob; FETCH ALL b") == [[2, 0]])
        #expect(try await session.run("RESET ROLE; FETCH ALL c") == [])
        #expect(try await session.run("SELECT current_user::text, sum(n)::int FROM t") == [["admin", 12]])
        try await session.run("COMMIT")
    }
}
