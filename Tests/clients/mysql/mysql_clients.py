"""The MySQL protocol by PyMySQL, mysql-connector, SQLAlchemy, MariaDB's JDBC driver and the shells.

mysql_clients.py EXECUTABLE serve|tenant|gateway [MYSQL_SHELL]
"""

import atexit
import datetime as dt
import io
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from decimal import Decimal
from pathlib import Path

import mysql.connector
from check import checked, done, equal
from deployment import PASSWORD, Deployment, eventually, failure, refused
from lakes import duckdb
from pymysql.constants import CLIENT

server = Deployment(*sys.argv[1:3])
atexit.register(server.close)
server.execute("""
    CREATE TABLE kinds (id int PRIMARY KEY, flag boolean, small smallint, big bigint, r real, f float8,
        price numeric(10, 2), "Na`me" varchar(20), d date, t time, ts timestamp, tz timestamptz, raw bytea, tags int[]);
    INSERT INTO kinds VALUES (1, true, -2, -9223372036854775808, 1.5, 0.1, -10.50, 'it''s \\ 😀', '2024-02-29',
        '01:02:03.5', '2024-01-01 10:00:00.012', '2024-01-01 10:00:00+01', '\\x00ff', '{1,2}');
    INSERT INTO kinds (id) VALUES (2);
    CREATE TABLE child (id bigint PRIMARY KEY, kind int REFERENCES kinds);
    CREATE VIEW endless AS SELECT sum(i % 7) AS n FROM range(1000000000000) t(i);
    CREATE SCHEMA other; CREATE VIEW other.numbers AS SELECT i FROM range(20000) t(i)""")
FIRST = (
    1, 1, -2, -(2**63), 1.5, 0.1, Decimal("-10.50"), "it's \\ 😀", dt.date(2024, 2, 29), dt.timedelta(seconds=3723.5),
    dt.datetime(2024, 1, 1, 10, 0, 0, 12000), dt.datetime(2024, 1, 1, 9), b"\0\xff", "{1,2}",
)  # fmt: skip
KINDS = [FIRST, (2,) + (None,) * 13]
connection = server.pymysql(database="leibrix")


def rows(sql, parameters=None, on=connection, **options):
    with on.cursor(**options) as cursor:
        cursor.execute(sql, parameters)
        return list(cursor.fetchall())


def output(*command, given=""):
    ran = subprocess.run(command, input=given, capture_output=True, text=True, check=False)
    assert ran.returncode == 0, ran.stderr
    return ran.stdout.splitlines()


@checked
def logins():
    """RSA, TLS and trust; wrong passwords, users and databases are refused"""
    equal(rows("SELECT USER(), DATABASE()", on=server.pymysql(ssl_ca=server.certificate)), [("ana@%", "public")])
    for password in "", "anything":
        equal(rows("SELECT USER()", on=server.pymysql(user="admin", password=password)), [("admin@%",)])
    for wrong in {"password": "x"}, {"password": ""}, {"user": "who"}, {"password": "x", "ssl_ca": server.certificate}:
        refused("1045", server.pymysql, **wrong)
    refused("1049", server.pymysql, database="nowhere")


@checked
def text_rows():
    """text rows of every type, many rows, and a row of over 16 MB"""
    equal(rows("SELECT * FROM kinds ORDER BY id"), KINDS)
    equal(rows("SELECT id FROM kinds WHERE `na``me` = %s", [FIRST[7]]), [(1,)])
    equal(rows("SELECT i FROM other.numbers ORDER BY i"), [(i,) for i in range(20000)])
    for length in 0xFFFFFF - 4, 17000000:
        equal(len(rows(f"SELECT REPEAT('x', {length})")[0][0]), length)


@checked
def binary_rows():
    """prepared statements by mysql-connector, with and without TLS"""
    for plain in False, True:
        own = mysql.connector.connect(**server.mysql_options(ssl_disabled=plain))
        equal(rows("SELECT * FROM kinds ORDER BY id LIMIT ?", [5], on=own, prepared=True), KINDS)
        sql = "SELECT id, ? FROM kinds WHERE (small, big, r, f, price, `Na``me`, d, ts) = (?, ?, ?, ?, ?, ?, ?, ?)"
        equal(rows(sql, [None, *FIRST[2:9], FIRST[10]], on=own, prepared=True), [(1, None)])
    equal(rows("SELECT LENGTH(?)", [io.BytesIO(b"x" * 200000)], on=own, prepared=True), [(200000,)])
    own.cmd_query("SET time_zone = '+02:00'")
    own.cmd_reset_connection()
    equal(rows("SELECT @@time_zone, HOUR(tz) FROM kinds WHERE id = 1", on=own), [("SYSTEM", 9)])


@checked
def refusals():
    """writes and what is outside the subset are refused, and the connection goes on"""
    server.execute("""CREATE VIEW other.beyond AS SELECT CASE i WHEN 9000 THEN 'NaN' ELSE 1::float8 END AS f,
        date 'infinity' AS d, timestamp '0044-03-15 BC' AS ts FROM range(20000) t(i)""")
    equal(rows("SELECT LOWER(CAST(f AS CHAR)), CAST(d AS CHAR) FROM other.beyond WHERE f > 1"), [("nan", "infinity")])
    for number, statements in {
        "1290": ["DELETE FROM kinds", "CREATE TABLE t (a int)", "/*!50000 DROP TABLE child */"],
        "1235": ["SELECT nextval('s')", "SELECT @a", "SET NAMES latin1", "SET sql_mode = 'ANSI'", "SELECT x'41'"],
        "1064": ["select $$", "", "SELECT 1; SELECT 2", "SELECT 1 INTO OUTFILE 'x'", "SELECT 'a", "SELECT ?"],
        "1146": ["SELECT * FROM nowhere", "SHOW CREATE TABLE nowhere", 'DESCRIBE `a"; --`'],
        "cannot express": [f"SELECT {column} FROM other.beyond" for column in ("f", "d", "ts")],
        "1054": ["SELECT nothing FROM kinds"],
        "1193": ["SELECT @@nothing"],
        "too deeply": ["SELECT " + "(" * 500, "SELECT 1" + "+1" * 500, "SELECT " + "SQRT(" * 60 + "1" + ")" * 60],
    }.items():
        for sql in statements:
            refused(number, rows, sql)
    server.execute("DROP VIEW other.beyond")
    equal(rows("SHOW WARNINGS")[0][:2], ("Error", 1105))
    equal(rows("SELECT COUNT(*) FROM kinds"), [(2,)])


@checked
def rights():
    """rights apply to rows and to the catalog"""
    server.add_user("bob")
    bob = server.pymysql(user="bob")
    refused("1142", rows, "SELECT * FROM kinds", on=bob)
    server.execute("GRANT SELECT ON kinds TO bob")
    equal(rows("SHOW TABLES", on=bob), [("kinds",)])
    equal(rows("SELECT MAX(id) / 3 FROM kinds", on=bob), [(Decimal("0.6667"),)])
    refused("Unknown thread", rows, f"KILL {connection.thread_id()}", on=bob)


@checked
def variables():
    """variables take effect, also among several statements"""
    with server.pymysql(client_flag=CLIENT.MULTI_STATEMENTS) as own, own.cursor() as cursor:
        cursor.execute("SET time_zone = '-05:30', sql_select_limit = 1; USE other; SELECT i FROM numbers ORDER BY 1")
        assert cursor.nextset() and cursor.nextset()
        equal(cursor.fetchall(), ((0,),))
        cursor.execute("SET sql_mode = CONCAT(@@sql_mode, ',ANSI_QUOTES')")
        local = dt.datetime(2024, 1, 1, 3, 30)
        equal(rows('SELECT "tz", TIMESTAMP(tz) FROM public.kinds ORDER BY id', on=own), [(local, local)])
        cursor.execute("SET max_execution_time = 100")
        refused("3024", cursor.execute, "SELECT * FROM public.endless")


@checked
def snapshots():
    """REPEATABLE READ keeps its snapshot over an error"""
    own = server.pymysql(init_command="SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ")
    equal(rows("SELECT id FROM child", on=own), [])
    server.execute("INSERT INTO child VALUES (1, 1)")
    failure(rows, "SELECT nothing", on=own)
    equal(rows("SELECT id FROM child", on=own), [])
    own.rollback()
    equal(rows("SELECT id FROM child", on=own), [(1,)])
    own.close()


@checked
def show():
    """SHOW"""
    equal(rows("SHOW FULL TABLES WHERE Table_type = 'VIEW'"), [("endless", "VIEW")])
    equal(rows("SHOW COLUMNS FROM kinds LIKE 'pr%'"), [("price", "decimal(10,2)", "YES", "", None, "")])
    equal(rows("SHOW KEYS FROM child FROM public")[0][:5], ("child", 0, "PRIMARY", 1, "id"))
    equal(rows("SHOW VARIABLES LIKE 'COLLATION_S%'"), [("collation_server", "utf8mb4_bin")])
    lists = ["COLLATION", "CHARACTER SET", "ENGINES", "GLOBAL STATUS", "TABLE STATUS IN other"]
    equal([rows("SHOW " + name)[0][0] for name in lists], ["utf8mb4_bin", "utf8mb4", "Leibrix", "Uptime", "numbers"])
    for view, count in ("VIEWS", 1), ("TABLE_CONSTRAINTS", 3):
        equal(len(rows(f"SELECT * FROM INFORMATION_SCHEMA.{view} WHERE TABLE_SCHEMA = DATABASE()")), count)


@checked
def cancellation():
    """KILL QUERY and KILL stop the statement"""
    own = server.pymysql()
    with ThreadPoolExecutor() as pool:
        for kill, number in ("KILL QUERY", "1317"), ("KILL", "2013"):
            running = pool.submit(refused, number, rows, "SELECT n AS marked FROM endless", on=own)
            eventually(lambda: server.is_running("marked"))
            rows(f"{kill} {own.thread_id()}")
            running.result()
            eventually(lambda: not server.is_running("marked"))


def reflection():
    """SQLAlchemy reflects tables and keys"""
    import sqlalchemy

    engine = sqlalchemy.create_engine("mysql+pymysql://", creator=server.pymysql)
    child = sqlalchemy.Table("child", sqlalchemy.MetaData(), autoload_with=engine)
    kinds = child.metadata.tables["kinds"]
    equal((child.primary_key.columns.keys(), str(kinds.c.price.type)), (["id"], "DECIMAL(10, 2)"))
    inspector = sqlalchemy.inspect(engine)
    equal((inspector.get_view_names("other"), inspector.has_table("nowhere")), (["numbers"], False))
    with engine.connect() as own:
        equal(own.execute(sqlalchemy.select(kinds.c.price).join(child).limit(1).offset(0)).all(), [FIRST[6:7]])


def jdbc():
    """MariaDB's JDBC driver"""
    url = f"jdbc:mariadb://127.0.0.1:{server.ports['mysql']}/public?allowPublicKeyRetrieval=true"
    java = [
        "java",
        "-Dfile.encoding=UTF-8",
        "-XX:TieredStopAtLevel=1",
        "-cp",
        "/usr/share/java/mariadb-java-client.jar",
    ]
    source = Path(__file__).with_name("MariaDbClient.java")
    lines = output(*java, source, url + "&useServerPrepStmts=true", given=PASSWORD)
    equal(lines[:3], ["information_schema leibrix other public", "child kinds", "id BIGINT 0 kind INT 1"])
    equal(lines[3:], ["id", "PRIMARY", "kinds kind", "child", "SELECT", "", "-10.50 2024-02-29", "true"])


@checked
def driver_statements():
    """what Connector/NET and Connector/J ask when they connect or list the schema"""
    equal(rows("SELECT TIMEDIFF(NOW(), UTC_TIMESTAMP())"), [("00:00:00",)])
    equal(rows("SELECT TIMEDIFF('2024-01-01 00:00:00', '2024-01-02 05:00:00'), TIMEDIFF('10:00:00', '09:30:00')"),
          [("-29:00:00", "00:30:00")])
    equal(rows("SELECT PARAMETER_NAME FROM information_schema.PARAMETERS"), [])
    assert ("SELECT",) in rows("SELECT WORD FROM INFORMATION_SCHEMA.KEYWORDS WHERE RESERVED = 1 ORDER BY WORD")


def dataset_rights():
    """a right to some columns of a dataset"""
    Path(server.folder, "lake").mkdir()
    duckdb.sql(f"COPY (SELECT 2 AS shown, 3 AS hidden) TO '{server.folder}/lake/facts.parquet'")
    server.add_dataset("facts")
    server.execute("REVOKE SELECT ON facts FROM PUBLIC")
    server.execute("GRANT SELECT (shown) ON facts TO bob")
    bob = server.pymysql(user="bob")
    equal(rows("SELECT shown / 3 FROM facts", on=bob), [(Decimal("0.6667"),)])
    refused("1142", rows, "SELECT hidden FROM facts", on=bob)


if server.kind == "serve":
    checked(reflection)
    checked(jdbc)
    checked(dataset_rights)


@checked
def shells():
    """the shells"""
    for shell in "mariadb", *sys.argv[3:]:
        options = ["--no-defaults", "-h127.0.0.1", f"-P{server.ports['mysql']}", "-uana", f"-p{PASSWORD}", "-N"]
        lines = output(shell, *options, given="use other\nshow tables;\nselect 7/2;\nstatus\n")
        equal(lines[:2], ["numbers", "3.5000"])
        assert any(line.startswith("Uptime") for line in lines), lines


@checked
def changing_columns():
    """a query does not fail when its table's columns change while it is planned"""

    def alter():
        for _ in range(10):
            server.execute("ALTER TABLE shifting ADD x text")
            server.execute("ALTER TABLE shifting DROP x")

    server.execute("CREATE TABLE shifting AS SELECT 1 AS id")
    with ThreadPoolExecutor(1) as pool, server.pymysql(database="leibrix") as reader:
        altering = pool.submit(alter)
        while not altering.done():
            assert rows("SELECT * FROM shifting", on=reader) in ([(1,)], [(1, None)])
        altering.result()


@checked
def stale_rows():
    """a dataset that may be stale is counted as a warning, which SHOW WARNINGS has and SHOW ERRORS has not"""
    server.add_stale_dataset("old")
    with server.pymysql(database="leibrix") as own, own.cursor() as cursor:
        cursor.execute("SELECT id FROM old")
        equal(cursor.warning_count, 1)
        ((level, _, text),) = rows("SHOW WARNINGS", on=own)
        assert level == "Warning" and 'dataset "old" may be stale' in text, text
        cursor.execute("SELECT id FROM old")
        equal(len(rows("SHOW ERRORS", on=own)), 0)
        cursor.execute("SELECT 1")
        equal((cursor.warning_count, len(rows("SHOW WARNINGS", on=own))), (0, 0))
    server.execute("DROP DATASET old")


@checked
def quota_and_shutdown():
    """the tenant's quotas apply, and the server stops with clients connected"""
    server.admin(f"ALTER TENANT {server.tenant} SET (max_result_rows = 100)")
    refused("100", rows, "SELECT * FROM other.numbers", on=server.pymysql())
    server.process.terminate()
    assert server.process.wait() == 0, server.log()


done()
