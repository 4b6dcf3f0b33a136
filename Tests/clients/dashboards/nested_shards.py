"""Fields and paths of a dataset that is sharded, or spread by date. usage: nested_shards.py LEIBRIX FOLDER"""

import random
import sys

import nested
import visits
from check import checked, done
from own_cluster import Cluster, one, until

program, folder = sys.argv[1:3]
DATASETS = {
    "sharded": "shard_by = 'id', shards = 2",
    "spread": "time_column = 'day', granularity = 'day', spread = 'round-robin'",
}
cluster = Cluster(program, folder, workers=2)
for worker in cluster.workers:
    worker.command.append("--result-cache=0")

with cluster:
    admin = cluster.connect()
    visits.write(f"{cluster.lake}/t.parquet", " UNION ALL ".join(nested.day_rows(day, True) for day in range(16)))
    admin.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{cluster.lake}')")
    for name, options in DATASETS.items():
        visits.create(admin, name, "t", options)

    @checked
    def rollups():
        """a worker's rollup by a field and a key serves other spellings of them, with any value"""
        for name in DATASETS:
            admin.execute(
                f"CREATE ROLLUP of_{name} ON {name} AS "
                f"SELECT device.family, tags['team'], sum(device.client.build) FROM {name} GROUP BY 1, 2"
            )
            sql = f"SELECT upper(device['family']), sum(device.client.build) FROM {name} WHERE {{}} GROUP BY 1"
            hits = "SELECT coalesce(sum(hits), 0) FROM leibrix.rollups WHERE name = %s"
            for condition in "tags['team'] = 'a'", "(map_extract(tags, 'team'))[1] > 'a' AND device.family > ''":
                before = one(admin, hits, f"of_{name}")

                def is_served(sql=sql.format(condition), name=name, before=before, hits=hits):
                    visits.judge(admin, sql, "stages")
                    return one(admin, hits, f"of_{name}") > before

                until(is_served)

    @checked
    def statements():
        """random aggregates over paths have the answers of plain stages"""
        dice = random.Random(1)
        for _ in range(30):
            visits.judge(admin, nested.statement(dice, dice.choice(list(DATASETS)), "path_statement"))


done()
