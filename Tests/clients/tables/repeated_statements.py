"""What must change, and what must not, when a statement comes again and meets its kept plan."""

import sys

from check import checked, done, equal
from own_server import Server

SETUP = """CREATE TABLE parcels AS SELECT i AS id, i % 50 AS weight FROM generate_series(1, 1000) i;
CREATE VIEW some_parcels AS SELECT * FROM parcels TABLESAMPLE BERNOULLI (10);
CREATE FUNCTION picked() RETURNS SETOF int LANGUAGE sql AS 'SELECT id FROM parcels TABLESAMPLE BERNOULLI (10)';
CREATE FUNCTION twice(n int) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 2 * n; END'"""
DRAWS = [
    "SELECT id FROM parcels TABLESAMPLE BERNOULLI (10)",
    "SELECT id FROM parcels USING SAMPLE 20 ROWS",
    "SELECT id FROM generate_series(1, 1000) g(id) USING SAMPLE 20 ROWS",
    "SELECT id FROM some_parcels",
    "SELECT * FROM picked()",
    "SELECT id FROM parcels WHERE id IN (SELECT id FROM some_parcels) ORDER BY id",
    "SELECT twice(id) FROM parcels USING SAMPLE 8 ROWS",
    "SELECT id FROM parcels ORDER BY random() LIMIT 20",
    "SELECT * FROM unnest(ARRAY[random(), random()])",
    "SELECT gen_random_uuid() FROM parcels WHERE id = 1",
]
RUNS = 8

with Server(*sys.argv[1:3]) as server:
    server.execute(SETUP)
    link = server.connect()

    def answers(sql, values=None, prepare=False):
        return len({tuple(link.execute(sql, values, prepare=prepare).fetchall()) for _ in range(RUNS)})

    @checked
    def chance():
        """each run draws anew, also of a prepared statement and with parameters"""
        for sql in DRAWS:
            for prepare in False, True:
                equal((sql, answers(sql, None, prepare)), (sql, RUNS))
                equal((sql, answers(f"SELECT * FROM ({sql}) s WHERE %s > 0", [1], prepare)), (sql, RUNS))

    @checked
    def repeatable():
        """REPEATABLE repeats its sample"""
        equal(answers("SELECT id FROM parcels TABLESAMPLE BERNOULLI (10) REPEATABLE (7)"), 1)

    @checked
    def procedure_after_set():
        """a procedure may commit at the end of a message that has changed nothing"""
        link.execute("SET application_name = 'job'; DO 'BEGIN DELETE FROM parcels WHERE id = 1; COMMIT; END'")
        equal(link.execute("SELECT count(*) FROM parcels").fetchone(), (999,))


done()
