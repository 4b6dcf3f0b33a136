"""What a pipeline relies on: the privilege REFRESH, checks, joint refreshes, receipts and the age of rows.

pipeline_refresh.py LEIBRIX FOLDER
"""

import concurrent.futures
import datetime as dt
import json
import os
import subprocess
import sys

from check import checked, done, equal
from cloud import RESTCatalog, until
from imports import catalog, count, iceberg, ids, refused, rows, write
from own_cluster import get, one
from own_server import Server, refusal

import pyarrow as pa
from deltalake import write_deltalake
from pyiceberg.schema import Schema
from pyiceberg.types import LongType, NestedField

program, folder = sys.argv[1:3]
files, lake = f"{folder}/files", iceberg(f"{folder}/iceberg")
SCHEMA = Schema(NestedField(1, "id", LongType(), required=True), identifier_field_ids=[1])


def some(number, start=0):
    return ids(number, start).cast(SCHEMA.as_arrow())


def table(name, number):
    made = lake.create_table(f"ns.{name}", SCHEMA)
    made.append(some(number))
    return made


def head(source):
    return str(source.current_snapshot().snapshot_id)


def day(number, *amounts):
    days = pa.array([dt.date(2024, 1, number)] * len(amounts), pa.date32())
    return pa.table({"day": days, "amount": pa.array(amounts, pa.int64())})


def receipts(connection, names):
    cursor = connection.execute(f"REFRESH DATASET {names} RETURNING *")
    return [dict(zip([column.name for column in cursor.description], row)) for row in cursor]


def notices(sql):
    connection, found = server.connect(), []
    connection.add_notice_handler(lambda notice: found.append(notice.message_primary))
    connection.execute(sql)
    return " ".join(found)


def state(name, columns):
    return rows(server, f"SELECT {columns} FROM leibrix.datasets WHERE dataset = '{name}'")[0]


def command(*words):
    address, environment = f"postgresql://job@127.0.0.1:{server.port}/leibrix", os.environ | {"PGPASSWORD": "p"}
    ran = subprocess.run([program, "refresh", address, *words], capture_output=True, text=True, env=environment)
    return ran.returncode, ran.stdout


write(files, {"sales/1.parquet": day(1, 1, 2, None), "sales/2.parquet": day(2, 3, 4), "notes.csv": "n,note\n1,a\n"})
orders, customers = table("orders", 3), table("customers", 2)
DAILY = "time_column = 'day', granularity = 'day'"

with Server(program, folder) as server:
    admin = server.connect()
    admin.execute(f"""CREATE CATALOG files WITH (type = 'files', uri = '{files}');
        CREATE CATALOG ice WITH (type = 'iceberg', uri = '{folder}/iceberg', dialect = 'postgres');
        CREATE USER job PASSWORD 'p'; CREATE ROLE jobs; GRANT jobs TO job; CREATE SCHEMA shop;
        GRANT USAGE ON SCHEMA shop TO job;
        CREATE DATASET sales FROM files.sales WITH ({DAILY});
        CREATE DATASET shop.notes FROM files.notes WHERE n::int > 0;
        CREATE DATASET orders FROM ice.ns.orders; CREATE DATASET customers FROM ice.ns.customers""")
    admin.execute("REFRESH DATASET sales; REFRESH DATASET shop.notes; REFRESH DATASET orders, customers")
    job = server.connect("job")

    @checked
    def _():
        """REFRESH is granted and revoked by dataset or schema, in a block too, and gives no right to read"""
        refused(job, "REFRESH DATASET sales", "42501")
        admin.execute("BEGIN; GRANT REFRESH ON DATASET sales TO jobs; ROLLBACK; GRANT ALL ON shop.notes TO job")
        for name in "sales", "shop.notes":
            refused(job, f"REFRESH DATASET {name}", "42501")
        admin.execute("GRANT REFRESH ON ALL DATASETS IN SCHEMA public TO jobs")
        job.execute("REFRESH DATASET sales FULL")
        for sql in "TABLE sales", "REFRESH DATASET sales, shop.notes", "GRANT REFRESH ON sales TO job":
            refused(job, sql, "42501")
        refused(admin, "DROP ROLE jobs", "2BP01")
        for privilege in "REFRESH", "ALL":
            admin.execute("GRANT SELECT, REFRESH ON shop.notes TO job")
            job.execute("REFRESH DATASET shop.notes; TABLE shop.notes")
            admin.execute(f"REVOKE {privilege} ON shop.notes FROM job")
            refused(job, "REFRESH DATASET shop.notes", "42501")
        equal(rows(admin, "SELECT role, granted FROM leibrix.grants WHERE dataset = 'sales' AND refresh"),
              [("jobs", False)])
        refused(admin, "CREATE TABLE plain (n int); GRANT REFRESH ON plain TO job", "0A000")
        refused(admin, "GRANT REFRESH ON ALL DATASETS IN SCHEMA nowhere TO job", "3F000")

    @checked
    def _():
        """its errors show no value to a user who may not read"""
        admin.execute("GRANT REFRESH ON shop.notes TO job; ALTER DATASET shop.notes ADD PRIMARY KEY (note)")
        admin.execute("ALTER DATASET shop.notes ADD CHECK (nullif(note, 'a')::int > 0)")
        for text in "n,note\nsecret,a\n", "n,note\n1,secret\n", "n,note\n1,90210\n2,90210\n":
            write(files, {"notes.csv": text})
            for connection, sees in (admin, True), (job, False):
                told = refusal(connection, "REFRESH DATASET shop.notes").diag
                told = f"{told.message_primary} {told.message_detail} {told.message_hint}"
                equal((told, "secret" in told or "90210" in told), (told, sees))
        admin.execute("DROP DATASET shop.notes")

    @checked
    def _():
        """a check is validated when it is added, and is a definition of its transaction"""
        refused(admin, "ALTER DATASET sales ADD CHECK (amount > 2)", "23514", '"sales_check" in 2 rows')
        for condition, code in ("gone > 0", "42703"), ("day < now()", "0A000"), ("amount IN (SELECT 1)", "0A000"):
            refused(admin, f"ALTER DATASET sales ADD CHECK ({condition})", code)
        admin.execute("BEGIN; ALTER DATASET sales ADD CHECK (amount < 9); ROLLBACK")
        admin.execute("""BEGIN; ALTER DATASET sales ADD CONSTRAINT positive CHECK (amount > 0 -- NULL passes
            ); ALTER DATASET sales ADD CONSTRAINT small CHECK (amount < 9); ALTER DATASET sales DROP CONSTRAINT small;
            CREATE DATASET early FROM files.sales; ALTER DATASET early ADD CHECK (amount > 1); COMMIT""")
        assert "(CONSTRAINT positive CHECK (amount > 0)) FROM" in rows(admin, "SHOW CREATE DATASET sales")[0][1]
        refused(admin, "ALTER DATASET sales ADD CONSTRAINT positive CHECK (true)", "42710")
        refused(admin, "REFRESH DATASET early", "23514")
        refused(admin, "TABLE early", "not READY", "early_check")
        admin.execute("DROP DATASET early")

    @checked
    def _():
        """a load that fails a check is not published, and the old rows serve as stale"""
        write(files, {"sales/3.parquet": day(3, -1, -2, 5)})
        refused(job, "REFRESH DATASET sales", "23514", '"positive" in 2 rows')
        refused(admin, "REFRESH DATASET sales FORCE", "23514")
        equal((count(admin, "sales"), "stale" in notices("TABLE sales")), (5, True))
        write(files, {"sales/3.parquet": day(3, 1, 2, 5)})
        job.execute("REFRESH DATASET sales")
        equal((count(admin, "sales"), notices("TABLE sales")), (8, ""))

    @checked
    def _():
        """max_shrink holds a load back until an administrator forces it, once"""
        for value in "'100%'", "20", "'-1%'":
            refused(admin, f"ALTER DATASET sales SET (max_shrink = {value})", "percentage")
        admin.execute("ALTER DATASET sales SET (max_shrink = '25%')")
        os.remove(f"{files}/sales/2.parquet")
        job.execute("REFRESH DATASET sales")
        admin.execute("REFRESH DATASET sales FORCE")
        os.remove(f"{files}/sales/3.parquet")
        refused(job, "REFRESH DATASET sales", "23514", "from 6 to 3 rows")
        refused(job, "REFRESH DATASET sales FORCE", "42501")
        refused(admin, "CREATE OR REPLACE DATASET sales FROM files.sales WITH (max_shrink = '25%')", "23514")
        equal([receipts(admin, "sales FORCE")[0][name] for name in ("rows_before", "rows_after")], [6, 3])
        write(files, {"sales/1.parquet": day(1)})
        refused(admin, "REFRESH DATASET sales", "from 3 to 0 rows")
        write(files, {"sales/1.parquet": day(1, 1, 2, 3)})

    @checked
    def _():
        """several datasets are published all or none, and the receipt says what changed"""
        admin.execute("ALTER DATASET orders ADD CHECK (id < 100)")
        orders.append(some(1, 100))
        customers.append(some(1, 2))
        refused(job, "REFRESH DATASET orders, customers", "23514", "orders_check")
        equal((count(admin, "orders"), count(admin, "customers")), (3, 2))
        assert "orders" in state("customers", "reason")[0]
        orders.overwrite(some(5))
        got = receipts(job, "orders, customers")
        equal([(r["dataset"], r["snapshot_id"], r["rows_before"], r["rows_after"], r["epochs_changed"]) for r in got],
              [("orders", head(orders), 3, 5, 1), ("customers", head(customers), 2, 3, 1)])
        equal([receipt["epochs_changed"] for receipt in receipts(job, "orders, customers")], [0, 0])
        plain = job.execute("REFRESH DATASET orders, customers")
        equal((plain.description, plain.statusmessage), (None, "REFRESH DATASET"))
        refused(job, "REFRESH DATASET orders, orders", "named twice")

    @checked
    def _():
        """a named snapshot is awaited on the dataset's branch, is published exactly, and cannot turn it back"""
        first = head(orders)
        orders.append(some(1, 5))
        wanted = head(orders)
        orders.append(some(1, 6))
        equal(receipts(job, f"orders SNAPSHOT {wanted}")[0]["rows_after"], 6)
        refused(job, f"REFRESH DATASET orders SNAPSHOT '{first}'", "72000")
        refused(job, "REFRESH DATASET sales SNAPSHOT '1'", "22023")
        for wrong in "abc", "", "-1", f"0{wanted}", "9" * 20:
            refused(job, f"REFRESH DATASET orders SNAPSHOT '{wrong}'", "22023")
        orders.manage_snapshots().create_branch(int(head(orders)), "audit").commit()
        orders.append(some(1, 7), branch="audit")
        audited = orders.snapshot_by_name("audit").snapshot_id
        sql, impatient = f"REFRESH DATASET orders SNAPSHOT '{audited}'", server.connect("job")
        impatient.execute("SET statement_timeout = 300")
        refused(impatient, sql, "57014")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            waiting = pool.submit(job.execute, sql)
            orders.manage_snapshots().create_branch(audited, "main").commit()
            waiting.result()
        equal(count(admin, "orders"), 8)

    @checked
    def _():
        """so is a Delta table's version"""
        write_deltalake(f"{folder}/delta/t", ids(1))
        admin.execute(f"CREATE DATASET versions FROM {catalog(admin, type='delta', uri=f'{folder}/delta')}.t")
        admin.execute("REFRESH DATASET versions")
        for _ in range(2):
            write_deltalake(f"{folder}/delta/t", ids(1), mode="append")
        equal([receipts(admin, names)[0]["rows_after"] for names in ("versions SNAPSHOT 1", "versions")], [2, 3])
        refused(admin, "REFRESH DATASET versions SNAPSHOT 1", "72000")

    @checked
    def _():
        """ref follows a branch or a tag, in a warehouse and behind a REST catalog"""
        staged = table("staged", 1)
        staged.manage_snapshots().create_tag(int(head(staged)), "good").commit()
        staged.append(some(1, 1))
        sources = {"tagged": "ice", "by_rest": catalog(admin, type="iceberg", uri=RESTCatalog(lake).uri)}
        for name, source in sources.items():
            admin.execute(f"CREATE DATASET {name} FROM {source}.ns.staged WITH (ref = 'good'); REFRESH DATASET {name}")
        equal([count(admin, name) for name in sources], [1, 1])
        staged.manage_snapshots().create_tag(int(head(staged)), "good").commit()
        staged.append(some(1, 2))
        equal([receipts(admin, name)[0]["rows_after"] for name in sources], [2, 2])
        admin.execute("ALTER DATASET tagged SET (ref = 'main'); DROP DATASET by_rest")
        equal(count(admin, "tagged"), 3)
        refused(admin, "ALTER DATASET tagged SET (ref = 'other')", "no branch or tag", "good")
        refused(admin, "CREATE DATASET flat FROM files.sales WITH (ref = 'main')", "needs an Iceberg table")

    @checked
    def _():
        """HTTP and the command line give the receipt with its warning, and an imported key comes back"""
        key = "SELECT count(*) FROM pg_constraint WHERE contype = 'p' AND conrelid = 'customers'::regclass"
        customers.append(some(1))
        status, text = get(server.http_port, "/api/v1/datasets/customers/refresh", "job:p", {"full": False})
        assert status == 200 and "primary key was dropped" in json.loads(text)["datasets"][0]["warning"], text
        equal(one(admin, key), 0)
        customers.overwrite(some(4))
        body = {"datasets": ["orders", "customers"], "snapshots": {"customers": head(customers)}}
        answer = json.loads(get(server.http_port, "/api/v1/refresh", "job:p", body)[1])
        equal([(one["rows_after"], one["warning"]) for one in answer["datasets"]], [(8, None), (4, None)])
        equal(one(admin, key), 1)
        equal(get(server.http_port, "/api/v1/refresh", "job:p", {"datasets": []})[0], 400)
        status, text = command("orders", f"customers@{head(customers)}", "--json")
        equal((status, [one["rows_after"] for one in json.loads(text)["datasets"]]), (0, [8, 4]))
        status, text = command("orders", "--force", "--json")
        equal((status, json.loads(text)["sqlstate"], command()[0]), (1, "42501", 2))

    @checked
    def _():
        """beyond fresh_within a dataset is stale, whatever reads its rows again"""
        define = f"CREATE OR REPLACE DATASET sales FROM files.sales WITH ({DAILY}, fresh_within = '{{}}')".format
        admin.execute("REFRESH DATASET sales")
        (changed,) = state("sales", "changed_at")
        admin.execute(define("26 hours"))
        equal((notices("TABLE sales"), state("sales", "stale_since")), ("", (None,)))
        before = state("sales", "version, refreshed_at")
        admin.execute(define("1 day 2 hours"))
        equal(state("sales", "version, refreshed_at"), before)
        admin.execute("ALTER DATASET sales SET (fresh_within = '1 second')")
        until(lambda: "fresh_within" in notices("TABLE sales"))
        assert "fresh_within" in receipts(job, "sales FULL")[0]["warning"]
        equal(state("sales", "changed_at, stale_since, reason"), (changed, changed, None))
        metrics = get(server.http_port, "/metrics", "admin:")[1]
        assert 'leibrix_dataset_fresh_within_seconds{tenant="default",dataset="sales"} 1\n' in metrics

    kept = state("sales", "changed_at"), rows(admin, "SHOW CREATE DATASET sales")


@checked
def _():
    """the age, the checks and the grants outlast a restart, and new rows end the staleness"""
    with server:
        assert "fresh_within" in notices("TABLE sales")
        equal((state("sales", "changed_at"), rows(server, "SHOW CREATE DATASET sales")), kept)
        write(files, {"sales/4.parquet": day(4, 1)})
        server.connect("job").execute("REFRESH DATASET sales")
        assert state("sales", "changed_at") > kept[0]
        server.execute("ALTER DATASET sales SET (fresh_within = '1 hour')")
        equal(notices("TABLE sales"), "")


done()
