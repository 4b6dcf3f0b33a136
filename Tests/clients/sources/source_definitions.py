"""A PostgreSQL source's definitions are read again when they have changed, and not for every load."""
import sys

from check import checked, done, equal
from imports import rows
from own_server import Server
from source_servers import postgres

READINGS = "SELECT sum(calls) FROM pg_stat_statements WHERE query LIKE '%attndims%'"

with postgres("shared_preload_libraries=pg_stat_statements") as (source, options), Server(*sys.argv[1:3]) as server:
    source.execute("CREATE EXTENSION pg_stat_statements; CREATE TYPE size AS ENUM ('small')")
    source.execute("CREATE TABLE parcels AS SELECT 1 AS id, 'small'::size AS size")
    server.execute(f"CREATE CATALOG shop WITH ({options}); CREATE DATASET parcels FROM shop.parcels")

    def after(*statements, sql="REFRESH DATASET parcels"):
        for statement in statements:
            source.execute(statement)
        server.execute(sql)
        return rows(server, "TABLE parcels")

    @checked
    def unchanged():
        """changed rows and temporary tables cost no reading of definitions"""
        after()
        [(before,)] = rows(source, READINGS)
        for number in range(2, 10):
            equal(after(f"UPDATE parcels SET id = {number}; CREATE TEMP TABLE t{number} (a int)"), [(number, "small")])
        # Each loader has a cache of its own.
        assert rows(source, READINGS)[0][0] - before < 3

    @checked
    def changed():
        """new columns, labels and tables are seen at once"""
        equal(after("ALTER TABLE parcels ADD grams int DEFAULT 5"), [(9, "small", 5)])
        replace = "CREATE OR REPLACE DATASET parcels FROM shop.parcels"
        equal(after("ALTER TYPE size RENAME VALUE 'small' TO 'tiny'", sql=replace), [(9, "tiny", 5)])
        equal(after("CREATE TABLE parcels2 AS SELECT 7 AS id", sql=replace + "2"), [(7,)])

done()
