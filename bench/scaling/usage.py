"""Counts what a cluster does and uses during a sample."""

import contextlib
import os
import pathlib
import time

from comparison.borealis_system import Borealis
from comparison.cpu import machine_seconds
from counters import scrape

WRITER_COUNTS = {
    "rounds": "borealis_writer_read_index_total",
    "lock requests": "borealis_writer_lock_requests_total",
    "commits": "borealis_writer_commit_requests_total",
    "batches": "borealis_writer_commit_batches_total",
}
LEADER_COUNTS = {"leader frames": "borealis_storage_frames_received_total"}


def cpu_seconds(pid: int, thread_name: str = "") -> float:
    """Returns the CPU time of the living threads. Clock ticks are too coarse under a quota."""
    nanoseconds = 0
    for thread in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            if thread_name and (thread / "comm").read_text().strip() != thread_name:
                continue
            nanoseconds += int((thread / "schedstat").read_text().split()[0])
    return nanoseconds / 1e9


class Meter:
    """Measures the members and the first `writers` writers, from its construction to `read`."""

    def __init__(self, system: Borealis, writers: int) -> None:
        self.system, self.cluster, self.writers = system, system.cluster, writers
        self.pids = {
            name: pid
            for name, pid in system.processes().items()
            if name.startswith("member") or int(name.split()[1]) <= writers
        }
        self.restart()

    def restart(self) -> None:
        self.roles = self.system.roles()
        self.counts_before, self.cpu_before = self.counts(), self.cpu()

    def counts(self) -> dict[str, float]:
        members = enumerate(self.cluster.member_http, 1)
        leader = [address for n, address in members if self.roles[f"member {n}"] == "leader"]
        counts = scrape(self.cluster.writer_http[: self.writers], WRITER_COUNTS)
        return {**counts, **scrape(leader, LEADER_COUNTS), "seconds": time.monotonic()}

    def cpu(self) -> dict[str, float]:
        seconds = {name: cpu_seconds(pid) for name, pid in self.pids.items()}
        return seconds | {"machine": machine_seconds(), "seconds": time.monotonic()}

    def read(self, rate: float) -> dict[str, float]:
        """Returns counts per transaction, and the cores of each role's busiest process."""
        cores = per_second(self.cpu_before, self.cpu())
        counts = per_second(self.counts_before, self.counts())
        found = {name: count / rate for name, count in counts.items()}
        for role in "writer", "leader", "follower":
            of_role = [cores[name] for name in self.pids if self.roles[name] == role]
            found[f"{role} cores"] = max(of_role, default=0)
        return found | {"host idle": max(0, 1 - cores["machine"] / (os.cpu_count() or 1))}


def per_second(before: dict[str, float], after: dict[str, float]) -> dict[str, float]:
    seconds = after["seconds"] - before["seconds"]
    return {name: (after[name] - before[name]) / seconds for name in after if name != "seconds"}
