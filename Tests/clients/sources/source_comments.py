"""Comments come from Iceberg, Delta and the databases, and none is made up. usage: source_comments.py LEIBRIX FOLDER"""
import os
import sys

import pyarrow as pa
from check import checked, done, equal
from deltalake import DeltaTable, write_deltalake
from lakes import Lake, duckdb
from own_server import Server
from source_servers import mariadb, postgres

program, folder = sys.argv[1:3]
ROWS, DRIVERS = pa.table({"id": [1], "amount": [2]}), f"{folder}/drivers"
COMMENTED = ("Orders", [None, "In €, 'net'"])


def comments(server, relation):
    columns = f"""SELECT col_description(attrelid, attnum) FROM pg_attribute
        WHERE attrelid = '{relation}'::regclass AND attnum > 0 ORDER BY attnum"""
    own = server.execute(f"SELECT obj_description('{relation}'::regclass, 'pg_class')").fetchone()[0]
    return own, [row[0] for row in server.execute(columns)]


def loaded(server, name, source):
    server.execute(f"CREATE DATASET {name} FROM {source}")
    server.execute(f"REFRESH DATASET {name}")
    return comments(server, name)


os.makedirs(DRIVERS)
os.symlink("/usr/share/java/postgresql.jar", f"{DRIVERS}/postgresql.jar")
with Server(program, folder, "--jdbc-drivers", DRIVERS) as server:
    lake = Lake(server.port, folder, "lake")

    @checked
    def _():
        """Iceberg's descriptions follow a refresh and a rename, and COMMENT ON takes precedence"""
        table = lake.iceberg.create_table("ns.orders", ROWS.schema, properties={"comment": "Orders"})
        table.append(ROWS)
        table.update_schema().update_column("amount", doc="In €, 'net'").commit()
        equal(loaded(server, "ice", "lake_ice.ns.orders WITH (on_schema_change = 'follow')"), COMMENTED)
        table.update_schema().update_column("id", doc="é" * 1500).commit()
        table.update_schema().rename_column("amount", "total").commit()
        table.append(ROWS.rename_columns(["id", "total"]))
        server.execute("REFRESH DATASET ice")
        equal(comments(server, "ice"), ("Orders", ["é" * 1000, "In €, 'net'"]))
        server.execute("COMMENT ON COLUMN ice.id IS 'Ours'")
        equal(comments(server, "ice"), ("Orders", ["Ours", "In €, 'net'"]))

    @checked
    def _():
        """Delta's description and column comments"""
        write_deltalake(f"{folder}/dl/orders", ROWS, description="Orders")
        DeltaTable(f"{folder}/dl/orders").alter.set_column_metadata("amount", {"comment": "In €, 'net'"})
        equal(loaded(server, "delta", "lake_dl.orders"), COMMENTED)

    @checked
    def _():
        """a file and a stream have none"""
        duckdb.sql(f"COPY (SELECT 1 AS id) TO '{folder}/pq/plain.parquet'")
        equal(loaded(server, "plain", "lake_pq.plain"), (None, [None]))
        server.execute("CREATE SOURCE events (n int)")
        equal(comments(server, "events"), (None, [None]))

    @checked
    def _():
        """PostgreSQL's, in a dataset, in a mirror and through JDBC"""
        with postgres("wal_level=logical") as (source, options):
            source.execute("""CREATE TABLE or_ders (id int PRIMARY KEY, gone int, "Amount" int);
                ALTER TABLE or_ders DROP gone;
                COMMENT ON TABLE or_ders IS 'Orders'; COMMENT ON COLUMN or_ders."Amount" IS 'In €, ''net''';
                CREATE TABLE orxders (id int); COMMENT ON COLUMN orxders.id IS 'Of another table'""")
            server.execute(f"CREATE CATALOG pg WITH ({options})")
            equal(loaded(server, "pg_orders", "pg.public.or_ders"), COMMENTED)
            server.execute("CREATE MIRROR mirrored FROM pg.public.or_ders")
            equal(comments(server, "mirrored"), COMMENTED)
            server.execute("DROP MIRROR mirrored")
            uri = f"jdbc:postgresql://127.0.0.1:{source.info.port}/postgres"
            server.execute(f"CREATE CATALOG java WITH (type = 'jdbc', uri = '{uri}', user = 'admin')")
            equal(loaded(server, "java_orders", "java.public.or_ders"), COMMENTED)

    @checked
    def _():
        """MariaDB's, whose word VIEW is no comment"""
        with mariadb("""CREATE TABLE orders (id int, amount int COMMENT 'In €, ''net''') COMMENT 'Orders';
                CREATE VIEW ids AS SELECT id FROM orders""") as options:
            server.execute(f"CREATE CATALOG maria WITH ({options})")
            equal(loaded(server, "maria_orders", "maria.shop.orders"), COMMENTED)
            equal(loaded(server, "maria_ids", "maria.shop.ids"), (None, [None]))

with Server(program, folder, "--jdbc-drivers", DRIVERS) as server:

    @checked
    def _():
        """they survive a restart"""
        equal(comments(server, "ice"), ("Orders", ["Ours", "In €, 'net'"]))

done()
