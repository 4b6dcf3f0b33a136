"""The demo in Chromium: the page on which it opens, and the one that its stream feeds.

usage: demo_pages.py LEIBRIX FOLDER
"""

import re
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

from browser import Tab, card, launch, problems
from check import checked, done, equal
from playwright.sync_api import expect, sync_playwright
from waiting import until

program, folder = sys.argv[1:3]
log = Path(folder, "log")
command = [program, "demo", "--scale", "0.01", "--data", folder, "--pg", "127.0.0.1:0", "--http", "127.0.0.1:0"]
demo = subprocess.Popen(command, stdout=log.open("w"), stderr=subprocess.STDOUT)


def http_port():
    assert demo.poll() is None, log.read_text()[-1000:]
    found = re.search(r"Open http://127.0.0.1:(\d+)/", log.read_text())
    return found and int(found[1])


with sync_playwright() as playwright:
    tab = Tab(launch(playwright), SimpleNamespace(http_port=until(http_port, 600)), folder)
    page = tab.page

    @checked
    def first_page():
        """the console opens on the sample dashboard, with its names and without an error"""
        tab.shows("Shop visits", "h1")
        expect(page.locator(f"{card('Revenue')} .figure")).to_contain_text("$")
        expect(page.locator(card("Category"))).to_contain_text("Books")
        expect(page.locator("[aria-busy=true], [role=alert], .warning")).to_have_count(0)

    @checked
    def live_page():
        """its tip leads to the live page, which reloads with new orders"""
        page.locator(".tip").get_by_role("link", name="Live orders").click()
        tab.shows("Live orders", "h1")
        revenue = page.locator(f"{card('Revenue')} .figure")
        orders = page.locator(f"{card('Orders')} .figure")
        expect(revenue).to_contain_text("$")
        expect(orders).to_contain_text(",")
        expect(orders).not_to_have_text(orders.inner_text())
        tab.go("Streams")
        tab.shows("order_events")

    @checked
    def labels():
        """TPC-H's columns are labelled without their prefixes"""
        page.goto(tab.url + "#explore?from=lineitem")
        expect(page.locator(card("Total extendedprice"))).to_be_visible()

    @checked
    def phone():
        """at a phone's width a dataset's card shows its title and all its buttons"""
        tab.go("Datasets")
        page.set_viewport_size({"width": 390, "height": 2000})
        epochs = page.locator(card("Epochs of lineitem"))
        for part in epochs.get_by_role("heading"), epochs.get_by_role("button", name="Drop"):
            expect(part).to_be_in_viewport(ratio=0.99)

    port = re.search(r"Serving on 127.0.0.1:(\d+)", log.read_text())[1]
    for sql in "ALTER DATASET orders SET (retain = '1 year')", "REFRESH DATASET orders":
        subprocess.run([program, "sql", f"postgresql://admin@127.0.0.1:{port}/leibrix", "-c", sql], check=True)

    @checked
    def ending():
        """no script failed, and the demo ends well while its stream is fed"""
        equal(problems, [])
        demo.terminate()
        equal(demo.wait(), 0)

    @checked
    def fewer_rows():
        """it starts again although a dataset now retains fewer rows, and its status says that answers differ"""
        global demo
        demo = subprocess.Popen(command, stdout=log.open("w"), stderr=subprocess.STDOUT)
        until(http_port, 600)
        demo.terminate()
        equal(demo.wait(), 1)
        assert re.search(r"orders +2,\d{3} rows  READY", log.read_text()), log.read_text()[:1000]


done()
