"""Access rules hold while definitions and privileges change, and the catalogs agree with them.

usage: access_changes.py LEIBRIX FOLDER
"""
import os
import re
import sqlite3
import subprocess
import sys
from pathlib import Path

from answers import rows, value
from check import check, checked, done, equal
from own_server import Server, refusal
from streaming import until

program, folder = sys.argv[1:]
os.makedirs(f"{folder}/lake", exist_ok=True)
Path(folder, "lake/orders.csv").write_text("id,org\n1,a\n2,b\n3,c\n")
Path(folder, "lake/areas.csv").write_text("usr,org\nana,b\n")
HIDDEN = "<insufficient privilege>"
MEMBERS = "org IN (SELECT org FROM members WHERE usr = current_user)"
MY_ORG = """CREATE FUNCTION my_org() RETURNS text LANGUAGE sql STABLE
    AS 'SELECT org FROM public.members WHERE usr = current_user'"""


def run(connection, script):
    for sql in script.split(";"):
        connection.execute(sql)


def fails(connection, state, *statements):
    for sql in statements:
        error = refusal(connection, sql)
        assert error.sqlstate == state, f"{sql}: {error.sqlstate} {error}"


def seen(dataset="orders"):
    return value(ana, f"SELECT string_agg(org, '' ORDER BY org) FROM {dataset}")


def keeps(wanted, script):
    """Ana has the same rows after each statement."""
    for sql in script.split(";"):
        admin.execute(sql)
        equal((sql, seen()), (sql, wanted))


def anew():
    run(admin, """DROP DATASET IF EXISTS orders; DROP TABLE IF EXISTS members, people CASCADE;
        DROP FUNCTION IF EXISTS my_org; CREATE DATASET orders FROM lake.orders WITH (private = false);
        CREATE TABLE members (usr text, org text);
        INSERT INTO members VALUES ('ana', 'a'), ('bob', 'b'); GRANT SELECT ON members TO ana""")
    if in_memory:
        admin.execute("REFRESH DATASET orders")


def renames():
    """a policy follows the tables and columns that it reads"""
    keeps("a", f"""CREATE POLICY own ON orders USING ({MEMBERS}); ALTER TABLE members RENAME COLUMN org TO customer;
        ALTER TABLE members ADD COLUMN org text DEFAULT 'c'; ALTER TABLE members RENAME TO people""")
    ana.execute("CREATE TABLE members AS SELECT 'ana' AS usr, 'b' AS org")
    equal(seen(), "a")
    for sql in "SELECT condition FROM leibrix.policies", "SELECT qual FROM pg_policies":
        assert "customer AS org FROM public.people" in value(admin, sql)
    keeps("a", """BEGIN; ALTER TABLE people RENAME TO others; ROLLBACK; CREATE SCHEMA hr;
        GRANT USAGE ON SCHEMA hr TO ana; ALTER TABLE people SET SCHEMA hr; ALTER SCHEMA hr RENAME TO staff;
        ALTER TABLE staff.people DROP COLUMN org; ALTER TABLE staff.people SET SCHEMA public; DROP SCHEMA staff""")


def captures():
    """a new column does not take the place of the dataset's"""
    keeps("a", """CREATE POLICY own ON orders USING (EXISTS (SELECT FROM members m WHERE length(m.usr) = id * 3));
        ALTER TABLE members ADD COLUMN id int DEFAULT 1""")


def drops():
    """what a policy reads cannot be dropped or retyped, with CASCADE either"""
    run(admin, """CREATE VIEW mine AS SELECT org FROM members WHERE usr = 'ana'; GRANT SELECT ON mine TO ana;
        CREATE MATERIALIZED VIEW sizes AS SELECT org, count(*) FROM members GROUP BY org; GRANT SELECT ON sizes TO ana;
        CREATE POLICY own ON orders USING (org IN (SELECT org FROM mine) AND org IN (SELECT org FROM sizes))""")
    fails(admin, "2BP01", "DROP VIEW mine", "DROP TABLE members CASCADE", "DROP MATERIALIZED VIEW sizes CASCADE",
          "DROP SCHEMA public CASCADE")
    ana.execute("CREATE TEMP TABLE sizes (org text)")
    keeps("a", f"""ALTER VIEW mine RENAME COLUMN org TO other; ALTER POLICY own ON orders USING ({MEMBERS});
        DROP VIEW mine; DROP MATERIALIZED VIEW sizes""")
    fails(admin, "2BP01", "DROP TABLE members", "ALTER TABLE members DROP COLUMN org CASCADE",
          "ALTER TABLE members DROP COLUMN org, ADD COLUMN org text",
          "ALTER TABLE members ALTER COLUMN org TYPE int USING 1")
    equal(seen(), "a")
    run(admin, "BEGIN; DROP POLICY own ON orders; DROP TABLE members; COMMIT")


def functions():
    """a policy follows its functions and types, and no user overloads them"""
    run(admin, f"{MY_ORG}; CREATE DOMAIN code AS text")
    keeps("a", """CREATE POLICY own ON orders USING (org = my_org() AND 'x'::code = 'x');
        ALTER FUNCTION my_org RENAME TO own_org; ALTER DOMAIN code RENAME TO tag""")
    ana.execute("CREATE FUNCTION my_org() RETURNS text LANGUAGE sql AS $$SELECT 'b'$$")
    equal(seen(), "a")
    fails(admin, "2BP01", "DROP FUNCTION own_org CASCADE", "DROP DOMAIN tag CASCADE")
    fails(ana, "2BP01", "CREATE FUNCTION own_org(n int) RETURNS text LANGUAGE sql AS $$SELECT 'b'$$")


def datasets():
    """a policy follows the datasets that it reads, and its own"""
    run(admin, """CREATE SCHEMA crm; GRANT USAGE ON SCHEMA crm TO ana; CREATE DATASET crm.areas FROM lake.areas;
        GRANT SELECT ON crm.areas TO ana;
        REFRESH DATASET crm.areas; CREATE POLICY own ON orders USING (orders.org IN (SELECT org FROM crm.areas))""")
    fails(admin, "2BP01", "DROP DATASET crm.areas", "DROP SCHEMA crm CASCADE")
    keeps("b", "ALTER DATASET crm.areas RENAME TO zones")
    run(admin, "ALTER DATASET orders RENAME TO sales; ALTER DATASET sales SET SCHEMA crm")
    equal(seen("crm.sales"), "b")
    run(admin, "CREATE OR REPLACE DATASET crm.zones (usr) FROM lake.areas; REFRESH DATASET crm.zones")
    assert "lacks_column_org_of_dataset_crm_zones" in str(refusal(ana, "SELECT * FROM crm.sales"))
    admin.execute("DROP SCHEMA crm CASCADE")


def schemas():
    """a dataset needs USAGE on its schema, and can be created private"""
    run(admin, """CREATE SCHEMA pay; IMPORT DATASETS FROM lake LIMIT TO (orders) INTO pay;
        CREATE VIEW shown AS SELECT org FROM pay.orders; GRANT SELECT ON shown, pay.orders TO ana""")
    fails(ana, "42501", "SELECT count(*) FROM pay.orders", "CREATE VIEW mine AS SELECT * FROM pay.orders")
    equal(seen("shown"), "abc")
    admin.execute("GRANT USAGE ON SCHEMA pay TO ana")
    equal(seen("pay.orders"), "abc")
    run(admin, """ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO PUBLIC;
        IMPORT DATASETS FROM lake LIMIT TO (orders) INTO fresh;
        IMPORT DATASETS FROM lake LIMIT TO (areas) INTO fresh WITH (private = true);
        ALTER DEFAULT PRIVILEGES REVOKE SELECT ON TABLES FROM PUBLIC""")
    equal(seen("fresh.orders"), "abc")
    fails(ana, "42501", "SELECT count(*) FROM fresh.areas")
    admin.execute("GRANT SELECT ON fresh.areas TO ana")
    equal(seen("fresh.areas"), "b")
    assert "private = true" in rows(admin, "SHOW CREATE DATASET fresh.areas")[0][1]
    if in_memory:
        admin.execute("CREATE OR REPLACE DATASET orders FROM lake.orders WITH (private = true)")
        fails(ana, "42501", "SELECT count(*) FROM orders")
    run(admin, "DROP VIEW shown; DROP SCHEMA pay, fresh CASCADE")


def catalogs():
    """privilege functions and catalogs agree with grants and policies, and pg_dump works"""
    run(admin, """REVOKE SELECT ON orders FROM PUBLIC; GRANT SELECT (id) ON orders TO ana;
        CREATE POLICY own ON orders AS RESTRICTIVE TO ana USING (org = 'a')""")
    asked = """SELECT has_column_privilege('orders', 'id', 'SELECT'), has_column_privilege('orders', 'org', 'SELECT'),
        has_any_column_privilege('orders', 'SELECT'), has_table_privilege('orders', 'SELECT'),
        has_column_privilege('bob', 'orders', 'id', 'SELECT'), relrowsecurity FROM pg_class WHERE relname = 'orders'"""
    equal(rows(ana, asked), [(True, False, True, False, False, True)])
    granted = """SELECT table_name, grantee, column_name FROM information_schema.column_privileges
        WHERE table_name IN ('orders', 'members') AND grantee <> 'admin' ORDER BY 1, 3"""
    equal(rows(ana, granted), [("members", "ana", "org"), ("members", "ana", "usr"), ("orders", "ana", "id")])
    policies = "SELECT tablename, policyname, permissive, roles::text, qual FROM pg_policies"
    equal(rows(ana, policies), [("orders", "own", "RESTRICTIVE", "{ana}", "(org = 'a')")])
    client = ["-h", "127.0.0.1", "-p", str(admin.port), "-U", "admin", "leibrix"]
    dump = subprocess.check_output(["pg_dump", *client], text=True)
    for part in "CREATE TABLE public.members", "3\tc\n", "CREATE POLICY own ON public.orders", "GRANT SELECT(id) ON":
        assert part in dump, part
    described = subprocess.check_output(["psql", "-X", "-c", r"\d orders", "-c", r"\dp orders", *client], text=True)
    assert described.count("(org = 'a')") == 2, described


def system_columns():
    """each system column is declared, and other users' errors and values are hidden"""
    undeclared = rows(admin, 'SELECT relation, "column" FROM leibrix.visibility WHERE visible_to IS NULL')
    assert not undeclared, f"declare {undeclared} in Sources/SQL/Session/Access/SystemColumns.swift"
    columns = "SELECT count(*) FROM information_schema.columns WHERE table_schema = 'leibrix'"
    equal(value(admin, "SELECT count(*) FROM leibrix.visibility"), value(admin, columns))
    run(admin, """CREATE SOURCE signups (email text); CREATE TABLE people (email text PRIMARY KEY CHECK (email = ''));
        CREATE SINK keep AS SELECT email FROM signups INTO TABLE people; INSERT INTO signups VALUES ('secret')""")
    until(admin, "SELECT error LIKE '%secret%' FROM leibrix.sinks", [(True,)])
    equal(rows(ana, "SELECT sink, error FROM leibrix.sinks"), [("keep", HIDDEN)])
    run(admin, """DROP SOURCE signups CASCADE;
        CREATE OR REPLACE DATASET orders FROM lake.orders WITH (dimensions = '{"org": ["b"]}')""")
    dimensions = "SELECT dimension_values FROM leibrix.epochs WHERE dataset = 'orders' AND state = 'READY'"
    equal(value(ana, dimensions), '{"org":"b"}')
    admin.execute("CREATE POLICY own ON orders USING (org = 'a')")
    equal([value(user, dimensions) for user in (ana, admin)], [HIDDEN, '{"org":"b"}'])


def claims():
    """users set request.jwt.claims while nothing relies on it, or with a grant"""
    forge = """SELECT set_config('request.jwt.claims', '{"org": "b"}', false)"""
    read = "current_setting('request.jwt.claims', true)"
    ana.execute(forge)
    equal(value(ana, f"SELECT {read}"), '{"org": "b"}')
    for create, drop in [
        (f"CREATE VIEW who AS SELECT {read}", "DROP VIEW who"),
        ("CREATE FUNCTION who(n text) RETURNS text LANGUAGE sql AS 'SELECT current_setting(n)'", "DROP FUNCTION who"),
    ]:
        admin.execute(create)
        fails(ana, "42501", forge)
        admin.execute(drop)
        ana.execute(forge)
    keeps(None, f"CREATE POLICY own ON orders USING (org = {read}::json ->> 'org')")
    fails(ana, "42501", forge, "GRANT SET ON PARAMETER request.jwt.claims TO ana")
    fails(admin, "0A000", "GRANT SET ON PARAMETER work_mem TO ana")
    admin.execute("GRANT SET ON PARAMETER request.jwt.claims TO readers")
    ana.execute(forge)
    equal(seen(), "b")
    keeps(None, "REVOKE SET ON PARAMETER request.jwt.claims FROM readers")


def streams():
    """a stream stops while its owner lacks a privilege, and keeps its state"""
    run(admin, "CREATE SOURCE events (n int); GRANT SELECT ON events TO readers")
    run(ana, """CREATE SOURCE ids (id bigint); CREATE TABLE copied (n int);
        CREATE MATERIALIZED VIEW named AS SELECT o.org FROM ids i JOIN orders o ON o.id = i.id;
        CREATE MATERIALIZED VIEW counted AS SELECT count(*) FROM members; CREATE VIEW behind AS SELECT * FROM counted;
        CREATE STREAM passed AS SELECT n FROM events; CREATE MATERIALIZED VIEW total AS SELECT sum(n) FROM passed;
        CREATE SINK copier FROM passed INTO TABLE copied; INSERT INTO ids VALUES (1)""")
    admin.execute("INSERT INTO events VALUES (1)")
    until(ana, "TABLE copied", [(1,)])
    joined = [("a",)]
    for lose, regain in [
        ("REVOKE SELECT ON orders FROM PUBLIC", "GRANT SELECT ON orders TO ana"),
        ("CREATE POLICY own ON orders USING (org = 'a')", "ALTER DATASET orders DISABLE ROW LEVEL SECURITY"),
    ]:
        admin.execute(lose)
        ana.execute("INSERT INTO ids VALUES (2)")
        fails(ana, "42501", "TABLE named")
        admin.execute(regain)
        joined += rows(admin, "SELECT org FROM orders WHERE id = 2")
        until(ana, "SELECT org FROM named ORDER BY org", joined)
    with admin.connect("ana") as subscriber:
        run(subscriber, "BEGIN; DECLARE tail CURSOR FOR SUBSCRIBE passed")
        run(admin, "REVOKE readers FROM ana; REVOKE SELECT ON members FROM ana; INSERT INTO events VALUES (2)")
        fails(subscriber, "42501", "FETCH tail")
    fails(ana, "42501", "TABLE total", "TABLE counted", "SELECT max(count) FROM behind", "SUBSCRIBE passed")
    until(ana, "SELECT state, error LIKE '%lacks SELECT on source events' FROM leibrix.sinks", [("STOPPED", True)])
    equal(value(ana, "SELECT state FROM leibrix.streams WHERE stream = 'total'"), "STOPPED")
    admin.execute("CHECKPOINT")
    equal(rows(ana, "TABLE copied"), [(1,)])
    run(admin, "GRANT readers TO ana; GRANT SELECT ON members TO ana")
    equal([value(ana, f"TABLE {name}") for name in ("total", "behind")], [3, 2])
    until(ana, "SELECT n FROM copied ORDER BY n", [(1,), (2,)])
    run(admin, "DROP SOURCE events, ids CASCADE")


def stream_readers():
    """neither a view nor an open subscription outlasts a REVOKE on a materialized view"""
    run(admin, """CREATE MATERIALIZED VIEW sizes AS SELECT count(*) FROM members; GRANT SELECT ON sizes TO ana;
        CREATE SCHEMA mart; GRANT ALL ON SCHEMA mart TO ana""")
    run(ana, """CREATE VIEW over_sizes AS SELECT * FROM sizes;
        CREATE MATERIALIZED VIEW mart.own AS SELECT org FROM members""")
    equal(value(ana, "TABLE over_sizes"), 2)
    for stream, revoked in ("sizes", "sizes"), ("mart.own", "members"):
        with admin.connect("ana") as subscriber:
            run(subscriber, f"BEGIN; DECLARE tail CURSOR FOR SUBSCRIBE {stream}")
            run(admin, f"REVOKE SELECT ON {revoked} FROM ana; INSERT INTO members VALUES ('cy', 'c')")
            equal(value(admin, "TABLE sizes"), value(admin, "SELECT count(*) FROM members"))
            fails(subscriber, "42501", "FETCH ALL tail")
    fails(ana, "42501", "TABLE over_sizes", "TABLE mart.own")


def stable():
    """a STABLE function runs once for each list of arguments, a VOLATILE one for each row"""
    calls = []
    ana.add_notice_handler(lambda notice: calls.append(notice.message_primary))
    for volatility, argument, wanted in ("STABLE", "7", 1), ("STABLE", "g % 3", 3), ("VOLATILE", "7", 12):
        ana.execute(f"""CREATE OR REPLACE FUNCTION noisy(n bigint) RETURNS bigint LANGUAGE plpgsql {volatility}
            AS $$BEGIN RAISE NOTICE 'called'; RETURN n; END$$""")
        for _ in range(2):
            calls.clear()
            equal(value(ana, f"SELECT count(*) FROM generate_series(1, 12) g WHERE noisy({argument}) < g + 7"), 12)
            equal((volatility, argument, len(calls)), (volatility, argument, wanted))


def at_the_source():
    """the source answers under policies that read tables and call functions"""
    run(admin, f"{MY_ORG}; CREATE POLICY own ON orders USING (true)")
    correlated = "EXISTS (SELECT FROM members m WHERE m.org = orders.org AND usr = current_user)"
    for condition in "org = my_org()", correlated, MEMBERS:
        keeps("a", f"ALTER POLICY own ON orders USING ({condition})")
    keeps("ac", "INSERT INTO members VALUES ('ana', 'c'), ('ana', 'it''s'), ('ana', NULL)")
    keeps(None, "DELETE FROM members")
    admin.execute("REVOKE SELECT ON members FROM ana")
    fails(ana, "42501", "SELECT count(*) FROM orders")


def earlier_release():
    """Stores two policies without dependencies. The table of one is gone."""
    anew()
    run(admin, f"""CREATE POLICY own ON orders USING ({MEMBERS}); CREATE DATASET areas FROM lake.areas;
        GRANT SELECT ON areas TO ana;
        REFRESH DATASET areas; CREATE POLICY own ON areas USING (org IN (SELECT 'lost'))""")


def strip_dependencies():
    with sqlite3.connect(f"{folder}/memory/data/control.db") as store:
        for path, text in store.execute("SELECT path, value FROM records WHERE value LIKE '%\"using\"%'").fetchall():
            text, count = re.subn(r',"dependencies":\[.*?\]', "", text.replace("'lost'", "org FROM public.lost"))
            equal(count, 1)
            store.execute("UPDATE records SET value = ? WHERE path = ?", (text, path))


for in_memory, place, options in (False, "fallback", ["--dataset-memory", "1B"]), (True, "memory", []):
    with Server(program, f"{folder}/{place}", *options) as admin:
        run(admin, f"""CREATE CATALOG lake WITH (type = 'files', uri = '{folder}/lake', dialect = 'postgres');
            CREATE ROLE readers; CREATE USER ana PASSWORD 'p' IN ROLE readers; CREATE USER bob PASSWORD 'p'""")
        stories = [renames, captures, drops, functions, datasets, catalogs, system_columns, claims]
        stories += [streams, stream_readers, stable]
        for story in [schemas] + (stories if in_memory else [at_the_source]):
            anew()
            with admin.connect("ana") as ana:
                check(f"{place}: {story.__doc__}", story)
        if in_memory:
            earlier_release()
strip_dependencies()
with Server(program, f"{folder}/memory") as admin, admin.connect("ana") as ana:

    @checked
    def _():
        """a stored policy gets its dependencies before any name changes"""
        equal(seen(), "a")
        ana.execute("CREATE TABLE lost AS SELECT 'b' AS org")
        fails(ana, "42P01", "TABLE areas")
        keeps("a", "ALTER TABLE members RENAME COLUMN org TO customer")


with Server(program, f"{folder}/memory") as admin, admin.connect("ana") as ana:
    check("dependencies outlive the server", lambda: equal(seen(), "a"))
done()
