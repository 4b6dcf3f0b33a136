"""REST: POST /query with parameters and errors, large answers, compression, users, origins; GET /status."""
import gzip
import http.client
import json
import sys
import time

import pyarrow
from check import check, done, equal

port = int(sys.argv[1])


def ask(method, path, body=None, headers=None, raw=None):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=600)
    fields = {"Content-Type": "application/json", **(headers or {})}
    connection.request(method, path, raw if raw is not None else None if body is None else json.dumps(body), fields)
    answer = connection.getresponse()
    content = answer.read()
    connection.close()
    return answer, content


def query(sql, params=None, headers=None):
    answer, content = ask("POST", "/query", {"sql": sql} if params is None else {"sql": sql, "params": params}, headers)
    return answer.status, json.loads(content)


def rows():
    status, answer = query("SELECT 1 AS a, 'x' AS b, NULL AS c, true AS d, [1, 2] AS e, 1.5::DECIMAL(4,2) AS f, DATE '2026-01-31' AS g")
    equal(status, 200)
    equal([column["name"] for column in answer["columns"]], ["a", "b", "c", "d", "e", "f", "g"])
    equal(answer["columns"][0]["type"], "INTEGER")
    equal(answer["rows"], [[1, "x", None, True, [1, 2], 1.5, "2026-01-31"]])
    return equal(answer["rows_affected"], 1)


def parameters():
    status, answer = query("SELECT $1::INTEGER + 1, $2::VARCHAR || '!', $3::DATE, $4::BOOLEAN, $5::DOUBLE, $6::INTEGER[]", [41, "hi", "2026-02-28", False, 2.5, [1, None, 3]])
    equal(status, 200)
    equal(answer["rows"], [[42, "hi!", "2026-02-28", False, 2.5, [1, None, 3]]])
    status, answer = query("SELECT $1::INTEGER", ["x"])
    equal((status, answer["sqlstate"]), (400, "22P02"))
    status, answer = query("SELECT $1::INTEGER", [])
    return equal(status, 400)


def exact():
    """Digits that JavaScript would round, on request; JSON of both types as JSON; settings of the request's own session."""
    body = {"sql": "SELECT 9007199254740993 AS a, 0.1234567890123456789::numeric(30, 19) AS b, 7 AS c, [9007199254740993] AS d"}
    number = b"9007199254740993"
    content = ask("POST", "/query", body)[1]
    assert number in content and b'"' + number not in content, content
    rows = json.loads(ask("POST", "/query", {**body, "numbers": "text"})[1])["rows"]
    equal(rows, [["9007199254740993", "0.1234567890123456789", 7, ["9007199254740993"]]])
    equal(ask("POST", "/query", {**body, "numbers": "roman"})[0].status, 400)
    equal(query("""SELECT '{"a": [1]}'::jsonb AS a, '{"a": [1]}'::json AS b, NULL::jsonb AS c""")[1]["rows"], [[{"a": [1]}, {"a": [1]}, None]])
    answer = ask("POST", "/query", {"sql": "SHOW statement_timeout", "settings": {"statement_timeout": "5s"}})[1]
    equal(json.loads(answer)["rows"], [["5s"]])
    equal(ask("POST", "/query", {"sql": "SELECT 1", "settings": {"no_such_setting": 1}})[0].status >= 400, True)
    for sql in ("BEGIN", "COMMIT", "SET statement_timeout = 0", "LISTEN a", "CREATE TEMP TABLE a (b int)"):
        status, answer = query(sql)
        equal((status, answer["sqlstate"], "settings" in answer["hint"]), (501, "0A000", True))
    return True


def errors():
    status, answer = query("SELECT nothing FROM nowhere")
    equal((status, answer["sqlstate"]), (404, "42P01"))
    for member in ("error", "code", "hint"):
        assert member in answer, member
    status, answer = query("SELEC 1")
    equal((status, answer["sqlstate"], answer["position"]), (400, "42601", 1))
    equal(query("SELECT 1; SELECT 2")[0], 400)
    equal(ask("POST", "/query", raw="{", headers={})[0].status, 400)
    equal(ask("POST", "/query", {"sql": 1})[0].status, 400)
    equal(ask("POST", "/query", {"sql": "SELECT 1", "limit": 3})[0].status, 400)
    equal(ask("POST", "/query", {"sql": "SELECT 1"}, {"Content-Type": "text/plain"})[0].status, 400)
    equal(ask("POST", "/query", raw="x" * (2 << 20))[0].status, 413)
    return equal(ask("GET", "/query")[0].status, 405)


def large():
    status, answer = query("SELECT i, repeat('x', 50) AS t FROM range(200000) r(i)")
    equal((status, len(answer["rows"]), answer["rows"][199999][0]), (200, 200000, 199999))
    return equal(answer["rows_affected"], 200000)


def stopped():
    """A client that leaves stops its statement."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=600)
    connection.request("POST", "/query", json.dumps({"sql": "SELECT sum(a.i * b.i) FROM range(300000) a(i), range(300000) b(i)"}), {"Content-Type": "application/json"})
    time.sleep(0.5)
    connection.close()
    for _ in range(100):
        running = query("SELECT count(*) FROM leibrix.queries WHERE query LIKE 'SELECT sum(a.i%' AND state = 'running'")[1]
        if running["rows"] == [[0]]:
            return True
        time.sleep(0.1)
    return False


def compressed():
    body = {"sql": "SELECT i, 'some text' AS t FROM range(50000) r(i)"}
    plain = ask("POST", "/query", body)[1]
    answer, content = ask("POST", "/query", body, {"Accept-Encoding": "gzip"})
    equal(answer.getheader("Content-Encoding"), "gzip")
    assert len(content) * 3 < len(plain), (len(content), len(plain))
    equal(gzip.decompress(content), plain)
    answer, small = ask("POST", "/query", {"sql": "SELECT 1"}, {"Accept-Encoding": "gzip"})
    equal(answer.getheader("Content-Encoding"), None)
    answer, content = ask("POST", "/query", body, {"Accept-Encoding": "zstd;q=1, gzip;q=0.5"})
    equal(answer.getheader("Content-Encoding"), "zstd")
    return equal(pyarrow.input_stream(pyarrow.py_buffer(content), compression="zstd").read(), plain)


def origins():
    answer, _ = ask("POST", "/query", {"sql": "SELECT 1"}, {"Origin": "https://evil.example"})
    equal(answer.status, 403)
    return equal(answer.getheader("Access-Control-Allow-Origin"), None)


def one_connection():
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=600)
    for number in range(5):
        connection.request("POST", "/query", json.dumps({"sql": "SELECT $1::INTEGER", "params": [number]}), {"Content-Type": "application/json"})
        equal(json.loads(connection.getresponse().read())["rows"], [[number]])
    return True


def status():
    # Other clients of the same server may have datasets on their way.
    for _ in range(600):
        answer, content = ask("GET", "/status")
        equal(answer.status, 200)
        state = json.loads(content)
        if state["ready"]:
            break
        time.sleep(0.1)
    return equal((state["ready"], state["reasons"]), (True, []))


def rows_of_any_type():
    equal(query("CREATE TABLE rest_kinds (id uuid PRIMARY KEY, tags text[], prices numeric(5,2)[], wait interval, details jsonb)")[0], 200)
    first, second = (f"00000000-0000-0000-0000-00000000000{n}" for n in (1, 2))

    def post(kind, *lines):
        return ask("POST", "/sources/rest_kinds", headers={"Content-Type": kind}, raw="\n".join(lines))[0].status

    equal(post("application/x-ndjson", json.dumps({"id": second}), json.dumps({"id": "none"})), 400)
    equal(post("application/x-ndjson", json.dumps({"id": first, "tags": ["a", None], "prices": [1, 2.5], "wait": "2 days", "details": {"b": 1}})), 202)
    equal(post("text/csv", "id,tags", second + ',"{x,y}"', ""), 202)
    equal(query("SELECT id, tags, prices, wait, details FROM rest_kinds ORDER BY id")[1]["rows"],
          [[first, ["a", None], [1, 2.5], "2 days", {"b": 1}], [second, ["x", "y"], None, None, None]])
    equal(query("DROP TABLE rest_kinds")[0], 200)


def every_digit():
    equal(query("CREATE TABLE rest_digits (n numeric(30, 18), whole numeric, list numeric[], doc jsonb)")[0], 200)
    n, whole = "12.345678901234567891", "123456789012345678901234567890"
    insert = "INSERT INTO rest_digits VALUES ($1, $2, $3, $4)"
    statement = f'{{"sql": "{insert}", "params": [{n}, {whole}, [{n}, 1E2], {{"a": {n}}}]}}'
    equal(ask("POST", "/query", raw=statement)[0].status, 200)
    row = f'{{"n": {n}, "whole": {whole}, "list": [{n}, 1E2], "doc": {{"a": {n}}}}}'
    equal(ask("POST", "/sources/rest_digits", raw=row)[0].status, 202)
    content = ask("POST", "/query", {"sql": "SELECT * FROM rest_digits"})[1]
    equal(json.loads(content, parse_float=str, parse_int=str)["rows"], [[n, whole, [n, "100"], {"a": n}]] * 2)
    equal(query("DROP TABLE rest_digits")[0], 200)


def defaults():
    equal(query("CREATE TABLE rest_notes (id serial PRIMARY KEY, n int, state text DEFAULT 'new')")[0], 200)

    def post(rows):
        return ask("POST", "/sources/rest_notes", rows)[0].status

    equal(post([{"n": 1}, {"id": -1, "state": None}, {}, {"state": "old"}]), 202)
    equal(ask("POST", "/sources/rest_notes", headers={"Content-Type": "text/csv"}, raw="n\n5\n")[0].status, 202)
    stored = [[-1, None, None], [1, 1, "new"], [2, None, "new"], [3, None, "old"], [4, 5, "new"]]
    equal(query("SELECT * FROM rest_notes ORDER BY id")[1]["rows"], stored)
    # More than one batch.
    equal(post([{"n": n} if n % 3 else {"n": n, "state": "old"} for n in range(5, 5005)]), 202)
    equal(post([{"n": 0}, {"id": 1}]), 409)
    right = "count(*) FILTER (WHERE id = n AND (state = 'old') = (n % 3 = 0))"
    equal(query(f"SELECT count(*), {right} FROM rest_notes WHERE id > 4")[1]["rows"], [[5000, 5000]])
    equal(query("DROP TABLE rest_notes")[0], 200)


def streams(user):
    """What a view shows, and a source takes, is for those who were granted it."""
    for sql in (
        "CREATE TABLE rest_pay (id INTEGER, pay INTEGER)", "CREATE SOURCE rest_clicks (id INTEGER)",
        "CREATE MATERIALIZED VIEW rest_total AS SELECT sum(pay)::BIGINT AS pay FROM rest_pay", "INSERT INTO rest_pay VALUES (1, 10)",
    ):
        equal(query(sql)[0], 200)
    refused = [
        "SELECT * FROM rest_total", "SUBSCRIBE rest_total AS OF EPOCH 0 LIMIT 1", "CREATE STREAM rest_mine AS SELECT * FROM rest_total",
        "CREATE STREAM rest_mine AS SELECT * FROM rest_clicks", "INSERT INTO rest_clicks VALUES (1)", "GRANT SELECT ON rest_total TO PUBLIC",
    ]
    for sql in refused:
        equal((sql, query(sql, headers=user)[1].get("sqlstate")), (sql, "42501"))
    equal(query("GRANT SELECT, INSERT ON rest_total, rest_clicks TO rest_user")[0], 200)
    equal(query("SELECT * FROM rest_total", headers=user)[1]["rows"], [[10]])
    equal(query("INSERT INTO rest_clicks VALUES (1)", headers=user)[0], 200)
    equal(query("INSERT INTO rest_clicks SELECT pay FROM rest_pay", headers=user)[1].get("sqlstate"), "42501")
    equal(query("REVOKE ALL ON rest_total FROM rest_user")[0], 200)
    equal(query("SELECT * FROM rest_total", headers=user)[1].get("sqlstate"), "42501")
    equal(query("DROP SOURCE rest_clicks")[0], 200)
    equal(query("DROP TABLE rest_pay CASCADE")[0], 200)


def users():
    import base64

    def authorization(user, password):
        return {"Authorization": "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()}

    equal(query("CREATE USER rest_user PASSWORD 'secret'")[0], 200)
    try:
        status, answer = query("SELECT current_user", headers=authorization("rest_user", "secret"))
        equal((status, answer["rows"]), (200, [["rest_user"]]))
        equal(query("SELECT 1", headers=authorization("rest_user", "wrong"))[0], 401)
        equal(query("SELECT 1", headers=authorization("nobody", "secret"))[0], 401)
        equal(query("SELECT 1", headers={"Authorization": "Bearer x"})[0], 401)
        streams(authorization("rest_user", "secret"))
    finally:
        equal(query("DROP USER rest_user")[0], 200)
    return True


check("rows", rows)
check("rows of any type", rows_of_any_type)
check("every digit", every_digit)
check("defaults", defaults)
check("parameters", parameters)
check("exact answers", exact)
check("errors", errors)
check("large answers", large)
check("a client that leaves", stopped)
check("compression", compressed)
check("origins", origins)
check("one connection", one_connection)
check("status", status)
check("users", users)
done()
