"""`leibrix up --drop-in`, with and without --live: clients change only the port, and PostgreSQL judges the answers."""
import subprocess
import sys

from check import checked, done, equal
from imports import Up, count, refused, rows
from lakes import psycopg
from source_servers import eventually, postgres

PROGRAM, FOLDER = sys.argv[1:3]
ROLES = """CREATE USER bi REPLICATION BYPASSRLS; CREATE ROLE firms; CREATE USER north IN ROLE firms; CREATE USER guest;
    ALTER USER bi SET app.site = 'main'"""
SCHEMA = """
    ALTER DATABASE {0} SET timezone = 'America/Denver'; ALTER DATABASE {0} SET search_path = till, public;
    ALTER DATABASE {0} SET app.lang = 'de'; CREATE SCHEMA till; SET search_path = till;
    CREATE TABLE sales (id int PRIMARY KEY, sold_at timestamptz, name jsonb);
    INSERT INTO sales SELECT n, timestamptz '2026-05-04 06:00-06' + n * interval '1 hour',
        jsonb_build_object('de', 'Brot') FROM generate_series(0, 15) n;
    CREATE TABLE keyless AS SELECT 1 AS n; CREATE TABLE members (name text PRIMARY KEY, firm int);
    INSERT INTO members VALUES ('north', 1);
    CREATE TABLE slips (id int PRIMARY KEY, firm int) PARTITION BY RANGE (id);
    CREATE TABLE early PARTITION OF slips FOR VALUES FROM (0) TO (10); CREATE TABLE late PARTITION OF slips DEFAULT;
    INSERT INTO slips SELECT n, n % 4 FROM generate_series(1, 40) n;
    CREATE FUNCTION own_firm() RETURNS int STABLE SECURITY DEFINER LANGUAGE sql
        AS 'SELECT firm FROM till.members WHERE name = session_user';
    ALTER TABLE slips ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON slips TO firms USING (firm = own_firm());
    CREATE POLICY recent ON slips AS RESTRICTIVE USING (id > 2);
    CREATE FUNCTION lang() RETURNS text STABLE LANGUAGE plpgsql AS $$BEGIN RETURN current_setting('app.lang'); END$$;
    CREATE FUNCTION last_day(date) RETURNS date IMMUTABLE RETURN $1 - 1;
    CREATE VIEW days AS SELECT sold_at::date AS day, name ->> lang() AS name, count(*) FROM sales GROUP BY 1, 2;
    CREATE VIEW mine WITH (security_invoker) AS TABLE slips;
    CREATE VIEW tags AS SELECT xmlelement(name a, id)::text AS tag FROM sales;
    CREATE VIEW tagged AS SELECT tag, n, current_user::text AS who FROM tags, keyless;
    CREATE VIEW stamped AS SELECT xmlelement(name a, now())::text;
    GRANT USAGE ON SCHEMA till TO bi, firms; GRANT SELECT ON ALL TABLES IN SCHEMA till TO bi;
    GRANT SELECT ON slips, mine, days TO firms; GRANT SELECT ON sales TO guest;
    CREATE VIEW unshared AS TABLE members; ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO bi;
    CREATE PUBLICATION leibrix FOR TABLE sales, members, slips WITH (publish_via_partition_root)"""
READS = [f"SELECT * FROM till.{name} ORDER BY 1"
         for name in "sales keyless members slips early late days mine tags tagged unshared".split()]


def connect(port, database, user):
    return psycopg.connect(host="127.0.0.1", port=port, dbname=database, user=user, password="p@ss", autocommit=True,
                           prepare_threshold=None)


def answer(connection, sql):
    try:
        return rows(connection, sql)
    except psycopg.Error as error:
        return error.sqlstate if error.sqlstate == "42501" else str(error)


def move(port, database, *flags):
    source = connect(port, database, "admin")
    source.execute(SCHEMA.format(database))
    server = Up(PROGRAM, f"{FOLDER}/{database}", f"postgresql://bi:p%40ss@127.0.0.1:{port}/{database}", "--drop-in",
                "--refresh", "1s", *flags)

    def same(user, *queries):
        with connect(server.port, database, user) as here, connect(port, database, user) as there:
            for sql in queries:
                equal((user, sql, answer(here, sql)), (user, sql, answer(there, sql)))

    def await_summary():
        eventually(lambda: server.output().index(f"postgresql://bi@127.0.0.1:{server.port}/{database}"), ValueError)

    with server:
        await_summary()

        @checked
        def answers():
            """the URI's user gets the source's answers and refusals, and the rest is reported"""
            same("bi", *READS, "SELECT current_setting('app.site'), last_day(date '2026-01-05')", "TABLE days",
                 f"SELECT count(*) FROM {database}.till.sales")
            copies = {name for (name,) in rows(server, "SELECT dataset FROM leibrix.datasets")}
            equal({name.split(".")[-1] for name in copies},
                  {"keyless", "tags"} | (set() if flags else {"sales", "members", "slips"}))
            for text in "till.stamped", "or the clock", "till.own_firm()", "Not granted to bi:\n  till.unshared":
                assert text in server.output(), server.output()
            assert "p@ss" not in server.output()
            equal(rows(server, "SHOW timezone"), [("UTC",)])

        @checked
        def other_users():
            """others read nothing until the file is run, and then what they read at the source"""
            server.execute("CREATE USER north PASSWORD 'p@ss'")
            north = connect(server.port, database, "north")
            equal({answer(north, sql) for sql in READS}, {"42501"})
            for _ in range(2):
                subprocess.run(["psql", "-Xq", "-v", "ON_ERROR_STOP=1", "-f", f"{server.folder}/data/access.sql",
                                f"postgresql://admin@127.0.0.1:{server.port}/{database}"], check=True)
            server.execute("ALTER USER guest PASSWORD 'p@ss'")
            for user in "north", "guest", "bi":
                same(user, *READS)
            equal(count(north, "mine"), 9)

        @checked
        def migrations():
            """new and replaced views are granted as at the source"""
            source.execute("""CREATE VIEW fresh AS SELECT max(id) FROM sales;
                CREATE OR REPLACE VIEW mine WITH (security_invoker) AS SELECT s.* FROM slips s JOIN sales USING (id)""")
            eventually(lambda: same("bi", "TABLE fresh", "TABLE mine ORDER BY 1"), AssertionError)

    source.execute("REVOKE SELECT ON days FROM bi")
    with server:
        await_summary()

        @checked
        def again():
            """the next start follows a REVOKE, and a real database takes the name"""
            same("bi", *READS)
            server.execute(f"CREATE DATABASE {database}")
            with connect(server.port, database, "admin") as real:
                equal(rows(real, "SELECT current_database(), current_setting('timezone')"), [(database, "UTC")])
                refused(real, "TABLE sales", "42P01")


with postgres("wal_level=logical") as (cluster, _):
    cluster.execute(ROLES)
    for name, *more in ["bakery"], ["live", "--live"]:
        cluster.execute(f"CREATE DATABASE {name}")
        move(cluster.info.port, name, *more)

done()
