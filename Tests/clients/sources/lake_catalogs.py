"""DuckLake and Iceberg's JDBC catalog, with rows equal to those that their writers read.

lake_catalogs.py LEIBRIX FOLDER
"""

import os
import sys
from functools import partial

from check import check, checked, done, equal
from imports import Up, catalog, count, ids, load, option_list, refused, rows
from lakes import duckdb, root
from own_server import Server, refusal
from source_servers import postgres

import pyarrow as pa
from pyiceberg.catalog.sql import SqlCatalog
from pyiceberg.types import StringType

program, folder = sys.argv[1:3]
os.makedirs(folder, exist_ok=True)
os.chdir(folder)
writer = duckdb.connect(config={"autoinstall_known_extensions": False})
for extension in "ducklake", "sqlite_scanner", "postgres_scanner":
    writer.execute(f"LOAD '{root}/.deps/duckdb/extensions/{extension}.duckdb_extension'")
# Few rows are inlined in the catalog's database, many go to files.
CHANGES = [
    "INSERT INTO l.t SELECT i, DATE '2024-03-01' FROM range(100, 200) r(i); INSERT INTO l.t VALUES (200, NULL)",
    "DELETE FROM l.t WHERE id = 3",
    "DELETE FROM l.t WHERE id BETWEEN 20 AND 60",
    "DELETE FROM l.t WHERE id IN (4, 200); UPDATE l.t SET day = DATE '2024-05-05' WHERE id BETWEEN 70 AND 90",
    "CALL ducklake_flush_inlined_data('l'); DELETE FROM l.t WHERE id = 5",
    "CALL ducklake_rewrite_data_files('l', delete_threshold => 0.1); CALL ducklake_merge_adjacent_files('l')",
    "ALTER TABLE l.t ADD COLUMN note TEXT DEFAULT 'old'; INSERT INTO l.t VALUES (300, NULL, 'new')",
    "CALL ducklake_expire_snapshots('l', older_than => now());"
    "CALL ducklake_cleanup_old_files('l', cleanup_all => true)",
    "DELETE FROM l.t",
]


def epochs(name):
    return rows(server, f"SELECT * FROM leibrix.epochs WHERE dataset = '{name}' AND state = 'READY' ORDER BY epoch_id")


def follows_ducklake(address, settings, changes, **options):
    def change(sql):
        """Attached only meanwhile, as a DuckDB file has to be. Returns the table's rows."""
        writer.execute(f"ATTACH 'ducklake:{address}' AS l {settings}; {sql}")
        found = writer.execute("FROM l.t ORDER BY id").fetchall()
        writer.execute("DETACH l")
        return found

    first = change("CREATE TABLE l.t AS SELECT i AS id, DATE '2024-01-01' + i::int AS day FROM range(100) r(i)")
    source = catalog(server, type="ducklake", **options)
    name = load(server, f"{source}.t", time_column="day", granularity="month")
    before, loads = epochs(name), count(server, "leibrix.loads")
    change("CREATE SCHEMA l.s; CREATE TABLE l.s.other AS SELECT 1 AS n")
    server.execute(f"REFRESH DATASET {name}")
    equal((epochs(name), count(server, "leibrix.loads")), (before, loads))
    equal((len(rows(server, f"SHOW TABLES FROM {source}")), count(server, load(server, f"{source}.s.other"))), (2, 1))
    for number, sql in enumerate(changes):
        wanted = change(sql)
        server.execute(f"REFRESH DATASET {name}")
        equal(rows(server, f"SELECT * FROM {name} ORDER BY id"), wanted)
        if number == 0:
            equal(rows(server, f"SELECT * FROM {load(server, source + '.t', snapshot=1)} ORDER BY id"), first)


with postgres() as (database, _), Server(program, f"{folder}/server") as server:
    uri = f"postgresql://admin:hidden@127.0.0.1:{database.info.port}/postgres"
    check(
        "a DuckLake in PostgreSQL",
        partial(follows_ducklake,
            f"postgres:{uri}",
            f"(DATA_PATH '{folder}/pg', METADATA_SCHEMA 'lake')",
            CHANGES,
            uri=uri,
            metadata_schema="lake",
        ),
    )
    check(
        "a DuckLake in a DuckDB file, with a relative data path",
        partial(follows_ducklake, "shop.ducklake", "", CHANGES[:2], uri=f"{folder}/shop.ducklake"),
    )
    check(
        "a DuckLake in SQLite",
        partial(follows_ducklake,
            "sqlite:shop.sqlite", f"(DATA_PATH '{folder}/lite')", CHANGES[:2], uri=f"{folder}/shop.sqlite"
        ),
    )

    @checked
    def _():
        """a DuckLake whose catalog counts other rows than its files have is not served"""
        writer.execute(f"ATTACH 'ducklake:postgres:{uri}' AS l (METADATA_SCHEMA 'lake')")
        writer.execute("CREATE TABLE l.wrong AS FROM range(50); DETACH l")
        database.execute("UPDATE lake.ducklake_data_file SET record_count = 51 WHERE record_count = 50")
        source = catalog(server, type="ducklake", uri=uri, metadata_schema="lake")
        server.execute(f"CREATE DATASET wrong FROM {source}.wrong")
        refused(server, "REFRESH DATASET wrong", "51")

    @checked
    def _():
        """a DuckLake's view and a missing catalog file are refused as such"""
        writer.execute(f"ATTACH 'ducklake:postgres:{uri}' AS l (METADATA_SCHEMA 'lake')")
        writer.execute("CREATE VIEW l.v AS FROM l.t; DETACH l")
        source = catalog(server, type="ducklake", uri=uri, metadata_schema="lake")
        refused(server, f"CREATE DATASET x FROM {source}.v", "0A000", "is a view")
        refused(server, f"CREATE CATALOG x WITH {option_list(type='ducklake', uri=folder)}", "no DuckDB or SQLite file")

    @checked
    def _():
        """Iceberg's JDBC catalog: appends, deletes, compaction and a schema change"""
        tables = SqlCatalog(
            "lake", uri=uri.replace("postgresql", "postgresql+psycopg"), warehouse=f"file://{folder}/ice"
        )
        tables.create_namespace("ns")
        (table := tables.create_table("ns.t", ids(0).schema)).append(ids(5))
        tables.create_table("ns.dropped", ids(0).schema)
        tables.drop_table("ns.dropped")
        source = catalog(server, type="iceberg", uri="jdbc:" + uri)
        database.execute("""ALTER TABLE iceberg_tables ADD COLUMN IF NOT EXISTS iceberg_type text;
            INSERT INTO iceberg_tables (catalog_name, table_namespace, table_name, metadata_location, iceberg_type)
            VALUES ('lake', 'ns', 'v', '/v.metadata.json', 'VIEW')""")
        refused(server, f"CREATE DATASET x FROM {source}.ns.v", "0A000", "is a view")
        equal(len(rows(server, f"SHOW TABLES FROM {source}")), 1)
        name = load(server, f"{source}.ns.t")
        for change in (
            lambda: table.append(ids(5, 5)),
            lambda: table.delete("id = 2"),
            lambda: table.overwrite(table.scan().to_arrow()),
            lambda: table.update_schema().add_column("note", StringType()).commit(),
            lambda: table.append(pa.table({"id": [20], "note": ["new"]})),
        ):
            change()
            server.execute(f"REFRESH DATASET {name}")
            wanted = sorted(tuple(row.values()) for row in table.scan().to_arrow().to_pylist())
            equal(rows(server, f"SELECT * FROM {name} ORDER BY id"), wanted)

    @checked
    def _():
        """the database's password is never shown, and a tenant keeps to its hosts and folders"""
        for kind in "iceberg", "ducklake":
            error = refusal(server, f"CREATE CATALOG x WITH {option_list(type=kind, uri=uri + '_missing')}")
            assert "hidden" not in f"{error} {error.diag.message_detail}", error
        assert "hidden" not in str(rows(server, "SHOW CATALOGS") + rows(server, "SELECT * FROM leibrix.queries"))
        tenant = server.tenant("acme")
        refused(tenant, f"CREATE CATALOG x WITH {option_list(type='iceberg', uri=uri)}", "42501", "hosts")
        server.execute(f"ALTER TENANT acme SET (hosts = ['127.0.0.1:{database.info.port}'])")
        refused(tenant, f"CREATE CATALOG x WITH {option_list(type='ducklake', uri=uri)}", "42501", "DuckLake")
        source = catalog(tenant, type="iceberg", uri=uri)
        refused(tenant, f"CREATE DATASET x FROM {source}.ns.t", "42501", "folders")
        server.execute(f"ALTER TENANT acme SET (folders = ['{folder}/ice'])")
        equal(count(tenant, load(tenant, f"{source}.ns.t")), 10)

    @checked
    def _():
        """leibrix up takes both"""
        with Up(program, f"{folder}/up1", f"{folder}/shop.ducklake") as up:
            equal(count(up, "t"), 200)
        with Up(program, f"{folder}/up2", uri, "--with", "type=iceberg") as up:
            equal(count(up, "ns.t"), 10)


done()
