"""From `leibrix up --live` on a shop's normalised database to a page with names and a margin, published for two
customers of Examples/embedded-dashboard, in Chromium behind nginx. PostgreSQL gives the expected numbers.

usage: embedded_page.py LEIBRIX FOLDER [SCREENSHOTS]
"""
import contextlib
import json
import os
import pathlib
import sys
import time

from browser import Tab, card, launch, problems
from check import checked, done, equal
from own_server import Server
from pages import site_flags, site_token
from playwright.sync_api import expect, sync_playwright
from web import Client, eventually, free_address, running

program, folder = sys.argv[1:3]
screenshots = (sys.argv[3:4] or [folder])[0]
sys.path.append(str(pathlib.Path(__file__).parents[1] / "connectors"))
import peers  # noqa: E402

EXAMPLE = pathlib.Path(__file__).parents[3] / "Examples/embedded-dashboard"
MODEL = json.loads((EXAMPLE / "order_lines.model.json").read_text())
FITS = """document.querySelector('main').scrollWidth === innerWidth
    && Math.ceil(document.querySelector('main').getBoundingClientRect().height) === innerHeight
    && [...document.querySelectorAll('h2, .figure, th, .number')].every((one) => one.scrollWidth <= one.clientWidth)"""
JOINED = "order_lines JOIN orders o ON o.id = order_id JOIN products p ON p.id = product_id"
NGINX = pathlib.Path(os.environ.get("LEIBRIX_DEPS", EXAMPLE.parents[1] / ".deps"), "nginx/usr/sbin/nginx")
portal, stranger, proxy = free_address(), free_address(), free_address()


def expected(*conditions, zone="UTC"):
    """Sales and the margin, as the tiles write them."""
    where = " AND ".join([f"placed_at AT TIME ZONE '{zone}' >= (now() AT TIME ZONE '{zone}')::date - 89", *conditions])
    sums = f"SELECT sum(quantity * unit_price), sum(quantity * retail_price) FROM {JOINED} WHERE {where}"
    sales, retail = shop.execute(sums).fetchone()
    return float(sales), float(1 - sales / retail)


def shows_figures(page, *conditions):
    def matches():
        shown = [page.locator(f"{card(title)} .figure").get_attribute("title") for title in ("Sales", "Retail margin")]
        wanted = expected(*conditions, zone=page.get_by_label("Time zone").text_content())
        return all(text and abs(float(text) - value) < 1e-6 for text, value in zip(shown, wanted))

    eventually(matches, 60)
    expect(page.locator("[aria-busy=true], [role=alert]")).to_have_count(0)


def run_portal(address):
    command = [sys.executable, EXAMPLE / "portal.py", f"{folder}/secret", address.split(":")[1], f"http://{proxy}"]
    return running(command, f"{folder}/portal-{address}.log", address)


@contextlib.contextmanager
def run_nginx():
    """With the example's configuration, at this test's ports."""
    site = (
        (EXAMPLE / "nginx.conf").read_text().replace("127.0.0.1:8000", proxy).replace(":8080", f":{server.http_port}")
    )
    paths = "".join(f"{kind}_temp_path {kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    head = "daemon off; master_process off; pid nginx.pid; events {}"
    pathlib.Path(folder, "nginx.conf").write_text(f"{head} http {{ access_log off; {paths}\n{site}}}")
    with running([NGINX, "-p", folder, "-c", "nginx.conf", "-e", "stderr"], f"{folder}/nginx.log", proxy):
        yield


def send_token(token):
    host.evaluate("(token) => send({type: 'leibrix:token', token})", token)


with peers.running:
    shop = peers.Postgres()
    shop.execute((EXAMPLE / "shop.sql").read_text())
    server = Server(program, folder, "--live", *site_flags(folder), "--embed-origins", f"http://{portal}")
    server.command[1:2] = ["up", shop.uri]

    with server, run_nginx(), run_portal(portal), run_portal(stranger), sync_playwright() as playwright:
        eventually(lambda: "5 of 5 mirrors" in pathlib.Path(folder, "log").read_text())
        browser = launch(playwright)
        tab = Tab(browser, server, screenshots)
        page = tab.page

        @checked
        def _():
            """without a token a visitor gets nothing, even before admin has a password; the console asks for one"""
            nobody = Client(server)
            nobody.url = f"http://{proxy}"
            equal([nobody.query("SELECT 1").status_code, nobody("GET", "/metrics").status_code], [403, 404])
            tab.shows("ALTER USER admin PASSWORD", "[role=alert]")
            server.execute("ALTER USER admin PASSWORD 'p'")
            equal(nobody.query("SELECT 1").status_code, 401)
            nobody.session.auth = ("admin", "p")
            equal(nobody.query("SELECT 1").status_code, 403)
            tab.fill({"User": "admin", "Password": "p"})
            tab.press("Sign in")

        @checked
        def _():
            """the fact table comes first, and its first page has names, the order's date, and price × quantity"""
            expect(page.locator(".entry strong").first).to_have_text("order_lines")
            page.get_by_role("link", name="order_lines").click()
            tab.shows("House blend", card("product name"))
            tab.shows("Coffee", card("category name"))
            tab.shows("Germany", card("customer country"))
            expect(page.get_by_role("img", name="Total unit price × quantity by day")).to_be_visible()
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
            """the dialog publishes with a locked column, and shows a customer's view"""
            tab.press("Save")
            tab.fill({"Name": "Purchases"})
            page.keyboard.press("Enter")
            tab.press("Embed")
            tab.choose("Lock a column", "order.customer_id")
            tab.press("Publish")
            tab.shows("locked by order.customer_id", "dialog [role=status]")
            expect(page.locator("dialog .warning")).to_have_count(0)
            tab.fill({"order.customer_id": "2"})
            page.get_by_text("Code for your site").click()
            tab.shows('{"order.customer_id": "2"}', "dialog pre")
            tab.look("embed-dialog")
            page.set_viewport_size({"width": 390, "height": 844})
            tab.look("embed-dialog-phone")
            page.set_viewport_size({"width": 1440, "height": 900})
            tab.press("View as")
            tab.shows("order.customer_id = 2", ".view-as")
            shows_figures(page, "customer_id = 2")
            tab.look("view-as")
            page.get_by_role("link", name="Back to Explore").click()
            shows_figures(page)
            equal(problems, [])
            page.close()

        host = browser.new_page(viewport={"width": 1440, "height": 900})
        frame = host.frame_locator("iframe")
        requests = []
        host.on("request", lambda request: requests.append((request.url, request.headers.get("authorization"))))

        @checked
        def _():
            """customers see their own rows, and no navigation, SQL or board of one value; the host sets a filter"""
            for customer in 1, 2:
                host.goto(f"http://{portal}/?customer={customer}")
                shows_figures(frame, f"customer_id = {customer}")
                expect(frame.locator(card("Product"))).to_be_visible()
                expect(frame.locator(f"{card('Customer')}, {card('Country')}")).to_have_count(0)
                expect(frame.locator("a, nav, .timing")).to_have_count(0)
            for name, width in ("embedded-phone", 390), ("embedded", 1440):
                host.set_viewport_size({"width": width, "height": 900})
                eventually(lambda: host.frames[1].evaluate(FITS), 30)
                host.screenshot(path=f"{screenshots}/{name}.png", full_page=True)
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
            """an expired token is renewed and keeps the view, and another customer's token clears the page"""
            send_token(site_token("Purchases", {"order.customer_id": 2}, exp=time.time() - 1))
            with host.expect_request("**/token*"):
                frame.get_by_role("button", name="Pivot", exact=True).click()
            expect(frame.locator(".pivot tbody")).to_be_visible()
            frame.get_by_role("button", name="Overview", exact=True).click()
            shows_figures(frame, "customer_id = 2", "category_id = 1")
            expect(frame.get_by_label("split by")).to_have_value("order.channel")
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
            """the frame's address chooses the theme, and switches the export off"""
            for parameters, theme, buttons in ("theme=dark&export=off", "dark", 0), ("", "light", 1):
                host.evaluate(f"frame.src = `${{leibrix}}/embed?height=auto&{parameters}`")
                expect(frame.locator("html")).to_have_attribute("data-theme", theme)
                shows_figures(frame, "customer_id = 1")
                host.screenshot(path=f"{screenshots}/embedded-{theme}.png")
                frame.get_by_role("button", name="Rows", exact=True).click()
                expect(frame.locator(".grid")).to_be_visible()
                expect(frame.get_by_role("button", name="Export all")).to_have_count(buttons)

        @checked
        def _():
            """an expired token, a changed or missing filter and another page are refused in plain words"""
            host.route("**/token*", lambda route: route.fulfill(status=403))
            one, two = (site_token("Purchases", {"order.customer_id": number}).split(".") for number in (1, 2))
            ended, closed = "Your session has ended. Reload the page to continue.", "This page is not available to you."
            for token, message in (
                (site_token("Purchases", {"order.customer_id": 3}, exp=1), ended), (site_token("Purchases"), closed),
                (f"{one[0]}.{two[1]}.{one[2]}", ended), (site_token("Other", {"order.customer_id": 1}), closed),
            ):
                send_token(token)
                expect(frame.get_by_role("alert")).to_have_text(message)
                expect(frame.locator(".figure")).to_have_count(0)

        @checked
        def _():
            """another origin is refused"""
            requests.clear()
            with host.expect_console_message(lambda message: "frame-ancestors" in message.text):
                host.goto(f"http://{stranger}/?customer=1")
            assert not any("console.js" in url for url, _ in requests)

done()
