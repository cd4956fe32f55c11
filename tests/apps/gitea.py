"""Runs Gitea, unchanged, and uses it through its HTTP API."""

import base64
import contextlib
import getpass
import json
import os
import pathlib
import re
import subprocess
import time
import urllib.error
import urllib.request

import clients
import postgres

PACKAGE = "gitea=1.25.5"
USER, PASSWORD = "alice", "a-long-password"
CONFIGURATION = """\
RUN_USER = {system_user}
WORK_PATH = {folder}
I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = {port}
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = postgres
HOST = {PGHOST}:{PGPORT}
NAME = {PGDATABASE}
USER = {PGUSER}
PASSWD = {PGPASSWORD}
SSL_MODE = disable
[indexer]
ISSUE_INDEXER_TYPE = db
[security]
INSTALL_LOCK = true
[cron.update_checker]
ENABLED = false
[log]
LEVEL = Warn
"""


def install():
    def create(folder):
        channel = ("--override-channels", "-c", "conda-forge")
        clients.run("micromamba", "create", "-qy", "-p", folder / "env", *channel, PACKAGE)

    return clients.installed(PACKAGE.replace("=", "-").replace(".", "_"), [], create) / "env/bin"


class Gitea:
    """A server on the database that `database`, an environment for libpq, names."""

    def __init__(self, database, folder):
        self.folder, self.port, self.rounds = pathlib.Path(folder), postgres.free_port(), 0
        self.folder.mkdir()
        values = {"system_user": getpass.getuser(), "folder": folder, "port": self.port}
        (self.folder / "app.ini").write_text(CONFIGURATION.format(**database, **values))
        programs = install()
        self.environment = {"PATH": f"{programs}:{os.environ['PATH']}", "HOME": str(folder)}
        self.environment["USER"] = values["system_user"]
        self.command = [programs / "gitea", "--config", self.folder / "app.ini"]

    def administer(self, *arguments):
        return clients.run(*self.command, *arguments, env=self.environment, timeout=300)

    @contextlib.contextmanager
    def running(self):
        self.administer("migrate")
        account = ("--username", USER, "--password", PASSWORD, "--email", "alice@example.com")
        self.administer("admin", "user", "create", "--admin", *account)
        log = self.folder / "log.txt"
        with open(log, "w") as file:
            process = subprocess.Popen(
                [*self.command, "web"], env=self.environment, stdout=file, stderr=file
            )
        try:
            deadline = time.monotonic() + 120
            while True:
                with contextlib.suppress(OSError):
                    self.request("GET", "/api/healthz")
                    break
                assert process.poll() is None and time.monotonic() < deadline, "Gitea did not start"
                time.sleep(0.2)
            yield self
        except BaseException:
            print(log.read_text()[-5000:])
            raise
        finally:
            process.kill()
            process.wait()

    def request(self, method, path, **body):
        login = base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode()
        headers = {"Authorization": f"Basic {login}", "Content-Type": "application/json"}
        data = json.dumps(body).encode() if body else None
        url = f"http://127.0.0.1:{self.port}{path}"
        request = urllib.request.Request(url, data, headers, method=method)
        try:
            with urllib.request.urlopen(request, timeout=60) as answer:
                return answer.read().decode()
        except urllib.error.HTTPError as error:
            raise AssertionError(f"{method} {path}: {error.code} {error.read()[:500]}") from None

    def api(self, method, path, **body):
        return json.loads(self.request(method, f"/api/v1{path}", **body) or "null")

    def work(self):
        """Fills a new repository, and finds what this and all earlier rounds have written."""
        self.rounds += 1
        name = f"project-{self.rounds}"
        repository = f"/repos/{USER}/{name}"
        self.api("POST", "/user/repos", name=name, auto_init=True, description="Grüße")
        self.api("POST", f"{repository}/contents/a.txt", content="aGk=", new_branch="topic")
        label = self.api("POST", f"{repository}/labels", name="bug", color="#ff0000")["id"]
        milestone = self.api("POST", f"{repository}/milestones", title="v1")["id"]
        for title in ("Crash on start", "Typo in the 'help'", "Slow search"):
            self.api("POST", f"{repository}/issues", title=title, labels=[label], milestone=milestone)
        self.api("POST", f"{repository}/issues/1/comments", body="It mentions a zeppelin.")
        self.api("PATCH", f"{repository}/issues/2", state="closed")
        self.api("POST", f"{repository}/pulls", title="Add a file", head="topic", base="main")
        self.api("PUT", f"/user/starred/{USER}/{name}")

        counts = self.api("GET", f"{repository}/milestones/{milestone}")
        assert (counts["open_issues"], counts["closed_issues"]) == (2, 1), counts
        found = self.api("GET", "/repos/issues/search?q=ZEPPELIN")
        assert [issue["title"] for issue in found] == ["Crash on start"] * self.rounds, found
        assert len(self.api("GET", "/repos/search?q=project")["data"]) == self.rounds
        assert self.api("GET", f"/users/{USER}/heatmap")
        assert "Slow search" in self.request("GET", f"/{USER}/{name}/issues?labels={label}")
        assert "zeppelin" in self.request("GET", f"/{USER}/project-1/issues/1")
        assert "Grüße" in self.request("GET", "/explore/repos")

    def check_consistency(self):
        report = self.administer("doctor", "check", "--run", "check-db-consistency")
        findings = re.findall(r"^ - \[[WEC]\].*", report, re.MULTILINE)
        assert "\nOK" in report and not findings, report
