"""TLS, result formats and the admin API. usage: http_api.py LEIBRIX FOLDER"""
import csv
import io
import json
import sys
import urllib.parse
from decimal import Decimal

from check import checked, done, equal
from lakes import pa
from own_server import Server, parquet_lake
from web import Client, certificate, check_live_tail

program, folder = sys.argv[1:]
ARROW = "application/vnd.apache.arrow.stream"
ODD_NAME = "a\"; DROP/'ü'"

with Server(program, folder, *certificate(folder)) as server:
    parquet_lake(f"{folder}/lake")
    server.tenant("acme", f"folders = ['{folder}/lake']")
    admin = Client(server, roots=f"{folder}/cert.pem")
    acme = Client(server, ("acme", "p"), roots=f"{folder}/cert.pem")

    def api(client, method, path, body=None, status=None):
        response = client(method, f"/api/v1/{path}", body)
        assert response.status_code == (status or (201 if method == "POST" and body else 200)), response.text
        return response.json()

    @checked
    def _():
        """one port speaks HTTPS and HTTP, with bodies of many TLS records"""
        for client in admin, acme, Client(server):
            equal(client.rows(f"SELECT length('{'x' * 50_000}')"), [[50_000]])

    @checked
    def _():
        """CSV keeps NULL, empty text and quotes apart, and disarms formulas"""
        sql = """SELECT NULL::text AS "=a", '' AS b, E'x,"y"\\n' AS c, ' =1+1' AS d, -1.5::numeric AS e, '@x' AS f"""
        equal(acme.query(sql, accept="text/csv").text, '\'=a,b,c,d,e,f\r\n,"","x,""y""\n",\' =1+1,-1.5,\'@x\r\n')
        equal(acme.query("SELECT '=1' AS a", accept="text/csv; formulas=keep").text, "a\r\n=1\r\n")

    @checked
    def _():
        """a result of many chunks is the same in every format"""
        sql = "SELECT i, 'row ' || i AS t, 1.25::numeric(5,2) AS d FROM generate_series(1, 6000) g(i) ORDER BY i"
        want = [{"i": i, "t": f"row {i}", "d": Decimal("1.25")} for i in range(1, 6001)]
        equal(pa.ipc.open_stream(acme.query(sql, accept=ARROW).content).read_all().to_pylist(), want)
        equal([json.loads(line) for line in acme.query(sql, accept="application/x-ndjson").iter_lines()], want)
        texts = [{name: str(value) for name, value in row.items()} for row in want]
        equal(list(csv.DictReader(io.StringIO(acme.query(sql, accept="text/csv").text))), texts)
        equal(pa.ipc.open_stream(acme.query(f"{sql} LIMIT 0", accept=ARROW).content).read_all().shape, (0, 3))

    @checked
    def _():
        """NDJSON has one line a row, and loses no column"""
        equal(admin.query("SELECT E'[1,\\n2]'::json AS j", accept="application/x-ndjson").text, '{"j": [1, 2]}\n')
        equal(admin.query("SELECT 1 AS a, 2 AS a", accept="application/x-ndjson").status_code, 400)

    @checked
    def _():
        """JSON stays the default, with its old members"""
        for accept in "*/*", "text/html", "text/csv;q=0.5, application/json", "text/csv;q=0":
            equal(list(admin.query("SELECT 1", accept=accept).json()), ["columns", "rows", "rows_affected"])

    @checked
    def _():
        """max_rows cuts the answer and says so, and never the change"""
        def ask(sql):
            return admin("POST", "/query", {"sql": sql, "max_rows": 3, "statistics": True}).json()

        equal([ask(f"SELECT * FROM range({n})")["truncated"] for n in (3, 4, 10**9)], [False, True, True])
        equal(ask("CREATE TABLE kv (k bigint PRIMARY KEY)")["statistics"]["command"], "CREATE TABLE")
        equal(len(ask("INSERT INTO kv SELECT * FROM range(5000) RETURNING k")["rows"]), 3)
        equal(admin.rows("SELECT count(*) FROM kv"), [[5000]])
        equal(ask("SELECT k FROM kv WHERE k = 1")["statistics"]["route"], "point")
        equal(ask("SELECT stddev(k) FROM kv")["statistics"]["route"], "local")

    @checked
    def _():
        """a subscription's rows arrive as they are made, and it ends with its connection"""
        for client in admin, acme:
            check_live_tail(client)

    @checked
    def _():
        """tenants are created, altered and dropped, by the server's administrators alone"""
        body = {"name": "shop", "options": {"concurrency": 2, "memory": "256MB", "folders": [f"{folder}/lake"]}}
        api(acme, "POST", "tenants", body, 403)
        api(admin, "POST", "tenants", body)
        api(admin, "POST", "tenants", body, 409)
        api(admin, "PATCH", "tenants/shop", {"options": {"concurrency": 5}})
        equal(api(admin, "GET", "tenants/shop")["concurrency"], 5)
        equal([row["name"] for row in api(acme, "GET", "tenants")], ["acme"])
        api(admin, "DELETE", "tenants/shop")
        api(admin, "GET", "tenants/shop", status=404)

    @checked
    def _():
        """a dataset's life, under a name full of SQL"""
        path = "datasets/" + urllib.parse.quote(ODD_NAME, safe="")
        api(acme, "POST", "catalogs", {"name": "lake", "options": {"type": "parquet", "uri": f"file://{folder}/lake"}})
        api(acme, "POST", "datasets", {"name": ODD_NAME, "source": "lake.t"})
        api(acme, "POST", f"{path}/refresh")
        api(acme, "PATCH", path, {"options": {"refresh": "1 hour"}})
        dataset = api(acme, "GET", path)
        equal((dataset["dataset"], dataset["rows"], dataset["refresh_ms"]), (ODD_NAME, 200_000, 3_600_000))
        equal([epoch["state"] for epoch in api(acme, "GET", f"{path}/epochs")], ["READY"])
        equal(api(admin, "GET", "datasets"), [])
        api(acme, "DELETE", path)
        acme.rows("CREATE SCHEMA shop")
        api(acme, "POST", "datasets", {"name": "shop.t", "source": "lake.t"})
        api(acme, "POST", "datasets/shop.t/refresh")
        equal(acme.rows("SELECT count(*) FROM shop.t"), [[api(acme, "GET", "datasets/shop.t")["rows"]]])
        api(acme, "DELETE", "datasets/shop.t")
        api(acme, "DELETE", "catalogs/lake")
        equal(api(acme, "GET", "catalogs"), [])

    @checked
    def _():
        """streams and views are created, listed and dropped"""
        for kind, query in ("streams", "SELECT n FROM ticks"), ("views", "SELECT count(*) AS n FROM ticks"):
            api(admin, "POST", kind, {"name": "made", "query": query})
            equal(api(admin, "GET", f"{kind}/made")["reads"], "ticks")
            api(admin, "DELETE", f"{kind}/made")
        api(admin, "POST", "streams", {"name": "two", "query": "SELECT n FROM ticks; DROP TABLE kv"}, 400)
        equal([row["source"] for row in api(admin, "GET", "sources")], ["ticks"])
        equal(api(admin, "GET", "sinks"), [])

    @checked
    def _():
        """other sites' pages reach neither the admin API nor files"""
        equal(admin("DELETE", "/api/v1/tenants/acme", origin="https://other.example").status_code, 403)
        equal(Client(server)("GET", "/api/v1/tenants", host="other.example").status_code, 403)
        equal(acme.rows("SELECT 1", host="db.example", origin="https://db.example"), [[1]])
        equal(admin("GET", "/..%2fconsole.stamp").status_code, 404)
        page = admin("GET", "/")
        assert "default-src 'none'" in page.headers["Content-Security-Policy"] and "console.js" in page.text

    @checked
    def _():
        """each of the console's files has its own content, however often it is compressed"""
        for path in ["/console.js", "/console.css"] * 2:
            compressed = admin("GET", path, **{"Accept-Encoding": "gzip"})
            equal(compressed.headers["Content-Encoding"], "gzip")
            assert compressed.content == admin("GET", path, **{"Accept-Encoding": "identity"}).content

    @checked
    def _():
        """an open connection does not outlive its password"""
        acme.rows("ALTER USER acme PASSWORD 'other'")
        equal(acme.query("SELECT 1").status_code, 401)

done()
