"""From `leibrix up` on a folder to a customer's page in the example's portal, with its colours and German formats,
and on to that page's tiles under Performance. In Chromium.

usage: hosted_page.py LEIBRIX FOLDER [SCREENSHOTS]
"""

import pathlib
import re
import sys

from browser import Tab, card, launch, problems
from check import checked, done, equal
from lakes import duckdb
from own_server import Server
from pages import call, site_flags, site_token
from playwright.sync_api import expect, sync_playwright
from web import Client, eventually, free_address, running

program, folder = sys.argv[1:3]
screenshots = (sys.argv[3:4] or [folder])[0]
PORTAL = pathlib.Path(__file__).parents[3] / "Examples/embedded-dashboard/portal.py"
TABLES = {
    "carriers": "SELECT i::int AS id, ['Nordpost', 'Eilbote', 'Rheinfracht'][i] AS name FROM range(1, 4) r(i)",
    "shipments": """
        SELECT (i % 7)::int AS account_id, 'Account ' || i % 7 AS account, (1 + i * i % 11 % 3)::int AS carrier_id,
          TIMESTAMPTZ '2025-01-01 00:00:00+00' + to_minutes(i * 5) AS shipped_at,
          CASE WHEN i % 97 > 0 THEN ['standard', 'express', 'freight'][1 + i * i % 13 % 3] END AS service,
          (5 + hash(i) % 3000 / 100)::decimal(8, 2) AS price, 6.16 AS carrier_cost,
          MAP {'cost.centre': ['Sales', 'Repairs'][1 + i % 5 % 2]} AS tags
        FROM range(60000) r(i)""",
}
MEASURES = "sum:price", "sum:carrier_cost", "p95:price", "unique:account_id"
PAGE = "from=shipments&range=90d&dimension=service&dimension=account&dimension=carrier.name"
PAGE += "".join(f"&measure={key}" for key in MEASURES)
portal, flags = free_address(), site_flags(folder)
pathlib.Path(folder, "lake").mkdir()
for name, rows in TABLES.items():
    duckdb.sql(f"COPY ({rows}) TO '{folder}/lake/{name}.parquet'")
server = Server(program, folder, *flags, "--embed-origins", f"http://{portal}")
server.command[1:2] = ["up", f"{folder}/lake"]


def open_portal(answer):
    statements.clear()
    host.unroute("**/token*")
    host.route("**/token*", lambda route: route.fulfill(body=answer))
    host.goto(f"http://{portal}/")


def settle(page):
    expect(page.locator(".board tbody tr").first).to_be_visible()
    expect(page.locator("[aria-busy=true], [role=alert]")).to_have_count(0)


def sign_in(user, fragment):
    tab = Tab(browser, server, screenshots, fragment)
    tab.fill({"User": user, "Password": "p"})
    tab.press("Sign in")
    return tab


def look_at_both_widths(name):
    for width in 390, 1440:
        page.set_viewport_size({"width": width, "height": 900})
        tab.look(f"{name}-{width}")


with server, sync_playwright() as playwright:
    eventually(lambda: server.execute("SELECT count(*) FROM leibrix.datasets WHERE state = 'READY'").fetchone() == (2,))
    server.execute("CREATE USER ana PASSWORD 'p'; ALTER USER admin PASSWORD 'p'")
    call(Client(server, ("admin", "p")), "POST", "/api/v1/models/shipments", {"columns": {"price": {"format": "EUR"}}})
    browser = launch(playwright)
    tab = sign_in("admin", f"#explore?{PAGE}")
    page, host, statements = tab.page, browser.new_page(viewport={"width": 1440, "height": 900}), []
    host.on("request", lambda request: request.url.endswith("/query") and statements.append(request.post_data))
    host.on("pageerror", lambda error: problems.append(str(error)))
    frame, token = host.frame_locator("iframe"), site_token("Shipments", {"account_id": 3})

    @checked
    def _():
        """a map's key is a dimension; the dialog locks the page, and names the tile of an unchecked column"""
        tab.press("Dimensions")
        page.get_by_role("checkbox", name="tags cost.centre").check()
        page.keyboard.press("Escape")
        tab.shows("Repairs", card("tags cost.centre"))
        tab.press("Save")
        tab.fill({"Name": "Shipments"})
        page.keyboard.press("Enter")
        tab.press("Embed")
        tab.choose("Lock a column", "account_id")
        expect(page.locator("dialog .warning, dialog .danger, dialog option[value=shipped_at]")).to_have_count(0)
        page.get_by_label("Publish carrier_cost").uncheck()
        tab.shows("“Total carrier cost” is not published", "dialog .warning")
        tab.press("Publish")
        tab.shows("locked by account_id", "dialog [role=status]")
        page.get_by_label("Publish carrier_cost").check()
        tab.shows("become readable: carrier_cost", card("Changes"))
        look_at_both_widths("dialog")
        tab.press("Close")
        tab.go("Explore")
        tab.shows("Published", ".entry")

    command = [sys.executable, PORTAL, f"{folder}/secret", portal.split(":")[1], f"http://127.0.0.1:{server.http_port}"]
    with running(command, f"{folder}/portal.log", portal):

        @checked
        def _():
            """the customer's page has the host's colour, font, formats and zone, and nothing that is left out"""
            open_portal(token)
            settle(frame)
            [(total,)] = duckdb.sql(f"""
                SELECT round(sum(price)) FROM '{folder}/lake/shipments.parquet'
                WHERE account_id = 3 AND shipped_at >= '2025-04-30 00:00:00+02'""").fetchall()
            expect(frame.locator(f"{card('Total price')} .figure")).to_have_text(f"{total:,} €".replace(",", "."))
            expect(frame.locator("h1, .measure h2")).to_have_text(["Total price", "p95 price"])
            expect(frame.locator(".board .heading")).to_have_text(["service", "carrier name", "tags cost.centre"])
            expect(frame.locator(".time-chart .current").first).to_have_css("stroke", "rgb(10, 125, 85)")
            expect(frame.locator("body")).to_have_css("font-family", re.compile("^Georgia"))
            expect(frame.get_by_label("Time range")).to_contain_text("28. Juli 2025")
            expect(frame.locator("body")).not_to_contain_text(re.compile("NULL|measure|dimension|Time column"))
            equal([sql for sql in statements if "account" in sql and "Total" in sql], [])
            print(f"     {len(statements)} statements")
            host.screenshot(path=f"{screenshots}/host-1440.png")

        @checked
        def _():
            """the host is told of the visitor's filters, and the rows have no types"""
            host.evaluate("addEventListener('message', ({data}) => data.filters && (window.told = data))")
            frame.get_by_role("button", name="(none)").click()
            told = host.wait_for_function("window.told").json_value()
            equal(
                told,
                {"type": "leibrix:filters-changed", "filters": [{"column": "service", "in": [None]}], "range": "90d"},
            )
            frame.get_by_role("button", name="Rows", exact=True).click()
            expect(frame.locator(".grid")).to_contain_text(".07.2025")
            expect(frame.locator(".grid")).not_to_contain_text(re.compile("NULL|varchar|carrier cost"))
            host.screenshot(path=f"{screenshots}/host-rows.png")
            host.evaluate("send({type: 'leibrix:filters', filters: [{column: 'price', between: [900, null]}]})")
            frame.get_by_role("button", name="Overview", exact=True).click()
            expect(frame.locator(".note:visible")).to_have_text(["Nothing matches this period and these filters."])

        @checked
        def _():
            """a phone gets weeks; a new customer gets one note, and so does a login page in the token's place"""
            host.set_viewport_size({"width": 390, "height": 900})
            open_portal(token)
            settle(frame)
            expect(frame.get_by_role("img", name="Total price by week")).to_be_visible()
            host.screenshot(path=f"{screenshots}/host-390.png")
            open_portal(site_token("Shipments", {"account_id": 99}))
            expect(frame.locator("h2, .note")).to_have_text(["Nothing to show yet"])
            open_portal("<!doctype html>\n<title>Sign in</title>")
            expect(frame.get_by_role("alert")).to_contain_text("Your session has ended")
            host.close()

    @checked
    def _():
        """Performance names a tile with its page, customer and cause, and explains it as that customer"""
        tab.go("Performance")
        tab.choose("Published page", "Shipments")
        row = page.get_by_role("row").filter(has_text="p95 price over time").first
        expect(row).to_contain_text("account_id = 3")
        expect(row.locator(".cause .muted")).to_be_visible()
        tab.shows("shipments", card("What holds memory"))
        look_at_both_widths("performance")
        row.get_by_role("button").click()
        tab.shows("As Shipments: account_id = 3", "dialog thead")
        expect(page.get_by_role("dialog").get_by_role("cell", name="cache", exact=True)).to_have_count(0)
        expect(page.get_by_role("alert")).to_have_count(0)
        tab.look("explained")

    @checked
    def _():
        """another user sees neither statements nor customers there"""
        other = sign_in("ana", "#performance")
        other.shows("Hidden", card("Statements"))
        expect(other.page.locator(card("Statements"))).not_to_contain_text(re.compile("account_id|Shipments|price"))
        expect(other.page.get_by_role("alert")).to_have_count(0)
        equal(problems, [])


done()
