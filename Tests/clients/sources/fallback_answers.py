"""A source answers as memory does: seeded conditions on edge values, over each kind of source and Iceberg's transforms.

One server holds each table, and the other has no room for it. A dataset's own WHERE must choose the same rows.

  fallback_answers.py LEIBRIX FOLDER [SOURCE…]      LEIBRIX_SEED gives other conditions.
"""

import datetime as dt
import decimal
import os
import random
import sys
import unittest
from functools import partial

from check import check, checked, done, equal, sized
from iceberg_commits import commit, data_file, with_ids
from imports import iceberg, option_list, refused, rows
from lakes import UTC, duckdb, psycopg, root
from own_server import Server
from source_servers import LOCALES, mariadb, postgres

# isort: split
import pyarrow as pa
import pyarrow.parquet as pq
from deltalake import write_deltalake
from pyiceberg import transforms
from pyiceberg.conversions import to_bytes
from pyiceberg.partitioning import _to_partition_representation as stored_value

program, folder, *chosen = sys.argv[1:]
SEED = int(os.environ.get("LEIBRIX_SEED", "1"))
print(f"seed {SEED}")

TIMES = ["1965-05-10 12:00", "1965-05-31 23:59:59.999999", "1969-12-31 23:59:59.9995", "1970-01-01 00:00"]
TIMES = [dt.datetime.fromisoformat(text) for text in TIMES + ["2024-02-29 10:00:00.0004", "2024-03-01 00:00"]]
NAN, INFINITY = float("nan"), float("inf")
# By column: Arrow's type, PostgreSQL's, MySQL's, and the values.
COLUMNS = {
    "n": (pa.int64(), "bigint", "bigint", [-(2**62), -11, -1, 0, 9, 2**62]),
    "f": (pa.float64(), "float8", "double", [NAN, -INFINITY, -0.0, 0.1, 19.99, INFINITY]),
    "r": (pa.float32(), "real", "float", [NAN, -1.5, 0.0, 0.1, 19.99, 25.0]),
    "m": (pa.decimal128(9, 2), "numeric(9, 2)", "decimal(9, 2)", ["-10.05", "-0.01", "0", "0.99", "10.65", "14.20"]),
    "w": (pa.decimal128(30, 2), "numeric(30, 2)", "decimal(30, 2)", [f"{10**20 + n}.01" for n in range(6)]),
    "s": (pa.string(), 'text COLLATE "und-x-icu"', "varchar(50)", ["Void", "void", "void ", "a\\b", "é😀", "z" * 40]),
    "b": (pa.bool_(), "boolean", "boolean", [True, False] * 3),
    "d": (pa.date32(), "date", "date", [time.date() for time in TIMES]),
    "ts": (pa.timestamp("us"), "timestamp", "datetime(6)", TIMES),
    "tz": (pa.timestamp("us", "UTC"), "timestamptz", "datetime(6)", [time.replace(tzinfo=UTC) for time in TIMES]),
}
for name in "m", "w":
    COLUMNS[name][3][:] = map(decimal.Decimal, COLUMNS[name][3])
CONSTANTS = {name: [str(value) for value in column[3]] for name, column in COLUMNS.items()}
CONSTANTS["ts"] += ["1965-05-10 00:00", "1969-12-31 12:00", "2024-02-29 10:00", "2024-02-29 10:00:00.0002", "infinity"]
CONSTANTS["tz"], CONSTANTS["s"] = CONSTANTS["ts"], CONSTANTS["s"] + ["", "VOID", "vo"]
CONSTANTS["d"] += ["1965-05-01", "-infinity"]
# Types that only one of the databases has. With them its table is scanned, and gets no part of the statement.
CONSTANTS |= {"address": ["10.0.0.1", "x"], "padded": ["a", "a "], "y": ["5", "1950", "2005"], "choice": ["1", "b"]}


def make_rows():
    """In files of three rows, of which the first have only one value in each column."""
    draw = random.Random(SEED)
    cells = {"id": pa.array(range(24), pa.int32())}
    for name, (kind, _, _, values) in COLUMNS.items():
        mixed = draw.sample(values * 2, 12) + [None] * 3
        cells[name] = pa.array([values[0]] * 3 + [values[4]] * 3 + [None] * 3 + draw.sample(mixed, 15), kind)
    return pa.table(cells)


ROWS = make_rows()
FILES = [ROWS.slice(start, 3) for start in range(0, len(ROWS), 3)]


def parquet(files):
    path = f"{folder}/parquet{len(files)}"
    os.makedirs(f"{path}/t")
    for number, file in enumerate(files):
        pq.write_table(file, f"{path}/t/{number}.parquet", row_group_size=3)
    return option_list(type="parquet", uri=path), "t"


def delta(**options):
    path = f"{folder}/delta{len(options)}"
    for file in FILES:
        write_deltalake(f"{path}/t", file, mode="append", **options)
    return option_list(type="delta", uri=path), "t"


def ducklake():
    writer = duckdb.connect(config={"autoinstall_known_extensions": False})
    writer.execute(f"LOAD '{root}/.deps/duckdb/extensions/ducklake.duckdb_extension'")
    writer.execute(f"ATTACH 'ducklake:{folder}/lake.ducklake' AS l (DATA_INLINING_ROW_LIMIT 0)")
    for number, file in enumerate(FILES):
        writer.register("file", file)
        writer.execute("INSERT INTO l.t FROM file" if number else "CREATE TABLE l.t AS FROM file")
    writer.close()
    return option_list(type="ducklake", uri=f"{folder}/lake.ducklake"), "t"


def bounds(table, file, choose):
    """Without NaN, as the specification says, and with times cut to milliseconds, as some writers have them."""
    found = {}
    for field in table.schema().fields:
        values = [value for value in file[field.name].to_pylist() if value is not None and value == value]
        if values:
            value = stored_value(field.field_type, choose(values))
            value = int(value / 1000) * 1000 if field.name in ("ts", "tz") else value
            found[field.field_id] = to_bytes(field.field_type, value)
    return found


def iceberg_table(name, **fields):
    """A partitioned table has a file for each row."""
    table = iceberg(f"{folder}/{name}").create_table("ns.t", ROWS.schema)
    with table.update_spec() as spec:
        for column, transform in fields.items():
            spec.add_field(column, transforms.parse_transform(transform), f"{column}_part")
    files = []
    for file in [ROWS.slice(row, 1) for row in range(len(ROWS))] if fields else FILES:
        partition = []
        for field in table.spec().fields:
            source = table.schema().find_field(field.source_id)
            value = stored_value(source.field_type, file[source.name][0].as_py())
            partition.append(field.transform.transform(source.field_type)(value))
        stated = {"lower_bounds": bounds(table, file, min), "upper_bounds": bounds(table, file, max)}
        files.append(data_file(table, with_ids(table, file), partition, **stated))
    # The list of manifests has a summary of each one's partitions.
    for start in range(0, len(files), 6):
        commit(table, *files[start : start + 6])
    return option_list(type="iceberg", uri=f"{folder}/{name}"), "ns.t"


def insertions(literal):
    return ", ".join(f"({', '.join(map(literal, row.values()))})" for row in ROWS.to_pylist())


def mysql_literal(value):
    if value is None or isinstance(value, float) and not -INFINITY < value < INFINITY:
        return "NULL"
    text = str(int(value) if isinstance(value, bool) else value).removesuffix("+00:00")
    return "'" + text.replace("\\", "\\\\") + "'"


def definition(place):
    return ", ".join(["id int", *(f"{name} {column[place]}" for name, column in COLUMNS.items())])


POSTGRES = f"""CREATE TABLE t ({definition(1)});
    INSERT INTO t VALUES {insertions(lambda value: "NULL" if value is None else f"'{value}'")};
    CREATE TABLE scanned AS SELECT *, ('10.0.0.' || id % 3)::inet AS address, 'a'::char(3) AS padded FROM t"""
MYSQL = f"""SET sql_mode = ''; CREATE TABLE t ({definition(2)}); INSERT INTO t VALUES {insertions(mysql_literal)};
    CREATE TABLE olap AS SELECT * FROM t; ALTER TABLE olap DROP b;
    UPDATE t SET d = '0000-00-00', ts = '0000-00-00' WHERE id = 7; CREATE TABLE scanned AS SELECT * FROM t;
    ALTER TABLE scanned ADD y year, ADD choice enum('b', '1', 'a'); ALTER TABLE t DROP b;
    UPDATE scanned SET y = 1950 + id * 5, choice = id % 3 + 1"""


def condition(draw, column):
    first, second = (f"'{value}'" for value in draw.sample(CONSTANTS[column], 2))
    forms = [f"{column} {operator} {first}" for operator in ("=", "<>", "<", "<=", ">", ">=", ">", "=")]
    forms += [f"{column} BETWEEN {first} AND {second}", f"{column} IN ({first}, {second})"]
    forms += [f"({column} < {first} OR {column} = {second})", f"{column} IS {draw.choice(['', 'NOT '])}NULL"]
    return draw.choice(forms)


def statements(draw, name, column):
    """Each branch has a scan of its own."""
    filters = [f"SELECT $${condition(draw, column)}$$" for _ in range(sized(12, 60))]
    yield " UNION ALL ".join(f"{head}, id FROM {name} WHERE {head[9:-2]}" for head in filters) + " ORDER BY 1, 2"
    order = draw.choice(["", "DESC"]) + draw.choice([" NULLS FIRST", " NULLS LAST"])
    others = [
        f"SELECT id FROM {name} ORDER BY {column} {order}, id LIMIT 8",
        f"SELECT count(*), count({column}), min({column}) = max({column}), max({column})::text FROM {name}",
        f"SELECT count(*), min(id) FROM {name} GROUP BY {column} ORDER BY 2",
        f"SELECT a.id, b.id FROM {name} a JOIN {name} b USING ({column}) WHERE b.id = {draw.randrange(24)} ORDER BY 1",
        f"WITH c AS NOT MATERIALIZED (SELECT * FROM {name}) SELECT id FROM c WHERE {condition(draw, column)}"
        f" UNION ALL SELECT -id FROM c WHERE {condition(draw, column)} ORDER BY 1",
    ]
    yield from draw.sample(others[2:] if column == "b" else others, sized(2, 3))


def answers_alike(name, sql):
    got, wanted = rows(fallback, sql), rows(memory, sql)
    assert got == wanted, f"{name}: {sorted(set(got) ^ set(wanted)) or (got, wanted)} of {sql[:200]}"


def loads_alike(name, source, where):
    memory.execute(f"CREATE OR REPLACE DATASET part FROM {source} WHERE {where} WITH (dialect = 'duckdb')")
    memory.execute("REFRESH DATASET part")
    wanted = rows(memory, f"SELECT id FROM {name} WHERE {where} ORDER BY 1")
    equal(rows(memory, "SELECT id FROM part ORDER BY 1"), wanted)
    memory.execute("DROP DATASET part")


def compare(name, options, table):
    draw, source = random.Random(f"{SEED} {name}"), f"{name}.{table}"
    dialect = draw.choice(["postgres", "duckdb"])
    for server in memory, fallback:
        server.execute(f"CREATE CATALOG {name} WITH {options}")
        server.execute(f"CREATE DATASET {name} FROM {source} WITH (dialect = '{dialect}')")
    memory.execute(f"REFRESH DATASET {name}")
    memory.execute(f"CREATE DATASET {name}_whole FROM {source} WITH (dialect = 'duckdb'); REFRESH DATASET {name}_whole")
    check(f"{name} is not in memory", lambda: "source" in str(rows(fallback, f"EXPLAIN ROUTE SELECT id FROM {name}")))
    columns = [column.name for column in memory.execute(f"SELECT * FROM {name} LIMIT 0").description[1:]]
    for column in columns:
        for sql in statements(draw, name, column):
            check(f"{name}.{column}: {sql[:60]}", partial(answers_alike, name, sql))
    for column in draw.sample(columns, sized(4, len(columns))):
        where = condition(draw, column)
        check(f"{name} WHERE {where}", partial(loads_alike, f"{name}_whole", source, where))


def composites():
    """a field with a collation of its own is not ordered by another"""
    with psycopg.connect(database.info.dsn, dbname="names", autocommit=True) as names:
        names.execute("""CREATE TYPE code AS (word text COLLATE "C"); CREATE TYPE tag AS (n int, inner_code code);
            CREATE TYPE label AS (word text);
            CREATE TABLE tags AS SELECT ROW(1, ROW(name))::tag AS t, ROW(name)::label AS l FROM shops""")
    options = of_postgres.replace("/postgres'", "/names'")
    memory.execute(f"CREATE CATALOG names WITH ({options})")
    memory.execute("IMPORT DATASETS FROM names WITH (keep_collations = true)")
    memory.execute("REFRESH DATASET tags")
    refused(memory, "SELECT min(((t).inner_code).word) FROM tags", "collation")
    both = 'SELECT min(((t).inner_code).word COLLATE "C"), min((l).word) FROM tags'
    equal(rows(memory, both), [("Zeta", "bodega")])


def collated():
    """a source answers for a collated dataset unless the statement needs the collation"""
    database.execute(f"CREATE DATABASE names {LOCALES['glibc']}")
    with psycopg.connect(database.info.dsn, dbname="names", autocommit=True) as names:
        names.execute("CREATE TABLE shops (id, name) AS VALUES (1, 'Zeta'), (2, 'bodega')")
    options = of_postgres.replace("/postgres'", "/names'")
    fallback.execute(f"CREATE CATALOG names WITH ({options})")
    fallback.execute("IMPORT DATASETS FROM names WITH (keep_collations = true)")
    for query in "max(name) FROM shops", "name FROM shops ORDER BY 1", "id FROM shops WHERE name < 'M'":
        refused(fallback, f"SELECT {query}", "en_US", 'COLLATE "C"')
    with unittest.TestCase().assertRaisesRegex(psycopg.Error, "en_US"):
        fallback.execute("SELECT id FROM shops WHERE name < %s", ["M"])
    equal(rows(fallback, 'SELECT max(name COLLATE "C") FROM shops;'), [("bodega",)])
    counted = "SELECT id, count(*) FROM shops WHERE name = %s AND id > %s GROUP BY 1 ORDER BY 2 DESC"
    equal(fallback.execute(counted, ["Zeta", 0]).fetchall(), [(1, 1)])


def dates_as_timestamps():
    """a timestamp is not cut to the dates that one file has"""
    os.makedirs(f"{folder}/mixed/t")
    for name, value in ("dates", dt.date(2020, 1, 1)), ("times", dt.datetime(2020, 1, 1, 12)):
        pq.write_table(pa.table({"v": [value]}), f"{folder}/mixed/t/{name}.parquet")
    fallback.execute(f"CREATE CATALOG mixed WITH (type = 'parquet', uri = '{folder}/mixed')")
    fallback.execute("CREATE DATASET mixed FROM mixed.t")
    equal(fallback.execute("SELECT count(v) FROM mixed WHERE v < '2020-01-01 13:00'").fetchone(), (2,))


with (
    postgres() as (database, of_postgres),
    mariadb(MYSQL) as of_mysql,
    Server(program, f"{folder}/memory") as memory,
    Server(program, f"{folder}/fallback", "--dataset-memory", "1B") as fallback,
):
    database.execute(POSTGRES)
    SOURCES = {
        "one_file": partial(parquet, [ROWS]),
        "files": partial(parquet, FILES),
        "delta": delta,
        "delta_parts": partial(delta, partition_by=["d"]),
        "ducklake": ducklake,
        "iceberg": partial(iceberg_table, "plain"),
        "months": partial(iceberg_table, "months", ts="month", tz="day", d="month", m="truncate[50]", s="truncate[2]"),
        "hours": partial(iceberg_table, "hours", ts="hour", tz="year", d="year", n="truncate[10]", f="identity"),
        "buckets": partial(iceberg_table, "buckets", **dict.fromkeys(["ts", "d", "n", "m", "s"], "bucket[4]")),
        "identities": partial(iceberg_table, "identities", **dict.fromkeys(["ts", "d", "n", "s", "b"], "identity")),
        "pg": lambda: (f"({of_postgres})", "t"),
        "pg_scanned": lambda: (f"({of_postgres})", "scanned"),
        "my": lambda: (f"({of_mysql})", "t"),
        # MariaDB stands in for StarRocks, which has no zero dates.
        "starrocks": lambda: (f"({of_mysql.replace(repr('mysql'), repr('starrocks'))})", "olap"),
        "my_scanned": lambda: (f"({of_mysql})", "scanned"),
    }
    for name, make in SOURCES.items():
        if name in chosen or not chosen:
            compare(name, *make())
    checked(collated)
    checked(composites)
    checked(dates_as_timestamps)

done()
