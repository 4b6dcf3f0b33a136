"""For tests of auto_suspend: tenants with a lake each, and their states."""

from own_cluster import add_file, one, read
from waiting import until


def add_tenant(server, name, options, refresh="1s", rows=1000):
    """Its user has its name, and its dataset t has `rows` rows. Returns the folder of t."""
    lake = f"{server.folder}/lakes/{name}"
    add_file(f"{lake}/t", f"SELECT i, hash(i) AS h FROM range({rows}) r(i)")
    with server.tenant(name, f"{options}, folders = ['{lake}']") as own:
        own.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{lake}')")
        own.execute(f"CREATE DATASET t FROM lake.t WITH (refresh = '{refresh}')")
        own.execute("REFRESH DATASET t")
    return f"{lake}/t"


def column(server, name, tenant):
    return server.execute(f"SELECT {name} FROM leibrix.tenants WHERE name = %s", [tenant]).fetchone()[0]


def await_suspension(server, *tenants):
    for tenant in tenants:
        until(
            lambda name=tenant: column(server, "state", name) == "suspended",
            pause=0.05,
            failure=lambda name=tenant: f"{name} is awake for {column(server, 'kept_awake_by', name)}",
        )


def count_rows(connection):
    """The rows of t, and the warnings that came with them."""
    warnings = []
    connection.add_notice_handler(lambda notice: warnings.append(notice.message_primary))
    return one(connection, "SELECT count(*) FROM t"), warnings


def events(server, name):
    return read(f"{server.folder}/log").count(f'"{name}"')
