"""Measures the server's CPU time for a page over a view that joins an aggregate of a million rows, in Chromium: for
visitors, and on another server for an administrator who filters it by the same customers. It asserts the figures that
the page shows, and no time.

usage: report_cost.py LEIBRIX FOLDER [LOADS]
"""

import json
import statistics
import sys
import urllib.parse
from functools import partial

from browser import card, launch
from check import check, done, equal
from lakes import duckdb
from own_server import Server
from pages import publish, save, site_flags
from playwright.sync_api import expect, sync_playwright
from web import Client

program, folder = sys.argv[1:3]
LOADS = int((sys.argv[3:] or [12])[0])
ORDERS, CUSTOMERS = 250_000, 50
TABLES = {
    "orders": f"""SELECT i AS id, (i % {CUSTOMERS})::int AS customer, DATE '2026-01-01' + (i // 700)::int AS day,
        'channel ' || hash(i) % 5 AS channel, 'country ' || hash(i + 1) % 30 AS country FROM range({ORDERS}) r(i)""",
    "lines": f"SELECT i // 4 AS order_id, (hash(i) % 997 / 10)::decimal(8, 2) AS amount FROM range({4 * ORDERS}) r(i)",
}
REPORT = """SELECT customer, day, channel, country, total, items FROM orders
    JOIN (SELECT order_id, sum(amount) AS total, count(*) AS items FROM lines GROUP BY 1) l ON order_id = id"""
PAGE = [
    ("time", "day"),
    ("range", "all"),
    *(("dimension", name) for name in ("channel", "country")),
    *(("measure", key) for key in ("sum:total", "sum:items", "count")),
]


def as_visitor(customer):
    claims = json.dumps({"leibrix_filters": {"customer": customer}})
    return "view-as?" + urllib.parse.urlencode({"page": "Report", "claims": claims})


def as_administrator(customer):
    chosen = ("in", json.dumps(["customer", str(customer)]))
    return "explore?" + urllib.parse.urlencode([("from", "report"), *PAGE, chosen])


def load(browser, server, fragment):
    page = browser.new_page()
    ticket = Client(server, ("admin", "p"))("POST", "/auth/ticket", {}).json()["ticket"]
    page.add_init_script(f"sessionStorage.setItem('authorization', 'Ticket {ticket}')")
    before = server.processor_seconds()
    page.goto(f"http://127.0.0.1:{server.http_port}/#{fragment}")
    expect(page.locator(".board tbody tr").first).to_be_visible(timeout=120_000)
    expect(page.locator("[aria-busy=true], [role=alert]")).to_have_count(0, timeout=120_000)
    spent = server.processor_seconds() - before
    equal(int(page.locator(f"{card('Rows')} .figure").get_attribute("title")), ORDERS // CUSTOMERS)
    page.close()
    return spent


def measure(browser, reader):
    """The mean of the later half of the loads."""
    with Server(program, f"{folder}/{reader.__name__}", *flags) as server:
        server.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{folder}')")
        for name in TABLES:
            server.execute(f"CREATE DATASET {name} FROM lake.{name}; REFRESH DATASET {name}")
        server.execute(f"CREATE VIEW report AS {REPORT}; ALTER USER admin PASSWORD 'p'")
        admin = Client(server, ("admin", "p"))
        save(admin, "Report", "report", *PAGE)
        publish(admin, "Report", locked=["customer"])
        costs = [load(browser, server, reader(customer)) for customer in range(LOADS)]
    print(f"     {reader.__name__.replace('_', ' ')}:", *(f"{seconds:.2f}" for seconds in costs), "CPU s")
    return statistics.mean(costs[LOADS // 2 :])


def compare(browser):
    ratio = measure(browser, as_visitor) / measure(browser, as_administrator)
    print(f"     in the later half a visitor's page costs {ratio:.2f} times the administrator's")


flags = site_flags(folder)
for name, rows in TABLES.items():
    duckdb.sql(f"COPY ({rows}) TO '{folder}/{name}.parquet'")
with sync_playwright() as playwright:
    check("both see one customer's orders", partial(compare, launch(playwright)))

done()
