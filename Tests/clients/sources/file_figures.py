"""What text files cost to load in 1 GB: a million rows beside DuckDB, 1,600 columns, many small files, and input beyond
the limits. The ratios that are checked are of processor time, which other work on the machine changes least.

  file_figures.py LEIBRIX FOLDER [large|wide|many|limits]...
"""
import gzip
import statistics
import sys
import time

from check import check, done, equal
from imports import catalog, count, load, refused, write
from lakes import duckdb
from own_server import Server

program, folder, *chosen = sys.argv[1:]
lake = f"{folder}/lake"


def cost(action, processor_seconds):
    """Processor seconds and elapsed seconds."""
    before, start = processor_seconds(), time.monotonic()
    action()
    return processor_seconds() - before, time.monotonic() - start


def cost_of_load(table, rows):
    """In a new server, which has no profile of the files yet."""
    with Server(program, f"{folder}/{time.monotonic_ns()}", "--memory", "1GB") as server:
        files, names = catalog(server, type="files", uri=lake), []
        load(server, f"{files}.first")
        spent = cost(lambda: names.append(load(server, f"{files}.{table}")), server.processor_seconds)
        equal(count(server, names[0]), rows)
        return spent


def compare(title, one, other, ratio_max, rounds):
    costs = [(*one(), *other()) for _ in range(rounds)]
    processor, elapsed, other_processor, other_elapsed = map(statistics.median, zip(*costs))
    print(f"     {title}: processor {processor:.2f} s / {other_processor:.2f} s = {processor / other_processor:.1f}, "
          f"elapsed {elapsed:.2f} s / {other_elapsed:.2f} s = {elapsed / other_elapsed:.1f}")
    return processor <= ratio_max * other_processor


def large():
    """a million rows load within 3 times DuckDB's read_csv into a table"""
    duckdb.sql(f"""COPY (SELECT i AS id, TIMESTAMP '2024-01-01' + to_seconds(i * 30) AS created_at,
        'customer ' || hash(i) % 50000 AS customer, ['DE', 'FR', 'US', 'JP'][1 + i % 4] AS country,
        hash(i, 1) % 20 AS quantity, (hash(i, 2) % 100000 / 100)::numeric(9, 2) AS amount
        FROM range(1000000) r(i)) TO '{lake}/large.csv'""")

    def peer():
        sql = f"CREATE TABLE t AS FROM read_csv('{lake}/large.csv')"
        with duckdb.connect() as connection:
            return cost(lambda: connection.sql(sql), time.process_time)

    return compare("Leibrix / DuckDB", lambda: cost_of_load("large", 1_000_000), peer, 3, rounds=3)


def wide():
    """1,600 columns of 5,000 rows load in 1 GB"""
    cells = ["{}", "{}.25", "text {}", "2024-01-31"]
    lines = [",".join(f"c{i}" for i in range(1_600))]
    lines += [",".join(cells[i % 4].format(row * i % 997) for i in range(1_600)) for row in range(5_000)]
    write(lake, {"wide.csv": "\n".join(lines) + "\n"})
    print("     processor {:.2f} s, elapsed {:.2f} s".format(*cost_of_load("wide", 5_000)))


def many():
    """10,000 small files take at most 15 times as long as 1,000"""
    for files in 1_000, 10_000:
        write(lake, {f"many{files}/{i}.csv": f"id,day,amount\n{i},2024-01-31,{i}.50\n" for i in range(files)})
    return compare("10,000 / 1,000", lambda: cost_of_load("many10000", 10_000), lambda: cost_of_load("many1000", 1_000),
                   15, rounds=1)


def limits():
    """input beyond a limit is refused by the limit's name"""
    beyond = {
        "line.csv.gz": (gzip.compress(b"a\n") + gzip.compress(b"x" * 10**7, 1) * 100, "2 MB"),
        "record.jsonl.gz": (gzip.compress(b'{"a":"') + gzip.compress(b"x" * 10**7, 1) * 100, "16 MB"),
        "columns.csv": (",".join(f"c{i}" for i in range(20_000)) + "\n", "1600 columns"),
        "keys.json": ("{" + ",".join(f'"c{i}":1' for i in range(20_000)) + "}\n", "1600 columns"),
        "deep.json": ('{"a":' + "[" * 200_000 + "]" * 200_000 + "}", "1024 levels"),
    }
    write(lake, {name: content for name, (content, _) in beyond.items()})
    with Server(program, f"{folder}/limits", "--memory", "1GB") as server:
        files = catalog(server, type="files", uri=lake)
        for name, (_, limit) in beyond.items():
            sql = f'CREATE DATASET x FROM {files}."{name}"'
            spent, _ = cost(lambda sql=sql, limit=limit: refused(server, sql, limit), server.processor_seconds)
            print(f"     {name}: processor {spent:.2f} s")


write(lake, {"first.csv": "id\n1\n"})
for figure in large, wide, many, limits:
    if not chosen or figure.__name__ in chosen:
        check(figure.__doc__, figure)
done()
