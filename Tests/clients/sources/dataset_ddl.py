"""Imports, and datasets that live like tables: schemas, column lists, filters, renames, comments and replacement.

  dataset_ddl.py LEIBRIX FOLDER
"""
import glob
import sys

from check import checked, done, equal
from cloud import until
from imports import catalog, count, ids, load, queried, refused, rows, write
from own_server import Server

import duckdb

program, folder = sys.argv[1:]
ORDERS = duckdb.sql("""
    SELECT i AS id, ['eu', 'us'][i % 2 + 1] AS region, DATE '2024-01-01' + i::INT AS day, epoch(day)::BIGINT AS unix,
      unix * 1000 AS millis, day::VARCHAR AS iso, strftime(day, '%d/%m/%Y') AS british FROM range(90) r(i)
    """).to_arrow_table()
write(lake := f"{folder}/lake", {
    "orders.parquet": ORDERS, "Price List.csv": "id,price\n1,2.5\n", "broken.parquet": "not Parquet at all",
    "crm/people.csv": "id,name\n1,a\n", "crm/visits.csv": "at,page,seconds\nx,y,1\n"})


def statuses(sql):
    return {row[1]: row[2] for row in rows(server, "IMPORT DATASETS FROM " + sql)}


def epochs(name):
    return rows(server, f"SELECT rows, version FROM leibrix.epochs WHERE dataset = '{name}' AND state = 'READY' "
                        "ORDER BY range_start")


def definition(name):
    return rows(server, f"SHOW CREATE DATASET {name}")[0][1]


with Server(program, folder) as server:
    run = server.execute
    run(f"CREATE CATALOG lake WITH (type = 'files', uri = '{lake}')")

    @checked
    def _():
        """an import reports each table, goes on after a failure, and can be repeated"""
        equal([row[1] for row in rows(server, "SHOW TABLES FROM lake")], ["Price List", "broken", "crm", "orders"])
        for status in "CREATED", "EXISTS":
            good = dict.fromkeys(["price_list", "orders", "crm.people", "crm.visits"], status)
            equal(statuses("lake"), good | {"broken": "FAILED"})
        equal(count(server, "crm.people JOIN price_list USING (id)"), 1)
        assert "dialect = 'postgres'" in definition("orders")
        equal(statuses("lake LIMIT TO (orders) INTO shop WITH (refresh = '1 hour')"), {"shop.orders": "CREATED"})
        equal(statuses("lake.crm EXCEPT (people) INTO shop"), {"shop.visits": "CREATED"})
        refused(server, "IMPORT DATASETS FROM lake EXCEPT (ordres)", "ordres")
        refused(server, "IMPORT DATASETS FROM lake WITH (refrsh = '1s')", "refrsh")
        refused(server, "SHOW TABLES FROM lake.nothing", "namespace")

    @checked
    def _():
        """a large table gets its time column from its partitioning, or else its statistics"""
        write(f"{folder}/large", {"README": "large tables"})
        query = "SELECT DATE '2024-01-01' + (i // {})::INT AS updated, updated AS created FROM range(1000000) r(i)"
        duckdb.sql(f"COPY ({query.format(3_000)}) TO '{folder}/large/flat.parquet'")
        duckdb.sql(f"COPY ({query.format(300_000)}) TO '{folder}/large/parted' (FORMAT parquet, PARTITION_BY updated)")
        report = rows(server, f"IMPORT DATASETS FROM {catalog(server, type='parquet', uri=f'{folder}/large')}")
        equal([row[3:5] for row in report], [("created", "month"), ("updated", "day")])
        run("DROP DATASET flat; DROP DATASET parted")

    @checked
    def _():
        """a column list and a row filter, in a schema; SHOW CREATE gives the same dataset again"""
        run("CREATE DATASET shop.eu (day, id) FROM lake.orders WHERE region = 'eu' AND id < 40 "
            "WITH (time_column = 'day', granularity = 'month', refresh = '1 hour', start = '2024-01-02')")
        text = definition("shop.eu")
        run(f"DROP DATASET shop.eu; {text}; REFRESH DATASET shop.eu")
        equal(definition("shop.eu"), text)
        equal([row[1:] for row in rows(server, "SELECT * FROM shop.eu ORDER BY 1")], [(i,) for i in range(2, 40, 2)])
        equal(len([row for row in rows(server, "SHOW EPOCHS FROM shop.eu") if row[3] == "READY"]), 2)
        (other := server.connect()).execute("SET search_path = shop; CREATE VIEW public.v AS SELECT id FROM eu")
        equal((count(other, "eu"), count(server, "v")), (19, 19))
        equal(count(server, load(server, "lake.orders WHERE id < 0")), 0)
        equal(count(server, load(server, "lake.orders WHERE extract(month FROM day) IN (1) AND region LIKE 'e%'")), 16)

    @checked
    def _():
        """wrong definitions are refused with the reason"""
        for condition, word in {"id IN (SELECT 1)": "subquery", "day < now()": "now", "nope = 1": "nope",
                                "day < current_date": "current_date", "id": "boolean", "true) OR (true": "42601",
                                "true UNION SELECT 1": "42601", "current_setting('threads') = 1": "0A000"}.items():
            refused(server, f"CREATE DATASET x FROM lake.orders WHERE {condition}", word)
        refused(server, "CREATE DATASET x (nope) FROM lake.orders", "nope")
        refused(server, "CREATE DATASET nowhere.x FROM lake.orders", "3F000")
        refused(server, "CREATE DATASET v FROM lake.orders", "42P07")
        refused(server, "CREATE TABLE shop.eu (a int)", "42P07")
        refused(server, "SELECT * FROM lake.crm.people", "IMPORT DATASETS")
        refused(server, "SELECT * FROM lake.orders", "IMPORT DATASETS")

    @checked
    def _():
        """Unix time and text as the time column"""
        formats = {"unix": {}, "iso": {}, "millis": {"time_format": "unix_ms"}, "british": {"time_format": "%d/%m/%Y"}}
        for column, more in formats.items():
            name = load(server, "lake.orders", time_column=column, granularity="month", start="2024-01-11", **more)
            equal([size for size, _ in epochs(name)], [21, 29, 30])
            query = f"{name} WHERE {column} = {ORDERS[column][40].as_py()!r}"
            equal(count(server, query), 1)
            run(f"EXPLAIN ROUTE SELECT * FROM {query}")
        for column in "id", "millis", "british":
            options = f"(time_column = '{column}', granularity = 'day')"
            refused(server, f"CREATE DATASET x FROM lake.orders WITH {options}", "time_format")

    @checked
    def _():
        """a rename keeps epochs, views and comments; a drop names the views and frees the files"""
        before = epochs("shop.eu")
        comments = "SELECT obj_description('{0}'::regclass), col_description('{0}'::regclass, 2)"
        run(comments.format("shop.eu"))
        run("COMMENT ON DATASET shop.eu IS 'Europe'; COMMENT ON COLUMN shop.eu.id IS 'key'")
        equal(rows(server, comments.format("shop.eu")), [("Europe", "key")])
        run("CREATE VIEW w AS SELECT * FROM v")
        run("ALTER DATASET shop.eu RENAME TO europe; ALTER DATASET shop.europe SET SCHEMA public")
        equal((epochs("europe"), count(server, "w")), (before, 19))
        equal(rows(server, comments.format("europe")), [("Europe", "key")])
        refused(server, "SELECT * FROM shop.eu", "42P01")
        refused(server, "ALTER DATASET europe RENAME TO orders", "42P07")
        notices, connection = [], server.connect()
        connection.add_notice_handler(lambda notice: notices.append((notice.sqlstate, notice.message_primary)))
        connection.execute("DROP DATASET europe")
        equal(notices, [("01000", 'dropping dataset "europe" breaks view v, view w')])
        until(lambda: not glob.glob(f"{folder}/data/segments/*.{before[0][1]}"), 60)

    @checked
    def _():
        """a schema takes its datasets along, and streams look them up there"""
        run("ALTER SCHEMA crm RENAME TO contacts")
        run("CREATE SOURCE calls (id bigint)")
        run("CREATE MATERIALIZED VIEW callers AS SELECT p.name FROM calls c JOIN contacts.people p ON p.id = c.id")
        run("INSERT INTO calls VALUES (1)")
        until(lambda: rows(server, "SELECT * FROM callers") == [("a",)], 60)
        refused(server, "ALTER DATASET contacts.people RENAME TO x", "callers")
        refused(server, "DROP SCHEMA shop", "2BP01")
        run("DROP SCHEMA shop CASCADE")
        equal(count(server, "leibrix.datasets WHERE dataset LIKE 'shop.%'"), 0)

    @checked
    def _():
        """a dataset is replaced under load, through an incompatible change; a failed replacement changes nothing"""
        write(lake, {"live.parquet": ORDERS, "late.csv": "id,t\n" + "1,2024-01-01\n" * 5_000 + "2,never\n"})
        run("CREATE OR REPLACE DATASET live FROM lake.live WITH (fallback = false); REFRESH DATASET live")
        with queried(server, "SELECT count(id) FROM live", [90, 7, 3]):
            write(lake, {"live.parquet": ids(7)})
            refused(server, "REFRESH DATASET live", "CREATE OR REPLACE")
            run("CREATE OR REPLACE DATASET live FROM lake.live WITH (fallback = false)")
            text, options = definition("live"), "(time_column = 't', granularity = 'day')"
            refused(server, f"CREATE OR REPLACE DATASET live FROM lake.late WITH {options}", "never")
            equal(definition("live"), text)
            run("CREATE OR REPLACE DATASET live FROM lake.live WHERE id < 3 WITH (fallback = false)")

    @checked
    def _():
        """only administrators, and no import in a transaction block"""
        run("CREATE USER reader PASSWORD 'p'")
        for sql in "IMPORT DATASETS FROM lake", "ALTER CATALOG lake SET (skip = 1)", "COMMENT ON TABLE live IS 'x'":
            refused(server.connect("reader"), sql, "42501")
        refused(server.connect(), "BEGIN; IMPORT DATASETS FROM lake", "25001")
        refused(server.connect("reader"), "SHOW TABLES FROM lake", "42501")

    @checked
    def _():
        """a revoked right stays revoked through a replacement and a rename"""
        run("CREATE DATASET private FROM lake.live; REVOKE SELECT ON private FROM PUBLIC")
        run("CREATE OR REPLACE DATASET private FROM lake.orders; ALTER DATASET private SET SCHEMA contacts")
        run("GRANT USAGE ON SCHEMA contacts TO reader")
        refused(server.connect("reader"), "SELECT * FROM contacts.private", "42501")

    run('CREATE DATASET "a.b" FROM lake.orders; REFRESH DATASET "a.b"')
    kept = epochs("live"), epochs("contacts.people")

with Server(program, folder, "--dataset-memory", "1KB") as server:
    @checked
    def _():
        """all of it is there after a kill, and nothing is loaded again"""
        server.execute("REFRESH DATASET live; REFRESH DATASET contacts.people")
        equal((epochs("live"), epochs("contacts.people")), kept)
        equal([count(server, name) for name in ("live", "contacts.people", '"a.b"')], [3, 1, 90])

    @checked
    def _():
        """the source answers for a dataset in a schema, with its columns and its filter"""
        server.execute("CREATE DATASET contacts.few (id) FROM lake.orders WHERE region = 'us' AND id < 4")
        refused(server, "REFRESH DATASET contacts.few", "budget")
        equal(rows(server, "SELECT * FROM contacts.few ORDER BY 1"), [(1,), (3,)])

done()
