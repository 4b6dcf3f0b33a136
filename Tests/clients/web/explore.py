"""From `leibrix up` on a folder to a saved Explore page that a second user opens under a row policy, in Chromium.
DuckDB over the same files gives the expected numbers.

usage: explore.py LEIBRIX FOLDER [SCREENSHOTS [VISITS]]
"""
import json
import os
import pathlib
import re
import sys
import urllib.parse

from browser import MARKUP, Tab, card, launch, problems
from check import checked, done, equal
from lakes import duckdb
from own_server import Server
from playwright.sync_api import expect, sync_playwright
from web import eventually

program, folder = sys.argv[1:3]
screenshots, rows = (sys.argv[3:4] or [folder])[0], int((sys.argv[4:] or [50_000])[0])
SHOP = pathlib.Path(folder, "shop")
ODD_COLUMN, ODD_VALUE = f'"{MARKUP}', f"'{MARKUP}\\"
LAST_90_DAYS = "visited_at >= '2026-04-01 00:00:00+00'"


def write_shop():
    def pick(salt, words):
        draw = f"pow(hash(i, '{salt}') % 1000 / 1000, 1.8 + sin({salt} * 2) * (day - 90) / 110)"
        return f"{words.split(',')}[1 + floor({draw} * {words.count(',') + 1})::int]"

    os.makedirs(SHOP / "notes")
    duckdb.sql(f"""COPY (SELECT to_timestamp(1767052800 + floor(86400 * (day + sin(day * 2 * pi() / 7) / 5)))
        AS visited_at, (hash(i, 'u') % {rows // 6})::int AS user_id,
        {pick(1, "United States,Germany,India,Brazil,Japan,France,Kenya,Canada,Spain,Mexico")} AS country,
        {pick(2, "mobile,desktop,tablet")} AS device, {pick(3, "search,direct,social,email,ads,referral")} AS channel,
        {pick(4, "/,/search,/product,/cart,/checkout,/account,/help,/blog")} AS page,
        {pick(6, "Chrome,Safari,Edge,Firefox")} AS browser,
        if(i % 3 = 0, NULL, {pick(7, "spring-sale,newsletter,retargeting,launch")}) AS campaign,
        (40 + pow(hash(i, 'l') % 1000 / 1000, 4) * (900 - 2 * day))::int AS latency_ms,
        if(hash(i, 5) % 9 = 0, hash(i) % 24000 / 100, 0)::numeric(12, 2) AS revenue
        FROM (SELECT i, 181.99 * pow(hash(i) % 1000003 / 1000003, 0.75) AS day FROM range({rows}) r(i))
        WHERE day + sin(day * 2 * pi() / 7) / 5 < 182 ORDER BY 1) TO '{SHOP}/visits.parquet'""")
    write_notes("a", [ODD_VALUE, ODD_VALUE, "plain", "plain", "plain", ""])
    (SHOP / "ambiguous.csv").write_text("day,n\n01/02/2024,1\n03/04/2024,2\n")
    (SHOP / "stock.csv").write_text("item,day,quantity\nbolt,2024-01-31,3\n")


def write_notes(part, kinds):
    header = '"' + ODD_COLUMN.replace('"', '""') + '"'
    lines = [f"2026-03-0{1 + index},{kind},{index}\n" for index, kind in enumerate(kinds)]
    pathlib.Path(folder, "new.csv").write_text(f"day,{header},amount\n" + "".join(lines))
    os.rename(f"{folder}/new.csv", SHOP / "notes" / f"{part}.csv")


def expected(measure, *conditions):
    return duckdb.sql(f"SELECT {measure} FROM '{SHOP}/visits.parquet' WHERE {' AND '.join(conditions)}").fetchone()[0]


def settled(tab):
    expect(tab.page.locator(".measure").first).to_be_visible()
    expect(tab.page.locator("[aria-busy=true], [role=alert]")).to_have_count(0)


def figure(tab, title, value):
    expect(tab.page.locator(f"{card(title)} .figure")).to_have_text(f"{value:,}")
    settled(tab)


def pick(tab, dimension, value):
    tab.page.get_by_role("region", name=dimension).get_by_role("button", name=value, exact=True).click()


def visit(tab, *parameters):
    tab.page.goto(f"{tab.url}#explore?{urllib.parse.urlencode(parameters)}")


write_shop()
server = Server(program, folder, "--refresh", "1s")
server.command[1:2] = ["up", str(SHOP)]

with server, sync_playwright() as playwright:
    log = pathlib.Path(folder, "log")
    address = eventually(lambda: re.search(r"Explore +http://[\d.:]+/(\S+)", log.read_text()))
    for name in "visits", "notes", "stock":
        server.execute(f"REFRESH DATASET {name}")
    browser = launch(playwright)
    tab = Tab(browser, server, screenshots, address[1])
    page = tab.page

    @checked
    def _():
        """the printed address lists the data, and a page is laid out from the columns alone"""
        page.get_by_role("link", name="visits").click()
        figure(tab, "Rows", expected("count(*)", LAST_90_DAYS))
        figure(tab, "Unique user id", expected("count(DISTINCT user_id)", LAST_90_DAYS))
        figure(tab, "Total revenue", round(expected("sum(revenue)", LAST_90_DAYS)))
        p95 = page.locator(f"{card('p95 latency ms')} .figure").get_attribute("title")
        assert abs(float(p95) - expected("quantile_cont(latency_ms, 0.95)", LAST_90_DAYS)) < 1e-6
        # The same weekdays, and as much of the last day.
        end = f"(SELECT date_trunc('minute', max(visited_at)) + INTERVAL 1 MINUTE FROM '{SHOP}/visits.parquet')"
        shifted = "visited_at + INTERVAL 2184 HOURS"
        previous = expected("count(*)", LAST_90_DAYS.replace("visited_at", shifted), f"{shifted} < {end}")
        tab.shows(f"from {previous:,}", card("Rows"))
        expect(page.locator(".board")).to_have_count(6)
        expect(page.locator(".statements .route")).to_have_count(11)
        tab.look("explore-default")
        page.set_viewport_size({"width": 420, "height": 900})
        tab.look("explore-phone")
        equal(page.evaluate("document.querySelector('main').scrollWidth"), 420)
        page.set_viewport_size({"width": 1440, "height": 900})

    @checked
    def _():
        """a click filters everything but its own leaderboard; the URL and the history hold the state"""
        both = LAST_90_DAYS, "country IN ('Germany', 'India')"
        pick(tab, "country", "Germany")
        pick(tab, "country", "India")
        figure(tab, "Rows", expected("count(*)", *both))
        tab.shows("Brazil", card("country"))
        tab.shows(f"""{round(expected("sum(revenue)", *both, "device = 'tablet'")):,}""", card("device"))
        page.reload()
        figure(tab, "Rows", expected("count(*)", *both))
        tab.look("explore")
        page.locator(".time-chart").first.hover()
        tab.look("explore-hover")
        page.mouse.move(0, 0)
        pick(tab, "campaign", "NULL")
        figure(tab, "Rows", expected("count(*)", *both, "campaign IS NULL"))
        page.go_back()
        figure(tab, "Rows", expected("count(*)", *both))
        tab.press("SQL of device")
        tab.shows("\"country\" IN ('Germany', 'India')", "dialog")
        tab.look("explore-sql")
        tab.press("Close")

    @checked
    def _():
        """excluding a value keeps the NULLs; a dimension opens as a table; rows and column profiles"""
        visit(tab, ("from", "visits"))
        tab.press("Add a filter")
        page.get_by_role("dialog").get_by_role("button", name="campaign").click()
        page.get_by_role("checkbox", name="launch").click()
        tab.press("Exclude")
        count = expected("count(*)", LAST_90_DAYS, "campaign IS DISTINCT FROM 'launch'")
        figure(tab, "Rows", count)
        tab.look("explore-filter")
        page.keyboard.press("Escape")
        tab.press("country")
        tab.shows("Mexico", card("country"))
        tab.press("Switch between light and dark")
        tab.look("explore-table-dark")
        tab.press("Switch between light and dark")
        tab.fill({"Search country": "KEN"})
        expect(page.locator(".dimension tbody tr")).to_have_count(1)
        tab.press("Rows")
        tab.shows(f"The newest 1,000 of {count:,} rows")
        tab.look("explore-rows")
        tab.press("Columns")
        tab.shows(re.compile(r"33%\s+4\s+spring-sale"), "tr[aria-label=campaign]")
        expect(page.get_by_role("img", name="Histogram")).to_have_count(4)
        tab.look("explore-columns")

    @checked
    def _():
        """a range and its days follow the zone, also when the clocks change; a drag zooms in"""
        visit(tab, ("from", "visits"))
        tab.press("Time zone")
        tab.fill({"Search zones": "berlin"})
        tab.press("Europe/Berlin")
        tab.press("Time range")
        tab.fill({"First day": "2026-03-20", "Last day": "2026-03-29"})
        tab.look("explore-range")
        tab.press("Apply")
        end = "visited_at < '2026-03-30 00:00:00+02'"
        figure(tab, "Rows", expected("count(*)", "visited_at >= '2026-03-20 00:00:00+01'", end))
        chart = page.get_by_role("img", name="Rows by day")
        chart.press("ArrowLeft")
        figure(tab, "Rows", expected("count(*)", "visited_at >= '2026-03-29 00:00:00+01'", end))
        box = chart.bounding_box()
        page.mouse.move(box["x"] + box["width"] - 48 - (box["width"] - 56) / 9, box["y"] + 50)
        page.mouse.down()
        page.mouse.move(box["x"] + box["width"], box["y"] + 50)
        page.mouse.up()
        page.mouse.move(0, 0)
        expect(page.get_by_role("img", name="Rows by hour")).to_be_visible()
        figure(tab, "Rows", expected("count(*)", "visited_at >= '2026-03-28 00:00:00+01'", end))
        tab.look("explore-hours")

    @checked
    def _():
        """markup and quotes in names and values are text, and a live page shows a new file"""
        visit(tab, ("from", "notes"))
        pick(tab, ODD_COLUMN, ODD_VALUE)
        figure(tab, "Rows", 2)
        tab.look("explore-markup")
        tab.press("Live")
        settled(tab)
        write_notes("b", ["plain"] * 7 + [ODD_VALUE])
        figure(tab, "Rows", 3)

    @checked
    def _():
        """a view without a time column has a page; a link that cannot be applied shows no numbers"""
        server.execute(f'CREATE VIEW "{MARKUP}" AS SELECT country, device, revenue FROM visits')
        visit(tab, ("from", MARKUP))
        figure(tab, "Rows", expected("count(*)", "true"))
        tab.look("explore-timeless")
        for parameter, message in (
            (("in", json.dumps(["1 = 1", "a"])), "filters by"), (("measure", "pg_sleep:1"), "a measure"),
            (("range", "now()"), "time range"), (("in", '["country", "Ger'), "a filter"), (("zone", "x'"), "zone"),
        ):
            visit(tab, ("from", "visits"), parameter)
            tab.shows(message, "[role=alert]")
            expect(page.locator(".measure")).to_have_count(0)

    @checked
    def _():
        """yearly figures are charted by year, and NaN and spaces around a value are pointed out"""
        server.execute("""CREATE VIEW yearly AS SELECT make_date(2000 + i::int % 12, 1, 1) AS built, i % 3 AS doors,
            CASE WHEN i % 2 = 0 THEN 'a' ELSE ' a' END AS make, CASE WHEN i = 0 THEN 'NaN'::float8 ELSE i END AS speed
            FROM generate_series(0, 119) AS s(i)""")
        visit(tab, ("from", "yearly"))
        expect(page.get_by_role("img", name="Rows by year")).to_be_visible()
        tab.shows("has NaN", card("Average speed"))
        tab.shows('" a"', card("make"))
        pick(tab, "doors", "2")
        figure(tab, "Rows", 40)
        tab.look("explore-yearly")

    @checked
    def _():
        """a failed import and a stuck dataset are shown as such, and the import is repaired in a preview"""
        (SHOP / "stock.csv").unlink()
        tab.go("Datasets")
        tab.shows("STUCK", card("All datasets"))
        tab.shows("2 of 4", card("Ready"))
        tab.look("datasets-failed")
        tab.press("Preview and add")
        tab.shows("date_order", "dialog [role=alert]")
        tab.look("preview-ambiguous")
        tab.choose("Date order", "dmy")
        tab.shows("2024-02-01", "dialog")
        tab.press("Add")
        tab.shows("3 of 4", card("Ready"))
        visit(tab, ("from", "stock"))
        tab.shows("out of date")

    @checked
    def _():
        """a file is uploaded in parts, previewed and added; a preview that is closed leaves no dataset"""
        lines = "".join(f"{i};{MARKUP}{i % 5};{i % 50},50\n" for i in range(30_000))
        file = {"name": "Price List.csv", "mimeType": "text/csv", "buffer": f"zip;shop;price\n{lines}".encode()}
        tab.go("Datasets")
        for attempt, leave in enumerate([lambda: tab.press("Close"), page.reload, None]):
            tab.press("Add datasets")
            page.get_by_label("File", exact=True).set_input_files(file)
            if attempt:
                tab.look("upload")
                tab.press("Replace")
            tab.shows("30,000 rows, 3 columns", "dialog")
            if leave:
                leave()
                eventually(lambda: not server.execute("FROM leibrix.datasets WHERE dataset = 'price_list'").fetchone())
        tab.choose("Type of zip", "text")
        eventually(lambda: server.execute("SELECT max(zip) FROM price_list").fetchone() == ("9999",))
        tab.look("preview")
        tab.press("Add and explore")
        figure(tab, "Average price", 25)

    @checked
    def _():
        """a page is saved, and a second user opens it under a row policy and column grants"""
        visit(tab, ("from", "visits"))
        pick(tab, "device", "mobile")
        tab.press("Measures")
        page.get_by_role("checkbox", name="Median latency ms").check()
        page.keyboard.press("Escape")
        tab.press("Save")
        tab.fill({"Name": f"Mobile {MARKUP}"})
        page.keyboard.press("Enter")
        tab.shows(f"Mobile {MARKUP}", "h1")
        settled(tab)
        server.execute("""CREATE USER ana PASSWORD 'p'; GRANT SELECT ON visits TO ana;
            CREATE POLICY own ON visits TO ana USING (country = 'Kenya'); ALTER USER admin PASSWORD 'p'""")
        other = Tab(browser, server, screenshots)
        other.fill({"User": "ana", "Password": "p"})
        other.press("Sign in")
        other.shows("Saved pages")
        other.look("explore-home")
        expect(other.page.get_by_role("button", name="Delete")).to_have_count(0)
        for is_restricted in False, True:
            other.page.get_by_role("link", name="Mobile").click()
            figure(other, "Rows", expected("count(*)", LAST_90_DAYS, "device = 'mobile'", "country = 'Kenya'"))
            expect(other.page.locator(f"{card('country')} tbody tr")).to_have_text([re.compile("^Kenya")])
            expect(other.page.locator(card("Median latency ms"))).to_have_count(0 if is_restricted else 1)
            if is_restricted:
                other.shows("Median latency_ms", ".warning")
            other.look("explore-policy")
            server.execute("REVOKE SELECT (latency_ms) ON visits FROM ana")
            other.go("Explore")

    @checked
    def _():
        """no script failed, none was injected, and nothing was asked of another host"""
        equal(problems, [])

done()
