"""What would cost more than it saves is not built.

learning_pays.py LEIBRIX FOLDER
"""

import itertools
import sys

import visits
from check import checked, done
from own_server import Server, set_stored_limits

program, folder = sys.argv[1:]
EVENTS = """SELECT i AS id, i // 4 AS visit,
    json_object('kind', i // 3 % 7, 'text', repeat(md5((i // 3)::text), 8)) AS body
    FROM range(300000) r(i)"""
# A statement reads a two-hundredth of what a build would.
RECENT = """SELECT count(DISTINCT token) FROM (
    SELECT visit, max(md5(id::text)) AS token FROM events GROUP BY 1
) v WHERE visit > {}"""

set_stored_limits(freeBuildNanos=0)
with Server(program, f"{folder}/server", "--plan-by-cost=false", "--result-cache=0") as server:
    admin = server.connect()
    visits.write(f"{folder}/lake/events.parquet", EVENTS)
    admin.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{folder}/lake')")
    admin.execute("IMPORT DATASETS FROM lake")
    admin.execute("REFRESH DATASET events")

    @checked
    def documents():
        """documents that hardly repeat get no value numbers"""
        for least in range(5):
            admin.execute(f"SELECT body ->> 'kind', count(DISTINCT visit) FROM events WHERE id > {least} GROUP BY 1")
        assert visits.metric(admin, "kernel_cache_bytes") < 4_000_000

    @checked
    def history():
        """a sample shows that all history is too costly for statements that read its end"""
        bounds = itertools.count(74_600)

        def is_declined():
            admin.execute(RECENT.format(next(bounds)))
            declined = "SELECT count(*) FROM leibrix.stored_subqueries WHERE reason LIKE '%more than its statements%'"
            return visits.value(admin, declined)

        visits.wait_until(is_declined, "a declined build")


done()
