"""The server's part of Explore: models, tokens that are confined to a saved page, framing, and login tickets.

usage: page_tokens.py LEIBRIX FOLDER
"""
import json
import subprocess
import sys
import time
import urllib.parse

from check import checked, done, equal
from own_server import Server, psycopg
from web import Client, Issuer, SmallCluster, certificate, eventually, log_in

program, folder = sys.argv[1:]
issuer = Issuer()
HOST = "https://app.example.com"
FLAGS = [*issuer.flags, "--embed-origins", HOST]
ADMIN = ("admin", "p")
PAGE = "Sales & <more>"
ORDERS = '"public"."orders"'
JOINED = f'{ORDERS} LEFT JOIN "public"."my items" AS "item" ON "item"."id" = "orders"."item"'
MODEL = {"measures": [{"name": "cost", "sql": "sum(n * item.cost)", "format": "EUR"}], "columns": {"n": {"label": "N"}}}


def call(client, method, path, body=None, status=200, **headers):
    response = client(method, path, body, **headers)
    assert response.status_code == status, f"{method} {path} {body}: {response.status_code} {response.text}"
    return response.json()


def save_page(client, *joins):
    content = urllib.parse.urlencode([("from", "orders"), *(("join", json.dumps(join)) for join in joins)])
    call(client, "POST", "/api/v1/saved-pages", {"name": PAGE, "content": content, "replace": True})
    return content


def set_up(owner, user, tenant="default"):
    for sql in (
        "CREATE TABLE orders (org text, item int, n int)", 'CREATE TABLE "my items" (id int PRIMARY KEY, cost int)',
        "CREATE TABLE salaries (n int)", "INSERT INTO orders VALUES ('a', 1, 2), ('a', 2, 3), ('b', 1, 7)",
        'INSERT INTO "my items" VALUES (1, 10), (2, 100)', f'CREATE USER {user} TENANT "{tenant}"',
        f'GRANT ALL ON orders, "my items", salaries TO {user}', "ALTER TABLE orders ENABLE ROW LEVEL SECURITY",
        "CREATE POLICY own ON orders USING (org = current_setting('request.jwt.claims', true)::json ->> 'customer')",
    ):
        owner.rows(sql)
    call(owner, "POST", "/api/v1/models/orders", MODEL)
    return save_page(owner, ["item", "public", "my items", "", "item", "id"])


def viewer(server, user, customer="a", page=PAGE):
    return Client(server, token=issuer.token(sub=user, customer=customer, leibrix_page=page))


def check_confinement(server, user, content):
    a, b = viewer(server, user), viewer(server, user, "b")
    page = eventually(lambda: a("GET", "/api/v1/embedded-page")).json()
    equal((page["name"], page["content"], page["model"]["model"]), (PAGE, content, MODEL))
    total = f'SELECT sum("n" * "item"."cost") FROM {JOINED}'
    equal([client.rows(total) for client in (a, b, a)], [[[320]], [[70]], [[320]]])
    unconfined = Client(server, token=issuer.token(sub=user, customer="a"))
    for sql in (
        'SELECT * FROM "public"."salaries"', f'SELECT (SELECT max("n") FROM "public"."salaries") FROM {ORDERS}',
        'SELECT * FROM "leibrix"."queries"', 'SELECT * FROM "pg_catalog"."pg_class"', f"SELECT version() FROM {ORDERS}",
        f"DELETE FROM {ORDERS} WHERE false", f"EXPLAIN SELECT 1 FROM {ORDERS}", f"SELECT 1 FROM {ORDERS} FOR UPDATE",
        f'SELECT count(*) FROM {ORDERS} LEFT JOIN {ORDERS} AS "item" ON "item"."org" = "orders"."org"',
    ):
        unconfined.rows(sql)
        assert "may only read its page" in call(a, "POST", "/query", {"sql": sql}, 403)["error"]
    for settings in {"request.jwt.claims": '{"customer": "b"}'}, {"search_path": "x"}, {"role": "admin"}:
        call(a, "POST", "/query", {"sql": total, "settings": settings}, 403)
    call(a, "POST", "/query", {"sql": total}, 403, **{"Leibrix-Database": "other"})
    for method, path in (
        ("GET", "/api/v1/saved-pages"), ("POST", "/api/v1/saved-pages"), ("GET", "/api/v1/saved-queries"),
        ("GET", "/api/v1/datasets"), ("GET", "/api/v1/models/orders"), ("POST", "/sources/orders"),
        ("POST", "/auth/ticket"),
    ):
        assert "may only read its page" in call(a, method, path, {}, 403)["error"]
    for name in "another", "", 1, [PAGE]:
        call(viewer(server, user, page=name), "POST", "/query", {"sql": total}, 403)
    call(unconfined, "GET", "/api/v1/embedded-page", status=403)


def ancestors(client, path):
    return client("GET", path).headers["Content-Security-Policy"].partition("frame-ancestors ")[2]


with Server(program, folder, *FLAGS, *certificate(folder)) as server:
    server.execute("ALTER USER admin PASSWORD 'p'")
    admin = Client(server, ADMIN)
    content = set_up(admin, "portal")
    admin.rows("CREATE USER ana PASSWORD 'p'")
    ana = Client(server, ("ana", "p"))

    @checked
    def _():
        """a model is one file that all read, and only its relation's owner or an administrator writes"""
        equal(call(ana, "GET", "/api/v1/models/public.orders"), MODEL)
        parsed = call(ana, "POST", "/api/v1/models/salaries?dry_run=true", MODEL)["expressions"]["cost"]
        equal(parsed, {"parts": ["sum(", ["n"], " * ", ["item", "cost"], ")"], "is_additive": True})
        call(admin, "POST", "/api/v1/models/salaries?dryrun=true", MODEL, 400)
        call(admin, "GET", "/api/v1/models/salaries", status=404)
        call(admin, "POST", "/api/v1/models/nothing", MODEL, 404)
        call(ana, "POST", "/api/v1/models/salaries", MODEL, 403)
        call(admin, "POST", "/api/v1/models/salaries", {})
        call(ana, "DELETE", "/api/v1/models/salaries", status=403)
        admin.rows("ALTER TABLE salaries OWNER TO ana")
        call(ana, "POST", "/api/v1/models/salaries", MODEL)
        call(ana, "DELETE", "/api/v1/models/salaries")

    @checked
    def _():
        """an expression with a subquery, or a function that is volatile or a user's, is refused"""
        admin.rows("CREATE FUNCTION mine(o orders) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT 42'")
        for sql in "sum((SELECT max(n) FROM salaries))", "sum(mine(orders))", "sum(random())", "sum(n) FROM salaries":
            error = call(admin, "POST", "/api/v1/models/orders", {"measures": [{"name": "m", "sql": sql}]}, 400)
            assert error["error"].startswith('measure "m"') and error["hint"], error
        equal(call(admin, "GET", "/api/v1/models/orders"), MODEL)

    @checked
    def _():
        """a page's token reads its relations under their policies, and nothing else that its user may"""
        check_confinement(server, "portal", content)
        call(viewer(server, "portal"), "GET", "/metrics", status=403)
        for column in '"orders"."mine"', '("orders")."mine"':
            assert not viewer(server, "portal").query(f"SELECT {column} FROM {ORDERS}").ok, column

    @checked
    def _():
        """a page does not open for an administrator or an owner, whom its policies would not restrict"""
        admin.rows("CREATE USER boss ADMIN")
        assert "administrator" in call(viewer(server, "boss"), "POST", "/query", {"sql": "SELECT 1"}, 403)["error"]
        admin.rows("CREATE USER keeper")
        admin.rows("ALTER TABLE orders OWNER TO keeper")
        assert "do not apply" in call(viewer(server, "keeper"), "GET", "/api/v1/embedded-page", status=403)["error"]
        admin.rows("ALTER TABLE orders FORCE ROW LEVEL SECURITY")
        call(viewer(server, "keeper"), "GET", "/api/v1/embedded-page")

    @checked
    def _():
        """a measure's division keeps its decimals, and is NULL by zero"""
        for sql, expected in ("count(*) / 4", 0.75), ("count(*) / sum(0)", None):
            model = {"measures": [{"name": "m", "sql": sql}]}
            [text] = call(admin, "POST", "/api/v1/models/orders?dry_run=true", model)["expressions"]["m"]["parts"]
            equal(admin.rows(f"SELECT {text} FROM orders"), [[expected]])

    @checked
    def _():
        """other protocols refuse a page's token"""
        log_in(server, "portal", issuer.token(sub="portal")).close()
        try:
            log_in(server, "portal", issuer.token(sub="portal", leibrix_page=PAGE))
        except psycopg.OperationalError as error:
            return "confined" in str(error)
        return False

    @checked
    def _():
        """a tenant's process confines it too, to the page of that tenant"""
        server.tenant("acme").close()
        check_confinement(server, "guest", set_up(Client(server, ("acme", "p")), "guest", "acme"))

    @checked
    def _():
        """the token follows the page's later saves, ends with the page, and expires"""
        a = viewer(server, "portal")
        a.rows(f"SELECT 1 FROM {JOINED}")
        save_page(admin)
        equal([a.query(f"SELECT 1 FROM {source}").status_code for source in (JOINED, ORDERS)], [403, 200])
        expired = Client(server, token=issuer.token(sub="portal", leibrix_page=PAGE, exp=time.time() - 1))
        call(expired, "GET", "/api/v1/embedded-page", status=401)
        call(admin, "DELETE", f"/api/v1/saved-pages/{urllib.parse.quote(PAGE)}")
        equal(a.query(f"SELECT 1 FROM {ORDERS}").status_code, 403)

    @checked
    def _():
        """only /embed may be framed, by the exact origins of the setting; admin gets no embedded page"""
        equal([ancestors(admin, path) for path in ("/", "/embed")], ["'none'", HOST])
        call(admin, "GET", "/api/v1/embedded-page", status=403)
        for origin in "*", "https://*.example.com", f"{HOST}/", f"{HOST};script-src", f"{HOST}:443", "example.com":
            command = [program, "check-config", "--embed-origins", origin]
            result = subprocess.run(command, capture_output=True, text=True)
            assert result.returncode and "in lower case" in result.stderr, (origin, result.stderr)

    @checked
    def _():
        """a password earns a ticket, which ends when the password changes and earns no other"""
        ticket = call(ana, "POST", "/auth/ticket", {})["ticket"]
        user, expiry, signature = ticket.split(".")

        def ask(text, status, path="/query"):
            return call(
                Client(server), "POST", path, {"sql": "SELECT session_user"}, status, Authorization=f"Ticket {text}"
            )

        equal(ask(ticket, 200)["rows"], [["ana"]])
        for altered in f"YWRtaW4=.{expiry}.{signature}", f"{user}.{int(expiry) + 1}.{signature}", user, "..":
            ask(altered, 401)
        ask(ticket, 403, "/auth/ticket")
        call(Client(server, token=issuer.token(sub="portal")), "POST", "/auth/ticket", {}, 403)
        admin.rows("ALTER USER ana PASSWORD 'q'")
        ask(ticket, 401)

with Server(program, folder) as server:

    @checked
    def _():
        """a model outlives a restart, and by default no origin may frame a page"""
        equal(call(Client(server, ADMIN), "GET", "/api/v1/models/orders"), MODEL)
        equal(ancestors(Client(server), "/embed"), "'none'")

with SmallCluster(program, folder, gateway=FLAGS, password="p") as cluster:

    @checked
    def _():
        """behind a gateway the token is confined in the same way"""
        check_confinement(cluster, "portal", set_up(Client(cluster, ADMIN), "portal"))
        equal(ancestors(Client(cluster), "/embed"), HOST)

    @checked
    def _():
        """a gateway's /status answers the user, but not the user's token for a page"""
        call(Client(cluster, token=issuer.token(sub="portal")), "GET", "/status")
        assert "may only read its page" in call(viewer(cluster, "portal"), "GET", "/status", status=403)["error"]

done()
