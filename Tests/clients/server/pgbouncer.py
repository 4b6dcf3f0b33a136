"""Clients with prepared statements behind a real PgBouncer in transaction mode.

  pgbouncer.py LEIBRIX FOLDER
"""
import asyncio
import contextlib
import os
import signal
import sys
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor

import lakes
import asyncpg
import psycopg
from check import checked, done, equal
from own_server import Server, parquet_lake, refusal
from source_servers import eventually, free_port, running

program, folder = sys.argv[1:3]
# Pool `one` has a single server connection, which all its clients must share.
# The small cache makes PgBouncer close statements.
SETTINGS = """
[databases]
leibrix = host=127.0.0.1 port={server} pool_size=2
one = host=127.0.0.1 port={server} dbname=leibrix pool_size=1
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = {port}
unix_socket_dir =
auth_type = scram-sha-256
auth_file = {folder}/users.txt
pool_mode = transaction
max_prepared_statements = 8
ignore_startup_parameters = extra_float_digits
admin_users = app
server_check_delay = 0
query_wait_timeout = 60
"""


@contextlib.contextmanager
def pgbouncer(server_port):
    port = free_port()
    with tempfile.TemporaryDirectory() as own:
        os.chmod(own, 0o755)
        with open(f"{own}/users.txt", "w") as file:
            file.write('"app" "p"\n"acme" "p"\n')
        with open(f"{own}/pgbouncer.ini", "w") as file:
            file.write(SETTINGS.format(server=server_port, port=port, folder=own))
        user = ["-u", "nobody"] if os.getuid() == 0 else []
        with running([f"{lakes.root}/.deps/pgbouncer/pgbouncer", *user, f"{own}/pgbouncer.ini"], signal.SIGKILL):
            yield port


def connect(pool="leibrix", user="app", **more):
    """Prepares every statement at its first use."""
    return psycopg.connect(host="127.0.0.1", port=port, dbname=pool, user=user, password="p", autocommit=True,
                           prepare_threshold=0, **more)


def value(connection, sql, *parameters):
    return connection.execute(sql, parameters or None).fetchone()[0]


with Server(program, f"{folder}/server") as server, pgbouncer(server.port) as port:
    server.execute("CREATE USER app PASSWORD 'p'")
    server.execute("GRANT admin TO app")
    server.tenant("acme")
    eventually(connect, psycopg.OperationalError).close()

    @checked
    def follows_its_client():
        """a prepared statement follows its client to another server connection, also in a tenant's process"""
        for user in "app", "acme":
            with connect(user=user) as client, connect(user=user) as first, connect(user=user) as second:
                sql, backends = "SELECT pg_backend_pid(), %s::int + 1", []
                for holder in first, second:
                    holder.execute("BEGIN")
                    backends.append(value(holder, "SELECT pg_backend_pid()"))
                assert backends[0] != backends[1]
                # Only the connection that is released can serve the client.
                for holder, backend in zip((first, second), backends):
                    holder.execute("COMMIT")
                    equal(client.execute(sql, [1]).fetchone(), (backend, 2))
                    holder.execute("BEGIN")

    @checked
    def same_names():
        """clients that give one name to different statements share a connection, past the size of the cache"""
        with connect("one") as first, connect("one") as second:
            for turn in range(3):
                for number in range(12):
                    equal(value(first, f"SELECT %s::int + {number}", turn), turn + number)
                    equal(value(second, f"SELECT %s::text || '{number}'", "n"), f"n{number}")
            names = [row[0] for row in first.execute("SELECT name FROM pg_prepared_statements")]
            assert 0 < len(names) <= 9 and all(name.startswith("PGBOUNCER_") for name in names), names

    @checked
    def transfers():
        """six clients commit and roll back over two connections, and every commit counts once"""
        with connect() as client:
            client.execute("CREATE TABLE accounts (id int PRIMARY KEY, balance int)")
            with client.cursor().copy("COPY accounts FROM STDIN") as copy:
                for number in range(7):
                    copy.write_row((number, 0))

        def work(number):
            with connect() as client:
                for turn in range(20):
                    with client.transaction(force_rollback=turn % 4 == 0):
                        client.execute("UPDATE accounts SET balance = balance - %s WHERE id = 0", [number])
                        client.execute("UPDATE accounts SET balance = balance + %s WHERE id = %s", [number, number])

        with ThreadPoolExecutor(6) as threads:
            list(threads.map(work, range(1, 7)))
        equal(server.execute("SELECT balance FROM accounts ORDER BY id").fetchall(),
              [(-15 * 21,)] + [(15 * number,) for number in range(1, 7)])

    @checked
    def with_asyncpg():
        """asyncpg's statement cache, batches and cursors"""
        async def work(number):
            client = await asyncpg.connect(host="127.0.0.1", port=port, database="leibrix", user="app", password="p")
            await client.executemany("INSERT INTO visits VALUES ($1, $2)", [(number, page) for page in range(30)])
            count = await client.prepare("SELECT count(*) FROM visits WHERE visitor = $1 AND page < $2")
            for limit in range(10):
                equal(await count.fetchval(number, limit), limit)
            async with client.transaction():
                pages = client.cursor("SELECT page FROM visits WHERE visitor = $1 ORDER BY 1", number, prefetch=7)
                equal([row[0] async for row in pages], list(range(30)))
            await client.close()

        async def together():
            await asyncio.gather(*map(work, range(5)))

        server.execute("CREATE TABLE visits (visitor int, page int)")
        asyncio.run(together())

    @checked
    def failures():
        """an error in a Parse, a pipeline or a transaction leaves the connection usable for the next client"""
        with connect("one") as client, connect("one") as other:
            client.execute("CREATE TABLE keys (id int PRIMARY KEY)")
            for _ in range(2):
                equal(refusal(client, "SELECT * FROM later").sqlstate, "42P01")
            other.execute("CREATE TABLE later AS SELECT 5 AS n")
            equal(value(client, "SELECT * FROM later"), 5)
            with contextlib.suppress(psycopg.errors.UniqueViolation), client.transaction():
                client.cursor().executemany("INSERT INTO keys VALUES (%s)", [(1,), (2,), (1,), (3,)])
            other.cursor().executemany("INSERT INTO keys VALUES (%s)", [(4,), (5,)])
            equal(value(client, "SELECT sum(id) FROM keys"), 9)

    @checked
    def deallocated():
        """DEALLOCATE ALL and DISCARD ALL of one client leave the statements of another working"""
        with connect("one") as client, connect("one") as other:
            for sql in "DEALLOCATE ALL", "DISCARD ALL":
                equal(value(client, "SELECT %s::int * 2", 4), 8)
                other.execute(sql, prepare=False)
                equal(value(client, "SELECT %s::int * 2", 5), 10)

    @checked
    def tracked_settings():
        """each client keeps its time zone, date style and name, though they share one prepared statement"""
        sql = "SELECT '2024-03-01 00:30+00'::timestamptz::text, current_setting('application_name')"
        with connect("one", application_name="it's east") as east, connect("one", application_name="west") as west:
            east.execute("SET TimeZone = 'Asia/Tokyo'")
            west.execute("SET TimeZone = 'America/New_York'")
            with west.transaction(force_rollback=True):
                west.execute("SET TimeZone = 'Europe/Berlin'")
            with east.transaction():
                east.execute("SET LOCAL TimeZone = 'Europe/Berlin'")
            east.execute("SET DateStyle = 'ISO, DMY'")
            for _ in range(2):
                equal(east.execute(sql).fetchone(), ("2024-03-01 09:30:00+09", "it's east"))
                equal(west.execute(sql).fetchone(), ("2024-02-29 19:30:00-05", "west"))
                equal([value(client, "SELECT %s::text::date", "01/02/2024").month for client in (east, west)], [2, 1])

    @checked
    def local_settings():
        """a shared statement obeys the search path and the role that each transaction sets"""
        for name in "north", "south":
            server.execute(f"CREATE SCHEMA {name}; CREATE TABLE {name}.place AS SELECT '{name}'::text AS name")
        server.execute("CREATE ROLE guest; GRANT guest TO app")
        with connect("one") as client:
            for name in "north", "south", "north":
                with client.transaction():
                    client.execute(f"SET LOCAL search_path = {name}")
                    equal(value(client, "SELECT name FROM place"), name)
            equal(value(client, "SELECT name FROM north.place"), "north")
            with client.transaction(force_rollback=True):
                client.execute("SET LOCAL ROLE guest")
                equal(refusal(client, "SELECT name FROM north.place").sqlstate, "42501")
            equal(value(client, "SELECT current_user"), "app")

    @checked
    def session_state():
        """what the manual warns of: other settings and temporary tables stay with the server connection"""
        with connect("one") as client, connect("one") as other:
            client.execute("SET lock_timeout = '7s'")
            client.execute("CREATE TEMPORARY TABLE scratch AS SELECT 3 AS n")
            equal((value(other, "SHOW lock_timeout"), value(other, "SELECT n FROM scratch")), ("7s", 3))
            other.execute("DISCARD ALL", prepare=False)
            equal(refusal(client, "SELECT n FROM scratch").sqlstate, "42P01")

    @checked
    def altered():
        """a statement whose columns have changed fails until PgBouncer reconnects"""
        server.execute("CREATE TABLE widened AS SELECT 1 AS a")
        with connect("one") as client:
            equal(client.execute("SELECT * FROM widened").fetchall(), [(1,)])
        server.execute("ALTER TABLE widened ADD COLUMN b int")
        with connect("one") as client:
            assert "cached plan must not change result type" in str(refusal(client, "SELECT * FROM widened"))
        with connect("pgbouncer") as console:
            console.execute("RECONNECT", prepare=False)
            console.execute("WAIT_CLOSE", prepare=False)
        with connect("one") as client:
            equal(client.execute("SELECT * FROM widened").fetchall(), [(1, None)])

    @checked
    def refreshed():
        """a prepared query of a dataset sees its refresh"""
        for sql in parquet_lake(f"{folder}/lake").split(";"):
            server.execute(sql)
        with connect("one") as client:
            equal(value(client, "SELECT count(*) FROM t WHERE i >= %s", 5), 199_995)
            lakes.duckdb.sql(f"COPY (SELECT i, 0::UBIGINT AS h FROM range(9) r(i)) TO '{folder}/lake/t.parquet'")
            server.execute("REFRESH DATASET t")
            equal(value(client, "SELECT count(*) FROM t WHERE i >= %s", 5), 4)

    @checked
    def cancelled():
        """a cancel request reaches the statement"""
        def cancel(client):
            def is_running():
                assert value(server, "SELECT count(*) FROM pg_stat_activity WHERE query LIKE 'SELECT pg_sleep%' "
                                     "AND state = 'active'")

            eventually(is_running, AssertionError)
            client.cancel()

        with connect("one") as client:
            thread = threading.Thread(target=cancel, args=[client])
            thread.start()
            equal(refusal(client, "SELECT pg_sleep(600)").sqlstate, "57014")
            thread.join()
            equal(value(client, "SELECT 1"), 1)

done()
