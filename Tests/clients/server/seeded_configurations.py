"""Seeded configurations survive export and apply, and one applied over another equals it applied afresh.

usage: seeded_configurations.py LEIBRIX FOLDER [cluster]

CONFIGURATIONS is their number, and SEED the first. One server always has the configuration before; the other is
emptied. With `cluster` the first is a cluster.
"""

import contextlib
import os
import sys
from functools import partial

from check import check, done, equal, sized
from configurations import ROWS, SOURCE_TABLE, TABLES, configuration
from own_cluster import Cluster, add_file
from own_server import Server
from provisioning import Deployer, same_files
from source_servers import postgres

program, folder, *mode = sys.argv[1:]
first, count = int(os.environ.get("SEED", 1)), int(os.environ.get("CONFIGURATIONS", sized(3, 200)))


def holds(seed):
    files, respelled = configuration(seed, source, tenant_share=1 if mode else 0.2)
    used.replace(files)
    exported = used.export()
    used.run("plan", respelled, "--prune")
    for texts in files, exported:
        spare.replace({})
        spare.run("apply", texts)
        same_files(spare.export(), exported)
    spare.run("plan", exported, "--prune")


with contextlib.ExitStack() as stack:
    connection, _ = stack.enter_context(postgres("wal_level=logical", "max_replication_slots=30"))
    connection.execute(SOURCE_TABLE)
    source = (
        f"type = 'postgres', host = '127.0.0.1', port = {connection.info.port}, user = 'admin', "
        "database = 'postgres', password = '${SOURCE_PASSWORD}'"
    )
    add_file(f"{folder}/lake/orders", ROWS)
    server = stack.enter_context(Server(program, f"{folder}/spare", "--threads", "2"))
    server.execute(TABLES)
    spare = Deployer(program, server.port, LAKE=f"{folder}/lake")
    if mode:
        cluster = stack.enter_context(Cluster(program, f"{folder}/cluster"))
        admin, port = cluster.connect(), cluster.gateways[0].ports["pg"]
    else:
        server = stack.enter_context(Server(program, f"{folder}/used", "--threads", "2"))
        admin, port = server.connect(), server.port
    admin.execute(TABLES)
    used = Deployer(program, port, LAKE=f"{folder}/lake")
    for seed in range(first, first + count):
        check(f"configuration {seed}", partial(holds, seed))
        sys.stdout.flush()
    for deployer in used, spare:
        check("pruning everything leaves nothing to export", lambda d=deployer: d.replace({}) and equal(d.export(), {}))
done()
