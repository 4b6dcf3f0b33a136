"""Grants, row policies and the audit log, from memory and by fallback.

usage: dataset_access.py LEIBRIX FOLDER
"""
import base64
import contextlib
import os
import sys
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from answers import rows, value
from check import check, checked, done, equal
from lakes import duckdb, psycopg
from own_server import Server, refusal

program, folder = sys.argv[1:]
os.makedirs(f"{folder}/lake", exist_ok=True)
duckdb.sql(f"""
    COPY (SELECT i::int AS id, ['eu', 'us', 'asia'][1 + i % 3] AS region, ['ana', 'bob'][1 + i % 2] AS seller,
            if(i % 3 = 0, '7', 'hidden') AS note, if(i % 3 = 0, md5('')::uuid::text, 'hidden') AS token,
            (timestamp '2024-01-01' + i * interval '1 day')::timestamp_ns AS seen
          FROM range(60) r(i)) TO '{folder}/lake/deals.parquet';
    COPY (SELECT region, note FROM '{folder}/lake/deals.parquet', range(1000)) TO '{folder}/lake/many.parquet';
    COPY (FROM (VALUES ('ana', 'eu'), ('ana', 'us'), ('bob', 'asia')) v(who, area)) TO '{folder}/lake/areas.parquet'""")
COUNT = "SELECT count(*) FROM deals"


def denied(connection, *statements):
    for sql in statements:
        error = refusal(connection, sql)
        assert error.sqlstate == "42501", f"{sql}: {error}"


def anew(dialect="postgres"):
    admin.execute("DROP VIEW IF EXISTS totals, mine; DROP DATASET IF EXISTS deals")
    admin.execute(f"CREATE DATASET deals FROM lake.deals WITH (dialect = '{dialect}', private = false)")
    if in_memory:
        admin.execute("REFRESH DATASET deals")


def grants():
    """users read an open dataset until it is revoked"""
    equal(ana.execute(COUNT, prepare=True).fetchall(), [(60,)])
    ana.execute(f"PREPARE counted AS {COUNT}")
    admin.execute("REVOKE ALL ON ALL TABLES IN SCHEMA public FROM ana; GRANT SELECT ON areas TO ana")
    denied(ana, COUNT, "EXECUTE counted", 'SELECT 1 FROM main."deals"')
    if in_memory:
        denied(ana, "COPY deals TO STDOUT", f"EXPLAIN {COUNT}")
    denied(ana, "GRANT SELECT ON deals TO ana", f"SET ROLE staff; {COUNT}", "CREATE VIEW mine AS FROM deals")
    equal(value(ana, "SELECT has_table_privilege('deals', 'SELECT')"), False)
    equal(value(bob, COUNT), 60)
    admin.execute("REVOKE SELECT ON DATASET deals FROM PUBLIC; GRANT SELECT ON deals TO staff")
    denied(bob, COUNT)
    equal(value(ana, COUNT), 60)
    equal(refusal(admin, "DROP ROLE staff").sqlstate, "2BP01")
    equal(refusal(admin, "GRANT INSERT ON deals TO bob").sqlstate, "0A000")


def memberships():
    """a policy or view that asks for a role or a privilege gets this server's answer, or none"""
    admin.execute("ALTER DATASET deals ENABLE ROW LEVEL SECURITY; REVOKE SELECT ON areas FROM PUBLIC")
    admin.execute("GRANT SELECT ON areas TO staff")
    for test in "pg_has_role('staff', 'member')", "pg_catalog.has_table_privilege('areas', 'SELECT')":
        admin.execute(f"CREATE POLICY own ON deals USING (region = 'eu' OR {test})")
        equal([value(ana, COUNT), value(bob, COUNT)], [60, 20])
        admin.execute("DROP POLICY own ON deals")
    admin.execute("GRANT SELECT ON areas TO PUBLIC; REVOKE SELECT ON areas FROM staff")
    admin.execute("CREATE POLICY own ON deals USING (pg_has_role(seller, 'member'))")
    admin.execute("CREATE VIEW mine AS SELECT id FROM deals WHERE pg_has_role('staff', 'member')")
    admin.execute("GRANT SELECT ON mine TO bob")
    for sql, wanted in (COUNT, 30), ("SELECT count(*) FROM mine", 0):
        with contextlib.suppress(*[] if in_memory else [psycopg.OperationalError]):
            equal(value(bob, sql), wanted)
        admin.execute("ALTER DATASET deals DISABLE ROW LEVEL SECURITY")


def columns():
    """a column that is not granted can be neither shown nor used"""
    admin.execute("REVOKE SELECT ON deals FROM ana; GRANT SELECT (id, region) ON deals TO ana")
    admin.execute("REVOKE SELECT (note) ON deals FROM bob")
    for user in ana, bob:
        equal(rows(user, "SELECT count(*), max(id) FROM deals WHERE region = %s", "eu"), [(20, 57)])
        denied(user, "SELECT * FROM deals", "SELECT d FROM deals d", "SELECT id FROM deals ORDER BY note")
        denied(user, "SELECT (SELECT (SELECT max(note) FROM deals WHERE region = a.area)) FROM areas a")
    equal(value(bob, "SELECT min(seller) FROM deals"), "ana")
    equal(refusal(admin, "GRANT SELECT (nope) ON deals TO bob").sqlstate, "42703")
    listed = "SELECT columns FROM leibrix.grants WHERE dataset = 'deals' AND role = 'ana'"
    equal(value(admin, listed), ["id", "region"])


def views():
    """behind a view count its owner's grants and its reader's policies"""
    admin.execute("CREATE VIEW totals AS SELECT count(note) FROM deals; GRANT SELECT ON totals TO ana")
    bob.execute("CREATE VIEW mine AS SELECT note FROM deals")
    admin.execute("REVOKE SELECT ON deals FROM ana; REVOKE SELECT (note) ON deals FROM bob")
    equal(value(ana, "SELECT * FROM totals"), 60)
    denied(bob, "SELECT * FROM mine")
    admin.execute("CREATE POLICY own ON deals USING (seller = current_user)")
    equal([value(user, "SELECT * FROM totals") for user in (ana, admin)], [30, 60])


def counts():
    return [value(user, COUNT) for user in (ana, admin, bob, ana)][:3]


def policies():
    """each user gets the rows of their policies, whoever asked before"""
    bob.execute(f"PREPARE early AS {COUNT}; EXECUTE early")
    for sql, wanted in [
        ("CREATE POLICY eu ON deals FOR SELECT TO staff USING (region = 'eu')", [20, 60, 0]),
        ("CREATE POLICY own ON deals USING (deals.seller = current_user)", [40, 60, 30]),
        ("CREATE POLICY low ON deals AS RESTRICTIVE USING (id / 6 = 0)", [4, 60, 3]),
        ("ALTER POLICY low ON deals TO bob USING (id < 12)", [40, 60, 6]),
        ("ALTER TABLE deals DISABLE ROW LEVEL SECURITY", [60, 60, 60]),
        ("ALTER DATASET deals ENABLE ROW LEVEL SECURITY; DROP POLICY own ON deals", [20, 60, 0]),
        ("REVOKE staff FROM ana", [0, 60, 0]),
        ("GRANT staff TO ana", [20, 60, 0]),
    ]:
        admin.execute(sql)
        equal((sql, counts()), (sql, wanted))
    equal(value(bob, "EXECUTE early"), 0)
    nested = "SELECT (SELECT (SELECT count(*) FROM deals WHERE region = area)) FROM areas ORDER BY 1"
    equal(rows(ana, nested), [(0,), (0,), (20,)])
    equal(rows(ana, "WITH d AS (FROM deals) SELECT count(*), max(b.id) FROM d a JOIN d b USING (id)"), [(20, 57)])
    for condition, state in ("nope = 1", "42703"), ("id = $1", "0A000"):
        equal(refusal(admin, f"CREATE POLICY bad ON deals USING ({condition})").sqlstate, state)
    denied(ana, "DROP POLICY eu ON deals")


def claims():
    """a policy reads settings and other datasets"""
    anew("duckdb")
    admin.execute("""CREATE POLICY claim ON deals TO bob
        USING (region = current_setting('app.claims', true)::json ->> 'region');
        CREATE POLICY listed ON deals TO ana USING (region IN (SELECT area FROM areas WHERE who = current_user))""")
    equal(counts(), [40, 60, 0])
    for region, wanted in ("us", 20), ("us'' OR ''1", 0):
        bob.execute(f"""SET app.claims = '{{"region": "{region}"}}'""")
        equal(value(bob, COUNT), wanted)
    equal(value(ana, f"WITH areas AS (SELECT 'ana' AS who, 'asia' AS area) {COUNT}"), 40)


def errors():
    """a condition that would fail on hidden rows does not see them"""
    admin.execute("CREATE POLICY eu ON deals USING (id % 3 = 0)")
    for condition in "note::int = 7", "note::numeric = 7", "token::uuid IS NOT NULL", "1 / (id - 1) < 9":
        equal(value(ana, f"{COUNT} WHERE {condition}"), 20)
        equal(value(ana, f"{COUNT} JOIN areas ON area = region WHERE {condition}"), 20)
    denied(ana, "SELECT stats(note) FROM deals")
    file = f'"{folder}/lake/deals.parquet"'
    refusal(ana, f"WITH d AS (FROM deals), {file} AS (SELECT f.* FROM d, {file} f) SELECT * FROM {file}")


def nanoseconds():
    """timestamps of nanoseconds meet those with a time zone"""
    for dialect in "duckdb", "postgres":
        anew(dialect)
        sql = f"""{COUNT} WHERE seen < now() AND now() - seen > interval '1 day'
            AND seen BETWEEN to_timestamp('2024-02-01', 'YYYY-MM-DD') AND now()"""
        admin.execute(f"CREATE VIEW totals AS {sql}")
        equal([value(admin, sql), value(admin, "FROM totals")], [29, 29])


def blocks():
    """in a transaction block, a change takes effect with the commit"""
    admin.execute("BEGIN; REVOKE SELECT ON deals FROM ana; ROLLBACK")
    admin.execute("BEGIN; REVOKE SELECT ON deals FROM bob; SAVEPOINT s; REVOKE ALL ON deals FROM ana; ROLLBACK TO s")
    equal(counts(), [60, 60, 60])
    admin.execute("COMMIT")
    equal(value(ana, COUNT), 60)
    denied(bob, COUNT)


def other_readers():
    """policies hold in copies, functions, cursors and over HTTP, and follow a table that they read"""
    admin.execute("CREATE TABLE allowed (area text); GRANT SELECT ON allowed TO PUBLIC")
    admin.execute("CREATE SOURCE clicks (id int); GRANT SELECT ON clicks TO ana")
    admin.execute("CREATE POLICY listed ON deals USING (EXISTS (SELECT FROM allowed WHERE area = region))")
    equal(counts(), [0, 60, 0])
    admin.execute("INSERT INTO allowed VALUES ('eu')")
    ana.execute(f"CREATE TABLE kept AS {COUNT}; CREATE FUNCTION f() RETURNS bigint LANGUAGE sql AS '{COUNT}'")
    ana.execute(f"DECLARE c CURSOR WITH HOLD FOR {COUNT}")
    equal([value(ana, sql) for sql in (COUNT, "TABLE kept", "SELECT f()", "FETCH c")], [20] * 4)
    denied(ana, "FROM query_table('deals')", "CREATE STREAM s AS SELECT note FROM clicks c JOIN deals d ON c.id = d.id")
    login = {"Authorization": "Basic " + base64.b64encode(b"ana:p").decode(), "Content-Type": "application/json"}
    sql = b"""{"sql": "SELECT 'n=' || count(*) FROM deals"}"""
    request = urllib.request.Request(f"http://127.0.0.1:{admin.http_port}/query", sql, login)
    assert b"n=20" in urllib.request.urlopen(request).read()
    equal(refusal(admin, "CREATE POLICY loop ON deals USING (id IN (SELECT id FROM deals))").sqlstate, "42P17")
    equal(refusal(admin, "CREATE POLICY p ON deals FOR DELETE USING (true)").sqlstate, "0A000")
    admin.execute("REVOKE SELECT ON deals FROM bob; REFRESH DATASET deals")


def rollups():
    """partial aggregates and rollups give each user their rows, and fail on no others"""
    admin.execute("""CREATE DATASET many FROM lake.many WITH (dialect = 'postgres'); REFRESH DATASET many;
        GRANT SELECT ON many TO PUBLIC;
        CREATE ROLLUP notes ON many AS SELECT region, note, count(*) FROM many GROUP BY 1, 2;
        CREATE POLICY eu ON many TO ana USING (region = 'eu');
        CREATE POLICY listed ON many TO bob USING (region IN (SELECT min(area) FROM areas WHERE who = 'ana'))""")
    sql = "SELECT count(*) FROM many WHERE note <> ''"
    equal(dict(rows(ana, f"EXPLAIN ROUTE {sql}"))["route"], "rollup")
    equal([value(user, sql) for user in (admin, ana, bob)], [60000, 20000, 20000])
    for user in ana, bob:
        equal(value(user, f"{sql} AND note::int = 7"), 20000)
        equal(value(user, "SELECT sum(note::int) FROM many"), 140000)
    denied(ana, "CREATE ROLLUP own ON many AS SELECT note, count(*) FROM many GROUP BY 1")


def redefined():
    """grants, policies and the dialect stay with a dataset that is replaced or renamed"""
    admin.execute("CREATE SCHEMA crm; GRANT USAGE ON SCHEMA crm TO PUBLIC")
    admin.execute("""CREATE DATASET crm.deals FROM lake.deals WITH (dialect = 'postgres');
        CREATE POLICY eu ON crm.deals USING (region = 'eu'); GRANT SELECT ON crm.deals TO ana""")
    if in_memory:
        admin.execute("CREATE OR REPLACE DATASET crm.deals FROM lake.deals")
    equal(counts(), [60, 60, 60])
    admin.execute("ALTER DATASET crm.deals RENAME TO won")
    equal(value(ana, "SELECT count(*) / 3 FROM crm.won"), 6)
    denied(bob, "SELECT count(*) FROM crm.won")


def queued():
    """statements beyond a catalog's concurrency wait their turn"""
    with ThreadPoolExecutor(5) as pool:
        equal(list(pool.map(lambda n: value(admin.connect(), f"{COUNT} WHERE id < {n}"), range(5))), list(range(5)))


def restarted():
    """the dialect, grants and policies outlive the server"""
    equal(value(admin.connect("ana"), "SELECT count(*) / 3 FROM deals"), 6)
    denied(admin.connect("bob"), COUNT)


def audit():
    """administrators read their tenant's logins, DDL and denials, without secrets"""
    other = admin.tenant("acme")
    with contextlib.suppress(psycopg.OperationalError):
        admin.connect("acme", "wrong")
    events = rows(admin, 'SELECT event, "user", coalesce(error, statement, protocol) FROM leibrix.audit')
    for event in [
        ("login", "ana", "http"),
        ("ddl", "admin", "REVOKE SELECT (note) ON deals FROM bob"),
        ("denied", "bob", "permission denied for column note of dataset deals"),
    ]:
        assert event in events, event
    statements = rows(admin, "SELECT statement FROM leibrix.audit WHERE event = 'denied'")
    assert (COUNT,) in statements and (None,) not in statements
    assert not [event for event in events if "'p'" in event[2]]
    own = rows(other, 'SELECT event, "user" FROM leibrix.audit ORDER BY 1')
    equal(own, [("login", "acme"), ("login_failed", "acme")])
    denied(admin.connect("ana"), "SELECT * FROM leibrix.audit", 'SELECT * FROM "LEIBRIX".audit')


for in_memory, place, options in (True, "memory", []), (False, "fallback", ["--dataset-memory", "1B"]):
    with Server(program, f"{folder}/{place}", *options) as admin:
        admin.execute(f"""CREATE CATALOG lake WITH (type = 'parquet', uri = '{folder}/lake', fallback_concurrency = 1);
            CREATE DATASET areas FROM lake.areas WITH (dialect = 'postgres', private = false);
            CREATE ROLE staff; CREATE USER ana PASSWORD 'p' IN ROLE staff; CREATE USER bob PASSWORD 'p'""")
        if in_memory:
            admin.execute("REFRESH DATASET areas")
        common = [grants, memberships, columns, views, policies, claims, errors, nanoseconds, redefined]
        for story in common + ([blocks, rollups, other_readers] if in_memory else [queued]):
            anew()
            with admin.connect("ana") as ana, admin.connect("bob") as bob:
                check(f"{place}: {story.__doc__}", story)
with Server(program, f"{folder}/memory") as admin:
    checked(restarted)
    checked(audit)
done()
