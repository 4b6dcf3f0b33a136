"""Statements that are short to write and long to run: they are refused, or end at their timeout or memory limit.

  statement_limits.py LEIBRIX FOLDER

Without its limit each of these would run for hours, so none needs a clock.
"""
import sys
from concurrent.futures import ThreadPoolExecutor
from functools import partial

import duckdb
from check import check, checked, done, equal
from own_server import Server, refusal
from waiting import until

program, folder = sys.argv[1:]


def fails(sql, state):
    error = refusal(server.connect(), sql)
    equal((error.sqlstate, str(error)[:200]), (state, str(error)[:200]))
    assert state == "57014" or error.diag.message_hint, f"no hint: {error}"


def chain(count, item):
    return ", ".join(f"{item.format(f'c{i}')} AS c{i + 1}" for i in range(count))


def peak_megabytes():
    peaks = [line for process in server.family() for line in open(f"/proc/{process}/status") if "VmHWM" in line]
    return max(int(line.split()[1]) for line in peaks) // 1024


with Server(program, folder, "--memory", "256MB", "--threads", "1") as server:
    server.execute("CREATE TABLE t (id int PRIMARY KEY, note text); INSERT INTO t VALUES (1, 'a'), (2, 'b')")

    @checked
    def _():
        """large values count against memory before they are made"""
        before = peak_megabytes()
        doubled = "".join(f", s{i + 1} AS (SELECT v || v AS v FROM s{i})" for i in range(32))
        for sql in [
            f"WITH s0 AS (SELECT note AS v FROM t){doubled} SELECT length(v) FROM s32",
            "WITH RECURSIVE s(v) AS (SELECT 'x' UNION ALL SELECT v || v FROM s) SELECT max(length(v)) FROM s",
            f"SELECT repeat(note, 1000000) AS c0, {chain(10, '{0} || {0}')} FROM t",
            f"SELECT length({' || '.join(['repeat(chr(120), 10000000)'] * 100)})",
            f"SELECT length(concat({', '.join(['v'] * 200)})) FROM (SELECT repeat(note, 10000000) AS v FROM t) s",
            f"SELECT length({'upper(lower(' * 40}repeat(note, 15000000){'))' * 40}) FROM t",
            "SELECT max(length(repeat('x', 1000000) || i)) FROM generate_series(1, 2000) i",
            "SELECT length(regexp_replace(repeat(note, 100000), '.', repeat('b', 100000), 'g')) FROM t",
            "SELECT length(array_to_string(array_fill(id, ARRAY[100000]), repeat(note, 100000))) FROM t",
            "SELECT length(format(repeat('%1$s', 100000), repeat(note, 100000))) FROM t",
        ]:
            fails(sql, "53200")
        assert peak_megabytes() - before < 1.5 * 256, f"{before} MB, and then {peak_megabytes()} MB"
        equal(server.execute("SELECT length(repeat(note, 10000000) || note) FROM t").fetchall(), [(10000001,)] * 2)

    for item in ["{0} + {0}", "coalesce({0}, {0})", "CASE WHEN {0} > 0 THEN {0} END", "({0} BETWEEN 1 AND 2)::int"]:
        check(f"aliases: {item}", partial(fails, f"SELECT id AS c0, {chain(40, item)} FROM t", "54001"))

    @checked
    def _():
        """aliases that come later, or name each other"""
        items = ", ".join(f"c{i + 1} + c{i + 1} AS c{i}" for i in range(40))
        fails(f"SELECT {items}, id AS c40 FROM t WHERE c0 > 0", "54001")
        total = " + ".join(f"c{i}" for i in range(20))
        fails(f"SELECT {', '.join(f'{total} AS c{i}' for i in range(20))} FROM t WHERE c0 > 0", "54001")

    @checked
    def _():
        """a few aliases, columns with the names of aliases, and long lists are no expansion"""
        equal(server.execute(f"SELECT id AS c0, {chain(8, '{0} + {0}')} FROM t WHERE id = 1").fetchone()[-1], 256)
        server.execute(f"CREATE TABLE wide AS SELECT {', '.join(f'1 AS c{i}' for i in range(41))}")
        for source in ["wide", "(SELECT * FROM wide) w"]:
            equal(server.execute(f"SELECT {chain(40, '{0} + {0}')} FROM {source}").fetchone(), (2,) * 40)
        listed = ", ".join(map(str, range(2, 110_000)))
        equal(server.execute(f"SELECT id FROM t WHERE id + 0 IN ({listed})").fetchall(), [(2,)])

    @checked
    def _():
        """views that each read the one before twice"""
        server.execute("CREATE VIEW v0 AS SELECT id FROM t")
        for i in range(7):
            server.execute(f"CREATE VIEW v{i + 1} AS SELECT id FROM v{i} UNION ALL SELECT id FROM v{i}")
        equal(server.execute("SELECT count(*) FROM v7").fetchall(), [(256,)])
        fails(" UNION ALL ".join(["SELECT id FROM v7"] * 20), "54001")

    @checked
    def _():
        """items of WITH that each use the one before several times are not copied"""
        for step in ["CASE WHEN x > 1 THEN x ELSE x END AS x FROM s{0}", "a.x FROM s{0} a JOIN s{0} b USING (x)"]:
            steps = "".join(f", s{i + 1} AS (SELECT {step.format(i)})" for i in range(24))
            sql = f"WITH s0 AS (SELECT id AS x FROM t){steps} SELECT x FROM s24 WHERE x > 1 LIMIT 5"
            equal(server.execute(sql).fetchall(), [(2,)])

    @checked
    def _():
        """an outer join on a key and a bound that may be NULL is a hash join"""
        sql = "EXPLAIN SELECT * FROM t a LEFT JOIN t b ON a.note = b.note AND (a.id < b.id + 1 OR b.id + 1 IS NULL)"
        plan = str(server.execute(sql).fetchall()).upper().replace("_", " ")
        assert "HASH LEFT JOIN" in plan or "HASH RIGHT JOIN" in plan, plan

    @checked
    def _():
        """functions that each use their argument twice"""
        server.execute("CREATE FUNCTION twice(n int) RETURNS int LANGUAGE sql IMMUTABLE RETURN n + n")
        equal(server.execute("SELECT twice(twice(twice(id))) FROM t WHERE id = 1").fetchall(), [(8,)])
        fails(f"SELECT {'twice(' * 40}id{')' * 40} FROM t", "54001")

    LONG = "(SELECT CASE WHEN i > 0 THEN repeat('ä', 4000000) END AS v, i FROM generate_series(1, 10000000) i) s"
    for sql in [
        f"SELECT max(md5(v)) FROM {LONG}", f"SELECT max(length(v)) FROM {LONG}",
        "SELECT max(strpos(repeat('1', 8000000), 'x' || i)) FROM generate_series(1, 10000000) i",
        "SELECT bool_or(repeat('a', 8000000) LIKE '%' || repeat('a_', 400) || i) FROM generate_series(1, 10000) i",
        "SELECT regexp_count(repeat(note, 3000000), 'a*x|a') FROM t",
        "SELECT to_jsonb(a) @> to_jsonb(list_reverse(a)) FROM (SELECT range(id, 300000) AS a FROM t) s",
        "SELECT sqrt(repeat('7', 130000 + i % 2)::numeric) FROM generate_series(1, 100) i",
        "SET sql_dialect = duckdb; SELECT list_reduce(list_resize([note], 3000000, note), (x, y) -> x || y) FROM t",
    ]:
        check(f"timeout: {sql[:60]}", partial(fails, f"SET statement_timeout = 100; {sql}", "57014"))

    @checked
    def _():
        """joins are limited, and the planning of many ends at the timeout or the memory limit"""

        def joins(count):
            steps = " ".join(f"JOIN t t{i + 1} ON t{i + 1}.id = t{i}.id" for i in range(count))
            return f"SELECT count(*) FROM t t0 {steps} WHERE t0.note = 'a'"

        equal(server.execute(joins(30)).fetchone(), (1,))
        fails(joins(257), "54001")
        fails(f"SET statement_timeout = 300; {joins(256)}", "57014")
        fails(joins(256), "53200")
        with ThreadPoolExecutor() as pool:
            planning = pool.submit(fails, joins(255), "57014")
            cancel = "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE state = 'active' AND query LIKE %s"
            until(lambda: server.execute(cancel, ["SELECT count(*) FROM t t0%"]).fetchall())
            planning.result()

    RUN = "repeat(note, 3000000), 'a*x|a'"
    # Statistics would refute a plainer condition.
    PAIRS = """FROM range(4000000) a(i) {} JOIN range(2000000) b(j)
        ON i // 9000000 = j // 9000000 AND i % 2 > j % 2 + sign(j + 1)"""
    for sql in [
        f"SELECT regexp_replace({RUN}, '', 'g') FROM t", f"SELECT regexp_extract_all({RUN}) FROM t",
        f"SELECT string_split_regex({RUN}) FROM t",
        "SELECT max(regexp_replace(repeat('a', 2000) || i, 'a*x|a', '', 'g')) FROM range(100000000) r(i)",
        "SELECT max((repeat('7', 100000) || i)::bignum::text) FROM range(1000000) r(i)",
        *(f"SELECT count(*) {PAIRS.format(kind)}" for kind in ["INNER", "LEFT", "SEMI", "ANTI"]),
    ]:
        settings = "SET sql_dialect = duckdb; SET statement_timeout = 500"
        check(f"timeout: {sql[:60]}", partial(fails, f"{settings}; {sql}", "57014"))

    @checked
    def _():
        """a long text is replaced and split as DuckDB does it"""
        connection = server.connect()
        connection.execute("SET sql_dialect = duckdb")
        texts = "SELECT i, repeat('Aab ä1' || chr(10) || 'b,', nullif(i, 3) % 2 * 300 + i) AS v FROM range(6) r(i)"
        calls = [f"regexp_replace(v, '{{}}', '{new}', '{options}')" for new, options in [
            ("-", "g"), (r"<\0\\>", "gi"), (r"\2\1", "gs"), ("", "gl"), ("-", "igc"), ("-", "i"),
        ]] + [f"string_split_regex(v, '{{}}'{rest})" for rest in ["", ", 'is'", " || v[:0], 'i'"]]
        for pattern in ["a", "a*", "", "^.", "b.|$", "(a)|(b)", r"\b", "(x)?(ä)", "1.b", r"\Q,A"]:
            sql = f"SELECT {', '.join(calls).replace('{}', pattern)} FROM ({texts}) s ORDER BY i"
            assert connection.execute(sql).fetchall() == duckdb.sql(sql).fetchall(), pattern

    @checked
    def _():
        """the digits of a bignum are limited"""
        connection = server.connect()
        connection.execute("SET sql_dialect = duckdb")
        texts = "SELECT CASE WHEN i > 0 THEN repeat('7', 3000) || nullif(i::text, '1') || ['', 'x'][i % 2 + 1] END AS v"
        sql = f"SELECT count(*) FROM ({texts} FROM range(7) r(i)) s WHERE try_cast(v AS bignum)::text = v"
        equal(connection.execute(sql).fetchall(), [(3,)])
        fails("SET sql_dialect = duckdb; SELECT repeat('7', 200000 + id)::bignum::text FROM t", "54000")

    @checked
    def _():
        """a chunk that is computed in slices has the same values"""
        sql = """SELECT count(*), count(h), count(*) FILTER (WHERE h = md5(repeat('x', 10000 + i))) FROM
            (SELECT i, md5(CASE WHEN i % 7 > 0 THEN repeat('x', 10000 + i) END) h FROM generate_series(1, 700) i) s"""
        equal(server.execute(sql).fetchall(), [(700, 600, 600)])

    @checked
    def _():
        """two long texts are not searched in each other"""
        fails("SELECT strpos(repeat(note, 8000000), repeat(note, 4000000) || 'x') FROM t", "54000")
        fails("SELECT jaro_similarity(repeat(note, 8000000), repeat(note, 4000000)) FROM t", "54000")

    @checked
    def _():
        """a long run of combining marks is not sorted"""
        marks = "repeat(chr(769) || chr(790), {})"
        fails(f"SELECT normalize(note || {marks.format(500_000)}) FROM t", "54000")
        sql = f"SELECT length(normalize(repeat('q' || {marks.format(500)}, 3)))"
        equal(server.execute(sql).fetchall(), [(3003,)])

    @checked
    def _():
        """GLOB has DuckDB's meaning, and does not backtrack"""
        connection = server.connect()
        connection.execute("SET sql_dialect = duckdb")
        for pattern, wanted in [
            ("*a" * 30 + "*b", False), ("a*[!b]", True), ("*[]a]?", True), ("[a-c]*\\a", True), ("*[a", False),
        ]:
            equal(connection.execute(f"SELECT repeat('a', 200) GLOB '{pattern}'").fetchall(), [(wanted,)])

done()
