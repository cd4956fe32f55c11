"""Checks that no read on any writer misses a commit that was acknowledged, or read, before it began."""

import contextlib
import functools
import itertools
import os
import signal
import threading
import time
from collections.abc import Callable, Iterator

import backups
import contention
from pgclient import Connection, ConnectionLost, PgError
from processes import Background, ProcessCluster, kill

READ = "SELECT n FROM counter WHERE id = 1"
WRITE = "UPDATE counter SET n = n + 1 WHERE id = 1 RETURNING n"
# What a fault may cost a statement. A commit that fails with one of these promises nothing.
FAULT_STATES = ("57P03", "57P01", "40001", "08007", "08006")
# Longer than a lease, and than an election timeout.
PAUSE_SECONDS = 1.0


@contextlib.contextmanager
def paused(pid: int) -> Iterator[None]:
    os.kill(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(pid, signal.SIGCONT)


class Run:
    """Increments a counter through all writers in turn, and reads it on each of them."""

    def __init__(self, cluster: ProcessCluster) -> None:
        self.cluster = cluster
        self.lock = threading.Lock()
        self.newest = 0
        self.reads = 0
        self.stale: list[tuple[int, int, int]] = []
        self.stopped = threading.Event()

    def note(self, value: int) -> None:
        with self.lock:
            self.newest = max(self.newest, value)

    def check(self, writer: int, least: int, value: int) -> None:
        with self.lock:
            self.reads += 1
            if value < least:
                self.stale.append((writer, least, value))
        self.note(value)

    def read(self, writer: int, db: Connection) -> None:
        least = self.newest
        self.check(writer, least, int(db.value(READ)))

    def write(self, _writer: int, db: Connection) -> None:
        self.note(int(db.value(WRITE)))
        time.sleep(0.01)

    def repeat(self, writer: int, step: Callable[[int, Connection], None]) -> None:
        while not self.stopped.is_set():
            try:
                with self.cluster.connect(writer, database="stale") as db:
                    while not self.stopped.is_set():
                        step(writer, db)
            except PgError as error:
                if error.sqlstate not in FAULT_STATES:
                    raise
            except (ConnectionLost, OSError):
                pass
            time.sleep(0.02)

    def await_progress(self) -> None:
        commits, reads = self.newest + 10, self.reads + 100
        backups.wait_for("commits and reads", lambda: self.newest >= commits and self.reads >= reads)

    def kill_leader(self, _writer: int) -> None:
        self.cluster.restart("member", self.cluster.kill_leader())

    def pause_leader(self, _writer: int) -> None:
        with paused(self.cluster.member_entries()[self.cluster.leader() - 1]["pid"]):
            time.sleep(PAUSE_SECONDS)

    def writer_pid(self, writer: int) -> int:
        return int(ProcessCluster(self.cluster.directory).state["writers"][writer - 1]["pid"])

    def kill_writer(self, writer: int) -> None:
        kill(self.writer_pid(writer))
        self.await_progress()
        self.cluster.restart("writer", writer)

    def pause_writer(self, writer: int) -> None:
        """The writer wakes up to a query that began after commits which it knows nothing of."""
        with self.cluster.connect(writer, database="stale") as db:
            with paused(self.writer_pid(writer)):
                self.await_progress()
                least = self.newest
                db.send(db.message(b"Q", READ.encode() + b"\0"))
            db.extended = False
            self.check(writer, least, int(db.collect()[-1].rows[0][0]))

    def under_faults(self, reads: int) -> int:
        """Goes on until so many reads were checked and each fault was made. Returns the number of faults."""
        kinds = (self.pause_writer, self.kill_leader, self.kill_writer, self.pause_leader)
        writers = itertools.cycle(self.cluster.writers)
        clients = [
            Background(functools.partial(self.repeat, writer, step))
            for writer in self.cluster.writers
            for step in (self.read, self.write)
        ]
        faults = 0
        try:
            while faults < len(kinds) or self.reads < reads:
                self.await_progress()
                kinds[faults % len(kinds)](next(writers))
                faults += 1
            self.await_progress()
        finally:
            self.stopped.set()
        for client in clients:
            client.finish()
        return faults


def run(reads: int, members: int, leases: bool) -> None:
    flags = ["--writer-flag=--read-leases=true"] if leases else []
    with backups.cluster(f"--members={members}", "--writers=3", *flags) as cluster:
        with cluster.connect(1) as admin:
            admin.query("CREATE DATABASE stale")
        with cluster.connect(1, database="stale") as db:
            db.query("CREATE TABLE counter (id int PRIMARY KEY, n bigint); INSERT INTO counter VALUES (1, 0)")
        checked = Run(cluster)
        faults = checked.under_faults(reads)
        leased = sum(contention.metric(cluster, writer, "lease_reads_total") for writer in cluster.writers)
        print(
            f"leases {'on' if leases else 'off'}: {len(checked.stale)} stale of {checked.reads} reads, "
            f"{checked.newest} commits, {faults} faults; the running writers served {leased} under a lease"
        )
        assert not checked.stale, f"(writer, least, read): {checked.stale[:10]}"
        assert (leased > 0) == leases
