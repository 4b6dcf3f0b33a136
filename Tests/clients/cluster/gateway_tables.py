"""What drivers do with tables and streams beyond question and answer, through two gateways: COPY, long pipelines, notifications, subscriptions.

usage: gateway_tables.py PORT PORT
"""
import asyncio
import sys

import asyncpg
import psycopg

first, second = (f"postgresql://admin@127.0.0.1:{port}/leibrix" for port in sys.argv[1:])
one, two = (psycopg.connect(address, autocommit=True) for address in (first, second))

one.execute("CREATE TABLE items (id int PRIMARY KEY, name text)")
with one.cursor().copy("COPY items FROM STDIN") as copy:
    for number in range(100):
        copy.write_row((number, "copied"))

# COPY by Parse, Bind and Execute.
assert one.pgconn.exec_params(b"COPY items FROM STDIN", []).status == psycopg.pq.ExecStatus.COPY_IN
one.pgconn.put_copy_data(b"100\textended\n")
one.pgconn.put_copy_end()
assert one.pgconn.get_result().command_tuples == 1 and one.pgconn.get_result() is None


async def pipelines():
    connection = await asyncpg.connect(second)
    rows = [(number, "x" * 2000) for number in range(101, 200)]
    try:
        await connection.executemany("INSERT INTO items VALUES ($1, $2)", rows[:50] + [(0, "taken")] + rows[50:])
    except asyncpg.UniqueViolationError:
        await connection.executemany("INSERT INTO items VALUES ($1, $2)", rows)
    assert await connection.fetchval("SELECT count(*) FROM items") == 200
    await connection.close()


asyncio.run(pipelines())

ended = psycopg.connect(first, autocommit=True)
assert two.execute("SELECT pg_terminate_backend(%s)", [ended.info.backend_pid]).fetchone() == (True,)
while two.execute("SELECT 1 FROM pg_stat_activity WHERE pid = %s", [ended.info.backend_pid]).fetchone():
    pass
try:
    ended.execute("SELECT 1")
    sys.exit("a session that was ended goes on")
except psycopg.OperationalError:
    pass

one.execute("LISTEN news")
for word in ("a", "b"):
    two.execute(f"NOTIFY news, '{word}'")
    assert [note.payload for note in one.notifies(stop_after=1, timeout=120)] == [word]
assert one.execute("SELECT 1").fetchall() == [(1,)]

two.execute("CREATE MATERIALIZED VIEW item_count AS SELECT count(*) AS n FROM items")
rows = two.cursor().stream("SUBSCRIBE item_count AS OF EPOCH 0")
assert any(200 in row for row in rows)
one.execute("INSERT INTO items VALUES (200, 'late')")
assert any(201 in row for row in rows)
rows.close()
two.execute("DROP MATERIALIZED VIEW item_count")
two.execute("DROP TABLE items")
