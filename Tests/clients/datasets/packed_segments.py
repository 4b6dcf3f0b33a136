"""Every reader of packed columns answers as DuckDB does: scans, kernels, joins, indexes, tables and restarts.

usage: packed_segments.py LEIBRIX FOLDER
"""
import os
import sys
from functools import partial

from check import check, checked, done, equal
from lakes import duckdb
from own_server import Server

program, folder = sys.argv[1:]
os.makedirs(f"{folder}/lake", exist_ok=True)
duckdb.sql(f"""COPY (SELECT i * 3 AS id, md5(i::text) AS key, (i % 7)::int AS kind,
    TIMESTAMP '2026-01-01' + to_seconds(i * 9 + (hash(i) % 50)::int) AS ts, md5((hash(i) % 30)::text)::uuid AS site,
    CASE WHEN i % 11 > 0 THEN (hash(i // 9) >> 1)::bigint END AS visit, (hash(i, 1) % 9 / 4)::real AS stars,
    CASE WHEN i % 13 > 0 THEN (hash(i, 2) % 4000000)::int / 4 END AS amount, md5((hash(i, 3) % 40000)::text) AS buyer,
    CASE WHEN i % 17 > 0 THEN 'parcel ' || hash(i, 4) % 99999 || ' has left the dépôt at gate ' || i % 40 END AS note
    FROM range(130000) r(i)) TO '{folder}/lake/facts.parquet';
    COPY (SELECT md5(i::text) AS buyer, 'the buyer with the number ' || i AS name FROM range(39000) r(i))
    TO '{folder}/lake/buyers.parquet'""")
SITE = "md5('3')::uuid"
VISITS = duckdb.sql("SELECT (hash(5::bigint) >> 1)::bigint, (hash(13000::bigint) >> 1)::bigint").fetchone()
QUERIES = [
    "SELECT md5(string_agg(concat_ws('|', id, key, ts, site, visit, (stars * 4)::int, (amount * 4)::int, note),"
    " '' ORDER BY id)) FROM {} WHERE kind = 3",
    "SELECT kind, count(visit), sum(amount), sum(stars::float8), max(stars), min(ts), max(id)"
    " FROM {} GROUP BY 1 ORDER BY 1",
    "SELECT kind, min(note), max(note), max(key) FROM {} GROUP BY 1 ORDER BY 1",
    f"SELECT date_trunc('day', ts), count(DISTINCT visit), count(DISTINCT buyer) FROM {{}} WHERE site = {SITE}"
    " GROUP BY 1 ORDER BY 1",
    f"SELECT site, count(*) FROM {{}} WHERE site <> {SITE} AND ts BETWEEN '2026-01-03 10:11:12' AND '2026-01-09'"
    " GROUP BY 1 ORDER BY 1",
    f"SELECT count(*), sum(id) FROM {{}} WHERE visit IN {VISITS} OR id IN (3, 300000, 4) OR amount > 999000.25",
    f"SELECT count(*) FROM {{}} WHERE visit <> {VISITS[0]} AND id NOT BETWEEN 7000 AND 9000 AND stars < 1",
    "SELECT note, count(*) FROM {} WHERE note LIKE '%gate 7' GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 5",
    "SELECT name, count(*), max(note) FROM {} JOIN buyers USING (buyer) GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 5",
    "SELECT id, note FROM {} ORDER BY ts DESC, id LIMIT 3",
    *(f"SELECT * FROM {{}} WHERE key = md5('{row}')" for row in (0, 17, 99, 65536, 122879)),
]
CHANGES = """UPDATE copied SET kind = 9 WHERE key = md5('99'); UPDATE copied SET amount = 1 WHERE id % 3000 = 0;
    DELETE FROM copied WHERE key = md5('65536')"""
SETUP = f"""CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{folder}/lake', dialect = 'postgres');
    CREATE DATASET facts FROM lake.facts WITH (time_column = 'ts', granularity = 'month'); REFRESH DATASET facts;
    CREATE DATASET buyers FROM lake.buyers; REFRESH DATASET buyers;
    CREATE TABLE copied AS SELECT * FROM facts ORDER BY id;
    CHECKPOINT; ALTER TABLE copied ADD PRIMARY KEY (key); {CHANGES}"""
# Without the packed encodings the rows take more.
PLAIN_BYTES = 17_000_000
OPTIONS = ("--result-cache", "0", "--auto-rollups=false")


def set_up(server):
    for sql in SETUP.split(";"):
        server.execute(sql)


def answers(server, relation):
    return [server.execute(sql.replace("{}", relation)).fetchall() for sql in QUERIES]


def compare(server, relation):
    for sql, got, want in zip(QUERIES, answers(server, relation), wanted[relation]):
        assert got == want, f"{sql}: expected {want[:2]}, got {got[:2]}"


def segment_bytes(part):
    """Of the files of datasets, or of tables."""
    found = [f"{root}/{file}" for root, _, files in os.walk(f"{folder}/packed/data") for file in files]
    segments = [path for path in found if path.endswith(".segment") and f"/{part}/" in path[len(folder) :]]
    return sum(map(os.path.getsize, segments))


duckdb.sql(f"""CREATE TABLE facts AS FROM '{folder}/lake/facts.parquet'; CREATE TABLE copied AS FROM facts;
    CREATE TABLE buyers AS FROM '{folder}/lake/buyers.parquet'; {CHANGES}""")
wanted = {relation: answers(duckdb, relation) for relation in ("facts", "copied")}

with Server(program, f"{folder}/packed", *OPTIONS) as packed:
    set_up(packed)
    for part in "segments", "tables":
        check(f"packed {part} are small", partial(equal, 0 < segment_bytes(part) < PLAIN_BYTES / 2, True))
    # Later rounds read the ids, indexes and memos that the first has built.
    for mode in "off", "on", "on":
        packed.execute(f"SET acceleration = {mode}")
        for relation in wanted:
            check(f"{relation} with acceleration {mode}", partial(compare, packed, relation))


@checked
def _():
    """after a kill, packed files are verified and read"""
    with Server(program, f"{folder}/packed", *OPTIONS) as again:
        for relation in wanted:
            compare(again, relation)


done()
