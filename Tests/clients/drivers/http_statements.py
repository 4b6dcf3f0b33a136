"""Parameters and rows over HTTP mean what they do in a statement, and an answer that broke off is an error.

http_statements.py EXECUTABLE serve|tenant|gateway
"""

import atexit
import base64
import http.client
import json
import socket
import sys

from check import checked, done, equal
from deployment import PASSWORD, Deployment, refused

server = Deployment(*sys.argv[1:])
atexit.register(server.close)
LOGIN = base64.b64encode(f"ana:{PASSWORD}".encode()).decode()
ZONE = "America/Los_Angeles"


def post(path, body, media="application/json", accept="*/*", version="1.1"):
    head = f"POST {path} HTTP/{version}\r\nHost: localhost\r\nAuthorization: Basic {LOGIN}\r\nAccept: {accept}\r\n"
    # Shorter than the server's idle timeout, which would end a broken answer too.
    with socket.create_connection(("127.0.0.1", server.ports["http"]), timeout=50) as connection:
        connection.sendall(f"{head}Content-Type: {media}\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
        with http.client.HTTPResponse(connection) as response:
            response.begin()
            content = response.read()
            assert response.status < 300, content
            return content


def rows(sql, *parameters, **settings):
    return json.loads(post("/query", json.dumps({"sql": sql, "params": parameters, "settings": settings})))["rows"]


@checked
def zone_of_parameters():
    """a time without an offset is in the session's zone"""
    server.execute("""CREATE TABLE sales (sold_at timestamptz, amount int);
        INSERT INTO sales
        VALUES ('2026-03-01 20:00-08', 1), ('2026-03-02 10:00-08', 10), ('2026-03-02 20:00-08', 100)""")
    total = "SELECT sum(amount) FROM sales WHERE "
    equal(rows(total + "sold_at >= $1 AND sold_at < $2", "2026-03-02", "2026-03-03", TimeZone=ZONE), [[110]])
    equal(rows(total + "sold_at = ANY($1)", ["2026-03-02 10:00", "2026-03-02 04:00Z"], TimeZone=ZONE), [[11]])
    rows("INSERT INTO sales VALUES ($1, 1000)", "2026-03-02 09:00", TimeZone=ZONE)
    equal(rows(total + "sold_at = '2026-03-02 09:00-08'"), [[1000]])


@checked
def zone_of_rows():
    """ingested rows are in the user's zone"""
    server.execute("CREATE TABLE visits (id int, seen timestamptz, plain timestamp, earlier timestamptz[])")
    server.execute(f"ALTER USER ana SET TimeZone = '{ZONE}'")
    nine = "2026-03-02 09:00"
    post("/sources/visits", json.dumps({"id": 1, "seen": nine, "plain": nine, "earlier": [nine]}))
    post("/sources/visits", f"id,seen\n2,2026-07-01\n3,{nine}Z\n4,02.03.2026 09:00\n", "text/csv; dates=dmy")
    hours = "SELECT hour(seen), hour(plain), hour(earlier[1]) FROM visits ORDER BY id"
    equal(rows(hours, TimeZone="UTC"), [[17, 9, 17], [7, None, None], [9, None, None], [17, None, None]])
    equal(rows("SELECT count(*) FROM visits WHERE seen = $1", nine), [[2]])


@checked
def numbers():
    """a JSON number is a number, unless its place needs a text"""
    server.execute("CREATE TABLE codes (code text, n int); INSERT INTO codes VALUES ('007', 9), ('x', 9)")
    rows("INSERT INTO codes VALUES ($1, greatest($2, $3))", 7, 9, 10)
    for sql, parameters, wanted in (
        ("greatest($1, $2), least($3, $4)", (9, 10, 9.5, 10), [10, 9.5]),
        ("greatest($1, $2)", ("9", "10"), ["9"]),
        ("$1 < $2, $3, $4, $5 = $6", (9, 10, 2**40, True, 1, 1.0), [True, 2**40, True, True]),
        ("lpad($1, 3, '0'), CASE WHEN false THEN $2 ELSE 'none' END", (7, 7), ["007", "none"]),
        ("""'{"7": 1}'::jsonb ->> $1, set_config('app.n', $2, true)""", (7, 7), ["1", "7"]),
        ("max(v) FROM (VALUES ($1), ($2)) t(v)", (9, 10), [10]),
        ("length($1), greatest($2, $3), $4::text", (700, 9, 10, 1.5), [3, 10, "1.5"]),
        ("count(*) FROM codes WHERE code = $1 AND n = greatest($2, $3)", (7, 9, 10), [1]),
        ("count(*) FROM codes WHERE code IN ($1, $2) OR code = ANY($3)", (7, 8, [7]), [1]),
        ("count(*) FROM codes WHERE code > $1 AND code = coalesce($2, code)", (10, 7), [1]),
        ("greatest($1, $2) = $3", (9, 10, 10), [True]),
        ("count(*) FROM codes WHERE code = coalesce($1, $2)", (7, 8), [1]),
        ("count(*) FROM codes WHERE code IN (SELECT unnest($1::text[])) AND n <= greatest($2, $3)", ([7], 9, 10), [1]),
        ("count(*) FROM codes JOIN (VALUES ($1), ($2)) v(k) ON code = k", (7, 8), [1]),
        ("code, greatest($2, $3) FROM codes WHERE code = $1 QUALIFY row_number() OVER () = 1", (7, 9, 10), ["7", 10]),
        ("code FROM codes WHERE code IN ($1, $2) QUALIFY max(n) OVER () = greatest($3, $4)", (7, 8, 9, 10), ["7"]),
        ("$1::timestamptz = now()", ("now",), [True]),
    ):
        for dialect in "postgres", "duckdb":
            equal((sql, dialect, rows("SELECT " + sql, *parameters, sql_dialect=dialect)), (sql, dialect, [wanted]))


@checked
def broken_answers():
    """an error after the first rows reaches clients of both versions of HTTP"""
    query = "SELECT repeat('x', 20), (CASE WHEN i < {} THEN '1' ELSE 'no' END)::int AS n FROM range({}) r(i)"
    whole, broken = (json.dumps({"sql": query.format(80000, count)}) for count in (5000, 90000))
    for accept, version, error in (
        ("text/csv", "1.0", "ConnectionReset"),
        ("application/x-ndjson", "1.0", "ConnectionReset"),
        ("application/vnd.apache.arrow.stream", "1.0", "ConnectionReset"),
        ("application/vnd.apache.arrow.stream", "1.1", "IncompleteRead"),
    ):
        refused(error, post, "/query", broken, accept=accept, version=version)
    for version in "1.0", "1.1":
        equal(post("/query", whole, accept="text/csv", version=version).split()[1:], [b"x" * 20 + b",1"] * 5000)


done()
