"""Walks the product's own lists: every type, operator, function and kind of statement.

Each entry goes through the same frames: as a literal, and as a declared and an undeclared parameter; repeated eight
times; beside a NULL row on a table, a dataset and a view over a source; and inside a message that fails. PostgreSQL
judges, also whether repeats differ. What it does not have is judged by the same expression with literals.

usage: every_entry.py LEIBRIX FOLDER [--share FRACTION] [--seed N] [--only REGEX] [--setting NAME]
"""

import argparse
import os
import random
import re
from dataclasses import dataclass, replace

import source_servers
from check import check, done, equal
from entries import expression_entries
from expression_frames import ExpressionWalk
from findings import Findings
from own_server import Server
from sides import Side
from statement_frames import StatementWalk, statement_entries
from value_samples import VALUES

EXTENSIONS = "citext", "hstore", "pg_trgm", "pgcrypto", '"uuid-ossp"'
# So many cases share a table, a dataset and a source.
GROUP = 150


@dataclass(frozen=True)
class Setting:
    """The flags of Leibrix, the options of CREATE DATABASE, and what begins a session of either side.

    With such options the walk is in a second database. Its collated datasets and mirrors are in the first.
    """

    flags: tuple = ()
    database: str = ""
    session: str = "SET TimeZone = 'UTC'"


SETTINGS = {"utc": Setting(), "zoned": Setting(session="SET TimeZone = 'Europe/Berlin'")}
SETTINGS |= {name: Setting(database=options) for name, options in source_servers.LOCALES.items()}
# Their order under a locale is not that of their bytes.
COLLATED_VALUES = {"text": ["Bb cd-2 ab", "b", "", " it's ü\\ "], "varchar": ["Bé cd-2 ab", "b", ""]}
COLLATED_VALUES |= {"text[]": ["{B,c}", "{b,a}", '{"","a b",NULL}']}


class Stage:
    """Both servers, and catalogs for the sources of datasets."""

    def __init__(self, server, postgres, setting, folder):
        self.findings, self.lake = Findings(), f"{folder}/lake"
        os.makedirs(self.lake)
        self.is_collated = bool(setting.database)
        name = "collated" if self.is_collated else "leibrix"
        postgres.execute("CREATE DATABASE leibrix")
        for side in [postgres, server] if self.is_collated else []:
            side.execute(f"CREATE DATABASE {name} {setting.database}")
        self.judge_uri = f"postgresql://admin@127.0.0.1:{postgres.info.port}/{name}"
        self.product, self.judge = (Side(port, setting.session, name) for port in (server.port, postgres.info.port))
        self.first = Side(server.port, setting.session) if self.is_collated else self.product
        for side in dict.fromkeys([self.product, self.first, self.judge]):
            side.must("".join(f"CREATE EXTENSION IF NOT EXISTS {name}; " for name in EXTENSIONS))
            side.must("CREATE TABLE journal (id int); CREATE TYPE mood AS ENUM ('low', 'high')")
            side.must("CREATE SEQUENCE counter; CREATE SEQUENCE started; SELECT nextval('started')")
        catalogs = ("judge", "postgres", self.judge_uri), ("lake", "parquet", f"file://{self.lake}")
        for catalog, kind, uri in catalogs:
            self.first.must(f"CREATE CATALOG {catalog} WITH (type = '{kind}', uri = '{uri}', dialect = 'postgres')")
        if self.is_collated:
            self.judge.must("CREATE TABLE marks (id int)")
            self.first.must("IMPORT DATASETS FROM judge LIMIT TO (marks) WITH (keep_collations = true)")
        numbers = "SELECT NULL::citext, NULL::citext[], NULL::hstore, NULL::hstore[]"
        self.extension_types = dict(zip(self.judge.ask(numbers).types, self.product.ask(numbers).types))

    def translated(self, answer):
        """PostgreSQL's answer with Leibrix's numbers for the types of extensions."""
        types, parameter_types = (
            tuple(self.extension_types.get(oid, oid) for oid in oids) for oids in (answer.types, answer.parameter_types)
        )
        return replace(answer, types=types, parameter_types=parameter_types)


def walk(stage, options):
    expressions = expression_entries(stage.product, stage.judge)
    statements = {} if stage.is_collated else statement_entries()
    entries = expressions | statements
    check("every listed entry has a sample", lambda: equal([name for name, cases in entries.items() if not cases], []))
    draw = random.Random(options.seed)
    chosen = [name for name in sorted(entries) if draw.random() < options.share and re.search(options.only, name)]
    cases = [case for name in chosen for case in expressions.get(name, [])]
    expression_walk, statement_walk = ExpressionWalk(stage), StatementWalk(stage)
    for start in range(0, len(cases), GROUP):
        expression_walk.run(cases[start : start + GROUP])
    if statements:
        statement_walk.run([sample for name in chosen for sample in statements.get(name, [])])
    sampled = expression_walk.sampled | statement_walk.sampled
    required = [name for name in chosen if not all(getattr(case, "is_optional", False) for case in entries[name])]
    check(
        "the judge answers a sample of each entry",
        lambda: equal([name for name in required if sampled.isdisjoint(entries[name])], []),
    )
    if not options.only:
        check("each relation is judged", lambda: all(map(stage.findings.compared.get, ("table", "dataset", "view"))))
    print(f"seed {options.seed}: {len(chosen)} of {len(entries)} entries, {stage.product.statements} statements")
    print("comparisons:", dict(stage.findings.compared))


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("leibrix")
    parser.add_argument("folder")
    parser.add_argument("--share", type=float, default=1.0, help="of the entries, which the seed picks")
    parser.add_argument("--seed", type=int, default=int(os.environ.get("LEIBRIX_SEED", 1)))
    parser.add_argument("--only", default="", help="the entries to walk, as in 'operator -$|type date'")
    parser.add_argument("--setting", choices=SETTINGS, default="utc")
    options = parser.parse_args()
    setting = SETTINGS[options.setting]
    for kind, values in COLLATED_VALUES.items() if setting.database else ():
        VALUES[kind][:] = values
    with (
        Server(options.leibrix, options.folder, *setting.flags) as server,
        source_servers.postgres("wal_level=logical") as (postgres, _),
    ):
        stage = Stage(server, postgres, setting, options.folder)
        walk(stage, options)
    findings = stage.findings
    check("all differences are known", lambda: equal(len(findings.unknown), 0))
    check("each known difference has its row in differences.md", lambda: equal(findings.undocumented(), []))
    if options.share == 1 and not options.only and not stage.is_collated:
        check("each known difference still exists", lambda: equal(findings.outdated(), []))
    done()


main()
