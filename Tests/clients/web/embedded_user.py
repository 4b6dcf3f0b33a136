"""A page in the example's portal, opened by the tokens of a user whom a row policy restricts, in Chromium.

usage: embedded_user.py LEIBRIX FOLDER
"""

import pathlib
import sys

from browser import Tab, card, launch, problems
from check import checked, done, equal
from own_server import Server
from pages import save, site_flags
from playwright.sync_api import expect, sync_playwright
from web import Client, Issuer, free_address, running

program, folder = sys.argv[1:3]
PORTAL = pathlib.Path(__file__).parents[3] / "Examples/embedded-dashboard/portal.py"
MINE = "customer = (current_setting('request.jwt.claims', true)::json ->> 'customer')::int"
SHOP = f"""
    CREATE TABLE items (id int PRIMARY KEY, name text);
    INSERT INTO items VALUES (1, 'tea'), (2, 'rye'), (3, 'gin');
    CREATE TABLE bills (customer int, item_id int REFERENCES items, amount int);
    INSERT INTO bills VALUES (1, 1, 10), (1, 2, 20), (2, 2, 300), (2, 3, 400);
    CREATE USER portal;
    GRANT SELECT ON bills, items TO portal;
    ALTER TABLE bills ENABLE ROW LEVEL SECURITY;
    CREATE POLICY own ON bills TO portal USING ({MINE});
    ALTER USER admin PASSWORD 'p'"""
PAGE = [
    ("join", ["item", "public", "items", "", "item_id", "id"]),
    ("dimension", "item.name"),
    ("measure", "sum:amount"),
]
issuer, portal = Issuer(), free_address()
# The portal wants a secret, though the tokens that it signs are replaced here.
site_flags(folder)


def open_portal(**claims):
    token = issuer.token(**{"sub": "portal", "leibrix_page": "Bills"} | claims)
    host.unroute("**/token*")
    host.route("**/token*", lambda route: route.fulfill(body=token))
    host.goto(f"http://{portal}/")


def shows(total, *items):
    expect(frame.locator(f"{card('Total amount')} .figure")).to_have_attribute("title", str(total))
    expect(frame.locator(".board .ranked")).to_have_text(list(items))


with Server(program, folder, *issuer.flags, "--embed-origins", f"http://{portal}") as server:
    server.execute(SHOP)
    save(Client(server, ("admin", "p")), "Bills", "bills", *PAGE)
    command = [sys.executable, PORTAL, f"{folder}/secret", portal.split(":")[1], f"http://127.0.0.1:{server.http_port}"]

    with running(command, f"{folder}/portal.log", portal), sync_playwright() as playwright:
        browser = launch(playwright)
        host = browser.new_page()
        frame = host.frame_locator("iframe")

        @checked
        def _():
            """the policy shows each customer their own rows"""
            open_portal(customer=1)
            shows(30, "rye", "tea")
            open_portal(customer=2)
            shows(700, "gin", "rye")

        @checked
        def _():
            """an administrator sees the same under View as"""
            tab = Tab(browser, server, folder, '#view-as?page=Bills&user=portal&claims={"customer":1}')
            tab.fill({"User": "admin", "Password": "p"})
            tab.press("Sign in")
            expect(tab.page.locator(".board .ranked")).to_have_text(["rye", "tea"])
            equal(problems, [])
            tab.page.close()

        @checked
        def _():
            """a token that names no page is refused, and so is any once the table has lost its row security"""
            for claims in {"leibrix_page": None}, {}:
                open_portal(customer=1, **claims)
                expect(frame.get_by_role("alert")).to_have_text("This page is not available to you.")
                expect(frame.locator(".figure")).to_have_count(0)
                server.execute("ALTER TABLE bills DISABLE ROW LEVEL SECURITY")


done()
