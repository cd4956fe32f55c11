"""CPU time of processes, threads and the machine, from /proc."""

import contextlib
import dataclasses
import os
import pathlib
import time
from collections.abc import Sequence

from .system import System

TICK_SECONDS = 1 / os.sysconf("SC_CLK_TCK")
# Servers that together use less than this share of a core count as idle.
IDLE_CORES = 0.1


def stat_seconds(path: str, with_children: bool) -> float:
    fields = pathlib.Path(path, "stat").read_text().rpartition(")")[2].split()
    return sum(map(int, fields[11 : 15 if with_children else 13])) * TICK_SECONDS


def tree_seconds(pid: int) -> float:
    """Returns the CPU time of a process and its children, living or ended."""
    listing = pathlib.Path(f"/proc/{pid}/task/{pid}/children")
    while True:
        children = listing.read_text().split()
        # A child that ends meanwhile passes its time to the parent, and could count twice or not
        # at all.
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            total = sum(stat_seconds(f"/proc/{each}", True) for each in (pid, *children))
            if listing.read_text().split() == children:
                return total


def thread_seconds(pid: int) -> dict[str, float]:
    """Returns the CPU time of each thread, by its id."""
    seconds = {}
    for thread in os.listdir(f"/proc/{pid}/task"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            seconds[thread] = stat_seconds(f"/proc/{pid}/task/{thread}", False)
    return seconds


def systems_seconds(systems: Sequence[System]) -> float:
    """Returns the CPU time of all servers that are alive."""
    total = 0.0
    for system in systems:
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            total += sum(map(tree_seconds, system.processes().values()))
    return total


def machine_seconds() -> float:
    """Returns the busy time of all cores, including what the hypervisor took."""
    fields = [int(field) for field in pathlib.Path("/proc/stat").read_text().split()[1:9]]
    return (sum(fields) - fields[3] - fields[4]) * TICK_SECONDS


def wait_until_idle(systems: Sequence[System], seconds_max: float) -> None:
    """Waits for replay, flushes and compaction to end, or gives up after `seconds_max`."""
    deadline, pause = time.monotonic() + seconds_max, 0.3
    while time.monotonic() < deadline:
        before = systems_seconds(systems)
        time.sleep(pause)
        if systems_seconds(systems) - before <= IDLE_CORES * pause:
            return


@dataclasses.dataclass
class Usage:
    """Holds CPU time per second of wall time, that is, cores."""

    servers: dict[str, float]
    busiest_threads: dict[str, float]  # of each server's first process
    clients: float
    idle_systems: float
    others: float  # the rest of the machine, including kernel threads


class Meter:
    """Measures from its construction to `read`. `clients` are the running load generators."""

    def __init__(self, system: System, idle: Sequence[System], clients: Sequence[int] = ()) -> None:
        self.servers, self.idle, self.clients = system.processes(), idle, clients
        self.threads = {name: thread_seconds(pid) for name, pid in self.servers.items()}
        self.began, self.before = time.monotonic(), self.totals()

    def totals(self) -> dict[str, float]:
        ended = os.times()
        clients = ended.children_user + ended.children_system + sum(map(tree_seconds, self.clients))
        return {name: tree_seconds(pid) for name, pid in self.servers.items()} | {
            "clients": clients,
            "idle": systems_seconds(self.idle),
            "machine": machine_seconds(),
        }

    def read(self) -> Usage:
        elapsed, after = time.monotonic() - self.began, self.totals()
        cores = {name: (after[name] - self.before[name]) / elapsed for name in after}
        machine = cores.pop("machine")
        others = max(0.0, machine - sum(cores.values()))
        busiest = {
            name: max(
                seconds - self.threads[name].get(thread, 0)
                for thread, seconds in thread_seconds(pid).items()
            )
            / elapsed
            for name, pid in self.servers.items()
        }
        servers = {name: cores[name] for name in self.servers}
        return Usage(servers, busiest, cores["clients"], cores["idle"], others)
