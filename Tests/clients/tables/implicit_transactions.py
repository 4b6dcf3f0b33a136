"""The transaction of one message or pipeline, and where set_config() runs. The answers are PostgreSQL 15's."""
import sys
from concurrent.futures import ThreadPoolExecutor

from check import check, checked, done, equal
from own_server import Server, lakes, parquet_lake, psycopg, refusal

SETUP = """
CREATE USER app PASSWORD 'p';
CREATE TABLE bills AS SELECT i AS id, 1 + i % 3 AS firm FROM generate_series(1, 30) i;
CREATE TABLE members (person text, firm int PRIMARY KEY); INSERT INTO members VALUES ('ida', 1);
CREATE TABLE seats (firm int REFERENCES members DEFERRABLE); CREATE SEQUENCE tickets;
GRANT SELECT ON bills, members TO app; ALTER TABLE bills ENABLE ROW LEVEL SECURITY;
CREATE POLICY own ON bills USING (firm = nullif(current_setting('app.firm', true), '')::int);
CREATE SCHEMA old; CREATE TABLE old.bills AS SELECT 9 AS firm;
CREATE FUNCTION purge() RETURNS void LANGUAGE plpgsql AS 'BEGIN DELETE FROM bills; END';
CREATE FUNCTION enter(wanted int) RETURNS void LANGUAGE plpgsql AS $$ BEGIN
    PERFORM set_config('app.firm', wanted::text, true) FROM members WHERE firm = wanted; END $$;
CREATE FUNCTION entered(wanted int) RETURNS text LANGUAGE sql AS $$
    SELECT set_config('app.firm', wanted::text, true) FROM members WHERE firm = wanted $$"""
FIRMS = "SELECT string_agg(DISTINCT firm::text, ',') FROM bills"
READ_ONLY, REPEATABLE = "SET TRANSACTION READ ONLY", "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ"
SEAT = ["INSERT INTO seats VALUES (7)", "DELETE FROM seats", "SELECT 1"]

# The last statement's value, or the SQLSTATE. They share a connection, so each shows that the one before has ended.
SCRIPTS = [
    (["SET LOCAL ROLE app", "SET LOCAL app.firm = 2", FIRMS], "2"),
    (["SET LOCAL ROLE app", FIRMS], None),
    (["SET LOCAL search_path = old", FIRMS], "9"),
    (["SET LOCAL TIME ZONE 'Asia/Tokyo'", "SELECT to_timestamp(0)::text"], "1970-01-01 09:00:00+09"),
    (["SET LOCAL statement_timeout = 50", "SELECT pg_sleep(30)"], "57014"),
    (["SET LOCAL ROLE app", "COMMIT", "SELECT current_user::text"], "admin"),
    *[([READ_ONLY, write], "25006") for write in [
        "DELETE FROM bills", "DELETE FROM members WHERE firm = 1", "INSERT INTO members VALUES ('bo', 2)",
        "TRUNCATE bills", "SELECT purge()", "DO 'BEGIN DELETE FROM bills; END'", "SELECT nextval('tickets')",
        "CREATE TABLE more (a int)", "CREATE ROLE more"]],
    *[([*before, "DELETE FROM bills"], "25006") for before in [
        ["SET transaction_read_only = on"], ["SELECT set_config('transaction_read_only', 'on', true)"],
        [FIRMS, READ_ONLY], [READ_ONLY, "BEGIN"], [READ_ONLY, "RESET ALL"], [READ_ONLY, "SELECT enter(1)"]]],
    ([READ_ONLY, FIRMS, "SET TRANSACTION READ WRITE"], "25001"),
    ([READ_ONLY, FIRMS, "SET transaction_read_only = off"], "25001"),
    ([READ_ONLY, FIRMS, "BEGIN READ WRITE"], "25001"),
    ([FIRMS, REPEATABLE], "25001"),
    ([REPEATABLE, FIRMS, "SELECT enter(1)", "SHOW transaction_isolation"], "repeatable read"),
    (["SHOW transaction_isolation"], "read committed"),
    (["BEGIN", "SAVEPOINT s", READ_ONLY, "ROLLBACK TO s", "DELETE FROM seats", "COMMIT", "SELECT 1"], 1),
    (["SET CONSTRAINTS ALL DEFERRED", *SEAT], 1),
    (["SET CONSTRAINTS ALL DEFERRED", "SELECT 1"], 1),
    (SEAT, "23503"),
    (["SELECT count(*) FROM bills"], 30),
]

# The firm that is seen afterwards, where it was 3 before.
ONE, TWO = "set_config('app.firm', '1', true)", "set_config('app.firm', '2', true)"
GET = "current_setting('app.firm')"
CALLS = [
    (f"SELECT {TWO} FROM members WHERE firm = 2", "3"),
    (f"SELECT {TWO} FROM members WHERE firm = 1", "2"),
    (f"SELECT pg_catalog.{TWO} WHERE false", "3"),
    (f"SELECT {TWO} WHERE EXISTS (SELECT FROM members WHERE firm = 2)", "3"),
    (f"SELECT {TWO} FROM members HAVING count(*) > 5", "3"),
    (f"SELECT 1 WHERE (SELECT firm FROM members WHERE person = 'bo') = 2 AND {TWO} = '2'", "3"),
    (f"SELECT 1 WHERE (SELECT firm FROM members WHERE person = 'ida') = 1 AND {TWO} = '2'", "2"),
    (f"SELECT {TWO} LIMIT 0", "3"),
    (f"SELECT CASE WHEN EXISTS (SELECT FROM members) THEN {ONE} ELSE {TWO} END", "1"),
    (f"SELECT coalesce({ONE}, {TWO})", "1"),
    (f"SELECT {ONE}, {TWO}, {ONE}", "1"),
    (f"WITH unused AS (SELECT {TWO}) SELECT 1", "3"),
    (f"SELECT * FROM (SELECT {TWO}) s WHERE false", "3"),
    (f"WITH s AS (SELECT {TWO}), t AS (SELECT * FROM s) SELECT * FROM t WHERE false", "3"),
    (f"SELECT count(*) FROM (SELECT {TWO} FROM members) s", "2"),
    (f"SELECT (SELECT {TWO} FROM members WHERE firm = 2)", "3"),
    (f"SELECT 1 FROM members WHERE person = 'bo' AND {TWO} = '2'", "3"),
    (f"SELECT CASE WHEN EXISTS (SELECT FROM members WHERE firm = 2) THEN (SELECT {TWO}) END", "3"),
    (f"SELECT (SELECT {TWO}) FROM members WHERE person = 'ia' || 'x'", "3"),
    (f"SELECT EXISTS (SELECT FROM members WHERE firm = 2) AND {TWO} = '2'", "3"),
    (f"SELECT EXISTS (SELECT FROM members WHERE firm = 1) AND {TWO} = '2'", "2"),
    (f"SELECT EXISTS (SELECT FROM members WHERE firm = 1) OR {TWO} = '2'", "3"),
    (f"SELECT count({TWO}) FROM generate_series(1, 10000)", "2"),
    ("SELECT count(set_config('app.firm', (1 + i / 2500 % 2)::text, true)) FROM generate_series(1, 5000) i", "1"),
    (f"EXPLAIN SELECT {TWO}", "3"),
    ("SELECT enter(1)", "1"), ("SELECT enter(2)", "3"), ("SELECT entered(1)", "1"), ("SELECT entered(2)", "3"),
]


def message(link, statements):
    cursor = link.execute("; ".join(statements))
    while cursor.nextset():
        pass
    return cursor


def pipeline(link, statements):
    with link.pipeline():
        cursors = [link.execute(sql) for sql in statements]
    return cursors[-1]


def outcome(send, link, statements):
    try:
        return send(link, statements).fetchone()[0]
    except psycopg.Error as error:
        link.rollback()
        return error.sqlstate


def across(change, before, after):
    """The last value of a message, in the middle of which another session commits a change."""
    admin.execute("SELECT pg_advisory_lock(1)")
    with ThreadPoolExecutor() as pool, server.connect() as link:
        answer = pool.submit(outcome, message, link, [*before, "SELECT pg_advisory_xact_lock(1)", after])
        try:
            while not answer.done() and not admin.execute("SELECT 1 FROM pg_locks WHERE NOT granted").fetchone():
                pass
            admin.execute(change)
        finally:
            admin.execute("SELECT pg_advisory_unlock(1)")
        return answer.result()


with Server(*sys.argv[1:3]) as server:
    server.execute(SETUP)
    admin, app = server.connect(), server.connect("app")
    for send in message, pipeline:
        for script, want in SCRIPTS:
            check(f"{send.__name__}: {'; '.join(script)}", lambda: equal(outcome(send, admin, script), want))
    app.execute("SET app.firm = 3")
    for call, want in CALLS:
        check(call, lambda: equal([outcome(message, app, [call, FIRMS]) for _ in range(2)], [want] * 2))

    @checked
    def warnings():
        """only a statement that comes alone is warned of, and nothing of it stays"""
        link, states = server.connect(), []
        link.add_notice_handler(lambda notice: states.append(notice.sqlstate))
        link.execute(f"SET LOCAL app.firm = 1; {REPEATABLE}; LOCK TABLE seats")
        equal(states, [])
        for sql in "SET LOCAL ROLE app", READ_ONLY, "DELETE FROM seats":
            link.execute(sql)
        equal(states, ["25P01"] * 2)

    @checked
    def inner_commit():
        """a procedure cannot end the role of the message"""
        equal(refusal(admin, f"SET LOCAL ROLE app; DO 'BEGIN COMMIT; END'; {FIRMS}").sqlstate, "2D000")

    @checked
    def subquery_in_branch():
        """what would run despite its condition is refused"""
        equal(refusal(app, f"SELECT CASE WHEN false THEN (SELECT {TWO} FROM members) END").sqlstate, "0A000")

    @checked
    def parameters():
        """set_config with parameters, and in a change"""
        for firm, want in (2, "3"), (1, "1"):
            with app.transaction():
                app.execute("SELECT set_config('app.firm', %s, %s) FROM members WHERE firm = %s",
                            [str(firm), True, firm])
                equal(app.execute(FIRMS).fetchone(), (want,))
            change = f"UPDATE members SET person = person WHERE firm = {firm} RETURNING {ONE}"
            equal(outcome(message, admin, ["SET LOCAL app.firm = 3", change, f"SELECT {GET}"]), want)

    @checked
    def same_statement():
        """the rest of a statement sees what set_config has set"""
        for sql, want in [
            (f"SELECT {GET}, {TWO}, {GET}", ("3", "2", "2")),
            (f"SELECT {TWO}, {GET} FROM members", ("2", "2")),
            (f"SELECT set_config('app.firm', lower('2'), true), {GET}", ("2", "2")),
            (f"SELECT {GET} FROM (SELECT {TWO}) s", ("2",)),
            (f"SELECT {TWO}, ({FIRMS})", ("2", "2")),
            (f"WITH s AS (SELECT {TWO}) SELECT ({FIRMS}) FROM s", ("2",)),
            (f"SELECT max(firm) FROM {TWO}, bills", (2,)),
            (f"{FIRMS} WHERE (SELECT {TWO}) IS NOT NULL AND id > 0", ("2",)),
            (f"WITH s AS (SELECT {TWO}) {FIRMS} WHERE EXISTS (SELECT 1 FROM s)", ("2",)),
            (f"WITH s AS (SELECT {TWO}), own AS (SELECT firm FROM s, bills) SELECT firm FROM own GROUP BY 1", (2,)),
        ]:
            equal((sql, app.execute(sql).fetchone()), (sql, want))

    @checked
    def isolation():
        """the isolation level holds for the message"""
        count, insert = "SELECT count(*) FROM seats", "INSERT INTO seats VALUES (1)"
        equal(across(insert, [REPEATABLE, count], count), 0)
        equal(across(insert, [count], count), 2)
        equal(across(f"SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; {count}; {insert}",
                     ["SET TRANSACTION ISOLATION LEVEL SERIALIZABLE", count], insert), "40001")

    @checked
    def beyond_postgres():
        """a late BEGIN gets its level, and a message may define datasets, of which it can keep one snapshot"""
        count = "SELECT count(*) FROM seats"
        equal(across("DELETE FROM seats", [FIRMS, "BEGIN ISOLATION LEVEL REPEATABLE READ", count], count), 3)
        lake, count = f"{server.folder}/lake", "SELECT count(*) FROM t"
        equal(outcome(message, admin, ["SET LOCAL app.firm = 1", parquet_lake(lake), count]), 200_000)
        lakes.duckdb.sql(f"COPY (SELECT 1::bigint AS i, hash(1) AS h) TO '{lake}/t.parquet'")
        equal(across("REFRESH DATASET t", [REPEATABLE, count], count), 200_000)
        equal(admin.execute(count).fetchone(), (1,))
        admin.execute("GRANT SELECT ON t TO app")
        for row, want in (2, "3"), (1, "2"):
            equal(outcome(message, app, [f"SELECT {TWO} FROM t WHERE i = {row}", FIRMS]), want)
        admin.execute("CREATE SOURCE clicks (n int)")
        for write in "INSERT INTO clicks VALUES (1)", "INSERT INTO clicks SELECT 1", "DROP DATASET t":
            equal(outcome(message, admin, [READ_ONLY, write]), "25006")

    @checked
    def undone_definitions():
        """a failed message takes back its new views of tables, its roles and its grants on streams"""
        admin.execute("CREATE SOURCE taps (n int)")
        admin.execute("CREATE MATERIALIZED VIEW earlier AS SELECT 1 AS n FROM members")
        for statements in [
            ["CREATE MATERIALIZED VIEW gone AS TABLE members", "CREATE MATERIALIZED VIEW gone_too AS TABLE gone"],
            ["CREATE MATERIALIZED VIEW tapped AS SELECT count(*) AS n FROM taps"],
            ["DROP MATERIALIZED VIEW earlier", "CREATE MATERIALIZED VIEW earlier AS SELECT 2 AS n FROM members"],
            ["CREATE ROLE granted", "CREATE ROLE unused", "GRANT SELECT ON t TO unused",
             "GRANT ALL ON taps TO granted"],
        ]:
            equal(outcome(message, admin, [*statements, "SELECT 1 / 0"]), "22012")
        views = "SELECT string_agg(matviewname::text, ' ' ORDER BY matviewname) FROM pg_matviews"
        roles = "SELECT string_agg(rolname::text, ' ') FROM pg_roles WHERE rolname IN ('granted', 'unused')"
        equal([outcome(message, admin, [sql]) for sql in (views, roles)], ["earlier tapped", None])
        equal(outcome(message, admin, ["CREATE ROLE unused", roles + " AND rolname = 'unused'"]), "unused")

done()
