"""Publishing opens only what was chosen: saves, models, enums, views, keys and secrets.

usage: page_access.py LEIBRIX FOLDER
"""

import json
import pathlib
import sys
import urllib.parse

from check import checked, done, equal
from own_server import Server
from pages import SECRET, call, publish, refusal, save, site_flags, visitor
from web import Client

program, folder = sys.argv[1:]
flags, lake = site_flags(folder), pathlib.Path(folder, "lake")
lake.mkdir()
MINE = "customer = (current_setting('request.jwt.claims', true)::json ->> 'customer')::int"
BILLS, DEALS = '"public"."bills"', '"public"."deals"'
BUYER, SELLER = (
    f'LEFT JOIN "public"."firms" AS "{side}" ON "{side}"."id" = "deals"."{side}_id"' for side in ("buyer", "seller")
)


def load(name, text, options="header = true"):
    (lake / f"{name}.csv").write_text(text)
    server.execute(f"CREATE OR REPLACE DATASET {name} FROM lake.{name} WITH ({options})")
    server.execute(f"REFRESH DATASET {name}")


def set_model(relation, *hidden, **measures):
    """Returns its notices."""
    model = {
        "columns": {name: {"hidden": True} for name in hidden},
        "measures": [{"name": name, "sql": sql} for name, sql in measures.items()],
    }
    return " ".join(call(admin, "POST", f"/api/v1/models/{relation}", model).get("notices", []))


def page_of(client):
    return json.dumps(call(client, "GET", "/api/v1/embedded-page"))


def problem(page):
    return {one["name"]: one["problem"] for one in call(admin, "GET", "/api/v1/published-pages")}[page]


with Server(program, folder, *flags) as server:
    server.execute(f"CREATE CATALOG lake WITH (type = 'files', uri = '{lake}')")
    server.execute("CREATE ROLE guests; CREATE USER ana PASSWORD 'p'; ALTER USER admin PASSWORD 'p'")
    server.execute("CREATE TABLE bills (customer int, amount int, cost int); INSERT INTO bills VALUES (1, 10, 61)")
    admin, ana, one = (
        Client(server, ("admin", "p")),
        Client(server, ("ana", "p")),
        visitor(server, "Bills", {"customer": 1}),
    )
    SUMS = [("measure", "sum:amount"), ("measure", "sum:cost")]

    @checked
    def _():
        """hiding a column closes it and its tile at once, and only a publication opens it again"""
        save(admin, "Bills", "bills", *SUMS)
        publish(admin, "Bills", locked=["customer"])
        equal(one.rows(f"SELECT * FROM {BILLS}"), [[1, 10, 61]])
        assert "no column" in set_model("bills", "costs")
        assert "sum:cost is left out" in set_model("bills", "Cost")
        equal(one.rows(f"SELECT * FROM {BILLS}"), [[1, 10]])
        left_out = publish(admin, "Bills", locked=["customer"])["left_out"]
        equal(left_out, [{"kind": "measure", "name": "sum:cost", "needs": ["cost"]}])
        call(admin, "DELETE", "/api/v1/models/bills")
        assert "not_published" not in save(admin, "Bills", "bills", *SUMS, ("range", "7d"))
        assert "7d" in page_of(one) and "cost" not in page_of(one)
        equal(
            publish(admin, "Bills?dry_run=true", locked=["customer"])["changes"], ["columns that become readable: cost"]
        )
        equal(one.rows(f"SELECT * FROM {BILLS}"), [[1, 10]])
        set_model("bills", "cost")
        assert "hidden" in publish(admin, "Bills", locked=["customer"], columns=["cost"])["warnings"][0]
        equal(one.rows(f"SELECT * FROM {BILLS}"), [[61]])
        publish(admin, "Bills", 400, locked=["customer"], columns=["nothing"])

    @checked
    def _():
        """visitors get only the measures that are shown, and keep them when a save or a model needs more"""
        set_model("bills", net="sum(amount)", fee="sum(amount * 0.173)")
        save(admin, "Bills", "bills", ("measure", "model:net"))
        publish(admin, "Bills", locked=["customer"], columns=["amount"])
        before = page_of(one)
        assert "sum(amount)" in before and "0.173" not in before
        assert "keep the published version" in set_model("bills", net="sum(amount - cost)")
        assert "cost" in save(admin, "Bills", "bills", ("in", ["cost", "61"]))["not_published"]
        assert "filters by" in publish(admin, "Bills", 400, locked=["customer"], columns=["amount"])["error"]
        equal(page_of(one), before)

    @checked
    def _():
        """a save reopens neither a closed page nor one that was unpublished"""
        load("notes", "customer,note\n1,a\n2,b\n")
        server.execute(f"CREATE POLICY own ON notes USING ({MINE})")
        save(admin, "Notes", "notes")
        publish(admin, "Notes", unfiltered=True, role="guests")
        server.execute("DROP DATASET notes")
        load("notes", "customer,note\n1,a\n2,b\n")
        assert "stays closed" in save(admin, "Notes", "notes", ("range", "7d"))["not_published"]
        refusal(visitor(server, "Notes", customer=1), 'SELECT * FROM "public"."notes"')
        assert "lost row policies" in str(publish(admin, "Notes?dry_run=true", unfiltered=True)["changes"])
        call(admin, "DELETE", "/api/v1/published-pages/Notes")
        assert "stays unpublished" in save(admin, "Notes", "notes")["not_published"]
        call(ana, "GET", "/api/v1/published-pages", status=403)

    @checked
    def _():
        """each join of one table has its own columns, with or without a lock, and that table's model hides them too"""
        server.execute("""
            CREATE TABLE firms (id int PRIMARY KEY, name text, credit int);
            CREATE TABLE deals (buyer_id int, seller_id int);
            INSERT INTO firms VALUES (1, 'one', 11), (2, 'two', 22); INSERT INTO deals VALUES (1, 2)""")
        joins = [("join", [side, "public", "firms", "", f"{side}_id", "id"]) for side in ("buyer", "seller")]
        save(admin, "Deals", "deals", *joins, ("dimension", "seller.name"), ("measure", "max:buyer.credit"))
        made_up = f'SELECT "credit" FROM (SELECT 2 AS "buyer_id" FROM {DEALS}) AS "deals" {BUYER}'
        for filters in {"buyer_id": 1}, None:
            publish(admin, "Deals", locked=list(filters or []), unfiltered=not filters)
            client = visitor(server, "Deals", filters)
            equal(client.rows(f"SELECT * FROM {DEALS} {BUYER} {SELLER}"), [[1, 2, 1, 11, 2, "two"]])
            equal(client.rows('SELECT * FROM "public"."firms" ORDER BY 1'), [[1], [2]])
            equal(client.rows(made_up), [[None]])
        save(admin, "Deals", "deals", joins[0], ("dimension", ""))
        equal(client.rows('SELECT * FROM "public"."firms"'), [[1, 11]])
        set_model("firms", "credit")
        equal(client.rows('SELECT * FROM "public"."firms"'), [[1]])

    @checked
    def _():
        """no answer lists an enum's labels, a guess at a customer tells nothing, and other enums keep their order"""
        server.execute("""
            CREATE TYPE client AS ENUM ('first', 'rival'); CREATE TYPE level AS ENUM ('low', 'high', 'rival');
            CREATE TABLE calls (customer client, level level, levels level[]);
            INSERT INTO calls VALUES ('first', 'high', '{low}'), ('first', 'low', NULL), ('rival', 'rival', NULL)""")
        save(admin, "Calls", "calls")
        publish(admin, "Calls", locked=["customer"])
        client, calls = visitor(server, "Calls", {"customer": "first"}), '"public"."calls"'
        for tail in "", "LIMIT 0":
            for accept in "application/json", "application/vnd.apache.arrow.stream":
                response = client.query(f"SELECT * FROM {calls} {tail}", Accept=accept)
                assert response.ok and b"rival" not in response.content, response.content
        equal(client.rows(f'SELECT "level", count(*) FROM {calls} GROUP BY 1 ORDER BY 1'), [["low", 1], ["high", 1]])
        for guess in "rival", "nobody":
            equal(client.rows(f"""SELECT 1 FROM {calls} WHERE "customer" = '{guess}'"""), [])

    @checked
    def _():
        """a view's stars keep their columns when a dataset's are reordered or added to, in both dialects"""
        for dialect in "postgres", "duckdb":
            options = f"header = true, dialect = '{dialect}'"
            for name in "east", "west":
                load(name, "customer,Shop\n1,2\n", options)
            views = [
                "SELECT * FROM east UNION ALL SELECT * FROM west",
                "TABLE east UNION ALL TABLE west",
                "SELECT * FROM east UNION ALL SELECT (w).* FROM west w",
                "WITH w AS (SELECT x.* FROM west x) SELECT * FROM east UNION SELECT * FROM w",
                "SELECT * FROM east UNION ALL SELECT * FROM public.west WHERE public.west.customer = 1",
                "SELECT a, b FROM west AS w (a, b)",
                "FROM east UNION ALL SELECT * REPLACE (customer + 0 AS customer) FROM west",
            ]
            for number, sql in enumerate(views):
                server.execute(f"CREATE VIEW {dialect}_{number} AS {sql}")
            assert "*" not in admin.rows(f"SELECT pg_get_viewdef('{dialect}_0'::regclass)")[0][0]
            load("west", "Shop,more,customer\n2,3,1\n", options)
            server.execute(f"ALTER DATASET west RENAME TO west_{dialect}")
            for number, sql in enumerate(views):
                equal((sql, admin.rows(f"SELECT DISTINCT * FROM {dialect}_{number}")), (sql, [[1, 2]]))

    @checked
    def _():
        """a locked page is closed while a key repeats: in a dataset, in a table, and among rows that a policy hides"""
        load("lines", "order_id,customer,n\n1,1,10\n2,2,20\n")
        server.execute("CREATE TABLE typed (id int, customer int)")

        def fill(name, second):
            if name == "typed":
                return server.execute(f"DELETE FROM typed; INSERT INTO typed VALUES (1, 1), (2, 2), ({second}, 1)")
            return load(name, f"id,customer\n1,1\n2,2\n{second},1\n")

        numbers = 'SELECT "n" FROM "public"."lines"'
        for name in "orders", "typed", "guarded":
            fill(name, 3)
            if name == "guarded":
                server.execute(f"CREATE POLICY own ON guarded USING ({MINE})")
            save(admin, name, "lines", ("join", ["order", "public", name, "", "order_id", "id"]))
            publish(admin, name, locked=["order.customer"], role="guests")
            client = visitor(server, name, {"order.customer": 1}, customer=1)
            equal(client.rows(numbers), [[10]])
            fill(name, 2)
            assert "not unique" in refusal(client, numbers) and "same id" in problem(name)
            fill(name, 3)
            equal((client.rows(numbers), problem(name)), ([[10]], None))
        fill("orders", 2)
        publish(admin, "orders", locked=["customer", "order.customer"])
        equal(visitor(server, "orders", {"customer": 1, "order.customer": 1}).rows(numbers), [[10]])

    @checked
    def _():
        """neither a token with several regions nor an unrelated row policy gets past a repeated key"""
        server.execute("""
            CREATE TABLE trips (id int, region text, customer int); INSERT INTO trips VALUES (7, 'a', 1), (7, 'b', 2);
            CREATE TABLE legs (trip_id int, region text, n int); INSERT INTO legs VALUES (7, 'a', 10), (7, 'b', 20)""")
        numbers = 'SELECT "n" FROM "public"."legs"'

        def within(regions):
            return visitor(server, "Legs", {"region": regions, "trip.region": regions, "trip.customer": 1})

        save(admin, "Legs", "legs", ("join", ["trip", "public", "trips", "", "trip_id", "id"]))
        publish(admin, "Legs", locked=["region", "trip.region", "trip.customer"])
        equal(within("a").rows(numbers), [[10]])
        assert "not unique" in refusal(within(["a", "b"]), numbers)
        server.execute(f"""
            ALTER TABLE trips ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON trips USING ({MINE});
            ALTER TABLE legs ENABLE ROW LEVEL SECURITY; CREATE POLICY driven ON legs USING (n > 0)""")
        assert "same id" in publish(admin, "Legs", locked=["trip.customer"], role="guests")["problem"]
        client = visitor(server, "Legs", {"trip.customer": 1}, customer=1)
        assert "not unique" in refusal(client, numbers)
        server.execute("UPDATE trips SET id = 8 WHERE region = 'b'; UPDATE legs SET trip_id = 8 WHERE region = 'b'")
        equal(client.rows(numbers), [[10]])

    @checked
    def _():
        """an administrator finds a tile's page and visitor, and explains it as that visitor; nobody else does"""
        sql = "SELECT visitor, slowest_query FROM leibrix.query_shapes WHERE page = 'orders' AND query LIKE '%#0%'"
        claims, text = admin.rows(sql)[0]
        equal(json.loads(claims)["leibrix_filters"]["order.customer"], 1)
        filters = {"customer": 1, "order.customer": 1}
        token = {"claims": {"leibrix_page": "orders", "leibrix_filters": filters}}
        header = {"Leibrix-View-As": urllib.parse.quote(json.dumps(token))}
        assert "lines" in dict(admin.rows(f"EXPLAIN ROUTE {text}", **header))["relations"]
        refusal(visitor(server, "orders", filters), f"EXPLAIN ROUTE {text}")
        equal(ana.query(f"EXPLAIN ROUTE {text}", **header).status_code, 403)
        for table in "queries", "query_shapes":
            seen = f"SELECT count(*) > 0 FROM leibrix.{table} WHERE page = 'orders' OR visitor LIKE '%customer%'"
            equal([admin.rows(seen), ana.rows(seen)], [[[True]], [[False]]])

    @checked
    def _():
        """the file's one or two secrets count without a restart, and none does once it is unusable"""
        path, new = pathlib.Path(folder, "secret"), "n" * 40
        clients = [visitor(server, "Bills", {"customer": 1}, secret=secret) for secret in (SECRET, new)]
        for text, statuses in (
            (f"{SECRET}\r\n{new}\n", [200, 200]),
            (new, [401, 200]),
            ("", [401, 401]),
            (SECRET, [200, 401]),
        ):
            path.write_text(text)
            equal([client.query(f"SELECT 1 FROM {BILLS}").status_code for client in clients], statuses)
        path.write_text(f"#{SECRET}\n{new}\n")
        clients.append(visitor(server, "Bills", {"customer": 1}, secret=f"#{SECRET}"))
        equal([client.query(f"SELECT 1 FROM {BILLS}").status_code for client in clients], [401, 200, 401])


done()
