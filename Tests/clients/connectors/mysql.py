"""Mirrors of a real MariaDB, or of MySQL 8 with TEST_MYSQL=8. usage: mysql.py LEIBRIX FOLDER [CHECK...]"""
import datetime as dt
import getpass
import os
import signal
import subprocess

from check import done, equal
from peers import DEPS, KILLS, Leibrix, Peer, checked, eventually, repeating, running

# isort: split
import pymysql

IS_MYSQL = os.environ.get("TEST_MYSQL") == "8"
DOCUMENT = """'{"a": [1, -70000, 5000000000, 1.5, true, null], "bb": {"é": "x\\\\n"}}'"""
VALUES = {
    "tinyint": (-128, 127), "tinyint unsigned": (0, 255), "smallint unsigned": (0, 65535), "mediumint": (-8388608, 1),
    "int unsigned": (0, 2**32 - 1), "bigint": (-(2**63), 1), "bigint unsigned": (0, 2**64 - 1), "year": (0, 2155),
    "decimal(12,2)": ("-1234567890.12", 0), "decimal(4,4)": ("0.0001", "-0.5"), "decimal(50,20)": (10**29, "-0.1"),
    "float": (0.5, -3.25), "double": (0.1, -1e300), "date": ("'1000-01-01'", "'9999-12-31'"),
    "datetime(6)": ("'1969-12-31 23:59:59.000001'", "now()"), "datetime": ("now()", "NULL"),
    "timestamp(3) NULL": ("'2026-01-01 01:02:03.456'", "NULL"), "time(2)": ("'-838:59:58.01'", "'00:00:00.5'"),
    "time(6)": ("'-00:00:00.000001'", "'25:00'"), "char(100)": ("'😀 '", "''"), "varchar(20)": ("'a''b'", "''"),
    "varchar(300) CHARACTER SET latin1": ("'€é'", "''"), "mediumtext": ("repeat('x', 300)", "''"),
    "binary(3)": ("x'01'", "''"), "blob": ("x'00ff'", "''"), "enum('a,b','it''s')": (1, 2), "set('a','b','c')": (5, 0),
    "json": (DOCUMENT, "json_array(1.50, date '2026-01-01', repeat('x', 70000), 70000)"),
}


class MySQL(Peer):
    stop_signal = signal.SIGKILL

    def prepare(self):
        common = ["--no-defaults", f"--user={getpass.getuser()}", f"--datadir={self.folder}/data"]
        program = f"{DEPS}/mysql-server/bin/mysqld" if IS_MYSQL else "/usr/sbin/mariadbd"
        install = [program, *common, "--initialize-insecure"]
        if not IS_MYSQL:
            install = ["mariadb-install-db", *common, "--auth-root-authentication-method=normal"]
        subprocess.run(install, check=True, capture_output=True)
        return [program, *common, "--bind-address=127.0.0.1", f"--port={self.port}", f"--socket={self.folder}/socket",
                "--loose-mysqlx=OFF", "--server-id=1", "--log-bin=log", "--binlog-format=ROW",
                "--default-time-zone=+00:00", "--character-set-server=utf8mb4", "--performance-schema=OFF"]

    def session(self):
        """A function that runs statements, and returns the rows of the last."""
        cursor = pymysql.connect(host="127.0.0.1", port=self.port, user="root", autocommit=True).cursor()

        def run(script):
            for sql in script.split(";"):
                cursor.execute(sql)
            return list(cursor.fetchall())

        run("CREATE DATABASE IF NOT EXISTS shop; USE shop")
        return run


def mirror(name):
    source(f"CREATE TABLE {name} (id int PRIMARY KEY, a int, b int); INSERT INTO {name} VALUES (1, 2, 3)")
    server.execute(f"CREATE MIRROR {name} FROM shop.{name}")


def same(name, columns="id, a, b"):
    query = f"SELECT {columns} FROM {name} ORDER BY 1"
    server.expect(query, source(query))


with running:
    mysql, server = MySQL(), Leibrix()
    source = mysql.session()
    source("""CREATE USER cdc@localhost IDENTIFIED BY 'secret';
        GRANT SELECT, RELOAD, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO cdc@localhost""")
    server.execute(f"""CREATE CATALOG shop WITH (type = 'mysql', host = '127.0.0.1', port = {mysql.port}, user = 'cdc',
        password = 'secret', database = 'shop')""")

    @checked
    def types():
        """snapshot and binlog give every type's values as a SELECT does"""
        columns = ", ".join(f"c{n} {kind}" for n, kind in enumerate(VALUES))
        source(f"SET sql_mode = ''; CREATE TABLE typed (id serial PRIMARY KEY, bits bit(10), never date, {columns})")
        rows = ", ".join(f"(NULL, 513, 0, {', '.join(map(str, row))})" for row in zip(*VALUES.values()))
        source(f"INSERT INTO typed VALUES {rows}")
        server.execute("CREATE MIRROR typed FROM shop.shop.typed")
        source(f"INSERT INTO typed VALUES {rows}")
        if IS_MYSQL:
            source("SET binlog_transaction_compression = ON")
        source(f"INSERT INTO typed VALUES {rows}; UPDATE typed SET id = 99 WHERE id = 5")
        same("typed", "id")
        server.expect("SELECT DISTINCT bits, never FROM typed", [(513, None)])
        for n, kind in enumerate(VALUES):
            got = server.rows(f"SELECT c{n}{'::text' if kind == 'json' else ''} FROM typed ORDER BY id")
            got = [(v.replace(tzinfo=None) if isinstance(v, dt.datetime) else v,) for (v,) in got]
            equal((kind, got), (kind, source(f"SELECT c{n} FROM typed ORDER BY id")))

    @checked
    def load():
        """snapshots, rotations and kills under load lose and double nothing, and transactions stay whole"""
        source("""CREATE TABLE account (id int PRIMARY KEY, n int); INSERT INTO account VALUES (0, 0), (1, 0);
            CREATE TABLE history (n int)""")
        writer = mysql.session()

        def applied():
            ((total, count),) = server.rows("SELECT sum(n), (SELECT count(*) FROM history) FROM account")
            equal(total, count)
            return count

        with repeating(lambda n: writer(f"""BEGIN; UPDATE account SET n = n + 1 WHERE id = {n % 2};
                INSERT INTO history VALUES ({n}), ({n}); DELETE FROM history WHERE n = {n} LIMIT 1; COMMIT""")):
            server.run("CREATE MIRROR account FROM shop.account;\nCREATE MIRROR history FROM shop.history")
            for _ in range(KILLS):
                source("FLUSH BINARY LOGS")
                goal = applied() + 30
                eventually(lambda: applied() > goal)
                server.restart()
        # Slow restarts leave a long backlog: only a mirror that stands still fails.
        while (reached := applied()) < source("SELECT count(*) FROM history")[0][0]:
            eventually(lambda: applied() > reached)
        same("account", "*")
        same("history", "*")

    @checked
    def schemas():
        """columns reordered while the server was down, a copy renamed into place, TRUNCATE and a dropped column"""
        for name in "moved", "swapped":
            mirror(name)
        server.__exit__()
        source("""INSERT INTO moved VALUES (4, 5, 6); ALTER TABLE moved MODIFY b int FIRST, ADD c int DEFAULT 1 AFTER b;
            INSERT INTO moved VALUES (7, 8, 9, 10)""")
        server.restart()
        same("moved")
        source("""UPDATE moved SET a = a + 1; CREATE TABLE ghost LIKE swapped; INSERT INTO ghost VALUES (5, 5, 5);
            RENAME TABLE swapped TO retired, ghost TO swapped; INSERT INTO swapped VALUES (6, 6, 6)""")
        same("moved", "id, a, b, c")
        same("swapped")
        source("TRUNCATE swapped; ALTER TABLE moved DROP a")
        same("swapped")
        server.reports("mirror", "moved", "STOPPED", "was dropped")

    @checked
    def refusals():
        """what the binlog does not tell in full is refused, or stops the mirror"""
        for name in "minimal", "prepared":
            mirror(name)
        source("CREATE TABLE child (id int, FOREIGN KEY (id) REFERENCES minimal (id) ON DELETE CASCADE)")
        server.refuses("CREATE MIRROR child FROM shop.child", "cascading")
        server.execute("REFRESH MIRROR minimal")
        mysql.session()("""XA START 'x'; UPDATE prepared SET a = 0; XA END 'x'; XA PREPARE 'x'; XA ROLLBACK 'x';
            SET binlog_row_image = MINIMAL; UPDATE minimal SET a = 0""")
        server.reports("mirror", "minimal", "STOPPED", "binlog_row_image")
        server.reports("mirror", "prepared", "STOPPED", "XA")
        same("prepared")

    @checked
    def purged():
        """a purged binlog stops the mirror and offers a new snapshot"""
        mirror("behind")
        server.__exit__()
        newest = source("UPDATE behind SET a = 9; FLUSH BINARY LOGS; SHOW BINARY LOGS")[-1][0]
        eventually(lambda: len(source(f"PURGE BINARY LOGS TO '{newest}'; SHOW BINARY LOGS")), 1)
        server.restart()
        server.reports("mirror", "behind", "STOPPED", "purged or reset before it was read. REFRESH MIRROR")
        server.execute("REFRESH MIRROR behind")
        source("UPDATE behind SET b = 9")
        same("behind")
        server.expect("SELECT state, lag_bytes FROM leibrix.mirrors WHERE mirror = 'behind'", [("STREAMING", 0)])

done()
