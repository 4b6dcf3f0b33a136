"""Every type of PostgreSQL with its edge values, bare and inside an array, a composite and a domain. Datasets, their
fallback and mirrors give each value back as it is, or refuse its column by name. PostgreSQL judges.

  postgres_values.py LEIBRIX FOLDER [TYPE…]      TEST_POSTGRES names another major version than 15.
"""

import os
import re
import sys
from functools import partial

from check import check, done, equal
from imports import refused
from own_server import Server
from source_servers import postgres
from waiting import until

# isort: split
import psycopg

program, folder, *chosen = sys.argv[1:]
VERSION = int(os.environ.get("TEST_POSTGRES", "15"))
FLOATS = ["0", "-0", "0.1", "NaN", "Infinity", "-Infinity", "1e-37", "3e38"]
MOMENTS = ["4713-11-24 00:00 BC", "0044-03-15 12:00 BC", "1969-12-31 23:59:59.999999", "infinity", "-infinity"]
MOMENTS += ["200000-12-31 23:59:59.999999"]
TEXTS = ["", " a ", 'q"u,{o}(t)\\e', "NULL", "é😀"]
# These must be kept, except inside a composite.
FIT = {
    "boolean": ["t", "f"],
    "smallint": ["-32768", "32767"],
    "integer": ["-2147483648", "2147483647"],
    "bigint": ["-9223372036854775808", "9223372036854775807"],
    "oid": ["0", "4294967295"],
    "real": FLOATS,
    "double precision": [*FLOATS, "5e-324", "1.7976931348623157e308"],
    "numeric(4, 2)": ["-99.99", "0", "0.01"],
    "numeric(38, 10)": ["9" * 28 + "." + "9" * 10, "-0.0000000001"],
    "numeric(3, 5)": ["0.00123", "-0.00999"],
    "numeric(5, -2)": ["9999900", "-100"],
    "numeric(50, 2)": ["1.25", "-7"],
    "numeric": ["0.1", "-123456789012.345", "1e20", "1e-25", "1.100000000000000000000000000000"],
    "money": ["-92233720368547758.08", "0.01"],
    "text": TEXTS,
    "varchar(20)": TEXTS,
    "char(5)": ["", "ab", " é"],
    '"char"': ["a"],
    "name": ["a b"],
    "bytea": ["", "\\x00ff5c"],
    "bit(3)": ["010"],
    "varbit": ["", "1"],
    "uuid": ["00000000-0000-0000-0000-000000000000", "ffffffff-ffff-ffff-ffff-ffffffffffff"],
    "date": ["4713-11-24 BC", "0001-01-01 BC", "5874897-12-31", "infinity", "-infinity"],
    "time": ["00:00", "23:59:59.999999", "24:00"],
    "timetz": ["00:00+15:59", "24:00-15:59"],
    "timestamp": MOMENTS,
    "timestamptz": MOMENTS,
    "interval": ["0", "-1 mon 1 day -00:00:00.000001", "178000000 years", "2562047788 hours"],
    "json": ['{"b": 1,  "a": [1e400], "b": null}', "null"],
    "jsonb": ['{"a": 1.50}', "null"],
    "xml": ["<a>b</a>"],
    "inet": ["10.0.0.1", "10.0.0.1/8", "::1"],
    "cidr": ["10.0.0.1/32"],
    "macaddr": ["08:00:2b:01:02:03"],
    "int4range": ["empty", "(,5]"],
    "tsrange": ["[-infinity,2024-01-01)"],
    "int4multirange": ["{[1,2),[5,)}"],
    "tsvector": ["a:1 b"],
    "pg_lsn": ["FFFFFFFF/0"],
    "mood": ["sad", "it's ok"],
    "point": ["(0.1,-2)"],
}
# These may be refused anywhere.
EDGES = [
    ("numeric(4, 2)", "NaN"),
    ("numeric", "NaN"),
    ("numeric", "-Infinity"),
    ("numeric", "12345678901234567890.123456789"),
    ("numeric", "1e-400"),
    ("numeric(3, 5)", "NaN"),
    ("timestamp", "294276-12-31 23:59:59.999999"),
    ("timestamp", "294247-01-10 04:00:54.775806"),
    ("timestamptz", "294247-01-10 04:00:54.775807"),
    ("integer[]", "{1,NULL}"),
    ("integer[]", "[0:1]={5,6}"),
    ("integer[]", "{{1},{2}}"),
    ("text[]", "[2:2]={a}"),
    ("numeric[]", "{1.5}"),
    ("numeric[]", "[0:0]={1}"),
    ("jsonb[]", '{"{\\"a\\": [1, 2]}",NULL}'),
    ("pair", '(NaN,"{1}")'),
    ("pair", '(1,"[0:0]={1}")'),
    ("box", "(1,1),(0,0)"),
    ("path", "((0,0),(1,1))"),
    ("path", "[(0,0),(1,1)]"),
    *([("interval", "infinity"), ("interval", "-infinity")] if VERSION >= 17 else []),
]
LATER = [("int[]", "{1}", "[0:0]={1}"), ("int[]", "{1}", "{{1}}"), ("timestamptz", "epoch", "294276-01-01")]
LATER += [("numeric(4, 2)", "1", "NaN"), *([("interval[]", "{0}", "{infinity}")] if VERSION >= 17 else [])]
COLUMNS = ["bare", "listed", "nested", "wrapped"]


def create(table, kind, values):
    is_array = kind.endswith("[]")
    source.execute(f"""CREATE TYPE {table}_row AS (field {kind}); CREATE DOMAIN {table}_domain AS {kind};
        CREATE TABLE {table} (id int PRIMARY KEY, bare {kind}, listed {f"{table}_row" if is_array else kind}[],
          nested {table}_row, wrapped {table}_domain)""")
    element = f"ROW(v)::{table}_row" if is_array else "v"
    for number, value in enumerate([*values, None]):
        row = f"SELECT {number}, v, ARRAY[{element}], ROW(v)::{table}_row, v FROM (SELECT %s::text::{kind} AS v) t"
        source.execute(f"INSERT INTO {table} {row}", [value])


def texts(connection, sql):
    result = connection.execute(sql).pgresult
    cells = [result.get_value(row, 0) for row in range(result.ntuples)]
    return [cell if cell is None else cell.decode() for cell in cells]


def is_same(table, column, number, text):
    """By the source's own reading of the text. A dataset has the coordinates of a shape as an array."""
    [(kind,)] = source.execute(
        f"SELECT format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = '{table}'::regclass"
        f" AND attname = '{column}'"
    )
    [own] = texts(source, f"SELECT {column} FROM {table} WHERE id = {number}")
    if own == text or None in (own, text):
        return own == text
    for test in f"{column}::text = %s::text::{kind}::text", f"{column} = %s::text::{kind}":
        try:
            if source.execute(f"SELECT {test} FROM {table} WHERE id = {number}", [text]).fetchone()[0]:
                return True
        except psycopg.Error:
            continue
    return "((" not in own and "),(" in own and re.findall(r"\d+", own) == re.findall(r"\d+", text)


def compare(connection, relation, table, column):
    numbers = texts(source, f"SELECT id FROM {table} ORDER BY id")
    got = texts(connection, f"SELECT {column} FROM {relation} ORDER BY id")
    equal(len(got), len(numbers))
    for number, text in zip(numbers, got):
        own = texts(source, f"SELECT {column} FROM {table} WHERE id = {number}")
        assert is_same(table, column, number, text), f"{relation}.{column} has {text!r} for {own[0]!r}"


def kept_columns(read):
    """Reads fewer and fewer columns, until none is refused."""
    columns = list(COLUMNS)
    while True:
        try:
            read(columns)
            return columns
        except psycopg.Error as error:
            named = [column for column in columns if f'column "{column}"' in str(error)]
            assert named and error.sqlstate, f"the error names no column: {error}"
            columns.remove(named[0])


def as_dataset(server, table, dialect, columns):
    name = f"{table}_{dialect}_{len(columns)}"
    listed = ", ".join(["id", *columns])
    server.execute(f"CREATE DATASET {name} ({listed}) FROM pg.{table} WITH (dialect = '{dialect}')")
    if server is memory:
        server.execute(f"REFRESH DATASET {name}")
    for column in columns:
        compare(server, name, table, column)
    server.execute(f"DROP DATASET {name}")


def as_mirror(table, columns):
    memory.execute(f"CREATE MIRROR {table} ({', '.join(['id', *columns])}) FROM pg.{table}")
    # The same values once more, through the log.
    source.execute(f"INSERT INTO {table} SELECT id + 100, {', '.join(COLUMNS)} FROM {table}")
    failure = f"SELECT error FROM leibrix.mirrors WHERE mirror = '{table}' AND error IS NOT NULL"
    until(lambda: texts(memory, f"SELECT id FROM {table} WHERE id = 100") or equal(texts(memory, failure), []) is None)
    for column in columns:
        compare(memory, table, table, column)


def walk(table, kind, values, required):
    create(table, kind, values)
    ways = {dialect: partial(as_dataset, memory, table, dialect) for dialect in ("postgres", "duckdb")}
    ways |= {"fallback": partial(as_dataset, fallback, table, "postgres"), "mirror": partial(as_mirror, table)}
    for way, read in ways.items():
        name = f"{kind} {values[0] if not required else ''} as {way}"
        check(name, lambda read=read: equal(required - set(kept_columns(read)), set()))


def arrives_later(number, kind, fit, unfit):
    table = f"later{number}"
    source.execute(f"CREATE TABLE {table} AS SELECT 1 AS id, '{fit}'::{kind} AS bare")
    for server in memory, fallback:
        server.execute(f"CREATE DATASET {table} FROM pg.{table} WITH (dialect = 'postgres')")
    memory.execute(f"REFRESH DATASET {table}")
    source.execute(f"UPDATE {table} SET bare = '{unfit}'")
    refused(memory, f"REFRESH DATASET {table}", 'column "bare"')
    refused(fallback, f"SELECT bare FROM {table}", 'column "bare"')


with (
    postgres("wal_level=logical", version=VERSION) as (source, options),
    Server(program, f"{folder}/memory") as memory,
    Server(program, f"{folder}/fallback", "--dataset-memory", "1B") as fallback,
):
    source.execute("CREATE TYPE mood AS ENUM ('sad', 'it''s ok'); CREATE TYPE pair AS (n numeric(4, 2), l int[])")
    for server in memory, fallback:
        server.execute(f"CREATE CATALOG pg WITH ({options})")
    samples = [(kind, values, {"bare", "listed", "wrapped"}) for kind, values in FIT.items()]
    for number, sample in enumerate(samples + [(kind, [value], set()) for kind, value in EDGES]):
        if not chosen or sample[0] in chosen:
            walk(f"t{number}", *sample)
    for number, sample in enumerate(LATER):
        check(f"{sample[2]} fails a refresh and a fallback", partial(arrives_later, number, *sample))

done()
