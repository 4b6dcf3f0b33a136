"""/mcp with the official Python SDK: every tool, logins, limits of results, and the audit log.

usage: mcp_tools.py LEIBRIX FOLDER [cluster]

With `cluster` the same tools are called through a gateway.
"""
import json
import os
import sys

from agent import Agent
from check import checked, done, equal
from lakes import duckdb
from own_cluster import Cluster
from own_server import Server
from waiting import until, until_equal
from web import Client, Issuer

program, folder = sys.argv[1:3]
TOOLS = ["list_relations", "describe", "query", "query_measures", "explain"]
SHOP = """
CREATE DATASET customers (PRIMARY KEY (id)) FROM lake.customers;
CREATE DATASET orders (PRIMARY KEY (id), FOREIGN KEY (customer_id) REFERENCES customers) FROM lake.orders
  WITH (time_column = 'day', granularity = 'month');
CREATE DATASET salaries FROM lake.customers;
REFRESH DATASET customers; REFRESH DATASET orders; REFRESH DATASET salaries;
COMMENT ON DATASET orders IS 'One row for each order'; COMMENT ON COLUMN orders.amount IS 'In euros';
GRANT SELECT (id, day, region, customer_id, amount, box, extra) ON orders TO ana; GRANT SELECT ON customers TO ana;
CREATE POLICY north ON orders TO ana USING (region = 'north')
""".strip().split(";")
MODEL = {"columns": {"amount": {"label": "Amount"}}, "measures": [
    {"name": "sales", "sql": "sum(amount)", "format": "EUR"},
    {"name": "countries", "sql": "count(DISTINCT customer.country)"},
    {"name": "margin", "sql": "1 - sum(cost) / sum(amount)"}]}


def write_orders(lake, count):
    duckdb.sql(f"""COPY (SELECT i AS id, DATE '2026-01-01' + (i % 60)::int AS day,
        ['south', 'north'][i % 2 + 1] AS region,
        i % 3 AS customer_id, i AS amount, 1 AS cost, {{'size': i % 4}} AS box, json_object('kg', i % 5) AS extra
        FROM range({count}) r(i)) TO '{lake}/orders.parquet'""")


def create_shop(admin, lake):
    write_orders(lake, 600)
    customers = "FROM (VALUES (0::bigint, 'DE'), (1, 'JP'), (2, NULL)) c(id, country)"
    duckdb.sql(f"COPY ({customers}) TO '{lake}/customers.parquet'")
    for sql in SHOP:
        admin.execute(sql)


def check_tools(ana, admin, lake):
    """`ana` sees the orders of the north, without their cost."""

    def measures(*names, **more):
        return ana.call("query_measures", relation="orders", measures=list(names), **more)["rows"]

    def north(sql):
        return [[*row] for row in admin.execute(sql.replace("NORTH", "(SELECT * FROM orders WHERE region = 'north')"))]

    @checked
    def _():
        """the tools are listed as read-only, and relations only where they may be read"""
        equal([(tool.name, tool.annotations.read_only_hint) for tool in ana.tools()], [(name, True) for name in TOOLS])
        equal([(one["relation"], one.get("comment")) for one in ana.call("list_relations")["relations"]],
              [("customers", None), ("orders", "One row for each order")])
        equal([one["relation"] for one in ana.call("list_relations", search="EACH order")["relations"]], ["orders"])

    @checked
    def _():
        """describe has comments, keys, freshness and measures, and its sample obeys grants and policies"""
        found = ana.call("describe", relation="orders", sample_rows=20)
        equal([column["name"] for column in found["columns"]], "id day region customer_id amount box extra".split())
        equal(found["columns"][4], {"name": "amount", "type": "bigint", "comment": "In euros", "label": "Amount"})
        equal(found["columns"][5]["type"].replace('"', ""), "STRUCT(size BIGINT)")
        equal((found["primary_key"], found["row_security"], found["time_field"]), (["id"], True, "day"))
        equal(found["foreign_keys"], [
            {"name": "customer", "columns": ["customer_id"], "references": "customers", "referenced_columns": ["id"]}])
        equal((found["kind"], found["freshness"]["state"]), ("table", "READY"))
        assert found["freshness"]["refreshed_at"] and found["freshness"]["changed_at"]
        equal(found["measures"], MODEL["measures"][:2])
        equal([row[2] for row in found["sample"]["rows"]], ["north"] * 20)
        equal(ana.error("describe", relation="salaries")["sqlstate"], "42P01")

    @checked
    def _():
        """measures by dimensions equal the same query in SQL"""
        equal(measures("sales", "countries", "count(*)"), [[90000, 2, 300]])
        equal(measures("sales", dimensions=["customer.country"]), north(
            "SELECT country, sum(amount) FROM NORTH o JOIN customers c ON c.id = customer_id "
            "GROUP BY 1 ORDER BY 2 DESC"))
        equal([[day[:7], rows] for day, rows in measures("count(*)", time_grain="month")],
              north("SELECT strftime(day, '%Y-%m'), count(*) FROM NORTH GROUP BY 1 ORDER BY 1"))
        equal(measures("sum(extra.kg)", dimensions=["box.size"]),
              north("SELECT id % 4, sum(id % 5) FROM NORTH GROUP BY 1 ORDER BY 2 DESC, 1"))
        for field, op, value, count in [
                ("customer.country", "!=", "DE", 200), ("customer.country", "in", ["DE", None], 200),
                ("customer.country", "not in", ["DE", None], 100), ("customer.country", "contains", "j", 100),
                ("amount", "<=", 2.9, 1), ("day", ">=", "2026-03-01", 10), ("extra.kg", ">", 3, 60),
                ("region", "=", "south", 0), ("region", "=", "x' OR true --", 0)]:
            equal(measures("count(*)", filters=[{"field": field, "op": op, "value": value}]), [[count]])
        assert "amount" in ana.error("query_measures", relation="orders", measures=["margin"])["detail"]

    @checked
    def _():
        """a query sees a refresh, and explain tells its route"""
        write_orders(lake, 700)
        admin.execute("REFRESH DATASET orders")
        until(lambda: ana.rows("SELECT count(*) FROM orders;") == [[350]])
        assert "route" in [row[0] for row in ana.call("explain", sql="SELECT sum(amount) FROM orders")["rows"]]
        equal(ana.error("explain", sql="SELECT 1 +* FROM")["sqlstate"], "42601")

    @checked
    def _():
        """a result is cut by rows, by bytes and within a value, and says so"""
        for sql, arguments, rows, notice in [
                ("SELECT id FROM orders", {}, 200, "200 rows"),
                ("SELECT id FROM orders", {"max_rows": 349}, 349, "349 rows"),
                ("SELECT repeat('x', 994) AS x FROM orders", {}, 50, "50000 bytes"),
                ("SELECT repeat('é', 1700000)", {}, 1, "cut at 2000 bytes")]:
            result = ana.call("query", sql=sql, **arguments)
            equal((len(result["rows"]), result["truncated"]), (rows, True))
            assert notice in result["notices"][0] and len(json.dumps(result, separators=",:")) < 51_000
        equal(ana.call("query", sql="SELECT id FROM orders", max_rows=350)["truncated"], False)
        equal(ana.call("query_measures", relation="orders", measures=["sales"], dimensions=["id"])["truncated"], True)

    @checked
    def _():
        """the caller's limits hold for samples and results, and not for reading the catalog"""
        # Each has queries of its own, since a cached result scans nothing.
        for name, value, field in ("max_result_rows", 1, "id"), ("max_scan_rows", 3, "amount"):
            admin.execute(f"ALTER ROLE ana SET ({name} = {value})")
            found = ana.call("describe", relation="orders", sample_rows=10 + value)
            assert len(found["columns"]) == 7 and name in found["notices"][0], found
            equal(len(ana.call("list_relations")["relations"]), 2)
            equal(ana.call("query_measures", relation="customers", measures=["count(*)"])["rows"], [[3]])
            many = ana.error("query_measures", relation="orders", measures=[f"max({field})"], dimensions=["day"])
            assert name in many["error"], many
            admin.execute(f"ALTER ROLE ana SET ({name} = NULL)")

    @checked
    def _():
        """an error has the code and hint that /query gives, and bad arguments are explained"""
        error = ana.error("query", sql="SELECT contry FROM customers")
        assert error["sqlstate"] == "42703" and "country" in error["hint"] + error["error"], error
        for tool, arguments in [("query", {}), ("query", {"sql": "SELECT $1"}),
                                ("query", {"sql": "SELECT 1", "max_rows": 0}),
                                ("query", {"statement": "SELECT 1"}), ("describe", {"relation": "a.b.c"}),
                                ("query_measures", {"relation": "orders", "measures": ["sale"]}),
                                ("query_measures", {"relation": "customers", "measures": ["count(*)"],
                                                    "time_grain": "day"})]:
            assert ana.error(tool, **arguments)["hint"]


def check_server(server, issuer):
    http, port = Client(server), server.http_port
    ping = {"jsonrpc": "2.0", "id": 1, "method": "initialize", "params": {"protocolVersion": "2025-06-18"}}

    @checked
    def _():
        """clients of the current revision and of the handshake are both served"""
        for mode, version in ("auto", "2026-07-28"), ("legacy", "2025-11-25"):
            with Agent(port, "ana", mode=mode) as agent:
                equal((agent.client.protocol_version, len(agent.tools())), (version, 5))
                equal(agent.rows("SELECT current_user"), [["ana"]])

    @checked
    def _():
        """a token logs in; a wrong password, a foreign origin and GET are refused"""
        with Agent(port, token=issuer.token()) as agent:
            equal(agent.rows("SELECT DISTINCT current_user, region FROM orders"), [["ana", "north"]])
        for client in Client(server, ("ana", "wrong")), Client(server, token=issuer.token(exp=1)):
            equal(client("POST", "/mcp", ping).status_code, 401)
        equal(http("POST", "/mcp", ping, origin="https://other.example").status_code, 403)
        equal(http("POST", "/mcp", ping, origin=http.url).status_code, 200)
        equal(http("GET", "/mcp").status_code, 405)

    @checked
    def _():
        """tables and views are described too, also in a tenant's own process"""
        acme = server.tenant("acme")
        acme.execute('''CREATE SCHEMA crm;
            CREATE TABLE crm."Big Deals" (a int, b int, c text NOT NULL UNIQUE, PRIMARY KEY (b, a));
            CREATE TABLE calls (x int, y int, FOREIGN KEY (y, x) REFERENCES crm."Big Deals");
            CREATE VIEW v AS TABLE calls;
            INSERT INTO crm."Big Deals" VALUES (1, 2, 'won'); INSERT INTO calls VALUES (1, 2)''')
        with Agent(port, "acme") as agent:
            equal([(one["relation"], one["kind"]) for one in agent.call("list_relations")["relations"]],
                  [('crm."Big Deals"', "table"), ("calls", "table"), ("v", "view")])
            found = agent.call("describe", relation='crm."Big Deals"')
            equal((found["primary_key"], found["unique_keys"], "freshness" in found), (["b", "a"], [["c"]], False))
            equal(agent.call("query_measures", relation="calls", measures=["count(*)"],
                             dimensions=["Big Deals.c"])["rows"],
                  [["won", 1]])

    @checked
    def _():
        """each call is in the audit log, without secrets, and its statements are logged as MCP's"""
        with Agent(port, "ana") as agent:
            agent.call("describe", relation="customers")
            agent.error("query", sql="ALTER USER ana PASSWORD 'hunter2'")
            agent.error("query", sql="ALTER USER ana PASSWORD 'hunter2")
            agent.rows("SELECT 'last'")
        events = """SELECT "user", protocol, statement, error IS NOT NULL FROM leibrix.audit WHERE event = 'tool_call'
            ORDER BY time DESC LIMIT 4"""
        until(lambda: server.execute(events).fetchone()[2] == "query SELECT 'last'")
        equal(server.execute(events).fetchall()[1:], [
            ("ana", "mcp", "query ALTER …", True), ("ana", "mcp", "query ALTER …", True),
            ("ana", "mcp", 'describe {"relation":"customers"}', False)])
        assert "hunter2" not in str(server.execute("TABLE leibrix.audit").fetchall())
        equal(server.execute("SELECT protocol FROM leibrix.queries WHERE query = 'SELECT ''last'''").fetchall(),
              [("mcp",)])

    @checked
    def _():
        """calls are in the usage, also those that were refused before any statement"""
        server.execute("CREATE USER counted PASSWORD 'p'")
        with Agent(port, "counted") as agent:
            agent.rows("SELECT 1")
            for sql in "DROP TABLE t", "SELECT gone":
                agent.error("query", sql=sql)
        usage = """SELECT application, sum(statements), sum(failures) FROM leibrix.usage
            WHERE role = 'counted' GROUP BY 1"""
        until_equal(lambda: server.execute(usage).fetchall(), [("mcp", 3, 2)])


if sys.argv[3:] == ["cluster"]:
    with Cluster(program, folder) as cluster:
        admin = cluster.tenant("acme")
        admin.execute("CREATE USER ana PASSWORD 'p'")
        create_shop(admin, cluster.lake)
        cluster.http_port = cluster.gateways[0].ports["http"]
        assert Client(cluster, ("acme", "p"))("POST", "/api/v1/models/orders", MODEL).ok
        with Agent(cluster.http_port, "ana") as ana:
            until(lambda: ana.attempt("query", sql="SELECT count(*) FROM orders")[1].get("rows") == [[300]])
            check_tools(ana, admin, cluster.lake)
else:
    issuer, lake = Issuer(), f"{folder}/lake"
    os.makedirs(lake)
    with Server(program, folder, *issuer.flags) as server:
        server.execute(f"CREATE USER ana PASSWORD 'p'; CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{lake}')")
        create_shop(server, lake)
        assert Client(server)("POST", "/api/v1/models/orders", MODEL).ok
        with Agent(server.http_port, "ana") as ana:
            check_tools(ana, server, lake)
        check_server(server, issuer)
done()
