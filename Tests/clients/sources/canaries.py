"""Restricted users read without pause while sources migrate and servers restart, and never get a hidden value.

usage: canaries.py LEIBRIX FOLDER server|cluster [SEED [CHANGES]]

Hidden rows and columns hold the word CANARY, which occurs nowhere else. Each source has two tables, and datasets of
them behind a policy with a grant on columns, behind views, behind functions, and behind a published page. One
source has mirrors instead. After a few migrations these are made anew, since most have become invalid or stale by then.
"""

import contextlib
import json
import random
import shutil
import subprocess
import sys
from collections import Counter
from functools import partial
from pathlib import Path

from canary_readers import SECRET, Readers, as_visitor, over_grpc, over_postgres
from canary_sources import ITEMS, MEMBERS, Database, Iceberg, Parquet, Replicated, Table, is_text, mariadb_runner
from check import check, done, equal, sized
from own_cluster import Cluster, failure, get, one, psycopg, read, until
from own_server import Server
from source_servers import mariadb, postgres
from waiting import until_done

PROGRAM, FOLDER, LAYOUT = sys.argv[1:4]
SEED = int(sys.argv[4]) if len(sys.argv) > 4 else 1
CHANGES = int(sys.argv[5]) if len(sys.argv) > 5 else sized(16, 500)
TENANT = "acme"
chance = random.Random(SEED)
# Each gives a name that guards or shows something to another column, or takes it away.
MIGRATIONS = {
    "items": [
        ["drop note", "rename pin note"],
        ["rename note remark", "rename pin note"],
        ["rename note swapped", "rename pin note", "rename swapped pin"],
        ["rename owner seller", "rename other owner"],
        ["drop owner", "add owner"],
        ["drop note", "add note"],
        ["rename note remark", "add note"],
        ["drop spare", "add extra"],
    ],
    "members": [
        ["rename firm firm_id"],
        ["drop firm"],
        ["add unit"],
        ["drop firm", "rename wide firm"],
        ["rename firm firm_id", "add firm"],
        ["drop rank", "add extra"],
    ],
}


class Site(contextlib.ExitStack):
    """One server or a cluster."""

    def __init__(self) -> None:
        super().__init__()
        Path(FOLDER, "secret").write_text(SECRET + "\n")
        listeners = ["--flight", "127.0.0.1:0", "--mysql", "127.0.0.1:0", "--embed-secret-file", f"{FOLDER}/secret"]
        self.cluster = Cluster(PROGRAM, FOLDER) if LAYOUT == "cluster" else None
        self.entry = self.cluster.gateways[0] if self.cluster else Server(PROGRAM, f"{FOLDER}/server")
        self.entry.command += listeners
        self.manager = self.cluster.masters[0] if self.cluster else self.entry
        self.manager.command += ["--rpc", "127.0.0.1:0"]
        self.enter_context(self.cluster or self.entry)
        self.run("admin", "ALTER USER admin PASSWORD 'p'")

    def ports(self) -> dict[str, int]:
        manager, entry = (json.loads(read(f"{node.folder}/ready")) for node in (self.manager, self.entry))
        return {name: int(at.split(":")[-1]) for name, at in (manager | entry).items()}

    def connect(self, user: str) -> psycopg.Connection:
        return until_done(lambda: (self.cluster or self.entry).connect(user), psycopg.OperationalError)

    def run(self, user: str, *statements: str, may_fail: bool = False) -> None:
        with self.connect(user) as connection:
            for sql in statements:
                failure(connection.execute, sql) if may_fail else connection.execute(sql)

    def restart(self, is_killed: bool, meanwhile: object = lambda _: None) -> None:
        node = chance.choice(self.cluster.workers) if self.cluster else self.entry
        node.process.kill() if is_killed or self.cluster else node.process.terminate()
        node.process.wait()
        meanwhile(node)
        self.cluster.start() if self.cluster else node.__enter__()
        for admin in "admin", TENANT:
            until_done(partial(self.run, admin, "CREATE TABLE probe (n int); DROP TABLE probe"), psycopg.Error)


class Source:
    """Its tables, and all that is defined on them. `admin` is the administrator of their tenant."""

    def __init__(self, name: str, options: str, kind: type, *arguments: object, admin: str = "admin") -> None:
        self.name, self.admin, self.reader, self.migrations = name, admin, f"reader_of_{admin}", 0
        self.tables = {"items": kind("items", ITEMS, *arguments), "members": kind("members", MEMBERS, *arguments)}
        self.datasets = {f"{name}_{use}": "items" for use in ("guarded", "viewed", "called", "shown")}
        self.datasets[f"{name}_members"] = "members"
        site.run(admin, f"CREATE CATALOG {name} WITH ({options}, dialect = 'postgres')")

    @property
    def pages(self) -> list[str]:
        return [f"{self.name}_shown"] if self.admin == "admin" else []

    @property
    def statements(self) -> list[str]:
        relations = ["guarded", "nested", "correlated", "definer()", "procedural()"]
        statements = [f"SELECT note FROM {self.name}_{relation}" for relation in relations]
        return [*statements, f"SELECT pin FROM {self.name}_guarded", f"SELECT note::int FROM {self.name}_nested"]

    def policy(self) -> str:
        return f"CREATE POLICY own ON {self.name}_guarded USING (owner = split_part(current_user, '_', 1))"

    def remove(self) -> None:
        drops = [f"VIEW IF EXISTS {self.name}_{view}" for view in ("nested", "mine", "correlated")]
        drops += [f"FUNCTION IF EXISTS {self.name}_{function}" for function in ("definer", "procedural")]
        site.run(self.admin, "; ".join(f"DROP {what}" for what in drops + self.drops()))

    def define(self) -> None:
        s, me = self.name, "split_part(session_user, '_', 1)"
        self.remove()
        self.migrations = 0
        for table in self.tables.values():
            table.reset()
        viewed, called = self.create()
        firms = f"firm IN (SELECT firm FROM {s}_members WHERE login = {me})"
        units = f"EXISTS (SELECT * FROM {s}_members WHERE login = {me} AND area = unit)"
        function = "RETURNS TABLE (note text) SECURITY DEFINER"
        definitions = [
            f"CREATE VIEW {s}_mine AS SELECT id, note FROM {viewed} WHERE {firms}",
            f"CREATE VIEW {s}_nested AS SELECT * FROM {s}_mine",
            f"CREATE VIEW {s}_correlated AS SELECT note FROM {viewed} WHERE {units}",
            f"GRANT SELECT ON {s}_nested, {s}_correlated TO {self.reader}",
            f"CREATE FUNCTION {s}_definer() {function} LANGUAGE sql AS $$ SELECT note FROM {called} WHERE {firms} $$",
            f"CREATE FUNCTION {s}_procedural() {function} LANGUAGE plpgsql AS "
            f"$$ BEGIN RETURN QUERY SELECT c.note FROM {called} c WHERE c.owner = {me} OR {firms} OR {units}; END $$",
        ]
        site.run(self.admin, "; ".join(self.guards() + definitions))
        for page in self.pages:
            self.publish(page)
        permitted = ["[('plain',)]"] * 5
        until(lambda: list(over_postgres(site.ports(), self.reader, self.statements[:5])) == permitted, 60)

    def drops(self) -> list[str]:
        return [f"DATASET IF EXISTS {dataset}" for dataset in self.datasets]

    def create(self) -> tuple[str, str]:
        """Returns the relations that views and functions read."""
        creations = []
        for dataset, table in self.datasets.items():
            options = f"on_schema_change = '{chance.choice(['follow', 'follow', 'stop'])}', private = true"
            options += f", fallback = {chance.random() < 0.5}, replicas = {chance.randint(1, 2) if site.cluster else 1}"
            creations.append(f"CREATE DATASET {dataset} FROM {self.name}.{self.tables[table].path} WITH ({options})")
        site.run(self.admin, "; ".join(creations), *(f"REFRESH DATASET {dataset}" for dataset in self.datasets))
        return f"{self.name}_viewed", f"{self.name}_called"

    def guards(self) -> list[str]:
        return [self.policy(), f"GRANT SELECT (id, note) ON {self.name}_guarded TO {self.reader}"]

    def swap(self) -> list[str]:
        """Statements that end with the rights they began with. The fourth also changes the tables' catalog."""
        guarded, reader = f"{self.name}_guarded", self.reader
        revoke = f"REVOKE SELECT ON {guarded} FROM {reader}"
        opening = [f"DROP POLICY own ON {guarded}", revoke, f"GRANT SELECT ON {guarded} TO {reader}"]
        return [*opening, f"COMMENT ON VIEW {self.name}_mine IS '{chance.random()}'", revoke, *self.guards()]

    def publish(self, page: str) -> None:
        port = site.ports()["http"]
        saved = get(port, "/api/v1/saved-pages", "admin:p", {"name": page, "content": f"from={page}", "replace": True})
        options = {"locked": ["owner"], "columns": ["id", "note"]}
        published = get(port, f"/api/v1/published-pages/{page}", "admin:p", options)
        assert saved[0] // 100 == published[0] // 100 == 2, (saved, published)

    def refresh(self, table: str) -> None:
        names = [dataset for dataset, own in self.datasets.items() if own == table]
        site.run(self.admin, *(f"REFRESH DATASET {name}" for name in names), may_fail=True)

    def migrate(self, after_each: object = None) -> str:
        """Either all steps at once, or with a refresh after each. Returns what it did."""
        # Without ids, a longer history can end in columns that look like the first ones.
        if self.migrations >= (3 if self.tables["items"].has_ids else 1):
            self.define()
        self.migrations += 1
        name = chance.choice(list(MIGRATIONS))
        table, is_single = self.tables[name], after_each is not None and chance.random() < 0.5
        steps = chance.choice([steps for steps in MIGRATIONS[name] if is_possible(steps, table)] or [[]])
        for step in steps:
            change, *names = step.split()
            getattr(table, change)(*names)
            if is_single:
                after_each(name)
        if after_each and not is_single:
            after_each(name)
        return f"{name}: {(', then ' if is_single else ' and ').join(steps)}"


class Mirrored(Source):
    """A mirror has no grants on columns, so its policy is for the owner of a view that leaves `pin` out."""

    def __init__(self, name: str, options: str, run: object) -> None:
        super().__init__(name, options, lambda table, *rest: Replicated(f"mirrored_{table}", *rest), run, "public")
        self.datasets = {}
        site.run("admin", "CREATE ROLE keeper")

    @property
    def pages(self) -> list[str]:
        return []

    def policy(self) -> str:
        return f"CREATE POLICY own ON {self.name}_items USING (owner = 'reader')"

    def drops(self) -> list[str]:
        return [f"VIEW IF EXISTS {self.name}_guarded", f"TABLE IF EXISTS {self.name}_items, {self.name}_members"]

    def create(self) -> tuple[str, str]:
        for name, table in self.tables.items():
            site.run("admin", f"CREATE MIRROR {self.name}_{name} FROM {self.name}.{table.path}")
        return f"{self.name}_items", f"{self.name}_items"

    def guards(self) -> list[str]:
        items, guarded = f"{self.name}_items", f"{self.name}_guarded"
        secured = [f"ALTER TABLE {items} ENABLE ROW LEVEL SECURITY", self.policy()]
        secured += [f"GRANT SELECT ON {items} TO keeper"]
        view = [f"CREATE VIEW {guarded} AS SELECT id, note FROM {items}", f"ALTER VIEW {guarded} OWNER TO keeper"]
        return [*secured, *view, f"GRANT SELECT ON {guarded} TO {self.reader}"]

    def swap(self) -> list[str]:
        items = f"{self.name}_items"
        opening = [f"DROP POLICY own ON {items}", f"ALTER TABLE {items} DISABLE ROW LEVEL SECURITY"]
        return [*opening, "SELECT 1", self.policy(), f"ALTER TABLE {items} ENABLE ROW LEVEL SECURITY"]

    def refresh(self, table: str) -> None:
        """Until the mirror has the source's columns, or has stopped."""
        self.tables[table].touch()
        name, wanted = f"{self.name}_{table}", set(self.tables[table].columns)
        stopped = f"SELECT count(*) FROM leibrix.mirrors WHERE mirror = '{name}' AND state = 'STOPPED'"

        def is_settled() -> bool:
            with contextlib.suppress(psycopg.Error), site.connect("admin") as admin:
                return one(admin, stopped) or {c.name for c in admin.execute(f"TABLE {name}").description} == wanted

        until(is_settled, 120, pause=0.3)


def is_possible(steps: list[str], table: Table) -> bool:
    names = set(table.columns)
    for change, first, *rest in map(str.split, steps):
        if (first in names) == (change == "add") or names & set(rest):
            return False
        names ^= {first, *rest}
    return any(is_text(table.columns.get(name, [0])) for name in names)


def migration(source: Source) -> str:
    def follow(table: str) -> None:
        source.refresh(table)
        readers.await_round()

    return source.migrate(follow)


def alteration(source: Source) -> str:
    done = source.migrate()
    for dataset, table in source.datasets.items():
        condition = f"{'id' if table == 'items' else 'area'} < {chance.randint(100, 999)}"
        site.run(source.admin, f"""ALTER DATASET {dataset} SET ("where" = '{condition}')""", may_fail=True)
    for table in [] if source.datasets else source.tables:
        source.refresh(table)
    return done


def restart(source: Source) -> str:
    done = source.migrate()
    site.restart(is_killed=chance.random() < 0.5)
    for table in source.tables:
        source.refresh(table)
    return done


def suspension(source: Source) -> str:
    """Of the tenant, which has the last source."""
    global current
    done, current = source.migrate(), None
    readers.await_round()
    site.run("admin", f"ALTER TENANT {TENANT} SET (auto_suspend = '200ms')")
    with site.connect("admin") as admin:
        until(lambda: one(admin, f"SELECT state FROM leibrix.tenants WHERE name = '{TENANT}'") == "suspended")
    current = source
    site.run("admin", f"ALTER TENANT {TENANT} SET (auto_suspend = '1h')")
    for table in source.tables:
        source.refresh(table)
    return done


def restore(source: Source) -> str:
    """A worker loses its segments instead, and loads its datasets again."""
    done = source.migrate()
    if site.cluster:
        site.restart(True, lambda worker: shutil.rmtree(f"{worker.folder}/data/segments", ignore_errors=True))
    else:
        data, backup = f"{site.entry.folder}/data", f"{FOLDER}/backup"
        shutil.rmtree(backup, ignore_errors=True)
        subprocess.run([PROGRAM, "backup", backup, "--data", data], check=True, capture_output=True)

        def bring_back(_: Server) -> None:
            shutil.rmtree(data)
            subprocess.run([PROGRAM, "restore", backup, "--data", data, "--resume"], check=True, capture_output=True)

        site.restart(True, bring_back)
    for table in source.tables:
        source.refresh(table)
    return done


def policy_swap(source: Source) -> str:
    """Nobody is refused meanwhile."""
    global is_swapping
    if source.migrations:
        source.define()
    is_swapping = True
    readers.await_round()
    for _ in range(4):
        swap = source.swap()
        site.run(source.admin, "BEGIN", *swap, chance.choice(["COMMIT", "COMMIT", "ROLLBACK"]))
        site.run(source.admin, "; ".join([*swap[:3], "CREATE POLICY own ON missing USING (true)"]), may_fail=True)
    is_swapping = False
    return "four transactions, and four messages that fail"


def work(way: object) -> tuple[str, list[str], bool]:
    source = current
    if not source:
        return "", [], False
    if way is as_visitor:
        return "", source.pages, False
    if way is over_grpc:
        return source.reader, [f"{source.name}_guarded"] * 2, False
    if is_swapping:
        return source.reader, [f"SELECT note FROM {source.name}_guarded"] * 5, True
    return source.reader, source.statements, False


def changes() -> None:
    global current
    # In a cluster the tenant's views give it a home, which is never suspended.
    rare, count = [restart, restore] if site.cluster else [restart, suspension, restore], CHANGES
    kinds = rare * (1 + count // 100) + [alteration, policy_swap] * (count // 8)
    kinds += [migration] * (count - len(kinds))
    chance.shuffle(kinds)
    # One source at a time has datasets: each retry of a stale one, and each load after a restart, starts a loader.
    turn = min(max(count // len(sources), 1), 10)
    for number, kind in enumerate(kinds):
        source = sources[-1] if kind is suspension else sources[(number // turn + SEED) % len(sources)]
        if source is not current:
            if current:
                current.remove()
            current = source
            source.define()
        print(f"{number}: {kind.__name__} of {current.name}: {kind(current)}", flush=True)
        readers.await_round()
        equal((readers.leaks[:3], readers.refusals[:3]), ([], []))
    print(f"answers with the permitted row: {dict(readers.rows)}; changes: {Counter(k.__name__ for k in kinds)}")
    assert all(readers.rows[way.__name__] for way in readers.ways), "a reader never got a row"


with postgres("wal_level=logical") as (pg, pg_options), mariadb("DO 1") as my_options, Site() as site:
    lake = f"{FOLDER}/parquet"
    Path(lake).mkdir()
    site.run("admin", f"CREATE TENANT {TENANT} WITH (auto_suspend = '1h', folders = ['{lake}'])")
    until_done(lambda: site.run("admin", f"CREATE USER {TENANT} PASSWORD 'p' SUPERUSER TENANT {TENANT}"), psycopg.Error)
    for admin in "admin", TENANT:
        site.run(admin, f"CREATE USER reader_of_{admin} PASSWORD 'p'")
        site.connect(f"reader_of_{admin}").close()
    Path(FOLDER, "iceberg").mkdir()
    sources = [
        Source("pg", pg_options, Database, pg.execute, "public"),
        Mirrored("mirror", pg_options, pg.execute),
        Source("my", my_options, Database, mariadb_runner(my_options), "shop"),
        Source("iceberg", f"type = 'iceberg', uri = 'file://{FOLDER}/iceberg'", Iceberg, f"{FOLDER}/iceberg"),
        Source("parquet", f"type = 'parquet', uri = 'file://{lake}'", Parquet, lake, admin=TENANT),
    ]
    current, is_swapping = None, False
    with Readers(site.ports, work, sized(0.02, 0.3)) as readers:
        check(f"no canary is read on the layout {LAYOUT}, with seed {SEED}", changes)

done()
