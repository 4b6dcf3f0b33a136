"""A write whose WHERE has a key reads no other rows. usage: keyed_writes.py LEIBRIX FOLDER

The tenant may scan fewer rows than the table has, so a statement that does not use an index fails.
"""

import hashlib
import sys
import uuid

from check import check, checked, done, equal
from own_server import Server, refusal

# One frozen row group and an open one.
ROWS = 125_000
SETUP = f"""
CREATE TABLE jobs (id int PRIMARY KEY, token uuid UNIQUE, team int, state text CHECK (state ~ '^[a-z]'),
    n int DEFAULT 0, at timestamptz, doc jsonb DEFAULT '{{}}');
INSERT INTO jobs (id, token, team, state)
    SELECT i, md5(i::text)::uuid, i / 4, 's' || i % 50 FROM generate_series(1, {ROWS}) i;
CREATE TABLE people (id int, team int, mail citext UNIQUE, code numeric UNIQUE, login text, badge text,
    left_at date, job int, n int DEFAULT 0, PRIMARY KEY (team, id));
CREATE UNIQUE INDEX ON people (lower(login));
CREATE UNIQUE INDEX ON people (badge) WHERE left_at IS NULL;
CREATE INDEX ON people (job DESC);
INSERT INTO people SELECT i % 4, i / 4, 'M' || i, i + 0.5, 'L' || i, 'b' || i / 2,
    CASE WHEN i % 2 = 0 THEN date '2020-01-01' END, i FROM generate_series(1, 3000) i;
CREATE TABLE tickets (id int PRIMARY KEY);
INSERT INTO tickets VALUES (2000);
CREATE FUNCTION bumped(n int) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN n + 1; END';
"""
TOKEN = uuid.UUID(hashlib.md5(b"77").hexdigest())
BUMP = "SET n = n + 1"
# Each statement, its parameters, and how many rows it finds.
WRITES = [
    (f"UPDATE jobs {BUMP} WHERE id = 5", None, 1),
    ("UPDATE jobs SET at = now() + interval '1 hour' WHERE token = %s", [TOKEN], 1),
    ("""UPDATE jobs SET doc = doc || '{"a": 1}' WHERE id = %s AND state = 's9'""", [9], 1),
    (f"UPDATE jobs {BUMP} WHERE id = %s AND state = 'other'", [9], 0),
    (f"UPDATE jobs {BUMP} WHERE id IN (%s, %s, %s)", [3, 2**40, None], 1),
    (f"UPDATE jobs {BUMP} WHERE id = 7 OR id = {ROWS}", None, 2),
    (f"UPDATE jobs {BUMP} WHERE id = ANY (%s)", [[1, 70_000, ROWS]], 3),
    (f"UPDATE jobs {BUMP} WHERE id = ANY (%s)", [list(range(1, 100_000, 1000))], 100),
    (f"UPDATE jobs {BUMP} WHERE id IN ({', '.join(map(str, range(1, 100_000, 500)))})", None, 200),
    (f"UPDATE jobs {BUMP} FROM unnest(%s::int[]) u(x) WHERE id = x", [list(range(2, 100_000, 1000))], 100),
    (f"UPDATE jobs {BUMP} WHERE id IN (VALUES {', '.join(f'({n}003)' for n in range(60))})", None, 60),
    (f"UPDATE jobs {BUMP} WHERE id BETWEEN 20 AND 29", None, 10),
    (f"UPDATE jobs {BUMP} WHERE token = md5('8')::uuid", None, 1),
    (f"UPDATE jobs {BUMP} WHERE id = (SELECT job FROM people WHERE mail = 'm11')", None, 1),
    ("UPDATE jobs SET n = bumped(n) WHERE id = 12", None, 1),
    ("UPDATE jobs SET n = v.n FROM (VALUES (13, 1), (99999, 2)) v(id, n) WHERE jobs.id = v.id", None, 2),
    ("MERGE INTO jobs USING (SELECT 14 AS id) s ON jobs.id = s.id WHEN MATCHED THEN UPDATE SET n = 1", None, 1),
    ("SELECT * FROM jobs WHERE token = %s FOR UPDATE", [TOKEN], 1),
    (f"UPDATE people {BUMP} WHERE team = %s AND id = %s", [5, 1], 1),
    (f"UPDATE people {BUMP} WHERE team = 6", None, 4),
    (f"UPDATE people {BUMP} WHERE job = 29", None, 1),
    (f"UPDATE people {BUMP} WHERE mail = %s", ["m30"], 1),
    (f"UPDATE people {BUMP} WHERE code = 31.500", None, 1),
    (f"UPDATE people {BUMP} WHERE lower(login) = lower(%s)", ["L32"], 1),
    (f"UPDATE people {BUMP} WHERE badge = 'b20' AND left_at IS NULL", None, 1),
]

with Server(*sys.argv[1:3]) as server:
    server.tenant("acme").execute(SETUP)
    server.execute("ALTER TENANT acme SET (max_scan_rows = 1000)")
    one, other = server.connect("acme"), server.connect("acme")

    for sql, values, count in WRITES:
        # The second run finds the versions that the first has written.
        check(sql[:90], lambda s=sql, v=values, n=count: equal([one.execute(s, v).rowcount for _ in "12"], [n, n]))

    @checked
    def scans():
        """without a key, or without a partial index's condition, the table is scanned"""
        for sql in f"UPDATE jobs {BUMP} WHERE team = 5", f"UPDATE people {BUMP} WHERE badge = 'b20'":
            assert "max_scan_rows" in str(refusal(one, sql))

    @checked
    def one_plan():
        """a prepared write follows its parameter"""
        sql = "UPDATE jobs SET doc = doc || '{}' WHERE id = %s::int RETURNING id, state"
        for key in 40_001, 40_002, 124_003:
            equal(one.execute(sql, [key], prepare=True).fetchall(), [(key, f"s{key % 50}")])

    @checked
    def cascade():
        """a cascade finds the referencing rows by their index"""
        with one.transaction(force_rollback=True):
            one.execute("ALTER TABLE jobs ADD FOREIGN KEY (id) REFERENCES tickets ON DELETE CASCADE NOT VALID")
            equal(one.execute("DELETE FROM tickets WHERE id = 2000").rowcount, 1)
            equal(one.execute(f"UPDATE jobs {BUMP} WHERE id = 2000").rowcount, 0)

    @checked
    def versions():
        """the index gives the versions of the transaction's snapshot"""
        one.execute("BEGIN ISOLATION LEVEL REPEATABLE READ")
        one.execute("UPDATE jobs SET id = -1 WHERE id = 50000")
        other.execute("UPDATE jobs SET id = -2 WHERE id = 50002")
        equal(one.execute(f"UPDATE jobs {BUMP} WHERE id IN (-1, -2, 50000) RETURNING id").fetchall(), [(-1,)])
        equal(refusal(one, f"UPDATE jobs {BUMP} WHERE id = 50002").sqlstate, "40001")
        one.execute("ROLLBACK")
        equal(one.execute(f"UPDATE jobs {BUMP} WHERE id IN (-1, 50000) RETURNING id").fetchall(), [(50000,)])

    @checked
    def policy():
        """a row policy neither hides the key nor is bypassed by it"""
        one.execute("CREATE USER ann PASSWORD 'p'")
        one.execute("""GRANT ALL ON jobs TO ann; ALTER TABLE jobs ENABLE ROW LEVEL SECURITY;
            CREATE POLICY odd ON jobs USING (id % 2 = 1)""")
        ann = server.connect("ann")
        equal([ann.execute(f"UPDATE jobs {BUMP} WHERE id = %s", [key]).rowcount for key in (101, 102, 103)], [1, 0, 1])

    @checked
    def point_route():
        """a simple CHECK and a foreign key keep the point route"""
        one.execute("CREATE TABLE notes (id int PRIMARY KEY, job int REFERENCES jobs, n int CHECK (n >= 0))")
        one.execute("INSERT INTO notes VALUES (%s, %s, 0)", [1, 60_000])
        one.execute(f"UPDATE notes {BUMP} WHERE id = %s", [1])
        routes = "SELECT route FROM leibrix.queries WHERE query ~ '^(INSERT INTO|UPDATE) notes'"
        equal(one.execute(routes).fetchall(), [("point",), ("point",)])


done()
