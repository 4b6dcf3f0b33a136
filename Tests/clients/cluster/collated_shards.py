"""Workers merge keys of a collation only if their libraries make the same ones."""

import sys

from check import checked, done, equal
from imports import refused, rows
from own_cluster import Cluster, add_file, one, until
from source_servers import locale_folder

cluster = Cluster(*sys.argv[1:3])
add_file(f"{cluster.lake}/firms", "SELECT i AS id, ['a', 'B', 'Évora', 'z'][1 + i % 4] AS name FROM range(400) r(i)")

with locale_folder("en_US.UTF-8", "C.utf8") as other:
    cluster.workers[1].command[:0] = ["env", f"LOCPATH={other}"]
    with cluster:
        admin = cluster.connect()
        admin.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = '{cluster.lake}', dialect = 'postgres')")
        admin.execute("CREATE DATASET firms FROM lake.firms WITH (shard_by = 'id', shards = 2, replicas = 1)")
        admin.execute("REFRESH DATASET firms")
        until(lambda: one(admin, "SELECT count(*) = 0 FROM leibrix.assignments WHERE NOT serving"))

        @checked
        def same_keys():
            """filters, extremes and top-N at the shards follow a collation that all workers have alike"""
            name = 'name COLLATE "en-x-icu"'
            found = rows(admin, f"SELECT count(*), min({name}), max({name}) FROM firms WHERE {name} < 'N'")
            equal(found, [(300, "a", "Évora")])
            equal(rows(admin, f"SELECT id FROM firms ORDER BY ({name}, id) LIMIT 2"), [(0,), (4,)])

        @checked
        def other_keys():
            """a worker whose locale makes other keys refuses its stage"""
            for rest in "count(*) FROM firms WHERE {} < 'N'", "max({}) FROM firms", "id FROM firms ORDER BY {} LIMIT 2":
                refused(admin, "SELECT " + rest.format('name COLLATE "en_US.utf8"'), "different keys")

done()
