"""Catalogs of type jdbc, with Debian's drivers for H2, SQLite and PostgreSQL.

  jdbc_source.py LEIBRIX FOLDER [short]

With `short` it ends after the first loads.
"""
import glob
import os
import sqlite3
import subprocess
import sys
import threading

import lakes  # noqa: F401 - finds psycopg
from answers import rows
from check import checked, done, equal
from own_server import Server, refusal
from source_servers import eventually, postgres

program, folder = sys.argv[1:3]
DRIVERS, SECRET = f"{folder}/drivers", "s3cr3t-é\"\\x"
HEAP_MB = 32
# A value at PostgreSQL, its type here, and its text.
POSTGRES = [
    ("true", "BOOLEAN", "true"), ("(-32768)::int2", "SMALLINT", "-32768"), ("2147483647", "INTEGER", "2147483647"),
    ("9223372036854775807", "BIGINT", "9223372036854775807"), ("0.1::real", "FLOAT", "0.1"),
    ("1 / 3::float8", "DOUBLE", "0.3333333333333333"), ("'NaN'::float8", "DOUBLE", "nan"),
    ("'-inf'::real", "FLOAT", "-inf"),
    ("1234567890123456789012345678.0123456789::numeric(38, 10)", "DECIMAL(38,10)",
     "1234567890123456789012345678.0123456789"),
    ("-1.5::numeric", "DECIMAL(38,10)", "-1.5000000000"), ("E'é\"\\\\ \\n😀'::text", "VARCHAR", 'é"\\ \n😀'),
    ("''::text", "VARCHAR", ""), ("'null'::text", "VARCHAR", "null"), ("'a'::char(3)", "VARCHAR", "a"),
    ("'\\x00ff'::bytea", "BLOB", "\\x00\\xFF"), ("'1582-10-10'::date", "DATE", "1582-10-10"),
    ("'0044-03-15 BC'::date", "DATE", "0044-03-15 (BC)"), ("'12345-01-01'::date", "DATE", "12345-01-01"),
    ("'infinity'::date", "DATE", "infinity"), ("'01:02:03.456789'::time", "TIME", "01:02:03.456789"),
    ("'24:00'::time", "TIME", "24:00:00"),
    ("'2024-03-31 02:30:00.000001'::timestamp", "TIMESTAMP", "2024-03-31 02:30:00.000001"),
    ("'-infinity'::timestamp", "TIMESTAMP", "-infinity"),
    ("'2024-10-27 02:30+02'::timestamptz", "TIMESTAMP WITH TIME ZONE", "2024-10-27 00:30:00+00"),
    ("'infinity'::timestamptz", "TIMESTAMP WITH TIME ZONE", "infinity"),
    ("'12151fd2-7586-11e9-8f9e-2a86e4085a59'::uuid", "UUID", "12151fd2-7586-11e9-8f9e-2a86e4085a59"),
    ("'{\"a\": [1]}'::jsonb", "JSON", '{"a": [1]}'), ("ARRAY[1, NULL]", "INTEGER[]", "[1, NULL]"),
    ("ARRAY['a', 'b c']", "VARCHAR[]", "[a, b c]"), ("'1 year 2 hours'::interval", "VARCHAR", "1 year 02:00:00"),
    ("92233720368547758.07::money", "VARCHAR", "$92,233,720,368,547,758.07"), ("B'101'::bit(3)", "VARCHAR", "101"),
    ("'01:02+03'::timetz", "VARCHAR", "01:02:00+03"),
]
H2 = '''
CREATE TABLE staff (id INT, tiny TINYINT, pay DECFLOAT, seen TIMESTAMP(9), zoned TIMESTAMP WITH TIME ZONE, notes CLOB,
                    photo BLOB, tags INTEGER ARRAY, badge UUID, "Full ""Name""" VARCHAR);
INSERT INTO staff VALUES (1, -128, 0.25, '2024-01-01 00:00:00.123456789', '2024-01-01 01:00:00+01', 'long', X'00ff',
                          ARRAY[1, 2], '12151fd2-7586-11e9-8f9e-2a86e4085a59', 'Ann');
CREATE SCHEMA sales;
CREATE TABLE sales.orders AS SELECT x AS id, DATEADD(DAY, x, DATE '2023-12-31') AS placed FROM SYSTEM_RANGE(1, 60);
CREATE VIEW sales.nothing AS SELECT * FROM sales.orders WHERE id < 0;
ALTER TABLE staff ALTER id SET NOT NULL;
ALTER TABLE staff ADD PRIMARY KEY (id);
ALTER TABLE sales.orders ADD seller INT;
ALTER TABLE sales.orders ADD CONSTRAINT sold_by FOREIGN KEY (seller) REFERENCES public.staff;
'''
# Unnamed keys of several columns, two of them to one table.
SQLITE_KEYS = """
CREATE TABLE ports (code text, land text, PRIMARY KEY (land, code));
CREATE TABLE trips (a text, b text, c text, d text, FOREIGN KEY (b, a) REFERENCES ports (land, code),
                    FOREIGN KEY (c, d) REFERENCES ports (land, code));
"""


def java_processes():
    """The command line and the environment of each of this test's bridges."""
    found = []
    for path in glob.glob("/proc/[0-9]*"):
        try:
            command = open(f"{path}/cmdline", errors="replace").read()
            if "leibrix-jdbc.jar" in command and folder in command:
                found.append(command + open(f"{path}/environ", errors="replace").read())
        except OSError:  # It ended meanwhile.
            continue
    return found


def load(name, table, options="fallback = false"):
    server.execute(f"CREATE DATASET {name} FROM {table} WITH ({options})")
    eventually(lambda: equal(loaded(name) in ("READY", "FAILED"), True), AssertionError)


def loaded(name):
    return rows(server, f"SELECT state FROM leibrix.datasets WHERE dataset = '{name}'")[0][0]


def reason(name):
    equal(loaded(name), "FAILED")
    return rows(server, f"SELECT reason FROM leibrix.epochs WHERE dataset = '{name}'")[0][0]


def keys(dataset):
    return rows(server, "SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint "
                f"WHERE conrelid = '{dataset}'::regclass ORDER BY 1")


def assert_in(part, text):
    assert part in str(text), text


os.makedirs(DRIVERS)
# The test starts Java dozens of times, and each start is much shorter without the optimising compiler.
JAVA = f"{folder}/quick-java"
with open(JAVA, "w") as script:
    script.write('#!/bin/sh\nexec java -XX:TieredStopAtLevel=1 "$@"\n')
os.chmod(JAVA, 0o755)
ENDS = "CREATE TABLE ends (until TIMESTAMP(7)); INSERT INTO ends VALUES '9999-12-31 23:59:59.9999999';"
for database, text in ("shop", H2), ("ends", ENDS):
    with open(f"{folder}/h2.sql", "w") as script:
        script.write(text)
    subprocess.run([JAVA, "-cp", "/usr/share/java/h2.jar", "org.h2.tools.RunScript", "-user", "sa", "-password",
                    "h2-s3cr3t", "-url", f"jdbc:h2:{folder}/{database}", "-script", f"{folder}/h2.sql"], check=True)
# Read-only, so that several processes may open the file.
H2_OPTIONS = f"type = 'jdbc', uri = 'jdbc:h2:{folder}/shop;ACCESS_MODE_DATA=r', user = 'sa', password = 'h2-s3cr3t'"


@checked
def not_installed():
    """a server without drivers, or without Java, says so"""
    for name, options, message in [("bare", [], "--jdbc-drivers"),
                                   ("no_java", ["--jdbc-drivers", DRIVERS, "--jdbc-java", "absent"], "need Java"),
                                   ("bad_java", ["--jdbc-drivers", DRIVERS, "--jdbc-java", "false"], "exit code 1")]:
        with Server(program, f"{folder}/{name}", *options) as other:
            assert_in(message, refusal(other, f"CREATE CATALOG h2 WITH ({H2_OPTIONS})"))


settings = ["--jdbc-drivers", DRIVERS, "--jdbc-java", JAVA, "--jdbc-memory", f"{HEAP_MB}MB"]
with postgres() as (source, _), Server(program, f"{folder}/server", *settings) as server:
    URL = f"jdbc:postgresql://127.0.0.1:{source.info.port}/postgres"
    source.execute(f"CREATE USER reader SUPERUSER PASSWORD '{SECRET}'")
    with open(source.execute("SHOW hba_file").fetchone()[0], "w") as rules:
        rules.write("host all reader 127.0.0.1/32 md5\nhost all admin 127.0.0.1/32 trust\n")
    source.execute("SELECT pg_reload_conf()")
    PG_OPTIONS = f"type = 'jdbc', uri = '{URL}', user = 'reader', password = '{SECRET}'"

    @checked
    def drivers():
        """a missing driver is named, and one that is added later is found"""
        os.symlink("/usr/share/java/h2.jar", f"{DRIVERS}/h2.jar")
        error = refusal(server, f"CREATE CATALOG pg WITH ({PG_OPTIONS})")
        assert_in(f"no driver in {DRIVERS} accepts this jdbc:postgresql URL: it has org.h2.Driver", error)
        os.symlink("/usr/share/java/postgresql.jar", f"{DRIVERS}/postgresql.jar")
        server.execute(f"CREATE CATALOG pg WITH ({PG_OPTIONS}, fetch_size = 200)")
        for options in ["uri = 'postgresql://host'", f"uri = '{URL}', fetch_size = 0", f"uri = '{URL}', jar = 'a'"]:
            equal(refusal(server, f"CREATE CATALOG bad WITH (type = 'jdbc', {options})").sqlstate, "22023")

    @checked
    def imported():
        """H2's tables and views are listed and imported, in lower case and with their types"""
        server.execute(f"CREATE CATALOG h2 WITH ({H2_OPTIONS})")
        equal([row[:2] for row in rows(server, "SHOW TABLES FROM h2")],
              [("sales", "nothing"), ("sales", "orders"), (None, "staff")])
        report = rows(server, "IMPORT DATASETS FROM h2")
        equal([row.count("CREATED") for row in report], [1, 1, 1])
        eventually(lambda: equal(rows(server, "SELECT state FROM leibrix.datasets"), [("READY",)] * 3), AssertionError)
        equal(rows(server, "SELECT count(*), max(placed)::text FROM sales.orders"), [(60, "2024-02-29")])
        equal(rows(server, "SELECT count(*) FROM sales.nothing"), [(0,)])
        cells = 'id, tiny, pay::text, seen::text, zoned::text, notes, photo, tags, badge::text, "Full ""Name"""'
        equal(rows(server, f"SELECT {cells} FROM staff"),
              [(1, -128, "0.2500000000", "2024-01-01 00:00:00.123456789", "2024-01-01 00:00:00+00", "long", b"\0\xff",
                [1, 2], "12151fd2-7586-11e9-8f9e-2a86e4085a59", "Ann")])
        equal(keys("staff") + keys("sales.orders"),
              [("staff_pkey", "PRIMARY KEY (id)"), ("sold_by", "FOREIGN KEY (seller) REFERENCES staff(id)")])
        assert_in("It has: sales.nothing", refusal(server, "CREATE DATASET lost FROM h2.sales.lost"))

    @checked
    def types():
        """PostgreSQL's values arrive unchanged, and so do NULLs"""
        cells = ", ".join(f"{value} AS c{place}" for place, (value, _, _) in enumerate(POSTGRES))
        source.execute(f"CREATE TABLE kinds AS SELECT 1 AS id, {cells}; INSERT INTO kinds (id) VALUES (2)")
        load("kinds", "pg.kinds")
        for place, (value, kind, text) in enumerate(POSTGRES):
            equal((value, rows(server, f"SELECT typeof(c{place}), c{place}::VARCHAR FROM kinds ORDER BY id")),
                  (value, [(kind, text), (kind, None)]))

    if sys.argv[3:] == ["short"]:
        done()

    @checked
    def inexact():
        """a value that would be rounded fails the load by its column's name, unless it is left out or allowed"""
        source.execute("CREATE TABLE thirds AS SELECT 1 AS id, 'x' AS kind, 2 / 3.0 AS share")
        load("thirds", "pg.thirds")
        assert_in('column "share" has more decimal places than DECIMAL(38, 10)', reason("thirds"))
        load("ids", "pg.thirds", "columns = ['id'], where = 'kind = ''x''', fallback = false")
        equal(rows(server, "SELECT * FROM ids"), [(1,)])
        server.execute("ALTER CATALOG pg SET (allow_rounding = true)")
        server.execute("REFRESH DATASET thirds")
        equal(rows(server, "SELECT share::VARCHAR FROM thirds"), [("0.6666666667",)])

    @checked
    def wide_values():
        """SQLite's REAL and keys are kept, and with allow_rounding a TIMESTAMP(7) reaches the year 9999"""
        os.symlink("/usr/share/java/sqlite-jdbc.jar", f"{DRIVERS}/sqlite.jar")
        sqlite3.connect(f"{folder}/a.db").executescript("CREATE TABLE r (x real); INSERT INTO r VALUES (16777217.25)")
        server.execute(f"CREATE CATALOG lite WITH (type = 'jdbc', uri = 'jdbc:sqlite:{folder}/a.db')")
        sqlite3.connect(f"{folder}/a.db").executescript(SQLITE_KEYS)
        for table in "ports", "trips":
            load(table, f"lite.{table}", "dialect = 'postgres'")
        equal(keys("ports") + keys("trips"), [
            ("ports_pkey", "PRIMARY KEY (land, code)"),
            ("trips_b_a_fkey", "FOREIGN KEY (b, a) REFERENCES ports(land, code)"),
            ("trips_c_d_fkey", "FOREIGN KEY (c, d) REFERENCES ports(land, code)")])
        server.execute("DROP DATASET trips; DROP DATASET ports")
        load("reals", "lite.r")
        equal(rows(server, "SELECT x FROM reals"), [(16777217.25,)])
        server.execute(f"CREATE CATALOG rounded WITH ({H2_OPTIONS.replace('shop', 'ends')}, allow_rounding = true)")
        load("ends", "rounded.ends")
        equal(rows(server, "SELECT until::text FROM ends"), [("9999-12-31 23:59:59.999999",)])
        for sql in "DATASET reals", "DATASET ends", "CATALOG lite", "CATALOG rounded":
            server.execute(f"DROP {sql}")

    @checked
    def counted():
        """rows that disagree with the source's count are not served, and the earlier ones stay"""
        source.execute("CREATE VIEW uneven AS SELECT n FROM generate_series(1, 10) n")
        load("uneven", "pg.uneven")
        # Each call gives one row more than the last.
        source.execute("""CREATE FUNCTION growing() RETURNS SETOF int LANGUAGE sql AS $$
                            SELECT generate_series(1, length(
                              set_config('my.calls', concat(current_setting('my.calls', true), 'x'), true)))
                          $$; CREATE OR REPLACE VIEW uneven AS SELECT n FROM growing() n""")
        assert_in("rows by count(*) at the source, but reading finds", refusal(server, "REFRESH DATASET uneven"))
        equal(rows(server, "SELECT count(*) FROM uneven"), [(10,)])
        server.execute("DROP DATASET uneven")

    @checked
    def streamed():
        """a table of twice Java's heap is streamed into epochs; a fetch that does not fit names the options"""
        count = 2 * HEAP_MB * 100
        source.execute(f"""CREATE VIEW large AS
                           SELECT n, DATE '2024-01-01' + n % 90 AS day, repeat(n::text, 2000) AS text
                           FROM generate_series(10001, {10000 + count}) n""")
        load("large", "pg.large", "time_column = 'day', granularity = 'month', fallback = false")
        totals = "SELECT count(*), count(DISTINCT n), count(*) FILTER (WHERE text = repeat(n::text, 2000)) FROM large"
        equal(rows(server, totals), [(count,) * 3])
        equal(rows(server, "SELECT count(*) FROM leibrix.epochs WHERE dataset = 'large' AND state = 'READY'"), [(3,)])
        server.execute(f"CREATE CATALOG greedy WITH ({PG_OPTIONS}, fetch_size = 1000000)")
        load("greedy", "greedy.large")
        assert_in(f"needs more than {HEAP_MB} MB", reason("greedy"))
        server.execute("DROP DATASET greedy")

    def sleeping(count):
        sql = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'"
        eventually(lambda: equal(source.execute(sql).fetchone()[0], count), AssertionError)

    def nothing_left():
        sleeping(0)
        eventually(lambda: equal(java_processes(), []), AssertionError)

    @checked
    def cancelled():
        """a cancelled query and a dropped dataset end Java and the source's query; no password is in Java's command"""
        source.execute("CREATE VIEW slow AS SELECT 1 AS n FROM pg_sleep(600)")
        server.execute("CREATE DATASET slow FROM pg.slow WITH (fallback = true)")
        sleeping(1)
        client, errors = server.connect(), []
        query = threading.Thread(target=lambda: errors.append(refusal(client, "SELECT * FROM slow").sqlstate))
        query.start()
        sleeping(2)
        equal([("s3cr3t" in text, URL in text) for text in java_processes()], [(False, False)] * 2)
        client.cancel()
        query.join()
        equal(errors, ["57014"])
        sleeping(1)
        server.execute("DROP DATASET slow")
        nothing_left()

    @checked
    def granted():
        """a tenant needs the grant for each driver, and losing it ends a load"""
        acme = server.tenant("acme", "hosts = ['127.0.0.1']")
        equal(refusal(acme, f"CREATE CATALOG pg WITH ({PG_OPTIONS})").sqlstate, "42501")
        equal(refusal(acme, "ALTER TENANT acme SET (jdbc_drivers = ['postgresql'])").sqlstate, "42501")
        server.execute("ALTER TENANT acme SET (jdbc_drivers = ['postgresql'])")
        equal(refusal(acme, f"CREATE CATALOG h2 WITH ({H2_OPTIONS})").sqlstate, "42501")
        acme.execute(f"CREATE CATALOG pg WITH ({PG_OPTIONS})")
        acme.execute("CREATE DATASET kinds FROM pg.kinds")
        acme.execute("REFRESH DATASET kinds")
        acme.execute("CREATE DATASET slow FROM pg.slow")
        sleeping(1)
        server.execute("ALTER TENANT acme SET (jdbc_drivers = NULL)")
        nothing_left()
        equal(refusal(acme, "REFRESH DATASET kinds").sqlstate, "42501")
        equal(acme.execute("SELECT count(*) FROM kinds").fetchone(), (2,))

    @checked
    def secrets():
        """no error, system table or log has a password, though drivers quote the URL"""
        errors = [str(refusal(server, f"CREATE CATALOG wrong WITH (type = 'jdbc', {options})")) for options in [
            f"uri = '{URL}?password=s3cr3t', user = 'reader'", "uri = 'jdbc:h2:relative;PASSWORD=s3cr3t'",
            f"uri = '{URL}?password=s3cr3t&sslmode=s3cr3t'"]]
        assert_in("password authentication failed", errors[0])
        assert "***" in errors[1] and "***" in errors[2], errors
        tables = [rows(server, "SHOW CATALOGS")]
        tables += [rows(server, f"FROM leibrix.{name}") for name in ("queries", "audit", "loads")]
        for text in *errors, str(tables), open(f"{folder}/server/log").read():
            assert "s3cr3t" not in text, text[max(text.find("s3cr3t") - 200, 0):][:400]

    @checked
    def killed():
        """Java ends with a server that is killed"""
        server.execute("CREATE DATASET slow FROM pg.slow")
        sleeping(1)
        server.process.kill()
        nothing_left()

done()
