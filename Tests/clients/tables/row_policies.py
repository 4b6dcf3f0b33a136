"""Row policies on tables and materialized views. usage: row_policies.py LEIBRIX FOLDER"""
import contextlib
import subprocess
import sys
from pathlib import Path

from answers import rows, value
from check import checked, done, equal
from own_server import Server, psycopg, refusal
from source_servers import postgres
from streaming import until

program, folder = sys.argv[1:]
DENIED = "42501"
OWN = "USING (owner = current_user)"


def run(connection, script):
    for sql in script.split(";"):
        connection.execute(sql)


def fails(connection, state, *statements):
    for sql in statements:
        error = refusal(connection, sql)
        assert error.sqlstate == state, f"{sql}: {error.sqlstate} {error}"


def ids(connection, relation):
    return [number for number, in rows(connection, f"SELECT id FROM {relation} ORDER BY id")]


def copy_in(connection, target, text):
    """The SQLSTATE, or None."""
    try:
        with connection.cursor().copy(f"COPY {target} FROM STDIN (FORMAT csv)") as copy:
            copy.write(text)
    except psycopg.Error as error:
        return error.sqlstate


def table(name, policy=OWN, columns=""):
    """Ana owns the rows 1 and 3, and Bob the row 2."""
    run(admin, f"""CREATE TABLE {name} (id int PRIMARY KEY, owner text, n int{columns});
        INSERT INTO {name} (id, owner, n) VALUES (1, 'ana', 10), (2, 'bob', 777), (3, 'ana', 30);
        GRANT ALL ON {name} TO PUBLIC""")
    if policy:
        secure(name, policy)


def secure(name, policy=OWN):
    run(admin, f"CREATE POLICY own ON {name} {policy}; ALTER TABLE {name} ENABLE ROW LEVEL SECURITY")


def outcome(connection, sql):
    try:
        if sql.startswith("COPY"):
            with connection.cursor().copy(sql) as copy:
                return b"".join(copy)
        cursor = connection.execute(sql)
        return cursor.statusmessage, cursor.description and sorted(cursor.fetchall(), key=repr)
    except psycopg.Error as error:
        assert error.sqlstate, error
        message = error.diag.message_primary
        detail = error.sqlstate[:2] == "23" and error.diag.message_detail
        return error.sqlstate, "row-level" in message and message, detail


@checked
def _():
    """60 statements have PostgreSQL's results, errors and effects"""
    lines = Path(__file__).with_suffix(".sql").read_text().splitlines()
    statements = [line.split(": ", 1) for line in lines if line and not line.startswith("--")]
    equal(sum(role != "setup" for role, _ in statements), 60)
    contents = [f"COPY (SELECT * FROM {name} ORDER BY 1) TO STDOUT" for name in ("docs", "notes", "inbox")]

    def outcomes(connect):
        sessions, found = {"admin": connect("admin")}, []
        for role, sql in statements:
            if role == "setup":
                sessions["admin"].execute(sql)
                continue
            session = sessions[role] = sessions.get(role) or connect(role)
            found.append((sql, outcome(session, sql), [outcome(sessions["admin"], c) for c in contents]))
        return found

    with postgres() as (oracle, _), Server(program, f"{folder}/compared") as server:
        address = {"host": "127.0.0.1", "port": oracle.info.port, "dbname": "postgres", "autocommit": True}
        wanted = outcomes(lambda role: psycopg.connect(user=role, **address))
        got = outcomes(server.connect)
    differences = [f"\n{a[0]}\n  {a[1:]}\n  {b[1:]}" for a, b in zip(got, wanted, strict=True) if a != b]
    assert not differences, "".join(differences)


def repeated_aggregate():
    """a repeated aggregate over 300,000 rows follows its user and the policies of the moment"""
    run(admin, """CREATE TABLE sales (id int PRIMARY KEY, owner text, kind int, amount int);
        INSERT INTO sales SELECT i, CASE WHEN i % 3 = 0 THEN 'ana' ELSE 'bob' END, i % 5, i % 100
        FROM generate_series(1, 300000) i; GRANT SELECT ON sales TO PUBLIC""")
    run(admin, "CREATE VIEW all_sales AS SELECT * FROM sales; GRANT SELECT ON all_sales TO PUBLIC")

    def expect(of_ana, of_bob):
        readers = [(admin, "sales", lambda i: True), (ana, "sales", of_ana), (bob, "sales", of_bob)]
        for least in 0, 0, 7, 9:
            for session, name, keeps in [*readers, (ana, "all_sales", lambda i: True)]:
                sql = f"SELECT kind, count(*), sum(amount) FROM {name} WHERE amount >= {least} GROUP BY 1 ORDER BY 1"
                # The values repeat every 300 rows.
                kept = [[i % 100 for i in range(kind, 300, 5) if keeps(i) and i % 100 >= least] for kind in range(5)]
                equal(rows(session, sql), [(k, 1000 * len(v), 1000 * sum(v)) for k, v in enumerate(kept) if v])

    expect(lambda i: True, lambda i: True)
    secure("sales")
    expect(lambda i: i % 3 == 0, lambda i: i % 3 != 0)
    admin.execute("ALTER POLICY own ON sales USING (owner <> current_user AND amount < 50)")
    expect(lambda i: i % 3 != 0 and i % 100 < 50, lambda i: i % 3 == 0 and i % 100 < 50)
    admin.execute("DROP POLICY own ON sales")
    expect(lambda i: False, lambda i: False)


def by_key():
    """statements by key, prepared or repeated, follow a new policy and a change of role"""
    table("keyed", None)
    run(admin, """CREATE TABLE refs (id int PRIMARY KEY, key int); INSERT INTO refs VALUES (1, 2);
        GRANT ALL ON refs TO ana""")
    ana.execute("PREPARE bump AS UPDATE keyed SET n = n WHERE id = $1")

    def counts(session):
        """Of Bob's row."""
        found = set()
        for _ in range(3):
            for sql in "SELECT n FROM keyed WHERE id = {}", "UPDATE keyed SET n = 777 WHERE id = {}":
                found.add(session.execute(sql.format("%s"), [2], prepare=True).rowcount)
                found.add(session.execute(sql.format(2)).rowcount)
            found.add(len(rows(session, "SELECT * FROM keyed")) - 2)
            found.add(len(rows(session, "SELECT n FROM refs JOIN keyed ON keyed.id = key WHERE refs.id = 1")))
        return found

    equal((counts(ana), ana.execute("EXECUTE bump (2)").rowcount), ({1}, 1))
    secure("keyed")
    equal((counts(admin), counts(ana), ana.execute("EXECUTE bump (2)").rowcount), ({1}, {0}, 0))
    equal([ana.execute("DELETE FROM keyed WHERE id = 2").rowcount for _ in range(3)], [0] * 3)
    for number in 4, 5, 6:
        admin.execute(f"INSERT INTO keyed VALUES ({number}, 'bob', 0)")
        fails(ana, DENIED, f"INSERT INTO keyed VALUES ({number + 10}, 'bob', 0)")
    fails(ana, DENIED, "INSERT INTO keyed VALUES " + ", ".join(f"({i}, 'bob', 0)" for i in range(100, 400)))
    admin.execute("DELETE FROM keyed WHERE id > 3")
    with server.connect() as session:
        for role, wanted in ("NONE", 1), ("ana", 0), ("NONE", 1):
            session.execute(f"SET ROLE {role}")
            equal(counts(session), {wanted})
    for script, wanted in ("CREATE ROLE keepers; ALTER TABLE keyed OWNER TO keepers", 0), ("GRANT keepers TO ana", 1):
        run(admin, script)
        equal((counts(ana), value(ana, "SELECT row_security_active('keyed')")), ({wanted}, not wanted))
    admin.execute("REVOKE keepers FROM ana")
    equal(counts(ana), {0})
    assert "point" in str(rows(ana, "EXPLAIN ROUTE SELECT key FROM refs WHERE id = 1"))


def copying():
    """COPY writes only rows that the policies allow, and reads only those"""
    table("copied")
    equal([copy_in(ana, "copied", f"4,ana,0\n5,{name},0\n") for name in ("bob", "ana")], [DENIED, None])
    equal(copy_in(ana, "copied (id)", "6\n"), DENIED)
    equal(outcome(bob, "COPY copied TO STDOUT"), b"2\tbob\t777\n")
    ana.execute("CREATE TABLE duplicate AS SELECT * FROM copied")
    equal((ids(admin, "copied"), ids(ana, "duplicate")), ([1, 2, 3, 4, 5], [1, 3, 4, 5]))


def errors():
    """no error, statistic or function shows a hidden value"""
    table("probed", "USING (owner IN (SELECT name FROM people WHERE name = current_user))", ", CHECK (id < n)")
    fault = "CAST(CASE WHEN n = 777 THEN 'x' || n ELSE '1' END AS int)"
    for sql in [
        f"SELECT id FROM probed WHERE {fault} = 1", "SELECT id FROM probed WHERE 1 / (n - 777) < 5",
        f"UPDATE probed SET n = n WHERE {fault} = 1", f"UPDATE probed SET n = n * {fault}",
        f"SELECT id FROM probed WHERE {fault} = 1 FOR UPDATE",
        f"MERGE INTO probed USING (SELECT 1 AS one) s ON {fault} = one WHEN MATCHED THEN UPDATE SET n = n",
    ]:
        equal((sql, ana.execute(sql).rowcount), (sql, 2))
    equal(ana.execute(f"DELETE FROM probed WHERE {fault} = 2").rowcount, 0)
    equal(value(ana, "SELECT max(n) FROM probed"), 30)
    for sql in "SUMMARIZE SELECT * FROM probed", "EXPLAIN SELECT max(n) FROM probed":
        assert "777" not in str(rows(ana, sql)), sql
    upsert = "INSERT INTO probed VALUES (2, 'ana', 9) ON CONFLICT (id) DO UPDATE SET n = 1 / (probed.n - 777)"
    fails(ana, DENIED, "SELECT stats(n) FROM probed", "FROM query_table('probed')", upsert)
    admin.execute("CREATE POLICY blind ON probed FOR UPDATE USING (id = 2)")
    error = refusal(ana, "UPDATE probed SET id = 999")
    assert "777" not in str(error), error


def optimized():
    """no condition that the optimizer moves or derives shows a hidden value"""
    policy = "USING (EXISTS (SELECT 1 FROM people WHERE name = owner AND name = current_user) OR n = 30)"
    table("planned", policy, ", day date DEFAULT '2020-01-01'")
    admin.execute("UPDATE planned SET day = '777000-01-01' WHERE id = 2")
    equal(ids(ana, "planned WHERE day IN (timestamp '2020-01-01', timestamp '2020-01-01 10:00')"), [1, 3])
    run(ana, "CREATE TABLE bait AS SELECT i::int AS n FROM generate_series(1, 1000) i")
    for sql in "EXPLAIN SELECT * FROM bait JOIN planned USING (n)", "EXPLAIN ANALYZE SELECT * FROM planned":
        plan = str(rows(ana, sql))
        assert "=777" not in plan and "bob" not in plan, plan
    run(ana, """DELETE FROM bait WHERE n NOT IN (10, 20, 900);
        CREATE POLICY trap ON bait USING (CASE WHEN n = 777 THEN error('saw ' || n) ELSE true END);
        ALTER TABLE bait ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY""")
    for operator, wanted in ("INTERSECT", [(10,)]), ("EXCEPT", [(20,), (900,)]):
        equal(rows(ana, f"SELECT n FROM bait {operator} SELECT n FROM planned ORDER BY 1"), wanted)


def functions():
    """policies hold in functions, triggers and cursors, and may call functions"""
    admin.execute("""CREATE FUNCTION is_mine(who text) RETURNS boolean LANGUAGE plpgsql STABLE SECURITY DEFINER
        AS 'BEGIN RETURN who = session_user; END'""")
    table("called", "USING (is_mine(owner))")
    table("logged")
    admin.execute("""CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql
        AS 'BEGIN INSERT INTO logged VALUES (NEW.n, CASE WHEN NEW.n > 0 THEN NEW.owner END); RETURN NEW; END'""")
    admin.execute("""CREATE FUNCTION total() RETURNS int LANGUAGE plpgsql
        AS 'BEGIN RETURN (SELECT sum(n) FROM called); END'""")
    ana.execute("UPDATE called SET n = total()")
    equal(rows(admin, "SELECT n FROM called ORDER BY id"), [(40,), (777,), (70,)])
    admin.execute("CREATE TRIGGER note BEFORE UPDATE ON called FOR EACH ROW EXECUTE FUNCTION note()")
    ana.execute("UPDATE called SET n = 8 WHERE id < 3")
    upsert = "INSERT INTO called VALUES (1, 'ana', 0) ON CONFLICT (id) DO UPDATE SET n = -1"
    fails(ana, DENIED, "UPDATE called SET n = -1", "INSERT INTO called VALUES (9, 'bob', 0)", upsert)
    equal(ids(admin, "logged"), [1, 2, 3, 8])
    with ana.transaction():
        ana.execute("DECLARE mine CURSOR FOR SELECT id FROM called ORDER BY id")
        equal(rows(ana, "FETCH ALL mine"), [(1,), (3,)])
    fails(admin, "2BP01", "DROP FUNCTION is_mine CASCADE")


def settings():
    """a policy reads settings as text, and a user cannot set the claims that it reads"""
    table("tenanted", "USING (owner = current_setting('app.owner', true))")
    equal(ids(bob, "tenanted"), [])
    for number, (owner, wanted) in enumerate([("ana", [1, 3]), ("bob", [2]), ("' OR true OR '\x01user\x01", [])]):
        bob.execute("SELECT set_config('app.owner', %s, false)", [owner])
        equal(ids(bob, "tenanted"), wanted)
        bob.execute("INSERT INTO tenanted VALUES (%s, %s)", [number + 10, owner])
        fails(bob, DENIED, "INSERT INTO tenanted VALUES (20, 'other')")
    admin.execute("ALTER POLICY own ON tenanted WITH CHECK (owner = current_setting('request.jwt.claims', true))")
    fails(bob, DENIED, "SET request.jwt.claims = 'ana'")


def views():
    """views read with their owner's policies, and partitions with their table's"""
    table("based")
    run(admin, """ALTER POLICY own ON based TO ana; CREATE POLICY big ON based TO bob USING (n > 20);
        CREATE VIEW whole AS SELECT * FROM based; GRANT ALL ON whole TO PUBLIC""")
    run(bob, "CREATE VIEW of_bob AS TABLE based; CREATE VIEW of_whole AS TABLE whole; GRANT SELECT ON of_bob TO ana")
    equal([ids(ana, "whole"), ids(ana, "of_bob"), ids(admin, "of_bob")], [[1, 2, 3], [2, 3], [2, 3]])
    equal((ids(bob, "of_whole"), ids(ana, "based JOIN of_bob USING (id)")), ([1, 2, 3], [3]))
    equal(ana.execute("UPDATE whole SET n = n").rowcount, 2)
    run(admin, """CREATE TABLE parts (id int, owner text) PARTITION BY RANGE (id);
        CREATE TABLE low PARTITION OF parts FOR VALUES FROM (0) TO (10);
        INSERT INTO parts VALUES (1, 'ana'), (2, 'bob');
        CREATE VIEW all_low AS TABLE low; GRANT ALL ON parts, low, all_low TO PUBLIC""")
    secure("parts")
    equal([ids(ana, name) for name in ("parts", "low", "all_low")], [[1], [1], [1, 2]])
    fails(ana, DENIED, "INSERT INTO low VALUES (3, 'bob')", "TRUNCATE low")
    equal((ana.execute("DELETE FROM low").rowcount, ids(admin, "parts")), (1, [2]))
    fails(admin, "42809", "CREATE POLICY p ON low USING (true)", "CREATE POLICY p ON whole USING (true)")
    admin.execute("CREATE POLICY again ON based USING (id IN (SELECT id FROM based))")
    fails(ana, "42P17", "TABLE based")


def materialized_views():
    """materialized views of each kind have policies of their own"""
    table("facts", "USING (false)")
    run(admin, "CREATE SCHEMA marts; GRANT USAGE ON SCHEMA marts TO PUBLIC")
    for name, extra in ("kept", "n"), ("marts.kept", "n"), ("ranked", "ntile(2) OVER (ORDER BY n)"):
        query = f"AS SELECT id, owner, {extra} AS x FROM facts"
        run(admin, f"CREATE MATERIALIZED VIEW {name} {query}; GRANT SELECT ON {name} TO PUBLIC")
        equal(ids(ana, name), [1, 2, 3])
        run(admin, f"CREATE POLICY own ON {name} {OWN}; ALTER MATERIALIZED VIEW {name} ENABLE ROW LEVEL SECURITY")
        run(ana, f"CREATE VIEW mine AS TABLE {name}")
        equal([ids(session, name) for session in (ana, bob, admin)], [[1, 3], [2], [1, 2, 3]])
        equal((ids(ana, "mine"), ids(ana, f"{name} WHERE 1 / (id - 2) < 5")), ([1, 3], [1, 3]))
        ana.execute("DROP VIEW mine")
        fails(ana, DENIED, f"CREATE MATERIALIZED VIEW mine AS TABLE {name}", f"DROP POLICY own ON {name}")
        fails(admin, "0A000", f"CREATE POLICY p ON {name} FOR INSERT WITH CHECK (true)")
        run(admin, f"CREATE OR REPLACE MATERIALIZED VIEW {name} {query}")
        run(admin, f"GRANT SELECT ON {name} TO PUBLIC")
        admin.execute(f"REFRESH MATERIALIZED VIEW {name}")
        equal(ids(bob, name), [2])
        for owner, wanted in ("bob", [1, 2, 3]), ("admin", [2]):
            run(admin, f"ALTER TABLE facts OWNER TO {owner}; ALTER MATERIALIZED VIEW {name} OWNER TO {owner}")
            equal(ids(bob, name), wanted)
    fails(ana, DENIED, "SUBSCRIBE kept", "SUBSCRIBE marts.kept")
    listed = "SELECT dataset FROM leibrix.policies WHERE dataset IN ('kept', 'marts.kept', 'ranked') ORDER BY 1"
    equal(rows(admin, listed), [("kept",), ("marts.kept",), ("ranked",)])
    admin.execute("CREATE POLICY again ON ranked USING (id IN (SELECT id FROM ranked))")
    assert "recursi" in str(refusal(ana, "TABLE ranked"))
    run(admin, """CREATE MATERIALIZED VIEW brief AS TABLE facts; CREATE POLICY own ON brief USING (false);
        ALTER TABLE brief ENABLE ROW LEVEL SECURITY; DROP MATERIALIZED VIEW brief;
        CREATE MATERIALIZED VIEW brief AS TABLE facts; GRANT SELECT ON brief TO ana""")
    equal(ids(ana, "brief"), [1, 2, 3])


def streams():
    """streams, sinks and subscriptions are refused to a restricted user, and the existing ones stop"""
    table("followed", None)
    table("written", None)
    run(admin, "CREATE STREAM changes AS TABLE followed; GRANT SELECT ON changes TO ana")
    run(admin, "GRANT CREATE ON DATABASE leibrix TO ana")
    run(ana, """CREATE TABLE own_copy (id int PRIMARY KEY, owner text, n int); CREATE SCHEMA anas;
        CREATE SINK copier FROM followed INTO TABLE own_copy; CREATE VIEW plain AS TABLE followed;
        CREATE MATERIALIZED VIEW direct AS TABLE followed; CREATE MATERIALIZED VIEW anas.behind AS TABLE plain;
        CREATE SOURCE feed (id int, owner text, n int); CREATE SINK writer FROM feed INTO TABLE written""")
    until(ana, "SELECT count(*) FROM own_copy", [(3,)])
    with server.connect("ana") as subscriber:
        run(subscriber, "BEGIN; DECLARE tail CURSOR FOR SUBSCRIBE changes")
        secure("followed")
        secure("written")
        admin.execute("INSERT INTO followed VALUES (4, 'bob', 0)")
        ana.execute("INSERT INTO feed VALUES (4, 'bob', 0)")
        with contextlib.suppress(psycopg.errors.InsufficientPrivilege):
            until(subscriber, "FETCH 10 tail", None)
    fails(ana, DENIED, "TABLE direct", "TABLE anas.behind", "SUBSCRIBE changes", "CREATE STREAM s AS TABLE followed",
          "CREATE STREAM s AS TABLE changes", "CREATE MATERIALIZED VIEW m AS TABLE plain",
          "CREATE MATERIALIZED VIEW anas.m AS TABLE followed", "CREATE SINK k FROM followed INTO TABLE own_copy",
          "CREATE SINK k FROM feed INTO TABLE written",
          "CREATE STREAM s AS SELECT f.id FROM feed JOIN followed f ON f.id = feed.id")
    until(admin, "SELECT count(*) FROM leibrix.sinks WHERE error LIKE '%restricted by the row policies%'", [(2,)])
    equal([ids(admin, name) for name in ("own_copy", "written")], [[1, 2, 3]] * 2)
    run(admin, "ALTER TABLE followed DISABLE ROW LEVEL SECURITY; ALTER TABLE written DISABLE ROW LEVEL SECURITY")
    for name in "own_copy", "written", "direct", "anas.behind":
        until(ana, f"SELECT count(*) FROM {name}", [(4,)])


def definitions():
    """policies follow renames, keep what they use from being dropped, and roll back"""
    admin.execute("CREATE ROLE auditors")
    table("moved", """USING (EXISTS (
        SELECT 1 FROM people p WHERE p.name = moved.owner AND name = current_user AND n > 0))""")
    admin.execute("CREATE POLICY audit ON moved TO auditors USING (true)")
    name = "moved"
    for script, renamed in [
        ("ALTER TABLE moved RENAME COLUMN owner TO keeper; ALTER TABLE moved ADD owner text DEFAULT 'ana'", "moved"),
        ("ALTER TABLE moved RENAME COLUMN n TO name; ALTER TABLE moved RENAME TO shifted", "shifted"),
        ("CREATE SCHEMA far; GRANT USAGE ON SCHEMA far TO ana; ALTER TABLE shifted SET SCHEMA far", "far.shifted"),
        ("ALTER SCHEMA far RENAME TO near; ALTER TABLE people RENAME TO staff", "near.shifted"),
        ("ALTER TABLE staff RENAME TO people; ALTER POLICY own ON near.shifted RENAME TO mine", "near.shifted"),
        ("BEGIN; DROP POLICY mine ON near.shifted; ROLLBACK", "near.shifted"),
    ]:
        run(admin, script)
        name = renamed
        equal((script, ids(ana, name)), (script, [1, 3]))
        fails(ana, DENIED, f"INSERT INTO {name} VALUES (9, 'bob', 1)")
    assert "shifted.keeper" in value(admin, "SELECT qual FROM pg_policies WHERE policyname = 'mine'")
    fails(admin, "2BP01", f"ALTER TABLE {name} DROP keeper CASCADE", f"ALTER TABLE {name} ALTER name TYPE bigint",
          "DROP TABLE people CASCADE", "ALTER TABLE people DROP name", "DROP ROLE auditors",
          f"ALTER TABLE {name} RENAME TO p")
    run(admin, f"BEGIN; ALTER POLICY mine ON {name} USING (id = 2); SET LOCAL ROLE ana")
    equal(ids(admin, name), [2])
    run(admin, "ROLLBACK; DROP SCHEMA near CASCADE; DROP ROLE auditors")
    table('"Twin"', 'USING ("Owner" IS NULL AND owner = current_user)', ', "Owner" text')
    run(admin, "CREATE TABLE twin AS SELECT 7 AS id; GRANT SELECT ON twin TO ana")
    equal([ids(ana, '"Twin"'), ids(admin, '"Twin"'), ids(ana, "twin")], [[1, 3], [1, 2, 3], [7]])
    fails(ana, DENIED, """INSERT INTO "Twin" VALUES (4, 'ana', 0, 'set')""")


def forced_owner():
    """ALTER TABLE by an owner whom the policies restrict keeps and checks every row"""
    table("forced")
    run(admin, """ALTER TABLE forced OWNER TO ana;
        ALTER TABLE ONLY forced ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY""")
    run(ana, """ALTER TABLE forced ALTER n TYPE bigint USING n + 1; ALTER TABLE forced ADD r float8 DEFAULT random();
        CREATE INDEX ON forced ((n + 1)); ALTER TABLE forced ADD gone int""")
    equal((ids(ana, "forced"), value(admin, "SELECT sum(n) FROM forced")), ([1, 3], 820))
    ana.execute("UPDATE forced SET gone = 1")
    fails(ana, "23502", "ALTER TABLE forced ALTER gone SET NOT NULL")
    ana.execute("ALTER TABLE forced NO FORCE ROW LEVEL SECURITY")
    equal(ids(ana, "forced"), [1, 2, 3])


def old_snapshots():
    """a transaction with older definitions reaches no table without its privileges and policies"""
    table("early")
    run(admin, "CREATE MATERIALIZED VIEW recent AS SELECT sum(n) AS n FROM feed; GRANT SELECT ON recent TO ana")
    for script, name, state in [
        ("ALTER TABLE early RENAME TO late", "late", "40001"),
        ("CREATE TABLE closed AS SELECT 1 AS n", "closed", DENIED),
        ("ALTER TABLE recent ENABLE ROW LEVEL SECURITY", "recent", "40001"),
    ]:
        run(ana, "BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE people")
        run(admin, script)
        try:
            fails(ana, state, f"SELECT sum(n) FROM {name}")
        finally:
            ana.execute("ROLLBACK")
    run(ana, """CREATE VIEW redone AS SELECT id FROM late;
        BEGIN; CREATE OR REPLACE VIEW redone AS SELECT id, n FROM late""")
    equal(ids(ana, "redone"), [1, 3])
    ana.execute("COMMIT")


def stored():
    """policies survive kill -9, and a backup"""
    equal([ids(bob, name) for name in ("copied", "kept", "marts.kept")], [[2]] * 3)
    equal(copy_in(bob, "copied", "9,ana,0\n"), DENIED)


with Server(program, f"{folder}/first") as server:
    admin = server.connect()
    run(admin, "CREATE USER ana PASSWORD 'p'; CREATE USER bob PASSWORD 'p'")
    ana, bob = server.connect("ana"), server.connect("bob")
    run(bob, """CREATE TABLE people (name text, note text); INSERT INTO people VALUES ('ana'), ('bob');
        GRANT SELECT ON people TO ana""")
    for function in (repeated_aggregate, by_key, copying, errors, optimized, functions, settings, views,
                     materialized_views, streams, definitions, forced_owner, old_snapshots):
        checked(function)
    subprocess.run([program, "backup", f"{folder}/backup", "--data", f"{folder}/first/data"], check=True)
Path(folder, "restored").mkdir()
subprocess.run([program, "restore", f"{folder}/backup", "--data", f"{folder}/restored/data"], check=True)
for place in "first", "restored":
    with Server(program, f"{folder}/{place}") as server:
        bob = server.connect("bob")
        checked(stored)
done()
