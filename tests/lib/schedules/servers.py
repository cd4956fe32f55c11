"""Starts the servers of a run, with their files in memory, and watches the writers."""

import contextlib
import json
import pathlib
import shutil
import tempfile
from collections.abc import Iterator

import postgres
from fixtures import Processes
from processes import ROOT, ProcessCluster, runs

LOG_LINES = 80
MEMORY = "/dev/shm"
MEMORY_BYTES_MIN = 4 << 30


@contextlib.contextmanager
def files_in_memory() -> Iterator[None]:
    """Puts new temporary directories on tmpfs, unless that is as small as in a container."""
    before = tempfile.tempdir
    if pathlib.Path(MEMORY).is_dir() and shutil.disk_usage(MEMORY).free >= MEMORY_BYTES_MIN:
        tempfile.tempdir = MEMORY
    try:
        yield
    finally:
        tempfile.tempdir = before


@contextlib.contextmanager
def reference(*more: str) -> Iterator[postgres.Server]:
    settings = ("synchronous_commit=off", "full_page_writes=off", "log_min_messages=fatal")
    with files_in_memory(), postgres.server(*settings, *more) as server:
        yield server


class Cluster(ProcessCluster):
    def servers(self) -> list[postgres.Server]:
        return [postgres.writer_of(self, number) for number in self.writers]

    def log(self, kind: str, number: int) -> str:
        return (self.directory / f"{kind}-{number}" / "log").read_text(errors="replace")

    def pid(self, kind: str, number: int) -> int:
        return json.loads((self.directory / "cluster.json").read_text())[kind + "s"][number - 1][
            "pid"
        ]

    def dead(self) -> list[tuple[str, int]]:
        """Returns the kind and number of each process that does not run."""
        everyone = [("member", n) for n in self.members] + [("writer", n) for n in self.writers]
        return [process for process in everyone if not runs(self.pid(*process))]

    def crash_report(self) -> str:
        """Returns the end of the log of each process that does not run."""
        lines = []
        for kind, number in self.dead():
            last_run = self.log(kind, number).rpartition("writer serving")[2]
            lines += [
                f"{kind} {number} has ended; the end of its log:",
                *last_run.splitlines()[1:][-LOG_LINES:],
            ]
        return "\n".join(lines)


@contextlib.contextmanager
def cluster(build: pathlib.Path, members: int, *flags: str) -> Iterator[Cluster]:
    """Yields a new cluster of three writers, of the programs in `build`/bin."""
    with files_in_memory():
        fixture = Processes(ROOT, build)
    try:
        fixture.start(f"--members={members}", *flags)
        yield Cluster(fixture.directory)
    finally:
        fixture.stop()
