"""Seeded statements with one filter and up to five relations have PostgreSQL's answers, and read few rows.

Each round has new servers and three other types of keys. Its statements come in episodes: plain, after writes, in a
transaction with its own writes or with an old snapshot, and under row policies. A failed round is repeated alone by the
--seed and --round that it printed, with the same other options.
"""

import argparse
import contextlib
import random
import re
import time
from collections import Counter
from collections.abc import Iterator
from typing import Any

import source_servers
from check import check, done
from lakes import duckdb, psycopg
from narrow_schema import (
    AUTHORS,
    HIDDEN,
    KEY_TYPES,
    LARGE_FIRM,
    ROOT_ROWS,
    UNUSUAL_FIRMS,
    Relation,
    enum_types,
)
from narrow_statements import Statement
from own_cluster import Cluster, failure, one
from own_server import Server
from waiting import until

# A fetch costs about as much as 32 scanned rows, so a scan may be preferred up to there. Twice that is allowed.
REACH_MULTIPLE = 64
# The small relation may be scanned whole, also by several readers. A scan of one large row group is far above this.
FREE_ROWS = 4 * ROOT_ROWS
ROUND_STATEMENTS, EPISODE_STATEMENTS, KEYS_IN_ROUND, REPEATS = 250, 5, 3, 8
EPISODES = ["plain", "writes", "own writes", "policies", "old snapshot", "plain"]
# After so many wrong counts, no more time is given to indexes that might still be built.
PATIENT_FAILURES = 3
# Shards are read from files.
NOT_IN_PARQUET = "char", "intervals", "numerics"
# Equal values of these differ in their bytes, so key sets filter by them, and no index fetches their rows.
ONLY_FILTERED = "floats", "char", "intervals", "numerics"
Values = dict[str, int | None]


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program")
    parser.add_argument("folder")
    parser.add_argument("--statements", type=int, default=60, help="in all rounds together (default 60)")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--round", type=int, help="only this one")
    parser.add_argument("--layout", nargs="+", choices=["server", "shards"], default=["server"], help="taken in turn")
    parser.add_argument("--no-counts", action="store_true", help="compare only the answers")
    parser.add_argument("--without-key-sets", action="store_true", help="disable that rewrite; the counts must fail")
    return parser.parse_args()


def with_literals(sql: str, values: Values) -> str:
    return re.sub(r"(?<!:):(\w+)", lambda name: "NULL::int" if values[name[1]] is None else str(values[name[1]]), sql)


def with_parameters(sql: str, values: Values) -> tuple[str, list[int | None]]:
    names = list(dict.fromkeys(re.findall(r"(?<!:):(\w+)", sql)))
    return re.sub(r"(?<!:):(\w+)", lambda name: f"${names.index(name[1]) + 1}::int", sql), [*map(values.get, names)]


class Round:
    def __init__(self, arguments: argparse.Namespace, number: int, stack: contextlib.ExitStack) -> None:
        self.arguments, self.draw = arguments, random.Random(f"{arguments.seed} {number}")
        self.is_sharded = arguments.layout[number % len(arguments.layout)] == "shards"
        self.faults: dict[str, list[str]] = {"answer": [], "count": []}
        self.tally: Counter[str] = Counter()
        self.missing_indexes: set[tuple[str, str]] = set()
        self.serial = 0
        # Three rounds have all types. The next three combine them otherwise.
        first = (arguments.seed - 1 + number) * KEYS_IN_ROUND + number // 3
        names = [name for name in KEY_TYPES if not self.is_sharded or name not in NOT_IN_PARQUET]
        self.key_names = [names[(first + place) % len(names)] for place in range(KEYS_IN_ROUND)]
        keys = [KEY_TYPES[name] for name in self.key_names]
        forms = ["dataset", "shards"] if self.is_sharded else ["table", "mirror", "dataset"]
        self.relations = [
            Relation(f"{name}_{form}", form, is_large, keys, number + place + is_large * (place // 2))
            for place, form in enumerate(forms)
            for name, is_large in (("roots", False), ("items", True))
        ]
        self.source, self.catalog = stack.enter_context(source_servers.postgres("wal_level=logical", "work_mem=64MB"))
        folder = f"{arguments.folder}/{number}"
        self.server = stack.enter_context(
            Cluster(arguments.program, folder)
            if self.is_sharded
            else Server(arguments.program, folder, "--result-cache", "0")
        )
        if self.is_sharded:
            self.catalog = f"type = 'parquet', uri = 'file://{self.server.lake}', dialect = 'postgres'"
        self.admin = self.server.connect()
        self.load()
        self.session, self.reader = self.connect("admin"), self.connect("reader")
        # Under a policy, keys that need a cast which may fail are compared pair by pair. Such statements are given up.
        self.reader.execute("SET statement_timeout = '5s'")
        self.judge = psycopg.connect(self.source.info.dsn, autocommit=True, prepare_threshold=None)
        for setting in "max_parallel_workers_per_gather = 0", "random_page_cost = 1.1", "statement_timeout = '5s'":
            self.judge.execute(f"SET {setting}")

    def connect(self, user: str) -> psycopg.Connection[Any]:
        session = self.server.connect(user)
        session.prepare_threshold = 0
        session.execute("SET TimeZone = 'UTC'")
        if self.arguments.without_key_sets:
            session.execute("SET disabled_rewrites = 'key sets'")
        return session

    def load(self) -> None:
        """PostgreSQL's schema `visible` has the rows that the policies leave."""
        for sql in enum_types():
            self.source.execute(sql)
            if not self.is_sharded:
                self.admin.execute(sql)
        self.source.execute("CREATE SCHEMA visible")
        self.admin.execute(f"CREATE CATALOG source WITH ({self.catalog})")
        self.admin.execute("CREATE USER reader PASSWORD 'p'")
        for relation in self.relations:
            name = relation.name
            indexes = [f"CREATE INDEX ON {name} ({column})" for column in ["pn", *relation.indexed_columns()]]
            for sql in relation.definition(), relation.fill(), *indexes:
                self.source.execute(sql)
            self.source.execute(f"ANALYZE {name}")
            self.source.execute(f"CREATE VIEW visible.{name} AS SELECT * FROM {name} WHERE NOT {HIDDEN}")
            if relation.form == "table":
                self.admin.execute(relation.definition())
                self.admin.execute(relation.fill())
            elif relation.form == "mirror":
                self.admin.execute(f"IMPORT MIRRORS FROM source.public LIMIT TO ({name})")
                until(lambda: not one(self.admin, "SELECT count(*) FROM leibrix.mirrors WHERE state <> 'STREAMING'"))
            else:
                key = self.draw.choice(["id", "pn" if relation.is_large else "kn"])
                layout = f" WITH (shard_by = '{key}', shards = 2, replicas = 1)" * (relation.form == "shards")
                self.export(relation)
                schema = "source" if self.is_sharded else "source.public"
                self.admin.execute(f"CREATE DATASET {name} FROM {schema}.{name}{layout}")
                self.admin.execute(f"REFRESH DATASET {name}")
            filtered = [f"p{place}" for place, key in enumerate(self.key_names) if key in ONLY_FILTERED]
            self.missing_indexes |= {(name, column) for column in filtered}
            for column in relation.indexed_columns():
                if error := failure(self.admin.execute, f"CREATE INDEX ON {name} ({column})"):
                    # A dataset takes no index on some types.
                    assert error.sqlstate == "0A000" and relation.form in ("dataset", "shards"), error
                    self.missing_indexes.add((name, column))
            self.admin.execute(f"GRANT SELECT ON {name} TO reader")
            if relation.form in ("table", "mirror"):
                self.admin.execute(f"ALTER TABLE {name} ENABLE ROW LEVEL SECURITY")
            self.admin.execute(f"CREATE POLICY shown ON {name} TO reader USING (NOT {HIDDEN})")
        # A gateway and the workers learn of the last policy a moment later.
        last = f"SELECT count(*) FROM {self.relations[-1].name} WHERE {HIDDEN}"
        reader = until(lambda: not failure(self.server.connect, "reader") and self.server.connect("reader"))
        until(lambda: not failure(reader.execute, last) and one(reader, last) == 0)

    def export(self, relation: Relation) -> None:
        """Gives a cluster PostgreSQL's rows as a Parquet file."""
        if not self.is_sharded:
            return
        text, file = f"{self.arguments.folder}/rows.csv", f"{self.server.lake}/{relation.name}.parquet"
        with open(text, "wb") as output, self.source.cursor().copy(f"COPY {relation.name} TO STDOUT CSV") as rows:
            output.writelines(rows)
        types = {name: "text" if kind in ("grade", "tier") else kind for name, (kind, _) in relation.columns().items()}
        duckdb.sql(f"COPY (FROM read_csv('{text}', header = false, columns = {types})) TO '{file}'")

    def write(self, firm: int, forms: list[str], is_own: bool = False) -> None:
        self.serial += 1
        ours, theirs = (self.session, self.judge) if is_own else (self.admin, self.source)
        for relation in (each for each in self.relations if each.form in forms):
            for sql in relation.changes(self.draw, firm, self.serial):
                theirs.execute(sql)
                if relation.form == "table":
                    ours.execute(sql)
            if relation.form in ("dataset", "shards"):
                self.export(relation)
                ours.execute(f"REFRESH DATASET {relation.name}")
            marker = f"SELECT v FROM {relation.name} WHERE id = 0"
            until(lambda marker=marker: one(ours, marker) == 100 + self.serial)

    @contextlib.contextmanager
    def episode(self, kind: str, firm: int) -> Iterator[psycopg.Connection[Any]]:
        """Gives the session whose answers must be the judge's."""
        if kind == "policies":
            self.judge.execute("SET search_path = visible, public")
        elif kind == "writes":
            self.write(firm, ["table", "mirror"])
        elif kind != "plain":
            for connection in self.session, self.judge:
                connection.execute("BEGIN ISOLATION LEVEL REPEATABLE READ")
                connection.execute("SELECT count(*) FROM roots_table")
            self.write(firm, ["table"] if kind == "own writes" else ["table", "mirror"], is_own=kind == "own writes")
        yield self.reader if kind == "policies" else self.session
        if kind in ("own writes", "old snapshot"):
            ending = self.draw.choice(["COMMIT", "ROLLBACK"])
            for connection in self.session, self.judge:
                connection.execute(ending)
        self.judge.execute("RESET search_path")

    def firm(self) -> int:
        return self.draw.randrange(UNUSUAL_FIRMS if self.draw.random() < 0.35 else LARGE_FIRM)

    def run(self, statements: int) -> None:
        kinds = ["plain", "policies"] if self.is_sharded else EPISODES
        episodes = range(0, statements, EPISODE_STATEMENTS)
        for number, start in enumerate(episodes):
            kind, firm = kinds[number % len(kinds)], self.firm()
            if number == len(episodes) // 2:
                self.write(firm, ["dataset", "shards"])
            with self.episode(kind, firm) as session:
                for _ in range(min(EPISODE_STATEMENTS, statements - start)):
                    self.try_statement(session, kind, firm)

    def try_statement(self, session: psycopg.Connection[Any], kind: str, firm: int) -> None:
        draw = self.draw
        form = draw.choice([None, "table" if kind == "own writes" else None, *(each.form for each in self.relations)])
        statement = Statement(draw, [each for each in self.relations if form in (None, each.form)])
        has_parameters = draw.random() < 0.5
        # PostgreSQL takes long for the others, and they get no generic plan.
        runs = REPEATS if statement.is_narrow and statement.suits_large_firm and draw.random() < 0.3 else 1
        # A restricted user is told no count, and one server's log does not have the rows that shards read.
        has_count = not (self.arguments.no_counts or self.is_sharded or kind == "policies")
        is_counted = has_count and statement.is_narrow and not statement.indexes & self.missing_indexes
        self.tally["statements"] += 1
        for run in range(runs):
            own = LARGE_FIRM if statement.suits_large_firm and draw.random() < 0.1 else self.firm() if run else firm
            values: Values = dict(firm=own, author=draw.randrange(AUTHORS), low=draw.randrange(50), nothing=None)
            text = with_literals(statement.sql, values)
            sent = with_parameters(statement.sql, values) if has_parameters else (text, None)
            title = f"{kind}, run {run + 1} with {'parameters' if has_parameters else 'literals'}: {text}"
            wanted = self.answer(self.judge, text)
            if isinstance(wanted, psycopg.errors.QueryCanceled):
                self.tally["too slow for PostgreSQL"] += 1
                return
            assert isinstance(wanted, Counter), f"PostgreSQL refuses {text}: {wanted}"
            got = self.answer(session, *sent)
            if kind == "policies" and isinstance(got, psycopg.errors.QueryCanceled):
                self.tally["too slow under a policy"] += 1
                return
            self.tally["runs"] += 1
            self.tally["with rows"] += any(row[-1] is not None for row in wanted)
            if got != wanted:
                found = f"{got - wanted} for {wanted - got}" if isinstance(got, Counter) else repr(got)
                self.report("answer", f"{found:.400}; {title}")
            elif is_counted:
                self.count(session, sent, one(self.judge, with_literals(statement.reach_sql, values)), title)

    @staticmethod
    def answer(connection: psycopg.Connection[Any], sql: str, values: list[int | None] | None = None) -> Any:
        """The rows in any order, or the error, which leaves a transaction usable."""
        is_idle = connection.info.transaction_status == psycopg.pq.TransactionStatus.IDLE
        try:
            with contextlib.nullcontext() if is_idle else connection.transaction():
                return Counter(psycopg.RawCursor(connection).execute(sql, values, prepare=bool(values)).fetchall())
        except psycopg.Error as error:
            assert error.sqlstate, f"the connection is lost by {sql}: {error}"
            return error

    def count(self, session: psycopg.Connection[Any], sent: tuple[str, Any], reach: int, title: str) -> None:
        """A dataset's index is built after the first statement that wants it, so a statement gets several tries."""
        self.tally["counted"] += 1
        allowed = REACH_MULTIPLE * reach + FREE_ROWS
        own = "session = $1 AND (query LIKE 'SELECT%' OR query LIKE 'WITH%') ORDER BY query_id DESC LIMIT 1"
        for pause_s in [0, 0.5, 1, 2, 4, 8] if len(self.faults["count"]) < PATIENT_FAILURES else [0]:
            if pause_s:
                time.sleep(pause_s)
                self.answer(session, *sent)
            log = psycopg.RawCursor(self.admin)
            log.execute(f"SELECT scanned_rows FROM leibrix.queries WHERE {own}", [session.info.backend_pid])
            if (scanned := log.fetchall()[0][0] or 0) <= allowed:
                return
        self.report("count", f"{scanned} rows were read, {reach} are reached and {allowed} allowed; {title}")

    def report(self, kind: str, fault: str) -> None:
        self.faults[kind].append(fault)
        print(f"wrong {kind}: {fault}", flush=True)


def run_round(arguments: argparse.Namespace, number: int, statements: int) -> None:
    with contextlib.ExitStack() as stack:
        own = Round(arguments, number, stack)
        own.run(statements)
    title, tally = f"--seed {arguments.seed} --round {number} ({', '.join(own.key_names)})", own.tally
    print(f"{title}: {dict(tally)}")
    check(f"{title}: the answers are PostgreSQL's", lambda: not own.faults["answer"])
    check(f"{title}: most statements are judged, and find rows", lambda: tally["with rows"] > statements / 2)
    if not arguments.no_counts and not own.is_sharded:
        within = f"at most {REACH_MULTIPLE} times the rows that a filter reaches are read"
        has_counts = tally["counted"] > 0 or not set(own.key_names).isdisjoint(ONLY_FILTERED)
        # Estimates choose between key sets and an aggregate's partials, so a whole round may have one wrong choice.
        excused = statements // ROUND_STATEMENTS
        check(f"{title}: {within}", lambda: has_counts and len(own.faults["count"]) <= excused)


def main() -> None:
    arguments = parse_arguments()
    for number, start in enumerate(range(0, arguments.statements, ROUND_STATEMENTS)):
        if arguments.round in (None, number):
            run_round(arguments, number, min(ROUND_STATEMENTS, arguments.statements - start))
    done()


main()
