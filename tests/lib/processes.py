"""The cluster of plain processes that a test was handed (BOREALIS_CLUSTER_DIR): addresses, sessions, faults."""
import contextlib
import http.client
import json
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))
from pgclient import Connection, ConnectionLost, PgError  # noqa: E402

WRITER_PORT, WRITER_HTTP_PORT, MEMBER_HTTP_PORT, CTL = 0, 20, 50, "borealis-ctl"
MEMBER_ADMIN_PORT = 40
UNCERTAIN = ("08007", "08006", "57P01")  # at COMMIT these promise nothing


def kill(*pids):
    """SIGKILL to all, as near to one moment as can be; then waits until they are gone."""
    for pid in pids:
        os.kill(pid, signal.SIGKILL)
    for pid in pids:
        while runs(pid):
            time.sleep(0.005)


def runs(pid):
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] not in "ZX"
    except OSError:
        return False


def writer_slot(number):
    """Each further nine writers take the next hundred ports, as in scripts/cluster."""
    return (number - 1) // 9 * 100 + (number - 1) % 9 + 1


class ProcessCluster:
    def __init__(self, directory=None):
        self.directory = pathlib.Path(directory or os.environ["BOREALIS_CLUSTER_DIR"])
        self.state = json.loads((self.directory / "cluster.json").read_text())
        self.password = (self.directory / "password").read_text().strip()
        self.build = pathlib.Path(self.state["build_dir"])

    def command(self, *arguments, timeout=150):
        done = subprocess.run([ROOT / "scripts" / "cluster", *map(str, arguments), "--dir", self.directory],
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=timeout)
        if done.returncode:
            raise AssertionError(f"scripts/cluster {' '.join(map(str, arguments))}: {done.stdout[-3000:]}")
        return done.stdout

    def writer_port(self, number):
        """Writers are numbered from 1."""
        return self.state["port_base"] + WRITER_PORT + writer_slot(number)

    def writer_http_port(self, number):
        """Of a writer's /metrics."""
        return self.state["port_base"] + WRITER_HTTP_PORT + writer_slot(number)

    def http_port(self, member):
        """Of a member's /metrics; members are numbered from 1."""
        return self.state["port_base"] + MEMBER_HTTP_PORT + self.member_entries()[member - 1].get("slot", member)

    def admin_address(self, member):
        """Returns the address of a member for borealis-ctl."""
        return f"127.0.0.1:{self.http_port(member) - MEMBER_HTTP_PORT + MEMBER_ADMIN_PORT}"

    def member_entries(self):
        """Of all members that ever were, as of now."""
        return json.loads((self.directory / "cluster.json").read_text())["members"]

    @property
    def members(self):
        return [i + 1 for i, entry in enumerate(self.member_entries()) if not entry.get("gone")]

    @property
    def writers(self):
        return range(1, len(self.state["writers"]) + 1)

    def connect(self, number, **options):
        return Connection("127.0.0.1", self.writer_port(number), "postgres", self.password, **options)

    def leader(self):
        """The member that says that it leads."""
        deadline = time.monotonic() + 20
        while time.monotonic() < deadline:
            for member in self.members:
                # One that is down, or ends in the middle of its answer, does not lead.
                with contextlib.suppress(OSError, http.client.HTTPException):
                    url = f"http://127.0.0.1:{self.http_port(member)}/metrics"
                    with urllib.request.urlopen(url, timeout=2) as answer:
                        if b"\nborealis_storage_leader 1" in answer.read():
                            return member
            time.sleep(0.02)
        raise AssertionError("no member leads")

    def kill_leader(self):
        """SIGKILL, some milliseconds after the call; returns the member's number, for restart."""
        member = self.leader()
        kill(self.member_entries()[member - 1]["pid"])
        return member

    def kill_all(self):
        """SIGKILL to all members and writers at once."""
        state = json.loads((self.directory / "cluster.json").read_text())
        kill(*(entry["pid"] for entry in state["members"] + state["writers"] if not entry.get("gone")))

    def signal_writer(self, number, what):
        state = json.loads((self.directory / "cluster.json").read_text())
        os.kill(state["writers"][number - 1]["pid"], what)

    def restart(self, kind, number):
        self.command("restart", kind, number)


class Bank:
    """borealis-chaos beside a test's faults: start it, break things, and read its report.

    The load lasts for SECONDS at least, and in any case until report() is called: however long the faults take, all of them are
    made under load."""
    SPARE_SECONDS = 900

    def __init__(self, cluster, seconds, clients=16, faults="", writers=None, prefix="bank", workload="Bank"):
        self.seconds, self.marks = seconds, []
        self.scratch = tempfile.mkdtemp(prefix="borealis-bank-", dir=os.environ.get("BOREALIS_SCRATCH"))
        targets = ",".join(f"writer-{n}=127.0.0.1:{cluster.writer_port(n)}" for n in writers or cluster.writers)
        self.result = pathlib.Path(self.scratch, "result.json")
        self.log = open(pathlib.Path(self.scratch, "log"), "w+")
        self.process = subprocess.Popen(
            [cluster.build / "bin/borealis-chaos", f"--writers={targets}", f"--password-file={cluster.directory}/password",
             f"--clients={clients}", f"--duration={seconds + self.SPARE_SECONDS}s", f"--faults={faults}", f"--table-prefix={prefix}",
             f"--result-file={self.result}", f"--workload={workload}",
             *([f"--tls-ca={cluster.directory}/tls/clients/ca.crt"] if cluster.state.get("tls") else [])], stdout=self.log, stderr=subprocess.STDOUT)

    def output(self):
        self.log.flush()
        return pathlib.Path(self.log.name).read_text()

    def wait_started(self, seconds=60):
        deadline = time.monotonic() + seconds
        while "tables made" not in self.output():
            if time.monotonic() > deadline or self.process.poll() is not None:
                raise AssertionError(f"the bank did not start:\n{self.output()}")
            time.sleep(0.02)
        self.started = time.monotonic()

    def sleep_until(self, second):
        time.sleep(max(0.0, self.started + second - time.monotonic()))

    def mark(self):
        """Notes that a fault is made now, for gaps_after_marks()."""
        self.marks.append((time.monotonic() - self.started) * 1000)

    def gaps_after_marks(self, report):
        """Returns, for each mark, the longest gap in writes that ended between it and the next, in ms."""
        ends = [(gap["atMs"] + gap["ms"], gap["ms"]) for gap in report["gaps"]]
        return [max((ms for end, ms in ends if mark <= end < following), default=0)
                for mark, following in zip(self.marks, [*self.marks[1:], float("inf")])]

    def report(self, more=3):
        """Call it when all is broken that is to be broken: the load goes on for MORE seconds at least, and ends."""
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.process.wait(max(self.started + self.seconds - time.monotonic(), more))
        if "load ended" in self.output():
            raise AssertionError(f"the load ended before the last fault was over:\n{self.output()}")
        self.process.send_signal(signal.SIGINT)
        code = self.process.wait(300)
        if code:
            raise AssertionError(f"the bank ended with {code}:\n{self.output()}")
        return json.loads(self.result.read_text())

    def stop(self):
        if self.process.poll() is None:
            self.process.kill()
            self.process.wait()


def what_is_wrong(report):
    """Empty for what every run of the bank must show, whatever was broken meanwhile."""
    wrong = {key: report[key] for key in ("lost", "duplicated", "anomalies") if report[key]}
    if wrong:
        return f"{wrong}: " + "; ".join(report["findings"])
    if report["acknowledged"] < 100 or report["snapshots"] < 10:
        return f"too little was done to prove anything: {report}"
    return ""


def require_right(report):
    if wrong := what_is_wrong(report):
        raise AssertionError(wrong)


def describe(report):
    keep = ("acknowledged", "inDoubt", "inDoubtCommitted", "lost", "duplicated", "anomalies", "snapshots",
            "writeGapMaxMs", "writeGapP99Ms", "errors")
    return json.dumps({key: report[key] for key in keep})


class Background(threading.Thread):
    """A thread whose exception is raised again by finish()."""

    def __init__(self, body):
        super().__init__(daemon=True)
        self.body, self.error, self.value = body, None, None
        self.start()

    def run(self):
        try:
            self.value = self.body()
        except BaseException as error:  # noqa: B902  (handed to finish())
            self.error = error

    def finish(self, seconds=120):
        self.join(seconds)
        if self.is_alive():
            raise AssertionError("a background client did not end")
        if self.error:
            raise self.error
        return self.value
