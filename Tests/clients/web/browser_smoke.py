"""The shortest way through the console in Chromium: a file's dashboard, a click that filters it, and saving it.

usage: browser_smoke.py LEIBRIX FOLDER
"""
import pathlib
import re
import sys

from browser import Tab, card, launch, problems
from check import checked, done, equal
from own_server import Server, refusal
from playwright.sync_api import expect, sync_playwright

program, folder = sys.argv[1:3]
COUNTRIES = ["Kenya", "Japan", "Japan"]
ORDERS = "country,amount\n" + "".join(f"{COUNTRIES[n % 3]},{n}\n" for n in range(300))
# The browser shares the processors with other tests.
PATIENCE_MS = 120_000

lake = pathlib.Path(folder, "lake")
lake.mkdir(parents=True)
(lake / "orders.csv").write_text(ORDERS)
server = Server(program, folder)
server.command[1:2] = ["up", str(lake)]
expect.set_options(timeout=PATIENCE_MS)

with server, sync_playwright() as playwright:
    server.execute("REFRESH DATASET orders")
    page = Tab(launch(playwright), server, folder, "#explore?from=orders").page
    page.set_default_timeout(PATIENCE_MS)
    rows = page.locator(f"{card('Rows')} .figure")

    @checked
    def dashboard():
        """Explore lays out a page from the file's columns"""
        expect(rows).to_have_text("300")
        expect(page.locator(card("country"))).to_contain_text("Japan")

    @checked
    def filtering():
        """a click on a value filters the page, and a reload keeps the filter"""
        page.get_by_role("region", name="country").get_by_role("button", name="Kenya", exact=True).click()
        expect(rows).to_have_text("100")
        page.reload()
        expect(rows).to_have_text("100")

    @checked
    def saving():
        """the keyboard alone names and saves the page, which a site's tokens cannot open yet"""
        page.get_by_role("button", name="Save", exact=True).click()
        expect(page.get_by_role("dialog").get_by_label("Name")).to_be_focused()
        page.keyboard.type("Kenya")
        page.keyboard.press("Enter")
        page.get_by_role("button", name="Embed", exact=True).click()
        expect(page.get_by_role("dialog")).to_contain_text("published only for this server's users")

    @checked
    def invalid_definitions():
        """the page of datasets lists a view and a policy that have lost a column"""
        (lake / "orders.csv").write_text("country,amount,spare\nKenya,1,true\n")
        server.execute("REFRESH DATASET orders")
        server.execute("CREATE VIEW spares AS SELECT spare FROM orders; CREATE POLICY own ON orders USING (spare)")
        (lake / "orders.csv").write_text(ORDERS)
        server.execute("REFRESH DATASET orders")
        listing = Tab(page.context.browser, server, folder, "#datasets").page
        for text in 'view "spares" is invalid', "own on public.orders":
            expect(listing.get_by_text(text)).to_be_visible()
        listing.close()

    @checked
    def staleness():
        """a page, and a query's result, warn of a dataset whose refreshes fail"""
        expect(page.get_by_text(re.compile(r"^Data as of \d{4}-\d\d-\d\d .* UTC\.$"))).to_be_visible()
        (lake / "orders.csv").unlink()
        refusal(server, "REFRESH DATASET orders")
        page.reload()
        expect(page.locator(".explore .warning", has_text="may be stale").locator("p")).to_have_count(1)
        page.get_by_role("button", name="SQL of Rows").click()
        page.get_by_role("button", name="Open in the editor").first.click()
        page.get_by_role("button", name="Run", exact=True).click()
        expect(page.locator(".warning", has_text='"orders" may be stale')).to_be_visible()

    @checked
    def no_problems():
        """no script failed, and nothing was asked of another host"""
        equal(problems, [])

done()
