"""The statements of every_setting.py give PostgreSQL's rows as materialized views and as keyed sinks too.

They are created outside UTC, over tables and over a source that is joined with a dataset. They are compared after
writes that follow a migration, a refresh of the dataset, kill -9 and a clean restart. No row may be dropped.
"""

import contextlib
import json
import os
import time
from collections import Counter

import judges
from check import done, equal
from lakes import psycopg
from layouts import Servers
from own_cluster import failure, one, until
from query_trees import Source
from report_trees import FACT, HEADERS, ZONES, Reports, literal, numbered_rows
from rounds import command_line, run_rounds
from sample_data import FACTS, SampleData
from ways import Way

SCALE, FACT_ROWS, EVENTS_IN_FILE = 0.001, 400, 25
EVENT_COLUMNS = "id int, a int, b int, s text, seen timestamptz"
# An event keeps the partner that it had when it came. So a refresh adds only keys that no earlier event has.
FIRST_KEYS, ADDED_KEYS = 6, 100
LOOKUP_CONDITIONS = ["d.id = f.a", "d.code::int = f.a", "d.id = f.b AND d.a > 1"]
MIGRATION = [
    "ALTER TYPE stage ADD VALUE 'held' BEFORE 'done'",
    f"UPDATE {HEADERS} SET stage = 'held' WHERE id % 5 = 0",
    f"ALTER TABLE {FACT} ADD COLUMN note text DEFAULT 'none'",
    "CREATE INDEX ON t3 (a)",
]
SINK_WAIT_SECONDS = 60


class Round(contextlib.ExitStack):
    def __init__(self, zone, draw, folder):
        super().__init__()
        self.way, self.draw, self.folder, self.reports = Way(zone=zone), draw, folder, Reports(draw)
        # The query of each view and sink's table, by its name.
        self.queries, self.counts, self.events, self.key_offsets = {}, Counter(), 0, [0]

    def start(self, workload, postgres):
        self.data = data = SampleData(self.draw, self.folder, workload, SCALE, "public", FACT_ROWS)
        tables = list(data.relations.values())
        data.keys["kinds"] = "id"
        data.add("public", "kinds", self.kinds(1))
        self.dataset = data.relations["public", "kinds"]
        self.judge = judges.Postgres(postgres, data, has_invoker_views=False)
        self.callback(self.judge.close)
        self.servers = servers = self.enter_context(Servers(options.program, self.folder, "server"))
        servers.start()
        servers.load_datasets(data, [self.dataset], "postgres")
        for table in tables:
            data.copy_to(servers.admin, table)
        for statement in f"SET TimeZone = '{self.way.zone}'", *data.workload.views:
            servers.execute(statement)
        self.both("CREATE TYPE stage AS ENUM ('new', 'done')")
        self.both(f"ALTER TABLE {HEADERS} ADD COLUMN stage stage DEFAULT 'new'")
        os.makedirs(path := f"{self.folder}/events")
        self.judge.execute(f"CREATE TABLE events ({EVENT_COLUMNS})")
        servers.execute(f"CREATE SOURCE events ({EVENT_COLUMNS}) FROM FILES (path = '{path}') FORMAT JSON")
        servers.execute("CREATE MATERIALIZED VIEW arrived AS SELECT count(*) AS n FROM events")

    def kinds(self, first):
        return f"SELECT *, '0' || id AS code FROM ({numbered_rows(self.draw, first, FIRST_KEYS)})"

    def both(self, sql):
        self.judge.execute(sql)
        self.servers.execute(sql)

    def fail(self, name, sql, text):
        self.counts["wrong"] += 1
        print(f"WRONG {name} {text:.700}\n  {' '.join(sql.split()):.3000}", flush=True)

    def lookup_tile(self, condition):
        events, kinds = self.reports.aliased("events", "f"), self.reports.aliased("kinds", "d")
        joined = f"{events.sql} {self.draw.choice(['JOIN', 'LEFT JOIN'])} {kinds.sql} ON {condition}"
        source = Source(joined, kinds.columns, 0)
        return self.reports.totals(source, []) + self.draw.choice(["", " HAVING count(*) % 3 > 0"])

    def add_view(self, sql):
        wanted, name = self.judge.answer(sql, self.way), f"view_{len(self.queries)}"
        if wanted is None or len(set(wanted[0])) < len(wanted[0]):
            return
        if error := failure(self.servers.execute, f"CREATE MATERIALIZED VIEW {name} AS {sql}"):
            # As for its SELECT, which every_setting.py counts.
            if not isinstance(failure(self.servers.execute, sql), psycopg.NotSupportedError) or "events" in sql:
                self.fail(name, sql, str(error))
            return
        self.queries[name] = sql

    def add_sink(self, sql):
        name = f"sink_{len(self.queries)}"
        self.judge.enter(self.way)
        described = self.judge.connection.execute(sql).description
        columns = ", ".join(f"{column.name} {column.type_display}" for column in described)
        self.servers.execute(f"CREATE TABLE {name} ({columns}, PRIMARY KEY (c0))")
        self.servers.execute(f"CREATE SINK to_{name} AS {sql} INTO TABLE {name}")
        self.queries[name] = sql

    def add_events(self):
        shifted = f"a + {self.key_offsets}[1 + id % {len(self.key_offsets)}]"
        select = numbered_rows(self.draw, self.events, EVENTS_IN_FILE)
        rows = self.data.duckdb.execute(f"SELECT id, {shifted}, b, s, seen::text FROM ({select})").fetchall()
        self.insert_at_judge("events", rows)
        with open(f"{self.folder}/new", "w") as file:
            file.writelines(json.dumps(dict(zip(("id", "a", "b", "s", "seen"), row))) + "\n" for row in rows)
        os.rename(f"{self.folder}/new", f"{self.folder}/events/{self.events:06}.json")
        self.events += len(rows)

    def insert_at_judge(self, table, rows):
        self.judge.execute(f"INSERT INTO {table} VALUES " + ", ".join(f"({', '.join(map(literal, r))})" for r in rows))

    def write(self):
        for _, sql in self.data.write():
            self.both(sql)
        self.add_events()

    def migration(self):
        for sql in MIGRATION:
            self.both(sql)

    def refresh(self):
        added = self.kinds(ADDED_KEYS)
        self.data.duckdb.execute(f"INSERT INTO stored.{self.dataset} {added}")
        self.insert_at_judge("kinds", self.data.duckdb.execute(f"SELECT COLUMNS(*)::text FROM ({added})").fetchall())
        self.data.write_files(self.dataset)
        self.add_events()
        self.servers.execute("REFRESH DATASET kinds")
        self.key_offsets.append(ADDED_KEYS)

    def restart(self, is_killed=False):
        """Rows are on their way when it stops, and others wait for it when it starts."""
        self.write()
        self.servers.restart(is_killed, meanwhile=self.add_events)
        self.servers.execute(f"SET TimeZone = '{self.way.zone}'")

    def kill(self):
        self.restart(is_killed=True)

    def difference(self, name, sql, wanted):
        try:
            rows = self.servers.execute(f"SELECT * FROM {name}").fetchall()
        except psycopg.Error as error:
            return f"{error.sqlstate} {error}"
        return judges.difference(self.judge, sql, self.way, rows, wanted)

    def compare(self, moment):
        until(lambda: (one(self.servers.admin, "SELECT n FROM arrived") or 0) >= self.events)
        deadline = time.monotonic() + SINK_WAIT_SECONDS
        for name, sql in list(self.queries.items()):
            wanted = self.judge.answer(sql, self.way)
            # A view over tables is current at every snapshot.
            may_lag = name.startswith("sink") or "events f" in sql
            while (found := self.difference(name, sql, wanted)) and may_lag and time.monotonic() < deadline:
                time.sleep(0.5)
            self.counts.update({"compared": 1, "with rows": bool(wanted[1])})
            if found:
                self.fail(name, self.queries.pop(name), f"{moment}: {found}")

    def run(self):
        own = self.reports
        keyed = [own.keyed_tile() for _ in range(6)] + [self.lookup_tile(on) for on in LOOKUP_CONDITIONS]
        others = [form() for form in [own.tile, own.key_join] * 3 + [own.tree] * 15]
        for sql in keyed + others + [sql for _, sql in self.data.benchmark_statements(4, "postgres")]:
            self.add_view(sql)
        for sql in keyed:
            self.add_sink(sql)
        self.add_events()
        self.compare("at first")
        for event in self.draw.sample([self.migration, self.refresh, self.kill, self.restart], 4):
            event()
            self.write()
            self.compare(f"after the {event.__name__}")

    def verify(self):
        counts, run = self.counts, self.servers.execute
        counts.update(kind for (kind,) in run("SELECT maintenance FROM leibrix.materialized_views"))
        assert not counts["wrong"], f"{counts['wrong']} views and sinks are wrong"
        for kind in "stream", "sink":
            troubled = "dropped_rows > 0 OR state IN ('STOPPED', 'FAILED')"
            equal(run(f"SELECT {kind}, dropped_rows, error FROM leibrix.{kind}s WHERE {troubled}").fetchall(), [])
        assert counts["incremental"] > counts["computed"] / 2, counts


def choose_setting(decks):
    return decks.next("zone", ZONES[1:]), decks.next("workload", list(FACTS))


def run_round(setting, draw, folder, postgres, counts):
    zone, workload = setting
    with Round(zone, draw, folder) as this:
        this.callback(counts.update, this.counts)
        this.start(workload, postgres)
        this.run()
        this.verify()


options = command_line(__doc__).parse_args()
run_rounds(options, choose_setting, run_round)
done()
