"""Operators of arrays, ranges, points and other types answer as in PostgreSQL, on mirrors and datasets.

usage: typed_operators.py LEIBRIX FOLDER [CHECK...]
"""

from check import done, equal
from peers import Leibrix, Postgres, checked, running

ROWS = """
    CREATE EXTENSION citext;
    CREATE TABLE things AS
    SELECT i AS id, nullif(i % 7, 6) AS n, timestamptz '2026-03-01' + nullif(i, 9) * interval '6 hours' AS at,
        CASE WHEN i % 9 > 0 THEN (ARRAY[i % 5, nullif(i % 3, 1), 4])[:i % 4] END AS ns,
        CASE WHEN i > 1 THEN point(i / 4.0, 10 - i) END AS spot, (ARRAY['a_b', 'axb', 'A_B', 'a%b'])[1 + i % 4] AS code
    FROM generate_series(1, 40) i;
    ALTER TABLE things ADD PRIMARY KEY (id)"""


def same(sql, parameters=None, relation="things", binary=False):
    got = server.execute(sql.replace("things", relation), parameters, binary=binary).fetchall()
    equal((sql, got), (sql, source.execute(sql, parameters, binary=binary).fetchall()))


def same_condition(condition, parameters=None, relation="things"):
    same(f"SELECT id, {condition} FROM things ORDER BY id", parameters, relation)
    same(f"SELECT count(*), sum(id) FROM things WHERE {condition}", parameters, relation)


with running:
    source, server = Postgres(), Leibrix()
    source.execute(ROWS)
    server.run(f"""CREATE CATALOG shop WITH (type = 'postgres', {source.options});
        CREATE MIRROR things FROM shop.things;
        CREATE DATASET loaded FROM shop.things WITH (dialect = 'postgres');
        CREATE DATASET ducks FROM shop.things WITH (dialect = 'duckdb');
        REFRESH DATASET loaded;
        REFRESH DATASET ducks""")
    server.is_sound("things")

    @checked
    def age():
        """age counts from the session's date, which at any hour is not UTC's in one of these zones"""
        ages = "age(current_date), age(current_date::timestamp), age(current_date - id), age(NULL::date)"
        for zone in "Pacific/Pago_Pago", "Pacific/Kiritimati", "UTC":
            server.execute(f"SET TimeZone = '{zone}'")
            for relation in "things", "loaded", "ducks":
                same(f"SELECT {ages} FROM things WHERE id = 3", relation=relation)

    @checked
    def arrays():
        """containment and overlap, with few elements and with many"""
        many = ", ".join(["n"] * 20)
        for kind in "int", "bigint", "text", "numeric", "numeric(30, 2)", "float8":
            for sought in "n", "n, 4", many, "":
                both = f"ns::{kind}[] {{}} ARRAY[{sought}]::{kind}[]".format
                same(f"SELECT ({both('@>')}) IS TRUE, {both('<@')}, {both('&&')} FROM things ORDER BY id")
        same("""WITH vans AS (SELECT n, array_agg(md5(id::text)::uuid) AS ids FROM things WHERE id < 30 GROUP BY 1)
                SELECT v.n, sum(id) FROM vans v JOIN things ON ids @> ARRAY[md5(id::text)::uuid]
                GROUP BY 1 ORDER BY 1""")

    @checked
    def ranges():
        """a value in a range that is constant, a parameter, or made for each row"""
        for bounds in "[)", "[]", "(]", "()":
            same_condition(f"at <@ tstzrange('2026-03-02', '2026-03-04', '{bounds}')", relation="loaded")
            same_condition(f"int4range(n, n + id % 3, '{bounds}') @> nullif(id % 8, 7)")
            same_condition(f"numrange(1.50, 10, '{bounds}') @> id / 2.0")
        for span in "'[2,)'", "'(,3]'", "'(,)'", "'empty'", "NULL":
            same_condition(f"NOT n <@ {span}::int4range")
        for days in ("2026-03-02", "2026-03-04"), ("2026-03-05", None), ("2026-03-02", "2026-03-02"):
            for relation in "things", "loaded":
                same_condition("at <@ tstzrange(%s, %s)", days, relation)
        same_condition("id <@ '{[1,3),[5,9),[30,)}'::int4multirange")
        same_condition("numrange(n, 7) @> id / 2.0")
        same_condition("at::date <@ daterange('2026-03-02', '2026-03-04', '[]')")
        same_condition("int4range(n, 7) && int4range(1, 3)")
        server.refuses("SELECT count(*) FROM things WHERE int4range(id, 3) @> n", "lower bound must be less")
        plan = str(server.rows("EXPLAIN SELECT id FROM loaded WHERE at <@ tstzrange('2026-03-02', '2026-03-04')"))
        assert "<@" not in plan, plan

    @checked
    def points():
        """a point's subscripts are its coordinates"""
        for relation in "things", "loaded", "ducks":
            same("SELECT spot[0], spot[1], spot[2], spot[n] FROM things ORDER BY id", relation=relation)
            same("SELECT max(spot[0]), avg(spot[1]) FROM things WHERE spot[1] < 5", relation=relation)
        for binary in False, True:
            same("SELECT spot, spot::text, ' 1.50, 2e0'::point FROM things ORDER BY id", binary=binary)
        server.refuses("SELECT '(1,b)'::point", "invalid input syntax for type point")
        server.refuses("SELECT (spot::text)[1] FROM things", "a point that is stored as text")
        equal(server.rows("SELECT code[1], length(spot) FROM things WHERE spot = '(1,6)'"), [("a", 5)])
        server.execute("CREATE MATERIALIZED VIEW spots AS SELECT id, spot, spot[1] AS y FROM things")
        source.execute("UPDATE things SET spot = '(7,8)' WHERE id = 1")
        server.expect("SELECT spot, y FROM spots WHERE id = 1", [("(7,8)", 8)])
        server.execute("CREATE TABLE copied AS SELECT * FROM things")
        same("SELECT spot FROM things ORDER BY id", relation="copied")

    @checked
    def modes():
        """mode counts equal values together, however they are written"""
        for kind, values in {
            "citext": ["Ann", "ann", "ANN", "bo", "bo"],
            "numeric": ["1.5", "1.50", "1.500", "1", "1"],
            "interval": ["1 mon", "30 days", "720 hours", "1 day", "1 day"],
        }.items():
            rows = ", ".join(f"({place}, '{value}'::{kind})" for place, value in enumerate(values))
            mode = "mode() WITHIN GROUP (ORDER BY v)"
            same(f"""SELECT g, {mode} = '{values[0]}', {mode} FILTER (WHERE i > 1), count(*)
                     FROM (VALUES {rows}, (5, NULL)) t(i, v), generate_series(1, 2) g GROUP BY 1 ORDER BY 1""")

    @checked
    def tuple_ids():
        """tid is ordered by its numbers"""
        ids = "(VALUES ('(9,10)'::tid), ('(10,1)'), ('(9,2)'), (NULL)) t(i)"
        for binary in False, True:
            same(f"SELECT i, i < '(10,0)', i BETWEEN '(9,3)' AND '(100,0)' FROM {ids} ORDER BY i", binary=binary)
        same(f"SELECT min(i), max(i) FROM {ids}")
        server.refuses("SELECT '(1,x)'::tid < '(2,1)'", "invalid input syntax for type tid")
        for peer in source, server:
            peer.execute("CREATE TABLE twins AS SELECT i, i % 7 AS n FROM generate_series(1, 30) i")
            peer.execute("DELETE FROM twins WHERE ctid NOT IN (SELECT min(ctid) FROM twins GROUP BY n)")
            peer.execute("DELETE FROM twins WHERE ctid = ANY (ARRAY(SELECT ctid FROM twins ORDER BY i LIMIT 2))")
            peer.execute("DELETE FROM twins WHERE ctid = %s", peer.rows("SELECT max(ctid) FROM twins")[0])
        same("SELECT i FROM twins ORDER BY ctid")


done()
