"""What key sets tell of themselves, and to whom. usage: key_set_reports.py LEIBRIX FOLDER"""

import sys

from check import checked, done, equal
from own_server import Server

program, folder = sys.argv[1:]
JOINED = """SELECT b.id, g.n FROM desk.boards b
    LEFT JOIN (SELECT board, count(DISTINCT id) AS n FROM desk.tickets GROUP BY 1) g ON g.board = b.id WHERE firm = 7"""


def analyzed(session):
    return "\n".join(row[0] for row in session.execute("EXPLAIN ANALYZE " + JOINED))


def scanned_rows(session):
    session.execute(JOINED).fetchall()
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
    def earlier_names():
        """the switches of the rules that key sets replace turn them off"""
        session = server.connect()
        for name in "range of a header''s keys", "partners fetched by key", "join built on its smaller side":
            session.execute(f"SET disabled_rewrites = '{name}'")
            assert "Key Set" not in analyzed(session), name


done()
