internal import Base
internal import Columnar
internal import Session
internal import Testing

@Suite struct PrivilegeTests {
    private func session(_ user: String, _ fixture: Fixture) throws -> SQLSession {
        try fixture.server.openSession(SessionOpening(user: user, database: "leibrix", settings: [], peer: "127.0.0.1", door: "test"))
    }

    @Test func othersMayDoWhatWasGranted() async throws {
        let fixture = try Fixture()
        let admin = try fixture.session()
        try await admin.run("CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 1); CREATE TABLE secret (x int); CREATE USER ana PASSWORD 'x'")
        let ana = try session("ana", fixture)
        for sql in ["SELECT * FROM t", "SELECT v FROM t WHERE id = 1", "INSERT INTO t VALUES (2, 2)", "UPDATE t SET v = 1", "DELETE FROM t", "TRUNCATE t"] {
            let error = await ana.failure(sql)
            #expect(error?.sqlState == "42501" && error?.message == "permission denied for table t", "\(sql): \(String(describing: error))")
        }
        #expect(await ana.failure("DROP TABLE t")?.message == "must be owner of table t")
        #expect(try await admin.tagged("GRANT SELECT, INSERT ON t TO ana").tag == "GRANT")
        #expect(try await ana.run("SELECT v FROM t WHERE id = 1") == [[1]])
        try await ana.run("INSERT INTO t VALUES (2, 2)")
        #expect(await ana.failure("UPDATE t SET v = 1")?.sqlState == "42501")
        for sql in ["INSERT INTO t SELECT x, x FROM secret", "CREATE TABLE mine AS SELECT * FROM secret", "CREATE VIEW w AS SELECT * FROM secret", "SELECT * FROM t, secret"] {
            #expect(await ana.failure(sql)?.message == "permission denied for table secret", "\(sql)")
        }
        try await admin.run("CREATE VIEW w AS SELECT * FROM secret")
        #expect(await ana.failure("SELECT * FROM w")?.message == "permission denied for view w")
        try await admin.run("GRANT SELECT ON w TO PUBLIC")
        #expect(try await ana.run("SELECT * FROM w") == [])
        try await admin.run("REVOKE ALL ON t FROM ana")
        #expect(await ana.failure("SELECT v FROM t WHERE id = 1")?.sqlState == "42501")
        #expect(await admin.failure("GRANT USAGE ON t TO ana")?.sqlState == "0LP01")
        #expect(await admin.failure("GRANT SELECT ON t TO nobody")?.message == "role \"nobody\" does not exist")
        #expect(await admin.failure("GRANT SELECT (v) ON t TO ana")?.code == .notSupported)
        #expect(await ana.failure("GRANT SELECT ON t TO ana")?.sqlState == "42501")
    }

    @Test func theServersFunctionsActForTheirCallerWhateverSessionTheyName() async throws {
        let fixture = try Fixture()
        let admin = try fixture.session()
        try await admin.run("CREATE SEQUENCE secret; CREATE USER ana PASSWORD 'x'")
        let (ana, other) = (try session("ana", fixture), admin.cancelKey.processID)
        #expect(await ana.failure("SELECT lbx_nextval(\(other), 'secret')")?.sqlState == "42501")
        #expect(await ana.failure("SELECT lbx_pg_terminate_backend(\(other), \(other))")?.sqlState == "42501")
        #expect(try await ana.run("SELECT lbx_called(\(other), 0, ['user'])") == [["ana"]])
    }

    @Test func aRoleIsTakenByItsMembersAndUndoneWithItsTransaction() async throws {
        let fixture = try Fixture()
        let admin = try fixture.session()
        try await admin.run("CREATE TABLE t (id int PRIMARY KEY); CREATE ROLE readers; CREATE ROLE others; CREATE USER ana PASSWORD 'x' IN ROLE readers")
        try await admin.run("GRANT SELECT ON t TO ana; CREATE TENANT apart; CREATE USER stranger PASSWORD 'x' TENANT apart")
        let ana = try session("ana", fixture)
        for sql in ["SET ROLE others", "SET ROLE admin", "SET role = 'admin'", "SELECT set_config('role', 'admin', false)"] {
            #expect(await ana.failure(sql)?.sqlState == "42501", "\(sql)")
        }
        for role in ["stranger", "nobody"] { #expect(await admin.failure("SET ROLE \(role)")?.sqlState == "22023") }
        #expect(throws: LeibrixError.self) {
            try fixture.server.openSession(SessionOpening(user: "ana", database: "leibrix", settings: [("role", "admin")], peer: "127.0.0.1", door: "test"))
        }
        try await ana.run("SET ROLE 'readers'; RESET ALL")
        #expect(try await ana.run("SELECT current_user::text, session_user::text") == [["readers", "ana"]])
        #expect(await ana.failure("SELECT * FROM t WHERE id = 1")?.sqlState == "42501")
        try await ana.run("DISCARD ALL")
        #expect(try await ana.run("SELECT * FROM t WHERE id = 1") == [])

        try await admin.run("BEGIN; SET LOCAL ROLE others; CREATE TABLE theirs (a int); COMMIT")
        #expect(try await admin.run("SELECT current_user::text") == [["admin"]])
        #expect(await admin.failure("DROP ROLE others")?.sqlState == "2BP01")
        try await admin.run("BEGIN; SAVEPOINT s; SET ROLE others")
        #expect(await admin.failure("CREATE USER eve PASSWORD 'x'") != nil)
        try await admin.run("ROLLBACK TO s; INSERT INTO t VALUES (1); COMMIT")
    }

    @Test func functionsAreCalledByWhoWasGrantedThem() async throws {
        let fixture = try Fixture()
        let admin = try fixture.session()
        try await admin.run("CREATE USER ana PASSWORD 'x'; CREATE FUNCTION twice(n int) RETURNS int LANGUAGE sql AS 'SELECT n * 2'")
        try await admin.run("CREATE PROCEDURE rest() LANGUAGE sql AS 'SELECT 1'; CREATE VIEW four AS SELECT twice(2); GRANT SELECT ON four TO ana")
        let ana = try session("ana", fixture)
        #expect(try await ana.run("SELECT twice(1)") == [[2]])
        try await admin.run("REVOKE ALL ON ALL ROUTINES IN SCHEMA public FROM PUBLIC")
        try await admin.run("CREATE OR REPLACE FUNCTION twice(n int) RETURNS int LANGUAGE sql AS 'SELECT n + n'")
        for sql in ["SELECT twice(1)", "SELECT * FROM four", "CALL rest()", "GRANT EXECUTE ON FUNCTION twice TO ana"] {
            #expect(await ana.failure(sql)?.sqlState == "42501", "\(sql)")
        }
        #expect(try await admin.run("SELECT twice(1)") == [[2]])
        try await admin.run("GRANT EXECUTE ON FUNCTION twice(int) TO ana")
        #expect(try await ana.run("SELECT twice(1)") == [[2]])
        #expect(await admin.failure("DROP USER ana")?.sqlState == "2BP01")
        #expect(await ana.failure("COMMENT ON VIEW four IS 'mine'")?.sqlState == "42501")
    }

    @Test func whatIsMadeLaterHasItsSchemasDefaultPrivileges() async throws {
        let fixture = try Fixture()
        let admin = try fixture.session()
        try await admin.run("CREATE USER ana PASSWORD 'x'; CREATE USER bo PASSWORD 'x'; CREATE TABLE earlier (a int)")
        #expect(try await admin.tagged("ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT SELECT, INSERT ON TABLES TO ana").tag == "ALTER DEFAULT PRIVILEGES")
        try await admin.run("ALTER DEFAULT PRIVILEGES FOR ROLE admin IN SCHEMA public GRANT USAGE ON SEQUENCES TO ana")
        try await admin.run("CREATE TABLE t (id serial, a int); CREATE TABLE copied AS SELECT 1 AS a; CREATE VIEW v AS SELECT 2 AS a; CREATE SEQUENCE s")
        let (ana, bo) = (try session("ana", fixture), try session("bo", fixture))
        try await bo.run("CREATE TABLE others (a int)")
        #expect(try await ana.run("INSERT INTO t (a) SELECT nextval('s') + c.a + v.a FROM copied c, v RETURNING id, a") == [[1, 4]])
        for sql in ["SELECT * FROM earlier", "SELECT * FROM others", "DELETE FROM t", "ALTER DEFAULT PRIVILEGES FOR ROLE bo IN SCHEMA public GRANT ALL ON TABLES TO ana"]
        {
            #expect(await ana.failure(sql)?.sqlState == "42501", "\(sql)")
        }
        try await admin.run("DROP TABLE t, copied; DROP VIEW v; DROP SEQUENCE s")
        #expect(await admin.failure("DROP USER ana")?.sqlState == "2BP01")
        try await admin.run("ALTER DEFAULT PRIVILEGES IN SCHEMA public REVOKE ALL ON TABLES FROM ana; CREATE TABLE later (a int)")
        #expect(await ana.failure("SELECT * FROM later")?.sqlState == "42501")
        try await admin.run("ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO ana")
        try await admin.run("CREATE TABLE anywhere (a int)")
        #expect(await ana.failure("SELECT * FROM anywhere") == nil)
    }

    @Test func rolesGiveTheirPrivileges() async throws {
        let fixture = try Fixture()
        let admin = try fixture.session()
        try await admin.run("CREATE TABLE t (id serial PRIMARY KEY, v int)")
        #expect(try await admin.tagged("CREATE ROLE writers").tag == "CREATE ROLE")
        try await admin.run("CREATE USER bob PASSWORD 'x' IN ROLE writers; GRANT INSERT, SELECT ON ALL TABLES IN SCHEMA public TO writers")
        let bob = try session("bob", fixture)
        #expect(await bob.failure("INSERT INTO t (v) VALUES (1)")?.message == "permission denied for sequence t_id_seq")
        try await admin.run("GRANT USAGE ON SEQUENCE t_id_seq TO writers")
        #expect(try await bob.tagged("INSERT INTO t (v) VALUES (1)").tag == "INSERT 0 1")
        try await admin.run("REVOKE writers FROM bob")
        #expect(await bob.failure("SELECT * FROM t")?.sqlState == "42501")
        try await admin.run("GRANT writers TO bob")
        #expect(try await bob.run("SELECT v FROM t") == [[1]])
        #expect(await admin.failure("GRANT bob TO writers")?.sqlState == "0LP01")
        #expect(await admin.failure("DROP ROLE writers")?.sqlState == "2BP01")
        try await admin.run("REVOKE writers FROM bob; REVOKE ALL ON t, t_id_seq FROM writers; DROP ROLE writers")
        guard case .scramSHA256 = try fixture.server.authentication(user: "writers", database: "leibrix", isLoopback: true, isEncrypted: false) else {
            Issue.record("a role logs in")
            return
        }
    }

    @Test func optionsAndSchemas() async throws {
        let fixture = try Fixture()
        let admin = try fixture.session()
        try await admin.run("CREATE USER a PASSWORD 'x'; CREATE USER b PASSWORD 'x'; CREATE TABLE t (x int); GRANT SELECT ON t TO a WITH GRANT OPTION")
        let (a, b) = (try session("a", fixture), try session("b", fixture))
        try await a.run("GRANT SELECT ON t TO b")
        #expect(await a.failure("GRANT INSERT ON t TO b")?.sqlState == "42501")
        #expect(try await b.run("SELECT * FROM t") == [])
        #expect(await admin.failure("REVOKE SELECT ON t FROM a")?.sqlState == "2BP01")
        try await admin.run("BEGIN; REVOKE SELECT ON t FROM a CASCADE; ROLLBACK")
        #expect(try await b.run("SELECT * FROM t") == [])
        try await admin.run("REVOKE SELECT ON t FROM a CASCADE")
        #expect(await b.failure("SELECT * FROM t")?.sqlState == "42501")
        try await admin.run("CREATE SCHEMA s; CREATE TABLE s.t (x int); GRANT SELECT ON s.t TO a")
        #expect(await a.failure("SELECT * FROM s.t")?.message == "permission denied for schema s")
        try await admin.run("GRANT USAGE ON SCHEMA s TO a")
        #expect(try await a.run("SELECT * FROM s.t") == [])
        #expect(await a.failure("CREATE TABLE s.mine (x int)")?.message == "permission denied for schema s")
        try await a.run("CREATE TABLE mine (x int)")
        try await admin.run("REVOKE CREATE ON SCHEMA public FROM PUBLIC")
        #expect(await a.failure("CREATE TABLE mine2 (x int)")?.message == "permission denied for schema public")
        #expect(try await a.run("SELECT * FROM mine") == [])
        #expect(await admin.failure("REVOKE CONNECT ON DATABASE leibrix FROM a")?.code == .notSupported)
    }

    @Test func aFunctionMayLendItsOwnersRights() async throws {
        let fixture = try Fixture()
        let admin = try fixture.session()
        try await admin.run(
            """
            CREATE TABLE secret (x int); INSERT INTO secret VALUES (7); CREATE USER ana PASSWORD 'x';
            CREATE FUNCTION told() RETURNS text SECURITY DEFINER LANGUAGE sql AS 'SELECT x || current_user || session_user FROM secret';
            CREATE FUNCTION failing() RETURNS int SECURITY DEFINER LANGUAGE plpgsql AS $$ BEGIN RETURN (SELECT x / 0 FROM secret); END $$
            """)
        let ana = try session("ana", fixture)
        #expect(try await ana.run("SELECT told(), current_user") == [["7adminana", "ana"]])
        #expect(await ana.failure("SELECT failing()")?.sqlState == "22012")
        #expect(await ana.failure("SELECT * FROM secret")?.sqlState == "42501")
        #expect(await ana.failure("ALTER FUNCTION told() SECURITY INVOKER")?.sqlState == "42501")
        // Nobody gives a function away to get the rights of who has it then.
        try await ana.run("CREATE FUNCTION mine() RETURNS int SECURITY DEFINER LANGUAGE plpgsql AS $$ BEGIN RETURN (SELECT x FROM secret); END $$")
        #expect(await ana.failure("ALTER FUNCTION mine() OWNER TO admin")?.sqlState == "42501")
        #expect(await ana.failure("SELECT mine()")?.sqlState == "42501")
        try await admin.run("ALTER FUNCTION told() SECURITY INVOKER")
        #expect(await ana.failure("SELECT told()")?.sqlState == "42501")
    }

    @Test func aViewAsksItsReader() async throws {
        let fixture = try Fixture()
        let admin = try fixture.session()
        try await admin.run("CREATE USER ana PASSWORD 'x'; CREATE VIEW me AS SELECT current_user AS name; GRANT SELECT ON me TO ana")
        let ana = try session("ana", fixture)
        for _ in 0..<3 {
            #expect(try await admin.run("SELECT * FROM me") == [["admin"]])
            #expect(try await ana.run("SELECT * FROM me") == [["ana"]])
        }
    }
}
