"""Datasets have a mirror's types, what stays text is refused, and a role with grants on views alone keeps its views."""
import sys

from check import checked, done, equal
from imports import Up, refused, rows
from lakes import psycopg
from own_server import Server
from source_servers import eventually, postgres
from waiting import until

PROGRAM, FOLDER = sys.argv[1:3]
SCHEMA = """
    ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO bi; CREATE EXTENSION hstore; CREATE EXTENSION ltree;
    ALTER USER bi SET DateStyle = 'SQL, DMY';
    CREATE DOMAIN host AS inet;
    CREATE TABLE leases (id int PRIMARY KEY, days daterange, hours tstzrange, sizes int4multirange, address host,
        network cidr, card macaddr, tags hstore, words tsvector, spot point, path ltree, area box, holder text);
    INSERT INTO leases VALUES
      (1, '[2026-01-02,2026-02-01)', '[2026-01-02 10:00+02,)', '{[1,3),[10,12)}', '10.0.0.20', '10.0.0.0/24',
       '08:00:2b:01:02:03', 'a=>1, "b c"=>NULL', 'fat:2 cat', '(1,2)', 'a.b', '((0,0),(1,1))', 'Évora'),
      (2, '[2026-03-01,2026-04-01)', 'empty', '{[9,10)}', '10.0.0.9', '9.0.0.0/8',
       '08:00:2b:01:02:01', 'a=>2', 'rat', '(3,4)', 'a_c', '((0,0),(2,2))', 'Zug');
    INSERT INTO leases (id, holder) VALUES (3, 'bern');
    CREATE VIEW running AS SELECT id, now() > '2020-01-01' AS is_late FROM leases WHERE days @> date '2026-01-15';
    CREATE PUBLICATION leibrix FOR ALL TABLES"""
TYPED = [
    "SELECT max(upper(days)), min(lower(days)), min(lower(hours)), max(upper(sizes)) FROM leases",
    "SELECT count(*) FROM leases WHERE address BETWEEN '10.0.0.9' AND '10.0.0.100'",
    "SELECT id FROM leases WHERE address << '10.0.0.16/28' ORDER BY network, card",
    "SELECT id, tags -> 'a', tags ? 'b c', words @@ 'cat', spot[1] FROM leases ORDER BY sizes, id",
    "TABLE running",
]
AS_TEXT = [
    "SELECT id, path, area, concat(path, '!') FROM leases ORDER BY id",
    "SELECT upper(path::text), count(path) FROM leases WHERE path = 'a.b' GROUP BY 1",
    "SELECT id FROM leases ORDER BY path::text, id",
    "SELECT id FROM leases WHERE path IS NULL OR path IN ('a_c', 'z') ORDER BY id",
]
BY_HOLDER = "SELECT holder FROM {} ORDER BY holder"

with postgres("wal_level=logical") as (cluster, _):
    cluster.execute("CREATE USER bi REPLICATION; CREATE USER narrow")
    cluster.execute("CREATE DATABASE shop TEMPLATE template0 LOCALE 'en_US.UTF-8'")
    against = f"postgresql://bi:p@127.0.0.1:{cluster.info.port}/shop"
    source = psycopg.connect(against, user="admin", autocommit=True)
    source.execute(SCHEMA)

    def same(server, *queries):
        for sql in queries:
            equal((sql, rows(server, sql)), (sql, rows(source, sql)))

    for flags in [], ["--live"]:
        with Up(PROGRAM, f"{FOLDER}/up{len(flags)}", against, "--drop-in", "--refresh", "1s", *flags) as server:
            eventually(lambda: server.output().index("Try your own queries"), ValueError)

            @checked
            def types():
                """ranges, addresses, hstore, text search and points have their own operators and order"""
                same(server, *TYPED)
                equal(rows(server, "SELECT count(*) FROM leibrix.datasets WHERE dataset = 'running'"), [(0,)])

            @checked
            def texts():
                """another type is listed, can be shown and cast, and has no order or function"""
                same(server, *AS_TEXT)
                assert "type ltree is" in server.output() and "type box is" in server.output(), server.output()
                for sql in ("id FROM leases ORDER BY path", "max(path) FROM leases", "path || 'c' FROM leases",
                            "id FROM leases WHERE path ~ 'a.*'", "p < 'b' FROM (SELECT path AS p FROM leases) t",
                            "length(path) FROM leases WHERE id = 1"):
                    refused(server, f"SELECT {sql}", "0A000", "type ltree")

    with Server(PROGRAM, f"{FOLDER}/serve") as server:
        server.execute(f"CREATE CATALOG shop WITH (type = 'postgres', uri = '{against}')")

        @checked
        def versions():
            """keep_definitions gives an earlier dataset a new version, and other datasets keep their types"""
            version = "SELECT version FROM leibrix.datasets WHERE dataset = 'leases'"
            server.execute("IMPORT DATASETS FROM shop LIMIT TO (leases)")
            server.execute("REFRESH DATASET leases")
            equal(rows(server, "SELECT pg_typeof(address)::text FROM leases LIMIT 1"), [("text",)])
            for _ in range(2):
                server.execute("IMPORT DATASETS FROM shop WITH (keep_definitions = true)")
                equal(rows(server, version), [(2,)])
            same(server, *TYPED)
            refused(server, "CREATE DATASET d FROM shop.leases WITH (dialect = 'duckdb', keep_types = true)", "dialect")

        @checked
        def collations():
            """keep_collations applies to the source's relations under whatever name they have"""
            wanted = rows(source, BY_HOLDER.format("leases"))
            equal(rows(server, BY_HOLDER.format("leases")), sorted(wanted))
            server.execute("IMPORT MIRRORS FROM shop.public INTO live WITH (keep_collations = true)")
            server.execute("CREATE DATASET copied FROM shop.leases")
            server.execute("REFRESH DATASET copied")
            server.execute("ALTER DATASET copied RENAME TO renamed")
            for name in "leases", "live.leases", "renamed":
                equal((name, rows(server, BY_HOLDER.format(name))), (name, wanted))
            server.execute(f"CREATE CATALOG other WITH (type = 'postgres', uri = '{against}')")
            refused(server, "IMPORT DATASETS FROM other INTO more WITH (keep_collations = true)", '"shop"')

    source.execute("""
        CREATE TABLE visits AS SELECT timestamptz '2026-01-01 23:30+00' AS at;
        ALTER USER narrow SET TimeZone = 'Asia/Tokyo';
        CREATE VIEW daily AS SELECT at::date AS day, count(*) FROM visits GROUP BY 1;
        CREATE VIEW clocked AS SELECT count(*), now() AS asked, current_date AS today FROM visits;
        CREATE VIEW mine AS SELECT now(), current_user::text AS name FROM visits;
        GRANT SELECT ON daily, clocked, mine TO narrow""")
    narrow = against.replace("bi:", "narrow:")
    with Up(PROGRAM, f"{FOLDER}/narrow", narrow, "--drop-in", "--refresh", "1s") as server:
        eventually(lambda: server.output().index("Try your own queries"), ValueError)

        @checked
        def views_alone():
            """a view that uses the clock or the zone is read at each refresh; one that uses its reader is left out"""
            here, there = psycopg.connect(narrow, port=server.port, autocommit=True), psycopg.connect(narrow)
            equal(rows(here, "TABLE daily"), rows(there, "TABLE daily"))
            # An idle source still writes its log once or twice, which causes a load by itself.
            times = set()
            until(lambda: times.update(rows(here, "SELECT asked FROM clocked")) or len(times) > 4)
            refused(here, "TABLE mine", "42P01")
            assert "It has the time of its last refresh" in server.output(), server.output()

done()
