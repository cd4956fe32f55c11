"""Limits processes to a share of a core each, with the CPU controller of cgroup v1."""

import contextlib
import os
import pathlib
from collections.abc import Iterator, Sequence

from comparison.system import BenchError

MOUNT = pathlib.Path("/sys/fs/cgroup/cpu")
# The kernel accepts no quota below 1 ms. The shortest period that goes with it distorts least.
QUOTA_US = 1000


def own_group() -> pathlib.Path:
    for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        group = MOUNT / path.lstrip("/")
        if "cpu" in controllers.split(",") and os.access(group, os.W_OK):
            return group
    raise BenchError(f"quotas need write access to a cgroup v1 hierarchy at {MOUNT}")


def move(pid: int, group: pathlib.Path) -> None:
    with contextlib.suppress(ProcessLookupError):
        (group / "cgroup.procs").write_text(str(pid))


def pin(pid: int, cpus: set[int]) -> None:
    with contextlib.suppress(FileNotFoundError):
        for thread in os.listdir(f"/proc/{pid}/task"):
            with contextlib.suppress(ProcessLookupError):
                os.sched_setaffinity(int(thread), cpus)


@contextlib.contextmanager
def limited(pids: Sequence[int], cores: float) -> Iterator[None]:
    """Gives each process `cores` on one processor. Zero leaves them unlimited."""
    cpus = sorted(os.sched_getaffinity(0))
    with contextlib.ExitStack() as undo:
        for number, pid in enumerate(pids if cores else ()):
            group = own_group() / f"borealis-bench-{pid}"
            group.mkdir()
            undo.callback(group.rmdir)
            (group / "cpu.cfs_period_us").write_text(str(round(QUOTA_US / cores)))
            (group / "cpu.cfs_quota_us").write_text(str(QUOTA_US))
            undo.callback(move, pid, group.parent)
            move(pid, group)
            undo.callback(pin, pid, set(cpus))
            pin(pid, {cpus[number % len(cpus)]})
        yield
