"""From `leibrix up --live` on a shop's normalised database to a page with names and a margin, embedded for two
customers by Examples/embedded-dashboard, in Chromium. PostgreSQL gives the expected numbers.

usage: embedded_page.py LEIBRIX FOLDER [SCREENSHOTS]
"""
import json
import pathlib
import sys

from browser import Tab, card, launch, problems
from check import checked, done, equal
from own_server import Server
from playwright.sync_api import expect, sync_playwright
from web import eventually, free_address, running

program, folder = sys.argv[1:3]
screenshots = (sys.argv[3:4] or [folder])[0]
sys.path.append(str(pathlib.Path(__file__).parents[1] / "connectors"))
import peers  # noqa: E402

EXAMPLE = pathlib.Path(__file__).parents[3] / "Examples/embedded-dashboard"
MODEL = json.loads((EXAMPLE / "order_lines.model.json").read_text())
JOINED = "order_lines JOIN orders o ON o.id = order_id JOIN products p ON p.id = product_id"
portal, stranger = free_address(), free_address()


def expected(*conditions):
    """Sales and the margin, as the tiles write them."""
    where = " AND ".join(["placed_at >= (now() AT TIME ZONE 'UTC')::date - 89", *conditions])
    sums = f"SELECT sum(quantity * unit_price), sum(quantity * retail_price) FROM {JOINED} WHERE {where}"
    sales, retail = shop.execute(sums).fetchone()
    return float(sales), float(1 - sales / retail)


def shows_figures(page, *conditions):
    def matches():
        shown = [page.locator(f"{card(title)} .figure").get_attribute("title") for title in ("Sales", "Retail margin")]
        return all(text and abs(float(text) - value) < 1e-6 for text, value in zip(shown, expected(*conditions)))

    eventually(matches, 60)
    expect(page.locator("[aria-busy=true], [role=alert]")).to_have_count(0)


def run_portal(address):
    command = [sys.executable, EXAMPLE / "portal.py", address.split(":")[1], f"http://127.0.0.1:{server.http_port}"]
    return running(command, f"{folder}/portal-{address}.log", address)


with peers.running:
    shop = peers.Postgres()
    shop.execute((EXAMPLE / "shop.sql").read_text())
    issuer = f"http://{portal}"
    flags = ["--jwt-issuer", issuer, "--jwt-jwks", f"{issuer}/keys", "--jwt-audience", "leibrix", "--jwt-refresh", "1s"]
    server = Server(program, folder, "--live", *flags, "--embed-origins", issuer)
    server.command[1:2] = ["up", shop.uri]

    with server, run_portal(portal), run_portal(stranger), sync_playwright() as playwright:
        eventually(lambda: "5 of 5 mirrors" in pathlib.Path(folder, "log").read_text())
        browser = launch(playwright)
        tab = Tab(browser, server, screenshots)
        page = tab.page

        @checked
        def _():
            """the fact table comes first, and its first page has names, the order's date, and price × quantity"""
            expect(page.locator(".entry strong").first).to_have_text("order_lines")
            page.get_by_role("link", name="order_lines").click()
            tab.shows("House blend", card("product name"))
            tab.shows("Coffee", card("category name"))
            tab.shows("Germany", card("customer country"))
            expect(page.get_by_role("img", name="Total unit_price × quantity by day")).to_be_visible()
            expect(page.locator("[aria-busy=true], [role=alert]")).to_have_count(0)
            tab.look("related-default")

        @checked
        def _():
            """the model's editor refuses a subquery, previews a margin, and takes a whole file"""
            tab.press("Model")
            tab.press("Add a measure")
            for sql, message in ("sum((SELECT 1))", "is not allowed"), ("sum(product.none)", "no column"):
                tab.fill({"Expression of measure 1": sql})
                tab.shows(message, "dialog [role=alert]")
                expect(page.get_by_role("button", name="Save the model")).to_be_disabled()
            tab.fill({"Expression of measure 1": MODEL["measures"][1]["sql"]})
            tab.choose("Format of measure 1", "percent")
            tab.shows(f"{expected()[1]:.1%}".replace(".0%", "%"), ".previews")
            tab.press("File")
            tab.fill({"Model file": json.dumps(MODEL)})
            tab.shows("Retail margin", ".previews")
            page.get_by_role("dialog").get_by_role("button", name="Measures").click()
            tab.look("model")
            tab.press("Save the model")
            shows_figures(page)
            tab.look("related")
            page.set_viewport_size({"width": 390, "height": 844})
            tab.look("related-phone")
            assert page.locator(".board").first.bounding_box()["y"] < 600
            equal(page.evaluate("document.querySelector('main').scrollWidth"), 390)
            page.set_viewport_size({"width": 1440, "height": 900})

        @checked
        def _():
            """the console warns of each relation of a saved page that has no policy"""
            tab.press("Save")
            tab.fill({"Name": "Purchases"})
            page.keyboard.press("Enter")
            tab.press("Embed")
            expect(page.locator("dialog .warning")).to_have_count(5)
            tab.press("Close")
            server.execute((EXAMPLE / "policies.sql").read_text())
            tab.press("Embed")
            expect(page.locator("dialog .warning")).to_contain_text(["products has no", "categories has no"])
            expect(page.locator("dialog .warning")).to_have_count(2)
            tab.look("embed-dialog")
            equal(problems, [])
            page.close()

        host = browser.new_page(viewport={"width": 1440, "height": 900})
        frame = host.frame_locator("iframe")
        requests = []
        host.on("request", lambda request: requests.append((request.url, request.headers.get("authorization"))))

        @checked
        def _():
            """each customer sees their own rows, with no navigation, SQL or timings; the host sets a filter"""
            for customer, name in (1, "Harbour Cafe"), (2, "Corner Deli"):
                host.goto(f"{issuer}/?customer={customer}")
                shows_figures(frame, f"customer_id = {customer}")
                expect(frame.locator(f"{card('Customer')} .ranked")).to_have_text([name])
                expect(frame.locator("a, nav, .timing")).to_have_count(0)
            host.screenshot(path=f"{screenshots}/embedded.png")
            host.get_by_label("Only coffee").check()
            shows_figures(frame, "customer_id = 2", "category_id = 1")

        @checked
        def _():
            """every view's statements pass the server's check"""
            frame.get_by_role("button", name="Sort by change").first.click()
            frame.get_by_label("split by").select_option("order.channel")
            expect(frame.locator(".split-key small").first).to_have_text("web")
            shows_figures(frame, "customer_id = 2", "category_id = 1")
            for view, selector in ("Pivot", ".pivot tbody"), ("Rows", ".grid"), ("Overview", ".split-key"):
                frame.get_by_role("button", name=view, exact=True).click()
                expect(frame.locator(selector)).to_be_visible()

        @checked
        def _():
            """a refused token is renewed by the host, and another customer's token clears the page"""
            host.evaluate("send({type: 'leibrix:token', token: 'expired'})")
            expect(frame.get_by_role("alert")).to_contain_text("refused")
            shows_figures(frame, "customer_id = 2", "category_id = 1")
            host.evaluate("history.replaceState(null, '', '?customer=1'), sendToken()")
            shows_figures(frame, "customer_id = 1", "category_id = 1")

        @checked
        def _():
            """a message from the frame itself is ignored; no token is in a URL, and no statement lacks one"""
            host.frames[1].evaluate("postMessage({type: 'leibrix:filters', filters: 'bad'}, '*')")
            host.get_by_label("Only coffee").uncheck()
            shows_figures(frame, "customer_id = 1")
            assert all(token for url, token in requests if "/query" in url or "/api/" in url)
            assert not any("eyJ" in url for url, _ in requests)

        @checked
        def _():
            """another origin is refused"""
            requests.clear()
            with host.expect_console_message(lambda message: "frame-ancestors" in message.text):
                host.goto(f"http://{stranger}/?customer=1")
            assert not any("console.js" in url for url, _ in requests)

done()
