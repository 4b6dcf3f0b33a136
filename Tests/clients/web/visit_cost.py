"""Measures the server's CPU time for a customer's first visit to an embedded page over the tables of the benchmark
`explore`, in Chromium. It asserts the figures that the page shows, and no time.

usage: visit_cost.py LEIBRIX FOLDER [VISITS]
"""

import json
import os
import pathlib
import statistics
import sys
import urllib.parse
from functools import partial

from browser import card, launch
from check import check, done
from lakes import duckdb
from own_server import Server
from pages import publish, save, site_flags
from playwright.sync_api import expect, sync_playwright
from web import Client

sys.path.append(str(pathlib.Path(__file__).parents[3] / "benchmarks"))
from applications.workloads.explore import workload  # noqa: E402

program, folder = sys.argv[1:3]
VISITS = int((sys.argv[3:] or [12])[0])
JOINS = [
    ["customer", "public", "customers", "", "customer_key", "customer_key"],
    ["store", "public", "stores", "", "store_key", "store_key"],
    ["product", "public", "products", "", "product_key", "product_key"],
    ["product.subcategory", "public", "subcategories", "product", "subcategory_key", "subcategory_key"],
    ["product.subcategory.category", "public", "categories", "product.subcategory", "category_key", "category_key"],
]
DIMENSIONS = "channel customer.country store.region product.name product.brand product.subcategory.category.name"
PAGE = [
    ("time", "ordered_at"),
    ("range", "90d"),
    *(("join", join) for join in JOINS),
    *(("dimension", name) for name in DIMENSIONS.split()),
    *(("measure", key) for key in ("sum:amount", "sum:quantity", "count", "unique:customer_key")),
]
del os.environ["LEIBRIX_PLAN_BY_COST"], os.environ["LEIBRIX_STORED_SUBQUERIES"]


def visit(browser, server, store):
    """The CPU seconds, and the number of statements."""
    page, sent = browser.new_page(), []
    url = f"http://127.0.0.1:{server.http_port}/"
    ticket = Client(server, ("admin", "p"))("POST", "/auth/ticket", {}).json()["ticket"]
    page.add_init_script(f"sessionStorage.setItem('authorization', 'Ticket {ticket}')")
    page.on("request", lambda request: "leibrix-view-as" in request.headers and sent.append(request))
    before = server.processor_seconds()
    claims = json.dumps({"leibrix_filters": {"store_key": store}})
    page.goto(f"{url}#view-as?{urllib.parse.urlencode({'page': 'Items', 'claims': claims})}")
    expect(page.locator(".board tbody tr").first).to_be_visible(timeout=120_000)
    expect(page.locator("[aria-busy=true], [role=alert]")).to_have_count(0, timeout=120_000)
    spent = server.processor_seconds() - before
    shown = int(page.locator(f"{card('Rows')} .figure").get_attribute("title"))
    own = f"(SELECT ordered_at::date AS day FROM '{folder}/lake/items.parquet' WHERE store_key = {store})"
    assert [(shown,)] == duckdb.sql(
        f"SELECT count(*) FROM {own} WHERE day > (SELECT max(day) FROM {own}) - 90"
    ).fetchall()
    page.close()
    return spent, len(sent)


def measure(browser, server):
    costs = [visit(browser, server, 150 + number) for number in range(VISITS)]
    print("    ", *(f"{seconds:.2f} s for {requests} requests;" for seconds, requests in costs))
    print(f"     median of the later half: {statistics.median(seconds for seconds, _ in costs[VISITS // 2 :]):.2f} s")


with Server(program, folder, *site_flags(folder)) as server, sync_playwright() as playwright:
    pathlib.Path(folder, "lake").mkdir()
    duckdb.sql("SET TimeZone = 'UTC'")
    server.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = 'file://{folder}/lake')")
    for table in workload(1).tables:
        duckdb.sql(f"COPY ({table.select}) TO '{folder}/lake/{table.name}.parquet'")
        server.execute(f"CREATE DATASET {table.name} FROM lake.{table.name}; REFRESH DATASET {table.name}")
    server.execute("ALTER USER admin PASSWORD 'p'")
    admin = Client(server, ("admin", "p"))
    save(admin, "Items", "items", *PAGE)
    publish(admin, "Items", locked=["store_key"])
    check("each store sees its own rows", partial(measure, launch(playwright), server))

done()
