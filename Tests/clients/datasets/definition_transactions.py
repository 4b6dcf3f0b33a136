"""Datasets, catalogs, grants, policies and roles change in transactions.

usage: definition_transactions.py LEIBRIX FOLDER
"""
import os
import sys

from answers import rows, value
from check import check, checked, done, equal, sized
from lakes import duckdb
from own_cluster import failure
from own_server import Server, refusal
from rights_swaps import READ_VIEW, SALES, SETUP, VIEW, answers, block, message, only_whole_states, pipeline
from rights_swaps import policies, roles, swaps, views
from waiting import until_equal

program, folder = sys.argv[1:]
os.makedirs(f"{folder}/lake", exist_ok=True)
duckdb.sql(f"COPY ({SALES}) TO '{folder}/lake/sales.parquet'")
duckdb.sql(f"COPY (SELECT 7 AS parcel) TO '{folder}/lake/parcels.parquet'")
LAKE = f"WITH (type = 'parquet', uri = 'file://{folder}/lake', dialect = 'postgres')"
ROUNDS = sized(8, 200)
DEFINITIONS = """SELECT 'dataset ' || dataset FROM leibrix.datasets
    UNION ALL SELECT 'catalog ' || catalog || uri FROM leibrix.catalogs
    UNION ALL SELECT 'policy ' || tablename || policyname || qual FROM pg_policies
    UNION ALL SELECT 'role ' || rolname FROM pg_roles UNION ALL SELECT 'member' FROM pg_auth_members
    UNION ALL SELECT 'schema ' || nspname FROM pg_namespace UNION ALL SELECT 'database ' || datname FROM pg_database
    UNION ALL SELECT 'source ' || source FROM leibrix.sources
    UNION ALL SELECT 'stream ' || stream FROM leibrix.streams
    UNION ALL SELECT 'key ' || conname FROM pg_constraint
    UNION ALL SELECT 'rights ' || relname || relacl::text FROM pg_class WHERE relacl IS NOT NULL
    UNION ALL SELECT 'tenant ' || name || coalesce(max_datasets, 0) FROM leibrix.tenants ORDER BY 1"""
DECLARED = """SELECT name FROM leibrix.dataset_indexes WHERE origin = 'declared'
    UNION ALL SELECT name FROM leibrix.rollups WHERE origin = 'declared' AND state = 'READY'
    UNION ALL SELECT conname FROM pg_constraint WHERE conname = 'pay_pkey' ORDER BY 1"""
NEW_UNIT = [
    f"CREATE CATALOG depot {LAKE}",
    "CREATE SCHEMA hr",
    "CREATE USER omar PASSWORD 'p'",
    "CREATE DATASET hr.pay FROM depot.sales WITH (fallback = false, private = true)",
    "ALTER DATASET hr.pay SET (refresh = '1h')",
    "COMMENT ON COLUMN hr.pay.unit IS 'the payer'",
    "CREATE POLICY own ON hr.pay USING (unit = 'trade')",
    "GRANT USAGE ON SCHEMA hr TO omar",
    "GRANT SELECT (id) ON hr.pay TO omar",
    "CREATE VIEW hr.ids AS SELECT id FROM hr.pay",
    "CREATE FUNCTION hr.heads() RETURNS bigint LANGUAGE sql AS $$ SELECT count(*) FROM hr.pay $$",
    "CREATE TABLE hr.units_of (login text, unit text)",
    "GRANT SELECT ON hr.units_of TO omar",
    "CREATE VIEW hr.joined AS SELECT login, hr.heads() FROM hr.ids NATURAL JOIN hr.pay JOIN hr.units_of USING (unit)",
    "CREATE POLICY listed ON hr.pay USING (unit IN (SELECT unit FROM hr.units_of WHERE login = current_user))",
    "CREATE POLICY paid ON hr.units_of USING (unit IN (SELECT unit FROM hr.pay))",
    "ALTER DATASET hr.pay ADD PRIMARY KEY (id)",
    "CREATE INDEX by_unit ON hr.pay (unit)",
    "CREATE ROLLUP units ON hr.pay AS SELECT unit, count(*), sum(id) FROM hr.pay GROUP BY 1",
]


with Server(program, folder) as server:
    admin, other = server.connect(), server.connect()
    admin.execute(f"CREATE CATALOG lake {LAKE}; {SETUP}")
    rita = server.connect("rita")

    for send in block, message, pipeline:
        for statements in policies, roles:
            check(
                f"a reader sees all of a {send.__name__} that changes {statements.__name__}, or nothing of it",
                lambda: only_whole_states(answers([rita], swaps(admin, send, statements, ROUNDS))),
            )

    @checked
    def _():
        """a view and a policy change together"""
        admin.execute(VIEW)
        only_whole_states(answers([rita], swaps(admin, block, views, ROUNDS), READ_VIEW))
        admin.execute("DROP VIEW seen")

    @checked
    def _():
        """a grant on a schema and a policy come and go together"""
        admin.execute("CREATE SCHEMA vault; CREATE DATASET vault.keys FROM lake.sales; REFRESH DATASET vault.keys")
        admin.execute("GRANT SELECT ON vault.keys TO rita; CREATE POLICY own ON vault.keys USING (true)")

        def statements(row: int) -> list[str]:
            if row == 2:
                return ["GRANT USAGE ON SCHEMA vault TO rita", "ALTER POLICY own ON vault.keys USING (id = 1)"]
            return ["REVOKE USAGE ON SCHEMA vault FROM rita", "ALTER POLICY own ON vault.keys USING (true)"]

        seen = answers([rita], swaps(admin, block, statements, ROUNDS), "SELECT count(*) FROM vault.keys")
        assert seen <= {"42501", (1,)}, seen
        block(admin, ["DROP SCHEMA vault CASCADE"])

    @checked
    def _():
        """CREATE OR REPLACE POLICY replaces all of a policy, on datasets and tables"""
        admin.execute("CREATE TABLE notes AS TABLE sales; GRANT SELECT ON notes TO rita")
        admin.execute("ALTER TABLE notes ENABLE ROW LEVEL SECURITY; CREATE POLICY open ON notes USING (true)")
        for name in "sales", "notes":
            for clauses, want in [("AS RESTRICTIVE USING (id = 2)", 2), ("TO traders USING (false)", 6),
                                  ("AS RESTRICTIVE TO clerks USING (id = 1)", 1)]:
                admin.execute(f"CREATE OR REPLACE POLICY own ON {name} {clauses}")
                equal(value(rita, f"SELECT sum(id) FROM {name}"), want)
            equal(refusal(admin, f"CREATE OR REPLACE POLICY own ON {name} USING (typo)").sqlstate, "42703")
            equal(value(rita, f"SELECT sum(id) FROM {name}"), 1)

    @checked
    def _():
        """with row_security off, a dataset's policy is an error"""
        rita.execute("SET row_security = off")
        for name in "sales", "notes":
            error = refusal(rita, f"SELECT sum(id) FROM {name}")
            equal((error.sqlstate, "would be affected by row-level security" in str(error)), ("42501", True))
        rita.execute("RESET row_security")
        equal(value(rita, "SELECT sum(id) FROM sales"), 1)

    @checked
    def _():
        """a failed message leaves nothing"""
        admin.execute("CREATE SOURCE scans (id int); CREATE DATABASE ledger; CREATE TENANT firm")
        before = rows(admin, DEFINITIONS)
        for sql, state in [
            ("DROP POLICY own ON sales; REFRESH DATASET sales", "22012"),
            ("; ".join(NEW_UNIT), "22012"),
            ("DROP DATASET sales; DROP DATASET costs; DROP CATALOG lake", "22012"),
            ("REVOKE ALL ON notes FROM rita; REVOKE clerks FROM rita; DROP USER rita", "22012"),
            ("CREATE TENANT trial; CREATE USER tim TENANT trial", "22012"),
            ("CREATE ROLE tess; CREATE DATABASE trial OWNER tess", "22012"),
            ("CREATE SOURCE taps (n int); CREATE MATERIALIZED VIEW tapped AS SELECT sum(n) FROM taps", "22012"),
            ("CREATE STREAM seen AS SELECT * FROM scans", "22012"),
            ("CREATE ROLE early; BEGIN; ROLLBACK", "22012"),
            ("CREATE INDEX by_kind ON sales (unit); ALTER DATASET sales ADD PRIMARY KEY (id)", "22012"),
            ("CREATE ROLLUP totals ON sales AS SELECT unit, sum(id) FROM sales GROUP BY 1", "22012"),
            ("ALTER TENANT firm SET (max_datasets = 3); ALTER TENANT firm SET (max_datasets = 4)", "22012"),
            ("GRANT SELECT ON scans TO rita", "22012"),
            ("ALTER SOURCE scans ADD COLUMN gate int", "25001"),
            ("CREATE OR REPLACE SOURCE scans (id text)", "25001"),
            ("CREATE OR REPLACE STREAM fresh AS SELECT * FROM scans", "22012"),
            ("DROP DATABASE ledger", "25001"),
            ("DROP SOURCE scans", "25001"),
        ]:
            equal((sql, refusal(admin, f"{sql}; SELECT 1 / 0").sqlstate), (sql, state))
            equal((sql, rows(admin, DEFINITIONS)), (sql, before))
        equal(value(rita, "SELECT sum(id) FROM sales"), 1)
        for sql in "DROP INDEX by_kind", "DROP ROLLUP totals":
            assert "does not exist" in str(refusal(admin, sql))

    @checked
    def _():
        """nor does one whose wrong statement would have committed the earlier ones"""
        before = rows(admin, DEFINITIONS)
        earlier = f"DELETE FROM notes; ALTER POLICY own ON sales USING (true); CREATE CATALOG depot {LAKE}"
        for sql in [
            "IMPORT DATASETS FROM typo",
            "IMPORT DATASETS FROM depot LIMIT TO (typo)",
            "IMPORT DATASETS FROM depot WITH (typo = 1)",
            "IMPORT MIRRORS FROM typo",
            "ALTER DATASET costs RENAME TO sales",
            "ALTER DATASET typo RENAME TO other",
            "ALTER DATASET costs SET SCHEMA typo",
            "CREATE OR REPLACE DATASET costs FROM depot.typo",
            "ALTER DATASET costs SET (shard_by = 'typo', shards = 2)",
            "ALTER DATASET costs SET (time_column = 'typo', granularity = 'day')",
            "REFRESH DATASET typo",
        ]:
            assert refusal(admin, f"{earlier}; {sql}").sqlstate != "42601", sql
            equal((sql, rows(admin, DEFINITIONS), value(admin, "SELECT count(*) FROM notes")), (sql, before, 3))

    @checked
    def _():
        """nor does a failed pipeline, whose first statement cannot know of the others"""
        admin.execute("ALTER DATASET costs ADD PRIMARY KEY (id)")
        admin.execute("CREATE ROLLUP kept ON costs AS SELECT unit, count(*) FROM costs GROUP BY 1")
        state = f"({DEFINITIONS}) UNION ALL SELECT name FROM leibrix.rollups WHERE origin = 'declared' ORDER BY 1"
        before = rows(admin, state)
        for sql in [
            "ALTER DATASET sales ADD PRIMARY KEY (id)",
            "ALTER DATASET sales ADD CHECK (id > 0)",
            "ALTER DATASET costs DROP PRIMARY KEY",
            "CREATE ROLLUP totals ON sales AS SELECT unit, sum(id) FROM sales GROUP BY 1",
            "DROP ROLLUP kept",
        ]:
            equal((sql, failure(pipeline, admin, [sql, "SELECT 1 / 0"]).sqlstate), (sql, "22012"))
            equal((sql, rows(admin, state)), (sql, before))
        admin.execute("ALTER DATASET costs DROP PRIMARY KEY")
        admin.execute("DROP ROLLUP kept")

    @checked
    def _():
        """a block's catalog, dataset, policy and user appear at its commit"""
        before = rows(admin, DEFINITIONS)
        for end in "ROLLBACK", "COMMIT":
            dropped = "DROP POLICY paid ON hr.units_of; DROP DATASET hr.pay"
            for sql in "BEGIN", *NEW_UNIT, "SAVEPOINT s", dropped, "ROLLBACK TO s", "SAVEPOINT t":
                admin.execute(sql)
            for sql, state in [("TABLE hr.pay", "55000"), ("REFRESH DATASET hr.pay", "25001"),
                               ("DROP CATALOG depot", "55006"), ("CREATE TABLE hr.pay (n int)", "42P07")]:
                equal((sql, refusal(admin, sql).sqlstate), (sql, state))
                admin.execute("ROLLBACK TO t")
            equal(rows(other, DEFINITIONS), before)
            admin.execute(end)
        admin.execute("REFRESH DATASET hr.pay")
        omar = server.connect("omar")
        equal(rows(omar, "SELECT id FROM hr.pay"), [(2,)])
        equal(refusal(omar, "SELECT unit FROM hr.pay").sqlstate, "42501")
        equal(value(admin, "SELECT col_description('hr.pay'::regclass, 2)"), "the payer")
        equal(rows(admin, "SELECT count(*), hr.heads() FROM hr.ids"), [(3, 3)])
        until_equal(lambda: rows(admin, DECLARED), [("by_unit",), ("pay_pkey",), ("units",)])
        assert "units" in str(rows(admin, "EXPLAIN ROUTE SELECT unit, sum(id) FROM hr.pay GROUP BY 1"))

    @checked
    def _():
        """a block replaces a dataset, whose old rows its new rights never show"""
        replace = ["CREATE OR REPLACE DATASET hr.pay FROM depot.sales WHERE id < 3 WITH (fallback = true)",
                   "ALTER POLICY own ON hr.pay USING (id > 1)", "CREATE VIEW hr.units AS SELECT unit FROM hr.pay",
                   "DROP INDEX hr.by_unit", "CREATE INDEX by_id ON hr.pay (id)"]
        before = rows(admin, DEFINITIONS)
        for sql in "BEGIN", *replace, "ROLLBACK":
            admin.execute(sql)
        equal((rows(admin, DEFINITIONS), value(admin, "SELECT count(*) FROM hr.ids")), (before, 3))

        def change() -> None:
            block(admin, replace)
            admin.execute("REFRESH DATASET hr.pay")

        equal(answers([server.connect("omar")], change, "SELECT sum(id)::int FROM hr.pay"), {(2,)})
        equal(rows(admin, "SELECT count(*), hr.heads(), (SELECT count(*) FROM hr.units) FROM hr.ids"), [(2, 2, 2)])
        until_equal(lambda: rows(admin, DECLARED), [("by_id",), ("pay_pkey",), ("units",)])
        block(admin, ["ALTER DATASET hr.pay SET (\"where\" = 'id < 2')", "DROP ROLLUP units",
                      "ALTER DATASET hr.pay DROP PRIMARY KEY"])
        admin.execute("REFRESH DATASET hr.pay")
        equal(value(admin, "SELECT count(*) FROM hr.ids"), 1)
        until_equal(lambda: rows(admin, DECLARED), [("by_id",)])

    @checked
    def _():
        """a block's new key must hold for the rows of its statement, and for those of its commit"""
        duckdb.sql(f"COPY (SELECT 1 AS id, 1 AS n UNION SELECT 2, 1) TO '{folder}/lake/pairs.parquet'")
        admin.execute("CREATE DATASET pairs FROM lake.pairs; REFRESH DATASET pairs")
        admin.execute("BEGIN; SAVEPOINT s")
        equal(refusal(admin, "ALTER DATASET pairs ADD PRIMARY KEY (n)").sqlstate, "23505")
        admin.execute("ROLLBACK TO s; ALTER DATASET pairs ADD PRIMARY KEY (id)")
        duckdb.sql(f"COPY (SELECT 1 AS id, n::int AS n FROM range(3) r(n)) TO '{folder}/lake/pairs.parquet'")
        other.execute("REFRESH DATASET pairs")
        equal(refusal(admin, "COMMIT").sqlstate, "40001")

    @checked
    def _():
        """a dropped dataset's name can pass to a new dataset or a view in the same block"""
        admin.execute("CREATE DATASET moving FROM lake.sales WITH (fallback = true); REFRESH DATASET moving")
        with admin.transaction():
            admin.execute("DROP DATASET moving; SAVEPOINT s")
            equal(refusal(admin, "TABLE moving").sqlstate, "42P01")
            admin.execute("ROLLBACK TO s; CREATE DATASET moving FROM lake.parcels WITH (fallback = true)")
            admin.execute("CREATE POLICY own ON moving USING (parcel > 0)")
            equal([rows(admin, "TABLE moving"), value(other, "SELECT count(*) FROM moving")], [[(7,)], 3])
        admin.execute("REFRESH DATASET moving")
        equal(rows(other, "TABLE moving"), [(7,)])
        block(admin, ["DROP DATASET moving", "CREATE VIEW moving AS SELECT 8"])
        equal(rows(other, "TABLE moving"), [(8,)])

    @checked
    def _():
        """of two blocks that conflict, the later one fails and leaves nothing"""
        admin.execute("BEGIN; CREATE TABLE beside (n int); CREATE ROLE late; CREATE DATASET twice FROM lake.sales")
        other.execute("CREATE DATASET twice FROM lake.parcels")
        equal(refusal(admin, "COMMIT").sqlstate, "42P07")
        equal(rows(admin, "SELECT to_regclass('beside'), to_regrole('late')"), [(None, None)])
        admin.execute("BEGIN; GRANT SELECT ON twice TO rita")
        other.execute("DROP DATASET twice; CREATE DATASET twice FROM lake.sales WITH (private = true)")
        equal(refusal(admin, "COMMIT").sqlstate, "40001")

    @checked
    def _():
        """no right outlasts its role, whichever of a GRANT and a DROP commits first"""
        for relation in "sales", "notes":
            admin.execute("CREATE ROLE brief")
            admin.execute(f"BEGIN; GRANT SELECT ON {relation} TO brief")
            other.execute("DROP ROLE brief; CREATE ROLE brief")
            equal(refusal(admin, "COMMIT").sqlstate, "40001")
            admin.execute("BEGIN; DROP ROLE brief")
            other.execute(f"GRANT SELECT ON {relation} TO brief")
            equal(refusal(admin, "COMMIT").sqlstate, "2BP01")
            block(admin, [f"REVOKE ALL ON {relation} FROM brief", "DROP ROLE brief"])

    @checked
    def _():
        """REFRESH commits the definitions before it, with their schema"""
        sql = "CREATE SCHEMA kept; CREATE DATASET kept.d FROM lake.sales; REFRESH DATASET kept.d; SELECT 1 / 0"
        equal(refusal(admin, sql).sqlstate, "22012")
        equal(value(admin, "SELECT count(*) FROM kept.d, pg_namespace WHERE nspname = 'kept'"), 3)

    committed = rows(admin, DEFINITIONS)
    admin.execute("BEGIN; DROP POLICY own ON sales; DROP DATASET costs; CREATE DATASET never FROM lake.sales")

with Server(program, folder) as server:
    check("after a crash, only what was committed is there", lambda: equal(rows(server, DEFINITIONS), committed))

done()
