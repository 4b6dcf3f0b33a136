"""Rules that need a key or the rows of a small relation serve tables too, and only for as long as those hold.

table_keys.py LEIBRIX FOLDER
"""

import sys

import visits
from check import checked, done, equal
from own_server import Server

program, folder = sys.argv[1:]
UNREAD = "SELECT count(*) FROM jobs j LEFT JOIN {} d ON d.a = j.machine AND d.b = j.day"
PRICED = """SELECT machine, sum(price) FROM jobs j LEFT JOIN LATERAL (
    SELECT price FROM rates r WHERE r.machine = j.machine AND r.since <= j.day ORDER BY since DESC LIMIT 1
) p ON true GROUP BY 1"""
DEFINITIONS = [
    ("a int PRIMARY KEY, b int)", True),
    ("a int, b int, PRIMARY KEY (a, b))", True),
    ("a int NOT NULL, b int); CREATE UNIQUE INDEX ON d (a)", True),
    ("a int UNIQUE, b int)", False),
    ("a int, b int, c int DEFAULT 1, PRIMARY KEY (a, c))", False),
    ("a int PRIMARY KEY DEFERRABLE, b int)", False),
    ("a int NOT NULL, b int); CREATE UNIQUE INDEX ON d (a) WHERE b > 0", False),
]


def applies(session, rule, sql):
    """Also compares the answer with that of the plain plan."""
    visits.judge(session, sql)
    return (f"After {rule}:",) in session.execute("EXPLAIN (REWRITES) " + sql).fetchall()


with Server(program, f"{folder}/server", "--plan-by-cost=false", "--stored-subqueries=false") as server:
    admin, other = server.connect(), server.connect()
    admin.execute("CREATE TABLE jobs AS SELECT i % 4 AS machine, i % 101 AS day FROM generate_series(1, 210000) i")

    @checked
    def kinds():
        """only an immediate, whole and NOT NULL key counts"""
        for definition, is_key in DEFINITIONS:
            admin.execute(f"CREATE TABLE d ({definition}; INSERT INTO d VALUES (1, 1), (2, 2)")
            equal((definition, applies(admin, "no unread join", UNREAD.format("d"))), (definition, is_key))
            admin.execute("DROP TABLE d")

    @checked
    def ended():
        """a kept plan stops relying on a key that its transaction does not have"""
        sql = UNREAD.format("keyed")
        admin.execute("CREATE TABLE keyed (a int PRIMARY KEY, b int); INSERT INTO keyed VALUES (1, 1)")
        assert applies(other, "no unread join", sql)
        other.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT * FROM keyed")
        admin.execute("DELETE FROM keyed")
        other.execute("INSERT INTO keyed VALUES (1, 1)")
        assert not applies(other, "no unread join", sql)
        other.execute("COMMIT")
        admin.execute("ALTER TABLE keyed DROP CONSTRAINT keyed_pkey; INSERT INTO keyed VALUES (1, 1)")
        assert visits.value(other, sql) > 210000
        other.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1 FROM jobs LIMIT 1")
        admin.execute("DELETE FROM keyed")
        admin.execute("ALTER TABLE keyed ADD PRIMARY KEY (a)")
        visits.judge(admin, sql)
        visits.judge(other, sql)
        other.execute("ROLLBACK")

    @checked
    def restarted():
        """a query that is planned again for its first snapshot relies on no key that has come since"""
        admin.execute("CREATE TABLE late (a int NOT NULL, b int); INSERT INTO late VALUES (1, 1), (1, 1)")
        admin.execute("CREATE USER reader PASSWORD 'p'")
        wanted = visits.value(admin, UNREAD.format("late"))
        with other.transaction(force_rollback=True):
            other.execute(f"DECLARE c CURSOR FOR SELECT n, current_user FROM ({UNREAD.format('late')}) r(n)")
            admin.execute("DELETE FROM late")
            admin.execute("ALTER TABLE late ADD PRIMARY KEY (a)")
            # A new role starts the cursor's query again.
            other.execute("SET LOCAL ROLE reader")
            equal(visits.value(other, "FETCH c"), wanted)

    @checked
    def classes():
        """a plan that is fitted to the rows of a small table follows each change of them"""
        admin.execute("CREATE TABLE rates (machine int, since int, price int)")
        admin.execute("INSERT INTO rates VALUES (0, 0, 1), (1, 90, 900), (3, 5, 2)")
        other.execute("BEGIN ISOLATION LEVEL REPEATABLE READ")
        for change in (
            "SELECT 1",
            "INSERT INTO rates VALUES (1, 50, 7), (2, 20, 3)",
            "UPDATE rates SET since = 30 WHERE since = 50",
            "DELETE FROM rates WHERE machine = 3",
        ):
            admin.execute(change)
            assert applies(admin, "subquery as a lookup", PRICED), change
            visits.judge(other, PRICED)


done()
