"""Datasets and mirrors follow their source through migrations. usage: migrations.py LEIBRIX FOLDER"""

import re
import subprocess
import sys
from functools import partial

import pyarrow as pa
from check import check, checked, done, equal
from imports import Up, catalog, iceberg, load, queried, refused, rows, write
from own_cluster import failure, get, psycopg, until, with_clock
from own_server import Server
from source_servers import mariadb, postgres

PROGRAM, FOLDER = sys.argv[1:3]
SCHEMA = """
    CREATE ROLE bi LOGIN REPLICATION; ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO bi;
    CREATE TYPE stage AS ENUM ('new', 'paid');
    CREATE TABLE orders (id int PRIMARY KEY, stage stage, amount int, note text, spare int);
    INSERT INTO orders VALUES (1, 'new', 5, 'a', 0), (2, 'paid', 7, 'b', 0);
    CREATE VIEW total AS SELECT count(*) FROM orders;
    CREATE PUBLICATION leibrix FOR ALL TABLES"""
ALL = "SELECT * FROM orders ORDER BY id"
# Statements at the source, and a query that must then have its answer.
MIGRATIONS = [
    (
        "ALTER TYPE stage ADD VALUE 'refunded' BEFORE 'paid'|INSERT INTO orders VALUES (3, 'refunded', 1, 'c', 0)",
        "SELECT id, stage > 'refunded'::stage FROM orders ORDER BY stage",
    ),
    ("ALTER TYPE stage RENAME VALUE 'new' TO 'open'", "SELECT id, stage FROM orders WHERE stage = 'open'::stage"),
    ("ALTER TABLE orders DROP spare", ALL),
    ("ALTER TABLE orders RENAME note TO remark", ALL),
    ("ALTER TABLE orders ALTER amount TYPE numeric(9, 2) USING amount / 2.0", ALL),
    ("CREATE TYPE size AS ENUM ('s', 'l')|ALTER TABLE orders ADD size size DEFAULT 'l'|ALTER TABLE orders DROP remark",
     "SELECT *, size = 'l'::size FROM orders ORDER BY id"),
    ("DROP VIEW total", "TABLE total"),
    ("CREATE VIEW total AS SELECT sum(amount) FROM orders", "TABLE total"),
    ("DROP VIEW total|ALTER TABLE orders RENAME TO purchases", "SELECT * FROM purchases ORDER BY id"),
    ("CREATE TABLE orders (label text, id int PRIMARY KEY)|INSERT INTO orders VALUES ('x', 9)", ALL),
    ("UPDATE purchases SET amount = 0", "SELECT * FROM purchases ORDER BY id"),
]


def answer(connection: psycopg.Connection, sql: str) -> object:
    try:
        cursor = connection.execute(sql)
        return [column.name for column in cursor.description], cursor.fetchall()
    except psycopg.Error as error:
        return error.sqlstate


def stands_in(*options: str) -> None:
    with postgres("wal_level=logical") as (source, _):
        source.execute(SCHEMA)
        uri = f"postgresql://bi:p@127.0.0.1:{source.info.port}/postgres"
        with Up(PROGRAM, f"{FOLDER}/up{len(options)}", uri, "--drop-in", "--refresh", "1s", *options) as up:
            until(lambda: "Try your own queries" in up.output())
            bi = up.connect("bi")
            for statements, sql in MIGRATIONS:
                for statement in statements.split("|"):
                    source.execute(statement)
                try:
                    until(lambda sql=sql: answer(bi, sql) == answer(source, sql), 60)
                except AssertionError:
                    equal((statements, answer(bi, sql)), (statements, answer(source, sql)))


check("the datasets of `up` follow migrations", stands_in)
check("so do its mirrors", partial(stands_in, "--live"))

with postgres() as (source, options), Server(PROGRAM, f"{FOLDER}/server") as server:
    server.execute(f"CREATE CATALOG pg WITH ({options}, dialect = 'postgres'); CREATE USER ana PASSWORD 'p'")
    ana = server.connect("ana")

    def table(name: str, clauses: str = "") -> None:
        source.execute(f"CREATE TABLE {name} AS SELECT 1 AS id, 'ana' AS owner, 'plain' AS note, 'secret' AS pin")
        server.execute(f"CREATE DATASET {name} FROM pg.{name} {clauses} WITH (on_schema_change = 'follow')")
        server.execute(f"REFRESH DATASET {name}")

    def exchange(name: str) -> None:
        renames = ["note TO spare", "pin TO note", "spare TO pin"]
        source.execute("; ".join(f"ALTER TABLE {name} RENAME {rename}" for rename in renames))

    def stops(name: str, *words: str) -> None:
        refused(server, f"REFRESH DATASET {name}", "55000", "CREATE OR REPLACE", *words)
        equal(rows(server, f"SELECT note FROM {name}"), [("plain",)])
        equal(rows(server, f"SELECT stale_since < now() FROM leibrix.datasets WHERE dataset = '{name}'"), [(True,)])

    @checked
    def by_default() -> None:
        """a dataset stops by default, names the option, and follows once it is set"""
        source.execute("CREATE TABLE plain AS SELECT 1 AS id, 2 AS old")
        name = load(server, "pg.plain")
        source.execute("ALTER TABLE plain RENAME old TO new; INSERT INTO plain VALUES (2, 3)")
        refused(server, f"REFRESH DATASET {name}", "on_schema_change = 'follow'")
        refused(server, f"ALTER DATASET {name} SET (on_schema_change = 'guess')", "'follow' or 'stop'")
        with queried(server, f"SELECT count(*) FROM {name}", [1, 2]):
            server.execute(f"ALTER DATASET {name} SET (on_schema_change = 'follow'); REFRESH DATASET {name}")
        changes = f"SELECT version, columns_before, columns_after FROM leibrix.loads WHERE dataset = '{name}'"
        equal(rows(server, f"{changes} AND version > 1"), [(2, "id INTEGER, old INTEGER", "id INTEGER, new INTEGER")])

    @checked
    def policies() -> None:
        """a policy that has lost its column is invalid, and the dataset follows"""
        table("guarded")
        server.execute("CREATE POLICY own ON guarded USING (owner = current_user AND note <> 'pin')")
        source.execute("ALTER TABLE guarded DROP pin")
        server.execute("REFRESH DATASET guarded")
        source.execute("ALTER TABLE guarded DROP owner")
        server.execute("GRANT SELECT ON guarded TO ana; REFRESH DATASET guarded")
        refused(ana, "TABLE guarded", "42P01", "policy_own_lacks_column_owner")
        equal(rows(server, "TABLE guarded"), [(1, "plain")])

    @checked
    def grants() -> None:
        """no column becomes readable by taking the name of a granted one"""
        table("cards")
        server.execute("REVOKE SELECT ON cards FROM PUBLIC; GRANT SELECT (id, note) ON cards TO ana")
        exchange("cards")
        stops("cards", "another column", "grant to ana")
        exchange("cards")
        source.execute("ALTER TABLE cards DROP note")
        stops("cards", "is gone", "grant to ana")
        server.execute("CREATE OR REPLACE DATASET cards FROM pg.cards WITH (on_schema_change = 'follow')")
        source.execute("ALTER TABLE cards RENAME pin TO note")
        refused(server, "REFRESH DATASET cards", "new column", "grant to ana")
        refused(ana, "SELECT pin FROM cards", "42501")

    @checked
    def others() -> None:
        """so it is with the dataset's own filter and a table's policy, while a view keeps its column"""
        table("filtered", "WHERE pin <> ''")
        exchange("filtered")
        stops("filtered", "definition")
        table("members")
        server.execute("CREATE TABLE files (id int)")
        server.execute("CREATE POLICY listed ON files USING (id IN (SELECT id FROM members WHERE owner = 'ana'))")
        source.execute("ALTER TABLE members DROP owner; ALTER TABLE members ADD owner text")
        stops("members", "policy listed on files")
        table("shown")
        server.execute("REVOKE SELECT ON shown FROM PUBLIC; CREATE VIEW notes AS SELECT note FROM shown")
        exchange("shown")
        server.execute("REFRESH DATASET shown")
        equal(rows(server, "SELECT shown.note, notes.note FROM shown, notes"), [("secret", "plain")])

    @checked
    def indirect() -> None:
        """and where a function or a stream stands between the column and who reads it"""
        table("teams")
        table("papers")
        server.execute("CREATE FUNCTION notes() RETURNS text STABLE LANGUAGE sql AS $$ SELECT max(note) FROM teams $$")
        server.execute("CREATE VIEW team_notes AS SELECT notes() AS word")
        server.execute("CREATE POLICY shared ON papers USING (pin IN (SELECT word FROM team_notes))")
        exchange("teams")
        stops("teams", "policy shared")
        table("tills")
        server.execute("REVOKE SELECT ON tills FROM PUBLIC; CREATE SOURCE sales (till int)")
        server.execute(
            "CREATE MATERIALIZED VIEW sold AS SELECT note, count(*) FROM sales JOIN tills ON till = id GROUP BY note"
        )
        exchange("tills")
        stops("tills", "materialized view sold")

    @checked
    def dollar_sign() -> None:
        """and where the column's name has a dollar sign"""
        source.execute("CREATE TABLE odd AS SELECT 'plain' AS note, 'bob' AS own$er, 'ana' AS other")
        name = load(server, "pg.odd", on_schema_change="follow")
        server.execute(f"CREATE POLICY own ON {name} USING (own$er = current_user)")
        source.execute("ALTER TABLE odd DROP own$er; ALTER TABLE odd RENAME other TO own$er")
        stops(name, "policy own")

    @checked
    def labels() -> None:
        """a label that a policy quotes must keep its name, and others need not"""
        source.execute("CREATE TYPE level AS ENUM ('open', 'secret')")
        source.execute("CREATE TABLE memos AS SELECT 'plain' AS note, 'secret'::level AS level")
        name = load(server, "pg.memos", on_schema_change="follow")
        server.execute(f"CREATE POLICY hide ON {name} USING (level::text <> 'secret')")
        server.execute(f"GRANT SELECT ON {name} TO ana")
        for change in "ADD VALUE 'draft' BEFORE 'open'", "RENAME VALUE 'open' TO 'public'":
            source.execute(f"ALTER TYPE level {change}")
            server.execute(f"REFRESH DATASET {name}")
        source.execute("ALTER TYPE level RENAME VALUE 'secret' TO 'private'")
        stops(name, "label 'secret'", "policy hide")
        equal(rows(ana, f"TABLE {name}"), [])

    @checked
    def fields() -> None:
        """so must a nested field that it reads"""
        tables, data = iceberg(f"{FOLDER}/iceberg"), pa.table({"note": ["plain"], "seen": [{"by": "bob", "to": "ana"}]})
        tables.create_table("ns.t", data.schema).append(data)
        lake = catalog(server, type="iceberg", uri=f"file://{FOLDER}/iceberg")
        name = load(server, f"{lake}.ns.t", on_schema_change="follow")
        server.execute(f'CREATE POLICY own ON {name} USING ((seen)."by" = current_user)')
        server.execute(f"GRANT SELECT ON {name} TO ana")
        for old, new in ("by", "first_by"), ("to", "by"):
            with tables.load_table("ns.t").update_schema() as update:
                update.rename_column(f"seen.{old}", new)
        stops(name, '"seen.by"', "policy own")
        equal(rows(ana, f"SELECT note FROM {name}"), [])

    @checked
    def without_ids() -> None:
        """in MariaDB, a granted name that moves to its neighbour stops the dataset"""
        with mariadb("CREATE TABLE t AS SELECT 'plain' AS note, 'other' AS pin") as uri:
            server.execute(f"CREATE CATALOG my WITH ({uri})")
            name = load(server, "my.shop.t", on_schema_change="follow")
            server.execute(f"GRANT SELECT (note) ON {name} TO ana")
            client = ["mariadb", "--no-defaults", "-uroot", "-h127.0.0.1", "-P" + re.search(r":(\d+)/", uri)[1], "shop"]
            renames = "ALTER TABLE t RENAME COLUMN note TO old_note, RENAME COLUMN pin TO note"
            subprocess.run([*client, "-e", renames], check=True)
            stops(name, "another column", "grant to ana")

    @checked
    def pages() -> None:
        """and with a page's locked column"""
        table("deals")
        page = {"name": "deals", "content": "from=deals"}
        equal(get(server.http_port, "/api/v1/saved-pages", "admin:", page)[0] // 100, 2)
        status, text = get(server.http_port, "/api/v1/published-pages/deals", "admin:", {"locked": ["owner"]})
        assert status == 200, text
        source.execute("ALTER TABLE deals DROP owner; ALTER TABLE deals ADD owner text")
        stops("deals", 'page "deals"')

    @checked
    def readers() -> None:
        """a view that no longer binds fails alone, and a stream goes on that does not read the column"""
        table("shops")
        server.execute("CREATE VIEW pins AS SELECT pin FROM shops")
        server.execute("CREATE SOURCE visits (shop int)")
        server.execute(
            "CREATE MATERIALIZED VIEW visited AS "
            "SELECT note, count(*) FROM visits JOIN shops ON shop = id GROUP BY note"
        )
        source.execute("ALTER TABLE shops DROP pin")
        server.execute("REFRESH DATASET shops; INSERT INTO visits VALUES (1)")
        refused(server, "TABLE pins", "42703", "pin")
        until(lambda: rows(server, "TABLE visited") == [("plain", 1)])

    @checked
    def files() -> None:
        """a folder's column widens where no value changes, and one stray file stops it by name"""
        lake = f"{FOLDER}/lake"
        write(lake, {"t/1.parquet": pa.table({"id": [1], "n": [7]})})
        name = load(server, f"{catalog(server, type='parquet', uri=f'file://{lake}')}.t", on_schema_change="follow")
        write(lake, {"t/2.parquet": pa.table({"id": [2], "n": [0.5]}), "t/3.parquet": pa.table({"id": [3]})})
        server.execute(f"REFRESH DATASET {name}")
        equal(rows(server, f"SELECT * FROM {name} ORDER BY id"), [(1, 7.0), (2, 0.5), (3, None)])
        write(lake, {"t/4.parquet": pa.table({"id": ["four"], "n": [1.0]})})
        refused(server, f"REFRESH DATASET {name}", "4.parquet", '"id"')
        equal(rows(server, f"SELECT sum(id) FROM {name}"), [(6,)])

    @checked
    def any_option() -> None:
        """ALTER DATASET sets any option, and keeps the others"""
        source.execute("CREATE TABLE days AS SELECT DATE '2026-01-01' + n AS day, n FROM generate_series(0, 59) n")
        server.execute("CREATE DATASET days (day, n) FROM pg.days WHERE n < 40 WITH (refresh = '1h', replicas = 'all')")
        server.execute("REFRESH DATASET days")
        with queried(server, "SELECT count(*) FROM days", [40, 30]):
            server.execute("ALTER DATASET days SET (time_column = 'day', granularity = 'month', start = '2026-01-11')")
            assert failure(server.execute, "ALTER DATASET days SET (time_column = 'missing')")
        described = "SELECT version, epochs, refresh_ms FROM leibrix.datasets WHERE dataset = 'days'"
        equal(rows(server, described), [(2, 2, 3_600_000)])
        refused(server, "ALTER DATASET days SET (shard_by = 'n', shards = 2)", "0A000")
        refused(server, "ALTER DATASET days SET (private = true, start = NULL)", "GRANT")

    @checked
    def restarted() -> None:
        """after a restart `up` makes older datasets follow, and does not say so of one that is stale"""
        with postgres() as (own, _):
            own.execute("CREATE TABLE a AS SELECT 1 AS id, 2 AS old; CREATE TABLE b AS TABLE a")
            up = Up(PROGRAM, f"{FOLDER}/again", f"postgresql://admin@127.0.0.1:{own.info.port}/postgres")
            with up:
                until(lambda: "follow their source" in up.output())
                up.execute("ALTER DATASET a SET (on_schema_change = NULL)")
                up.execute("ALTER DATASET b SET (on_schema_change = 'stop')")
            own.execute("ALTER TABLE a DROP old; ALTER TABLE b DROP old")
            with up:
                until(lambda: "1 cannot be refreshed" in up.output())
                equal(up.output().count("follow their source"), 1)
                equal((rows(up, "TABLE a"), rows(up, "TABLE b")), ([(1,)], [(1, 2)]))


@checked
def ids() -> None:
    """a dropped dataset's id is not given again after a restart with a clock that is behind"""
    write(f"{FOLDER}/ids/lake", {"t.parquet": pa.table({"id": [1]})})
    own, given = Server(PROGRAM, f"{FOLDER}/ids"), []
    command = own.command
    for name, clock in ("kept", with_clock("+1h")), ("dropped", []), ("dropped", []):
        own.command = clock + command
        with own:
            own.execute(f"CREATE CATALOG IF NOT EXISTS lake WITH (type = 'parquet', uri = 'file://{FOLDER}/ids/lake')")
            own.execute(f"CREATE DATASET {name} FROM lake.t")
            given += rows(own, f"SELECT dataset_id FROM leibrix.datasets WHERE dataset = '{name}'")
            own.execute("DROP DATASET IF EXISTS dropped")
    assert given[0] < given[1] < given[2], given


done()
