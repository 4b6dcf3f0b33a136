"""A real Trino as a source: its types, and queries that it answers beside the same over loaded datasets.

  trino_source.py LEIBRIX FOLDER DEPS
"""
import json
import math
import os
import subprocess
import sys
import time
import urllib.request
from functools import partial

import own_server
import duckdb
import psycopg
from check import check, done, equal

program, folder, deps = sys.argv[1:]
PORT, HOME = 17490, f"{deps}/trino/opt/trino-server"
TABLES = ["region", "nation", "supplier", "customer", "part", "partsupp", "orders", "lineitem"]
# A value at Trino, and as psql prints it here.
VALUES = {
    "true": "t", "9223372036854775807": "9223372036854775807", "REAL '0.1'": "0.1", "1e0 / 3": "0.3333333333333333", "nan()": "NaN", "-infinity()": "-Infinity",
    "DECIMAL '1234567890123456789012345678.0123456789'": "1234567890123456789012345678.0123456789", "'é\"\\ 😀'": "é\"\\ 😀", "'null'": "null", "CAST('a' AS char(3))": "a",
    "X'00ff'": "\\x00ff", "DATE '0001-01-01'": "0001-01-01", "TIME '01:02:03.456789'": "01:02:03.456789", "CAST(NULL AS date)": None,
    "TIMESTAMP '2024-02-29 01:02:03.456789'": "2024-02-29 01:02:03.456789", "JSON '{\"a\":[1]}'": '{"a":[1]}', "MAP(ARRAY['k'], ARRAY[1])": '{"k":1}',
    "TIMESTAMP '2024-10-27 00:30:00 UTC' AT TIME ZONE 'Europe/Berlin'": "2024-10-27 00:30:00+00", "ARRAY['a,b', NULL, '\"']": '{"a,b",NULL,"\\""}', "ARRAY[1, 2]": "{1,2}",
    "UUID '12151fd2-7586-11e9-8f9e-2a86e4085a59'": "12151fd2-7586-11e9-8f9e-2a86e4085a59", "IPADDRESS '10.0.0.1'": "10.0.0.1",
    "CAST(ROW(TIMESTAMP '2024-01-01 00:00:00 UTC', 1) AS ROW(seen timestamp(0) with time zone, n int))":
        '{"seen":"2024-01-01 00:00:00 UTC","n":1}',
    "ARRAY[ARRAY[UUID '12151fd2-7586-11e9-8f9e-2a86e4085a59']]": '[["12151fd2-7586-11e9-8f9e-2a86e4085a59"]]',
    "MAP(ARRAY[DATE '2024-01-01'], ARRAY[X'00ff'])": '{"2024-01-01":"AP8="}',
}
# A query, and what Trino must be asked for it.
QUERIES = {
    "SELECT date_trunc('week', o_orderdate), count(DISTINCT o_custkey), avg(o_totalprice) FROM orders GROUP BY 1 ORDER BY 1": "GROUP BY",
    "SELECT o_orderkey FROM orders ORDER BY nullif(o_orderstatus, 'F') DESC NULLS FIRST, 1 LIMIT 5 OFFSET 3": "LIMIT 8",
    "SELECT o_orderkey / 2 FROM orders WHERE o_orderkey < 40 AND md5(o_comment) > '8' ORDER BY 1": "'40'",
    "SELECT n_name, count(o_orderkey) FROM nation JOIN customer ON c_nationkey = n_nationkey LEFT JOIN orders ON o_custkey = c_custkey GROUP BY 1 ORDER BY 1": "LEFT JOIN",
    "SELECT count(*), min(o_orderdate) FROM recent": "1998-06-01",
    "SELECT DISTINCT o_orderstatus FROM orders WHERE o_comment LIKE '%''%' ORDER BY 1": "DISTINCT",
}


def start_trino():
    os.makedirs(f"{folder}/plugin")
    os.makedirs(f"{folder}/etc/catalog")
    catalogs = {"tpch": "tpch.column-naming=STANDARD\ntpch.double-type-mapping=DECIMAL", "memory": ""}
    for name, more in catalogs.items():
        os.symlink(f"{HOME}/plugin/{name}", f"{folder}/plugin/{name}")
        with open(f"{folder}/etc/catalog/{name}.properties", "w") as file:
            file.write(f"connector.name={name}\n{more}")
    settings = ["node.environment=test", "node.bind-ip=127.0.0.1", "node.internal-address=127.0.0.1", f"http-server.http.port={PORT}", f"discovery.uri=http://127.0.0.1:{PORT}"]
    command = [f"{deps}/trino/bin/java", "-Xmx2G", "-XX:+UseG1GC", "-XX:TieredStopAtLevel=1", *[f"-D{text}" for text in settings], "-cp", f"{HOME}/lib/*", "io.trino.server.TrinoServer"]
    return subprocess.Popen(command, cwd=folder, stdout=open(f"{folder}/trino.log", "w"), stderr=subprocess.STDOUT)


def at_trino(sql):
    def ask(uri, body=None):
        return json.load(urllib.request.build_opener(urllib.request.ProxyHandler({})).open(urllib.request.Request(uri, body, {"X-Trino-User": "test"})))

    page = ask(f"http://127.0.0.1:{PORT}/v1/statement", sql.encode())
    while "nextUri" in page:
        page = ask(page["nextUri"])
    assert "error" not in page, page["error"]["message"]


def refusal(server, sql):
    try:
        server.execute(sql)
    except psycopg.Error as error:
        return str(error)
    return ""


def types():
    at_trino("CREATE VIEW memory.default.types AS SELECT " + ", ".join(f"{value} AS c{place}" for place, value in enumerate(VALUES)))
    near.execute('CREATE DATASET types FROM memory."default".types WITH (fallback = false)')
    near.execute("REFRESH DATASET types")
    result = near.execute("TABLE types").pgresult
    cells = [result.get_value(0, place) for place in range(len(VALUES))]
    return equal({value: cell for (value, text), cell in zip(VALUES.items(), cells) if (cell and cell.decode()) != text}, {})


def compare(sql, sent, parameters=None):
    route = " ".join(value for _, value in far.execute("EXPLAIN ROUTE " + sql, parameters))
    assert "at catalog tpch" in route and sent in route, route
    rows, wanted = (server.execute(sql, parameters).fetchall() for server in (far, near))
    equal(len(rows), len(wanted))
    for got, want in zip(sum(rows, ()), sum(wanted, ())):
        assert got == want or isinstance(want, float) and math.isclose(got, want), f"{got} for {want}"


trino = start_trino()
try:
    while "SERVER STARTED" not in (log := open(f"{folder}/trino.log").read()):
        assert trino.poll() is None, log[-500:]
        time.sleep(1)
    # No large table fits the memory of the second.
    with own_server.Server(program, f"{folder}/near") as near, own_server.Server(program, f"{folder}/far", "--dataset-memory", "1KB") as far:
        for server in (near, far):
            for name in ("tpch", "memory"):
                server.execute(f"CREATE CATALOG {name} WITH (type = 'trino', uri = 'http://127.0.0.1:{PORT}', catalog_name = '{name}')")
            for name in TABLES:
                server.execute(f"CREATE DATASET {name} FROM tpch.tiny.{name} WITH (refresh = '1h')")
            server.execute("CREATE DATASET recent FROM tpch.tiny.orders WITH (time_column = 'o_orderdate', granularity = 'month', retain = '3 months', refresh = '1h')")
        check("tables are loaded", lambda: [near.execute(f"REFRESH DATASET {name}") for name in [*TABLES, "recent"]])
        check("every type keeps its value", types)
        check("a table that is not there", lambda: "has no table" in refusal(near, "CREATE DATASET x FROM memory.a.b"))
        check("no password in plain text", lambda: "https" in refusal(near, "CREATE CATALOG x WITH (type = 'trino', uri = 'http://127.0.0.1:1', catalog_name = 'a', password = 'b')"))
        for sql, sent in QUERIES.items():
            check(f"Trino is asked for {sent}", partial(compare, sql, sent))
        check("parameters are sent as constants",
              partial(compare, "SELECT count(*) FROM orders WHERE o_orderkey < %s", "77", [77]))
        duck = duckdb.connect(config={"allow_unsigned_extensions": True})
        for number, sql in duck.execute(f"LOAD '{deps}/duckdb/extensions/tpch.duckdb_extension'; FROM tpch_queries()").fetchall():
            check(f"TPC-H {number}", partial(compare, sql, ""))
        trino.kill()
        check("Trino is gone: loaded datasets serve", lambda: equal(near.execute("SELECT count(*) FROM lineitem").fetchall(), [(60175,)]))
        check("Trino is gone: the others say so", lambda: "does not answer" in refusal(far, "SELECT count(*) FROM lineitem"))
finally:
    trino.kill()
done()
