"""Seeded joins, groups, windows and lists by key, four deep, have PostgreSQL's answers and hash no learned key.

Each round has a new server, two other types of keys, and its relations in other forms. Its statements come in episodes:
plain, after late rows and a refresh, under row policies, and from four sessions at once. Every other round has little
memory. A failed round is repeated alone by the --seed and --round that it printed.
"""

import argparse
import contextlib
import random
import re
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import source_servers
from check import check, done
from keyed_statements import EVENT_ROWS, HIDDEN, KEY_TYPES, VISIT_ROWS, Generator, definitions, for_postgres
from lakes import psycopg
from own_cluster import one
from own_server import Server
from waiting import until

EPISODES, EPISODE_STATEMENTS = ["plain", "late rows", "policies", "together", "plain"], 10
FORMS = [("dataset", "dataset", "dataset"), ("table", "dataset", "mirror"), ("mirror", "dataset", "table")]
Link = psycopg.Connection[Any]


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program")
    parser.add_argument("folder")
    parser.add_argument("--statements", type=int, default=50, help="in each round (default 50)")
    parser.add_argument("--rounds", type=int, default=2)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--round", type=int, help="only this one")
    return parser.parse_args()


def answer(link: Link, sql: str) -> Counter[tuple[Any, ...]] | str:
    try:
        return Counter(link.execute(sql).fetchall())
    except psycopg.Error as error:
        return f"{error.sqlstate} {error}"


class Round:
    def __init__(self, arguments: argparse.Namespace, number: int, stack: contextlib.ExitStack) -> None:
        self.draw = random.Random(f"{arguments.seed} {number}")
        names, first = list(KEY_TYPES), 2 * (arguments.seed - 1 + number)
        # The second pass through the types pairs them otherwise.
        self.keys = [names[(first + place * (1 + 2 * (first // len(names)))) % len(names)] for place in (0, 1)]
        self.forms = dict(zip(("events", "visits", "aliases"), FORMS[(arguments.seed - 1 + number) % len(FORMS)]))
        self.definitions = definitions(*self.forms, self.keys)
        self.has_little_memory = number % 2 == 1
        self.tally: Counter[str] = Counter()
        self.faults: list[str] = []
        self.next_id = EVENT_ROWS + 1
        self.source, catalog = stack.enter_context(source_servers.postgres("wal_level=logical", "work_mem=64MB"))
        options = ["--result-cache", "0", *["--memory", "128MB"] * self.has_little_memory]
        self.server = stack.enter_context(Server(arguments.program, f"{arguments.folder}/{number}", *options))
        self.admin = self.connect("admin")
        self.load(catalog)
        self.reader, self.others = self.connect("reader"), [self.connect("admin") for _ in range(4)]
        for setting in "max_parallel_workers_per_gather = 0", "enable_nestloop = off", "statement_timeout = '2s'":
            self.source.execute(f"SET {setting}")
        exact = [name for name, key in zip("ab", self.keys) if KEY_TYPES[key][2]]
        self.generator = Generator(self.draw, *self.forms, exact)

    def connect(self, user: str) -> Link:
        link = self.server.connect(user)
        link.execute("SET TimeZone = 'UTC'")
        return link

    def load(self, catalog: str) -> None:
        """PostgreSQL's schema `visible` has the rows that the policies leave."""
        self.source.execute("CREATE EXTENSION citext; CREATE SCHEMA visible")
        self.admin.execute(f"CREATE CATALOG source WITH ({catalog}, dialect = 'postgres')")
        self.admin.execute("CREATE USER reader PASSWORD 'p'")
        for (name, form), rows in zip(self.forms.items(), (EVENT_ROWS, VISIT_ROWS, 2_900)):
            columns, fill = self.definitions[name]
            for link in [self.source, self.admin][: 1 + (form == "table")]:
                link.execute(f"CREATE TABLE {name} {columns}")
                link.execute(f"INSERT INTO {name} {fill.format(first=1, last=rows)}")
            self.source.execute(f"CREATE INDEX ON {name} (t); ANALYZE {name}")
            self.source.execute(f"CREATE VIEW visible.{name} AS SELECT * FROM {name} WHERE NOT {HIDDEN}")
            if form == "mirror":
                self.admin.execute(f"IMPORT MIRRORS FROM source.public LIMIT TO ({name})")
                until(lambda: not one(self.admin, "SELECT count(*) FROM leibrix.mirrors WHERE state <> 'STREAMING'"))
            elif form == "dataset":
                self.admin.execute(f"CREATE DATASET {name} FROM source.public.{name}")
                self.admin.execute(f"REFRESH DATASET {name}")
            self.admin.execute(f"GRANT SELECT ON {name} TO reader")
            if form != "dataset":
                self.admin.execute(f"ALTER TABLE {name} ENABLE ROW LEVEL SECURITY")
            self.admin.execute(f"CREATE POLICY shown ON {name} TO reader USING (NOT {HIDDEN})")

    def write(self) -> None:
        """The new rows come last, and have the times of the first days."""
        name = self.draw.choice(list(self.forms))
        first, self.next_id = self.next_id, self.next_id + 600
        changes = [
            f"INSERT INTO {name} {self.definitions[name][1].format(first=first, last=self.next_id - 1)}",
            f"UPDATE {name} SET v = 22 - v WHERE id % 97 = {first % 97}",
            f"DELETE FROM {name} WHERE id % 499 = {first % 499}",
        ]
        for link in [self.source, self.admin][: 1 + (self.forms[name] == "table")]:
            link.execute("SET statement_timeout = 0; " + "; ".join(changes))
        self.source.execute("SET statement_timeout = '2s'")
        if self.forms[name] == "dataset":
            self.admin.execute(f"REFRESH DATASET {name}")
        total = f"SELECT sum(id + coalesce(v, 0)) FROM {name}"
        until(lambda: one(self.admin, total) == one(self.source, total))

    def judge(self, sql: str, ours: Counter[tuple[Any, ...]] | str) -> None:
        theirs = answer(self.source, for_postgres(sql))
        if isinstance(theirs, str):
            self.tally["too slow for PostgreSQL" if theirs.startswith("57014") else "refused by PostgreSQL"] += 1
        elif isinstance(ours, str) and ours.startswith("0A000"):
            self.tally["refused"] += 1
        elif ours != theirs:
            shown = ours if isinstance(ours, str) else f"{list(ours - theirs)[:3]}, not {list(theirs - ours)[:3]}"
            self.faults.append(sql)
            print(f"{sql};\n  gives {shown}\n")
        else:
            self.tally["judged"] += 1

    def episode(self, kind: str) -> None:
        if kind == "late rows":
            self.write()
            self.generator.period = "t >= '2026-01-01' AND t < '2026-01-01 08:00'"
        link = self.reader if kind == "policies" else self.admin
        self.source.execute(f"SET search_path = {'visible, ' * (kind == 'policies')}public")
        texts = [self.generator.statement(self.draw.choice([1, 2, 3, 4, 4])) for _ in range(EPISODE_STATEMENTS)]
        if kind == "together":
            with ThreadPoolExecutor(len(self.others)) as pool:
                sessions = list(pool.map(lambda own: [answer(own, sql) for sql in texts[:3]], self.others))
            self.faults += [f"sessions disagree among {texts[:3]}" for own in sessions if own != sessions[0]]
        for sql in texts:
            self.judge(sql, answer(link, sql))
        for sql in texts[:2]:
            self.tally["explained"] += 1
            self.tally["on ids"] += "on lbx_id_plan" in str(answer(link, f"EXPLAIN {sql}"))
        self.source.execute("RESET search_path")

    def hashed_keys(self, sql: str) -> int:
        report = "".join(row[-1] for row in self.admin.execute(f"EXPLAIN ANALYZE {sql}"))
        counts = re.findall(r"Hashed Keys:\W*(\d+)", report)
        assert counts, report
        return sum(map(int, counts))

    def learned_keys_are_not_hashed(self) -> None:
        """Each statement has other rows than those before it, so no part of it is shared."""
        heirs = "LEFT JOIN (SELECT b, arg_max(a, id) AS heir FROM visits WHERE id > {n} GROUP BY b) h ON h.b = e.b"
        rows = f"(SELECT coalesce(h.heir, e.a) AS who, e.b, e.t, e.v FROM events e {heirs} WHERE e.id > {{n}})"
        for sql in [
            f"SELECT n, count(DISTINCT who) FROM "
            f"(SELECT b, any_value(who) AS who, count(*) AS n FROM {rows} x GROUP BY b) y GROUP BY n",
            f"SELECT v, count(DISTINCT last) FROM "
            f"(SELECT v, lag(b) OVER (PARTITION BY who ORDER BY t) AS last FROM {rows} x) y GROUP BY v",
            f"SELECT n, count(DISTINCT u.b) FROM (SELECT count(*) AS n, array_agg(DISTINCT b) AS list "
            f"FROM {rows} x GROUP BY who) y, unnest(list) u(b) GROUP BY n",
            f"SELECT v, count(DISTINCT who) FROM {rows} x "
            "WHERE EXISTS (SELECT 1 FROM events r WHERE r.a = x.who AND r.t > x.t) GROUP BY v",
        ]:
            turns = iter(range(1, 1_000))
            result_rows = len(self.admin.execute(sql.format(n=0)).fetchall())
            until(lambda sql=sql, turns=turns, limit=result_rows: self.hashed_keys(sql.format(n=next(turns))) <= limit)


def run_round(arguments: argparse.Namespace, number: int) -> None:
    with contextlib.ExitStack() as stack:
        own = Round(arguments, number, stack)
        title = f"--seed {arguments.seed} --round {number} ({', '.join([*own.keys, own.forms['events']])})"
        for episode in range(arguments.statements // EPISODE_STATEMENTS):
            # Half of the statements meet keys that have no stored ids yet.
            if episode == arguments.statements // EPISODE_STATEMENTS // 2:
                for name in own.forms:
                    own.admin.execute(f"SELECT count(DISTINCT a), count(DISTINCT b) FROM {name}")
            own.episode(EPISODES[episode % len(EPISODES)])
        print(f"{title}: {dict(own.tally)}")
        check(f"{title}: the answers are PostgreSQL's", lambda: not own.faults)
        check(f"{title}: most statements are judged", lambda: own.tally["judged"] > arguments.statements / 2)
        if all(KEY_TYPES[key][2] for key in own.keys):
            check(f"{title}: many statements run on ids", lambda: 3 * own.tally["on ids"] > own.tally["explained"])
            if not own.has_little_memory:
                check(f"{title}: learned keys are hashed only for the result's rows", own.learned_keys_are_not_hashed)


def main() -> None:
    arguments = parse_arguments()
    for number in range(arguments.rounds):
        if arguments.round in (None, number):
            run_round(arguments, number)
    done()


main()
