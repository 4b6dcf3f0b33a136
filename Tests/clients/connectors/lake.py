"""Iceberg and Delta sinks and sources, judged by pyiceberg and deltalake. usage: lake.py LEIBRIX FOLDER [CHECK...]"""
import datetime as dt
import decimal
import glob
import json
import os
import runpy
import shutil

import boto3
import pyarrow as pa
import pyarrow.parquet as pq
from check import done, equal
from deltalake import DeltaTable, write_deltalake
from lakes import root
from peers import EARLIER, FOLDER, KILLS, WEED, Leibrix, ObjectStore, checked, eventually, running
from pyiceberg.catalog.rest import RestCatalog
from pyiceberg.catalog.sql import SqlCatalog
from pyiceberg.table import StaticTable

TYPED = {
    "'é'": "é", "-1.50::numeric(9,2)": decimal.Decimal("-1.50"), "true": True, "0.5::float8": 0.5, "NULL::bigint": None,
    "date '2026-01-02'": dt.date(2026, 1, 2), "timestamp '2026-01-02 03:00'": dt.datetime(2026, 1, 2, 3),
    "timestamptz '2026-01-02 03:00Z'": dt.datetime(2026, 1, 2, 3, tzinfo=dt.UTC), "7::smallint": 7,
}


COMMITS = int(os.environ.get("TEST_COMMITS", "70"))


def ids(*numbers, **more):
    return pa.table({"id": pa.array(numbers, pa.int32()), **{k: [v] * len(numbers) for k, v in more.items()}})


def writers(folder):
    """Functions that write what few libraries can, below a folder."""
    os.makedirs(f"{FOLDER}/{folder}")
    return runpy.run_path(f"{root}/Tests/Datasets/DatasetEngineTests/Support/lake.py", {"root": f"{FOLDER}/{folder}"})


def follow(name, connector, more=""):
    server.run(f"""CREATE SOURCE {name} FROM {connector[:-1]}, wait_for_readers = 1, poll_interval = '200ms'{more});
        CREATE MATERIALIZED VIEW {name}_rows AS SELECT * FROM {name}""")


def round_trip(connector, read):
    """A sink through kills, with `read` as its judge and a source that follows it."""
    server.run("DROP SOURCE IF EXISTS fed, back CASCADE;\nCREATE SOURCE fed (id int)")
    columns = ", ".join(f"{sql} AS c{n}" for n, sql in enumerate(TYPED))
    server.execute(f"CREATE SINK out AS SELECT id, {columns} FROM fed INTO {connector}")
    follow("back", connector, ", batch_rows = 30")
    count = server.feed_through_kills("fed", lambda n: eventually(lambda: read().num_rows, n))
    wanted = [(n, *TYPED.values()) for n in range(count)]
    equal([tuple(row.values()) for row in read().sort_by("id").to_pylist()], wanted)
    server.expect("SELECT * FROM back_rows ORDER BY 1", wanted)
    return count


def reaches_dataset(kind, table, count):
    server.run(f"""CREATE CATALOG {kind} WITH (type = '{kind}', uri = 'file://{FOLDER}/{kind}');
        CREATE DATASET served FROM {kind}.{table} WITH (refresh = '1s', fallback = false);
        REFRESH DATASET served;
        INSERT INTO fed VALUES (-1);
        CHECKPOINT""")
    server.expect("SELECT count(*) FROM served", [(count + 1,)])
    server.execute("DROP DATASET served")


def commit_each(sinks, statements):
    """Runs statements, each of which becomes one commit of every sink."""
    for sql in statements:
        server.execute(sql)
        eventually(lambda: server.rows(f"SELECT max(backlog_rows) FROM leibrix.sinks WHERE sink IN {sinks}"), [(0,)],
                   pause=0.01)


def count_files(pattern):
    return len(glob.glob(f"{FOLDER}/{pattern}"))


def served(kind, folder, table, options=""):
    """The rows that a dataset loads."""
    server.run(f"""CREATE CATALOG once WITH (type = '{kind}', uri = 'file://{FOLDER}/{folder}');
        CREATE DATASET loaded FROM once.{table} WITH (fallback = false{options});\nREFRESH DATASET loaded""")
    rows = server.rows("SELECT * FROM loaded ORDER BY 1")
    server.run("DROP DATASET loaded;\nDROP CATALOG once")
    return rows


with running:
    server = Leibrix()

    def upgrade():
        """sinks of an earlier release go on without a gap or a repeat, also with rows that they had not committed"""
        path = f"{FOLDER}/stored"
        with server.earlier_release():
            server.run(f"""CREATE SOURCE stored (id int);
                CREATE SINK i FROM stored INTO ICEBERG (path = '{path}_i', commit_interval = '1 hour');
                CREATE SINK d FROM stored INTO DELTA (path = '{path}_d', commit_interval = '1 hour');
                INSERT INTO stored VALUES (-2);\nCHECKPOINT;\nINSERT INTO stored VALUES (-1)""")
        server.restart()
        for number in range(25):
            server.run(f"INSERT INTO stored VALUES ({number});\nCHECKPOINT")
        server.execute("DROP SOURCE stored CASCADE")
        table = StaticTable.from_metadata(f"{path}_i")
        for rows in table.scan().to_arrow(), DeltaTable(f"{path}_d").to_pyarrow_table():
            equal(sorted(rows["id"].to_pylist()), list(range(-2, 25)))

    if EARLIER:
        checked(upgrade)

    @checked
    def delta():
        """a Delta sink writes each row once, beside another writer's commits and checkpoints, and feeds a dataset"""
        path = f"{FOLDER}/delta/t"
        count = round_trip(f"DELTA (path = '{path}')", lambda: DeltaTable(path).to_pyarrow_table())
        write_deltalake(path, DeltaTable(path).to_pyarrow_table().slice(0, 1), mode="append")
        DeltaTable(path).optimize.compact()
        DeltaTable(path).create_checkpoint()
        os.remove(f"{path}/_delta_log/{0:020}.json")
        server.restart()
        reaches_dataset("delta", "t", count + 1)
        server.expect("SELECT count(*) FROM back_rows", [(count + 2,)])

    @checked
    def delta_bounds():
        """a reader that skips files by their statistics finds each row by each of its values"""
        path = f"{FOLDER}/bounded"
        server.run(f"""CREATE SOURCE bounded (id int, b boolean, r real, m numeric(20, 2), f float8, ts timestamp);
            CREATE SINK bounds FROM bounded INTO DELTA (path = '{path}');
            INSERT INTO bounded VALUES (1, true, 0.5, 123456789012345678.91, 1, '9999-12-31 23:59:59.999999');
            CHECKPOINT;
            INSERT INTO bounded VALUES (2, false, -2, -123456789012345678.91, NULL, '2026-01-01');\nCHECKPOINT;
            INSERT INTO bounded VALUES (3, true, 1, 1, 'NaN', '2026-01-02'), (4, true, 1, 1, 2, '2026-01-02');
            CHECKPOINT;\nDROP SOURCE bounded CASCADE""")
        table = DeltaTable(path)
        equal(pa.table(table.get_add_actions(flatten=True))["max.m"].null_count, 1)
        for row in table.to_pyarrow_table(filters=[("id", "!=", 3)]).to_pylist():
            for column, value in row.items():
                if value is not None:
                    assert row["id"] in table.to_pyarrow_table(filters=[(column, "=", value)])["id"].to_pylist(), column

    @checked
    def iceberg():
        """an Iceberg sink writes each row once, with bounds that readers can prune by, and feeds a dataset"""
        path = f"{FOLDER}/iceberg/ns/t"
        condition = "id >= 0 AND c0 = 'é' AND c2 = true"
        count = round_trip(f"ICEBERG (path = '{path}')",
                           lambda: StaticTable.from_metadata(path).scan(condition).to_arrow())
        reaches_dataset("iceberg", "ns.t", count)

    @checked
    def rivals():
        """two sinks share a table; a full batch, a checkpoint and DROP commit before the interval ends"""
        server.execute("CREATE SOURCE shared (id int)")
        for name in "delta_1", "delta_2", "iceberg_1", "iceberg_2":
            server.execute(f"""CREATE SINK {name} AS SELECT id FROM shared
                INTO {name[:-2]} (path = '{FOLDER}/shared_{name[:-2]}', commit_rows = 2, commit_interval = '1 hour')""")
        for _ in range(5):
            server.execute("INSERT INTO shared VALUES (1), (2)")
        server.expect("SELECT DISTINCT rows FROM leibrix.sinks WHERE reads = 'shared'", [(10,)])
        for count, sql in (22, "CHECKPOINT"), (24, "DROP SOURCE shared CASCADE"):
            server.run(f"INSERT INTO shared VALUES (3);\n{sql}")
            equal(DeltaTable(f"{FOLDER}/shared_delta").to_pyarrow_table().num_rows, count)
        follow("shared", f"ICEBERG (path = '{FOLDER}/shared_iceberg')")
        server.expect("SELECT count(*), sum(id) FROM shared_rows", [(24, 42)])

    @checked
    def upkeep():
        """tables stay small through many commits and kills, and the sink leaves other writers' files alone"""
        iceberg, delta = f"{FOLDER}/kept/ns/i", f"{FOLDER}/kept/d"
        options = "commit_rows = 1" + (", snapshots_max = 5" if COMMITS < 1000 else "")
        columns = "id, ts, id / 2::float8 AS x, 'text ' || id AS s, (id / 4.0)::numeric(9, 2) AS n"
        server.run(f"""CREATE SOURCE many (id int, ts timestamp);
            CREATE SINK i AS SELECT {columns} FROM many INTO ICEBERG (path = '{iceberg}', {options});
            CREATE SINK d AS SELECT {columns}, ts::date AS day FROM many
                INTO DELTA (path = '{delta}', partition_by = 'day', {options})""")
        insert = "INSERT INTO many VALUES ({0}, timestamp '2026-01-01 00:00:00.000001' + {1} * interval '1 day')".format
        for part in range(KILLS + 1):
            numbers = range(part * COMMITS // (KILLS + 1), (part + 1) * COMMITS // (KILLS + 1))
            commit_each("('i', 'd')", [insert(n, 2 * n // COMMITS) for n in numbers])
            server.restart()
        table = StaticTable.from_metadata(iceberg)
        wanted = list(range(COMMITS))
        for rows in table.scan().to_arrow(), DeltaTable(delta).to_pyarrow_table():
            equal(sorted(rows["id"].to_pylist()), wanted)
        for kind, name in ("iceberg", "ns.i"), ("delta", "d"):
            equal([row[0] for row in served(kind, "kept", name, ", time_column = 'ts', granularity = 'day'")], wanted)
        equal(server.rows("SELECT state, error FROM leibrix.sinks WHERE sink IN ('i', 'd')"), [("RUNNING", None)] * 2)
        equal(str(table.spec().fields[0].transform), "day")
        equal(list(table.scan("ts > '2026-01-02T00:00:01'").plan_files()), [])
        found = DeltaTable(delta).to_pyarrow_table(filters=[("x", "=", 1.5), ("s", "=", "text 3")])
        equal(found["id"].to_pylist(), [3])
        assert pa.table(DeltaTable(delta).get_add_actions(flatten=True))["max.ts"].null_count == 0
        limit = 5 if COMMITS < 1000 else 560
        assert len(table.snapshots()) <= limit + 1 and len(list(table.scan().plan_files())) < min(COMMITS / 3, 100)
        for snapshot in table.snapshots()[:6]:
            table.scan(snapshot_id=snapshot.snapshot_id).to_arrow()
        for pattern, more in {"ns/i/data/*": 30, "ns/i/metadata/*": 80, "d/data/*": 55, "d/_delta_log/*": 45}.items():
            assert count_files(f"kept/{pattern}") <= 2 * limit + more, (pattern, count_files(f"kept/{pattern}"))
        for pattern in f"{iceberg}/metadata/*", f"{delta}/_delta_log/*":
            assert sum(map(os.path.getsize, glob.glob(pattern))) < 50e6
        server.execute("DROP SOURCE many CASCADE")

    @checked
    def other_writers():
        """expiry keeps tags and others' files; a commit that is lost, or a catalog's fork, stops the sink"""
        iceberg, delta = f"{FOLDER}/mixed/i", f"{FOLDER}/mixed/d"
        write_deltalake(delta, ids(-1), configuration={"delta.checkpointInterval": "4"})
        options = "commit_rows = 1, compaction = true, snapshots_max = 1"
        server.run(f"""CREATE SOURCE mixed (id int);
            CREATE SINK i FROM mixed INTO ICEBERG (path = '{iceberg}', {options});
            CREATE SINK d FROM mixed INTO DELTA (path = '{delta}', {options})""")
        commit_each("('i', 'd')", ["INSERT INTO mixed VALUES (0)"])
        with open(f"{iceberg}/metadata/v2.metadata.json") as file:
            metadata = json.load(file)
        metadata["refs"]["tagged"] = {"type": "tag", "snapshot-id": metadata["current-snapshot-id"]}
        with open(f"{iceberg}/metadata/v3.metadata.json", "w") as file:
            json.dump(metadata, file)
        commit_each("('i', 'd')", [f"INSERT INTO mixed VALUES ({n})" for n in range(1, 26)])
        table = StaticTable.from_metadata(iceberg)
        equal((len(table.snapshots()), table.scan().use_ref("tagged").to_arrow()), (2, ids(0)))
        equal(DeltaTable(delta, version=0).to_pyarrow_table(), ids(-1))
        equal(DeltaTable(delta).to_pyarrow_table().sort_by("id"), ids(*range(-1, 26)))
        assert count_files("mixed/d/data/*") < 20
        for path in glob.glob(f"{delta}/_delta_log/*checkpoint*"):
            os.remove(path)
        with open(max(glob.glob(f"{delta}/_delta_log/*.json")), "w") as file:
            json.dump({"commitInfo": {"operation": "OPTIMIZE"}}, file)
        shutil.copy(table.metadata_location, f"{iceberg}/metadata/00001-fork.metadata.json")
        server.execute("INSERT INTO mixed VALUES (99)")
        server.reports("sink", "d", "RETRYING", "has lost the sink")
        server.reports("sink", "i", "RETRYING", "belongs to a catalog")
        server.execute("DROP SOURCE mixed CASCADE")

    @checked
    def table_retention():
        """expiry keeps what a table's properties and branches retain; Delta's checkpoints have the stats it asks for"""
        iceberg, delta, held = (f"{FOLDER}/promised/{name}" for name in ("i", "d", "held"))
        every = {"delta.checkpointInterval": "2"}
        write_deltalake(held, ids(-1), configuration=every | {"delta.logRetentionDuration": "interval 30 days"})
        options = "commit_rows = 1, compaction = true, snapshots_max = 1"
        server.run(f"""CREATE SOURCE promised (id int);
            CREATE SINK i FROM promised INTO ICEBERG (path = '{iceberg}', commit_rows = 1);
            CREATE SINK d FROM promised INTO DELTA (path = '{delta}', {options})""")
        commit_each("('i', 'd')", [f"INSERT INTO promised VALUES ({n})" for n in range(3)])
        with open(f"{iceberg}/metadata/v4.metadata.json") as file:
            metadata = json.load(file)
        metadata["properties"]["history.expire.min-snapshots-to-keep"] = "4"
        metadata["refs"]["audit"] = {"type": "branch", "snapshot-id": metadata["current-snapshot-id"],
                                     "min-snapshots-to-keep": 2, "max-snapshot-age-ms": 1}
        with open(f"{iceberg}/metadata/v5.metadata.json", "w") as file:
            json.dump(metadata, file)
        server.execute("ALTER SINK i SET (snapshots_max = 1)")
        # As the sink's own commit, so that the log may be deleted past it.
        with open(f"{delta}/_delta_log/{0:020}.json") as file:
            actions = [json.loads(line) for line in file if "protocol" not in json.loads(line)]
        actions[1]["metaData"]["configuration"] |= every | {"delta.checkpoint.writeStatsAsStruct": "true",
                                                            "delta.checkpoint.writeStatsAsJson": "false"}
        with open(f"{delta}/_delta_log/{4:020}.json", "w") as file:
            file.writelines(json.dumps(action) + "\n" for action in actions)
        for path in delta, held:
            DeltaTable(path).create_checkpoint()
        with open(f"{delta}/_delta_log/{1:020}.crc", "w") as file:
            file.write("{}")
        server.execute(f"CREATE SINK held FROM promised INTO DELTA (path = '{held}', {options})")
        server.restart()
        for first in 3, 8:
            commit_each("('i', 'd', 'held')", [f"INSERT INTO promised VALUES ({n})" for n in range(first, first + 5)])
            server.restart()
        equal(sorted(s.sequence_number for s in StaticTable.from_metadata(iceberg).snapshots()), [2, 3, 10, 11, 12, 13])
        equal(count_files("promised/held/_delta_log/*.checkpoint.parquet"), 6)
        equal(count_files("promised/d/_delta_log/*.crc"), 0)
        adds = pq.read_table(max(glob.glob(f"{delta}/_delta_log/*.checkpoint.parquet")))["add"].drop_null().to_pylist()
        assert not any("stats" in add for add in adds)
        equal(sorted(add["stats_parsed"]["maxValues"]["id"] for add in adds), list(range(len(adds))))
        equal(DeltaTable(delta).to_pyarrow_table().sort_by("id"), ids(*range(13)))
        wider = f"CREATE OR REPLACE SINK d AS SELECT id, 'x' AS tag FROM promised INTO DELTA (path = '{delta}'{{}})"
        server.refuses(wider.format(""), 'no column "tag"')
        server.run(wider.format(", follow_schema = true") + ";\nINSERT INTO promised VALUES (13);\nCHECKPOINT")
        equal(DeltaTable(delta).to_pyarrow_table().sort_by("id")["tag"].to_pylist(), [None] * 13 + ["x"])
        server.execute("DROP SOURCE promised CASCADE")

    @checked
    def upserts():
        """an Iceberg sink with a key follows a table's updates and deletes, through compactions"""
        server.run(f"""CREATE TABLE stock (id int PRIMARY KEY, n int);
            INSERT INTO stock SELECT g, 0 FROM generate_series(1, 500) g;
            CREATE SINK u FROM stock
                INTO ICEBERG (path = '{FOLDER}/keyed/ns/t', key = 'id', commit_rows = 1, snapshots_max = 2)""")
        changes = ["UPDATE stock SET n = {0} WHERE id <= 2", "DELETE FROM stock WHERE id IN (2, 100 + {0})",
                   "INSERT INTO stock VALUES (2, {0}), (1000 + {0}, 0)"]
        for n in range(1, 37):
            server.execute(changes[n % 3].format(n))
        server.expect("SELECT rows FROM leibrix.sinks WHERE sink = 'u'", [(500 + 12 * 8,)])
        equal(served("iceberg", "keyed", "ns.t"), server.rows("SELECT * FROM stock ORDER BY 1"))
        server.reports("sink", "u", "RUNNING")
        follow("upserted", f"ICEBERG (path = '{FOLDER}/keyed/ns/t')")
        server.expect("SELECT * FROM upserted_rows ORDER BY 1", server.rows("SELECT * FROM stock ORDER BY 1"))
        server.execute("DROP SOURCE upserted CASCADE")
        assert count_files("keyed/ns/t/data/*") < 50, count_files("keyed/ns/t/data/*")
        server.execute("DROP TABLE stock CASCADE")

    @checked
    def intervals():
        """a periodic checkpoint does not make a sink commit, and keeps its rows through a kill"""
        path, newest = f"{FOLDER}/rare", "SELECT coalesce(max(epoch), 0) FROM leibrix.checkpoints"
        server.run(f"""CREATE SOURCE rare (id int);
            CREATE SINK r FROM rare INTO DELTA (path = '{path}', commit_interval = '1 hour');
            INSERT INTO rare VALUES (1);\nCHECKPOINT;\nINSERT INTO rare VALUES (2)""")
        before = server.rows(newest)
        eventually(lambda: server.rows(newest) != before)
        server.execute("INSERT INTO rare VALUES (3)")
        equal(DeltaTable(path).to_pyarrow_table(), ids(1))
        server.restart()
        server.run("CHECKPOINT;\nDROP SOURCE rare CASCADE")
        equal(DeltaTable(path).to_pyarrow_table().sort_by("id"), ids(1, 2, 3))

    @checked
    def long_log():
        """a dataset loads a Delta table whose log has no checkpoint"""
        path = f"{FOLDER}/long/t"
        write_deltalake(path, ids(1))
        (add,) = [line for line in open(f"{path}/_delta_log/{0:020}.json") if '"add"' in line]
        name = json.loads(add)["add"]["path"]
        for version in range(1, 3 * COMMITS):
            os.link(f"{path}/{name}", f"{path}/{version}.parquet")
            with open(f"{path}/_delta_log/{version:020}.json", "w") as commit:
                commit.write(add.replace(name, f"{version}.parquet"))
        equal(served("delta", "long", "t"), [(1,)] * 3 * COMMITS)

    @checked
    def imported_files():
        """an Iceberg source follows name mappings, partition values and defaults, and only commits that succeeded"""
        catalog = SqlCatalog("c", uri=f"sqlite:///{FOLDER}/imports.db", warehouse=f"file://{FOLDER}/imports")
        catalog.create_namespace("ns")
        table = catalog.create_table("ns.t", ids(1, a="", region="").schema)
        table.update_spec().add_identity("region").commit()
        pq.write_table(ids(1, a="x", region="eu"), f"{FOLDER}/imported.parquet")
        table.add_files([f"{FOLDER}/imported.parquet"])
        pq.write_table(ids(1, a="x"), f"{FOLDER}/imported.parquet")
        table.update_schema().rename_column("a", "b").add_column("late", table.schema().fields[0].field_type).commit()
        committed = table.metadata_location.removeprefix("file://")
        table.append(ids(666, b="", region=""))
        with catalog.engine.begin() as database:
            database.exec_driver_sql("UPDATE iceberg_tables SET metadata_location = ?", (f"file://{committed}",))
        with open(committed) as file:
            text = file.read().replace('"name":"late",', '"name":"late","initial-default":7,')
        with open(committed, "w") as file:
            file.write(text)
        connector = f"ICEBERG (path = '{table.location()}')"
        follow("imported", connector)
        server.expect("TABLE imported_rows", [(1, "x", "eu", 7)])
        server.execute("DROP SOURCE imported CASCADE")
        os.rename(f"{FOLDER}/imports.db", f"{FOLDER}/imports.moved")
        server.refuses(f"CREATE SOURCE imported FROM {connector}", "belongs to a catalog")
        follow("imported", connector, ", catalog = 'none'")
        server.reports("source", "imported", "IDLE", "may be read")
        server.execute("DROP SOURCE imported CASCADE")

    @checked
    def sources():
        """sources follow other writers' partitions and renamed columns, and stop at a delete or a replaced table"""
        path = f"{FOLDER}/parted"
        write_deltalake(path, ids(1, p="a b/c"), partition_by=["p"])
        DeltaTable(path).create_checkpoint()
        catalog = SqlCatalog("c", uri=f"sqlite:///{FOLDER}/catalog.db", warehouse=f"file://{FOLDER}/managed")
        catalog.create_namespace("ns")
        table = catalog.create_table("ns.t", ids(1, old="").schema)
        table.append(ids(1, old="a b/c"))
        table.update_schema().rename_column("old", "p").commit()
        connectors = {"d": f"DELTA (path = '{path}')", "i": f"ICEBERG (path = '{table.location()}')"}
        for name, connector in connectors.items():
            follow(name, connector)
            follow(f"new_{name}", connector, ", start = 'latest', on_change = 'skip'")
            for source in name, f"new_{name}":
                server.reports("source", source, "IDLE")
        for number in 2, 3:
            write_deltalake(path, ids(number, p="x"), mode="append")
            table.append(ids(number, p="x"))
            DeltaTable(path).delete(f"id = {number}")
            table.delete(f"id = {number}")
        for name, words in ("d", "is partitioned"), ("i", "belongs to a catalog"):
            server.reports("source", name, "FAILED", "deletes or updates rows")
            server.expect(f"SELECT * FROM {name}_rows ORDER BY 1", [(1, "a b/c"), (2, "x")])
            server.expect(f"SELECT id FROM new_{name}_rows ORDER BY 1", [(2,), (3,)])
            server.refuses(f"CREATE SINK s AS SELECT * FROM d INTO {connectors[name]}", words)
        shutil.move(path, f"{path}.old")
        write_deltalake(path, ids(1))
        server.reports("source", "new_d", "FAILED", "replaced")
        server.refuses(f"CREATE SINK s AS SELECT p AS id FROM d INTO {connectors['d']}", 'no column "id" of type')
        server.refuses(f"CREATE SINK s AS SELECT count(*) FROM d EMIT CHANGES INTO {connectors['d']}", "only appends")
        server.execute("DROP SOURCE d, i, new_d, new_i CASCADE")

    @checked
    def delta_features():
        """a source reads column mapping, deletion vectors and version 2 checkpoints; a sink appends after one"""
        write = writers("features")
        numbered = {"delta.columnMapping.id": 9, "delta.columnMapping.physicalName": "c9"}
        nested = {"type": "struct", "fields": [{"name": "x", "type": "long", "nullable": True, "metadata": numbered}]}
        data = pa.table({"c0": [0, 1, 2, 3], "c1": [{"c9": 7}] * 4})
        write["delta_table"]("mapped", [("id", "c0", "long"), ("s", "c1", nested), ("p", "c2", "string")], ["p"], [
            (data, {"c2": "eu"}, {"deletionVector": write["inline_vector"]([0, 2])}), (data[:1], {"c2": ""}, {})])
        write_deltalake(f"{FOLDER}/features/plain", ids(1))
        for name in "mapped", "plain":
            write["checkpoint_version_2"](name)
            follow(name, f"DELTA (path = '{FOLDER}/features/{name}')")
        server.expect("SELECT id, s->>'x', p FROM mapped_rows ORDER BY 1",
                      [(0, "7", None), (1, "7", "eu"), (3, "7", "eu")])
        sink = f"CREATE SINK s AS SELECT id::int AS id FROM more INTO DELTA (path = '{FOLDER}/features/{{}}')".format
        server.run(f"CREATE SOURCE more (id int);\n{sink('plain')};\nINSERT INTO more VALUES (2)")
        server.expect("SELECT * FROM plain_rows ORDER BY 1", [(1,), (2,)])
        equal(served("delta", "features", "plain"), [(1,), (2,)])
        server.execute("DROP SINK s")
        server.refuses(sink("mapped"), "column mapping")
        server.execute("DROP SOURCE mapped, plain, more CASCADE")

    @checked
    def iceberg_features():
        """a source starts from deletes of all kinds, also through a kill, and reads tables of rare writers"""
        write = writers("rare_writers")
        write["table"]("deleted", ids(*range(3000)))
        write["delete_positions"]("deleted", [1, 2999])
        write["delete_equal"]("deleted", ids(5, 6))
        write["load"]("deleted").append(ids(6))
        write["delete_by_vector"]("deleted", [1, 7, 2999])
        parts = [ids(1, n=1), ids(2, n=2)]
        write["early_version_1"]("early", parts)
        write["relative_table"]("relative", parts)
        (rounded := write["table"]("rounded", parts[0])).append(parts[1])
        write["round_snapshot_ids"](rounded)
        connector = f"ICEBERG (path = '{FOLDER}/rare_writers/ns/{{}}')".format
        for name in "early", "relative", "rounded":
            follow(name, connector(name))
            server.expect(f"SELECT * FROM {name}_rows ORDER BY 1", [(1, 1), (2, 2)])
        server.refuses(f"CREATE SINK s FROM early INTO {connector('rounded')}", "real numbers")
        follow("deleted", connector("deleted"), ", batch_rows = 10")
        eventually(lambda: server.rows("SELECT count(*) > 0 FROM deleted_rows"), [(True,)], pause=0.001)
        server.restart()
        server.expect("SELECT * FROM deleted_rows ORDER BY 1", [(n,) for n in range(2999) if n not in (1, 5, 7)])
        server.execute("DROP SOURCE early, relative, rounded, deleted CASCADE")

    @checked
    def object_store():
        """Delta on S3, and Iceberg through a REST catalog"""
        if not os.path.exists(WEED):
            return print("skipped: scripts/setup --tests needs micromamba to install SeaweedFS")
        store = ObjectStore()
        endpoint, uri = f"http://127.0.0.1:{store.port}", f"http://127.0.0.1:{store.catalog_port}"
        session = boto3.Session("test", "testtest", region_name="us-east-1")
        session.client("s3", endpoint_url=endpoint).create_bucket(Bucket="lake")
        session.client("s3tables", endpoint_url=endpoint).create_table_bucket(name="warehouse")
        keys = f"endpoint = '{endpoint}', key = 'test', secret = 'testtest'"
        access = {"endpoint": endpoint, "access_key_id": "test", "secret_access_key": "testtest", "region": "us-east-1"}
        options = {"allow_http": "true", **{f"aws_{name}": value for name, value in access.items()}}
        round_trip(f"DELTA (path = 's3://lake/t', {keys})",
                   lambda: DeltaTable("s3://lake/t", storage_options=options).to_pyarrow_table())
        catalog = RestCatalog("r", uri=uri, **{f"s3.{name.replace('_', '-')}": value for name, value in access.items()})
        catalog.create_namespace("ns")
        count = round_trip(f"ICEBERG (uri = '{uri}', table = 'ns.t', {keys})",
                           lambda: catalog.load_table("ns.t").scan().to_arrow())
        table = catalog.load_table("ns.t")
        table.append(table.scan(limit=1).to_arrow())
        server.run("INSERT INTO fed VALUES (-1);\nCHECKPOINT")
        equal(table.refresh().scan().to_arrow().num_rows, count + 2)
        server.expect("SELECT count(*) FROM back_rows", [(count + 2,)])
        server.run(f"""CREATE SOURCE brief (id int, ts timestamp);
            CREATE SINK i FROM brief
                INTO ICEBERG (uri = '{uri}', table = 'ns.u', {keys}, commit_rows = 1, snapshots_max = 2);
            CREATE SINK d FROM brief INTO DELTA (path = 's3://lake/u', {keys}, commit_rows = 1, snapshots_max = 2)""")
        commit_each("('i', 'd')", [f"INSERT INTO brief VALUES ({n}, '2026-01-01')" for n in range(22)])
        equal(server.rows("SELECT error FROM leibrix.sinks WHERE reads = 'brief'"), [(None,)] * 2)
        table, log = catalog.load_table("ns.u"), DeltaTable("s3://lake/u", storage_options=options)
        equal((len(table.snapshots()), table.scan().to_arrow().num_rows, log.to_pyarrow_table().num_rows), (2, 22, 22))
        server.refuses(f"CREATE SOURCE s FROM DELTA (path = 's3://lake/t', {keys.replace('testtest', 'x')})", "403")

    @checked
    def places():
        """a table's metadata cannot lead a tenant out of its folders"""
        write_deltalake(f"{FOLDER}/own/t", ids(1))
        write_deltalake(f"{FOLDER}/other", ids(2))
        with open(f"{FOLDER}/own/t/_delta_log/{1:020}.json", "w") as commit:
            json.dump({"add": {"path": DeltaTable(f"{FOLDER}/other").file_uris()[0], "dataChange": True}}, commit)
        tenant = server.tenant("narrow", f"folders = ['{FOLDER}/own']")
        server.refuses(f"CREATE SOURCE s FROM DELTA (path = '{FOLDER}/other')", "may not use", tenant)
        tenant.execute(f"CREATE SOURCE s FROM DELTA (path = '{FOLDER}/own/t')")
        eventually(lambda: "may not use" in str(tenant.execute("SELECT error FROM leibrix.sources").fetchall()))

done()
