"""While `up --drop-in` runs, what the source withdraws is revoked here, and only access.sql grants it again."""
import pathlib
import subprocess
import sys

from check import checked, done, equal
from imports import Up, count, refused, rows
from lakes import psycopg
from source_servers import eventually, postgres

PROGRAM, FOLDER = sys.argv[1:3]
SCHEMA = """
    CREATE USER bi REPLICATION; CREATE ROLE clerks; CREATE USER ana IN ROLE clerks; CREATE USER bo;
    CREATE USER auditor BYPASSRLS; ALTER USER bi BYPASSRLS; CREATE SCHEMA annex; GRANT USAGE ON SCHEMA annex TO bi, ana;
    CREATE TABLE mirrored (id int PRIMARY KEY, firm int); INSERT INTO mirrored VALUES (1, 1), (2, 2), (3, 3);
    CREATE TABLE copied AS TABLE mirrored; CREATE TABLE cards AS TABLE mirrored; CREATE TABLE rota AS TABLE mirrored;
    CREATE TABLE annex.keys AS TABLE mirrored; CREATE VIEW listed AS TABLE mirrored;
    CREATE FUNCTION rate() RETURNS int STABLE RETURN 7;
    GRANT SELECT ON ALL TABLES IN SCHEMA public, annex TO bi; GRANT SELECT ON rota TO clerks;
    GRANT SELECT ON mirrored, copied, listed, annex.keys TO ana, bo, auditor; GRANT SELECT (id, firm) ON cards TO ana;
    CREATE PUBLICATION leibrix FOR TABLE mirrored"""
TABLES = "mirrored", "copied"

with postgres("wal_level=logical") as (source, _):
    source.execute(SCHEMA)
    against = f"postgresql://bi:p@127.0.0.1:{source.info.port}/postgres"
    server = Up(PROGRAM, FOLDER, against, "--drop-in", "--live", "--refresh", "1s")
    script = pathlib.Path(FOLDER, "data", "access.sql")

    def connect(user):
        return psycopg.connect(against, user=user, port=server.port, autocommit=True)

    def run(text):
        subprocess.run(["psql", "-Xq", "-v", "ON_ERROR_STOP=1", f"postgresql://admin@127.0.0.1:{server.port}/leibrix"],
                       input=text, text=True, check=True, stderr=subprocess.DEVNULL)

    def change(sql):
        """Returns the file that follows it."""
        before = script.read_text()
        source.execute(sql)

        def rewritten():
            assert script.read_text() != before
            return script.read_text()

        return eventually(rewritten, AssertionError)

    def closes(user, *queries):
        for sql in queries:
            eventually(lambda sql=sql: refused(user, sql, "42501"), AssertionError)

    def warnings(connection, sql):
        found = []

        def note(notice):
            found.append(notice.message_primary)

        connection.add_notice_handler(note)
        connection.execute(sql)
        connection.remove_notice_handler(note)
        return "\n".join(found)

    with server:
        eventually(lambda: server.output().index("Try your own queries"), ValueError)
        first = script.read_text()
        run(first + "".join(f"ALTER USER {user} PASSWORD 'p';" for user in ("ana", "bo", "auditor")))
        server.execute("CREATE USER own PASSWORD 'p'; GRANT SELECT ON copied TO own; GRANT SELECT ON cards TO bo")
        bi, ana, bo, auditor, own = map(connect, ("bi", "ana", "bo", "auditor", "own"))

        @checked
        def local_revocations():
            """an administrator's REVOKE from the URI's user outlasts changes of other rights at the source"""
            server.execute("REVOKE USAGE ON SCHEMA annex FROM bi")
            for role in "own_one", "own_two":
                change(f"CREATE ROLE {role}; GRANT SELECT ON cards TO {role}")
            refused(bi, "TABLE annex.keys", "42501")
            server.execute("GRANT USAGE ON SCHEMA annex TO bi")

        @checked
        def revocations():
            """each kind of REVOKE is repeated, also after an outdated file, and an administrator's own grants stay"""
            reads = ["TABLE mirrored", "TABLE copied", "TABLE listed", "TABLE rota", "TABLE annex.keys",
                     "SELECT firm FROM cards", "SELECT rate()"]
            for sql in reads:
                assert rows(ana, sql)
            change("""REVOKE SELECT ON mirrored, copied, listed FROM ana; REVOKE clerks FROM ana;
                REVOKE USAGE ON SCHEMA annex FROM ana; REVOKE SELECT (firm) ON cards FROM ana;
                REVOKE EXECUTE ON FUNCTION rate FROM PUBLIC; GRANT EXECUTE ON FUNCTION rate TO bi;
                REVOKE SELECT ON rota FROM bi""")
            closes(ana, *reads)
            closes(bi, "TABLE rota")
            run(first)
            closes(ana, *reads)
            equal([len(rows(ana, "SELECT id FROM cards")), count(bo, "cards"), count(own, "copied")], [3, 3, 3])
            equal(eventually(lambda: rows(bi, "SELECT rate()"), psycopg.errors.InsufficientPrivilege), [(7,)])

        @checked
        def grants():
            """a new GRANT reaches the URI's user by itself, and others by the file"""
            text = change("GRANT SELECT ON rota TO bi; GRANT SELECT ON mirrored, copied TO ana")
            equal(eventually(lambda: count(bi, "rota"), psycopg.errors.InsufficientPrivilege), 3)
            refused(ana, "TABLE mirrored", "42501")
            run(text)
            equal([count(ana, table) for table in TABLES], [3, 3])

        @checked
        def policies():
            """a new or dropped policy closes its table until the current file is run, but not to exempt roles"""
            old = change("".join(f"""ALTER TABLE {table} ENABLE ROW LEVEL SECURITY;
                CREATE POLICY one ON {table} USING (firm = 1); CREATE POLICY two ON {table} USING (firm = 2);"""
                                 for table in TABLES))
            reads = [f"TABLE {table}" for table in TABLES]
            closes(ana, *reads)
            equal([count(user, table) for user in (bi, auditor) for table in TABLES], [3] * 4)
            run(old)
            equal([count(ana, table) for table in TABLES], [2, 2])
            new = change("".join(f"DROP POLICY two ON {table};" for table in TABLES))
            closes(ana, *reads)
            run(old)
            closes(ana, *reads)
            run(new)
            equal([count(ana, table) for table in TABLES], [1, 1])
            new = change("ALTER USER auditor NOBYPASSRLS")
            closes(auditor, *reads)
            run(new)
            equal([count(user, table) for user in (ana, auditor) for table in TABLES], [1] * 4)

        @checked
        def logins():
            """a role that may no longer log in is locked, and the file unlocks it when the source does"""
            change("ALTER USER bo NOLOGIN")
            equal(rows(server, "SELECT rolcanlogin FROM pg_roles WHERE rolname = 'bo'"), [(False,)])
            run(change("ALTER USER bo LOGIN"))
            equal(count(connect("bo"), "mirrored"), 1)

    source.execute("REVOKE SELECT ON mirrored FROM bo")
    with server:
        bo = connect("bo")

        @checked
        def restart():
            """a REVOKE while the server was stopped is repeated, and installed policies stay open"""
            closes(bo, "TABLE mirrored")
            eventually(lambda: server.output().index("Try your own queries"), ValueError)
            equal(count(bo, "copied"), 1)

        @checked
        def outage():
            """a session is warned once of rights that cannot be read, each statement of a mirror without a source"""
            reads = "SELECT count(*) FROM listed", "SELECT firm FROM mirrored WHERE id = 1"
            equal(warnings(connect("bi"), reads[0]), "")
            sessions = connect("bi"), server.connect("admin")
            source.execute("ALTER USER bi NOLOGIN")
            source.execute("SELECT pg_terminate_backend(pid, 5000) FROM pg_stat_activity WHERE usename = 'bi'")
            for session, sql in zip(sessions, reads):
                seen = []

                def has_both(session=session, sql=sql, seen=seen):
                    seen.append(warnings(session, sql))
                    equal("".join(seen).count("grants and policies may be stale"), 1)
                    equal(seen[-1].count('mirror "mirrored" may be stale'), 1)

                eventually(has_both, AssertionError, 60)
                for _ in range(2):
                    has_both()
            source.execute("ALTER USER bi LOGIN")
            eventually(lambda: equal(warnings(connect("bi"), reads[0]), ""), AssertionError)

done()
