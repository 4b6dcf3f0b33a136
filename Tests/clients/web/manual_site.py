"""The manual: the paths that messages name, the site's own checks, and how a server offers it.

usage: manual_site.py LEIBRIX FOLDER
"""

import http.client
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path
from urllib.parse import urlencode

from browser import Tab, launch, problems
from check import checked, done, equal
from own_server import Server
from playwright.sync_api import expect, sync_playwright

program, folder = sys.argv[1:3]
ROOT = Path(__file__).resolve().parents[3]
DEPS = Path(os.environ.get("LEIBRIX_DEPS", ROOT / ".deps"))
# A reader's words, and the page that must be among the first three that the search finds.
QUESTIONS = {
    "my dataset stopped refreshing": "operate/troubleshooting",
    "forgot admin password": "operate/troubleshooting",
    "out of memory": "operate/troubleshooting",
    "mirror lag": "operate/troubleshooting",
    "restore a backup": "operate/backup",
    "production checklist": "operate/checklist",
    "source schema changes": "reference/datasets",
    "read from S3": "sources/object-stores",
    "connect a BI tool": "guides/dashboards",
    "each customer sees their own rows": "guides/customer-dashboards",
    "how do I restore a cluster from backup": "operate/troubleshooting",
    "replication slot is growing": "operate/troubleshooting",
    "idle tenants use too much memory": "operate/troubleshooting",
    "--jdbc-drivers": "reference/configuration",
}


def get(path):
    connection = http.client.HTTPConnection("127.0.0.1", server.http_port)
    connection.request("GET", path)
    return connection.getresponse().status


@checked
def paths():
    """the pages that hints, --help, comments and scripts name exist"""
    named = set()
    for top in "Sources", "scripts", "deploy", "proto", "Examples":
        for file in (ROOT / top).rglob("*"):
            if file.is_file() and ".build" not in file.parts:
                text = file.read_text(errors="ignore")
                named.update(re.findall(r"(?<![\w/])docs/[\w/-]+\.md", text))
    assert len(named) > 10, named
    equal(sorted(path for path in named if not (ROOT / path).exists()), [])


@checked
def faults():
    """a broken link, a broken anchor and a page outside the navigation each fail the build"""
    copy = Path(folder, "copy")
    for name in "scripts/site", "console/icon.svg":
        (copy / name).parent.mkdir(parents=True)
        shutil.copy(ROOT / name, copy / name)
    shutil.copytree(ROOT / "scripts/site.d", copy / "scripts/site.d")
    (copy / "docs").mkdir()
    for name in "README", "CHANGELOG", "SECURITY", "CONTRIBUTING":
        (copy / f"{name}.md").write_text(f"# {name}\n")
    outer = " ".join(f"[{path.stem}](../{path.name})" for path in copy.glob("*.md"))
    (copy / "docs/README.md").write_text(f"# Manual\n\n## Start\n\n[Page](page.md) {outer}\n")

    def complaint(text):
        (copy / "docs/page.md").write_text(f"# Page\n\n{text}\n")
        environment = os.environ | {"LEIBRIX_DEPS": str(DEPS)}
        result = subprocess.run([copy / "scripts/site", "--check"], env=environment, capture_output=True, text=True)
        return result.stderr if result.returncode else ""

    equal(complaint("[here](#page)"), "")
    assert "docs/gone.md" in complaint("[gone](gone.md)")
    assert "#gone" in complaint("[gone](README.md#gone)")
    (copy / "docs/unlisted.md").write_text("# Unlisted\n")
    assert "unlisted.md" in complaint("")


subprocess.run([ROOT / "scripts/site"], check=True)
with Server(program, folder) as server, sync_playwright() as playwright:
    tab = Tab(launch(playwright), server, folder)
    page = tab.page

    @checked
    def routes():
        """the server offers the manual's files, and no others"""
        equal([get(path) for path in ("/manual/", "/manual/search/search_index.json")], [200, 200])
        for name in "gone.html", "../console.js", "%2e%2e/console.js", "start//tutorial.html", "sitemap.xml.gz":
            equal((name, get("/manual/" + name)), (name, 404))

    @checked
    def help_links():
        """each page of the console links to its own help, and a phone's menu reaches them all"""
        page.set_viewport_size({"width": 390, "height": 800})
        expect(page.get_by_role("navigation")).to_be_hidden()
        links = set()
        for title in "Query", "Datasets", "Streams", "Tenants", "API", "Performance", "Usage", "Access", "Explore":
            tab.press("Menu")
            tab.go(title)
            expect(page.get_by_role("button", name="Menu")).to_have_text(title)
            links.add(page.get_by_role("link", name="Help").get_attribute("href"))
        equal([get("/" + link) for link in links], [200] * 9)

    @checked
    def search():
        """the search finds the page that answers a question"""
        page.set_viewport_size({"width": 1440, "height": 900})
        missed = {}
        for question, wanted in QUESTIONS.items():
            page.goto(f"{tab.url}manual/?{urlencode({'q': question})}")
            links = page.locator(".md-search-result__item > a:first-child")
            expect(links.nth(2)).to_be_attached()
            found = links.evaluate_all("all => all.slice(0, 3).map(link => link.pathname)")
            if f"/manual/{wanted}.html" not in found:
                missed[question] = found
        equal(missed, {})

    @checked
    def no_problems():
        """no script failed or broke the policy, and nothing was asked of another host"""
        equal(problems, [])

done()
