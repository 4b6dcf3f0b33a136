"""Nested columns through Parquet, Iceberg and Delta, after fields were added: acceleration against the reference mode.

nested_sequences.py LEIBRIX FOLDER [QUERIES] [SEED]
"""

import itertools
import os
import random
import sys

import deltalake
import duckdb
import nested
import visits
from check import checked, checked_hidden, done, equal, sized
from own_server import Server, refusal
from pyiceberg.catalog.sql import SqlCatalog

program, folder = sys.argv[1:3]
count = int(sys.argv[3]) if len(sys.argv) > 3 else sized(60, 5000)
seed = int(sys.argv[4]) if len(sys.argv) > 4 else 1
# The source and the dialect of each.
DATASETS = {"plain": ("parquet.t", "postgres"), "ice": ("iceberg.ns.t", "duckdb"), "logged": ("delta.t", "postgres")}


def days(numbers, has_new_fields):
    return duckdb.sql(" UNION ALL ".join(nested.day_rows(day, has_new_fields) for day in numbers)).to_arrow_table()


def load(session):
    """The first epochs of Iceberg and Delta are written before the structs get another field."""
    early, late = days(range(5), False), days(range(5, 9), True)
    os.makedirs(f"{folder}/iceberg")
    tables = SqlCatalog("lake", uri=f"sqlite:///{folder}/iceberg/catalog.db", warehouse=f"file://{folder}/iceberg")
    tables.create_namespace("ns")
    (table := tables.create_table("ns.t", early.schema)).append(early)
    deltalake.write_deltalake(f"{folder}/delta/t", early)
    duckdb.register("early", early).register("late", late)
    visits.write(f"{folder}/parquet/t.parquet", "FROM late UNION ALL BY NAME FROM early")
    visits.write(f"{folder}/parquet/twice.parquet", f"SELECT t.* FROM '{folder}/parquet/t.parquet' t, range(2)")
    for name, (source, dialect) in DATASETS.items():
        kind = source.partition(".")[0]
        session.execute(f"CREATE CATALOG {kind} WITH (type = '{kind}', uri = 'file://{folder}/{kind}')")
        options = f"time_column = 'day', granularity = 'day', fallback = false, dialect = '{dialect}'"
        session.execute(f"CREATE DATASET {name} FROM {source} WITH ({options}); REFRESH DATASET {name}")
    with table.update_schema() as update:
        update.union_by_name(late.schema)
    table.append(late)
    deltalake.write_deltalake(f"{folder}/delta/t", late, mode="append", schema_mode="merge")
    session.execute("REFRESH DATASET ice; REFRESH DATASET logged")


with Server(program, folder) as server:
    session, reference = server.connect(), server.connect()
    load(session)
    reference.execute("SET reference_mode = on")

    @checked
    def sources():
        """each dataset has the rows that were written"""
        # pyiceberg writes a NULL list of structs as an empty one.
        sql = "SELECT sum(hash(id, device, tags, coalesce(facts, []), scores) % 1000003) FROM "
        wanted = duckdb.sql(f"{sql} '{folder}/parquet/t.parquet'").fetchone()[0]
        equal([visits.value(reference, sql + name) for name in DATASETS], [wanted] * len(DATASETS))

    @checked
    def rollups():
        """a rollup by a field, a key and a label serves other spellings of them, with any value"""
        session.execute(
            "CREATE ROLLUP paths ON plain AS SELECT device.family, tags['team'], "
            "list_filter(facts, lambda f: f.label = 'y')[1].n, sum(device.client.build) FROM plain GROUP BY 1, 2, 3"
        )
        visits.wait_for_rollups(session)
        for condition in "tags ->> 'team' IN ('a', '7')", "(map_extract(tags, 'team'))[1] = 'b'":
            sql = f"SELECT upper(device['family']), sum(device.client.build) FROM plain WHERE {condition} GROUP BY 1"
            visits.judge(session, sql, "rollup")
        sql = "SELECT (SELECT f.n FROM unnest(facts) l(f) WHERE f.label = 'y' LIMIT 1), count(*) FROM plain GROUP BY 1"
        visits.judge(session, sql, "rollup")

    @checked
    def earlier_rollups():
        """a rollup that was declared without subcolumns and paths, as before 0.6, serves its queries"""
        earlier = server.connect()
        earlier.execute("SET disabled_rewrites = 'nested path as a column'")
        columns = "day, upper(device.client.engine), tags['tier'], avg(scores[1]), min(device.family)"
        earlier.execute(f"CREATE ROLLUP earlier ON ice AS SELECT {columns} FROM ice GROUP BY 1, 2, 3")
        visits.wait_for_rollups(session)
        visits.judge(session, f"SELECT {columns} FROM ice GROUP BY 1, 2, 3", "rollup")
        visits.judge(session, "SELECT day, sum(scores[1]) FROM ice WHERE tags ->> 'tier' = 'a' GROUP BY 1", "rollup")

    @checked
    def fallback():
        """the source answers for lists whose structs have gained a field"""
        with Server(program, f"{folder}/small", "--dataset-memory", "1B") as small:
            for kind, name in ("iceberg", "ice"), ("delta", "logged"):
                source, dialect = DATASETS[name]
                small.execute(f"CREATE CATALOG {kind} WITH (type = '{kind}', uri = 'file://{folder}/{kind}')")
                small.execute(f"CREATE DATASET {name} FROM {source} WITH (dialect = '{dialect}')")
                for sql in (
                    f"SELECT count(facts[2].late), count(list_filter(facts, lambda f: f.late IS NULL)[1]) FROM {name}",
                    f"SELECT f.late, count(*) FROM (SELECT unnest(facts) AS f FROM {name}) e GROUP BY 1",
                    f"SELECT count(*) FROM {name} WHERE facts::text LIKE '%late%'",
                    f"SELECT id, facts FROM {name} WHERE id < 9000",
                ):
                    visits.assert_agree(visits.answer(small, sql), visits.answer(reference, sql), sql)
                    equal(visits.last_query(small, sql, "route"), ("source",))

    @checked
    def indexes():
        """a path whose values are picked gets an index, for aggregates and for rows"""
        path = "list_filter(facts, lambda f: f.label = 'x')[1].held.word"
        hits = "SELECT coalesce(sum(hits), 0) FROM leibrix.dataset_indexes WHERE column_name = '(facts).held.word[?]'"
        session.execute("CREATE DATASET twice FROM parquet.twice; REFRESH DATASET twice")
        numbers = itertools.count()
        for columns in "median(id)", "id, tags":
            before = visits.value(session, hits)

            def is_used(columns=columns, before=before):
                visits.judge(session, f"SELECT {columns} FROM twice WHERE {path} = 'word {next(numbers)}'")
                return visits.value(session, hits) > before

            visits.wait_until(is_used, "an index")

    @checked
    def rows_by_cached_paths():
        """a scan of rows reads only those that a cached path leaves, also where no index pays"""
        path = "list_filter(facts, lambda f: f.label = 'x')[1].held.word"
        session.execute("CREATE DATASET again FROM parquet.twice; REFRESH DATASET again")
        numbers = itertools.count()

        def reads_few_rows():
            words = ", ".join(f"'word {next(numbers)}'" for _ in range(2))
            sql = f"SELECT id, tags FROM again WHERE {path} IN ({words}) AND team = 1"
            found = visits.answer(session, sql)
            scanned = visits.last_query(session, sql, "scanned_rows")[0]
            visits.assert_agree(found, visits.answer(reference, sql), sql)
            return 0 < scanned < 1000

        visits.wait_until(reads_few_rows, "a cached path")

    @checked
    def repeated_labels():
        """a subquery fails for a label that occurs twice, and only in a row that the statement reads"""
        sql = "SELECT (SELECT f.n FROM unnest(facts) l(f) WHERE f.label = 'twice'), count(*) FROM plain {} GROUP BY 1"
        for team in range(5):
            equal(refusal(session, sql.format(f"WHERE team = {team}")).sqlstate, "21000")
            equal(session.execute(sql.format(f"WHERE team = {team} AND kind = 'rare'")).fetchall(), [(None, 3600)])

    @checked
    def names():
        """unnest offers its fields by name, unless the name means something else; no name finds a subcolumn"""
        few = "(SELECT * FROM plain WHERE id < 200) s"
        session.execute(f"CREATE VIEW pairs AS SELECT label, n FROM {few}, unnest(facts)")
        wanted = visits.answer(session, f"SELECT f.label, sum(f.n) AS n FROM {few}, unnest(facts) l(f) GROUP BY 1")
        for rows in "pairs", f"{few}, unnest(facts)", f"{few} CROSS JOIN unnest(facts) f":
            equal(visits.answer(session, f"SELECT label, sum(n) AS n FROM {rows} GROUP BY label ORDER BY n"), wanted)
        equal(visits.value(session, f"SELECT n FROM {few}, (SELECT 77 AS n) o, unnest(facts) WHERE label = 'x'"), 77)
        equal(visits.value(session, f"SELECT f.n + 10 AS n FROM {few}, unnest(facts) f WHERE n > 13"), 14)
        equal(len(session.execute(f"SELECT * FROM {few}, unnest(facts)").description), 9)
        outer = f"SELECT sum((SELECT max({{}}) FROM unnest(facts) WHERE label = 'x')) FROM {few}, (SELECT 77 AS n) o"
        equal(refusal(session, outer.format("n")).sqlstate, "42702")
        equal(visits.value(session, outer.format("unnest.n + 0 * id")),
              visits.value(session, f"SELECT sum(f.n) FROM {few}, unnest(facts) l(f) WHERE f.label = 'x'"))
        for name in "missing", '"(device).family"':
            equal(refusal(session, f"SELECT {name} FROM plain, unnest(facts)").sqlstate, "42703")

    @checked_hidden
    def policies():
        """under a row policy nothing fails on a hidden row, and no rollup has a key that the user wrote"""
        session.execute("CREATE USER ann PASSWORD 'p'; GRANT SELECT ON logged TO ann")
        session.execute("CREATE POLICY own ON logged TO ann USING (tags['tier'] = '7' AND device.family IS NULL)")
        ann = server.connect("ann")
        for team in range(5):
            for value in "tags['tier']", "coalesce(device.family, '1')":
                assert visits.value(ann, f"SELECT count(*) FROM logged WHERE {value}::int > 0 AND team = {team}") > 0
            visits.judge(ann, f"SELECT tags['team'], count(*) FROM logged WHERE team = {team} GROUP BY 1")
        visits.wait_for_rollups(session)
        rollups = session.execute("SELECT * FROM leibrix.rollups WHERE dataset LIKE '%logged'").fetchall()
        assert "lbx_entry" not in str(rollups), rollups

    @checked
    def statements():
        """random statements have the reference mode's answers"""
        dice = random.Random(seed)
        for _ in range(count):
            sql = nested.statement(dice, dice.choice(list(DATASETS)))
            visits.assert_agree(visits.answer(session, sql), visits.answer(reference, sql), sql)


done()
