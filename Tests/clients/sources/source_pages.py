"""The example with which a source's page begins, for each source that needs no service of a cloud.

source_pages.py LEIBRIX FOLDER
"""

import re
import sys
from functools import partial
from pathlib import Path

from answers import value
from check import check, done, equal
from imports import ids, write
from lakes import duckdb, root
from own_server import Server
from source_servers import mariadb, postgres

from deltalake import write_deltalake
from pyiceberg.catalog.sql import SqlCatalog

program, folder = sys.argv[1:3]
PRODUCTS = "CREATE TABLE products (id int PRIMARY KEY); INSERT INTO products VALUES (1), (2), (3)"


def example_loads(page, dataset, login=None):
    """Mirrors need settings at the source, and are left to the tests of connectors."""
    text = Path(root, "docs/sources", f"{page}.md").read_text()
    example = re.match(r"# .*\n\n```sql\n((?s:.*?))```", text)[1].replace("/data/", f"{folder}/")
    if login:
        example = re.sub(r"host = .*'…'", login, example)
    with Server(program, f"{folder}/servers/{page}") as server:
        for statement in example.splitlines():
            if "CREATE MIRROR" not in statement and "@db/" not in statement:
                server.execute(statement)
        server.execute(f"REFRESH DATASET {dataset}")
        equal(value(server, f"SELECT count(*) FROM {dataset}"), 3)


def login(options):
    user, port, database = re.search(r"//(\w+)@.*:(\d+)/(\w+)", options).groups()
    return f"host = '127.0.0.1', port = {port}, database = '{database}', user = '{user}'"


write(folder, {"exports/orders.csv": "id\n1\n2\n3\n"})
write_deltalake(f"{folder}/delta/orders", ids(3))
iceberg = SqlCatalog("lake", uri=f"sqlite:///{folder}/catalog.db", warehouse=f"file://{folder}/warehouse")
iceberg.create_namespace("shop")
iceberg.create_table("shop.orders", ids(3).schema).append(ids(3))
with duckdb.connect(config={"autoinstall_known_extensions": False}) as writer:
    writer.execute(f"LOAD '{root}/.deps/duckdb/extensions/ducklake.duckdb_extension'")
    writer.execute(f"ATTACH 'ducklake:{folder}/shop.ducklake' AS l; CREATE TABLE l.orders AS FROM range(3)")

for page in "files", "delta", "iceberg", "ducklake":
    check(page, partial(example_loads, page, "orders"))
with postgres() as (database, options):
    database.execute(PRODUCTS)
    check("postgresql", partial(example_loads, "postgresql", "products", login(options)))
with mariadb(PRODUCTS) as options:
    check("mysql", partial(example_loads, "mysql", "products", login(options)))

done()
