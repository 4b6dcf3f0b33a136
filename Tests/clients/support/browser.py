"""The web console in headless Chromium."""
from check import equal
from playwright.sync_api import expect

MARKUP = "<img src=x onerror=alert(1)>"
LOOPBACK_ONLY = ["--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]

# Scripts that failed or were injected, and requests to other hosts.
problems = []
expect.set_options(timeout=30_000)


def launch(playwright):
    return playwright.chromium.launch(executable_path="/usr/bin/chromium", args=LOOPBACK_ONLY)


def card(title):
    return f'section[aria-label="{title}"]'


class Tab:
    """A page with storage of its own."""

    def __init__(self, browser, server, screenshots, fragment=""):
        self.url, self.screenshots = f"http://127.0.0.1:{server.http_port}/", screenshots
        self.page = page = browser.new_page(viewport={"width": 1440, "height": 900})
        page.on("pageerror", lambda error: problems.append(str(error)))
        page.on("dialog", lambda dialog: (problems.append("a script ran"), dialog.dismiss()))
        page.on("console", lambda message: "Content Security Policy" in message.text and problems.append(message.text))
        page.on("request", lambda request: self.url not in request.url and problems.append(request.url))
        page.goto(self.url + fragment)

    def go(self, title):
        self.page.get_by_role("navigation").get_by_role("link", name=title, exact=True).click()

    def press(self, name):
        self.page.get_by_role("button", name=name, exact=True).first.click()

    def fill(self, fields):
        for label, value in fields.items():
            self.page.get_by_label(label, exact=True).fill(value)

    def choose(self, label, value):
        self.page.get_by_role("combobox", name=label, exact=True).select_option(value)

    def shows(self, text, selector="main"):
        expect(self.page.locator(f"{selector}:visible").first).to_contain_text(text, use_inner_text=True)

    def look(self, name):
        self.page.screenshot(path=f"{self.screenshots}/{name}.png")
        equal(self.page.locator("img[onerror]").count(), 0)
