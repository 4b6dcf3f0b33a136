"""The console's pages for a platform team, in Chromium: Usage, Access, running statements, and changes of columns.

usage: units_pages.py LEIBRIX FOLDER

The folder gets the screenshots.
"""
import csv
import os
import sys

from browser import MARKUP, Tab, card, launch, problems
from check import checked, done, equal
from lakes import duckdb
from own_server import Server, refusal
from playwright.sync_api import expect, sync_playwright
from waiting import until_equal

program, folder = sys.argv[1:3]
UNITS = {"retail": 40, "wholesale": 25, "online": 10}
SETUP = f"""
CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{folder}/lake');
CREATE DATASET orders FROM lake.orders; CREATE DATASET weather FROM lake.weather;
REFRESH DATASET orders; REFRESH DATASET weather;
CREATE ROLE retail WITH (concurrency = 8, cpu_quota = '2 hours'); CREATE ROLE wholesale; CREATE ROLE online;
CREATE USER retail_bi PASSWORD 'p' IN ROLE retail; CREATE USER wholesale_bi PASSWORD 'p' IN ROLE wholesale;
CREATE USER online_bi PASSWORD 'p' IN ROLE online; CREATE USER "{MARKUP}" PASSWORD 'p';
GRANT SELECT ON orders TO retail, online, "{MARKUP}"; GRANT SELECT (unit, amount) ON orders TO wholesale;
CREATE POLICY own_rows ON orders TO retail USING (unit = 'retail');
CREATE POLICY others ON orders TO wholesale, online USING (unit <> 'retail');
CREATE POLICY small ON orders AS RESTRICTIVE TO online USING (amount < 40);
CREATE TABLE notes (n int); CREATE POLICY unused ON notes USING (n > 0); GRANT SELECT ON notes TO retail_bi;
CREATE SCHEMA closed; CREATE TABLE closed.plans (n int); GRANT SELECT ON closed.plans TO PUBLIC
"""
ENDLESS = "SELECT pg_sleep(600)"


def write_weather(*more):
    columns = ", ".join(["i AS temp_min", "i * 2.5 AS temp_max", "i * 1.5 AS temp_mean", *more])
    duckdb.sql(f"COPY (SELECT {columns} FROM range(50) r(i)) TO '{folder}/lake/weather.parquet'")


def cells(title):
    rows = page.locator(f"{card(title)} tbody tr").all()
    return [[" ".join(text.split()) for text in row.locator("td").all_inner_texts()] for row in rows]


def saved(button):
    with page.expect_download() as download:
        tab.press(button)
    with open(download.value.path(), encoding="utf-8-sig") as file:
        return list(csv.DictReader(file))


os.makedirs(f"{folder}/lake")
duckdb.sql(f"""COPY (SELECT {list(UNITS)}[i % 3 + 1] AS unit, i % 50 AS amount, 'x' AS email FROM range(9000) r(i))
    TO '{folder}/lake/orders.parquet'""")
write_weather()
with Server(program, folder) as server, sync_playwright() as playwright:
    for sql in SETUP.split(";"):
        server.execute(sql)
    for unit, queries in UNITS.items():
        with server.connect(f"{unit}_bi") as user:
            for number in range(queries):
                user.execute(f"SELECT sum(amount) FROM orders WHERE amount > {number}")
            refusal(user, "SELECT gone FROM orders")
    acme = server.tenant("acme")
    acme.execute("SELECT 1")
    server.execute("CREATE USER stranger TENANT acme; CREATE TABLE news (n int); GRANT SELECT ON news TO PUBLIC")
    counted = "SELECT sum(statements) FROM leibrix.usage WHERE role LIKE '%_bi' OR role = 'acme'"
    until_equal(lambda: server.execute(counted).fetchone()[0], sum(UNITS.values()) + 4)
    browser = launch(playwright)
    tab = Tab(browser, server, folder, "#usage")
    page = tab.page

    @checked
    def _():
        """Usage has each unit's own counts and percentiles, in its table and in both CSV files"""
        tab.shows("Tenant acme", card("Totals"))
        shown = {row[0]: row[2:4] for row in cells("Totals")}
        equal([shown[unit] for unit in UNITS], [[str(count + 1), "1"] for count in UNITS.values()])
        expect(page.locator("canvas:visible")).to_have_count(4)
        tab.look("usage")
        retail = next(row for row in saved("CSV") if row["name"] == "retail")
        buckets = server.execute("""SELECT unnest(latency_ms), unnest(latency_counts) FROM leibrix.usage
            WHERE role = 'retail_bi' AND kind = 'query'""")
        latencies = sorted(ms for ms, count in buckets for _ in range(count))
        equal((retail["statements"], float(retail["p95_ms"])), ("41", latencies[-(-95 * len(latencies) // 100) - 1]))
        equal(sum(int(row["statements"]) for row in saved("CSV by day") if row["name"] == "retail"), 41)

    @checked
    def _():
        """Usage takes other groupings and any period"""
        for grouping, text in ("User", "retail_bi"), ("Application", "unnamed"), ("Tenant", "Tenant default"):
            tab.press(grouping)
            tab.shows(text, card("Totals"))
        tab.fill({"From": "2020-01-01"})
        tab.shows("CSV by month", card("Totals"))
        tab.fill({"To": "2020-01-02"})
        tab.shows("Nothing ran in this period", card("Totals"))
        tab.fill({"To": "2019-01-01"})
        tab.shows("not after the last", "[role=alert]")

    @checked
    def _():
        """Access shows each reader's columns and policies, and nobody who lacks the schema or is of another tenant"""
        tab.go("Access")
        tab.shows("own_rows", card("Who can read what"))
        readers = {(row[0], row[1]): row[2:] for row in cells("Who can read what")}
        equal(readers["orders", "retail_bi"], ["All", "own_rows (unit = 'retail')"])
        equal(readers["orders", "wholesale_bi"], ["unit, amount", "others (unit <> 'retail')"])
        equal(readers["orders", "online_bi"][1], "others (unit <> 'retail') and in any case small (amount < 40)")
        equal(readers["orders", MARKUP][1], "None: no policy admits any")
        equal([key for key in readers if key[0] not in ("orders", "news")], [("notes", "retail_bi")])
        equal((readers["notes", "retail_bi"], readers["news", "online_bi"]), (["All", "All"], ["All", "All"]))
        expect(page.locator("main")).not_to_contain_text("stranger")
        tab.shows("8 at a time, 2 h of CPU each day", card("Users and roles"))
        tab.shows("not applied", card("Row policies"))
        tab.look("access")
        tab.choose("Role", "retail_bi")
        expect(page.locator(f"{card('Who can read what')} tbody tr")).to_have_count(3)
        tab.choose("Relation", "weather")
        tab.shows("Only administrators", card("Who can read what"))

    @checked
    def _():
        """Tenants has no list of queries, and Performance cancels a running one"""
        acme.pgconn.send_query(ENDLESS.encode())
        tab.go("Tenants")
        expect(page.locator(f"{card('Tenants')} td[data-heading=p95]").first).to_contain_text("s")
        expect(page.locator(card("Queries"))).to_have_count(0)
        page.set_viewport_size({"width": 1100, "height": 800})
        tab.look("tenants")
        page.set_viewport_size({"width": 1440, "height": 900})
        server.execute("select relname from pg_class, (select sum(i) from range(3000000) r(i)) slow").fetchall()
        tab.go("Performance")
        tab.shows(ENDLESS, card("Running now"))
        tab.shows("It read the catalog", card("Statements"))
        tab.look("performance")
        page.get_by_role("row").filter(has_text=ENDLESS).get_by_role("button", name="Cancel").click()
        assert b"cancel" in acme.pgconn.get_result().error_message

    @checked
    def _():
        """a shared word stays in labels, and a change of columns shows only the difference"""
        write_weather("i AS wind")
        page.goto(f"{tab.url}#explore?from=weather")
        tab.shows("Average temp min")
        server.execute("REFRESH DATASET weather")
        tab.go("Datasets")
        tab.press("weather")
        tab.shows("wind", card("Changes of its columns"))
        equal(cells("Changes of its columns")[0][2:], ["–", "wind BIGINT"])

    @checked
    def _():
        """a unit's user sees only that unit's usage, also on a phone"""
        server.execute("ALTER USER admin PASSWORD 'p'")
        own = Tab(browser, server, folder, "#usage")
        own.page.set_viewport_size({"width": 390, "height": 800})
        own.fill({"User": "retail_bi", "Password": "p"})
        own.press("Sign in")
        expect(own.page.locator(f"{card('Totals')} tbody td:first-child")).to_have_text(["retail"])
        own.look("usage-phone")
        own.press("Menu")
        own.go("Access")
        own.shows("own_rows")
        expect(own.page.get_by_role("alert")).to_have_count(0)

    @checked
    def _():
        """/manual leads to the manual, no script failed, and nothing was asked of another host"""
        response = page.request.get(f"{tab.url}manual", max_redirects=0)
        equal((response.status, response.headers["location"]), (308, "manual/"))
        equal(problems, [])

done()
