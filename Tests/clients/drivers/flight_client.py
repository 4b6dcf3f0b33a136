"""Arrow Flight by pyarrow and ADBC, beside DuckDB's own Arrow of the same files.

  flight_client.py FLIGHT_PORT PG_PORT LAKE EXTENSIONS
"""
import base64
import sys

import duckdb
import psycopg
import pyarrow as pa
from adbc_driver_manager import dbapi
from check import check, done, equal
from pyarrow import flight

port, pg_port, lake, extensions = sys.argv[1:]
client = flight.connect(f"grpc://127.0.0.1:{port}")
duckdb.sql("SET TimeZone = 'UTC'")


def describe(sql, *headers):
    return client.get_flight_info(flight.FlightDescriptor.for_command(sql), flight.FlightCallOptions(headers=list(headers)))


def read(info):
    table = client.do_get(info.endpoints[0].ticket).read_all()
    table.validate(full=True)
    equal(table.schema, info.schema)
    return table


def refusal(action):
    try:
        action()
    except pa.ArrowException as error:
        return type(error).__name__
    return None


def as_duckdb_has_it(name):
    own = duckdb.sql(f"FROM '{lake}/{name}.parquet' ORDER BY 1").arrow().read_all()
    got = read(describe(f"SELECT * FROM {name} ORDER BY 1;"))
    return equal([column for column in own.column_names if got[column] != own[column]], [])


def cancelled():
    ticket = describe("SELECT i FROM range(100000000000) t(i)").endpoints[0].ticket
    reader = client.do_get(ticket)
    reader.read_chunk()
    equal([result.body for result in client.do_action(("cancel_query", ticket.ticket))], [b"cancelled"])
    # read_all() would take the cancelled call for Ctrl-C.
    return equal(refusal(lambda: sum(1 for _ in reader)), "FlightCancelledError")


def by_epoch_token():
    [snapshot] = read(describe("SELECT snapshot_id FROM leibrix.datasets WHERE dataset = 'orders' LIMIT 1"))[0].to_pylist()

    def count(token):
        options = flight.FlightCallOptions(headers=[(b"x-epoch-token", token.encode())])
        return client.do_get(flight.Ticket("SELECT count(*) FROM orders"), options).read_all()[0].to_pylist()

    equal(count(f"orders={snapshot}"), [5000])
    return equal([refusal(lambda: count(token)) for token in (f"orders={snapshot}0", "orders")], ["FlightUnavailableError", "ArrowInvalid"])


def by_adbc():
    with dbapi.connect(driver=f"{extensions}/libadbc_driver_flightsql.so", db_kwargs={"uri": f"grpc://127.0.0.1:{port}"}, autocommit=True) as connection:
        with connection.cursor() as cursor:
            cursor.execute("SELECT count(*) FROM orders")
            return equal(cursor.fetchall(), [(5000,)])


def by_copy():
    with psycopg.connect(f"postgresql://admin@127.0.0.1:{pg_port}/leibrix") as connection:
        with connection.cursor().copy("COPY (SELECT 10.50::numeric AS n, NULL::int[] AS a) TO STDOUT (FORMAT arrow)") as copy:
            [row] = pa.ipc.open_stream(b"".join(bytes(piece) for piece in copy)).read_all().to_pylist()
            return equal((str(row["n"]), row["a"]), ("10.50", None))


for name in ("types", "nested", "edge", "empty", "events"):
    check(f"{name} has DuckDB's types and values", lambda: as_duckdb_has_it(name))
check("more rows than may wait for a client", lambda: equal(read(describe("SELECT repeat('x', 1000) FROM range(20000)")).num_rows, 20000))
check("describing runs nothing", lambda: equal(describe("SELECT error(name)::int AS e FROM people").schema.names, ["e"]))
check("relations are listed", lambda: equal([read(info).num_rows for info in client.list_flights() if info.descriptor.path == [b"public", b"depts"]], [7]))
check("a schema alone", lambda: equal(client.get_schema(flight.FlightDescriptor.for_path("edge")).schema.names, ["id", "s"]))
check("health", lambda: equal([result.body for result in client.do_action("health_check")], [b"OK"]))
check("a reading is cancelled", cancelled)
check("an unknown relation", lambda: equal(refusal(lambda: describe("SELECT * FROM nowhere")), "ArrowKeyError"))
check("another tenant", lambda: equal(refusal(lambda: describe("SELECT 1", (b"x-tenant-id", b"other"))), "FlightUnauthorizedError"))
check("a stranger", lambda: equal(refusal(lambda: describe("SELECT 1", (b"authorization", b"Basic " + base64.b64encode(b"who:what")))), "FlightUnauthenticatedError"))
check("an epoch token", by_epoch_token)
check("Flight SQL by ADBC", by_adbc)
check("COPY as Arrow", by_copy)
done()
