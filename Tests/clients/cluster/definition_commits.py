"""A transaction's definitions appear at once on every worker. usage: definition_commits.py LEIBRIX FOLDER"""

import sys

from check import check, checked, done, equal, sized
from own_cluster import Cluster, add_file, failure, one, psycopg, read, until
from rights_swaps import READ, READ_VIEW, SALES, SETUP, VIEW, answers, block, only_whole_states, policies, roles
from rights_swaps import swaps, views


def at_workers(user: str) -> list[psycopg.Connection]:
    def connect(node) -> psycopg.Connection:
        address = f"host=127.0.0.1 port={node.ports['pg']} user={user} dbname=leibrix"
        return psycopg.connect(address, password=read(f"{node.folder}/data/cluster.secret"), autocommit=True)

    until(lambda: not any(failure(connect, node) for node in cluster.workers))
    return [connect(node) for node in cluster.workers]


def everywhere(links: list[psycopg.Connection], sql: str, want: object) -> None:
    until(lambda: all(not failure(link.execute, sql) and one(link, sql) == want for link in links))


with Cluster(*sys.argv[1:3]) as cluster:
    add_file(f"{cluster.lake}/sales", SALES)
    add_file(f"{cluster.lake}/parcels", "SELECT 7 AS id")
    cluster.tenant("acme", "isolation = 'process'").execute(SETUP)
    readers, admins = at_workers("rita"), at_workers("acme")
    admin = admins[0]
    everywhere(readers, READ, 1)

    for statements in policies, roles:
        check(
            f"readers at all workers see all of a block that changes {statements.__name__}, or nothing of it",
            lambda: only_whole_states(answers(readers, swaps(admin, block, statements, sized(8, 200)))),
        )

    @checked
    def _():
        """readers at all workers see a view and a policy change together, whichever worker commits them"""
        admin.execute(VIEW)
        for link in admins:
            everywhere(readers, READ_VIEW, 1)
            only_whole_states(answers(readers, swaps(link, block, views, sized(8, 200)), READ_VIEW))

    @checked
    def _():
        """a block that loses a race for a dataset's name leaves no view"""
        admin.execute("BEGIN; CREATE VIEW beside AS SELECT 1; CREATE DATASET twice FROM lake.sales")
        admins[1].execute("CREATE DATASET twice FROM lake.parcels")
        assert failure(admin.execute, "COMMIT").sqlstate in ("40001", "42P07")
        everywhere(admins, "SELECT count(*) FROM pg_views WHERE viewname = 'beside'", 0)

    @checked
    def _():
        """a block gives a dataset's name to a view, and replaces another with its index and rollup"""
        block(admin, ["DROP DATASET twice", "CREATE VIEW twice AS SELECT 9 AS id",
                      "CREATE OR REPLACE DATASET costs FROM lake.sales WHERE id > 1 WITH (fallback = false)",
                      "CREATE INDEX ON costs (id)",
                      "CREATE ROLLUP units ON costs AS SELECT unit, sum(id) FROM costs GROUP BY 1"])
        everywhere(admins, "SELECT sum(id) FROM (SELECT id FROM twice UNION ALL SELECT id FROM costs) both_", 14)

    @checked
    def _():
        """one block drops loaded datasets, gives one's name to another, and changes a policy"""
        block(admin, ["DROP DATASET costs", "CREATE DATASET costs FROM lake.parcels WITH (fallback = false)",
                      "ALTER POLICY own ON sales USING (id = 2)"])
        everywhere(admins, "SELECT sum(id) FROM costs", 7)
        everywhere(readers, "SELECT sum(id) FROM sales", 2)

    @checked
    def _():
        """a block may have more records than a flat transaction of etcd"""
        count = "SELECT count(*) FROM pg_roles WHERE rolname LIKE 'many%'"
        block(admin, [f"CREATE ROLE many{number}" for number in range(200)] + ["DROP DATASET costs"])
        everywhere(admins, count, 200)
        equal(failure(admin.execute, "TABLE costs").sqlstate, "42P01")

done()
