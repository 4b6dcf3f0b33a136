"""Publishing, locked filters, and what a server behind a proxy trusts. usage: published_pages.py LEIBRIX FOLDER"""

import concurrent.futures
import contextlib
import json
import pathlib
import re
import socket
import sqlite3
import subprocess
import sys
import time
import urllib.parse

from check import checked, done, equal
from own_server import Server, psycopg
from pages import call, publish, refusal, save, site_flags, site_token, visitor
from waiting import until
from web import Client, Issuer, SmallCluster, eventually, log_in

program, folder = sys.argv[1:]
issuer, site = Issuer(), Issuer()
SITE = site_flags(folder)
ADMIN = ("admin", "p")
MINE = "customer = (current_setting('request.jwt.claims', true)::json ->> 'customer')::int"
BILLS, LINES = '"public"."bills"', '"public"."lines"'
NOTES = f'SELECT "note" FROM {BILLS} ORDER BY 1'
TOTALS = "SELECT customer, sum(n) AS n FROM events GROUP BY customer"
CUSTOMERS = 'SELECT "customer" FROM "public"."totals"'
ORDER = 'LEFT JOIN "public"."orders" AS "order" ON "order"."id" = "lines"."order_id"'
ITEM = 'LEFT JOIN "public"."items" AS "item" ON "item"."id" = "lines"."item_id"'
SHOP = [
    ("join", ["order", "public", "orders", "", "order_id", "id"]),
    ("dimension", "item.name"),
    ("join", ["item", "public", "items", "", "item_id", "id"]),
    ("dimension", "order.channel"),
    ("measure", "sum:n"),
]
SHOP_FILES = {
    "orders": "id,customer,channel,remark\n1,7,web,slow payer\n2,8,app,rude\n",
    "items": "id,name,cost\n1,tea,3\n2,poison,4\n3,unsold,5\n",
    "lines": "order_id,item_id,n\n1,1,10\n1,1,20\n2,2,400\n",
}
lake = pathlib.Path(folder, "lake")
lake.mkdir()
for name, text in (SHOP_FILES | {"bills": "customer,note\n1,of-1\n2,of-2\n"}).items():
    (lake / f"{name}.csv").write_text(text)


def run(client, *statements):
    for sql in statements:
        client.rows(sql)


def add_dataset(admin, name, replace=""):
    run(admin, f"CREATE {replace} DATASET {name} FROM lake.{name} WITH (header = true, private = false)")
    run(admin, f"REFRESH DATASET {name}")


def add_shop_tables(admin):
    for name, text in SHOP_FILES.items():
        head, *rows = (line.split(",") for line in text.splitlines())
        columns = ", ".join(f"{column} {'int' if value.isdigit() else 'text'}" for column, value in zip(head, rows[0]))
        values = ", ".join(str(tuple(row)) for row in rows)
        run(admin, f"CREATE TABLE {name} ({columns})", f"INSERT INTO {name} VALUES {values}")


def check_shop(server, admin):
    """A lock on a related table confines all three, however they are read."""
    save(admin, "Shop", "lines", *SHOP)
    publish(admin, "Shop", locked=["order.customer"])
    seven, both = (visitor(server, "Shop", {"order.customer": value}) for value in (7, ["7", 8]))
    by_item = (
        f'SELECT "item"."name", "order"."channel", sum("n")::int FROM {LINES} {ORDER} {ITEM} GROUP BY 1, 2 ORDER BY 3'
    )
    equal(seven.rows(by_item), [["tea", "web", 30]])
    equal(both.rows(by_item), [["tea", "web", 30], ["poison", "app", 400]])
    # Where each name is qualified, the joins alone confine the related tables.
    equal(seven.rows(by_item.replace('sum("n")', 'sum("lines"."n")')), [["tea", "web", 30]])
    equal(seven.rows(f'SELECT DISTINCT "item"."name" FROM {LINES} {ITEM}'), [["tea"]])
    equal(seven.rows('SELECT * FROM "public"."items" LIMIT 0'), [])
    equal(seven.rows('SELECT * FROM "public"."items"'), [[1, "tea"]])
    equal(seven.rows('SELECT * FROM "public"."orders"'), [[1, "web"]])
    equal(
        seven.rows(f'SELECT "item"."name" FROM (SELECT 2 AS "item_id" FROM {LINES} LIMIT 1) AS "lines" {ITEM}'),
        [[None]],
    )
    # Each cast fails only on another customer's row.
    for column, hidden in ('"n"', "400"), ('"item"."name"', "'poison'"), ('"order"."channel"', "'app'"):
        trap = f"CAST(CASE WHEN {column} = {hidden} THEN 'x' ELSE '1' END AS integer)"
        for sql in (
            f"SELECT count(*) FROM {LINES} {ORDER} {ITEM} WHERE {trap} = 1",
            f"SELECT sum({trap})::int FROM {LINES} {ORDER} {ITEM}",
        ):
            equal(seven.rows(sql), [[2]])
            assert not both.query(sql).ok, sql


with Server(program, f"{folder}/plain") as server:

    @checked
    def _():
        """loopback's trust ends at a forwarding header or a foreign Host, whatever the method"""
        nobody = Client(server)
        for headers in (
            {"X-Forwarded-For": "192.0.2.7"},
            {"Forwarded": "for=_a"},
            {"Via": "1.1 p"},
            {"X-Real-IP": "::1"},
            {"Host": "charts.example.com"},
            {"Host": "192.0.2.7"},
        ):
            for method, path in ("POST", "/query"), ("GET", "/api/v1/datasets"), ("DELETE", "/api/v1/saved-pages/P"):
                assert "PASSWORD" in call(nobody, method, path, {"sql": "SELECT 1"}, 403, **headers)["hint"]
            call(Client(server, ("admin", "any")), "POST", "/query", {"sql": "SELECT 1"}, 403, **headers)
        for host in "localhost:8080", "127.0.0.1", "[::1]:80":
            equal(nobody.rows("SELECT session_user", Host=host), [["admin"]])
        server.execute("ALTER USER admin PASSWORD 'p'")
        Client(server, ADMIN).rows("SELECT 1", Host="charts.example.com", Via="1.1 p")


FLAGS = [
    *issuer.flags,
    *SITE,
    "--embed-origins",
    "https://app.example.com",
    "--embed-issuer",
    "shop",
    "--embed-jwks",
    f"{site.url}/keys",
]
FLAGS_WITHOUT_ISSUER = FLAGS[:-4]

with Server(program, folder, *FLAGS_WITHOUT_ISSUER) as server:
    admin, log = Client(server, ADMIN), pathlib.Path(folder, "log")
    portal = Client(server, token=issuer.token(sub="portal", customer=1, leibrix_page="Bills"))

    @checked
    def _():
        """a server that embeds pages trusts no HTTP request without a login, and says how to set a password"""
        refusal(Client(server), "SELECT 1")
        assert "ALTER USER admin PASSWORD" in log.read_text()

    server.execute("ALTER USER admin PASSWORD 'p'")
    run(
        admin,
        f"CREATE CATALOG lake WITH (type = 'files', uri = '{lake}')",
        "CREATE USER portal",
        "CREATE USER ana PASSWORD 'p'",
    )
    ana = Client(server, ("ana", "p"))

    @checked
    def _():
        """a page stays with its dataset through CREATE OR REPLACE, and closes when that is another or unprotected"""
        add_dataset(admin, "bills")
        run(admin, f"CREATE POLICY own ON bills USING ({MINE})")
        save(admin, "Bills", "bills")
        add_dataset(admin, "bills", "OR REPLACE")
        equal(portal.rows(NOTES), [["of-1"]])
        run(admin, "ALTER DATASET bills DISABLE ROW LEVEL SECURITY")
        assert "no longer restricted" in refusal(portal, NOTES)
        run(admin, "ALTER DATASET bills ENABLE ROW LEVEL SECURITY", "ALTER DATASET bills RENAME TO invoices")
        add_dataset(admin, "bills")
        assert "replaced" in refusal(portal, NOTES)
        assert "replaced" in call(admin, "GET", "/api/v1/published-pages/Bills")["problem"]
        run(admin, "DROP DATASET bills", "ALTER DATASET invoices RENAME TO bills")
        equal(portal.rows(NOTES), [["of-1"]])

    @checked
    def _():
        """a page over a view closes when the dataset behind it loses its policy"""
        run(admin, "CREATE VIEW seen AS SELECT note FROM bills", "GRANT SELECT ON seen TO portal")
        save(admin, "Seen", "seen")
        client, sql = (
            Client(server, token=issuer.token(sub="portal", customer=2, leibrix_page="Seen")),
            'SELECT * FROM "public"."seen"',
        )
        run(admin, "CREATE OR REPLACE VIEW seen AS SELECT note, customer FROM bills")
        equal(client.rows(sql), [["of-2"]])
        run(admin, "ALTER DATASET bills DISABLE ROW LEVEL SECURITY")
        assert "bills" not in refusal(client, sql)
        run(admin, "ALTER DATASET bills ENABLE ROW LEVEL SECURITY")

    @checked
    def _():
        """a page over a view of streams stays through CREATE OR REPLACE, and closes after DROP and CREATE"""
        client, view = visitor(server, "Totals", {"customer": 1}), "MATERIALIZED VIEW totals"
        run(admin, "CREATE SOURCE events (customer int, n int)", f"CREATE {view} AS {TOTALS}")
        save(admin, "Totals", "totals")
        publish(admin, "Totals", locked=["customer"])
        run(admin, f"DROP {view}", f"CREATE {view} AS {TOTALS}")
        assert "replaced" in refusal(client, CUSTOMERS)
        publish(admin, "Totals", locked=["customer"])
        refusal(ana, f"CREATE OR REPLACE {view} AS {TOTALS}")
        run(admin, f"CREATE OR REPLACE {view} AS {TOTALS}", "INSERT INTO events VALUES (1, 5), (2, 6)")
        equal(eventually(lambda: client.rows(CUSTOMERS)), [[1]])

    @checked
    def _():
        """a filter names exactly one value of its column, whose type cannot change"""
        run(admin, "CREATE TABLE keys (code text, seen timestamptz, size real)")
        run(admin, "INSERT INTO keys VALUES ('7'), ('07')")
        save(admin, "Keys", "keys")
        for column in "seen", "size":
            assert "type" in publish(admin, "Keys", 400, locked=[column])["error"]
        publish(admin, "Keys", locked=["code"])
        client, codes = visitor(server, "Keys", {"code": 7}), 'SELECT "code" FROM "public"."keys"'
        equal(client.rows(codes), [["7"]])
        run(admin, "ALTER TABLE keys ALTER code TYPE int USING code::int")
        assert "another type" in refusal(client, codes)

    @checked
    def _():
        """only an administrator publishes: another's save opens nothing, and changes nothing that is published"""
        client = Client(server, token=issuer.token(sub="portal", customer=1, leibrix_page="Ana"))
        save(ana, "Ana", "bills")
        refusal(client, NOTES)
        publish(ana, "Ana", 403)
        publish(admin, "Ana")
        save(ana, "Ana", "seen")
        equal(client.rows(NOTES), [["of-1"]])
        refusal(client, 'SELECT * FROM "public"."seen"')
        call(ana, "DELETE", "/api/v1/saved-pages/Ana")
        save(ana, "Ana", "bills")
        refusal(client, NOTES)
        assert "does not exist" in save(admin, "Later", "nothing")["not_published"]

    @checked
    def _():
        """hidden and later columns cannot be read, and errors name nothing"""
        run(
            admin,
            "CREATE TABLE wages (customer int, note text, pay int)",
            "INSERT INTO wages VALUES (1, 'a', 5), (2, 'b', 6)",
        )
        model = {"columns": {"pay": {"hidden": True}}, "measures": [{"name": "cost", "sql": "sum(pay)"}]}
        call(admin, "POST", "/api/v1/models/wages", model)
        save(admin, "Wages", "wages", ("measure", "count"))
        equal(publish(admin, "Wages", locked=["customer"])["relations"][0]["columns"], ["customer", "note"])
        run(admin, "ALTER TABLE wages ADD COLUMN later int")
        client, wages = visitor(server, "Wages", {"customer": 1}), '"public"."wages"'
        equal(client.rows(f"SELECT * FROM {wages}"), [[1, "a"]])
        assert "pay" not in json.dumps(call(client, "GET", "/api/v1/embedded-page"))
        for column in '"pay"', '"later"', '"rowid"', '"ctid"', '"nothing"."n"', '("wages")."pay"', '"#0"."pay"', '"pa"':
            response = client.query(f"SELECT {column} FROM {wages}")
            assert not response.ok and "bills" not in response.text and "pay" not in response.text, response.text
        run(admin, "ALTER TABLE wages RENAME note TO old", "ALTER TABLE wages RENAME pay TO note")
        equal(client.rows(f"SELECT * FROM {wages}"), [[1]])
        run(admin, "ALTER TABLE wages RENAME customer TO gone", "ALTER TABLE wages RENAME later TO customer")
        refusal(client, f"SELECT * FROM {wages}")

    @checked
    def _():
        """the site's token needs no user, and reads related datasets only through its own rows"""
        for name in SHOP_FILES:
            add_dataset(admin, name)
            run(admin, f"REVOKE SELECT ON {name} FROM PUBLIC")
        check_shop(server, admin)

    @checked
    def _():
        """a token without exactly the locked filters is refused, also after the page is saved again"""
        count = f"SELECT count(*) FROM {LINES}"
        save(admin, "Shop", "lines", *SHOP, ("range", "7d"))
        save(admin, "Shop", "lines", status=400)
        for filters in (
            None,
            {},
            {"customer": 7},
            {"order.customer": 7, "n": 10},
            [7],
            *({"order.customer": bad} for bad in (None, [], 7.5, {}, "6.6", "0x7", [8, "07"])),
        ):
            refusal(visitor(server, "Shop", filters), count)
        refusal(Client(server, token=issuer.token(sub="portal", leibrix_page="Shop")), count)
        assert not visitor(server, "Shop", {"order.customer": "7' OR 'a' = 'a"}).query(count).ok
        publish(admin, "Shop", 400, locked=["order.nothing"])
        publish(admin, "Shop", 400, locked=["n"], unfiltered=True)
        publish(admin, "Shop")
        refusal(visitor(server, "Shop"), count)
        publish(admin, "Shop", unfiltered=True)
        equal(visitor(server, "Shop").rows(count), [[3]])
        refusal(visitor(server, "Shop", {"order.customer": 7}), count)
        call(admin, "DELETE", "/api/v1/published-pages/Shop")
        refusal(visitor(server, "Shop"), count)

    @checked
    def _():
        """row policies need a role for the page, and apply beside the locked filters"""
        publish(admin, "Bills", 400, locked=["note"])
        publish(admin, "Bills", 400, locked=["note"], role="admin")
        run(admin, "CREATE ROLE guests")
        publish(admin, "Bills", locked=["note"], role="guests")
        equal(
            [visitor(server, "Bills", {"note": note}, customer=1).rows(NOTES) for note in (["of-1", "of-2"], "of-2")],
            [[["of-1"]], []],
        )
        for sql in "DROP ROLE guests", "CREATE ROLE guests":
            run(admin, sql)
            assert "role does not exist" in refusal(visitor(server, "Bills", {"note": "of-1"}, customer=1), NOTES)
        run(admin, "DROP ROLE guests")
        publish(admin, "Shop", locked=["order.customer"])
        run(admin, "CREATE POLICY every ON items USING (true)")
        assert "no role" in refusal(visitor(server, "Shop", {"order.customer": 7}), f"SELECT 1 FROM {LINES}")
        run(admin, "DROP POLICY every ON items", "ALTER DATASET items DISABLE ROW LEVEL SECURITY")

    @checked
    def _():
        """the site's secret signs nothing but page tokens"""
        filters, count = {"order.customer": 7}, f"SELECT count(*) FROM {LINES}"
        equal(visitor(server, "Shop", filters, sub="admin").rows(count), [[2]])
        head, _, signature = site_token("Shop", filters).split(".")
        changed = f"{head}.{site_token('Shop', {'order.customer': 8}).split('.')[1]}.{signature}"
        for token in (
            site_token(None, sub="portal"),
            site_token("Shop", filters, exp=None),
            site_token("Shop", filters, exp=time.time() - 1),
            site_token("Shop", filters, exp=time.time() * 1000),
            site_token("Shop", filters, secret="x" * 64),
            changed,
            issuer.token(sub="portal", leibrix_filters=filters),
        ):
            refusal(Client(server, token=token), count, 401)
        assert "longer than" in refusal(visitor(server, "Shop", {"order.customer": list(range(1500))}), count, 401)
        call(visitor(server, "Shop", filters), "GET", "/api/v1/saved-pages", status=403)
        refusal(Client(server, ("visitor\tdefault", "")), count, 401)
        assert not admin.query('CREATE USER "visitor\tdefault"').ok
        with contextlib.suppress(psycopg.OperationalError):
            return not log_in(server, "token", site_token("Shop", filters))

    @checked
    def _():
        """only an administrator views a page as a visitor or a user"""

        def view(client, sql, status=200, user=None, **claims):
            header = urllib.parse.quote(json.dumps({"claims": claims, "user": user}))
            return call(client, "POST", "/query", {"sql": sql}, status, **{"Leibrix-View-As": header}).get("rows")

        eight, numbers = {"leibrix_page": "Shop", "leibrix_filters": {"order.customer": 8}}, f'SELECT "n" FROM {LINES}'
        equal(view(admin, numbers, **eight), [[400]])
        for client in ana, visitor(server, "Shop", {"order.customer": 7}):
            view(client, numbers, 403, **eight)
        publish(admin, "Bills")
        equal(view(admin, NOTES, user="portal", leibrix_page="Bills", customer=2), [["of-2"]])

    @checked
    def _():
        """a visitor's statements wait for each other in a bounded queue, and another visitor's do not"""
        run(
            admin,
            "CREATE VIEW wide AS SELECT n % 2 AS customer, repeat('x', 1000) AS text FROM generate_series(1, 400000) n",
        )
        save(admin, "Wide", "wide")
        publish(admin, "Wide", locked=["customer"])
        one, first = site_token("Wide", {"customer": 1}), 'SELECT "customer" FROM "public"."wide" LIMIT 1'
        body = json.dumps({"sql": 'SELECT * FROM "public"."wide"'})
        head = (
            f"POST /query HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {one}\r\nContent-Type: application/json"
        )
        with concurrent.futures.ThreadPoolExecutor(70) as pool, contextlib.ExitStack() as unread:
            # An answer that nobody reads keeps its statement running. No visitor may run more than four.
            for number in range(4):
                connection = unread.enter_context(socket.create_connection(("127.0.0.1", server.http_port)))
                connection.sendall(f"{head}\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
                if not number:
                    connection.recv(1)
            answers = [pool.submit(lambda: Client(server, token=one).query(first).json()) for _ in range(70)]
            equal(next(concurrent.futures.as_completed(answers)).result()["code"], "LBX-3005")
            equal(visitor(server, "Wide", {"customer": 0}).rows(first), [[0]])
            unread.close()
        assert 60 <= sum(answer.result().get("rows") == [[1]] for answer in answers) < 70

    @checked
    def _():
        """a visitor learns the age of stale rows, and not their dataset's name"""
        run(admin, "CREATE DATASET aged FROM lake.bills WITH (header = true, private = false, fresh_within = '1s')")
        run(admin, "REFRESH DATASET aged", "CREATE VIEW old AS SELECT note FROM aged")
        save(admin, "Old", "old")
        publish(admin, "Old", unfiltered=True)
        reader, sql = visitor(server, "Old"), 'SELECT * FROM "public"."old"'
        until(lambda: reader.query(sql).json().get("warnings"))
        (warning,) = reader.query(sql).json()["warnings"]
        assert re.fullmatch(r"the data may be stale: some of it is from \d+ seconds? ago", warning["message"]), warning

    @checked
    def _():
        """a visitor's statement has a timeout: 30 seconds, or that of the page's role"""
        run(admin, "CREATE VIEW limits AS SELECT current_setting('statement_timeout') AS timeout", "CREATE ROLE quick")
        run(admin, "ALTER ROLE quick SET statement_timeout = 20000")
        save(admin, "Limits", "limits")
        for role, timeout in (None, "30000"), ("quick", "20000"):
            publish(admin, "Limits", unfiltered=True, role=role)
            equal(visitor(server, "Limits").rows('SELECT * FROM "public"."limits"'), [[timeout]])

    server.tenant("acme").close()
    save(ana, "Ana", "bills")

with Server(program, folder, *SITE) as server:

    @checked
    def _():
        """a view of streams that was replaced is still the published one after a restart"""
        equal(eventually(lambda: visitor(server, "Totals", {"customer": 2}).rows(CUSTOMERS)), [[2]])


# A release without publishing has stored the pages alone.
with contextlib.closing(sqlite3.connect(f"{folder}/data/control.db")) as store, store:
    assert store.execute("DELETE FROM records WHERE path LIKE '%2Fpublication%'").rowcount

with Server(program, folder, *FLAGS, "--embed-tenant", "acme") as server:

    @checked
    def _():
        """at the upgrade an administrator's pages are published as they are, and the others are listed"""
        listed = [line for line in pathlib.Path(folder, "log").read_text().splitlines() if "page.not_published" in line]
        equal([any(name in line for line in listed) for name in ("Ana", "Later", "Bills")], [True, True, False])
        bills, others = (
            Client(server, token=issuer.token(sub="portal", customer=1, leibrix_page=page)) for page in ("Bills", "Ana")
        )
        equal(bills.rows(NOTES), [["of-1"]])
        refusal(others, NOTES)

    @checked
    def _():
        """the site belongs to one tenant, and may sign with a key under its own name"""
        acme, filters, count = Client(server, ("acme", "p")), {"order.customer": 7}, f"SELECT count(*) FROM {LINES}"
        publish(Client(server, ADMIN), "Shop", unfiltered=True)
        refusal(visitor(server, "Shop", iss="shop"), count)
        add_shop_tables(acme)
        save(acme, "Shop", "lines", *SHOP)
        publish(acme, "Shop", locked=["order.customer"])
        signed = site.token(iss="shop", leibrix_page="Shop", leibrix_filters=filters)
        equal(
            [
                client.rows(count)
                for client in (visitor(server, "Shop", filters, iss="shop"), Client(server, token=signed))
            ],
            [[[2]]] * 2,
        )
        for token in (
            site_token("Shop", filters),
            site.token(iss=issuer.url, sub="portal"),
            issuer.token(iss="shop", leibrix_page="Shop"),
        ):
            refusal(Client(server, token=token), count, 401)


@checked
def _():
    """a short secret, or keys without an issuer, stop the start"""
    pathlib.Path(folder, "short").write_text("short")
    for flags, word in (
        (["--embed-secret-file", f"{folder}/short"], "shorter"),
        (["--embed-jwks", "keys.json"], "embed.issuer"),
    ):
        result = subprocess.run(
            Server(program, f"{folder}/plain", *flags).command, capture_output=True, text=True, timeout=120
        )
        assert result.returncode and word in result.stderr, result.stderr


with SmallCluster(program, folder, gateway=SITE, password="p") as cluster:

    @checked
    def _():
        """behind a gateway, and over tables, the site's token is confined in the same way"""
        admin = Client(cluster, ADMIN)
        add_shop_tables(admin)
        check_shop(cluster, admin)
        eventually(lambda: Client(cluster).query("SELECT 1").status_code == 401)


done()
