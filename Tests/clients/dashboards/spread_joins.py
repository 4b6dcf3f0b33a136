"""Related tables and checked answers, with a fact that is spread by date.

spread_joins.py LEIBRIX FOLDER [QUERIES] [SEED]
"""

import sys

import related
import visits
from check import checked, checked_hidden, done, equal, has_defaults
from own_cluster import Cluster, one, read, until

program, folder = sys.argv[1:3]
count, seed = [int(word) for word in sys.argv[3:]] + [10, 1][len(sys.argv) - 3 :]
related.dice.seed(seed)
cluster = Cluster(program, folder, workers=2)
for worker in cluster.workers:
    # The whole CPU as the budget, so that every shape's first run is checked.
    worker.command += "--rerun-cpu=100", "--cluster-exchange=16MB", "--result-cache=0"


def looks_up(session, sql):
    visits.judge(session, sql, "stages")
    # Afterwards, since a failure at the holders changes the plan.
    return "join index" in visits.explain(session, sql + " LIMIT 99999").get("fast paths", "")


print(f"seed {seed}")
with cluster:
    admin = cluster.connect()
    related.create(admin, cluster.lake, ", spread = 'round-robin'", ", replicas = 2")
    viewer = cluster.user("viewer")
    related.restrict_viewer(admin)

    @checked
    def verdicts():
        """answers of holders and of shards are checked"""
        visits.create(admin, "parts", "sales", "shard_by = 'store', shards = 2, dialect = 'postgres'")
        checks = "SELECT max(answer_check) FROM leibrix.cluster_queries WHERE query = %s"
        for source in "sales JOIN products_t p ON p.id = product WHERE cost > 9", "parts":
            sql = f"SELECT currency, sum(qty) FROM {source} GROUP BY 1"
            admin.execute(sql)
            equal(until(lambda sql=sql: one(admin, checks, sql)), "equal")

    @checked
    def lookups():
        """every to-one join is a lookup at the holders"""
        for relation, condition, keys, _, _, needed in related.JOINS:
            if not needed and "tags" not in relation and "BETWEEN" not in condition:
                joined = relation.format(**{name: name for name in related.DIMENSIONS})
                sql = f"SELECT {keys[0]}, median(s.amount) FROM sales s LEFT JOIN {joined} ON {condition} GROUP BY 1"
                assert looks_up(admin, sql), sql

    @checked_hidden
    def cached_rows():
        """what holders cache of a dimension serves no other policy or version"""
        sql = "SELECT segment, count(*), median(amount) FROM sales JOIN customers_t c ON c.id = customer GROUP BY 1"
        for change in "SELECT 1", "BEGIN; UPDATE customers_t SET segment = 'new' WHERE store = 1", "ROLLBACK":
            admin.execute(change)
            assert all([looks_up(admin, sql), looks_up(viewer, sql)]) or has_defaults, change

    @checked
    def wrong_value():
        """a statement's own error costs no other statement its lookups"""
        sql = "SELECT name, sum({}), median(amount) FROM sales JOIN products p ON p.id = product GROUP BY 1"
        equal(visits.answer(viewer, sql.format("10 / qty"))[0], "22012")
        assert looks_up(admin, sql.format("qty"))

    @checked
    def large():
        """a dimension that outgrows cluster.exchange is joined to the holders' partials"""
        admin.execute("CREATE TABLE texts AS SELECT i::int AS id, 'a' AS body FROM range(6000) r(i)")
        sql = "SELECT length(body), sum(qty) FROM sales JOIN texts x ON x.id = product WHERE body > '0' GROUP BY 1"
        assert looks_up(admin, sql)
        admin.execute("UPDATE texts SET body = repeat(md5(id::text), 25)")
        visits.judge(admin, sql, "stages")
        assert "too large" in visits.explain(admin, sql)["no join index"]

    @checked
    def large_answer():
        """so is one whose texts would make the holders' answers exceed it"""
        admin.execute(
            "CREATE TABLE essays AS SELECT i::int AS id, repeat(md5(i::text), 250) AS body FROM range(300) r(i)"
        )
        groups = """SELECT body, store, sum(qty) AS n FROM sales JOIN essays e ON e.id = product
            WHERE body > '0' GROUP BY 1, 2"""
        sql = f"SELECT sum(n), max(body) FROM ({groups}) g"
        # Merged, the aggregates would have a small answer.
        admin.execute("SET disabled_rewrites = 'aggregates merged'")
        equal(
            visits.value(admin, sql), visits.value(admin, "SELECT sum(qty) FROM sales WHERE product BETWEEN 0 AND 299")
        )
        assert "just failed" in visits.explain(admin, sql)["no join index"]
        admin.execute("RESET disabled_rewrites")

    @checked_hidden
    def random_statements():
        """random statements agree"""
        related.compare(admin, viewer, cluster.lake, count)
        retried = admin.execute("SELECT query FROM leibrix.cluster_queries WHERE route_reason LIKE '%SQLSTATE%'")
        equal([query for (query,) in retried if "10 / qty" not in query], [])
        for worker in cluster.workers:
            log = read(f"{worker.folder}/log")
            assert "answer.mismatch" not in log and "quarantined" not in log, worker.name


done()
