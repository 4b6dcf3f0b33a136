"""Joins by key, keys added in place, repeated texts and thread priorities. usage: point_paths.py LEIBRIX FOLDER"""

import os
import random
import sys
from collections import Counter
from pathlib import Path

from answers import rows
from check import checked, done, equal, sized
from own_server import Server, refusal

program, folder = sys.argv[1:3]
SEED = 40
SCHEMA = """
CREATE TABLE item (shop int, id int, name text, price numeric(8,2), code char(4), stock int, PRIMARY KEY (shop, id));
CREATE UNIQUE INDEX ON item (name);
CREATE TABLE tag (name text PRIMARY KEY, weight float8);
CREATE TABLE line (id int PRIMARY KEY, shop int, item bigint, note text, paid numeric(8,2), day date);
INSERT INTO item SELECT i % 3, i / 3, 'n' || i, i * 0.25, 'c' || i % 9, nullif(i % 7, 0) FROM generate_series(0, 899) i;
INSERT INTO tag SELECT 'n' || i, i / 8.0 FROM generate_series(0, 1400, 2) i;
INSERT INTO line SELECT i, nullif(i % 5, 4), CASE i % 11 WHEN 0 THEN NULL WHEN 1 THEN 4294967297 ELSE i * 7 % 330 END,
    'n' || i % 40, i * 0.1, DATE '2026-01-01' + i FROM generate_series(1, 3000) i
"""
JOIN = "FROM line l JOIN item i ON i.shop = l.shop AND i.id = l.item WHERE"


def is_nested_loop(sql):
    return "for each outer row" in str(rows(server, "EXPLAIN " + sql))


def random_join(choices):
    low = choices.randrange(3000)
    keys = choices.choice([f"= {low}", f"BETWEEN {low} AND {low + 300}", f"IN ({low}, 1, 2, 11, 2)", "> 2950"])
    if choices.random() < 0.2:
        return f"SELECT l.id, note, weight FROM tag JOIN line l ON name = note WHERE l.id {keys}"
    source = choices.choice([JOIN, "FROM item i, line l WHERE i.shop = 1 AND l.item = i.id AND"])
    condition = choices.choice(["true", "stock < 4", "paid > price", "(stock IS NULL OR l.shop = 1)", "paid < 200"])
    items = ["count(*)", "count(DISTINCT stock)", "count(DISTINCT item)", "l.id, name, day, code", "paid, stock + l.id"]
    return f"SELECT {choices.choice(items)} {source} l.id {keys} AND {condition}"


with Server(program, folder, "--threads", "2") as server:
    server.execute(SCHEMA)

    @checked
    def joins():
        """joins by key give the rows that DuckDB gives, with a transaction's own changes"""
        choices = random.Random(SEED)
        server.execute("BEGIN; DELETE FROM item WHERE id % 10 = 3; UPDATE line SET item = item + 1 WHERE id % 4 = 0")
        for _ in range(sized(80, 2000)):
            sql = random_join(choices)
            scanned = sql + " LIMIT 100000"
            assert is_nested_loop(sql) and not is_nested_loop(scanned), sql
            equal((sql, Counter(rows(server, sql))), (sql, Counter(rows(server, scanned))))
        server.execute("ROLLBACK")

    @checked
    def other_joins():
        """outer joins, keys that are not unique and long ranges are left to DuckDB"""
        for sql, count in [
            ("SELECT count(*) FROM line l LEFT JOIN tag ON name = note WHERE l.id <= 10", 10),
            ("SELECT count(*) FROM line l JOIN item i ON i.shop = l.shop WHERE l.id = 1", 300),
            ("SELECT count(*) FROM line l JOIN tag ON name = note WHERE l.id > 0", 1500),
        ]:
            equal((rows(server, sql), is_nested_loop(sql)), ([(count,)], False))

    @checked
    def privileges():
        """a join needs SELECT on both tables, also when another session has planned it"""
        sql = f"SELECT name {JOIN} l.id = 2"
        for user, table in ("ana", "line"), ("ben", "item"):
            server.execute(f"CREATE USER {user} PASSWORD 'p'; GRANT SELECT ON {table} TO {user}")
            equal([rows(server, sql) for _ in range(3)], [[("n44",)]] * 3)
            equal({refusal(server.connect(user), text).sqlstate for text in [sql] * 3 + ["EXPLAIN " + sql]}, {"42501"})

    @checked
    def repeated_text():
        """a text that a session repeats follows other sessions' definitions and grants"""
        server.execute("CREATE TABLE polled (k int PRIMARY KEY); INSERT INTO polled VALUES (1)")
        server.execute("GRANT SELECT ON polled TO ana")
        reader, sql = server.connect("ana"), "SELECT * FROM polled WHERE k = 1"
        equal([rows(reader, sql) for _ in range(5)], [[(1,)]] * 5)
        server.execute("ALTER TABLE polled ADD v int DEFAULT 7")
        equal([rows(reader, sql) for _ in range(5)], [[(1, 7)]] * 5)
        server.execute("REVOKE SELECT ON polled FROM ana")
        equal(refusal(reader, sql).sqlstate, "42501")

    @checked
    def added_key():
        """ADD PRIMARY KEY checks the rows, can be rolled back, and does not rewrite the table"""
        add = "ALTER TABLE keyed ADD PRIMARY KEY (a, b)"
        server.execute("CREATE TABLE keyed AS SELECT i / 4 AS a, i % 4 AS b FROM generate_series(0, 9999) i")
        server.execute(f"BEGIN; {add}; ROLLBACK")
        server.execute("INSERT INTO keyed VALUES (NULL, 1), (0, 0)")
        equal(refusal(server, add).sqlstate, "23502")
        server.execute("DELETE FROM keyed WHERE a IS NULL")
        equal(refusal(server, add).diag.message_primary, 'could not create unique index "keyed_pkey"')
        earlier = server.connect()
        earlier.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM keyed")
        server.execute(f"BEGIN; DELETE FROM keyed WHERE a = 0; {add}; INSERT INTO keyed VALUES (0, 0); COMMIT")
        equal(rows(earlier, "SELECT count(*) FROM keyed WHERE a = 0 AND b = 0"), [(2,)])
        # After a rewrite this would be 40001.
        equal(refusal(earlier, "INSERT INTO keyed VALUES (5, 1)").sqlstate, "23505")

    @checked
    def priorities():
        """DuckDB's threads run below the event loops and the log's writer"""
        base, found = os.getpriority(os.PRIO_PROCESS, server.process.pid), set()
        for task in Path(f"/proc/{server.process.pid}/task").iterdir():
            try:
                found.add(((task / "comm").read_text().strip(), os.getpriority(os.PRIO_PROCESS, int(task.name))))
            except OSError:  # The thread has ended.
                continue
        wanted = {"loop-0": base, "wal": base, "engine": min(base + 5, 19), "duckdb": min(base + 5, 19)}
        equal({entry for entry in found if entry[0] in wanted}, set(wanted.items()))


with Server(program, folder) as server:

    @checked
    def recovered_key():
        """the added key holds after kill -9"""
        equal(rows(server, "SELECT count(*) FROM keyed"), [(9997,)])
        for values, state in ("0, 0", "23505"), ("7, 3", "23505"), ("NULL, 1", "23502"):
            equal(refusal(server, f"INSERT INTO keyed VALUES ({values})").sqlstate, state)


done()
