"""What aggregates, functions and PL/pgSQL hold outside the engine's pool counts against `memory`.

  memory_limits.py LEIBRIX FOLDER
"""

import sys
from functools import partial
from pathlib import Path

from check import check, checked, done, equal
from own_server import Server, refusal

LIMIT_MB = 64
MANY = "generate_series(1, 400000000) i"
# Groups that each get a short text, and then a long one.
GROWING = "CASE WHEN i > 2048 THEN repeat('y', 900000) ELSE repeat('x', 20) END"
TOO_LARGE = [
    f"SELECT percentile_disc(0.5) WITHIN GROUP (ORDER BY i) FROM {MANY}",
    f"SELECT max(m) FROM (SELECT median(i::float8) AS m FROM {MANY} GROUP BY i % 5000) s",
    f"SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY i * interval '1 second') FROM {MANY}",
    f"SELECT mode(i) FROM {MANY}",
    f"SELECT entropy(i::text) FROM {MANY}",
    f"SELECT histogram(i) IS NULL FROM {MANY}",
    f"SELECT cardinality(array_agg(i)) FROM {MANY}",
    f"SELECT length(string_agg(i::text, ',')) FROM {MANY}",
    f"SELECT max(length(m)) FROM (SELECT max({GROWING}) AS m FROM generate_series(1, 4096) i GROUP BY i % 2048) s",
    f"SELECT max(length(m)) FROM (SELECT last({GROWING}) AS m FROM generate_series(1, 4096) i GROUP BY i % 2048) s",
    "SELECT count(h) FROM (SELECT histogram(i) OVER (ORDER BY i) AS h FROM generate_series(1, 20000) i) s",
    "SELECT list_unique(range(i, 3000000)) FROM generate_series(1, 1) i",
]
LARGE = "repeat('x', 900000)"
TOO_LARGE_BLOCKS = [
    "DECLARE " + " ".join(f"v{i} text := {LARGE};" for i in range(200)) + " BEGIN NULL; END",
    f"DECLARE v text := {LARGE}; n int; BEGIN n := length({' || '.join(['v'] * 1000)}); END",
    "DECLARE v text := repeat('x', 12000000); BEGIN v := v || v; END",
    "BEGIN FOR r IN SELECT repeat('x', 1000) || i FROM generate_series(1, 900000) i LOOP NULL; END LOOP; END",
    f"BEGIN LOOP RAISE NOTICE '%', {LARGE}; END LOOP; END",
]


def megabytes(field: str) -> int:
    lines = Path(f"/proc/{server.process.pid}/status").read_text().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith(field)) // 1024


def is_refused(sql: str) -> None:
    # Resets the peak.
    Path(f"/proc/{server.process.pid}/clear_refs").write_text("5")
    before = megabytes("VmRSS")
    error = refusal(server.connect(), sql)
    equal((error.sqlstate, str(error)), ("53200", str(error)))
    assert error.diag.message_hint, f"no hint: {error}"
    assert megabytes("VmHWM") - before < 2 * LIMIT_MB, f"{before} MB, and then {megabytes('VmHWM')} MB"


def answer(sql: str) -> object:
    return server.execute(sql).fetchone()[0]


with Server(*sys.argv[1:3], "--memory", f"{LIMIT_MB}MB", "--threads", "2", "--result-cache", "0") as server:
    for sql in TOO_LARGE + [f"DO $$ {block} $$" for block in TOO_LARGE_BLOCKS]:
        check(f"refused: {sql[:90]}", partial(is_refused, sql))

    @checked
    def results():
        """a function's rows count, and so do the results of a query's calls"""
        server.execute(f"""CREATE FUNCTION endless() RETURNS SETOF text LANGUAGE plpgsql
            AS $$ BEGIN LOOP RETURN NEXT {LARGE}; END LOOP; END $$""")
        is_refused("SELECT count(*) FROM endless()")
        server.execute(f"CREATE FUNCTION large(int) RETURNS text LANGUAGE plpgsql AS $$ BEGIN RETURN {LARGE}; END $$")
        is_refused("SELECT max(length(large(i))) FROM generate_series(1, 1000) i")

    @checked
    def released():
        """nothing stays counted: what needs half of the limit runs, again and again"""
        for _ in range(10):
            equal(answer("SELECT quantile_disc(i, 0.5) FROM generate_series(1, 2000000) i"), 1_000_000)

    @checked
    def small_states():
        """states count by their size, not by the rows that they have seen"""
        equal(answer("SELECT mode(least(i, 3)) FROM generate_series(1, 20000000) i"), 3)
        groups = f"SELECT max({GROWING}) AS m FROM generate_series(2040, 2400) i GROUP BY i % 4"
        equal(answer(f"SELECT sum(length(m)) FROM ({groups}) s"), 3_600_000)

    @checked
    def long_arrays():
        """a variable with a long array keeps its elements"""
        server.execute("""CREATE FUNCTION kept(n int) RETURNS boolean LANGUAGE plpgsql AS $$
            DECLARE
                numbers bigint[] := ARRAY(SELECT i - 5 FROM generate_series(1, n) i ORDER BY i);
                texts text[] := ARRAY['', 'it''s', 'a,"b"', 'NULL', ' ä '] || numbers::text[];
                gaps text[] := texts || ARRAY[NULL, chr(31)];
            BEGIN
                RETURN numbers[1] + numbers[n] = n - 9 AND cardinality(texts) = n + 5
                    AND texts[1:6] = ARRAY['', 'it''s', 'a,"b"', 'NULL', ' ä ', '-4']
                    AND gaps[n + 6] IS NULL AND gaps[n + 7] = chr(31);
            END $$""")
        equal(answer("SELECT kept(1000)"), True)
        server.execute("""DO $$ DECLARE v int[] := ARRAY(SELECT generate_series(1, 40000));
            BEGIN ASSERT cardinality(v) = 40000; END $$""")


done()
