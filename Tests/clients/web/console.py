"""Every page of the web console but Explore in headless Chromium, with markup in names and values.

usage: console.py LEIBRIX FOLDER [SCREENSHOTS [VISITS]]
"""
import os
import pathlib
import re
import sys

from browser import MARKUP, Tab, card, launch, problems
from check import checked, done, equal
from lakes import duckdb
from own_server import Server
from playwright.sync_api import expect, sync_playwright
from web import SmallCluster, eventually, free_address, running

program, folder = sys.argv[1:3]
screenshots, visits = (sys.argv[3:4] or [folder])[0], int((sys.argv[4:] or [50_000])[0])
ENDLESS = "SELECT pg_sleep(600)"


def write_lake():
    def pick(salt, words):
        return f"{words.split(',')}[1 + floor(pow(hash(i, '{salt}') % 1000 / 1000, 1.7) * {words.count(',') + 1})::int]"

    os.makedirs(f"{folder}/lake")
    tables = {
        "visits": f"""SELECT TIMESTAMP '2026-01-01' + to_seconds(floor(86400 * (day + sin(day * 2 * pi() / 7) / 7)))
            AS visited_at, i % 9973 AS user_id, {pick(1, "US,Germany,India,Brazil,Japan,France,Kenya")} AS country,
            {pick(2, "mobile,desktop,tablet")} AS device, {pick(3, "search,direct,social,email,ads")} AS channel,
            {pick(4, "/,/cart")} AS page, (i % 200)::int AS product_id, (hash(i) % 90000)::int AS duration_ms,
            if(hash(i, 5) % 19 = 0, hash(i) % 24000 / 100, 0)::numeric(12, 2) AS revenue
            FROM (SELECT i, 180 * pow(hash(i) % 1000003 / 1000003, 0.7) AS day FROM range({visits}) r(i))""",
        "products": f"""SELECT i::int AS product_id, {pick(6, "Electronics,Home,Clothing,Sports,Books,Toys")}
            AS category, 'Product ' || i AS name FROM range(200) r(i)""",
    }
    for name, sql in tables.items():
        duckdb.sql(f"COPY ({sql}) TO '{folder}/lake/{name}.parquet'")


def open_console(browser, server):
    global page, go, press, fill, shows, look
    tab = Tab(browser, server, screenshots)
    page, go, press, fill, shows, look = tab.page, tab.go, tab.press, tab.fill, tab.shows, tab.look


def write(sql):
    page.locator(".CodeMirror").click()
    page.keyboard.press("Control+a")
    page.keyboard.insert_text(sql)


def run(sql):
    write(sql)
    page.keyboard.press("Control+Shift+Enter")


def is_running(sql):
    return server.execute("SELECT 1 FROM leibrix.queries WHERE state = 'running' AND query = %s", [sql]).fetchone()


def add_dataset(table, fields):
    page.get_by_role("checkbox", name=table).check()
    fill(fields)
    look("add-dataset")
    press("Add 1 dataset")
    expect(page.locator("dialog")).to_have_count(0)


write_lake()
provider = free_address()
pathlib.Path(folder, "secret").write_text("secret\n")
SIGN_ON = f"--jwt-issuer http://{provider} --jwt-client-id console --jwt-client-secret-file {folder}/secret".split()
PROVIDER = [sys.executable, "-m", "oidc_provider_mock", "--port", provider.split(":")[1]]

with (
    running(PROVIDER, f"{folder}/provider.log", provider), Server(program, folder, *SIGN_ON) as server,
    sync_playwright() as playwright,
):
    browser = launch(playwright)
    open_console(browser, server)

    @checked
    def _():
        """an empty server says what to do first, and its example runs"""
        shows("No data yet")
        look("empty")
        page.keyboard.press("Alt+4")
        press("Open an example")
        press("Run")
        shows("/pricing", ".grid")

    @checked
    def _():
        """Datasets: a catalog is connected, and its tables are added, loaded and dropped"""
        go("Datasets")
        press("Add datasets")
        press("From a catalog")
        fill({"Name": "lake", "URI": f"file://{folder}/lake"})
        page.get_by_role("combobox", name="Type").select_option("parquet")
        press("Connect")
        add_dataset("visits", {"Time column": "visited_at"})
        for fields in {}, {"Dataset name": MARKUP}:
            press("Add datasets")
            press("From a catalog")
            add_dataset("products", fields)
        shows("3 of 3", card("Ready"))
        shows("6 in memory", card("Epochs of visits"))
        tile = "SELECT page, count(*) FROM visits GROUP BY page"
        for sql in f'CREATE ROLLUP "{MARKUP}" ON visits AS {tile}', tile:
            server.execute(sql)
        shows(MARKUP, card("Rollups"))
        server.execute("CREATE INDEX by_page ON visits (page)")
        shows("by_page declared", card("Indexes"))
        look("datasets")
        server.execute("IMPORT DATASETS FROM lake LIMIT TO (products) INTO shop")
        shows("4 of 4", card("Ready"))
        for name, left in (MARKUP, 3), ("shop.products", 2):
            for button in name, "Drop", "Drop dataset":
                press(button)
            shows(f"{left} of {left}", card("Ready"))

    @checked
    def _():
        """Query: the schema tree, a result and its chart, light and dark"""
        go("Query")
        press("visits")
        shows("duration_ms", ".tree")
        run("SELECT country, count(*) AS visits, sum(revenue) AS revenue\nFROM visits\n"
            "WHERE device = 'mobile'\nGROUP BY country\nORDER BY visits DESC;")
        shows(re.compile(r"7 rows\s+[\d.]+ m?s\s+\w+"), "[role=status]")
        look("query")
        press("Chart")
        press("Switch between light and dark")
        expect(page.get_by_role("img", name="Chart of visits, revenue")).to_be_visible()
        look("chart-dark")
        press("Switch between light and dark")
        press("Table")
        press("Explain route")
        shows("relations", ".grid")

    @checked
    def _():
        """Query: a chart is split by a column, a query is saved, and nested types are spelled out"""
        sql = "SELECT date_trunc('week', visited_at) AS week, device, sum(revenue) FROM visits GROUP BY 1, 2 ORDER BY 1"
        run(sql)
        press("Chart")
        expect(page.get_by_role("img", name="Chart of mobile, desktop, tablet")).to_be_visible()
        press("Save")
        fill({"Name": MARKUP})
        page.keyboard.press("Enter")
        shows(MARKUP, ".tree")
        look("chart-split")
        write("SELECT 1")
        page.locator(".past").click()
        shows(sql, ".CodeMirror")
        press("Table")
        press("Schema")
        duckdb.sql(f"COPY (SELECT {{'a': 1, 'b': ['x']}} AS s, [{{'n': 2}}] AS l) TO '{folder}/lake/nested.parquet'")
        run("CREATE DATASET nested FROM lake.nested; REFRESH DATASET nested")
        press("nested")
        shows(re.compile(r"STRUCT\(\W?a\W? INTEGER, .*INTEGER\)\[\]", re.S), ".tree")
        press("Profile nested")
        shows("2 columns, 1 row", "dialog")
        press("Close")
        look("nested")

    @checked
    def _():
        """Query: markup is text in the tree, the grid and completions, and formulas are text in CSV"""
        run(f"""CREATE TABLE "{MARKUP}" ("a{MARKUP}" text, n bigint);
            INSERT INTO "{MARKUP}" VALUES ('{MARKUP};', 9007199254740993), ('=1+1', -2), (NULL, 0)""")
        press(f"Preview {MARKUP}")
        shows(f"{MARKUP};", ".grid")
        with page.expect_download() as download:
            press("CSV")
        lines = download.value.path().read_text("utf-8-sig").splitlines()
        equal(lines, [f"a{MARKUP},n", f'"{MARKUP};",9007199254740993', "'=1+1,-2", ",0"])
        write(f'SELECT * FROM "{MARKUP}" WHERE a')
        page.keyboard.press("Control+Space")
        shows(f"a{MARKUP}", ".CodeMirror-hints")
        look("markup")
        page.keyboard.press("Enter")
        shows(f'WHERE "a{MARKUP}"', ".CodeMirror")

    @checked
    def _():
        """Query: an error is marked where it is"""
        run("SELECT $$;$$; -- ;\nSELECT '😀', contry FROM visits")
        expect(page.locator(".sql-error")).to_have_text("contry")
        shows("line 2", "[role=alert]")
        look("error")

    @checked
    def _():
        """Query: Ctrl+Enter runs the statement at the cursor, also from its indentation"""
        write("SELECT 'first';\n  SELECT 'second'")
        for keys, text in (["Home", "ArrowLeft"], "second"), (["ArrowUp", "End"], "first"):
            for key in *keys, "Control+Enter":
                page.keyboard.press(key)
            shows(text, ".grid")

    @checked
    def _():
        """Query: 100,000 rows scroll and sort with one screen of them in the page"""
        run("SELECT * FROM range(200000)")
        shows("more rows were not fetched")
        page.locator(".grid").press("End")
        expect(page.get_by_role("gridcell", name="99999")).to_be_in_viewport()
        assert page.get_by_role("row").count() < 60
        page.get_by_role("columnheader").click(click_count=2)
        expect(page.get_by_role("gridcell").last).to_have_text("0")

    @checked
    def _():
        """Query: Escape cancels at the server; history outlives a reload, without secrets"""
        run(ENDLESS)
        eventually(lambda: is_running(ENDLESS))
        page.keyboard.press("Escape")
        eventually(lambda: not is_running(ENDLESS))
        run("CREATE USER ana PASSWORD 'hünter2'")
        shows("succeeded")
        page.reload()
        press("History")
        shows(ENDLESS, ".tree")
        assert "hünter2" not in page.evaluate("JSON.stringify(localStorage)")

    @checked
    def _():
        """Streams: the graph with rates and errors, and a live tail"""
        for sql in [
            f'CREATE STREAM "s{MARKUP}" AS SELECT page, ts FROM clicks',
            "CREATE STREAM numbered AS SELECT page::integer AS n FROM clicks",
            "CREATE TABLE totals (page text PRIMARY KEY, clicks bigint)",
            "CREATE SINK to_totals FROM clicks_by_page INTO TABLE totals",
        ]:
            server.execute(sql)
        go("Streams")
        page.locator(".node", has_text=MARKUP).click()
        press("Start")
        shows("LIVE", card("Live tail"))
        server.execute(f"INSERT INTO clicks SELECT '{MARKUP}' || i, now() FROM range(40) r(i)")
        shows(re.compile(r"[1-9][\d.]* rows/s"), ".graph")
        shows(f"{MARKUP}39", card("Live tail"))
        shows("ERROR", ".graph")
        look("streams")
        equal(page.locator(".graph path").count(), 4)

    @checked
    def _():
        """Tenants shows use against quota, and Performance cancels a running query"""
        acme = server.tenant("acme", "memory = '512MB', concurrency = 8, connections = 4, max_datasets = 20")
        acme.pgconn.send_query(ENDLESS.encode())
        go("Tenants")
        shows("1 of 8", card("Tenants"))
        look("tenants")
        go("Performance")
        shows(MARKUP, card("Statements"))
        shows("acme", card("Running now"))
        press("Cancel")
        eventually(lambda: not is_running(ENDLESS))

    @checked
    def _():
        """API: a request is tried from the page"""
        go("API")
        page.get_by_text("Run a statement").click()
        press("Send")
        shows("[[42]]", ".operation")
        look("api")

    @checked
    def _():
        """a user without rights signs in by password, and sees every page without an error"""
        server.execute("GRANT SELECT ON visits TO ana; ALTER USER admin PASSWORD 'p'")
        page.reload()
        fill({"User": MARKUP, "Password": "wrong"})
        press("Sign in")
        shows(MARKUP, "[role=alert]")
        look("login")
        fill({"User": "ana", "Password": "hünter2"})
        page.keyboard.press("Enter")
        pages = {"Explore": "visits", "Query": "System", "Datasets": "Epochs of", "Streams": "rows/s", "Tenants": "p95"}
        for title, text in pages.items():
            go(title)
            shows(text)
            expect(page.get_by_role("alert")).to_have_count(0)
        press("Sign out")

    @checked
    def _():
        """no script failed, none was injected, and nothing was asked of another host"""
        equal(problems, [])

    @checked
    def _():
        """single sign-on through an OpenID provider"""
        page.evaluate("location.hash = 'explore?from=visits'")
        press("Use single sign-on")
        page.locator("input[name=sub]").fill("ana")
        page.keyboard.press("Enter")
        shows("ana", ".who")
        shows("visits", "h1")
        go("Query")
        run("SELECT current_setting('request.jwt.claims')::json ->> 'iss'")
        shows(provider, ".grid")

    with SmallCluster(program, folder) as cluster:
        open_console(browser, cluster)

        @checked
        def _():
            """at a gateway the console lists the workers, their usage and the roles"""
            go("Tenants")
            shows("w1", card("Workers"))
            look("cluster")
            for title, text in ("Usage", "CPU seconds"), ("Access", "Administrator"):
                go(title)
                shows(text)
                expect(page.get_by_role("alert")).to_have_count(0)

done()
