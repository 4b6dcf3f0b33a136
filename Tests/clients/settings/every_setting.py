"""The same statements give the same rows in every setting.

For each round the seed picks a layout, a storage, a schema and a workload of the benchmarks. For each statement it
picks a protocol, an administrator or a user under policies, and literals or parameters. The same texts are sent again
after a write, a REVOKE, a later clock and a restart. PostgreSQL judges, or plain DuckDB for its dialect.
The servers also compare each answer of a kept plan with that of a fresh one.
With LBX_UNGUARDED_RULES=RULE and many --trees, this finds the faults of that rule of DuckDB's optimizer.
"""

import contextlib
import datetime
import json
import re
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace

import judges
import query_trees
import sample_data
from check import done, equal
from lakes import psycopg
from layouts import LAYOUTS, Servers, connect
from own_cluster import failure, until
from report_trees import FACT, ZONES, Reports
from rounds import Decks, command_line, run_rounds
from sample_data import FACTS, FUNCTION, SampleData
from source_servers import LOCALES
from ways import PROTOCOLS, Refusal, Sessions, Way, with_parameters

# `duckdb` stands for datasets of that dialect.
STORAGES = ["datasets", "tables", "mirrors", "duckdb"]
# A dataset needs 50,000 rows to be accelerated, and a table 200,000, which only the generator's narrow one gets.
DATASET_SCALE, DATASET_ROWS, TABLE_SCALE, TABLE_ROWS = 0.028, 60_000, 0.003, 205_000
BENCHMARK_STATEMENTS = 5
# Bytes, glibc and ICU each order them differently.
COLLATED_TEXTS = ["", "x-9", "Y", "é10", "x a text that is too long to be inlined"]
COLLATED_POLICY = "s >= 'x' OR a = 1"
COLLATIONS = {"glibc": "en_US.utf8", "icu": "en-x-icu"}


@dataclass(frozen=True)
class Setting:
    layout: str
    storage: str
    schema: str
    workload: str


@dataclass(frozen=True)
class Statement:
    name: str
    sql: str
    way: Way


def choose_setting(decks):
    layout = decks.next("layout", options.layout)
    storages = options.storage
    if options.collation:
        storages = [storage for storage in storages if storage in ("datasets", "mirrors")]
    if layout in ("spread", "shards"):
        storages = [storage for storage in storages if storage in ("datasets", "duckdb")] or ["datasets"]
    storage, schema = decks.next(f"storage {layout}", storages), decks.next(f"schema {layout}", options.schema)
    return Setting(layout, storage, schema, decks.next("workload", options.workload))


class Round(contextlib.ExitStack):
    def __init__(self, setting, draw):
        super().__init__()
        self.setting, self.draw, self.decks = setting, draw, Decks(draw.random())
        self.has_datasets = setting.storage in ("datasets", "duckdb")
        self.dialect = "duckdb" if setting.storage == "duckdb" else "postgres"
        self.counts, self.moment, self.routes, self.reported = Counter(), "at first", {}, set()

    def start(self, folder, postgres):
        scale, rows = (DATASET_SCALE, DATASET_ROWS) if self.has_datasets else (TABLE_SCALE, TABLE_ROWS)
        self.data = data = SampleData(self.draw, folder, self.setting.workload, scale, self.setting.schema, rows)
        self.reports = Reports(self.draw, data.schemas)
        # A function gives the tenant a home in a cluster, and then no statement is routed by its datasets.
        has_function = self.setting.layout == "server" or self.draw.random() < 0.5
        data.choose_policies(has_function)
        is_duckdb = self.dialect == "duckdb"
        locale = LOCALES.get(options.collation, "")
        for relation in data.relations.values() if locale and self.setting.layout in ("spread", "shards") else ():
            relation.collation = COLLATIONS[options.collation] if relation.key or relation.name == "t3" else None
        self.judge = judges.DuckDB(data) if is_duckdb else judges.Postgres(postgres, data, self.has_datasets, locale)
        self.callback(self.judge.close)
        servers = Servers(options.program, folder, self.setting.layout, ["LBX_CHECK_KEPT_PLANS=1"])
        self.servers = self.enter_context(servers)
        servers.start()
        servers.execute("CREATE ROLE auditors")
        servers.execute(f"CREATE USER viewer PASSWORD 'p' {self.draw.choice(['', 'TRUSTED_SQL'])}")
        servers.execute("GRANT auditors TO viewer")
        if data.schema != "public":
            servers.execute(f"CREATE SCHEMA {data.schema}")
        if has_function:
            servers.execute(FUNCTION)
        if self.has_datasets and locale:
            servers.load_collated_datasets(data, self.judge)
        elif self.has_datasets:
            servers.load_datasets(data, data.relations.values(), self.dialect)
        elif self.setting.storage == "mirrors":
            servers.load_mirrors(data, self.judge, "WITH (keep_collations = true)" if locale else "")
        else:
            servers.load_tables(data)
        for schema, view in data.views(self.dialect):
            servers.execute(f"SET search_path = {schema}; {view}; RESET search_path")
        for statement in judges.access_statements(data, "DATASET" if self.has_datasets else "TABLE"):
            servers.execute(statement)
        self.connect()

    def connect(self):
        self.sessions = self.enter_context(Sessions(self.servers.ports))
        until(lambda: not failure(self.sessions.session, Way(user="viewer")))

    def way(self):
        ways = [(p, user, has) for p in PROTOCOLS for user in ("admin", "viewer") for has in (False, True)]
        return Way(*self.decks.next("way", ways), self.data.schema, self.draw.choice(ZONES), self.draw.randrange(3))

    def fail(self, statement, text):
        self.counts["wrong"] += 1
        if statement.sql in self.reported:
            return
        self.reported.add(statement.sql)
        print(f"WRONG {statement.name} {self.moment}: {text:.700}\n  {statement.way}")
        print(f"  {' '.join(statement.sql.split()):.3000}", flush=True)

    def ask(self, statement):
        if statement.way.has_parameters:
            sql, values = with_parameters(statement.sql)
            if values and self.judge.accepts(sql):
                self.counts["with parameters"] += 1
                return self.sessions.rows(statement.way, sql, values)
        return self.sessions.rows(statement.way, statement.sql)

    def compare(self, statement, times=1):
        wanted = self.judge.answer(statement.sql, statement.way)
        if wanted is None:
            self.counts["not judged"] += 1
            return
        for _ in range(times):
            try:
                found = judges.difference(self.judge, statement.sql, statement.way, self.ask(statement), wanted)
            except Refusal as refusal:
                if refusal.sqlstate == "0A000" and statement.name == "tree":
                    self.counts["not supported"] += 1
                    return
                found = str(refusal)
            self.counts.update({"compared": 1, "with rows": bool(wanted[1])})
            if found:
                return self.fail(statement, found)

    def compare_change(self):
        """An UPDATE or DELETE, which is then undone."""
        (sql, table), way = self.reports.change(self.draw.choice([1, 2])), Way(schema=self.data.schema)

        def outcome(connection):
            try:
                with connection.transaction(force_rollback=True):
                    return connection.execute(sql).rowcount, Counter(connection.execute(f"TABLE {table}"))
            except psycopg.Error as error:
                return str(error.sqlstate)

        self.judge.enter(way)
        wanted, found = outcome(self.judge.connection), outcome(self.sessions.session(way))
        kind = "not judged" if isinstance(wanted, str) else "not supported" if found == "0A000" else "compared"
        self.counts[kind] += 1
        if kind == "compared" and found != wanted:
            self.fail(Statement("change", sql, way), f"{found}, not {wanted}")

    def generated(self, form):
        """Most statements without rows are passed over, since they show little."""
        way = self.way()
        while True:
            sql = form()
            wanted = self.judge.answer(sql, way)
            if wanted and (wanted[1] or self.draw.random() < 0.2):
                return Statement(form.__name__, sql, way)

    def write(self):
        changes = self.data.write()
        for _, sql in changes:
            if self.dialect == "postgres":
                self.judge.execute(sql)
            if self.setting.storage == "tables":
                self.servers.execute(sql)
        if self.setting.storage == "mirrors":
            self.servers.await_mirrors(self.judge)
        for relation in {str(relation): relation for relation, _ in changes if self.has_datasets}.values():
            self.data.write_files(relation)
            self.servers.execute(f"REFRESH DATASET {relation.dataset}")

    def revoke(self):
        self.judge.revoke_role()
        self.servers.execute("REVOKE auditors FROM viewer")
        self.servers.await_everywhere("NOT pg_has_role('viewer', 'auditors', 'member')")

    def later_clock(self):
        self.judge.clock += datetime.timedelta(days=self.draw.choice([1, 2]))
        self.servers.set_clock(self.judge.clock)

    def restart(self):
        self.note_routes()
        self.sessions.close()
        self.servers.restart(is_killed=self.draw.random() < 0.5)
        self.connect()

    def compare_beside_reloads(self, statements):
        """Holders join their own replicas, which are replaced one after the other."""
        self.moment = "beside reloads"
        dimensions = [own for own in self.data.relations.values() if not own.key and own.name != "t3"]
        chosen = self.draw.sample(dimensions, 4)

        def reload():
            with connect(self.servers.ports["pg"]) as session:
                for relation in chosen:
                    session.execute(f"REFRESH DATASET {relation} FULL")

        with ThreadPoolExecutor(1) as pool:
            reloads = pool.submit(reload)
            for statement in statements:
                self.compare(statement)
            reloads.result()

    def revoke_select(self, statements):
        self.moment, fact = "after REVOKE SELECT", f"{self.data.schema}.{FACT}"
        self.servers.execute(f"REVOKE SELECT ON {fact} FROM viewer")
        if self.has_datasets:
            # A worker that only holds some of its shards does not know it by name.
            may_read = f"has_table_privilege('viewer', to_regclass('{fact}')::oid, 'SELECT')"
            self.servers.await_everywhere(f"{may_read} IS NOT TRUE")
        for statement in statements:
            if statement.way.user == "viewer" and re.search(rf" {FACT}\b", statement.sql):
                try:
                    self.fail(statement, f"{len(self.ask(statement))} rows, not 42501")
                except Refusal as refusal:
                    if refusal.sqlstate != "42501":
                        self.fail(statement, str(refusal))

    def note_routes(self):
        table = "cluster_queries" if self.servers.cluster else "queries"
        sql = f"SELECT started_at, route, fast_paths FROM leibrix.{table} WHERE state = 'finished'"
        self.routes |= {started: rest for started, *rest in self.servers.execute(sql)}

    def run(self):
        own = self.reports
        forms = [own.tile, own.keyed_tile, own.clock_tile, own.volatile_clock_tile]
        forms += [own.key_join, own.key_join, own.tree]
        generated = [self.generated(form) for form in forms * 2]
        benchmarks = self.data.benchmark_statements(BENCHMARK_STATEMENTS, self.dialect)
        statements = generated + [Statement(name, sql, self.way()) for name, sql in benchmarks]
        for statement in statements:
            self.compare(statement, times=2)
        for event in self.draw.sample([self.write, self.revoke, self.later_clock, self.restart], 4):
            event()
            self.moment = f"after the {event.__name__.replace('_', ' ')}"
            for statement in statements:
                self.compare(statement)
            # What was kept for a text must not serve another user, zone or schema.
            for statement in self.draw.sample(statements, 4):
                schema = self.draw.choice(self.data.schemas) if statement in generated else self.data.schema
                self.compare(replace(statement, way=replace(self.way(), schema=schema)))
        if self.setting.layout in ("spread", "shards"):
            self.compare_beside_reloads(statements)
        self.note_routes()
        for number in range(options.trees):
            tree = self.generated(own.tree)
            self.compare(replace(tree, way=replace(tree.way, reference_mode="off" if number % 6 else "on")))
            if self.setting.storage == "tables" and number % 2:
                self.compare_change()
        self.revoke_select(generated)

    def verify(self):
        counts = self.counts
        counts.update(f"route {route}" for route, _ in self.routes.values() if route)
        counts["accelerated"] = sum("per-epoch aggregate" in (paths or "") for _, paths in self.routes.values())
        assert not counts["wrong"], f"{counts['wrong']} of {counts['compared']} answers are wrong"
        equal(self.servers.mismatches(), [])
        checks = [json.loads(line) for line in self.servers.logged("plan.checked")]
        counts.update(f"checked {check['kept']}" for check in checks if check["verdict"] != "open")
        assert counts["checked plan"], "no kept plan was compared with a fresh one"
        # Over shards only the holders have generic plans, which cluster/holder_parts.py tests.
        assert counts["checked template"] or counts["checked generic"] or self.setting.layout == "shards", counts
        assert counts["accelerated"], "nothing was accelerated"
        assert counts["route stages"] or self.setting.layout not in ("spread", "shards"), "nothing ran at the holders"
        assert counts["not judged"] + counts["not supported"] < counts["compared"] / 8, counts


def run_round(setting, draw, folder, postgres, counts):
    with Round(setting, draw) as this:
        this.callback(counts.update, this.counts)
        this.start(folder, postgres)
        this.run()
        this.verify()


parser = command_line(__doc__)
for flag, choices in {"layout": LAYOUTS, "storage": STORAGES, "schema": ["public", "shop"], "workload": FACTS}.items():
    parser.add_argument(f"--{flag}", nargs="+", choices=list(choices), default=list(choices), help="pick among these")
parser.add_argument("--trees", type=int, default=60, help="generated statements of a round that are sent only once")
parser.add_argument("--collation", choices=LOCALES, help="datasets and mirrors have that of the judge")
options = parser.parse_args()
if options.collation:
    query_trees.TEXTS[:] = COLLATED_TEXTS
    sample_data.POLICIES[0] = COLLATED_POLICY
run_rounds(options, choose_setting, run_round)
done()
