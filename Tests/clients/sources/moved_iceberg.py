"""Iceberg tables whose relative paths begin with "data". moved_iceberg.py LEIBRIX FOLDER"""

import contextlib
import os
import runpy
import sys

from check import checked, done, equal
from imports import catalog, ids, load, refused, rows, write
from lakes import root
from own_server import Server

from pyiceberg.manifest import DataFile, DataFileContent, FileFormat, Record

program, folder = sys.argv[1:3]
os.makedirs(lake := f"{folder}/data/house")
helpers = runpy.run_path(f"{root}/Tests/Datasets/DatasetEngineTests/Support/lake.py", {"root": lake})
with contextlib.chdir(folder):
    writer = helpers["iceberg"]()
    tables = {name: writer.create_table(f"ns.{name}", ids(0).schema, f"data/house/ns/{name}") for name in "tu"}
    tables["t"].append(ids(3))
    helpers["delete_positions"]("t", [1])
    write(folder, {"data/outside.parquet": ids(1)})
    path = "data/house/ns/u/../../../outside.parquet"
    file = DataFile.from_args(
        content=DataFileContent.DATA, file_path=path, file_format=FileFormat.PARQUET, partition=Record(),
        record_count=1, file_size_in_bytes=os.path.getsize(path),
    )
    file.spec_id = 0
    with tables["u"].transaction() as transaction, transaction.update_snapshot().fast_append() as snapshot:
        snapshot.append_data_file(file)
os.remove(f"{lake}/catalog.db")

with Server(program, f"{folder}/server") as server:
    tenant = server.tenant("acme", f"folders = ['{lake}']")

    @checked
    def _():
        """data and delete files are found in the table's folder"""
        for connection in server, tenant:
            name = load(connection, catalog(connection, type="iceberg", uri=f"file://{lake}") + ".ns.t")
            equal(rows(connection, f"SELECT id FROM {name} ORDER BY id"), [(0,), (2,)])

    @checked
    def _():
        """such a path does not lead a tenant out of its folders"""
        source = catalog(tenant, type="iceberg", uri=f"file://{lake}")
        refused(tenant, f"CREATE DATASET u FROM {source}.ns.u; REFRESH DATASET u", "42501")


done()
