"""Mirrors and sinks on PostgreSQL's bad days. usage: source_faults.py LEIBRIX FOLDER [CHECK...]

TEST_POSTGRES names another major version, and TEST_EARLIER the executable of an earlier release to upgrade from.
"""
import pathlib
import re
import shutil
import subprocess

from check import done, equal
from own_server import refusal
from peers import EARLIER, FOLDER, PROGRAM, Leibrix, Postgres, Standby, checked, eventually, running

# isort: split
import psycopg


def database(name, options="", user="postgres"):
    """A new database of the source, with a catalog of that name. Returns a superuser's `execute`."""
    source.execute(f"CREATE DATABASE {name} TEMPLATE template0 {options}")
    uri = f"postgresql://{{}}@127.0.0.1:{source.port}/{name}".format
    server.execute(f"CREATE CATALOG {name} WITH (type = 'postgres', uri = '{uri(user)}')")
    return psycopg.connect(uri("postgres"), autocommit=True, client_encoding="UTF8").execute


def drop_catalog(name):
    for (mirror,) in server.rows(f"SELECT schema || '.' || mirror FROM leibrix.mirrors WHERE catalog = '{name}'"):
        server.execute(f"DROP MIRROR {mirror} CASCADE")
    server.execute(f"DROP CATALOG {name}")


def shown(mirror, columns):
    return f"SELECT {columns} FROM leibrix.mirrors WHERE mirror = '{mirror}'"


def notices(sql, connection=None):
    found = []
    with (connection or server).connect() as client:
        client.add_notice_handler(lambda notice: found.append(notice.message_primary))
        client.execute(sql)
    return " ".join(found)


with running:
    source, server = Postgres(), Leibrix()
    server.execute(f"CREATE CATALOG shop WITH (type = 'postgres', {source.options})")

    @checked
    def restored():
        """a restart of the source costs no scan; a restored disk that has written past the position is repaired"""
        source.execute("CREATE TABLE notes (id int PRIMARY KEY, v text); INSERT INTO notes VALUES (1, 'good')")
        server.execute("CREATE MIRROR notes FROM shop.notes")
        source.execute("INSERT INTO notes VALUES (2, 'good')")
        server.expect("SELECT count(*) FROM notes", [(2,)])
        source.save_disk()
        source.execute("UPDATE notes SET v = 'mistake'")
        server.expect("SELECT DISTINCT v FROM notes", [("mistake",)])
        server.restart()
        server.is_sound("notes")
        equal((server.reloads("notes"), server.rows(shown("notes", "verify_result"))), (0, [(None,)]))
        server.__exit__()
        source.restore_disk()
        source.execute("INSERT INTO notes VALUES (3, 'new')")
        source.execute("CREATE TABLE other AS SELECT generate_series(1, 9000)")
        server.restart()
        server.expect("SELECT v FROM notes ORDER BY id", [("good",), ("good",), ("new",)])
        server.expect(shown("notes", "state, error, verify_result"), [("STREAMING", None, "REPAIRED")])
        equal(server.reloads("notes"), 0)

    @checked
    def scheduled():
        """a new mirror's scheduled verification repairs what it finds, and counts it"""
        source.execute("""CREATE TABLE donor (); ALTER TABLE donor ADD x int DEFAULT 2;
            CREATE TABLE audited (id int PRIMARY KEY); INSERT INTO audited VALUES (1);
            ALTER TABLE audited ADD x int DEFAULT 1""")
        server.execute("CREATE MIRROR audited FROM shop.audited")
        source.execute("""UPDATE pg_attribute SET attmissingval = (SELECT attmissingval FROM pg_attribute
            WHERE attrelid = 'donor'::regclass AND attname = 'x')
            WHERE attrelid = 'audited'::regclass AND attname = 'x'""")
        server.execute("ALTER MIRROR audited SET (verify_interval = '1s')")
        server.expect("TABLE audited", [(1, 2)])
        server.execute("ALTER MIRROR audited SET (verify_repair = false)")
        equal(server.rows(shown("audited", "verify_interval, verify_repair, repairs")), [("1 seconds", False, 1)])
        server.execute("DROP MIRROR audited")

    PEOPLE = """CREATE COLLATION anycase (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
        CREATE TABLE people (id int PRIMARY KEY, name text COLLATE "en-US-x-icu", login text COLLATE anycase, code text,
            is_early bool GENERATED ALWAYS AS (name < 'n') STORED, loud text GENERATED ALWAYS AS (upper(code)) STORED);
        CREATE VIEW first_name AS SELECT name FROM people ORDER BY name LIMIT 1"""

    @checked
    def collations():
        """views and generated columns whose rows can depend on a collation are left out; another order is a notice"""
        there = database("sorted")
        left_out = {
            "last_name": "SELECT max(name) FROM people",
            "early": "SELECT id FROM people WHERE name BETWEEN 'a' AND 'n'",
            "logins": "SELECT count(DISTINCT login) FROM people",
            "ana": "SELECT id FROM people WHERE login IN ('a', 'b')",
            "grouped": "SELECT count(*) FROM people GROUP BY login", "top": "TABLE listed LIMIT 1",
            "joined": "SELECT string_agg(code, '' ORDER BY name) FROM people",
            "shout": "SELECT upper(name) FROM people",
            "ranked": "SELECT rank() OVER (ORDER BY name || 'x') FROM people",
            "chosen": "SELECT DISTINCT ON (code) id FROM people ORDER BY code, name",
            "names": "SELECT array_agg(DISTINCT name) FROM people",
            "paired": "SELECT id FROM people ORDER BY ROW(name, id) LIMIT 1",
            "larger": "SELECT greatest(name, 'b') FROM people",
            "both_logins": "SELECT login FROM people UNION SELECT login FROM people"}
        exact = {"named": "SELECT name, count(login) FROM people WHERE name LIKE 'a%' OR name = 'Bob' GROUP BY name",
                 "first_code": "SELECT lower(upper(code)) FROM people ORDER BY code LIMIT 2"}
        there(f"{PEOPLE}; CREATE VIEW listed AS SELECT id FROM people ORDER BY name")
        for name, query in (left_out | exact).items():
            there(f"CREATE VIEW {name} AS {query}")
        said = notices("IMPORT MIRRORS FROM sorted.public INTO s WITH (keep_definitions = true, follow_schema = true)")
        assert re.fullmatch('view "s.listed" is imported, but the order of its rows can differ: .* lacks', said), said
        reasons = dict(server.rows("SELECT coalesce(column_name, substr(source, 8)), reason FROM leibrix.unmirrored"))
        equal(set(reasons), {*left_out, "first_name", "listed", "is_early"})
        assert all("collation" in reason for reason in reasons.values()), reasons
        there("INSERT INTO people VALUES (1, 'anna', 'ana', 'éa'), (2, 'Bob', 'Ana', 'ÉB')")
        server.expect("SELECT loud FROM s.people ORDER BY id", [("éA",), ("ÉB",)])
        for name in exact:
            equal(sorted(server.rows(f"TABLE s.{name}")), sorted(there(f"TABLE {name}").fetchall()))
        drop_catalog("sorted")

    def documents():
        """the texts inside jsonb are ordered by the database's collation"""
        there = database("english", "LOCALE_PROVIDER icu ICU_LOCALE 'en-US'")
        there("""CREATE TABLE docs (id int PRIMARY KEY, doc jsonb);
            CREATE VIEW low AS SELECT id FROM docs ORDER BY doc -> 'name' LIMIT 1;
            CREATE VIEW lower AS SELECT id FROM docs WHERE doc -> 'name' < '"n"';
            CREATE VIEW same AS SELECT count(DISTINCT doc) FROM docs WHERE doc -> 'name' = '"n"' """)
        imported = server.rows("IMPORT MIRRORS FROM english.public INTO en WITH (keep_definitions = true)")
        equal({row[1] for row in imported if row[2] == "CREATED"}, {"en.docs", "en.same"})
        drop_catalog("english")

    if source.VERSION >= 15:
        checked(documents)

    @checked
    def publication():
        """a reader follows the owner's publication, to which the hints lead, and says what the owner has to mend"""
        source.execute("CREATE ROLE app LOGIN; CREATE ROLE reader LOGIN REPLICATION")
        there = database("owned", "OWNER app", user="reader")
        there("""SET ROLE app; CREATE TABLE parts (id int PRIMARY KEY, n int); INSERT INTO parts VALUES (1, 1);
            CREATE TABLE kept (id int PRIMARY KEY); CREATE TABLE days (id int PRIMARY KEY) PARTITION BY LIST (id);
            CREATE TABLE day PARTITION OF days DEFAULT""")

        def obey(hint):
            for sql in re.findall(r"(?:ALTER|GRANT|CREATE) [^;]*;", hint):
                there(sql)

        obey(refusal(server, "CREATE MIRROR parts FROM owned.parts").diag.message_hint)
        for name in "parts", "kept", "days":
            obey(refusal(server, f"CREATE MIRROR {name} FROM owned.{name}").diag.message_hint)
            server.execute(f"CREATE MIRROR {name} FROM owned.{name}")
        server.refuses("CREATE MIRROR day FROM owned.day", "as those of public.days")
        server.refuses("CREATE MIRROR day FROM owned.day WITH (publication = 'other')", "another publication")
        faults = {"ALTER PUBLICATION leibrix DROP TABLE parts": "lacks", "DROP PUBLICATION leibrix": "does not exist",
                  "ALTER PUBLICATION leibrix SET (publish = 'insert')": "omits some changes"}
        if source.VERSION >= 15:
            faults["ALTER PUBLICATION leibrix SET TABLE parts WHERE (id > 5)"] = "omits rows"
        for number, (sql, words) in enumerate(faults.items(), 2):
            there(f"{sql}; UPDATE parts SET n = {number}")
            server.reports("mirror", "parts", "STOPPED", words)
            obey(server.rows(shown("parts", "owner_action"))[0][0])
            server.expect("TABLE parts", [(1, number)])
        there("ALTER TABLE parts DROP CONSTRAINT parts_pkey")
        server.reports("mirror", "parts", "STOPPED", "refuses its updates")
        obey(server.rows(shown("parts", "owner_action"))[0][0].split(" Or ")[0])
        there("UPDATE parts SET n = 0")
        server.expect("TABLE parts", [(1, 0)])
        equal(server.rows(shown("parts", "publication, owner_action")), [("leibrix", None)])
        drop_catalog("owned")
        equal(there("SELECT tablename FROM pg_publication_tables WHERE tablename = 'parts'").fetchall(), [("parts",)])
        there('RESET ROLE; CREATE PUBLICATION "All" FOR ALL TABLES WITH (publish_via_partition_root = true)')
        server.execute(f"CREATE CATALOG owned WITH (type = 'postgres', uri = '{source.uri.rpartition('/')[0]}/owned')")
        server.execute("CREATE MIRROR kept FROM owned.kept WITH (publication = 'All')")
        there("INSERT INTO kept VALUES (1)")
        server.expect("TABLE kept", [(1,)])
        drop_catalog("owned")

    @checked
    def shared_publication():
        """a publication that others may read serves plain tables as it is, and no hint changes it"""
        there = database("shared")
        there("""CREATE TABLE plain (id int PRIMARY KEY); CREATE TABLE unlisted (id int PRIMARY KEY);
            CREATE TABLE split (id int PRIMARY KEY) PARTITION BY LIST (id);
            CREATE TABLE piece PARTITION OF split DEFAULT; CREATE PUBLICATION theirs FOR TABLE plain, split""")
        for name in "split", "unlisted":
            error = refusal(server, f"CREATE MIRROR {name} FROM shared.{name} WITH (publication = 'theirs')")
            equal(re.findall(r"\w+ PUBLICATION \w+", error.diag.message_hint), ["CREATE PUBLICATION leibrix"])
        server.execute("CREATE MIRROR plain FROM shared.plain WITH (publication = 'theirs')")
        there("INSERT INTO split VALUES (1); INSERT INTO plain VALUES (1)")
        server.expect("TABLE plain", [(1,)])
        drop_catalog("shared")

    @checked
    def standby():
        """no mirror becomes the synchronous standby that * asks for, and its slot advances all the same"""
        source.execute("CREATE TABLE paid (id int PRIMARY KEY)")
        server.execute("CREATE MIRROR paid FROM shop.paid")
        server.is_sound("paid")
        source.execute("SET synchronous_commit = local")
        for sql in "ALTER SYSTEM SET synchronous_standby_names = '*'", "SELECT pg_reload_conf()":
            source.execute(sql)
        source.execute("INSERT INTO paid VALUES (1)")
        ((end,),) = source.rows("SELECT pg_current_wal_insert_lsn()")
        eventually(lambda: source.rows(f"""SELECT sync_state, flush_lsn, confirmed_flush_lsn >= '{end}'
            FROM pg_stat_replication JOIN pg_replication_slots ON pid = active_pid"""), [("async", None, True)])
        source.execute("INSERT INTO paid VALUES (2)")
        server.expect("SELECT count(*) FROM paid", [(2,)])
        for sql in "ALTER SYSTEM RESET synchronous_standby_names", "SELECT pg_reload_conf()":
            source.execute(sql)

    @checked
    def failover():
        """an option has the slot synchronized to standbys, where PostgreSQL can do that"""
        source.execute("CREATE TABLE moved (id int PRIMARY KEY)")
        server.execute("CREATE MIRROR moved FROM shop.moved")
        if source.VERSION < 17:
            server.refuses("ALTER MIRROR moved SET (failover = true)", "PostgreSQL 17")
            return
        for value in True, False:
            server.execute(f"ALTER MIRROR moved SET (failover = {value})")
            eventually(lambda: source.rows("SELECT failover FROM pg_replication_slots"), [(value,)])
            equal(server.rows("SELECT DISTINCT failover FROM leibrix.mirrors"), [(value,)])

    def promoted():
        """a failover slot continues a mirror without a scan; if the promoted standby has lagged, it is repaired"""
        primary = Postgres()
        primary.execute("CREATE TABLE seats (id int PRIMARY KEY)")
        server.run(f"""CREATE CATALOG pair WITH (type = 'postgres', {primary.options});
            CREATE MIRROR seats FROM pair.seats WITH (failover = true)""")
        for first, lags in (0, False), (10, True):
            standby = Standby(primary)
            primary.execute(f"INSERT INTO seats VALUES ({first})")

            def is_synchronized(primary=primary, standby=standby):
                # A slot's copy lasts only once the original has advanced beyond the standby's start.
                primary.execute("SELECT pg_log_standby_snapshot()")
                return standby.rows("SELECT count(*) FROM pg_replication_slots WHERE synced AND NOT temporary")

            eventually(is_synchronized, [(1,)], seconds=120, pause=0.5)
            if lags:
                standby.stop()
            primary.execute(f"INSERT INTO seats VALUES ({first + 1})")
            server.expect("SELECT max(id) FROM seats", [(first + 1,)])
            server.__exit__()
            primary.execute(f"INSERT INTO seats VALUES ({first + 2})")
            if lags:
                primary.stop()
                standby.start()
            standby.take_over()
            primary = standby
            primary.execute(f"INSERT INTO seats VALUES ({first + 3}); SELECT pg_switch_wal()")
            server.restart()
            server.expect("TABLE seats ORDER BY id", primary.rows("TABLE seats ORDER BY id"))
            server.expect(shown("seats", "state, error, verify_result"),
                          [("STREAMING", None, "REPAIRED" if lags else None)])
            equal(server.reloads("seats"), 0)
        drop_catalog("pair")

    if source.VERSION >= 17:
        checked(promoted)

    @checked
    def unpublished():
        """changes are found that a table had while it was unlogged, or outside its publication's schema"""
        there = database("wide")
        tables = "TABLES IN SCHEMA public" if source.VERSION >= 15 else "ALL TABLES"
        there(f"""CREATE PUBLICATION leibrix FOR {tables} WITH (publish_via_partition_root = true);
            CREATE SCHEMA aside; CREATE TABLE bulk (id int PRIMARY KEY)""")
        for name in "bulk_text", "away", "emptied":
            there(f"CREATE TABLE {name} (id int PRIMARY KEY, note text)")
        server.execute("IMPORT MIRRORS FROM wide.public")
        server.execute("ALTER MIRROR bulk PAUSE")
        for name in "bulk", "bulk_text":
            there(f"ALTER TABLE {name} SET UNLOGGED; INSERT INTO {name} VALUES (1); ALTER TABLE {name} SET LOGGED")
        there("ALTER TABLE away SET SCHEMA aside; INSERT INTO aside.away VALUES (1)")
        there("ALTER TABLE aside.away SET SCHEMA public; TRUNCATE emptied; INSERT INTO emptied VALUES (1)")
        there("VACUUM FULL emptied")
        server.execute("ALTER MIRROR bulk RESUME")
        for name in "bulk", "bulk_text", "away", "emptied":
            server.expect(f"SELECT id FROM {name}", [(1,)])
            server.is_sound(name)
        equal((server.reloads("emptied"), server.rows(shown("emptied", "verify_result"))), (0, [(None,)]))
        drop_catalog("wide")

    @checked
    def encodings():
        """text of other encodings is converted, and a character without a UTF-8 form stops only its own table"""
        for encoding, text, bad in ("WIN1252", "café €", "9d"), ("EUC_JP", "日本ｱ丂a", "a9a1"):
            there = database(encoding.lower(), f"ENCODING '{encoding}'")
            there(f'CREATE TABLE good (id int PRIMARY KEY, "{text}" text)')
            there("CREATE TABLE bad (id int PRIMARY KEY, t text)")
            server.execute(f"IMPORT MIRRORS FROM {encoding.lower()}.public")
            there(f"INSERT INTO bad VALUES (1, convert_from('\\x{bad}', '{encoding}'))")
            there(f"INSERT INTO good VALUES (1, '{text}')")
            server.expect("TABLE good", [(1, text)])
            server.reports("mirror", "bad", "STOPPED", "without a UTF-8 form")
            server.refuses("REFRESH MIRROR bad", "public.bad has text without a UTF-8 form")
            drop_catalog(encoding.lower())

    @checked
    def many_tables():
        """a migration of many tables costs a few connections, and reloads only what got values"""
        there = database("many")
        there("; ".join(f"CREATE TABLE t{n} (id int PRIMARY KEY); INSERT INTO t{n} VALUES (0)" for n in range(24)))
        server.execute("IMPORT MIRRORS FROM many.public INTO many")
        server.is_sound("t0")
        log = pathlib.Path(FOLDER, "Postgres.log")
        before = log.read_text().count("starting logical decoding")
        there("; ".join(f"ALTER TABLE t{n} ADD note text {'DEFAULT 1' * (n % 12 == 5)}" for n in range(24)))
        there("UPDATE t23 SET note = 'x'")
        for name, note in {"t23": "x", "t17": "1", "t1": None}.items():
            server.expect(f"TABLE many.{name}", [(0, note)])
        assert log.read_text().count("starting logical decoding") - before < 12
        equal([n for n in range(24) if server.reloads(f"t{n}")], [5, 17])
        drop_catalog("many")

    @checked
    def partitions():
        """a new partition loads only its own rows, and a change of one that is still missing leads to a snapshot"""
        source.execute("""CREATE TABLE events (id int PRIMARY KEY, n int) PARTITION BY RANGE (id);
            CREATE TABLE events0 PARTITION OF events FOR VALUES FROM (0) TO (10); INSERT INTO events VALUES (1, 1)""")
        server.execute("CREATE MIRROR events FROM shop.events")
        attach = """CREATE TABLE events{0} (LIKE events INCLUDING ALL);
            INSERT INTO events{0} VALUES ({0}0, 0), ({0}1, 0);
            ALTER TABLE events ATTACH PARTITION events{0} FOR VALUES FROM ({0}0) TO ({0}9); """.format
        for sql, reloads in [("CREATE TABLE events1 PARTITION OF events FOR VALUES FROM (10) TO (20)", 0),
                             (attach(2) + "INSERT INTO events VALUES (22, 2), (12, 2)", 0),
                             (attach(3) + "UPDATE events SET n = 3 WHERE id = 30", 1)]:
            source.execute(sql)
            server.expect("TABLE events ORDER BY id", source.rows("TABLE events ORDER BY id"))
            server.is_sound("events")
            equal((server.reloads("events"), server.rows(shown("events", "verify_result"))), (reloads, [(None,)]))

    @checked
    def sinks():
        """after a restore a sink goes on exactly where its target tells, and otherwise only when repeats are allowed"""
        source.execute("CREATE TABLE lines (id int); CREATE TABLE pushed (id int); CREATE TABLE doomed (id int)")
        first, file = Leibrix(folder=f"{FOLDER}/first"), pathlib.Path(FOLDER, "lines.jsonl")
        file.touch()
        first.execute(f"CREATE SOURCE log (id int) FROM FILES (path = '{FOLDER}/*.jsonl') FORMAT JSON")
        first.execute("CREATE SOURCE fed (id int)")
        for sink, name in {"lines": "log", "pushed": "fed", "doomed": "log"}.items():
            first.execute(f"""CREATE SINK {sink} AS SELECT id FROM {name}
                INTO POSTGRES ({source.options}, table = '{sink}')""")

        def add(*ids):
            with file.open("a") as lines:
                lines.write("".join(f'{{"id": {number}}}\n' for number in ids))

        def has(table, *ids):
            eventually(lambda: [row[0] for row in source.rows(f"TABLE {table} ORDER BY id")], list(ids))

        add(1, 2)
        has("lines", 1, 2)
        has("doomed", 1, 2)
        first.refuses("ALTER SINK lines CONTINUE", "not ahead")
        first.execute("CHECKPOINT")
        subprocess.run([PROGRAM, "backup", f"{FOLDER}/backup", "--data", f"{first.folder}/data"], check=True,
                       capture_output=True)
        for number in range(9):
            first.execute(f"INSERT INTO fed VALUES ({number})")
        add(3)
        has("lines", 1, 2, 3)
        has("doomed", 1, 2, 3)
        has("pushed", *range(9))
        first.__exit__()
        add(4, 5)
        shutil.rmtree(f"{first.folder}/data")
        subprocess.run([PROGRAM, "restore", f"{FOLDER}/backup", "--data", f"{first.folder}/data", "--resume"],
                       check=True, capture_output=True)
        first.restart()
        first.execute("INSERT INTO fed VALUES (20)")
        first.reports("sink", "lines", "RETRYING", "CONTINUE")
        first.expect("SELECT rows > 0 FROM leibrix.sources WHERE source = 'log'", [(True,)])
        assert "exactly" in notices("ALTER SINK lines CONTINUE", first)
        has("lines", 1, 2, 3, 4, 5)
        assert "backlog of 3 rows" in notices("DROP SINK doomed", first)
        first.refuses("ALTER SINK pushed CONTINUE", "may be written again")
        assert "whole backlog" in notices("ALTER SINK pushed CONTINUE WITH REPEATS", first)
        first.restart()
        add(6)
        has("lines", 1, 2, 3, 4, 5, 6)
        has("pushed", *range(9), 20)

    def upgrade():
        """stored mirrors and sinks go on without a scan; what depends on a collation stays, and is listed"""
        with server.earlier_release():
            there = database("earlier")
            there(f"""{PEOPLE}; CREATE TABLE ranged (id int PRIMARY KEY) PARTITION BY LIST (id);
                CREATE TABLE one PARTITION OF ranged FOR VALUES IN (1); INSERT INTO ranged VALUES (1)""")
            source.execute("CREATE TABLE copied (id int)")
            server.run(f"""IMPORT MIRRORS FROM earlier.public INTO e WITH (keep_definitions = true);
                CREATE SOURCE ids (id int);
                CREATE SINK copied AS SELECT id FROM ids INTO POSTGRES ({source.options}, table = 'copied');
                INSERT INTO ids VALUES (1);
                CHECKPOINT""")
        there("INSERT INTO people VALUES (1, 'anna', 'ana', 'é')")
        server.restart()
        server.expect("SELECT * FROM e.first_name, (SELECT is_early, loud FROM e.people) p", [("anna", True, "é")])
        listed = """SELECT coalesce(column_name, source) FROM leibrix.unmirrored
            WHERE reason LIKE '%can differ%' ORDER BY 1"""
        server.expect(listed, [("is_early",), ("public.first_name",)])
        there("ALTER TABLE people ADD note text; CREATE TABLE two PARTITION OF ranged DEFAULT")
        there("UPDATE people SET note = 'x'; INSERT INTO ranged VALUES (2)")
        server.execute("INSERT INTO ids VALUES (2)")
        eventually(lambda: source.rows("TABLE copied ORDER BY id"), [(1,), (2,)])
        server.expect("SELECT count(*) FROM e.ranged", [(2,)])
        server.expect("SELECT * FROM e.people", [(1, "anna", "ana", "é", True, "é", "x")])
        for name in "people", "ranged":
            server.is_sound(name)
            equal(server.reloads(name), 0)
            equal(server.rows(shown(name, "verify_result, verify_repair")), [(None, False)])

    if EARLIER:
        checked(upgrade)

done()
