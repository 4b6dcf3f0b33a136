"""The kernels' random tiles over a dataset that is spread by date, against one server's plain plans.

spread_sequences.py LEIBRIX FOLDER [QUERIES] [SEED] [THINNING]
"""

import sys
from functools import partial

import tiles
import visits
from check import check, done
from own_cluster import Cluster
from own_server import Server

program, folder = sys.argv[1:3]
count, seed, thinning = [int(word) for word in sys.argv[3:]] + [100, 1, 1][len(sys.argv) - 3 :]
tiles.dice.seed(seed)


class Both:
    def __init__(self, *sessions):
        self.sessions = sessions

    def execute(self, sql):
        for session in self.sessions:
            session.execute(sql)


def run(plain, spread):
    relations = [("events", [], [])] * 8 + tiles.joined("events")
    for sql in tiles.pages(Both(plain, spread), relations, count):
        visits.assert_agree(visits.answer(spread, sql), visits.answer(plain, sql), sql)


def sum_numerics(plain, spread):
    visits.create(spread, "parts", "events", "shard_by = 'account', shards = 2")
    seconds = "extract(epoch FROM tz)"
    # The last two do not fit, so those statements run again without acceleration.
    for measures in f"sum({seconds}), avg({seconds} / 7)", f"sum({seconds} * 1e9)", f"sum(1 / {seconds})":
        sql = f"SELECT extract(dow FROM tz), {measures} FROM {{}} GROUP BY 1"
        for name in "events", "parts":
            assert "per-epoch aggregate" in visits.explain(spread, sql.format(name)).get("fast paths", ""), name
            found = visits.answer(spread, sql.format(name))
            visits.assert_agree(found, visits.answer(plain, sql.format("events")), sql)


print(f"seed {seed}")
with Server(program, f"{folder}/server") as server, Cluster(program, f"{folder}/cluster", workers=3) as cluster:
    plain, spread = server.connect(), cluster.connect()
    tiles.create_lake(plain, cluster.lake, thinning)
    plain.execute("SET acceleration = off")
    spread.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{cluster.lake}', dialect = 'postgres')")
    visits.create(spread, "events", "events", "time_column = 'tz', granularity = 'day', spread = 'round-robin'")
    for name in "owners", "sizes", "twice":
        visits.create(spread, name, name, "replicas = 3")
    check("holders and shards sum numerics without a precision", partial(sum_numerics, plain, spread))
    check(f"{count} tiles agree", partial(run, plain, spread))
done()
