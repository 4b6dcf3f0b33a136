"""The rows of a round, in plain DuckDB: the generator's tables and a small workload of the benchmarks."""

import re
import sys
from dataclasses import dataclass
from pathlib import Path

from lakes import duckdb, root
from report_trees import FACT, HEADERS, VIEW, generated_tables, literal, numbered_rows

sys.path.append(f"{root}/benchmarks")
from applications.workload import Draw, Query  # noqa: E402
from applications.workloads import FACT_KEYS, GENERATED  # noqa: E402

# Each workload's large tables, with the key by which they are sharded, restricted and changed.
# PostgreSQL has no structs, and Explore writes SQL for Leibrix.
FACTS = {name: keys for name, keys in FACT_KEYS.items() if name not in ("arcade", "explore")}
POSTGRES_TYPES = {"VARCHAR": "text", "VARCHAR[]": "text[]", "DOUBLE": "float8", "FLOAT": "float4", "JSON": "jsonb"}
POSTGRES_TYPES |= {"UBIGINT": "numeric(20)", "HUGEINT": "numeric(38)"}
IS_AUDITOR = "pg_has_role('auditors', 'member')"
POLICIES = [
    "a <> 1",
    f"a <> 2 OR {IS_AUDITOR}",
    "b <> current_setting('app.b')::int + 1",
    "b <> current_b() + 1 AND seen < now() + INTERVAL '24 hours'",
    f"a IN (SELECT id FROM public.t2 WHERE seen > now() - INTERVAL '48 hours') OR {IS_AUDITOR}",
]
FUNCTION = "CREATE FUNCTION current_b() RETURNS int LANGUAGE sql STABLE AS $$ SELECT current_setting('app.b')::int $$"


@dataclass
class Relation:
    schema: str
    name: str
    types: dict[str, str]
    rows: int
    # Only large tables have one.
    key: str | None
    policy: str | None = None
    # Only a lake's tables can be divided, and they have no collation. So a view of this name gives them this one.
    collation: str | None = None

    def __str__(self):
        return f"{self.schema}.{self.name}"

    @property
    def dataset(self):
        return f"{self}_rows" if self.collation else str(self)

    @property
    def dataset_policy(self):
        return re.sub(r"\bs\b", f's COLLATE "{self.collation}"', self.policy) if self.collation else self.policy

    @property
    def collating_view(self):
        columns = [
            f'"{name}" COLLATE "{self.collation}" AS "{name}"' if kind.startswith("VARCHAR") else f'"{name}"'
            for name, kind in self.types.items()
        ]
        return f"CREATE VIEW {self} AS SELECT {', '.join(columns)} FROM {self.dataset}"

    @property
    def definition(self):
        columns = [f'"{name}" {POSTGRES_TYPES.get(kind, kind)}' for name, kind in self.types.items()]
        return f"CREATE TABLE {self} ({', '.join(columns)}{', PRIMARY KEY (id)' if self.key == 'id' else ''})"


class SampleData:
    """The rows are in the database `stored`. Outside `public`, the same names there have other rows."""

    def __init__(self, draw, folder, workload, scale, schema, fact_rows):
        self.draw, self.folder, self.schema, self.relations = draw, Path(folder), schema, {}
        self.schemas = sorted({"public", schema})
        self.workload, self.next_id = GENERATED[workload](scale), 1_000_000
        # Some generated statements end in an internal error there.
        settings = {"threads": 1, "autoinstall_known_extensions": False, "disable_database_invalidation": True}
        self.duckdb = duckdb.connect(config=settings)
        self.duckdb.execute("SET TimeZone = 'UTC'; SET enable_progress_bar = false; ATTACH ':memory:' AS stored")
        self.folder.mkdir(parents=True, exist_ok=True)
        self.keys = FACTS[workload] | {HEADERS: "id", FACT: "id"}
        for own in self.schemas:
            self.duckdb.execute(f"CREATE SCHEMA stored.{own}")
            for name, select in generated_tables(draw, fact_rows if own == schema else 2000).items():
                self.add(own, name, select)
        for statement in self.workload.intermediates:
            self.duckdb.execute(statement)
        for table in self.workload.tables:
            self.add(schema, table.name, table.select)
        for (name,) in self.duckdb.execute("SELECT table_name FROM duckdb_tables() WHERE temporary").fetchall():
            self.duckdb.execute(f"DROP TABLE temp.{name}")
        self.facts = [self.relations[schema, name] for name in FACTS[workload]]
        if schema != "public":
            self.add("public", self.facts[0].name, f"FROM stored.{self.facts[0]} LIMIT 50")

    def add(self, schema, name, select):
        (rows,) = self.duckdb.execute(f"CREATE TABLE stored.{schema}.{name} AS {select}").fetchone()
        types = dict(row[:2] for row in self.duckdb.execute(f"DESCRIBE stored.{schema}.{name}").fetchall())
        self.relations[schema, name] = Relation(schema, name, types, rows, self.keys.get(name))

    def value(self, expression, relation):
        return self.duckdb.execute(f"SELECT {expression} FROM stored.{relation}").fetchone()[0]

    def quantile(self, relation, share):
        return literal(self.value(f"quantile_disc({relation.key}, {share})", relation))

    def choose_policies(self, has_function):
        for schema in self.schemas:
            for name, policy in zip(("t1", "t3", HEADERS, FACT), self.draw.sample(POLICIES, 4)):
                self.relations[schema, name].policy = policy if has_function else policy.replace("current_b()", "1")
        for fact in self.facts:
            fact.policy = f"{fact.key} >= {self.quantile(fact, 0.2)}" + self.draw.choice(["", f" OR {IS_AUDITOR}"])

    def views(self, dialect):
        """Each with the schema that it is created in."""
        spelled = self.workload.to_duckdb if dialect == "duckdb" else str
        return [(own, VIEW) for own in self.schemas] + [(self.schema, spelled(view)) for view in self.workload.views]

    def benchmark_statements(self, count, dialect):
        templates = self.workload.templates
        for name in self.draw.sample(list(templates), min(count, len(templates))):
            query = templates[name](Draw(name, self.draw.randrange(1000), 0))
            query = Query(query) if isinstance(query, str) else query
            yield name, (query.duckdb or self.workload.to_duckdb(query.sql)) if dialect == "duckdb" else query.sql

    def write(self):
        """Changes some tables. Returns them, each with the statement that does the same elsewhere."""
        fact, share, number = self.draw.choice(self.facts), self.draw.uniform(0.6, 0.95), self.draw.randrange(4)
        new = self.duckdb.execute(f"SELECT COLUMNS(*)::text FROM ({numbered_rows(self.draw, self.next_id, 20)})")
        rows = ", ".join(f"({', '.join(map(literal, row))})" for row in new.fetchall())
        self.next_id += 20
        keys = f"{fact.key} BETWEEN {self.quantile(fact, share)} AND {self.quantile(fact, share + 0.02)}"
        changes = [
            (FACT, f"INSERT INTO {{}} (id, a, b, s, seen) VALUES {rows}"),
            (FACT, f"DELETE FROM {{}} WHERE id < 200 AND id % 17 = {self.draw.randrange(17)}"),
            (self.draw.choice([HEADERS, FACT]), f"UPDATE {{}} SET b = {number} WHERE id < 99 AND a = {number + 1}"),
            (self.draw.choice(["t1", "t2", "t3"]), f"UPDATE {{}} SET a = b, s = 'y' WHERE id % 4 = {number}"),
            (fact.name, f"DELETE FROM {{}} WHERE {keys}"),
        ]
        for name, sql in changes:
            self.duckdb.execute(sql.format(f"stored.{self.schema}.{name}"))
        return [(self.relations[self.schema, name], sql.format(f"{self.schema}.{name}")) for name, sql in changes]

    def write_files(self, relation):
        """One new file replaces the table's earlier ones."""
        folder = self.folder / "lake" / f"{relation.schema}_{relation.name}"
        folder.mkdir(parents=True, exist_ok=True)
        for earlier in folder.iterdir():
            earlier.unlink()
        self.duckdb.execute(f"COPY stored.{relation} TO '{folder}/{self.next_id}.parquet'")
        return f"lake.{folder.name}"

    def copy_to(self, connection, relation):
        columns = [
            f"""'{{' || array_to_string("{name}", ',') || '}}'""" if kind.endswith("[]") else f'"{name}"'
            for name, kind in relation.types.items()
        ]
        path = self.folder / "rows.csv"
        self.duckdb.execute(f"COPY (SELECT {', '.join(columns)} FROM stored.{relation}) TO '{path}' (HEADER false)")
        connection.execute(relation.definition)
        with connection.cursor().copy(f"COPY {relation} FROM STDIN (FORMAT csv)") as copy, path.open("rb") as file:
            while block := file.read(1 << 16):
                copy.write(block)
