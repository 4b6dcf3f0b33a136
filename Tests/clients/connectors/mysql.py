"""Mirrors of a real MariaDB, or of MySQL 8 with TEST_MYSQL=8. usage: mysql.py LEIBRIX FOLDER [CHECK...]

TEST_GTID=ON turns MySQL's GTIDs on, and TEST_EARLIER names the executable of an earlier release to upgrade from.
"""
import concurrent.futures
import contextlib
import datetime as dt
import os
import re
import signal
import subprocess
import threading

from check import done, equal
from mysql_peer import CATALOG, IS_MYSQL, USER, MySQL
from peers import EARLIER, FOLDER, KILLS, PROGRAM, Leibrix, checked, eventually, repeating, running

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
    "json NULL": ("'[0.00001, 1e-15, 1.5e-16, 1e14, 1e15, 1234567890123456.7, -1e300, 0.0, 100.0]'",
                  "json_array(char(1, 8, 12, 31, 47, 127 USING utf8mb4), CAST(repeat('x', 60) AS binary))"),
    "enum('👍','👎','?') COLLATE utf8mb4_bin": (2, 3), "set('a','🙂','b?') COLLATE utf8mb4_bin": (7, 2),
    "json": (DOCUMENT, "json_array(1.50, date '2026-01-01', repeat('x', 70000), 70000)"),
}


def mirror(name):
    source(f"CREATE TABLE {name} (id int PRIMARY KEY, a int, b int); INSERT INTO {name} VALUES (1, 2, 3)")
    server.execute(f"CREATE MIRROR {name} FROM shop.{name}")


def same(name, columns="id, a, b"):
    query = f"SELECT {columns} FROM {name} ORDER BY 1"
    server.expect(query, source(query))


with running:
    mysql, server = MySQL(), Leibrix()
    source = mysql.session()
    source(USER)
    server.execute(CATALOG.format("shop", mysql.port))

    @checked
    def live():
        """up --live says what the server and the user lack, and then mirrors the URI's database"""
        source("""CREATE DATABASE store; CREATE TABLE store.parts (id int PRIMARY KEY);
            INSERT INTO store.parts VALUES (1);
            CREATE VIEW store.seen AS SELECT * FROM store.parts; CREATE USER app@localhost IDENTIFIED BY 'p@ss';
            GRANT SELECT ON store.* TO app@localhost; SET GLOBAL binlog_row_image = MINIMAL""")

        def up():
            command = [PROGRAM, "up", f"mysql://app:p%40ss@127.0.0.1:{mysql.port}/store", "--live", "--once",
                       "--data", f"{FOLDER}/live", "--pg", "127.0.0.1:0", "--http", "127.0.0.1:0"]
            result = subprocess.run(command, capture_output=True, text=True, timeout=300)
            return result.returncode, " ".join((result.stdout + result.stderr).split())

        status, output = up()
        source("SET GLOBAL binlog_row_image = FULL")
        assert status != 0 and "Add binlog_row_image = FULL" in output, output
        source(re.search(r"GRANT [^;]*", output)[0])
        status, output = up()
        assert status == 0 and "parts 1 rows STREAMING 1 of 1 mirrors" in output, output

    def upgrade():
        """a mirror of an earlier release and its sink go on without a snapshot"""
        source("GRANT RELOAD ON *.* TO cdc@localhost")
        with server.earlier_release():
            source("CREATE TABLE kept (id int, a int, b int); INSERT INTO kept VALUES (1, 2, 3)")
            server.execute("CREATE MIRROR kept FROM shop.kept")
            server.run("CREATE TABLE kept_copy (id int PRIMARY KEY, b int);\n"
                       "CREATE SINK kept_sink AS SELECT id, b FROM kept INTO TABLE kept_copy")
        source("REVOKE RELOAD ON *.* FROM cdc@localhost; INSERT INTO kept VALUES (4, 5, 6)")
        server.restart()
        same("kept")
        source("ALTER TABLE kept DROP a; UPDATE kept SET b = 7 WHERE id = 1")
        server.expect("TABLE kept_copy ORDER BY 1", [(1, 7), (4, 6)])
        server.execute("VERIFY MIRROR kept")
        equal(server.reloads("kept"), 0)

    if EARLIER:
        checked(upgrade)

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
            got = server.rows(f"SELECT c{n}{'::text' if 'json' in kind else ''} FROM typed ORDER BY id")
            got = [(v.replace(tzinfo=None) if isinstance(v, dt.datetime) else v,) for (v,) in got]
            equal((kind, got), (kind, source(f"SELECT c{n} FROM typed ORDER BY id")))
        server.execute("VERIFY MIRROR typed")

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
                server.run("VERIFY MIRROR account;\nVERIFY MIRROR history;\nREFRESH MIRROR account")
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
        server.execute("CREATE MATERIALIZED VIEW of_moved AS SELECT a FROM moved")
        source("TRUNCATE swapped; ALTER TABLE moved DROP a")
        same("swapped")
        server.reports("mirror", "moved", "STOPPED", "was dropped")

    @checked
    def harmless():
        """a snapshot takes no lock, and only DDL on the table itself causes one"""
        mirror("orders")
        source("CREATE TABLE slow (n int); INSERT INTO slow VALUES (1); DO get_lock('gate', 0)")
        slow = threading.Thread(target=mysql.session(), args=["UPDATE slow SET n = get_lock('gate', 60)"])
        slow.start()
        eventually(lambda: bool(source("SELECT 1 FROM information_schema.processlist WHERE state = 'User lock'")))
        server.execute("REFRESH MIRROR orders")
        source("""CREATE TABLE stats (orders int); ALTER TABLE stats ADD x int COMMENT 'orders, DROP orders';
            CREATE DATABASE other; CREATE TABLE other.orders LIKE orders;
            USE other; TRUNCATE orders; DROP TABLE orders; USE shop;
            CREATE VIEW seen AS SELECT * FROM orders; CREATE INDEX by_a ON orders (a);
            ALTER TABLE orders ADD KEY (b), COMMENT 'x';
            INSERT INTO orders VALUES (4, 5, 6)""")
        same("orders")
        assert slow.is_alive()
        source("DO release_lock('gate'); /* flush rows */ TRUNCATE `shop`.orders; INSERT INTO orders VALUES (7, 8, 9)")
        slow.join()
        same("orders")
        equal(server.reloads("orders"), 0)
        source("CREATE TABLE next LIKE orders; -- begin\n/*!40000 RENAME TABLE orders TO past, next TO orders */")
        same("orders")
        equal(server.reloads("orders"), 1)

    @checked
    def committing():
        """snapshots are exact while transactions are in the binlog and not visible yet"""
        source("CREATE TABLE hot (id int PRIMARY KEY, a int, b int)")
        delay = "binlog_commit_wait_usec = {0}, GLOBAL binlog_commit_wait_count = {0}"
        if IS_MYSQL:
            delay = "binlog_group_commit_sync_delay = {}"
        source(f"SET GLOBAL {delay.format(30000)}")
        with contextlib.ExitStack() as writers:
            for first, writer in enumerate(mysql.session() for _ in range(3)):
                writers.enter_context(repeating(lambda n, first=first, writer=writer: writer(
                    f"INSERT INTO hot VALUES ({3 * n + first}, 0, 0);"
                    f"UPDATE hot SET id = -id - 1 WHERE id = {3 * n + first}")))
            server.execute("CREATE MIRROR hot FROM shop.hot")
            for _ in range(3 * KILLS):
                server.run("VERIFY MIRROR hot;\nREFRESH MIRROR hot")
        source(f"SET GLOBAL {delay.format(0)}")
        same("hot")

    @checked
    def migrations():
        """columns are added, renamed, widened and dropped without a reload; a column list leaves others out"""
        mirror("evolving")
        for number, sql in enumerate(["ADD c varchar(5) FIRST", "RENAME COLUMN a TO `x y`, DROP COLUMN b",
                                      "CHANGE id id bigint, MODIFY c varchar(300)"]):
            source(f"UPDATE evolving SET id = id + 10; ALTER TABLE evolving {sql}")
            source(f"INSERT INTO evolving (id) VALUES ({number})")
            same("evolving", "id")
        source("UPDATE evolving SET c = 'long enough', id = 5000000000 WHERE id = 2")
        server.expect("SELECT * FROM evolving ORDER BY id", source("SELECT id, `x y`, c FROM evolving ORDER BY id"))
        server.is_sound("evolving")
        equal(server.reloads("evolving"), 0)
        server.execute("ALTER MIRROR evolving PAUSE")
        source("ALTER TABLE evolving ADD d int DEFAULT 5; ALTER TABLE evolving ALTER d DROP DEFAULT")
        server.execute("ALTER MIRROR evolving RESUME")
        source("INSERT INTO evolving (id, d) VALUES (99, 6)")
        same("evolving", "id")
        same("evolving", "id, d")
        source("CREATE TABLE places (id int PRIMARY KEY, at point, j json, a int)")
        source("INSERT INTO places VALUES (1, NULL, NULL, 1)")
        server.refuses("CREATE MIRROR places FROM shop.places", "of type point")
        server.execute("CREATE MIRROR places (id, a) FROM shop.places WHERE a > 0")
        source("INSERT INTO places VALUES (2, point(1, 2), '[]', 2); UPDATE places SET a = 0 WHERE id = 1")
        server.expect("TABLE places", [(2, 2)])

    @checked
    def many_tables():
        """a migration of many tables, with rows in between, needs few connections, and reloads only what it must"""
        source("CREATE DATABASE many; USE many")
        for n in range(24):
            key = ", FOREIGN KEY (id) REFERENCES m5 (id) ON DELETE CASCADE" * (n == 20)
            source(f"CREATE TABLE m{n} (id int PRIMARY KEY, a int{key}); INSERT INTO m{n} VALUES (0, 0)")
        server.run("""IMPORT MIRRORS FROM shop.many INTO public;
            CREATE MATERIALIZED VIEW of_m9 AS SELECT a FROM m9;
            CREATE MATERIALIZED VIEW of_m3 AS SELECT count(*), sum(a) FROM m3;
            ALTER MIRROR m0 PAUSE""")
        changes = {5: "ADD note int DEFAULT 1 FIRST", 9: "DROP a", 13: "ADD note int; ALTER TABLE m13 ADD more int"}
        for n in range(24):
            source(f"ALTER TABLE m{n} {changes.get(n, 'ADD note int FIRST')}")
            if n % 4 == 1:
                source(f"INSERT INTO m{n} (id) VALUES (1); UPDATE m{n + 1} SET a = 1; UPDATE m0 SET note = {n}")
        source("DELETE FROM m5 WHERE id = 0; UPDATE m3 SET a = 3; UPDATE m23 SET note = 23")
        connections = "SHOW GLOBAL STATUS LIKE 'Connections'"
        before = int(source(connections)[0][1])
        server.execute("ALTER MIRROR m0 RESUME")
        for n in set(range(24)) - {9}:
            query = f"SELECT id, a, note FROM m{n} ORDER BY id"
            eventually(lambda n=n: "note" in [column.name for column in server.execute(f"TABLE m{n}").description])
            server.expect(query, source(query))
        # MariaDB gives each table a new create_time, so verifications follow.
        assert not IS_MYSQL or int(source(connections)[0][1]) - before < 48
        server.expect("TABLE of_m3", [(1, 3)])
        server.reports("mirror", "m9", "STOPPED", "was dropped")
        equal([n for n in range(24) if server.reloads(f"m{n}")], [5, 13, 20])
        for n in reversed(range(24)):
            server.execute(f"DROP MIRROR m{n} CASCADE")
        source("USE shop")

    @checked
    def unlogged():
        """rows that the binlog omits are found: prepared XA transactions, triggers of logged statements, sql_log_bin"""
        mirror("audited")
        source("""CREATE TABLE late (id int PRIMARY KEY, a int, b int); CREATE TABLE cause (n int);
            CREATE TRIGGER effect AFTER INSERT ON cause FOR EACH ROW INSERT INTO audited VALUES (new.n, 0, 0)""")
        xa = mysql.session()
        xa("XA START 'early'; INSERT INTO late VALUES (1, 1, 1); XA END 'early'; XA PREPARE 'early'")
        server.execute("CREATE MIRROR late FROM shop.late")
        xa("XA COMMIT 'early'")
        same("late")
        mysql.session()("SET binlog_format = STATEMENT; INSERT INTO cause VALUES (7)")
        same("audited")
        server.is_sound("audited")
        equal(server.reloads("audited"), 0)
        writer = mysql.session()
        with repeating(lambda n: writer(f"INSERT INTO audited VALUES ({100 + n}, 0, 0)")):
            mysql.session()("""SET sql_log_bin = 0; DELETE FROM audited WHERE id = 7;
                UPDATE audited SET a = 0 WHERE id = 1; INSERT INTO audited VALUES (8, 8, 8)""")
            server.refuses("VERIFY MIRROR audited", "differs from shop.audited")
            server.run("VERIFY MIRROR audited REPAIR;\nVERIFY MIRROR audited")
        same("audited")

    def special():
        """MariaDB's hidden hash columns, compressed columns, uuid and addresses"""
        rows = """({0}1, '11111111-2222-4333-8444-555555555500', '1::', '1.2.3.0', repeat('é', 400), 'x', '{0}a'),
            ({0}2, 'aaaaaaaa-bbbb-1ccc-8ddd-eeeeeeeeee00', '::ffff:1.2.3.4', NULL, '', repeat('z', 250), '{0}b'),
            ({0}3, '00000000-0000-0000-0000-000000000000', '1:0:2:3:4:5:6:7', '0.0.0.0', NULL, '', '{0}c'),
            ({0}4, '0190a1b2-c3d4-7e5f-a607-18293a4b5c6d', '::1', '9.9.9.9', 'short', NULL, '{0}d')""".format
        source(f"""CREATE TABLE special (id int PRIMARY KEY, u uuid, six inet6, four inet4, body text COMPRESSED,
            line varchar(300) COMPRESSED, url varchar(2000), UNIQUE (url)); INSERT INTO special VALUES {rows(1)}""")
        server.execute("CREATE MIRROR special FROM shop.special")
        source(f"INSERT INTO special VALUES {rows(2)}; DELETE FROM special WHERE id = 13")
        source(f"""ALTER TABLE special ADD UNIQUE (url, id); SET column_compression_zlib_wrap = ON;
            INSERT INTO special VALUES {rows(3)}""")
        query = "SELECT id, CAST(u AS char(36)), six, four, body, line, url FROM special ORDER BY 1"
        server.expect(query, source(query))
        server.execute("VERIFY MIRROR special")
        equal(server.reloads("special"), 0)

    def timeouts():
        """the server's timeouts end no snapshot"""
        source("""CREATE TABLE patient (id int PRIMARY KEY, a int, b int); INSERT INTO patient VALUES (1, 2, 3);
            SET GLOBAL idle_transaction_timeout = 1""")
        # The snapshot waits while the mirror's name is held here.
        with server.connect() as blocker, concurrent.futures.ThreadPoolExecutor() as pool:
            blocker.execute("BEGIN; CREATE TABLE patient (n int)")
            created = pool.submit(server.connect().execute, "CREATE MIRROR patient FROM shop.patient")
            old = "SELECT 1 FROM information_schema.innodb_trx WHERE trx_started < now() - INTERVAL 2 SECOND"
            eventually(lambda: bool(source(old)) or created.done(), pause=0.2)
            blocker.execute("ROLLBACK")
            source("SET GLOBAL idle_transaction_timeout = 0")
            created.result()
        same("patient")

    def versioned():
        """the mirror of a system-versioned table has its current rows only"""
        source("""CREATE TABLE hidden (id int PRIMARY KEY, a int, url varchar(2000), UNIQUE (url))
                WITH SYSTEM VERSIONING;
            SET system_versioning_alter_history = KEEP; ALTER TABLE hidden ADD b int;
            CREATE TABLE shown (id int PRIMARY KEY, a int, since timestamp(6) GENERATED ALWAYS AS ROW START,
                until timestamp(6) GENERATED ALWAYS AS ROW END, b int, PERIOD FOR system_time (since, until))
                WITH SYSTEM VERSIONING""")
        for name in "hidden", "shown":
            source(f"INSERT INTO {name} (id, a, b) VALUES (1, 1, 1), (2, 2, 2); UPDATE {name} SET a = 0")
            server.execute(f"CREATE MIRROR {name} FROM shop.{name}")
            source(f"""UPDATE {name} SET b = 7; DELETE FROM {name} WHERE id = 1; DELETE HISTORY FROM {name};
                INSERT INTO {name} (id, a, b) VALUES (3, 3, 3); UPDATE {name} SET id = 4 WHERE id = 3""")
            same(name)
            server.execute(f"VERIFY MIRROR {name}")
            equal(server.reloads(name), 0)

    if not IS_MYSQL:
        checked(special)
        checked(versioned)
        checked(timeouts)

    @checked
    def cascades():
        """cascading keys are applied here: chains, SET NULL, a table's own, and not with foreign_key_checks off"""
        source("""CREATE DATABASE family; USE family; CREATE TABLE land (id int PRIMARY KEY, n int);
            CREATE TABLE city (id int, land int, PRIMARY KEY (land, id),
                FOREIGN KEY (land) REFERENCES land (id) ON DELETE CASCADE ON UPDATE CASCADE);
            CREATE TABLE street (id int PRIMARY KEY, land int, city int,
                FOREIGN KEY (land, city) REFERENCES city (land, id) ON DELETE SET NULL ON UPDATE CASCADE);
            CREATE TABLE staff (id int PRIMARY KEY, boss int,
                FOREIGN KEY (boss) REFERENCES staff (id) ON DELETE CASCADE);
            CREATE TABLE tag (name varchar(9) PRIMARY KEY);
            CREATE TABLE tagged (id int, name varchar(9), FOREIGN KEY (name) REFERENCES tag (name) ON DELETE CASCADE);
            INSERT INTO land VALUES (1, 0), (2, 0), (3, 0), (4, 0);
            INSERT INTO city SELECT a.id, b.id FROM land a, land b;
            INSERT INTO street SELECT 9 * land + id, land, id FROM city;
            INSERT INTO staff VALUES (1, NULL), (2, 1), (3, 2), (4, 2), (5, 5), (6, NULL);
            INSERT INTO tag VALUES ('a'), ('b'); INSERT INTO tagged VALUES (1, 'a'), (2, 'A'), (3, 'b')""")
        equal({row[2] for row in server.rows("IMPORT MIRRORS FROM shop.family")}, {"CREATED"})

        def all_same():
            for name in "land", "city", "street", "staff", "tag", "tagged":
                query = f"SELECT * FROM {name}"
                eventually(lambda query=query: sorted(map(repr, server.rows(query))), sorted(map(repr, source(query))))

        source("""BEGIN; INSERT INTO city VALUES (9, 1); UPDATE land SET id = 7 WHERE id = 1; UPDATE land SET n = 1;
            DELETE FROM land WHERE id = 2; DELETE FROM staff WHERE id IN (1, 5); COMMIT;
            REPLACE INTO land VALUES (4, 4);
            SET foreign_key_checks = 0; DELETE FROM land WHERE id = 3; SET foreign_key_checks = 1""")
        all_same()
        for name in "city", "street", "staff":
            server.is_sound(name)
            equal(server.reloads(name), 0)
        server.run("VERIFY MIRROR street;\nDROP INDEX city_land_idx")
        source("UPDATE land SET id = 8 WHERE id = 7; DELETE FROM tag WHERE name = 'a'")
        all_same()
        source("ALTER TABLE land MODIFY n text; DELETE FROM land WHERE id = 8")
        all_same()
        keys = "SELECT conrelid::regclass::text FROM pg_constraint WHERE contype = 'f' AND confrelid = 'city'::regclass"
        equal(server.rows(keys), [("street",)])
        server.execute("DROP MIRROR land")
        server.reports("mirror", "street", "STOPPED", "cascading foreign key to family.city")
        server.execute("CREATE MIRROR land FROM shop.family.land")
        server.is_sound("street")
        source("USE shop")

    @checked
    def padded_keys():
        """a cascade reaches rows whose key differs only in trailing spaces"""
        source("""CREATE TABLE code (id varchar(9) COLLATE utf8mb4_bin PRIMARY KEY);
            CREATE TABLE coded (id int PRIMARY KEY, code varchar(9) COLLATE utf8mb4_bin,
                FOREIGN KEY (code) REFERENCES code (id) ON DELETE CASCADE);
            INSERT INTO code VALUES ('a'); INSERT INTO coded VALUES (1, 'a'), (2, 'a ')""")
        server.execute("IMPORT MIRRORS FROM shop LIMIT TO (code, coded)")
        source("DELETE FROM code")
        server.expect("TABLE coded", [])

    @checked
    def computed():
        """a cascade into computed columns is repaired, and a DELETE may log children after their parent"""
        source("""CREATE TABLE team (id int PRIMARY KEY); INSERT INTO team VALUES (1), (2), (3);
            CREATE TABLE member (id int PRIMARY KEY, team int, assigned int AS (team IS NOT NULL) VIRTUAL,
                FOREIGN KEY (team) REFERENCES team (id) ON DELETE SET NULL);
            CREATE TABLE task (id int PRIMARY KEY, team int, FOREIGN KEY (team) REFERENCES team (id) ON DELETE CASCADE);
            INSERT INTO member (id, team) VALUES (1, 1), (2, 3); INSERT INTO task VALUES (1, 2), (2, 2), (3, 3)""")
        server.execute("IMPORT MIRRORS FROM shop LIMIT TO (team, member, task)")
        source("DELETE team, task FROM team JOIN task ON task.team = team.id WHERE team.id = 2")
        same("task", "*")
        source("DELETE FROM team WHERE id = 1")
        same("member", "*")
        server.is_sound("member")
        equal(server.reloads("task"), 0)

    @checked
    def dumped():
        """a table that is put back without the binlog, or loses rows to other partitions, is repaired"""
        create = "CREATE TABLE dumped (id int PRIMARY KEY, a int); INSERT INTO dumped VALUES (1, {0}), (2, {0})".format
        source(f"""{create(1)}; CREATE TABLE listed (id int PRIMARY KEY) PARTITION BY LIST (id)
            (PARTITION p VALUES IN (1, 2), PARTITION q VALUES IN (3)); INSERT INTO listed VALUES (1), (2)""")
        server.execute("IMPORT MIRRORS FROM shop LIMIT TO (dumped, listed)")
        # The time of a table's creation has whole seconds.
        eventually(lambda: source("""SELECT now() > create_time + INTERVAL 1 SECOND FROM information_schema.tables
            WHERE table_name = 'dumped'"""), [(1,)])
        mysql.session()(f"SET sql_log_bin = 0; DROP TABLE dumped; {create(2)}")
        source("ALTER TABLE listed REORGANIZE PARTITION p INTO (PARTITION p VALUES IN (1))")
        same("dumped", "*")
        server.expect("TABLE listed", [(1,)])

    @checked
    def settings():
        """settings under which a table's rows could not be read are found before it is mirrored"""
        source("CREATE TABLE documents (id int PRIMARY KEY, doc json)")
        server.refuses("CREATE MIRROR documents FROM shop.documents WITH (failover = true)", "for PostgreSQL")
        cases = [("log_bin_compress", "ON", "OFF", "documents")]
        if IS_MYSQL:
            mysql.session()("SET sql_generate_invisible_primary_key = ON; CREATE TABLE hidden (a int)")
            cases = [("binlog_row_value_options", "PARTIAL_JSON", "''", "documents"),
                     ("show_gipk_in_create_table_and_information_schema", "OFF", "ON", "hidden")]
        for name, bad, good, table in cases:
            source(f"SET GLOBAL {name} = {bad}")
            server.refuses(f"CREATE MIRROR {table} FROM shop.{table}", name)
            source(f"SET GLOBAL {name} = {good}")

    @checked
    def passing_keys():
        """a cascading key that exists only between two checks, and a table that is renamed, are followed"""
        for name in "above", "below", "moving_on":
            mirror(name)
        server.execute("ALTER MIRROR above PAUSE")
        source("""ALTER TABLE below ADD CONSTRAINT brief FOREIGN KEY (id) REFERENCES above (id) ON DELETE CASCADE;
            DELETE FROM above; ALTER TABLE below DROP FOREIGN KEY brief;
            RENAME TABLE moving_on TO moved_on; INSERT INTO moved_on VALUES (4, 5, 6)""")
        server.execute("ALTER MIRROR above RESUME")
        same("below")
        server.expect("SELECT * FROM moving_on ORDER BY 1", source("SELECT * FROM moved_on ORDER BY 1"))

    @checked
    def refusals():
        """what the binlog does not tell in full is refused, or stops the mirror"""
        for name in "minimal", "prepared":
            mirror(name)
        source("""CREATE TABLE unmirrored (id int PRIMARY KEY);
            CREATE TABLE child (id int, FOREIGN KEY (id) REFERENCES unmirrored (id) ON DELETE CASCADE)""")
        server.refuses("CREATE MIRROR child FROM shop.child", "cascading")
        source("CREATE DATABASE unlogged; CREATE TABLE unlogged.t (id int)")
        server.refuses("CREATE MIRROR t FROM shop.unlogged.t", "out of the binlog")
        server.execute("REFRESH MIRROR minimal")
        mysql.session()("""XA START 'x'; UPDATE prepared SET a = 0; XA END 'x'; XA PREPARE 'x'; XA ROLLBACK 'x';
            SET binlog_row_image = MINIMAL; UPDATE minimal SET a = 0""")
        server.reports("mirror", "minimal", "STOPPED", "binlog_row_image")
        server.reports("mirror", "prepared", "STOPPED", "XA")
        same("prepared")

    @checked
    def unknown_flags():
        """a rows event with a flag of a later server stops its mirror"""
        mirror("flagged")
        same("flagged")
        server.__exit__()
        name = source("FLUSH BINARY LOGS; UPDATE flagged SET a = 9; SHOW BINARY LOGS")[-1][0]
        [start] = [row[1] for row in source(f"SHOW BINLOG EVENTS IN '{name}'") if row[2].startswith("Update_rows")]
        with open(f"{mysql.folder}/data/{name}", "r+b") as log:
            # The flags' high byte, behind the header and the table's id.
            log.seek(start + 19 + 6 + 1)
            log.write(b"\x20")
        server.restart()
        server.reports("mirror", "flagged", "STOPPED", "unknown flag 0x2000")
        server.execute("DROP MIRROR flagged")

    @checked
    def purged():
        """a purged binlog leads to a new snapshot"""
        mirror("behind")
        server.__exit__()
        newest = source("UPDATE behind SET a = 9; FLUSH BINARY LOGS; SHOW BINARY LOGS")[-1][0]
        eventually(lambda: len(source(f"PURGE BINARY LOGS TO '{newest}'; SHOW BINARY LOGS")), 1)
        server.restart()
        same("behind")
        equal(server.reloads("behind"), 1)
        source("UPDATE behind SET b = 9")
        same("behind")
        server.expect("SELECT state, lag_bytes FROM leibrix.mirrors WHERE mirror = 'behind'", [("STREAMING", 0)])

    @checked
    def reset():
        """a binlog that was reset leads to a new snapshot, also when it has grown past the position again"""
        statement = "RESET BINARY LOGS AND GTIDS" if IS_MYSQL else "RESET MASTER"
        for (name,) in server.rows("SELECT mirror FROM leibrix.mirrors"):
            server.execute(f"DROP MIRROR {name} CASCADE")
        server.__exit__()
        source(f"CREATE TABLE regrown (id int PRIMARY KEY); {statement}")
        server.restart()
        server.execute("CREATE MIRROR regrown FROM shop.regrown")
        source("INSERT INTO regrown VALUES (1)")
        same("regrown", "id")
        server.__exit__()
        source(f"{statement}; INSERT INTO regrown VALUES (2); INSERT INTO regrown VALUES (3)")
        server.restart()
        same("regrown", "id")
        equal(server.reloads("regrown"), 1)

    @checked
    def failover():
        """a replica must log what it replicates; once promoted, it continues the mirrors by GTID without a reload"""
        replica = MySQL(2, "--log-slave-updates=OFF")
        promoted = replica.session()
        file, offset, *_ = source("SHOW BINARY LOG STATUS" if IS_MYSQL else "SHOW MASTER STATUS")[0]
        role, verb = ("source", "CHANGE REPLICATION SOURCE") if IS_MYSQL else ("master", "CHANGE MASTER")
        promoted(f"""{USER}; {verb} TO {role}_host = '127.0.0.1', {role}_port = {mysql.port}, {role}_user = 'root',
            {role}_log_file = '{file}', {role}_log_pos = {offset}; START REPLICA""")
        source("CREATE TABLE moving (id int, a int, b int)")
        eventually(lambda: promoted("SHOW TABLES LIKE 'moving'"), [("moving",)])
        server.execute(CATALOG.format("standby", replica.port))
        server.refuses("CREATE MIRROR m FROM standby.moving", "is a replica")
        if IS_MYSQL and os.environ.get("TEST_GTID") != "ON":
            return
        replica.stop_signal = signal.SIGTERM
        replica.stop()
        replica.command[replica.command.index("--log-slave-updates=OFF")] = "--log-slave-updates=ON"
        replica.command.append("--binlog-do-db=other")
        replica.start()
        server.refuses("CREATE MIRROR m FROM standby.moving", "binlog-do-db")
        replica.stop()
        replica.command.pop()
        replica.start()
        promoted = replica.session()
        server.execute("CREATE MIRROR moving FROM shop.moving")
        source("INSERT INTO moving VALUES (1, 1, 1); INSERT INTO moving VALUES (2, 2, 2)")
        same("moving")
        server.__exit__()
        source("INSERT INTO moving VALUES (3, 3, 3)")
        eventually(lambda: promoted("SELECT count(*) FROM moving"), [(3,)])
        promoted("STOP REPLICA; RESET REPLICA ALL; FLUSH BINARY LOGS; INSERT INTO moving VALUES (4, 4, 4)")
        mysql.stop()
        replica.stop()
        replica.command[replica.command.index(f"--port={replica.port}")] = f"--port={mysql.port}"
        replica.port, replica.stop_signal = mysql.port, signal.SIGKILL
        replica.start()
        server.restart()
        server.expect("SELECT id FROM moving ORDER BY id", [(1,), (2,), (3,), (4,)])
        server.is_sound("moving")
        equal(server.rows("SELECT verify_result FROM leibrix.mirrors WHERE mirror = 'moving'"), [("EQUAL",)])
        equal(server.reloads("moving"), 0)

    @checked
    def replaced():
        """a server that was restored under a new identity, and lacks the last transaction, leads to a new snapshot"""
        peer = MySQL(3)
        peer.stop_signal = signal.SIGTERM
        peer.session()(f"{USER}; CREATE TABLE undone (id int PRIMARY KEY); INSERT INTO undone VALUES (1)")
        peer.save_disk()
        server.run(f"{CATALOG.format('restored', peer.port)};\nCREATE MIRROR undone FROM restored.undone")
        peer.session()("INSERT INTO undone VALUES (2)")
        server.expect("SELECT count(*) FROM undone", [(2,)])
        peer.command[peer.command.index("--server-id=3")] = "--server-id=4"
        if IS_MYSQL:
            os.remove(f"{peer.folder}/copy/auto.cnf")
        peer.restore_disk()
        peer.session()("INSERT INTO undone VALUES (3)")
        server.expect("TABLE undone ORDER BY id", [(1,), (3,)])
        server.is_sound("undone")

done()
