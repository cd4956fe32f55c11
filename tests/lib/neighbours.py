"""Runs a writer with a small memory budget, and watches what one statement does to another connection."""

import contextlib
import dataclasses
import os
import pathlib
import subprocess
import threading
import time
from collections.abc import Callable, Iterator

from cgroups import MemoryCgroup
from fixtures import Processes
from pgclient import Connection, PgError
from processes import ROOT, Background, ProcessCluster

PASSWORD = "secret"


@dataclasses.dataclass
class Observation:
    sqlstate: str | None
    seconds: float
    # The most CPU time that the writer used while the neighbour waited for one answer.
    stall_seconds: float


class Writer:
    """One writer with the database `shared`, and the roles `tenant` and `neighbour`."""

    def __init__(self, cluster: ProcessCluster) -> None:
        self.cluster = cluster
        self.pid: int = cluster.state["writers"][0]["pid"]
        with cluster.connect(1) as admin:
            admin.query(f"CREATE USER tenant PASSWORD '{PASSWORD}'; CREATE USER neighbour PASSWORD '{PASSWORD}'")
            admin.query("CREATE DATABASE shared")
        self.admin = cluster.connect(1, database="shared")
        self.admin.query("GRANT ALL ON SCHEMA public TO PUBLIC")
        self.neighbour = self.connect("neighbour")

    def connect(self, role: str = "tenant") -> Connection:
        return Connection("127.0.0.1", self.cluster.writer_port(1), role, PASSWORD, "shared", timeout=120)

    def cpu_seconds(self) -> float:
        return time.clock_gettime(~self.pid << 3 | 2)  # as clock_getcpuclockid(3) names a process's clock

    def mebibytes(self, field: str) -> int:
        lines = pathlib.Path(f"/proc/{self.pid}/status").read_text().splitlines()
        return next(int(line.split()[1]) >> 10 for line in lines if line.startswith(field))

    def observe(self, body: Callable[[], object]) -> Observation:
        """Runs `body` while the neighbour repeats SELECT 1, which must never fail."""
        done, stalls = threading.Event(), [0.0]

        def probe() -> None:
            while not done.is_set():
                before = self.cpu_seconds()
                self.neighbour.query("SELECT 1")
                stalls.append(self.cpu_seconds() - before)
                done.wait(0.005)

        prober, began, sqlstate = Background(probe), time.monotonic(), None
        try:
            body()
        except PgError as error:
            sqlstate = error.sqlstate
        finally:
            seconds = time.monotonic() - began
            done.set()
        prober.finish()
        return Observation(sqlstate, seconds, max(stalls))


@contextlib.contextmanager
def writer(mebibytes: int, in_cgroup: bool = False) -> Iterator[Writer]:
    """Starts a cluster of one member and one writer. A cgroup needs the right to create one."""
    processes, cgroup = Processes(ROOT, os.environ["BOREALIS_BUILD"]), None
    try:
        processes.start("--members", "1", "--writers", "1", f"--writer-flag=--memory-limit={mebibytes}MiB")
        if in_cgroup:
            cgroup = MemoryCgroup("writer", mebibytes << 20)
            restart = [str(ROOT / "scripts" / "cluster"), "restart", "writer", "1", "--dir", processes.directory]
            subprocess.run(restart, check=True, preexec_fn=cgroup.enter, stdout=subprocess.DEVNULL, timeout=120)
        yield Writer(ProcessCluster(processes.directory))
    finally:
        processes.stop()
        if cgroup:
            cgroup.remove()


def sqlstate_of(session: Connection, sql: str) -> str | None:
    try:
        session.query(sql)
    except PgError as error:
        return str(error.sqlstate)
    return None
