"""Random statements over related tables, with changing dimensions and row policies: acceleration on against off.

join_sequences.py LEIBRIX FOLDER [QUERIES] [SEED]
"""

import sys
from functools import partial

import related
import tiles
import visits
from check import check, check_routes, done, equal, has_defaults
from own_server import Server
from related import dice

program, folder = sys.argv[1:3]
count = int(sys.argv[3]) if len(sys.argv) > 3 else 40
seed = int(sys.argv[4]) if len(sys.argv) > 4 else 1
dice.seed(seed)
lake = f"{folder}/lake"


def run(server):
    related.compare(server.connect(), server.connect("viewer"), lake, count)
    tiles.assert_no_hidden_failure(server)


def has_join(session, sql):
    visits.judge(session, sql)
    plan = "".join(str(row[-1]) for row in session.execute("EXPLAIN " + sql).fetchall())
    return "Join" in plan or "Nested Loop" in plan


def look_up_to_one_joins(server):
    session = server.connect()
    for relation, condition, keys, _, _, needed in related.JOINS:
        for suffix in ("", "_t") if not needed else ():
            relation_of = relation.format(**{name: name + suffix for name in related.DIMENSIONS})
            sql = f"SELECT {keys[0]}, median(s.amount) FROM sales s LEFT JOIN {relation_of} ON {condition} GROUP BY 1"
            # Tags repeat their products, and BETWEEN makes two periods share an instant.
            equal((sql, has_join(session, sql)), (sql, "tags" in relation or "BETWEEN" in condition))
    for condition in related.FILTERS[-7:]:
        sql = (
            "SELECT median(amount) FROM sales s"
            f" WHERE {condition.format(n=1, **{name: name for name in related.DIMENSIONS})}"
        )
        # Where the result of IN is more than a filter, it can be NULL.
        equal((sql, has_join(session, sql)), (sql, "NOT IN" in condition or " OR s.store IN" in condition))


def follow_a_table(server):
    session = server.connect()
    session.execute("CREATE TABLE labels (id int, label text); INSERT INTO labels VALUES (1, 'a'), (2, 'b')")
    sql = "SELECT label, count(*), count(DISTINCT note) FROM sales JOIN labels ON labels.id = qty GROUP BY 1 ORDER BY 1"

    def labels():
        visits.judge(session, sql)
        return [(row[0], row[1] // 9000) for row in session.execute(sql).fetchall()]

    equal(labels(), [("a", 1), ("b", 1)])
    session.execute("BEGIN; UPDATE labels SET label = 'c' WHERE id = 1")
    equal(labels(), [("b", 1), ("c", 1)])
    session.execute("ROLLBACK; INSERT INTO labels VALUES (2, 'b')")
    equal(labels(), [("a", 1), ("b", 2)])
    # The plan has dropped a join that nothing reads, and the new row is within the table's known bounds.
    session.execute("DELETE FROM labels WHERE id = 2")
    unread = "SELECT count(*), count(DISTINCT note) FROM sales LEFT JOIN labels ON labels.id = qty"
    assert not has_join(session, unread)
    session.execute("INSERT INTO labels VALUES (1, 'a')")
    assert visits.value(session, unread) > related.DAYS * related.DAY_ROWS


def indexes_changes(session, dimension, key="id"):
    # A plan that is reused names the fast paths of its first run.
    sql = f"""SELECT label, count(*), median(qty) AS m{dice.randrange(10**9)}
        FROM entries e LEFT JOIN {dimension} a ON a.{key} = e.{key} GROUP BY 1"""
    return "index of a dimension's changes" in visits.judge(session, sql).get("fast paths", "")


ACCOUNTS = "SELECT i AS id, 'note ' || i AS note, (i % 5)::INT AS label FROM range({}, {}) r(i)"


def index_changes_of_table(server):
    session, earlier = server.connect(), server.connect()
    # The larger relation is taken for the fact.
    entries = "SELECT i % 30000 * 9 AS id, 'note ' || id AS note, i % 7 AS qty FROM range(270000) r(i)"
    visits.write(f"{lake}/entries/all.parquet", entries)
    visits.create(session, "entries", "entries", "dialect = 'postgres'")
    session.execute(f"CREATE TABLE accounts AS {ACCOUNTS.format(0, 250000)}")

    def after(change):
        session.execute(change)
        return [indexes_changes(session, "accounts", key) for key in ("id", "note")]

    earlier.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM accounts")
    equal(after("DELETE FROM accounts WHERE id < 90"), [False, False])
    visits.wait_until(lambda: all(after("UPDATE accounts SET label = label + 7 WHERE id % 999 = 0")), "frozen groups")
    equal(after("BEGIN; DELETE FROM accounts WHERE id BETWEEN 300 AND 900"), [True, True])
    equal(after(f"ROLLBACK; INSERT INTO accounts {ACCOUNTS.format(0, 30)}"), [True, True])
    # It sees rows that the index was built without.
    assert indexes_changes(earlier, "accounts")
    earlier.execute("COMMIT")
    equal(after(f"INSERT INTO accounts {ACCOUNTS.format(3000, 3030)}"), [False, False])


def index_changes_of_dataset(server):
    session = server.connect()

    def write(day, first, end):
        rows = f"SELECT *, DATE '2025-01-0{day}' AS opened FROM ({ACCOUNTS.format(first, end)})"
        visits.write(f"{lake}/ledgers/{day}.parquet", rows)

    write(2, 0, 3000)
    write(3, 9000, 220000)
    visits.create(session, "ledgers", "ledgers", "time_column = 'opened', granularity = 'day', dialect = 'postgres'")
    assert not indexes_changes(session, "ledgers")
    # An epoch comes before the others, one loses keys, and one repeats those of another.
    for day, first, end, is_unique in (1, 3000, 6000, True), (2, 600, 900, True), (4, 8000, 9100, False):
        write(day, first, end)
        session.execute("REFRESH DATASET ledgers")
        equal(indexes_changes(session, "ledgers"), is_unique)


def scanned_rows(session, sql):
    visits.judge(session, sql)
    return session.execute("SELECT min(scanned_rows) FROM leibrix.queries WHERE query = %s", [sql]).fetchone()[0]


def skip_epochs(server):
    session = server.connect()
    session.execute(
        "CREATE TABLE days AS SELECT DATE '2025-10-25' + i AS d, i AS number FROM generate_series(0, 2) r(i)"
    )
    # The three days are read too.
    sql = "SELECT sum(qty) FROM sales JOIN days USING (d) WHERE number = 1"
    equal(scanned_rows(session, sql), related.DAY_ROWS + 3)


def filter_large_dimension_by_time(server):
    # It has too many rows to be read whole for its keys. One of the second day's heads was booked on the third.
    visits.write(
        f"{lake}/heads/0.parquet",
        """SELECT (d * 1000000 // 3 + i)::INT AS id, (i % 5)::INT AS clerk,
            CASE WHEN i <> 9 THEN TIMESTAMP '2025-10-25' + to_days(if((d, i) = (1, 5), 2, d)::INT) + to_seconds(i)
                END AS booked
        FROM range(3) a(d), range(10000) b(i) WHERE i <> 9 OR d = 0""",
    )
    session = server.connect()
    visits.create(session, "heads", "heads", "time_column = 'booked', granularity = 'day', dialect = 'postgres'")
    sql = "SELECT clerk, count(*), sum(qty) FROM sales JOIN heads h ON h.id = head WHERE {} GROUP BY 1"
    for condition in "booked < '2025-10-26'", "booked BETWEEN '2025-10-26' AND '2025-10-26 01:00' AND clerk <> 2":
        equal(scanned_rows(session, sql.format(condition)), related.DAY_ROWS)
    for condition in "'2025-10-27' <= booked", "booked < '2025-10-26' OR clerk = 1", "booked IS NULL", "h.id = 7":
        visits.judge(session, sql.format(condition))


def evaluate_selected_rows_only(server):
    session = server.connect()
    for key in "code::int", "6 / qty", "code::int + store":
        for _ in range(2):
            visits.judge(
                session,
                f"SELECT {key}, median(amount + {dice.random():.2f}) FROM sales"
                " WHERE code <> 'n/a' AND qty > 0 GROUP BY 1",
            )
    visits.judge(
        session,
        "SELECT 60 / p.kind, median(amount) FROM sales JOIN products p ON p.id = product"
        " WHERE product % 7 > 0 GROUP BY 1",
    )
    tiles.assert_no_hidden_failure(server)


def compute_by_dimension_values(server):
    session = server.connect()
    conditions = [
        "p.kind * 2 > 1 AND p.kind * 2 < 7",
        "CASE WHEN p.kind > 0 THEN 60 / p.kind END > 14",
        "coalesce(p.kind + 1, 0) < 2 OR p.kind IS NULL",
        "upper(m.land) > 'LAND 1' AND upper(m.land) < 'LAND 4'",
        "p.kind * 2 > p.maker",
        "age(TIMESTAMPTZ '2025-03-31', DATE '2025-03-01' - p.kind * 9) BETWEEN '1 month' AND '2 months'",
    ]
    sums = ", ".join(f"sum(p.cost * qty) FILTER (WHERE {condition})" for condition in conditions)
    for zone, suffix in ("UTC", ""), ("Europe/Berlin", ""), ("UTC", "_t"):
        session.execute(f"SET TimeZone = '{zone}'")
        joins = f"LEFT JOIN products{suffix} p ON p.id = product LEFT JOIN makers{suffix} m ON m.id = p.maker"
        assert not has_join(session, f"SELECT median(amount), {sums} FROM sales {joins}")
    # The two intervals compare as equal, but October has 31 days.
    month, days = (f"(t + INTERVAL '{span}')::text LIKE '%-25 %'" for span in ("1 month", "30 days"))
    nested = f"CASE WHEN {month} THEN CASE WHEN {days} THEN qty * 2 ELSE 99 END END"
    visits.judge(session, f"SELECT median(amount), sum({nested}) FROM sales")


def join_large_exists(server):
    session = server.connect()
    visits.write(f"{lake}/scans/all.parquet", "SELECT i // 3 AS sale, i % 1000 AS gate FROM range(300000) r(i)")
    visits.create(session, "scans", "scans", "dialect = 'postgres'")
    sql = "SELECT median(amount) FROM sales s WHERE EXISTS (SELECT 1 FROM scans WHERE sale = s.id AND gate = 7)"
    assert not has_join(session, sql)
    assert has_join(session, sql.replace("gate = 7", "gate > 7"))


def hide_rows_from_errors(server):
    viewer = server.connect("viewer")
    sql = "SELECT median(amount), count(*) FROM sales s JOIN products p ON p.id = s.product WHERE 10 / (p.kind - 2) > 0"
    assert viewer.execute(sql).fetchone()[1] > 0
    assert has_defaults or not has_join(viewer, sql)
    tiles.assert_no_hidden_failure(server)


def keep_outer_joins_and_empty_branches(server):
    session = server.connect()
    view = """(SELECT o.region, 1 AS line, CASE WHEN s.store IS NULL THEN 'idle' ELSE 'selling' END AS state
        FROM (VALUES (1, 'north'), (99, 'west')) o(id, region) LEFT JOIN sales s ON s.store = o.id) v"""
    regions = f"FROM (VALUES ('east'), ('north'), ('west')) r(region) LEFT JOIN {view} ON v.region = r.region"
    equal(
        [
            visits.value(session, f"SELECT count(*) {regions} WHERE {test}")
            for test in ("state = 'idle'", "line IS NULL")
        ],
        [1, 1],
    )
    both = (
        "(SELECT u.*, 'EUR'::text AS unit FROM (SELECT qty, ratio FROM sales UNION ALL SELECT qty, ratio"
        " FROM sales) u) v"
    )
    equal(
        session.execute(f"SELECT count(*), count(DISTINCT unit), max(unit) FROM {both} WHERE qty * 2 = 3").fetchall(),
        [(0, 0, None)],
    )
    found = session.execute(
        f"SELECT ratio::text FROM {both} WHERE ratio = 0 GROUP BY 1 HAVING count(*) > 0 ORDER BY 1"
    ).fetchall()
    equal(found, [("-0",), ("0",)])


def share_no_policy(server):
    admin = server.connect()
    visits.write(f"{lake}/facts/all.parquet", "SELECT i % 10 AS k, i % 3 AS j, i % 97 AS x FROM range(60000) r(i)")
    visits.write(f"{lake}/kinds/all.parquet", "SELECT i AS id, i % 2 AS kind FROM range(1, 8) r(i)")
    for name in "facts", "kinds":
        visits.create(admin, name, name, "dialect = 'postgres'")
    for user, policy in ("first", "j < 3 AND k IN (SELECT id FROM kinds WHERE kind = 1)"), ("second", "j < 2"):
        admin.execute(f"CREATE USER {user}_user PASSWORD 'p'; GRANT SELECT ON facts, kinds TO {user}_user")
        admin.execute(f"CREATE POLICY of_{user} ON facts TO {user}_user USING ({policy})")
    query = "SELECT count(*), median(x) FROM facts LEFT JOIN kinds ON id = k WHERE x > {}"
    first, second = server.connect("first_user"), server.connect("second_user")
    for bound in range(4):
        first.execute(query.format(bound))
    equal(second.execute(query.format(6)).fetchone()[0], sum(i % 3 < 2 and i % 97 > 6 for i in range(60000)))


def follow_definitions(server):
    admin = server.connect()
    admin.execute("CREATE TABLE pairs (a int, b int, label text)")
    admin.execute("INSERT INTO pairs VALUES (1, 2, 'p'), (7, 1, 'q'), (2, 0, 'r')")

    def labels(condition):
        query = f"SELECT label, median(x) FROM facts JOIN pairs ON {condition} GROUP BY 1 ORDER BY 1"
        return [[row[0] for row in admin.execute(query)] for _ in range(3)][-1]

    constant = "a = CASE WHEN 'a' = 'a' THEN 1 ELSE k END"
    equal(labels(constant), ["p"])
    admin.execute("UPDATE pairs SET label = 'o' WHERE a = 1")
    equal([labels(constant), labels("a = k AND b = j")], [["o"], ["o", "q", "r"]])
    for old, new in ("a", "c"), ("b", "a"), ("c", "b"):
        admin.execute(f"ALTER TABLE pairs RENAME {old} TO {new}")
    equal(labels("a = k AND b = j"), ["o", "r"])


def build_on_smaller_sides(server):
    session = server.connect()
    session.execute(
        "CREATE TABLE trips AS SELECT i AS first, nullif(i * 700, 2100) AS last FROM generate_series(0, 39) r(i)"
    )
    joins = "FROM trips p LEFT JOIN sales a ON a.id = p.first LEFT JOIN sales b ON b.id = p.last"
    # DuckDB turns a join by itself where the left rows are the narrower ones.
    wide = "SELECT p.first, a.note, a.customer, a.code, a.device, a.amount, a.t, b.qty"
    for sql in f"{wide} {joins}", f"{wide} {joins} AND b.qty > a.qty", f"{wide} {joins} WHERE b.qty IS NULL":
        told = visits.judge(session, sql)
        assert "key sets" in told.get("fast paths", ""), f"{sql}: {told}"


def keep_guards(server):
    admin = server.connect()
    guarded = "SELECT x, j FROM facts LEFT JOIN kinds ON id = k WHERE j * x > 0"
    equal(admin.execute(f"SELECT x FROM ({guarded}) g WHERE 6 / j > 1 ORDER BY x LIMIT 1").fetchall(), [(1,)])
    twice = """WITH w AS (SELECT 6 / j AS share FROM facts WHERE j * x > 0)
        (SELECT share FROM w WHERE share > 3 LIMIT 1) UNION ALL (SELECT least(share, 3) FROM w LIMIT 1)"""
    equal(sorted(admin.execute(twice).fetchall()), [(3,), (6,)])


print(f"seed {seed}")
with Server(program, f"{folder}/server") as running:
    related.create(running.connect(), lake)
    running.execute("CREATE USER viewer PASSWORD 'p'")
    related.restrict_viewer(running.connect())
    check_routes(
        "outer joins and empty branches invent no values", partial(keep_outer_joins_and_empty_branches, running)
    )
    check_routes("every to-one join is a lookup", partial(look_up_to_one_joins, running))
    check_routes("a lookup reads its table at the statement's snapshot", partial(follow_a_table, running))
    check_routes("a filter on a dimension skips epochs", partial(skip_epochs, running))
    check_routes("so does a range of a large dimension's time", partial(filter_large_dimension_by_time, running))
    check("an expression sees selected rows only", partial(evaluate_selected_rows_only, running))
    check_routes("functions of a dimension's column agree", partial(compute_by_dimension_values, running))
    check_routes("EXISTS does not copy a large relation", partial(join_large_exists, running))
    check("an expression sees no row that a policy hides", partial(hide_rows_from_errors, running))
    check("a shared plan keeps no user's policy", partial(share_no_policy, running))
    check_routes("a lookup follows a folded key and swapped columns", partial(follow_definitions, running))
    check("a moved limit and an inlined WITH item keep their guards", partial(keep_guards, running))
    check_routes("a few rows are the build side of each LEFT JOIN", partial(build_on_smaller_sides, running))
    check(f"{count} statements agree", partial(run, running))
    check_routes("a large table's index is built again only for its changes", partial(index_changes_of_table, running))
    check_routes("and a dataset's for its new epochs", partial(index_changes_of_dataset, running))
done()
