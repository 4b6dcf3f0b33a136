"""A session moves while its prepared statement cannot be prepared. usage: moved_statements.py LEIBRIX FOLDER"""

import sys

from check import checked, done, equal
from own_cluster import Cluster, add_file, one, until


def create_dataset() -> None:
    admin.execute("CREATE DATASET t FROM lake.t WITH (replicas = 1)")
    admin.execute("REFRESH DATASET t")


def answer() -> bytes | None:
    """The prepared statement's SQLSTATE, or its value."""
    result = client.pgconn.exec_prepared(b"counted", [])
    return result.error_field(ord("C")) or result.get_value(0, 0)


with Cluster(*sys.argv[1:3]) as cluster:
    admin, client = cluster.connect(), cluster.connect()
    add_file(f"{cluster.lake}/t", "FROM range(7) r(n)")
    admin.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{cluster.lake}')")
    create_dataset()
    holder = until(lambda: one(admin, "SELECT worker FROM leibrix.assignments WHERE serving"))
    until(lambda: client.pgconn.prepare(b"counted", b"SELECT count(*) FROM t").status == 1)
    until(lambda: answer() == b"7")
    admin.execute("DROP DATASET t")
    until(lambda: answer() == b"42P01")
    cluster.nodes[holder].stop()
    until(lambda: len(cluster.status()["workers"]) == 1)

    @checked
    def missing() -> None:
        """the error names what is missing, also in a transaction"""
        equal([answer(), answer()], [b"42P01"] * 2)
        client.execute("BEGIN")
        equal(answer(), b"42P01")
        client.execute("ROLLBACK")

    @checked
    def restored() -> None:
        """the statement runs again once its dataset is back"""
        create_dataset()
        until(lambda: answer() == b"7")

    @checked
    def closed() -> None:
        """a statement that the client has removed is reported as such"""
        client.execute("DEALLOCATE counted")
        equal(answer(), b"26000")

done()
