"""Stored subqueries over tables, and each rule of max_staleness.

staleness_stories.py LEIBRIX FOLDER
"""

import itertools
import sys

from check import checked, done, equal
from own_server import Server, refusal
from visits import explain, value, wait_until

program, folder = sys.argv[1:]
ROWS = 205_000
# Without the list its aggregate would be planned once, as a template, which looks for no stored subqueries.
REPORT = """SELECT i.id, i.owner, r.rate * v.factor AS rate, md5(i.id::text) AS token FROM items i
    JOIN rates r ON r.kind = i.id % 2 JOIN (VALUES (0, 1), (1, 1)) v(kind, factor) ON v.kind = r.kind"""
bounds = itertools.count(1)


def tile(is_new=True):
    """Its first column tells the rate that it has seen."""
    bound = next(bounds) if is_new else 0
    return f"SELECT max(rate), max(token), max(owner) FROM ({REPORT}) r WHERE id > {bound} GROUP BY id < 0"


def ask(session, sql):
    """The rate, who has answered, and whether the answer was stale."""
    rate = value(session, sql)
    last = "SELECT route, fast_paths, staleness_ms FROM leibrix.queries WHERE query = %s ORDER BY query_id DESC LIMIT 1"
    route, paths, staleness = admin.execute(last, [sql]).fetchone()
    source = "cache" if route == "cache" else "stored" if "stored subquery" in (paths or "") else "tables"
    return rate, source, staleness is not None


def set_rate(session):
    return value(session, "UPDATE rates SET rate = rate + 1 RETURNING rate")


def states():
    return [state for (state,) in admin.execute("SELECT state FROM leibrix.stored_subqueries")]


def patient(limit="1h"):
    session = server.connect()
    session.execute(f"SET max_staleness = '{limit}'")
    return session


def learn(session):
    """Until the rows are stored and current. Returns their rate."""
    while ask(admin, tile())[1] != "stored":
        for _ in range(3):
            admin.execute(tile())
        wait_until(lambda: {"READY", "BUILDING"} & set(states()) or next(polls) % 15 == 0, "a pause")
    return ask(session, tile())[0]


polls = itertools.count(1)
with Server(program, f"{folder}/server", "--plan-by-cost=false") as server:
    admin = server.connect()
    admin.execute(f"CREATE TABLE items AS SELECT g AS id, g % 5 AS owner FROM generate_series(1, {ROWS}) g")
    admin.execute("CREATE TABLE rates AS SELECT g AS kind, 1 AS rate FROM generate_series(0, 1) g")
    admin.execute("CREATE TABLE copies (rate int)")

    @checked
    def busy():
        """answers are current if all rows change between all statements"""
        for _ in range(6):
            rate = set_rate(admin)
            equal(ask(admin, tile())[::2], (rate, False))

    @checked
    def exact():
        """a kept plan reads stored rows only where it would see the same rows in the tables"""
        rate, sql = learn(admin), tile().replace("max(owner)", "max(owner), now()")
        with server.connect() as earlier, server.connect() as writer:
            equal(ask(admin, sql), (rate, "stored", False))
            earlier.execute("BEGIN ISOLATION LEVEL REPEATABLE READ")
            equal(ask(earlier, sql), (rate, "stored", False))
            writer.execute("BEGIN")
            set_rate(writer)
            equal([ask(writer, sql), ask(admin, sql)], [(rate + 1, "tables", False), (rate, "stored", False)])
            writer.execute("COMMIT")
            equal([ask(admin, sql), ask(earlier, sql)[0]], [(rate + 1, "tables", False), rate])
            equal([learn(admin), ask(earlier, sql)], [rate + 1, (rate, "tables", False)])

    session, cached = patient(), tile(is_new=False)
    # The statements above that missed the stored rows must not earn a rebuild below.
    set_rate(admin)
    old = learn(session)
    session.execute(cached)
    new = set_rate(admin)

    @checked
    def stale():
        """stored rows and results serve those who accept their age, and nobody else"""
        sql = tile()
        equal([ask(session, cached), ask(session, sql)], [(old, "cache", True), (old, "stored", True)])
        wait_until(lambda: "STALE" in states(), "the state")
        assert explain(session, cached)["staleness"].endswith(" ms")
        assert any(line.startswith("Staleness: ") for (line,) in session.execute("EXPLAIN " + tile()))
        # One text for all, since a second would have the subquery rebuilt.
        equal([ask(admin, sql), ask(patient("1ms"), sql)[::2]], [(new, "tables", False), (new, False)])

    @checked
    def blocks():
        """a transaction block, a statement that writes and a function read current rows"""
        sql = f"SELECT a FROM ({cached}) t(a)"
        admin.execute(f"CREATE FUNCTION seen() RETURNS int LANGUAGE plpgsql AS $$BEGIN RETURN ({sql}); END$$")
        with patient() as own:
            equal([value(own, sql), value(own, "SELECT seen()")], [old, new])
            with own.transaction():
                equal(value(own, sql), new)
        equal(value(patient(), f"INSERT INTO copies {sql} RETURNING rate"), new)

    @checked
    def access():
        """privileges are current, and so is all that a policy reads"""
        admin.execute("CREATE USER web PASSWORD 'p'; GRANT SELECT ON items, rates TO web")
        admin.execute("ALTER ROLE web SET max_staleness = '1h'")
        with server.connect("web") as web:
            web.execute(cached)
            equal(ask(web, cached)[1], "cache")
            admin.execute("REVOKE SELECT ON rates FROM web")
            equal([refusal(web, sql).sqlstate for sql in (cached, tile())], ["42501"] * 2)
            admin.execute("GRANT SELECT ON rates, copies TO web; ALTER TABLE items ENABLE ROW LEVEL SECURITY")
            admin.execute("CREATE POLICY own ON items TO web USING (owner < 3)")
            rate = learn(session)
            equal([ask(web, tile()), web.execute(cached).fetchone()[2]], [(rate, "stored", False), 2])
            rate = set_rate(admin)
            equal([ask(web, cached), ask(session, tile())[2]], [(rate, "tables", False), True])

    @checked
    def own_writes():
        """a session reads what it has written"""
        session.execute(cached)
        rate = set_rate(session)
        equal([ask(session, cached), ask(session, tile())], [(rate, "tables", False)] * 2)

    @checked
    def definitions():
        """nothing that is older than a TRUNCATE is served, but a cursor goes on over the rows that it began with"""
        rate = learn(session)
        session.execute(cached)
        with server.connect() as reader:
            reader.execute("BEGIN")
            reader.execute(f"DECLARE c CURSOR FOR SELECT id, max(rate), max(token) FROM ({REPORT}) r GROUP BY id")
            reader.execute("FETCH 1 FROM c")
            admin.execute("TRUNCATE rates")
            equal(session.execute(cached).fetchall() + session.execute(tile()).fetchall(), [])
            wait_until(lambda: set(states()) - {"DROPPED", "LEARNING"} == {"OUTDATED"}, "the rows to be freed")
            rest = reader.execute("FETCH ALL FROM c").fetchall()
            equal((len(rest), {row[1] for row in rest}), (ROWS - 1, {rate}))

    @checked
    def bulk_changes():
        """nor what is older than a TRUNCATE that deletes row by row, or than a change of partitions"""
        admin.execute("CREATE TABLE followed AS SELECT 0 AS k, 1 AS n")
        admin.execute("CREATE MATERIALIZED VIEW follower AS SELECT k, sum(n) FROM followed GROUP BY k")
        admin.execute("CREATE TABLE parted (k int, n int) PARTITION BY LIST (n)")
        for n in 1, 2, 3, 4:
            admin.execute(f"CREATE TABLE part{n} PARTITION OF parted FOR VALUES IN ({n})")
            admin.execute(f"INSERT INTO parted VALUES (0, {n})")
        for table, change, wanted in [
            ("followed", "TRUNCATE followed", None),
            ("parted", "TRUNCATE part4", 3),
            ("parted", "DROP TABLE part3", 2),
            ("parted", "ALTER TABLE parted DETACH PARTITION part2", 1),
            ("parted", "ALTER TABLE parted ATTACH PARTITION part2 FOR VALUES IN (2)", 2),
        ]:
            sql = f"SELECT max(n) FROM items JOIN {table} ON k = id % 2"
            session.execute(sql)
            equal(ask(session, sql)[1], "cache")
            admin.execute(change)
            equal(value(session, sql), wanted)

    @checked
    def ahead():
        """a result that is in use is replaced before it is too old"""
        admin.execute("INSERT INTO rates VALUES (0, 1)")
        sql = "SELECT max(rate) FROM items JOIN rates ON kind = id % 2"
        with patient("4s") as own:

            def is_replaced():
                first, answers = ask(own, sql), []
                set_rate(admin)
                wait_until(lambda: answers.append(ask(own, sql)) or answers[-1][0] != first[0], "a newer result")
                return answers[-1][1] == "cache"

            # On a busy machine the background may come too late.
            wait_until(is_replaced, "a result that no client has computed")

done()
