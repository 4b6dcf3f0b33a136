"""psycopg 3 writing: inserts, COPY both ways, pipelines, cursors, transactions, types. Needs a server of its own."""
import datetime as dt
import decimal
import ipaddress
import sys
import uuid

import psycopg
from answers import rows
from check import check, done, equal
from psycopg.rows import dict_row
from psycopg.types.json import Json, Jsonb

dsn = f"host=127.0.0.1 port={sys.argv[1]} user=admin dbname=leibrix"


def fresh(ddl, **options):
    connection = psycopg.connect(dsn, autocommit=True, **options)
    connection.execute("DROP SCHEMA IF EXISTS p3 CASCADE")
    connection.execute("CREATE SCHEMA p3")
    connection.execute("SET search_path = p3")
    for statement in ddl:
        connection.execute(statement)
    return connection


def inserts():
    with fresh(["CREATE TABLE t (id serial PRIMARY KEY, name text NOT NULL, price numeric(10,2))"]) as c:
        equal(c.execute("INSERT INTO t (name, price) VALUES (%s, %s) RETURNING id", ("a", decimal.Decimal("1.50"))).fetchone(), (1,))
        cursor = c.cursor()
        cursor.executemany("INSERT INTO t (name, price) VALUES (%s, %s)", [(f"n{i}", i) for i in range(200)])
        equal(cursor.rowcount, 200)
        cursor.executemany("INSERT INTO t (name) VALUES (%s) RETURNING id", [("x",), ("y",)], returning=True)
        got = []
        while True:
            got.append(cursor.fetchone()[0])
            if not cursor.nextset():
                break
        equal(got, [202, 203])
        equal(c.execute("UPDATE t SET price = price + 1 WHERE id <= 11").rowcount, 11)
        equal(c.execute("DELETE FROM t WHERE id > 100").rowcount, 103)
        equal(rows(c, "SELECT count(*), sum(price) FROM t"), [(100, decimal.Decimal("4863.50"))])


def declared_types():
    """Columns tell the type they were declared with, as far as they are a relation's own."""
    with fresh(["CREATE TYPE mood AS ENUM ('low', 'high')", "CREATE DOMAIN short AS varchar(3)",
                "CREATE TABLE t (v varchar(10), c char(2), m mood, s short, tx text)", "INSERT INTO t VALUES ('a', 'b', 'low', 'abc', 'd')"]) as c:
        mood = c.execute("SELECT 'mood'::regtype::oid").fetchone()[0]
        for sql in ("SELECT * FROM t", "SELECT v, c, m, s, tx FROM (SELECT * FROM t) AS q"):
            cursor = c.execute(sql)
            equal([column.type_code for column in cursor.description], [1043, 1042, mood, 1043, 25])
            equal([column.display_size for column in cursor.description][:2], [10, 2])
            equal(cursor.fetchone(), ("a", "b ", "low", "abc", "d"))
        equal([column.type_code for column in c.execute("SELECT v || 'x', upper(c) FROM t").description], [25, 25])


def every_type():
    values = {
        "b": True, "i2": -5, "i4": 70000, "i8": 2**40, "f4": 1.5, "f8": 2.25, "n": decimal.Decimal("12345.678"), "t": "häß'\"\\", "v": "abc", "c": "xy",
        "by": b"\x00\xff\x10", "d": dt.date(2024, 2, 29), "ti": dt.time(12, 30, 1, 5), "ts": dt.datetime(1999, 12, 31, 23, 59, 59, 999999),
        "tz": dt.datetime(2024, 1, 1, 12, tzinfo=dt.timezone.utc), "iv": dt.timedelta(days=3, seconds=7), "u": uuid.UUID(int=5), "j": {"a": [1, None]},
        "ia": [1, None, 3], "ta": ["a", "b,c", None],
    }
    ddl = """CREATE TABLE t (b bool, i2 smallint, i4 int, i8 bigint, f4 real, f8 double precision, n numeric(12,3), t text, v varchar(10), c char(2), by bytea,
        d date, ti time, ts timestamp, tz timestamptz, iv interval, u uuid, j jsonb, ia int[], ta text[])"""
    for binary in (False, True):
        with fresh([ddl], row_factory=dict_row) as c:
            cursor = c.cursor(binary=binary)
            given = [Json(v) if k == "j" else v for k, v in values.items()]
            marks = ", ".join(["%b" if binary else "%s"] * len(given))
            if binary:
                marks = ", ".join(["%s"] * len(given))
            cursor.execute(f"INSERT INTO t VALUES ({marks})", given)
            cursor.execute("INSERT INTO t DEFAULT VALUES")
            cursor.execute("SELECT * FROM t")
            equal(cursor.fetchone(), values)
            equal(set(cursor.fetchone().values()), {None})


def returned_as_stored():
    """RETURNING gives what is read later, whoever computed it: the index's own way or the engine."""
    types = {
        "m": ("mood", "high"), "u": ("uuid", str(uuid.UUID(int=2**127 + 5))), "by": ("bytea", b"\x00\xff"), "bi": ("bit varying", "01011"), "tt": ("timetz", "12:00:00+02"),
        "iv": ("interval", "1 mon -2 days"), "n": ("numeric(30,5)", "123456789012345678.5"), "f": ("real", "0.1"), "ts": ("timestamp", "2024-02-29 12:00:00.5"), "d": ("date", "1999-12-31"),
        "ia": ("int[]", [1, None]), "ma": ("mood[]", ["low"]), "j": ("jsonb", '{"a":1}'), "c": ("char(3)", "a"), "b": ("boolean", "yes"), "i": ("smallint", "-7"),
    }
    ddl = ["CREATE TYPE mood AS ENUM ('low', 'high')", f"CREATE TABLE t (id int PRIMARY KEY, {', '.join(f'{n} {t}' for n, (t, _) in types.items())})"]
    names, given = ", ".join(types), [value for _, value in types.values()]
    with fresh(ddl) as c:
        insert = f"INSERT INTO t (id, {names}) VALUES (%s{', %s' * len(types)})"
        stored = f"SELECT {names} FROM t WHERE id = 1"
        first = c.execute(f"{insert} RETURNING {names}", (1, *given)).fetchone()
        equal(first, c.execute(f"{stored} AND now() IS NOT NULL").fetchone())
        equal(first, c.execute(stored).fetchone())
        equal(None in first, False)
        for name, value in zip(types, given):
            equal(c.execute(f"UPDATE t SET {name} = %s WHERE id = 1 RETURNING {names}", (value,)).fetchone(), first)
        equal(c.execute(f"{insert} ON CONFLICT (id) DO UPDATE SET m = excluded.m RETURNING {names}", (1, *given)).fetchone(), first)
        equal(c.execute(f"DELETE FROM t WHERE id = 1 RETURNING {names}").fetchone(), first)


def numbers_keep_their_digits():
    """numeric parameters have no scale of their own: the column's counts."""
    with fresh(["CREATE TABLE t (id serial PRIMARY KEY, n numeric(38,14), big numeric(30,0))"]) as c:
        given = [decimal.Decimal(text) for text in ("0.00000000000001", "87673.59406965424312", "-1.5")]
        for value in given:
            equal(c.execute("INSERT INTO t (n) VALUES (%s) RETURNING n", (value,)).fetchone(), (value,))
            equal(c.execute("SELECT count(*) FROM t WHERE n = %s", (value,)).fetchone(), (1,))
        equal([row[0] for row in rows(c, "SELECT n FROM t ORDER BY id")], given)
        big = decimal.Decimal(10) ** 29
        equal(c.execute("INSERT INTO t (big) VALUES (%s) RETURNING big", (big,)).fetchone(), (big,))


def copy_text():
    with fresh(["CREATE TABLE t (id int PRIMARY KEY, name text, d date, n numeric(8,2))"]) as c:
        with c.cursor().copy("COPY t FROM STDIN") as copy:
            for i in range(5000):
                copy.write_row((i, None if i % 7 == 0 else f"tab\t{i}\\", dt.date(2020, 1, 1) + dt.timedelta(i), i))
        equal(rows(c, "SELECT count(*), count(name), max(d), sum(n) FROM t"), [(5000, 4285, dt.date(2033, 9, 8), decimal.Decimal("12497500.00"))])
        with c.cursor().copy("COPY (SELECT id, name FROM t WHERE id < 3 ORDER BY id) TO STDOUT") as copy:
            equal([row for row in copy.rows()], [("0", None), ("1", "tab\t1\\"), ("2", "tab\t2\\")])
        with c.cursor().copy("COPY t (id, name) FROM STDIN (FORMAT csv, HEADER)") as copy:
            copy.write('id,name\n9001,"a,""b"""\n9002,\n')
        equal(rows(c, "SELECT name FROM t WHERE id > 9000 ORDER BY id"), [('a,"b"',), (None,)])


def copy_binary():
    with fresh(["CREATE TABLE t (id bigint PRIMARY KEY, f double precision, t timestamptz, b bytea, u uuid, a int[])"]) as c:
        when = dt.datetime(2024, 5, 6, 7, 8, 9, 10, tzinfo=dt.timezone.utc)
        with c.cursor().copy("COPY t FROM STDIN (FORMAT binary)") as copy:
            copy.set_types(["int8", "float8", "timestamptz", "bytea", "uuid", "int4[]"])
            for i in range(1000):
                copy.write_row((i, i / 4, when, bytes([i % 256]), uuid.UUID(int=i), [i, None]))
        equal(rows(c, "SELECT count(*), sum(f), min(t) FROM t"), [(1000, 124875.0, when)])
        with c.cursor().copy("COPY t TO STDOUT (FORMAT binary)") as copy:
            copy.set_types(["int8", "float8", "timestamptz", "bytea", "uuid", "int4[]"])
            got = sorted(copy.rows())
        equal(got[999], (999, 249.75, when, bytes([999 % 256]), uuid.UUID(int=999), [999, None]))


def copy_fails_whole():
    with fresh(["CREATE TABLE t (id int PRIMARY KEY, n int CHECK (n < 100))"]) as c:
        for lines, state in [("1\t1\n2\tx\n", "22P02"), ("1\t1\n2\n", "22P04"), ("1\t1\n2\t2\t3\n", "22P04"), ("1\t1\n1\t2\n", "23505"), ("1\t1\n2\t200\n", "23514")]:
            try:
                with c.cursor().copy("COPY t FROM STDIN") as copy:
                    copy.write(lines)
            except psycopg.Error as error:
                equal(error.sqlstate, state)
                if state.startswith("22") and "COPY t, line 2" not in (error.diag.context or ""):
                    raise AssertionError(error.diag.context)
            else:
                raise AssertionError(f"no error for {lines!r}")
            equal(rows(c, "SELECT count(*) FROM t"), [(0,)])
        try:
            with c.cursor().copy("COPY t FROM STDIN") as copy:
                copy.write("1\t1\n")
                raise KeyError("given up")
        except KeyError:
            pass
        equal(rows(c, "SELECT count(*) FROM t"), [(0,)])


def pipeline():
    with fresh(["CREATE TABLE t (id int PRIMARY KEY)"]) as c:
        with c.pipeline() as p:
            for i in range(100):
                c.execute("INSERT INTO t VALUES (%s)", (i,))
            p.sync()
            got = c.execute("SELECT count(*) FROM t")
            equal(got.fetchone(), (100,))
        try:
            with c.pipeline():
                c.execute("INSERT INTO t VALUES (1000)")
                c.execute("INSERT INTO t VALUES (1)")
        except psycopg.errors.UniqueViolation:
            pass
        equal(rows(c, "SELECT count(*) FROM t"), [(100,)])


def transactions():
    with fresh(["CREATE TABLE t (id int PRIMARY KEY)"]) as c:
        with c.transaction():
            c.execute("INSERT INTO t VALUES (1)")
            try:
                with c.transaction():
                    c.execute("INSERT INTO t VALUES (2)")
                    c.execute("INSERT INTO t VALUES (1)")
            except psycopg.errors.UniqueViolation:
                pass
            with c.transaction():
                c.execute("INSERT INTO t VALUES (3)")
        try:
            with c.transaction():
                c.execute("DELETE FROM t")
                raise psycopg.Rollback()
        except psycopg.Rollback:
            pass
        equal(rows(c, "SELECT id FROM t ORDER BY id"), [(1,), (3,)])
        c.autocommit = False
        c.isolation_level = psycopg.IsolationLevel.SERIALIZABLE
        c.execute("INSERT INTO t VALUES (4)")
        c.rollback()
        c.read_only = True
        try:
            c.execute("INSERT INTO t VALUES (5)")
        except psycopg.errors.ReadOnlySqlTransaction:
            c.rollback()
        else:
            raise AssertionError("wrote in a read-only transaction")


def server_cursors():
    with fresh(["CREATE TABLE t AS SELECT i FROM generate_series(1, 10000) AS g(i)"]) as c:
        with c.transaction():
            cursor = c.cursor("named", scrollable=False)
            cursor.execute("SELECT i FROM t ORDER BY i")
            equal(cursor.fetchmany(3), [(1,), (2,), (3,)])
            equal(len(cursor.fetchall()), 9997)
            cursor.close()
            with c.cursor("held", withhold=False) as held:
                held.execute("SELECT i FROM t WHERE i > %s ORDER BY i", (9998,))
                equal([row for row in held], [(9999,), (10000,)])


def prepared():
    with fresh(["CREATE TABLE t (id int PRIMARY KEY, v text)"]) as c:
        for i in range(20):
            c.execute("INSERT INTO t VALUES (%s, %s)", (i, str(i)), prepare=True)
        for i in range(20):
            equal(c.execute("SELECT v FROM t WHERE id = %s", (i,), prepare=True).fetchone(), (str(i),))
        c.execute("ALTER TABLE t ADD COLUMN w int DEFAULT 3")
        equal(c.execute("SELECT v FROM t WHERE id = %s", (7,), prepare=True).fetchone(), ("7",))
        equal(c.execute("SELECT id FROM t WHERE id = ANY(%s) ORDER BY id", ([3, 5, 500],), prepare=True).fetchall(), [(3,), (5,)])
        # Texts come without a type: it is that of what they are compared with.
        equal(c.execute("SELECT id FROM t WHERE v = ANY(%s) AND w <> ALL(%s) ORDER BY id", (["3", "5", "x"], ["7"]), prepare=True).fetchall(), [(3,), (5,)])


def errors_are_named():
    ddl = ["CREATE TABLE p (id int PRIMARY KEY)", "CREATE TABLE t (id int PRIMARY KEY, p int CONSTRAINT has_p REFERENCES p, n int NOT NULL, c varchar(3), CONSTRAINT small CHECK (n < 10))"]
    with fresh(ddl) as c:
        c.execute("INSERT INTO p VALUES (1)")
        c.execute("INSERT INTO t VALUES (1, 1, 1, 'a')")
        cases = [
            ("INSERT INTO t VALUES (1, 1, 1, 'a')", psycopg.errors.UniqueViolation, "t_pkey", None),
            ("INSERT INTO t VALUES (2, 9, 1, 'a')", psycopg.errors.ForeignKeyViolation, "has_p", None),
            ("INSERT INTO t VALUES (2, 1, NULL, 'a')", psycopg.errors.NotNullViolation, None, "n"),
            ("INSERT INTO t VALUES (2, 1, 11, 'a')", psycopg.errors.CheckViolation, "small", None),
            ("DELETE FROM p", psycopg.errors.ForeignKeyViolation, "has_p", None),
            ("INSERT INTO t VALUES (2, 1, 1, 'abcd')", psycopg.errors.StringDataRightTruncation, None, None),
            ("INSERT INTO t VALUES ('x', 1, 1, 'a')", psycopg.errors.InvalidTextRepresentation, None, None),
            ("INSERT INTO t VALUES (99999999999, 1, 1, 'a')", psycopg.errors.NumericValueOutOfRange, None, None),
            ("UPDATE t SET n = 1 / (n - n)", psycopg.errors.DivisionByZero, None, None),
            ("INSERT INTO t (nope) VALUES (1)", psycopg.errors.UndefinedColumn, None, None),
            ("INSERT INTO nope VALUES (1)", psycopg.errors.UndefinedTable, None, None),
            ("INSERT INTO t VALUES (now(), 1, 1, 'a')", psycopg.errors.DatatypeMismatch, None, None),
            ("CREATE TABLE t (x int)", psycopg.errors.DuplicateTable, None, None),
        ]
        for sql, kind, constraint, column in cases:
            try:
                c.execute(sql)
            except psycopg.Error as error:
                if not isinstance(error, kind):
                    raise AssertionError(f"{sql}: {error.sqlstate} {error}")
                equal((sql, error.diag.constraint_name, error.diag.column_name), (sql, constraint, column))
            else:
                raise AssertionError(f"no error: {sql}")


def temporary():
    with fresh([]) as c, psycopg.connect(dsn, autocommit=True) as other:
        c.execute("CREATE TEMP TABLE tmp (id int PRIMARY KEY, v text)")
        c.execute("INSERT INTO tmp VALUES (1, 'a')")
        equal(rows(c, "SELECT * FROM tmp"), [(1, "a")])
        other.execute("CREATE TEMP TABLE tmp (x int)")
        equal(rows(other, "SELECT count(*) FROM tmp"), [(0,)])
        with c.transaction():
            c.execute("CREATE TEMP TABLE gone (x int) ON COMMIT DROP")
            c.execute("INSERT INTO gone VALUES (1)")
        try:
            c.execute("SELECT * FROM gone")
        except psycopg.errors.UndefinedTable:
            pass
        else:
            raise AssertionError("ON COMMIT DROP keeps a table")
        c.execute("CREATE TEMP TABLE emptied (x int) ON COMMIT DELETE ROWS")
        with c.transaction():
            c.execute("INSERT INTO emptied VALUES (1)")
            equal(rows(c, "SELECT * FROM emptied"), [(1,)])
        equal(rows(c, "SELECT * FROM emptied"), [])


def enums():
    with fresh(["CREATE TYPE mood AS ENUM ('sad', 'ok', 'happy')", "CREATE TABLE t (id int PRIMARY KEY, m mood DEFAULT 'ok')"]) as c:
        c.execute("INSERT INTO t VALUES (1, 'happy'), (2, 'sad')")
        c.execute("INSERT INTO t (id) VALUES (3)")
        c.execute("INSERT INTO t VALUES (%s, %s)", (4, "happy"))
        equal(rows(c, "SELECT id FROM t WHERE m > 'sad'::mood ORDER BY m, id"), [(3,), (1,), (4,)])
        equal(rows(c, "SELECT m FROM t WHERE id = 1"), [("happy",)])
        try:
            c.execute("INSERT INTO t VALUES (5, 'angry')")
        except psycopg.errors.InvalidTextRepresentation:
            pass
        else:
            raise AssertionError("no error")


def changing_ctes():
    with fresh(["CREATE TABLE t (id int PRIMARY KEY, v int)", "CREATE TABLE log (id int, v int)", "INSERT INTO t VALUES (1, 1), (2, 2), (3, 3)"]) as c:
        equal(rows(c, "WITH x AS (INSERT INTO t VALUES (4, 4) RETURNING id) SELECT id + 1 FROM x"), [(5,)])
        c.execute("WITH gone AS (DELETE FROM t WHERE id < 3 RETURNING *) INSERT INTO log SELECT * FROM gone")
        equal(rows(c, "SELECT id FROM log ORDER BY id"), [(1,), (2,)])
        equal(rows(c, "WITH u AS (UPDATE t SET v = v * 10 RETURNING id, v), n AS (SELECT count(*) AS n FROM t) SELECT u.id, u.v, n FROM u, n ORDER BY 1"), [(3, 30, 2), (4, 40, 2)])


def parameters_keep_their_types():
    with fresh(["CREATE TABLE t (id int PRIMARY KEY, documents jsonb[])", "INSERT INTO t VALUES (1, NULL)"]) as connection:
        document, written = Jsonb({"b": 1, "a": [2]}), '{"a": [2], "b": 1}'
        equal(rows(connection, "SELECT %s, jsonb_build_object('k', %s), %s || %s", document, document, document, Jsonb({"c": 3})),
              [(document.obj, {"k": document.obj}, {**document.obj, "c": 3})])
        equal(connection.execute("SELECT %b", [ipaddress.ip_address("1.2.3.4")]).pgresult.get_value(0, 0), b"1.2.3.4")
        connection.execute("UPDATE t SET documents = %s WHERE id = 1", [[document]])
        connection.execute("INSERT INTO t VALUES (2, %s)", [[document]])
        for number, options in [(3, ""), (4, " (FORMAT binary)")]:
            with connection.cursor().copy("COPY t FROM STDIN" + options) as copy:
                copy.set_types(["int4", "jsonb[]"])
                copy.write_row((number, [document]))
        equal(rows(connection, "SELECT documents[1]::text FROM t"), [(written,)] * 4)


def parameters_are_compared_as_given():
    with fresh(["CREATE TABLE prices (price numeric(7,2) PRIMARY KEY)", "INSERT INTO prices VALUES (1.01)", "CREATE TABLE keyed (key jsonb PRIMARY KEY)"]) as connection:
        equal(rows(connection, "DELETE FROM prices WHERE price = %s RETURNING 1", decimal.Decimal("1.005")), [])
        equal(rows(connection, "SELECT 1 FROM prices WHERE price < %s", decimal.Decimal("1e20")), [(1,)])
        equal(rows(connection, "DELETE FROM prices WHERE price < %s RETURNING 1", decimal.Decimal("1e20")), [(1,)])
        connection.execute("INSERT INTO keyed VALUES (%s)", [Jsonb({"b": 1, "a": 2})])
        equal(rows(connection, "DELETE FROM keyed WHERE key = %s RETURNING 1", Jsonb({"b": 1, "a": 2})), [(1,)])


def notices_have_their_levels():
    with fresh(["SET client_min_messages = debug"]) as connection:
        heard = []
        connection.add_notice_handler(lambda notice: heard.append((notice.severity, notice.sqlstate)))
        connection.execute("""DO $$ BEGIN RAISE WARNING 'a' USING ERRCODE = '99999'; RAISE NOTICE 'b' USING ERRCODE = '01004'; RAISE INFO 'c'; RAISE LOG 'd';
                              RAISE DEBUG 'e'; END $$""")
        equal(heard, [("WARNING", "99999"), ("NOTICE", "01004"), ("INFO", "00000"), ("LOG", "00000"), ("DEBUG", "00000")])


for name, function in [
    ("parameters keep their types", parameters_keep_their_types), ("notices have their levels", notices_have_their_levels),
    ("parameters are compared as given", parameters_are_compared_as_given), ("inserts", inserts), ("every type", every_type), ("declared types", declared_types),
    ("returned as stored", returned_as_stored), ("numbers", numbers_keep_their_digits), ("copy text", copy_text), ("copy binary", copy_binary), ("copy fails whole", copy_fails_whole),
    ("pipeline", pipeline), ("transactions", transactions), ("server cursors", server_cursors), ("prepared", prepared), ("errors", errors_are_named),
    ("temporary tables", temporary), ("enums", enums), ("changing ctes", changing_ctes),
]:
    check(name, function)
done()
