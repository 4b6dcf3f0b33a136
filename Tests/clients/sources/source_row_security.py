"""Row security in a PostgreSQL source: no copy of a protected table is open, and none silently lacks rows."""
import sqlite3
import sys
from pathlib import Path

from check import checked, done, equal
from imports import Up, catalog, count, refused, rows
from source_servers import eventually, postgres

PROGRAM, FOLDER = sys.argv[1:3]
SCHEMA = """
    CREATE ROLE north LOGIN;
    CREATE TABLE firms (name text PRIMARY KEY);
    INSERT INTO firms VALUES ('north'), ('south'), ('admin');
    CREATE TABLE payslips (id int, firm text, year int, PRIMARY KEY (id, year)) PARTITION BY LIST (year);
    CREATE TABLE payslips_2026 PARTITION OF payslips FOR VALUES IN (2026);
    INSERT INTO payslips SELECT n, CASE n % 4 WHEN 0 THEN 'north' ELSE 'south' END, 2026 FROM generate_series(1, 400) n;
    ALTER TABLE payslips ENABLE ROW LEVEL SECURITY;
    CREATE POLICY own ON payslips USING (firm = current_user);
    CREATE VIEW latest WITH (security_invoker = on) AS SELECT * FROM payslips;
    CREATE VIEW above_latest AS SELECT * FROM latest;
    CREATE VIEW norths AS SELECT * FROM payslips;
    ALTER VIEW norths OWNER TO north;
    CREATE MATERIALIZED VIEW totals AS SELECT firm, count(*) FROM payslips_2026 GROUP BY 1;
    CREATE FUNCTION slips() RETURNS bigint STABLE LANGUAGE sql AS 'SELECT count(*) FROM public.payslips';
    CREATE VIEW by_function AS SELECT slips();
    CREATE FUNCTION claim() RETURNS text STABLE LANGUAGE sql AS $$SELECT current_setting('jwt.sub', true)$$;
    CREATE FUNCTION uid() RETURNS text STABLE LANGUAGE sql AS 'SELECT public.claim()';
    CREATE VIEW by_claim AS SELECT * FROM firms WHERE name = uid();
    CREATE VIEW by_user AS SELECT * FROM firms WHERE name = current_user;
    ALTER DATABASE postgres SET app.lang = 'en';
    CREATE VIEW labels AS SELECT current_setting('app.lang') AS "USER", 'current_user'::text AS word;
    CREATE VIEW names WITH (security_invoker) AS SELECT name FROM firms;
    GRANT SELECT ON firms, payslips, latest, by_function TO north"""

with postgres("wal_level=logical") as (source, _):
    source.execute(SCHEMA)
    address = f"127.0.0.1:{source.info.port}/postgres"
    server = Up(PROGRAM, FOLDER, f"postgresql://admin@{address}", "--refresh", "1h")
    with server:
        eventually(lambda: server.output().index("datasets are READY"), ValueError)
        server.execute("CREATE USER north PASSWORD 'p'")
        north = server.connect("north")
        reader = catalog(server, type="postgres", uri=f"postgresql://north@{address}")

        @checked
        def private():
            """a protected table and its copies are private, and up says that the others need a grant too"""
            for name in "payslips", "payslips_2026", "totals", "by_function", "firms":
                refused(north, f"SELECT * FROM {name}", "42501")
            server.execute("GRANT SELECT ON firms, names TO north")
            server.execute("ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT SELECT ON TABLES TO PUBLIC")
            server.execute("DROP DATASET labels; CREATE DATASET labels FROM source.labels")
            equal([count(north, name) for name in ("firms", "names", "labels")], [3, 3, 1])
            server.execute("CREATE POLICY own ON payslips USING (firm = current_user)")
            server.execute("GRANT SELECT ON payslips TO north")
            equal((count(north, "payslips"), count(server, "payslips")), (100, 400))
            for text in "400 rows  READY (private)", "after GRANT SELECT", "7 of 8 datasets":
                assert text in server.output(), server.output()

        @checked
        def skipped():
            """views whose rows depend on the reader are skipped, and one that its owner's policy filters is refused"""
            wanted = dict.fromkeys(["latest", "above_latest", "by_claim", "by_user"], "SKIPPED") | {"norths": "FAILED"}
            equal(dict(rows(server, "SELECT dataset, state FROM leibrix.imports")), wanted)
            assert "--with accept_filtered_rows=true" in server.output()

        @checked
        def by_name():
            """CREATE and OR REPLACE close a copy too, unless the statement decides"""
            server.execute("CREATE DATASET asked FROM source.latest")
            server.execute("CREATE OR REPLACE DATASET labels FROM source.payslips_2026")
            for name in "asked", "labels":
                refused(north, f"SELECT * FROM {name}", "42501")
            server.execute("CREATE DATASET shared FROM source.totals WITH (private = false)")
            equal(count(north, "shared"), 2)

        @checked
        def filtered():
            """what the source would filter is refused with the cure, unless an option accepts it"""
            for name in "payslips", "latest", "by_function":
                refused(server, f"CREATE DATASET d FROM {reader}.{name}", "42501", "BYPASSRLS", "accept_filtered_rows")
            server.execute(f"CREATE DATASET part FROM {reader}.payslips WITH (accept_filtered_rows = true)")
            server.execute("REFRESH DATASET part")
            equal(count(server, "part"), 100)
            refused(server, f"CREATE DATASET d FROM {reader}.names", "permission denied for view names at the source")

        @checked
        def mirrors():
            """mirrors leave out a view whose owner has policies, and default privileges open no protected table"""
            server.execute("CREATE SCHEMA live; GRANT USAGE ON SCHEMA live TO north")
            server.execute("ALTER DEFAULT PRIVILEGES IN SCHEMA live GRANT SELECT ON TABLES TO north")
            report = rows(server, "IMPORT MIRRORS FROM source INTO live WITH (keep_definitions = true)")
            states = {name: state for _, name, state, _ in report}
            equal([states[f"live.{name}"] for name in ("latest", "above_latest", "norths")],
                  ["CREATED", "CREATED", "SKIPPED"])
            server.execute("GRANT SELECT ON live.latest, live.above_latest TO north")
            for name in "payslips", "latest", "above_latest":
                refused(north, f"SELECT * FROM live.{name}", "42501")
            equal((count(north, "live.firms"), count(server, "live.names")), (3, 3))

        @checked
        def enabled_later():
            """row security that comes later stops a refresh, and suspends a view over mirrors"""
            server.execute(f"CREATE DATASET later FROM {reader}.firms")
            server.execute("REFRESH DATASET later")
            source.execute("ALTER TABLE firms ENABLE ROW LEVEL SECURITY")
            source.execute("CREATE POLICY own ON firms USING (name = current_user)")
            refused(server, "REFRESH DATASET later", "ALTER ROLE north BYPASSRLS")
            equal(count(server, "later"), 3)
            source.execute("ALTER VIEW names RESET (security_invoker); ALTER VIEW names OWNER TO north")
            eventually(lambda: refused(server, "SELECT * FROM live.names", "applies to its owner"), AssertionError)

    @checked
    def earlier_release():
        """a dataset as earlier releases stored it keeps refreshing, with a warning until its rows are accepted"""
        store = sqlite3.connect(next(Path(FOLDER).rglob("control.db")), isolation_level=None)
        store.execute("""UPDATE records SET value = replace(value, ',"accepts_filtered_rows":false', '')""")
        store.close()
        warning = "SELECT reason FROM leibrix.datasets WHERE dataset = 'later'"
        with server:
            server.execute("REFRESH DATASET later")
            equal(count(server, "later"), 1)
            assert rows(server, warning)[0][0].startswith("warning: row-level security")
            server.execute("ALTER DATASET later SET (accept_filtered_rows = true)")
            server.execute("REFRESH DATASET later")
            equal(rows(server, warning), [(None,)])

done()
