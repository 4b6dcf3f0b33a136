"""Flight SQL by ADBC, and by pyarrow for the calls that ADBC does not make.

flight_sql.py EXECUTABLE serve|tenant|gateway
"""

import atexit
import datetime as dt
import sys
from concurrent.futures import ThreadPoolExecutor
from decimal import Decimal

import pyarrow as pa
from check import checked, done, equal
from deployment import PASSWORD, Deployment, eventually, failure, refused
from pyarrow import flight

server = Deployment(*sys.argv[1:])
atexit.register(server.close)
server.execute("CREATE TABLE parent (id int PRIMARY KEY, name text)")
server.execute("CREATE TABLE child (id int PRIMARY KEY, parent int REFERENCES parent ON DELETE CASCADE)")
connection = server.adbc()
client = flight.connect(f"grpc://127.0.0.1:{server.ports['flight']}")
ENDLESS = "SELECT sum(hash(i)) AS endless FROM range(1000000000000) t(i)"


def rows(sql, parameters=None, on=connection):
    with on.cursor() as cursor:
        cursor.execute(sql, parameters)
        return cursor.fetchall()


def log_in(user):
    return flight.FlightCallOptions(headers=[client.authenticate_basic_token(user, PASSWORD)])


def message(*fields):
    """Fields 1, 2 … of a protocol buffer: small numbers, short texts, or None."""
    out = b""
    for number, value in enumerate(fields, 1):
        if isinstance(value, int):
            out += bytes([number << 3, value])
        elif value is not None:
            data = value.encode() if isinstance(value, str) else value
            out += bytes([number << 3 | 2, len(data) & 127 | 128, len(data) >> 7]) + data
    return out


def describe(name, *fields):
    command = message("type.googleapis.com/arrow.flight.protocol.sql.Command" + name, message(*fields))
    return client.get_flight_info(flight.FlightDescriptor.for_command(command), ana)


def fetch(name, *fields):
    info = describe(name, *fields)
    table = client.do_get(info.endpoints[0].ticket, ana).read_all()
    table.validate(full=True)
    equal(table.schema, info.schema)
    return [tuple(row.values()) for row in table.to_pylist()]


def act(name, *fields):
    return b"".join(result.body.to_pybytes() for result in client.do_action((name, message(*fields)), ana))


ana = log_in("ana")


@checked
def logins():
    """a password over TLS; wrong passwords and tokens are refused"""
    with server.adbc(tls=True) as secure:
        equal(rows("SELECT current_user", on=secure), [("ana",)])
    refused("authentication failed", server.adbc, password="wrong")
    forged = flight.FlightCallOptions(headers=[(b"authorization", b"Bearer abc")])
    refused("Unauthenticated", client.list_actions, forged)


@checked
def rights():
    """a token has its user's rights, and ends with the password"""
    server.add_user("bob")
    bob = log_in("bob")
    refused("permission denied", lambda: client.do_get(flight.Ticket("SELECT * FROM parent"), bob).read_all())
    server.admin("ALTER USER bob PASSWORD 'other'")
    eventually(lambda: not server.accepts("bob"))
    refused("Unauthenticated", client.list_actions, bob)


@checked
def parameters():
    """prepared statements take $n and ?"""
    values = (7, 1.5, "it's é", True, dt.date(2024, 2, 29), dt.datetime(2024, 1, 1, 1, 2, 3, 4), b"\0\xff", None)
    equal(rows("SELECT ?, ?, ?, ?, ?, ?, ?, ?", values), [values])
    equal(rows("SELECT substr('hello', $1), 2 = ANY($2)", (3, [1, 2])), [("llo", True)])
    equal(rows("""SELECT '{"a":1}'::jsonb ? 'a', '?' WHERE 1=?""", (1,)), [(True, "?")])
    equal(rows("SELECT $1::int * 2", pa.record_batch({"n": [1, 2]})), [(2,), (4,)])
    refused("2 parameters", rows, "SELECT $1, $2", (1,))
    with connection.cursor() as cursor:
        equal(cursor.adbc_prepare("SELECT * FROM parent WHERE id = $1").types, [pa.int32()])
        equal(cursor.adbc_execute_schema("SELECT * FROM parent").names, ["id", "name"])


@checked
def updates():
    """changes run once, fetched or not, and a batch is atomic"""
    with connection.cursor() as cursor:
        cursor.executemany("INSERT INTO parent VALUES (?, ?)", [(1, "a"), (2, None)])
        equal(cursor.rowcount, 2)
        refused("duplicate", cursor.executemany, "INSERT INTO parent (id) VALUES (?)", [(9,), (1,)])
        cursor.execute("INSERT INTO parent VALUES (3, 'c')")
        cursor.execute("INSERT INTO parent VALUES (?, 'd') RETURNING id", (4,))
    for sql in "COPY parent FROM STDIN", "COPY parent TO STDOUT":
        refused("COPY has no client", rows, sql)
    equal(rows("DELETE FROM parent WHERE id = 2 RETURNING id"), [(2,)])
    equal(rows("SELECT id FROM parent ORDER BY 1"), [(1,), (3,), (4,)])


@checked
def reads_by_key():
    """rows by key and of RETURNING have the types that were announced"""
    rows("CREATE TABLE typed (id int PRIMARY KEY, d numeric(9, 2), s smallint, r real, a int[], t timestamp(3))")
    wanted = [(1, Decimal("1.50"), 2, 0.5, [1], dt.datetime(2024, 1, 1))]
    equal(rows("INSERT INTO typed VALUES (?, ?, ?, ?, ?, ?) RETURNING *", wanted[0]), wanted)
    equal(rows("SELECT * FROM typed WHERE id = ?", (1,)), wanted)
    for columns in "d * 2, s + 1, r * 2, 1.50, NULL", "count(*), sum(d), sum(s), max(d), avg(r)", "d + 10.125, 1.5":
        sql = f"SELECT {columns} FROM typed WHERE id = 1"
        equal([*map(str, rows(sql)[0])], [*map(str, server.execute(sql).fetchone())])


@checked
def numerics():
    """a numeric without a precision is a decimal, or an error, or on request a text"""
    sql = "SELECT avg(i), 2 / 3.0, -sum(i::bigint), extract(year FROM date '2024-01-01'), ARRAY[avg(i)], NULL::numeric"
    sql += " FROM generate_series(1, 2) i"
    equal(rows(sql), [(Decimal("1.5"), Decimal("0.666666666666666667"), -3, 2024, [Decimal("1.5")], None)])
    equal(describe("StatementQuery", "SELECT avg(1)").schema.types, [pa.decimal128(38, 18)])
    largest = "9" * 20 + "." + "9" * 18
    equal(rows(f"SELECT '{largest}'::numeric, 0.0::numeric"), [(Decimal(largest), 0)])
    for value in "NaN", "-Infinity", "1e20", largest + "5", "1e-19":
        refused("flight_numeric", rows, f"SELECT '{value}'::numeric")
    long = "0.1234567890123456789012345"
    server.execute(f"CREATE TABLE wide (x numeric(50, 25)); INSERT INTO wide VALUES ({long})")
    equal(rows(f"SELECT x, {long}::numeric(50, 25), 0.5::numeric(60, 40) FROM wide"),
          [(Decimal(long), Decimal(long), Decimal("0.5"))])
    server.execute("DROP TABLE wide")
    for value in "'1e13'::numeric(50, 25)", f"'0.1{'0' * 38}1'::numeric(60, 40)", f"'{10**38}'::hugeint":
        refused("does not fit", rows, f"SELECT {value}")
    with server.adbc() as own:
        own.adbc_connection.set_options(**{"adbc.flight.sql.session.option.flight_numeric": "text"})
        equal(rows("SELECT 'NaN'::numeric, avg(2)", on=own), [("NaN", "2.0000000000000000")])


@checked
def stale_rows():
    """a response header tells of a dataset that may be stale"""
    heard = []

    class Listener(flight.ClientMiddlewareFactory):
        def start_call(self, info):
            return Headers()

    class Headers(flight.ClientMiddleware):
        def received_headers(self, headers):
            heard.extend(headers.get("leibrix-warning", []))

    server.add_stale_dataset("old")
    listening = flight.connect(f"grpc://127.0.0.1:{server.ports['flight']}", middleware=[Listener()])
    for sql in "SELECT 1", "SELECT id FROM old", "SELECT 2":
        equal(listening.do_get(flight.Ticket(sql), ana).read_all().num_rows, 1)
    (warning,) = heard
    assert 'dataset "old" may be stale' in warning, warning
    server.execute("DROP DATASET old")


@checked
def transactions():
    """commit, rollback, a dropped result, an error, a disconnect"""
    with server.adbc(autocommit=False) as own, own.cursor() as cursor:
        for number, end in (1, own.commit), (2, own.rollback), (3, own.commit):
            cursor.execute("INSERT INTO child (id) VALUES (?)", (number,))
            with own.cursor() as reader:
                reader.execute("SELECT * FROM range(1000000000000)")
                equal(reader.fetchone(), (0,))
            equal(rows("SELECT id FROM child WHERE id = ?", (number,)), [])
            end()
        failure(cursor.execute, "INSERT INTO child (id) VALUES (1)")
        own.rollback()
        cursor.execute("INSERT INTO child (id) VALUES (4)")
    server.execute("INSERT INTO child (id) VALUES (4)")
    with server.adbc(autocommit=False) as own, own.cursor() as cursor:
        insert = "INSERT INTO child (id) VALUES (?)"
        cursor.execute(insert, (5,))
        own.rollback()
        refused("duplicate", cursor.execute, insert, (1,))
        refused("rolled back", own.commit)
        refused("rolled back", cursor.execute, insert, (6,))
    equal(rows("SELECT id FROM child ORDER BY 1"), [(1,), (3,), (4,)])


@checked
def savepoints():
    """savepoints"""
    transaction = act("BeginTransaction")[-32:]
    describe("StatementQuery", "DELETE FROM child WHERE id = 1", transaction)
    savepoint = act("BeginSavepoint", transaction, "s")[-65:]
    describe("StatementQuery", "DELETE FROM child", transaction)
    act("EndSavepoint", savepoint, 2)
    act("EndTransaction", transaction, 1)
    equal(fetch("StatementQuery", "SELECT count(*) FROM child"), [(2,)])
    refused("transaction is unknown", describe, "StatementQuery", "SELECT 1", transaction)


@checked
def ingest():
    """bulk ingest keeps every value, in each mode"""
    moment = dt.datetime(1969, 12, 31, 23, 59, 58, 5000)
    samples = [
        (-128, pa.int8()), (2**32 - 1, pa.uint32()), (2**64 - 1, pa.uint64()), (-(2**63), pa.int64()),
        (1.5, pa.float32()), (0.1, pa.float64()), (float("inf"), pa.float64()), (True, pa.bool_()),
        ("a\tb\n\\N\r", pa.string()), ("", pa.large_string()), ("longer than a view", pa.string_view()),
        (b"\0\\", pa.binary()), (b"ab", pa.binary(2)), (Decimal("-1.05"), pa.decimal128(20, 2)),
        (moment.date(), pa.date32()), (moment.date(), pa.date64()), (moment.time(), pa.time32("ms")),
        (moment, pa.timestamp("ms")), (moment.replace(tzinfo=dt.UTC), pa.timestamp("us", "UTC")),
        (pa.MonthDayNano([1, -2, 3000]), pa.month_day_nano_interval()), (None, pa.null()),
        (['"{', None, "NULL"], pa.list_(pa.string())), ([1, 2], pa.list_(pa.int32(), 2)),
        ("label", pa.dictionary(pa.int8(), pa.string())),
    ]  # fmt: skip
    table = pa.table({f'C"{n}': pa.array([value, None], kind) for n, (value, kind) in enumerate(samples)})
    with connection.cursor() as cursor:
        equal(cursor.adbc_ingest("All Types", table), 2)
        equal(rows('SELECT * FROM "All Types" ORDER BY 1'), [tuple(row.values()) for row in table.to_pylist()])
        refused("already exists", cursor.adbc_ingest, "All Types", table)
        refused("does not exist", cursor.adbc_ingest, "missing", table, mode="append")
        refused("not supported", cursor.adbc_ingest, "nested", pa.table({"s": [{"a": 1}]}))
        for mode, count in ("append", 4), ("create_append", 6), ("replace", 2):
            cursor.adbc_ingest("All Types", table, mode=mode)
            equal(rows('SELECT count(*) FROM "All Types"'), [(count,)])
        large = pa.Table.from_batches([pa.record_batch({"s": ["x" * 1000] * 400})] * 4)
        equal(cursor.adbc_ingest("large", large, temporary=True), 1600)
        equal(rows("SELECT count(*) FROM large"), [(1600,)])
    with connection.cursor() as cursor:
        refused("duplicate", cursor.adbc_ingest, "child", pa.table({"id": [70, 70]}), mode="append")
    equal(rows("SELECT id FROM child WHERE id = 70"), [])


@checked
def nanoseconds():
    """a parameter keeps its nanoseconds beside a column that has them, and is cut to microseconds elsewhere"""

    def at(nanos):
        return pa.record_batch({"at": pa.array([nanos], pa.timestamp("ns"))})

    rows("CREATE TEMPORARY TABLE ticks (id int, fine timestamp_ns, coarse timestamp)")
    rows("INSERT INTO ticks VALUES (1, '1970-01-01 00:00:00.000001', '1970-01-01 00:00:00.000001')")
    rows("INSERT INTO ticks VALUES (2, '1970-01-01 00:00:00.000001750', '1970-01-01 00:00:00.000002')")
    with connection.cursor() as cursor:
        cursor.executemany("INSERT INTO ticks (id, fine) VALUES (3, $1)", at(-250))
    equal(rows("SELECT id FROM ticks WHERE fine = $1", at(1750)), [(2,)])
    equal(rows("SELECT id FROM ticks WHERE coarse = $1", at(1750)), [(1,)])
    equal(rows("SELECT epoch_ns(fine) FROM ticks WHERE id = 3"), [(-250,)])
    rows("DROP TABLE ticks")


@checked
def catalog():
    """catalog calls"""
    equal(connection.adbc_get_info()["vendor_name"], "Leibrix")
    assert "TABLE" in connection.adbc_get_table_types()
    equal(connection.adbc_get_table_schema("parent").types, [pa.int32(), pa.string()])
    [found] = connection.adbc_get_objects(db_schema_filter="pub%", table_name_filter="ch%").read_all().to_pylist()
    [table] = found["catalog_db_schemas"][0]["db_schema_tables"]
    equal([column["column_name"] for column in table["table_columns"]], ["id", "parent"])
    equal(fetch("GetPrimaryKeys", None, "public", "child"), [("leibrix", "public", "child", "id", 1, "child_pkey")])
    sides = ("leibrix", "public", "parent", "id", "leibrix", "public", "child", "parent")
    key = [(*sides, 1, "child_parent_fkey", "parent_pkey", 3, 0)]
    equal(fetch("GetImportedKeys", None, None, "child"), key)
    equal(fetch("GetExportedKeys", None, None, "parent"), key)
    equal(fetch("GetCrossReference", None, None, "parent", None, None, "child"), key)
    equal(fetch("GetTables", None, None, "x' OR true --"), [])
    equal(fetch("GetXdbcTypeInfo", 3)[0][:6], ("numeric", 3, 38, None, None, ["precision", "scale"]))
    assert "ILIKE" in dict(fetch("GetSqlInfo"))[508]
    equal([dict(fetch("GetSqlInfo"))[number] for number in (549, 562)], [0, 2])
    metadata = describe("StatementQuery", "SELECT 1.5::numeric(9, 2)").schema[0].metadata
    equal(metadata, {b"ARROW:FLIGHT:SQL:PRECISION": b"9", b"ARROW:FLIGHT:SQL:SCALE": b"2"})


@checked
def settings():
    """settings hold for all of a session's concurrent calls"""
    with server.adbc() as own, own.cursor() as busy:
        rows("SET TimeZone = 'Asia/Tokyo'", on=own)
        own.adbc_connection.set_options(**{"adbc.flight.sql.session.option.schema": "leibrix"})
        equal(own.adbc_connection.get_option("adbc.flight.sql.session.option.schema"), "leibrix")
        refused("invalid name", own.adbc_connection.set_options, **{"adbc.flight.sql.session.option.nothing": "1"})
        busy.execute("SELECT * FROM range(1000000000000)")
        busy.fetchone()
        equal(rows("SHOW TimeZone", on=own), [("Asia/Tokyo",)])


def run(on, sql, parameters=None):
    with on.cursor() as cursor:
        cursor.execute(sql, parameters)


def stored(table):
    return [number for (number,) in server.execute(f"SELECT id FROM {table} ORDER BY 1")]


def read(info):
    return client.do_get(info.endpoints[0].ticket, ana).read_all()[0].to_pylist()


@checked
def effects():
    """a query with an effect runs once, fetched or not"""
    server.execute("""CREATE TABLE paid (id int); CREATE SEQUENCE numbers;
        CREATE FUNCTION pay(n int) RETURNS int LANGUAGE plpgsql AS $$BEGIN INSERT INTO paid VALUES (n); RETURN n; END$$;
        CREATE FUNCTION wrapped(n int) RETURNS int LANGUAGE sql AS 'SELECT pay(n)';
        CREATE VIEW paying AS SELECT pay(6)""")
    with server.adbc(autocommit=False) as own:
        for number, end in (1, own.commit), (99, own.rollback), (2, own.commit):
            run(own, "SELECT pay(?)", (number,))
            end()
    equal(rows("SELECT pay(?)", (3,)), [(3,)])
    with connection.cursor() as cursor:
        cursor.adbc_execute_partitions("SELECT pay(0) FROM range(?)", (1,))
    for sql in (
        "SELECT wrapped(4)",
        "SELECT * FROM pay(5)",
        "TABLE paying",
        "WITH added AS (INSERT INTO paid VALUES (7)) SELECT 1",
        "EXPLAIN ANALYZE INSERT INTO paid VALUES (8)",
        "PREPARE later(int) AS SELECT pay($1)",
        "EXECUTE later(9)",
        "SELECT pay(10) FROM parent WHERE id = 1",
        "EXPLAIN SELECT pay(99)",
    ):
        describe("StatementQuery", sql)
    with connection.cursor() as cursor:
        cursor.adbc_execute_schema("SELECT pay(99)")
    list(client.list_flights(options=ana))
    equal(stored("paid"), list(range(11)))
    first, second = (describe("StatementQuery", "SELECT nextval('numbers')") for _ in range(2))
    equal(read(second) + read(first), [2, 1])
    refused("expired", read, first)


@checked
def large_effects():
    """its rows need not fit in the session's memory, and other queries are still streamed"""
    with connection.cursor() as cursor:
        cursor.execute("SELECT nextval('numbers'), repeat('x', 1000000) FROM range(70)")
        table = cursor.fetch_arrow_table()
        equal((table[0].to_pylist(), table[1][69].as_py()), (list(range(3, 73)), "x" * 1000000))
        for tail in "range(1000000000000) r(i) WHERE i <> ?", "range(?)":
            cursor.execute(f"SELECT random() < 2 FROM parent UNION ALL SELECT true FROM {tail}", (10**12,))
            equal(cursor.fetchone(), (True,))


@checked
def computed_settings():
    """what set_config and functions set holds for all later calls, and a policy sees it"""
    server.add_user("app")
    server.execute("""CREATE TABLE bills AS SELECT i::text AS org FROM generate_series(0, 9) g(i);
        GRANT SELECT ON bills TO app; ALTER TABLE bills ENABLE ROW LEVEL SECURITY;
        CREATE POLICY own ON bills USING (org = current_setting('app.org', true));
        CREATE FUNCTION enter(org text) RETURNS void LANGUAGE plpgsql
        AS $$BEGIN PERFORM set_config('app.org', org, false); END$$;
        CREATE FUNCTION entered(org text) RETURNS text LANGUAGE plpgsql STABLE
        AS $$BEGIN RETURN set_config('app.org', org, false); END$$""")
    with server.adbc("app", autocommit=False) as own:
        for org, sql, end, later in (
            ("1", "SELECT set_config('app.org', ?, false)", own.commit, "1"),
            ("2", "SELECT enter(?)", own.commit, "2"),
            ("3", "SELECT enter(?)", own.rollback, "3"),
            ("6", "SELECT entered(?)", own.commit, "6"),
            ("4", "SELECT set_config('app.org', ?, true)", own.commit, "0"),
        ):
            run(own, "SET app.org = '0'")
            run(own, sql, (org,))
            equal(rows("TABLE bills", on=own), [(org,)])
            end()
            equal(rows("TABLE bills", on=own), [(later,)])
    with server.adbc("app") as own:
        shown = "SELECT current_setting('search_path'), current_setting('TimeZone'), current_setting('app.gone')"
        with own.cursor() as busy:
            busy.execute("SELECT * FROM range(1000000000000)")
            busy.fetchone()
            for sql in 'SET search_path = "A, b", public', "SET TIME ZONE -7", "SET app.gone = 1", "RESET app.gone":
                run(own, sql)
            run(own, "SELECT enter('5')")
            wanted = rows(shown, on=own)
        eventually(lambda: not server.is_running("1000000000000"))
        equal((rows("TABLE bills", on=own), rows(shown, on=own)), ([("5",)], wanted))
        run(own, "RESET ALL")
        equal(rows("TABLE bills", on=own), [])


@checked
def order():
    """a query keeps the settings of its execution, whenever it is fetched"""
    ask = "SELECT current_setting('app.step')"
    for command in "SET", "SET LOCAL":
        transaction = act("BeginTransaction")[-32:] if command == "SET LOCAL" else None
        describe("StatementQuery", f"{command} app.step = 'first'", transaction)
        info = describe("StatementQuery", ask, transaction)
        describe("StatementQuery", f"{command} app.step = 'second'", transaction)
        equal((read(info), fetch("StatementQuery", ask, transaction)), (["first"], [("second",)]))
    act("EndTransaction", transaction, 2)


@checked
def end_of_autocommit():
    """a statement that was prepared under autocommit joins later transactions"""
    server.execute("CREATE TABLE early (id int)")
    with server.adbc() as own, own.cursor() as cursor:
        cursor.execute("INSERT INTO early VALUES (?)", (1,))
        own.adbc_connection.set_autocommit(False)
        cursor.execute("INSERT INTO early VALUES (?)", (2,))
        own.adbc_connection.rollback()
        own.adbc_connection.set_autocommit(True)
        cursor.execute("INSERT INTO early VALUES (?)", (3,))
    equal(stored("early"), [1, 3])


@checked
def ingest_in_transactions():
    """an ingest joins a transaction that has written, and any under the option"""
    option, seven = "adbc.flight.sql.session.option.ingest_in_transaction", pa.table({"id": [7]})
    for joins, first, mode, end, wanted in (
        ("off", "SET app.org = 1", "append", "rollback", [1, 7]),
        ("off", "TABLE loaded", "replace", "close", [7]),
        ("off", "TRUNCATE loaded", "append", "rollback", [1]),
        ("off", "TRUNCATE loaded", "append", "commit", [7]),
        ("off", "DELETE FROM loaded WHERE id = 5", "append", "rollback", [1]),
        ("off", "LOCK TABLE loaded", "append", "rollback", [1]),
        ("off", "SELECT pay(11)", "replace", "rollback", [1]),
        ("on", "SELECT 1", "append", "rollback", [1]),
        ("on", "SELECT 1", "replace", "rollback", [1]),
        ("on", "SELECT 1", "replace", "commit", [7]),
    ):
        server.execute("DROP TABLE IF EXISTS loaded; CREATE TABLE loaded AS SELECT 1 AS id")
        with server.adbc(autocommit=False) as own:
            if joins == "on":
                own.adbc_connection.set_options(**{option: joins})
            run(own, first)
            with own.cursor() as cursor:
                cursor.adbc_ingest("loaded", seven, mode=mode)
            getattr(own, end)()
        equal((first, stored("loaded")), (first, wanted))
    with server.adbc(autocommit=False) as own:
        refused("invalid value", own.adbc_connection.set_options, **{option: "perhaps"})
        equal(own.adbc_connection.get_option(option), "off")
        with own.cursor() as cursor:
            cursor.adbc_ingest("staged", seven, temporary=True)
        equal(rows("TABLE staged", on=own), [(7,)])
        failure(run, own, "INSERT INTO parent VALUES (1)")
        with own.cursor() as cursor:
            refused("aborted", cursor.adbc_ingest, "loaded", seven, mode="append")
    equal(stored("loaded"), [7])


@checked
def ingest_beside_transaction():
    """an ingest that commits by itself has the transaction's role, access mode and search path"""
    server.execute("CREATE SCHEMA north; CREATE TABLE north.loaded (id int)")
    eight = pa.table({"id": [8]})
    with server.adbc(autocommit=False) as own, own.cursor() as cursor:
        for first, error in ("SET LOCAL ROLE app", "permission denied"), ("SET TRANSACTION READ ONLY", "read-only"):
            run(own, first)
            refused(error, cursor.adbc_ingest, "loaded", eight, mode="append")
            own.rollback()
        run(own, "SET LOCAL search_path = north")
        cursor.adbc_ingest("loaded", eight, mode="append")
    equal((stored("loaded"), stored("north.loaded")), ([7], [8]))


@checked
def wide_rows():
    """batches are limited by bytes"""
    ticket = flight.Ticket("SELECT i, repeat('x', 9000) || i FROM generate_series(1, 3000) g(i)")
    table = client.do_get(ticket, ana).read_all()
    assert max(batch.nbytes for batch in table.to_batches()) <= 2 << 20
    equal([int(text[9000:]) for text in table[1].to_pylist()], list(range(1, 3001)))
    equal(len(rows("SELECT repeat('x', 3000000)")[0][0]), 3000000)


@checked
def cancellation():
    """CancelFlightInfo and a cancelled call stop the statement"""
    info = describe("StatementQuery", ENDLESS)
    with ThreadPoolExecutor() as pool, connection.cursor() as cursor:
        for read, cancel in (
            (
                lambda: list(client.do_get(info.endpoints[0].ticket, ana)),
                lambda: act("CancelFlightInfo", info.serialize()),
            ),
            (lambda: (cursor.execute(ENDLESS), cursor.fetchall()), cursor.adbc_cancel),
        ):
            reading = pool.submit(failure, read)
            eventually(lambda: server.is_running("endless"))
            cancel()
            assert "cancel" in reading.result().lower()
            eventually(lambda: not server.is_running("endless"))


@checked
def quota():
    """the tenant's quotas apply"""
    server.admin(f"ALTER TENANT {server.tenant} SET (max_result_rows = 100)")
    with server.adbc() as own:
        refused("100", rows, "SELECT * FROM range(5000)", on=own)


connection.close()
done()
