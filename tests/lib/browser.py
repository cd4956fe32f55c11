"""Drives the web console in headless Chromium, with Playwright and axe-core."""

import contextlib
import importlib.util
import os
import pathlib
import shutil
import sys
import urllib.parse

import clients
from processes import ROOT

WEB = ROOT / "console/web"
WAIT_MS = 30_000


def restart_with_playwright():
    """Installs what is missing, and runs the program again in a Python that has Playwright."""
    clients.require("chromium", "chromium", "fonts-dejavu-core")
    clients.run(WEB / "install", "--dev")
    if not importlib.util.find_spec("playwright"):
        python = clients.python_with(ROOT / "tests/console/requirements.txt")
        os.execv(python, [python, *sys.argv])


class Tab:
    """A page, with what it logged as errors and what it asked of other origins."""

    def __init__(self, page, link):
        self.page, self.errors, self.findings = page, [], []
        self.origin = "{}://{}".format(*urllib.parse.urlsplit(link))
        page.set_default_timeout(WAIT_MS)
        page.on("console", lambda m: m.type == "error" and self.errors.append(f"{m.text} {m.location['url']}"))
        page.on("pageerror", lambda error: self.errors.append(str(error)))
        page.on("request", lambda r: self.origin in r.url[:len(self.origin) + 5] or self.errors.append(f"loaded {r.url}"))
        page.goto(link)

    def go(self, path):
        self.page.goto(self.origin + path)

    def follow(self, name):
        self.page.get_by_role("link", name=name, exact=True).click()

    def press(self, name):
        self.page.get_by_role("button", name=name, exact=True).click()

    def confirm(self, name):
        """Presses the dialog's button, and waits until the dialog has closed."""
        dialog = self.page.get_by_role("dialog")
        dialog.get_by_role("button", name=name, exact=True).click()
        dialog.wait_for(state="hidden")

    def field(self, label):
        return self.page.get_by_label(label, exact=True).and_(self.page.locator("input, select"))

    def see(self, text, seconds=WAIT_MS / 1000):
        self.page.get_by_text(text).first.wait_for(timeout=seconds * 1000)

    def see_health(self, label, seconds):
        self.page.get_by_role("status", name="Health").get_by_text(label).wait_for(timeout=seconds * 1000)

    def run_sql(self, sql, expected):
        """Runs the statements by keyboard, and waits for the text."""
        self.page.get_by_role("textbox", name="SQL statements").focus()
        self.page.keyboard.press("Control+a")
        self.page.keyboard.insert_text(sql)
        with self.page.expect_response("**/api/sql/run*"):
            self.page.keyboard.press("Control+Enter")
        self.page.locator(".notice, td").get_by_text(expected).first.wait_for()

    def audit(self, name):
        """Notes axe-core's serious findings. With BOREALIS_SCREENSHOTS it saves a picture in that folder."""
        self.page.get_by_role("status", name="Loading").first.wait_for(state="hidden")
        if folder := os.environ.get("BOREALIS_SCREENSHOTS"):
            pathlib.Path(folder).mkdir(parents=True, exist_ok=True)
            self.page.screenshot(path=f"{folder}/{name}.png", full_page=True, animations="disabled")
        if not self.page.evaluate("'axe' in window"):
            self.page.evaluate((WEB / "node_modules/axe-core/axe.min.js").read_text())
        for found in self.page.evaluate("axe.run({resultTypes: ['violations'], preload: false}).then(r => r.violations)"):
            if found["impact"] in ("serious", "critical"):
                node = found["nodes"][0]
                self.findings.append(f"{name}: {found['id']}: {node['html'][:200]}: {node['failureSummary'][:300]}")

    def require_clean(self):
        assert not self.errors + self.findings, "\n".join(self.errors + self.findings)


@contextlib.contextmanager
def chromium():
    """Yields a function that opens a link in a new Tab. Its options are those of a browser context."""
    from playwright.sync_api import sync_playwright

    # The browser resolves no name, so nothing can leave the machine.
    flags = ["--disable-gpu", "--disable-quic", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=shutil.which("chromium"), args=flags)

        def open_tab(link, **options):
            defaults = {"viewport": {"width": 1360, "height": 860}, "reduced_motion": "reduce", "locale": "en-US"}
            return Tab(browser.new_context(**defaults | options).new_page(), link)

        try:
            yield open_tab
        except Exception:
            for context in browser.contexts:
                for page in context.pages:
                    print(f"--- {page.url}\n{page.inner_text('body')[:3000]}", flush=True)
            raise
        finally:
            browser.close()
