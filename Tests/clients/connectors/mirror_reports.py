"""A report's subquery over mirrors of PostgreSQL is stored, exact by default, and stale only on request.

mirror_reports.py LEIBRIX FOLDER
"""

import itertools

from check import done, equal
from peers import Leibrix, Postgres, checked, eventually, running

REPORT = """SELECT max(rate), max(token) FROM (SELECT i.id, r.rate * v.factor AS rate, md5(i.id::text) AS token
    FROM items i JOIN rates r ON r.kind = i.id % 2 JOIN (VALUES (0, 1), (1, 1)) v(kind, factor) ON v.kind = r.kind) r
    WHERE id > {} GROUP BY id < 0"""
bounds = itertools.count(1)


def ask(session):
    """The rate, whether stored rows gave it, and whether they were stale."""
    sql = REPORT.format(next(bounds))
    rate = session.execute(sql).fetchone()[0]
    last = "SELECT fast_paths, staleness_ms FROM leibrix.queries WHERE query = %s"
    paths, staleness = session.execute(last, [sql]).fetchone()
    return rate, "stored subquery" in (paths or ""), staleness is not None


with running:
    source, server = Postgres(), Leibrix("--plan-by-cost=false")
    source.execute("""CREATE TABLE items (id int PRIMARY KEY); INSERT INTO items SELECT generate_series(1, 205000);
        CREATE TABLE rates (kind int PRIMARY KEY, rate int); INSERT INTO rates VALUES (0, 1), (1, 1)""")
    server.execute(f"CREATE CATALOG shop WITH (type = 'postgres', {source.options})")
    for name in "items", "rates":
        server.execute(f"CREATE MIRROR {name} FROM shop.{name}")
        server.is_sound(name)
    exact, patient = server.connect(), server.connect()
    patient.execute("SET max_staleness = '1h'")

    @checked
    def stored():
        """the subquery is stored while the source is quiet"""
        eventually(lambda: ask(exact), (1, True, False))

    @checked
    def changed():
        """a commit at the source is seen at once, but for a session that accepts stale rows"""
        # Outdated rows are kept only if a session that accepts them has asked before.
        equal(ask(patient), (1, True, False))
        source.execute("UPDATE rates SET rate = 2")
        server.expect("SELECT max(rate) FROM rates", [(2,)])
        equal(ask(patient), (1, True, True))
        equal(ask(exact)[0], 2)
        eventually(lambda: ask(exact), (2, True, False))
        equal(ask(patient), (2, True, False))

done()
