"""What readers learn while a dataset's refreshes fail. stale_datasets.py LEIBRIX FOLDER"""

import re
import sys

from check import checked, done, equal
from cloud import until
from imports import catalog, count, ids, load, refused, rows, write
from own_cluster import get
from own_server import Server

program, folder = sys.argv[1:3]
write(lake := f"{folder}/lake", {"t.parquet": ids(3), "other.parquet": ids(1)})


def warnings(connection, relation):
    found = []

    def hear(notice):
        found.append(f"{notice.severity} {notice.message_primary} {notice.message_detail}")

    connection.add_notice_handler(hear)
    rows(connection, f"SELECT sum(id) FROM {relation}")
    connection.remove_notice_handler(hear)
    return found


def alerted():
    """The datasets for which the condition of the alert LeibrixRefreshFailing holds."""
    metrics = get(server.http_port, "/metrics", "admin:")[1]
    return re.findall(r'^leibrix_dataset_failed\{.*dataset="(.*)"\} 1$', metrics, re.MULTILINE)


def break_source():
    write(lake, {"t.parquet": "no Parquet file"})
    refused(server, f"REFRESH DATASET {name}", "t.parquet")


with Server(program, f"{folder}/server") as server:
    source = catalog(server, type="parquet", uri=lake)
    name, other, admin = load(server, f"{source}.t"), load(server, f"{source}.other"), server.connect()
    server.execute(f"CREATE VIEW shown AS SELECT id FROM {name}")
    server.execute("CREATE USER ana PASSWORD 'p'")
    server.execute(f"CREATE POLICY few ON {name} TO ana USING (id > 0)")
    STALE = "leibrix.datasets WHERE stale_since IS NOT NULL"

    @checked
    def _():
        """a session's first read warns, also from the cache and through a view"""
        equal(warnings(admin, name), [])
        break_source()
        equal(warnings(admin, other), [])
        (warning,) = warnings(admin, name)
        assert warning.startswith("WARNING") and " ago" in warning and "t.parquet" in warning, warning
        equal((warnings(admin, name), len(warnings(server.connect(), "shown"))), ([], 1))

    @checked
    def _():
        """a user under a row policy gets the age without the cause"""
        (warning,) = warnings(ana := server.connect("ana"), name)
        assert warning.endswith(" ago None"), warning
        equal(count(ana, STALE), 1)

    @checked
    def _():
        """the alert's metric names the stale dataset, though it is READY"""
        equal(rows(server, f"SELECT state FROM {STALE}"), [("READY",)])
        until(lambda: alerted() == [name])

    @checked
    def _():
        """a refresh that succeeds ends the warnings, and the next outage warns again"""
        write(lake, {"t.parquet": ids(4)})
        server.execute(f"REFRESH DATASET {name}")
        equal((warnings(server.connect(), name), count(server, STALE)), ([], 0))
        until(lambda: not alerted())
        break_source()
        equal(len(warnings(admin, name)), 1)


done()
