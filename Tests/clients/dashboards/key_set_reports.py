"""What key sets tell of themselves, and to whom. usage: key_set_reports.py LEIBRIX FOLDER"""

import sys

from check import checked, done, equal
from own_server import Server, refusal
from waiting import until

program, folder = sys.argv[1:]
JOINED = """SELECT b.id, g.n FROM desk.boards b
    LEFT JOIN (SELECT board, count(DISTINCT id) AS n FROM desk.tickets GROUP BY 1) g ON g.board = b.id WHERE firm = 7"""


def analyzed(session, sql=JOINED):
    return "\n".join(row[0] for row in session.execute("EXPLAIN ANALYZE " + sql))


def scanned_rows(session, sql=JOINED):
    session.execute(sql).fetchall()
    last = "SELECT scanned_rows FROM leibrix.queries WHERE query LIKE 'SELECT b.id%' ORDER BY query_id DESC LIMIT 1"
    return session.execute(last).fetchone()[0]


with Server(program, f"{folder}/server", "--result-cache=0", "--plan-by-cost=false") as server:
    admin = server.connect()
    admin.execute("CREATE SCHEMA desk; CREATE USER ann PASSWORD 'p'")
    admin.execute("CREATE TABLE desk.boards AS SELECT i AS id, i / 5 AS firm FROM generate_series(0, 4999) i")
    admin.execute("CREATE TABLE desk.tickets AS SELECT i AS id, i % 5000 AS board FROM generate_series(1, 250000) i")
    admin.execute("GRANT USAGE ON SCHEMA desk TO ann; GRANT SELECT ON desk.boards, desk.tickets TO ann")
    admin.execute("CREATE POLICY even ON desk.tickets USING (id % 2 = 0)")
    admin.execute("ALTER TABLE desk.tickets ENABLE ROW LEVEL SECURITY")

    @checked
    def shown():
        """EXPLAIN ANALYZE has each set with its size, and scanned_rows has a count"""
        assert "Key Sets: board: 5 keys" in analyzed(admin), analyzed(admin)
        assert scanned_rows(admin) > 0

    @checked
    def hidden():
        """a user with a row policy is told no count of a plan with key sets"""
        ann = server.connect("ann")
        plan = analyzed(ann)
        assert "Key Set Rows" in plan and "5 keys" not in plan and "actual rows" not in plan, plan
        equal(scanned_rows(ann), None)

    @checked
    def without_aggregate():
        """a plain join of tables has a count too, and the index covers the rows that are not sealed"""
        plain = "SELECT b.id, t.id FROM desk.boards b JOIN desk.tickets t ON t.board = b.id WHERE firm = {}"
        firms = iter(range(10**6))
        admin.execute("INSERT INTO desk.tickets SELECT i, i % 5000 FROM generate_series(250001, 300000) i")
        until(lambda: 5000 < scanned_rows(admin, plain.format(next(firms) % 1000)) < 7000)
        equal(scanned_rows(server.connect("ann"), plain.format(7)), None)

    @checked
    def null_keys():
        """a set with a NULL that matches is fetched too, with the visible rows that have no key"""
        admin.execute("CREATE TABLE picked AS VALUES (7), (NULL)")
        admin.execute("INSERT INTO desk.tickets SELECT i, NULL FROM generate_series(300001, 300010) i")
        admin.execute("UPDATE desk.tickets SET board = NULL WHERE id = 1; DELETE FROM desk.tickets WHERE id = 300002")
        sql = "SELECT b.id, t.id FROM picked b(id) JOIN desk.tickets t ON t.board IS NOT DISTINCT FROM b.id"
        until(lambda: scanned_rows(admin, sql) < 1000)
        equal(sorted(row for key, row in admin.execute(sql) if key is None), [1, 300001, *range(300003, 300011)])
        equal(sum(key == 7 for key, _ in admin.execute(sql)), 60)

    @checked
    def cast_keys():
        """keys are cast back to a column whose cast loses nothing, and keep their meaning in NOT IN"""
        admin.execute("CREATE TABLE wanted (price numeric(12, 3), at timestamp, name text)")
        admin.execute("INSERT INTO wanted VALUES (1.5, '2026-01-03', '7'), (2.505, '2026-01-04 12:00', '08')")
        admin.execute("CREATE TABLE offers (price numeric(8, 2), number int, day date)")
        admin.execute("""INSERT INTO offers SELECT i % 9000 / 100.0, i % 9000, date '2026-01-01' + (i % 9000)::int
            FROM generate_series(0, 179999) i""")
        for condition in "w.price = o.price", "w.at = o.day", "w.name = o.number::text":
            sql = f"SELECT w.name, o.number FROM wanted w LEFT JOIN offers o ON {condition}"
            equal(sum(number is not None for _, number in admin.execute(sql)), 20)
            assert "Key Sets:" in analyzed(admin, sql) and "its bounds" not in analyzed(admin, sql), condition
        admin.execute("INSERT INTO offers VALUES (NULL); DELETE FROM wanted; INSERT INTO wanted VALUES (99999999)")
        equal(admin.execute("SELECT price NOT IN (SELECT price FROM offers) FROM wanted").fetchall(), [(None,)])

    @checked
    def periods():
        """a subquery for each of a few days reads only their row groups, also where they lie far apart"""
        admin.execute("""CREATE TABLE rides AS SELECT timestamp '2026-01-01' + i * interval '1 minute' AS at, i % 9 AS n
            FROM generate_series(0, 999999) i; CREATE TABLE days (id date)""")
        admin.execute("INSERT INTO days VALUES ('2026-01-20'), ('2027-10-20')")
        sql = "SELECT b.id, (SELECT count(*) FROM rides WHERE at::date = b.id AND n < 9) FROM days b"
        equal([row[1] for row in admin.execute(sql)], [1440, 1440])
        assert scanned_rows(admin, sql) < 400_000, analyzed(admin, sql)

    @checked
    def join_index():
        """a key set fetches through the index that a to-one join has left, as its rows change"""
        admin.execute("""CREATE TABLE parts AS SELECT i AS id, i % 7 AS kind FROM generate_series(1, 210000) i;
            CREATE TABLE uses AS SELECT i AS id, i * 7 % 215000 AS part FROM generate_series(1, 300000) i""")
        # Encodes the full row groups now. In the background that would outdate the join index at a random moment.
        admin.execute("CHECKPOINT")
        joined, plain = "FROM uses b LEFT JOIN parts p ON p.id = b.part", server.connect()
        plain.execute("SET acceleration = off")
        narrow = f"SELECT b.id, p.id, p.kind {joined} WHERE b.id < 300 ORDER BY 1"
        for change in (
            "UPDATE parts SET kind = kind + 10 WHERE id < 100",
            "DELETE FROM parts WHERE id IN (7, 14)",
            "UPDATE parts SET id = 7 WHERE id = 21",
        ):
            admin.execute(change)
            admin.execute(f"SELECT kind, count(*) {joined} GROUP BY 1")
            assert "fetches by an automatic index" in analyzed(admin, narrow), change
            equal(admin.execute(narrow).fetchall(), plain.execute(narrow).fetchall())
        equal(admin.execute("SELECT count(*) FROM leibrix.dataset_indexes WHERE dataset = 'parts'").fetchone(), (0,))

    @checked
    def bounded():
        """rows that a selective set removes do not count against max_scan_rows while its index is missing"""
        capped = server.tenant("capped", "max_scan_rows = 50000")
        capped.execute("CREATE TABLE boards AS SELECT i AS id, i / 5 AS firm FROM generate_series(0, 4999) i")
        capped.execute("CREATE TABLE tickets AS SELECT i AS id, i % 5000 AS board FROM generate_series(1, 250000) i")
        joined = "SELECT t.id FROM boards b JOIN tickets t ON t.board = b.id WHERE firm "
        equal(len(capped.execute(joined + "= 7").fetchall()), 250)
        assert "max_scan_rows" in str(refusal(capped, joined + "< 500"))

    @checked
    def turned_off():
        """disabled_rewrites turns key sets off, and refuses the names of the rules that they have replaced"""
        session = server.connect()
        assert "key sets" in str(refusal(session, "SET disabled_rewrites = 'partners fetched by key'"))
        session.execute("SET disabled_rewrites = 'key sets'")
        assert "Key Set" not in analyzed(session)


done()
