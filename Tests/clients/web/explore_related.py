"""Explore over related tables and files, with odd values, in Chromium: joins, what moved, exports, saved addresses.

usage: explore_related.py LEIBRIX FOLDER [SCREENSHOTS]
"""
import csv
import os
import pathlib
import re
import sys
import urllib.parse

from browser import Tab, card, launch, problems
from check import checked, done, equal
from lakes import duckdb
from own_server import Server
from playwright.sync_api import expect, sync_playwright
from web import Client, Issuer, eventually

program, folder = sys.argv[1:3]
screenshots = (sys.argv[3:4] or [folder])[0]
FILES = pathlib.Path(folder, "files")

# Twenty sales a day for 60 days, of 10 each. Then Lyon stops, and Oslo grows. A shop's key has two columns.
TABLES = """
CREATE TABLE owners (id int PRIMARY KEY, name text, boss int REFERENCES owners);
CREATE TABLE shops (chain text, nr int, city text, rent int, owner_id int REFERENCES owners, PRIMARY KEY (chain, nr));
CREATE TABLE sales (
  id int PRIMARY KEY, chain text, nr int, kind text, amount float8, day date, FOREIGN KEY (chain, nr) REFERENCES shops);
CREATE TABLE refunds (sale_id int REFERENCES sales, reason text);
INSERT INTO owners VALUES (1, 'Ada', NULL), (2, 'Bo', 1);
INSERT INTO shops SELECT 'x', n, (ARRAY['Bern', 'Graz', 'Lyon', 'Oslo', 'Pisa'])[n + 1], 99, n % 2 + 1
  FROM generate_series(0, 4) n;
INSERT INTO sales SELECT n, 'x', n % 5, CASE WHEN n % 2 = 0 THEN 'tea' ELSE '=pie' END, 10, DATE '2025-01-01' + n / 20
  FROM generate_series(0, 1199) n;
DELETE FROM sales WHERE nr = 2 AND day >= '2025-02-23';
UPDATE sales SET amount = 15.1 WHERE nr = 3 AND day >= '2025-02-23';
INSERT INTO sales VALUES (5000, NULL, NULL, 'tea', 1, '2205-01-01'), (5001, NULL, NULL, 'tea', 2, NULL);
INSERT INTO refunds VALUES (1, 'cold'), (1, 'late');
"""


def write_files():
    os.makedirs(FILES)
    write_teams("1,red\n2,blue\n3,green\n")
    (FILES / "seasons.csv").write_text("id,name\n70,a\n71,b\n")
    (FILES / "venues.csv").write_text("id,name\n1,a\n1,b\n2,c\n")
    games = "".join(f'{n % 3 + 1},{n % 2 + 1},{n % 2 + 1},{1990 + n % 30},"${n % 7 * 1000:,}.50"\n' for n in range(90))
    (FILES / "games.csv").write_text("team_id,season_id,venue_id,Jahr,revenue\n" + games)
    duckdb.sql(f"""COPY (SELECT {{'mag': i % 7 / 2, 'net': 'n' || i % 3, 'time': 1700000000000 + i * 3600000}}
        AS properties, json_object('plan', 'p' || i % 2, 'cart', json_object('total', i % 5)) AS extra
        FROM range(100) r(i)) TO '{FILES}/quakes.parquet'""")
    duckdb.sql(f"""COPY (SELECT year(d) AS y, month(d) AS m, strftime(d, '%Y%m')::int AS ym,
        strftime(d, '%Y%m%d')::int AS ymd, strftime(d, '%Y-%m') AS month, d::text AS iso,
        epoch(d)::bigint AS seconds, '$1.50' AS fee
        FROM range(DATE '2023-01-01', DATE '2025-01-01', INTERVAL 1 DAY) r(d)) TO '{FILES}/times.parquet'""")


def write_teams(rows):
    pathlib.Path(folder, "new.csv").write_text("id,name\n" + rows)
    os.rename(f"{folder}/new.csv", FILES / "teams.csv")


def visit(*parameters):
    page.goto(f"{tab.url}#explore?{urllib.parse.urlencode(parameters)}")


def figure(title, text):
    expect(page.locator(f"{card(title)} .figure")).to_have_text(text)
    expect(page.locator("[aria-busy=true], [role=alert]")).to_have_count(0)


def exported(button):
    with page.expect_download() as download:
        tab.press(button)
    with open(download.value.path(), encoding="utf-8-sig") as file:
        return download.value.suggested_filename, list(csv.reader(file))


write_files()
issuer = Issuer()
server = Server(program, folder, *issuer.flags)
server.command[1:2] = ["up", str(FILES)]
WEEK = ("from", "sales"), ("range", "7d")

with server, sync_playwright() as playwright:
    server.execute(TABLES)
    for name in "teams", "seasons", "venues", "games", "quakes", "times":
        server.execute(f"REFRESH DATASET {name}")
    browser = launch(playwright)
    tab = Tab(browser, server, screenshots)
    page = tab.page
    statements = set()
    page.on("request", lambda request: request.url.endswith("/query") and statements.add(request.post_data_json["sql"]))

    @checked
    def _():
        """foreign keys are followed only to one row; a mistyped and a missing date are noted, not obeyed"""
        visit(*WEEK)
        figure("Total amount", "1,263")
        tab.shows("−9.8% from 1,400", card("Total amount"))
        tab.shows("1 row has no day: not in this range. 1 row has an outlying day", ".remarks")
        equal(page.title(), "sales · Leibrix")
        tab.press("Related tables")
        expect(page.locator(".related strong")).to_have_text(["shops", "shops.owner", "shops.owner.boss"])
        page.keyboard.press("Escape")
        tab.press("SQL of kind")
        assert "JOIN" not in page.get_by_role("dialog").inner_text()
        tab.press("Close")
        tab.press("Show all time")
        figure("Total amount", "11,866")
        tab.shows("NULL", card("shops city"))

    @checked
    def _():
        """sorting by change finds the value that vanished; a chart is split; a pivot has totals"""
        visit(*WEEK, ("dimension", "shops.city"), ("dimension", "kind"))
        figure("Total amount", "1,263")
        expect(page.locator(card("shops city"))).not_to_contain_text("Lyon")
        tab.press("Sort by change")
        rows = page.locator(f"{card('shops city')} tbody tr")
        expect(rows.nth(0)).to_have_text(re.compile("^Lyon.*−280$"))
        expect(rows.nth(1)).to_have_text(re.compile(r"^Oslo.*\+142.8$"))
        tab.choose("split by", "shops.city")
        expect(page.locator(".split-key small")).to_have_text(["Oslo", "Bern", "Graz", "Pisa"])
        expect(page.locator(f"{card('Rows')} .part")).to_have_count(4)
        page.locator(".time-chart").first.hover()
        tab.look("explore-split")
        tab.press("Pivot")
        tab.shows(re.compile(r"Oslo\s+211.4\s+211.4\s+422.8.*All\s+631.4\s+631.4\s+1,262.8", re.S), ".pivot")
        tab.look("explore-pivot")

    @checked
    def _():
        """last year's comparison, a range and a text as filters, and arrow keys in a menu"""
        visit(*WEEK, ("compare", "year"))
        tab.shows("The data begins on Jan 1, 2025", ".remarks")
        tab.press("Add a filter")
        tab.fill({"Search columns": "amo"})
        page.keyboard.press("ArrowDown")
        page.keyboard.press("Enter")
        tab.fill({"At least": "10.5"})
        tab.press("Apply")
        figure("Rows", "28")
        tab.press("Add a filter")
        page.get_by_role("dialog").get_by_role("button", name="kind").click()
        tab.fill({"Search kind": "PI"})
        tab.press("All that contain “PI”")
        figure("Rows", "14")

    @checked
    def _():
        """exports have all rows, the previous period, tidy numbers, names of their own, and no formulas"""
        visit(("from", "sales"), ("range", "all"), ("view", "Rows"))
        name, rows = exported("Export all")
        equal((name, len(rows), {row[3] for row in rows[1:]}), ("sales rows.csv", 1175, {"tea", "'=pie"}))
        visit(*WEEK, ("measure", "sum:amount"), ("dimension", "shops.city"), ("expand", "shops.city"))
        name, rows = exported("Download as CSV")
        equal(name, "sales by shops city 2025-02-23 to 2025-03-02.csv")
        equal(rows[:2], [["shops city", "Total amount", "Total amount (previous)"], ["Oslo", "422.8", "280"]])
        equal(rows[-1], ["Lyon", "0", "280"])

    @checked
    def _():
        """a live page shows a commit in the total and in the leaderboard at the same moment"""
        visit(*WEEK, ("live", "on"), ("dimension", "chain"), ("dimension", "kind"), ("in", '["kind","tea"]'))
        figure("Total amount", "631.4")

        def commit_between_reloads(route):
            """Each statement has its own snapshot. No tile is loading while the page counts its dated rows."""
            if route.request.post_data_json["sql"].startswith("SELECT count(*), count("):
                row = "6000, 'x', 0, 'tea', 100, '2025-03-01'"
                server.execute(f"INSERT INTO sales VALUES ({row}) ON CONFLICT DO NOTHING")
            route.continue_()

        page.route("**/query", commit_between_reloads)
        numbers = page.locator(".figure, .board td[title]")
        # The total, the chain x, and tea.
        shown = eventually(lambda: numbers.all_inner_texts().count("731.4"))
        page.unroute_all(behavior="wait")
        equal(shown, 3)

    @checked
    def _():
        """files are joined where the values confirm a key; a later duplicate is an error, not a larger sum"""
        visit(("from", "games"))
        figure("Total revenue", "267,045")
        expect(page.get_by_role("img", name="Rows by year")).to_be_visible()
        tab.press("Related tables")
        expect(page.locator(".related strong")).to_have_text(["team"])
        tab.shows("confirmed by the values", ".related")
        page.keyboard.press("Escape")
        write_teams("1,red\n1,pink\n2,blue\n3,green\n")
        server.execute("REFRESH DATASET teams")
        page.get_by_role("button", name="blue").click()
        tab.shows("teams has several rows with the same id", f"{card('Total revenue')} [role=alert]")

    @checked
    def _():
        """two tables are not related by their row numbers"""
        for name, column in ("birds", "species"), ("rivers", "basin"):
            server.execute(f"""CREATE TABLE {name} AS SELECT i AS rownames, '{column} ' || i % 5 AS {column}
                FROM generate_series(1, 50) AS s(i)""")
        visit(("from", "birds"))
        tab.shows("species 1", card("species"))
        expect(page.get_by_text("basin")).to_have_count(0)

    @checked
    def _():
        """fields of a struct and of a JSON column are time, dimensions and measures"""
        visit(("from", "quakes"))
        figure("Total extra cart total", "200")
        expect(page.get_by_label("Time column")).to_have_value("properties.time")
        page.get_by_role("button", name="n0").click()
        page.get_by_role("button", name="p1").click()
        figure("Rows", "17")

    @checked
    def _():
        """every encoding of a time gives the same period, in a dataset and in a table"""
        server.execute("CREATE TABLE times_table AS SELECT * FROM times")
        for name in "times", "times_table":
            for column in "y", "ym", "ymd", "month", "iso", "seconds":
                visit(("from", name), ("time", column), ("range", "2024-02-01/2024-03-01"), ("measure", "sum:fee"))
                expect(page.get_by_label("Time column")).to_have_value(column)
                figure("Total fee", "43.5")
                tab.shows("from 46.5", card("Total fee"))

    @checked
    def _():
        """those statements are all allowed to an embedded page"""
        server.execute("CREATE USER portal; GRANT SELECT ON times, quakes TO portal")
        for name in "times", "quakes":
            Client(server)("POST", "/api/v1/saved-pages", {"name": name, "content": f"from={name}"})
            viewer = Client(server, token=issuer.token(sub="portal", leibrix_page=name))
            own = [sql for sql in statements if f'FROM "public"."{name}"' in sql]
            assert len(own) > 10
            for sql in own:
                viewer.rows(sql)

    @checked
    def _():
        """a saved page's address follows later saves, and marks a change; earlier releases' pages and links open"""
        old = "from=sales&time=day&range=7d&measure=count&measure=sum%3Aamount&dimension=kind"
        Client(server)("POST", "/api/v1/saved-pages", {"name": "Old", "content": old})
        for address in f"{old}&title=Old", "page=Old":
            page.goto(f"{tab.url}#explore?{address}")
            figure("Rows", "113")
            expect(page.get_by_label("ranked by")).to_have_value("count")
            expect(page.get_by_text("Changed")).to_have_count(0)
        page.get_by_role("button", name="tea").click()
        tab.shows("Changed", "h1")
        tab.press("Save")
        page.keyboard.press("Escape")
        page.get_by_role("link", name="Reset").click()
        figure("Rows", "113")
        page.get_by_role("button", name="tea").click()
        tab.press("Save")
        page.get_by_role("dialog").get_by_role("button", name="Save").click()
        tab.press("Replace")
        expect(page).to_have_url(re.compile(r"\?page=Old$"))
        expect(page.get_by_text("Changed")).to_have_count(0)
        page.reload()
        figure("Rows", "57")
        visit(("page", "None"))
        tab.shows("no saved page", "[role=alert]")

    @checked
    def _():
        """a reload keeps a user signed in, without their password, and never turns them into admin"""
        server.execute("CREATE USER ana PASSWORD 'secret'; GRANT SELECT ON sales TO ana")
        tab.press("Sign out")
        page.reload()
        tab.fill({"User": "ana", "Password": "secret"})
        tab.press("Sign in")
        tab.shows("ana", ".who")
        visit(*WEEK)
        page.reload()
        tab.shows("ana", ".who")
        figure("Rows", "113")
        expect(page.get_by_role("button", name="Related tables")).to_have_count(0)
        assert page.evaluate("sessionStorage.authorization").startswith("Ticket ")
        server.execute("ALTER USER ana PASSWORD 'other'")
        for _ in range(2):
            page.reload()
            tab.shows("Sign in to Leibrix")

    @checked
    def _():
        """no script failed, none was injected, and nothing was asked of another host"""
        equal(problems, [])

done()
