"""Inputs that are mistyped, ambiguous, deep or large."""
import datetime
import json
from functools import partial

from check import check, checked, done, equal
from statements import Client

db = Client()
db.run("""CREATE TABLE items (id int PRIMARY KEY, v text, a int[], doc jsonb);
          INSERT INTO items VALUES (1, '1', NULL, '{"flags": {"a": 1}}')""")
DEEP = 20_000
BRACES = "{" * DEEP + "1" + "}" * DEEP

for state, statements in {
    "42804": [
        "DELETE FROM items WHERE id = 1 OR 2", "DELETE FROM items WHERE id", "DELETE FROM items WHERE id = 1 AND 2",
        "UPDATE items SET id = 60 AND v = '9'", "UPDATE items SET v = CASE WHEN 1.5 THEN 'x' END WHERE id = 1",
        "INSERT INTO items SELECT 2 WHERE NOT 0", "WITH d AS (DELETE FROM items WHERE 1 RETURNING 1) SELECT * FROM d",
        "MERGE INTO items USING (SELECT 1 AS k) s ON k WHEN MATCHED THEN DELETE",
        "INSERT INTO items VALUES (1) ON CONFLICT (id) DO UPDATE SET v = 'x' WHERE 1",
        "SET LOCAL sql_dialect = duckdb; DELETE FROM items WHERE id = 1 OR 2",
    ],
    "22004": [
        "UPDATE items SET doc = doc #- ARRAY['flags', NULL]", "SELECT jsonb_set(doc, '{flags,NULL}', '1') FROM items",
        "SELECT jsonb_insert(doc, '{NULL,b}', '1') FROM items",
    ],
    "54000": [
        f"SELECT '{BRACES}'::int[]", f"SELECT '{{1,{BRACES}}}'::int[]", f"SELECT [1], '{BRACES}'::int[]",
        f"INSERT INTO items VALUES (2, random(), '{BRACES}')", f"CREATE TABLE deep (a int{'[]' * DEEP})",
    ],
    "54001": [
        f"DO '{'BEGIN ' * DEEP}{'END; ' * DEEP}'", f"DO 'BEGIN {'IF true THEN ' * DEEP}{'END IF; ' * DEEP} END'",
        f"UPDATE items SET doc{'[0]' * 1001} = '1'",
        "SET my.code = $x$DO $$ BEGIN EXECUTE current_setting('my.code'); END $$$x$; "
        "DO $$ BEGIN EXECUTE current_setting('my.code'); END $$",
    ],
}.items():
    for sql in statements:
        check(f"{state}: {sql[:70]}", partial(db.refuses, sql, state))


@checked
def accepted():
    """what lies just inside these rules still works"""
    db.gives("SELECT id FROM items WHERE 1", 1)
    db.gives("SELECT doc #- '{missing,NULL}' FROM items", {"flags": {"a": 1}})
    db.gives(f"SELECT 'int{'[]' * DEEP}'::regtype::text", "integer[]")
    db.run(f"DO 'BEGIN {'IF true THEN ' * 99}NULL; {'END IF; ' * 99} END'")


@checked
def short_years():
    """a text column with a year of two digits is read by DateStyle"""
    day = datetime.date(2025, 3, 4)
    db.run("CREATE TABLE imports (day text); INSERT INTO imports VALUES ('03/04/25'), ('03-04-25 10:00')")
    db.gives("SELECT day::date FROM imports", day, day)
    db.gives("SELECT DISTINCT day::timestamp::date, day::timestamptz::date FROM imports", (day, day))
    db.refuses("SELECT replace(day, '03', '13')::date FROM imports", "22008")
    db.run("CREATE MATERIALIZED VIEW imported AS SELECT day::date FROM imports")
    db.gives("SELECT * FROM imported", day, day)
    db.run("DROP MATERIALIZED VIEW imported")
    for setting, read in [("DateStyle = 'ISO, DMY'", "2025-04-03"), ("sql_dialect = duckdb", "0003-04-25")]:
        with Client() as other:
            other.run(f"SET {setting}")
            other.gives("SELECT DISTINCT day::date::text FROM imports", read)
    db.run("ALTER TABLE imports ALTER day TYPE date USING day::date")
    db.gives("SELECT day FROM imports", day, day)


@checked
def accessors():
    """JSON paths and negative subscripts are PostgreSQL's over a table, and refused over a source"""
    query = """SELECT doc->>'$.a[0]' AS path, len(CAST(doc->'$.a' AS JSON[])) AS items, doc->>'$ref' AS key,
               (string_split(tags, ','))[-1] AS last, (string_split(tags, ','))[-n] AS computed FROM """
    row = (None, None, "r", None, None)
    db.run("CREATE SOURCE a_source (doc json, tags text, n int)")
    db.refuses(f"CREATE MATERIALIZED VIEW of_source AS {query} a_source", "0A000")
    db.run("CREATE TABLE a_table (doc json, tags text, n int)")
    db.run(f"CREATE MATERIALIZED VIEW of_table AS {query} a_table")
    db.run("""INSERT INTO a_table VALUES ('{"a": [7, 8], "$ref": "r"}', 'a,b,c', 2)""")
    db.gives("SELECT * FROM of_table", row)
    db.gives(query + "a_table", row)


@checked
def long_lists():
    """long lists are planned without deep chains, or as one constant"""
    db.run("CREATE TABLE grid AS SELECT g AS id, g::text AS v FROM generate_series(-1, 3000) g")
    pairs = "SELECT count(*) FROM grid WHERE " + " OR ".join(f"(id = {i} AND v = '{i | 1}')" for i in range(1000))
    db.gives(pairs, 500)
    assert "(" * 100 not in "".join(db.column("EXPLAIN " + pairs))
    odd = ", ".join(str(i) for i in range(-1, 40_000, 2))
    db.gives(f"SELECT count(*) FROM grid WHERE id IN ({odd})", 1501)
    equal(db.run(f"DELETE FROM grid WHERE id NOT IN ({odd})").rowcount, 1501)


@checked
def large_jsonb():
    """jsonb is read without a tree, and functions that need one have a limit"""
    text = '{"bb": {"z": 1e2, "y": [], "z": {}}, "a": [1, {"k": null}], "c": "\\u00e9", "a": [true, -0.0]}'
    canonical = '{"a": [true, 0.0], "c": "é", "bb": {"y": [], "z": {}}}'
    db.run("INSERT INTO items (id, doc) VALUES (5, %s)", [text])
    db.gives("SELECT doc::text, %s::jsonb::text FROM items WHERE id = 5", (canonical, canonical), parameters=[text])
    large = json.dumps([[]] * 4_000_001)
    db.gives("SELECT length(%s::jsonb::text)", len(large), parameters=[large])
    db.refuses("SELECT json_strip_nulls(%s::json)", "54000", parameters=[large])


done()
