"""What the tests of logical replication share: a bank under faults, and subscribers that follow it."""

import collections
import contextlib
import io
import os
import pathlib
import random
import signal
import struct
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

import backups
import postgres
from pgclient import Connection, ConnectionLost, PgError
from processes import Background, ProcessCluster

ACCOUNTS, TOTAL = 50, 50_000
TABLES = ("accounts", "transfers", "notes")
SCHEMA = """CREATE TABLE accounts (id int PRIMARY KEY, balance bigint NOT NULL);
CREATE TABLE transfers (id bigint PRIMARY KEY, amount int);
CREATE TABLE notes (id int PRIMARY KEY, body text)"""
ACCOUNT_ROWS = f"INSERT INTO accounts SELECT g, {TOTAL // ACCOUNTS} FROM generate_series(1, {ACCOUNTS}) g"
Row = tuple[str | None, ...]


def conninfo(cluster: ProcessCluster, database: str = "postgres", options: str = "") -> str:
    """Returns a connection string with all writers, of which libpq takes the first that answers."""
    ports = ",".join(str(cluster.writer_port(number)) for number in cluster.writers)
    hosts = ",".join("127.0.0.1" for _ in cluster.writers)
    text = f"host={hosts} port={ports} user=postgres password={cluster.password} dbname={database}"
    return f"{text} options={options}" if options else text


def rows_of(connection: Connection, table: str) -> list[Row]:
    return sorted((tuple(row) for row in connection.query(f"SELECT * FROM {table}")[0].rows), key=repr)


def differing(source: Connection, rows: Callable[[str], list[Row]], tables: tuple[str, ...] = TABLES) -> list[str]:
    return [table for table in tables if rows_of(source, table) != sorted(rows(table), key=repr)]


def wait_confirmed(source: Connection, slot: str) -> None:
    """Waits until the slot's subscriber has confirmed everything that is committed now."""
    end = source.value("SELECT pg_current_wal_lsn()")
    query = f"SELECT count(*) FROM pg_replication_slots WHERE slot_name = '{slot}' AND confirmed_flush_lsn >= '{end}'"
    backups.wait_for(f"the slot {slot}", lambda: source.value(query) == "1")


def retry(cluster: ProcessCluster, writer: int, sql: str) -> None:
    """Runs idempotent SQL until it succeeds."""

    def attempt() -> bool:
        with contextlib.suppress(OSError, ConnectionLost, PgError), cluster.connect(writer) as connection:
            return bool(connection.query(sql))
        return False

    backups.wait_for(sql, attempt)


class Transfers:
    """Moves money on every writer until the `with` block ends. Clients outlive any fault."""

    def __init__(self, cluster: ProcessCluster, pause: float = 0.01) -> None:
        self.cluster, self.pause, self.stop = cluster, pause, threading.Event()
        self.commits: collections.Counter[int] = collections.Counter()
        self.clients = [threading.Thread(target=self.run, args=(writer,)) for writer in cluster.writers]

    def __enter__(self) -> "Transfers":
        for client in self.clients:
            client.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stop.set()
        for client in self.clients:
            client.join()

    def run(self, writer: int) -> None:
        while not self.stop.wait(0.05):
            with contextlib.suppress(OSError, ConnectionLost, PgError), self.cluster.connect(writer) as connection:
                while not self.stop.wait(self.pause):
                    (first, second), amount = sorted(random.sample(range(1, ACCOUNTS + 1), 2)), random.randint(-99, 99)
                    connection.query(f"UPDATE accounts SET balance = balance - {amount} WHERE id = {first};"
                                     f"UPDATE accounts SET balance = balance + {amount} WHERE id = {second};"
                                     f"INSERT INTO transfers (id, amount) VALUES ({random.getrandbits(62)}, {amount})")
                    self.commits[writer] += 1

    def wait(self, more: int = 10) -> None:
        """Waits for so many further commits on every writer."""
        before = self.commits.copy()
        backups.wait_for("transfers", lambda: all(self.commits[n] >= before[n] + more for n in self.cluster.writers))


def disturb(cluster: ProcessCluster, transfers: Transfers, large_rows: int, settle: Callable[[], None]) -> None:
    """A TRUNCATE, a large transaction and the death of the leader and of the first writer, which serves subscribers."""
    transfers.wait()
    retry(cluster, 2, "TRUNCATE notes; INSERT INTO notes VALUES (0, NULL)")
    retry(cluster, 3, f"INSERT INTO notes SELECT g, repeat(md5(g::text), 4) FROM generate_series(1, {large_rows}) g "
                      "ON CONFLICT DO NOTHING; DELETE FROM notes WHERE id % 7 = 1")
    cluster.restart("member", cluster.kill_leader())
    transfers.wait()
    settle()
    cluster.signal_writer(1, signal.SIGKILL)
    cluster.restart("writer", 1)
    transfers.wait()


@contextlib.contextmanager
def audited(server: postgres.Server, database: str) -> Iterator[list[int]]:
    """Yields a list that collects the total of every snapshot in which the subscriber has accounts."""
    totals: list[int] = []
    stop = threading.Event()

    def audit() -> None:
        with server.connect(database=database) as connection:
            while not stop.wait(0.01):
                with contextlib.suppress(PgError):
                    if total := connection.value("SELECT sum(balance) FROM accounts"):
                        totals.append(int(total))

    auditor = Background(audit)
    try:
        yield totals
    finally:
        stop.set()
        auditor.finish()


def new_database(server: postgres.Server, name: str, schema: str = "") -> Connection:
    with server.connect() as admin:
        admin.query(f"CREATE DATABASE {name}")
    connection = server.connect(database=name)
    connection.query(schema)
    return connection


def subscribe(server: postgres.Server, name: str, source: str, options: str = "") -> Connection:
    """Returns a session in a new database of PostgreSQL that subscribes to the publication `bank`."""
    connection = new_database(server, name, SCHEMA)
    for setting in ("wal_retrieve_retry_interval = 100", "wal_writer_delay = 10", "max_logical_replication_workers = 6"):
        connection.query(f"ALTER SYSTEM SET {setting}")
    connection.query("SELECT pg_reload_conf()")
    connection.query(f"CREATE SUBSCRIPTION {name} CONNECTION '{source}' PUBLICATION bank {options}")
    pending = "SELECT count(*) FROM pg_subscription_rel WHERE srsubstate NOT IN ('s', 'r')"
    backups.wait_for("the initial copy", lambda: connection.value(pending) == "0")
    return connection


@contextlib.contextmanager
def running(command: list[Any], **variables: str) -> Iterator[subprocess.Popen[bytes]]:
    """Runs a program until the `with` block ends, and shows its output if that fails."""
    log = backups.new_folder("log")
    with open(log, "w") as output:
        process = subprocess.Popen(list(map(str, command)), stdout=output, stderr=output, env=os.environ | variables)
    try:
        yield process
    except BaseException:
        print(log.read_text()[-4000:])
        raise
    finally:
        process.kill()
        process.wait()


def replicator(source: str, target: postgres.Server, database: str, *flags: str) -> Any:
    """Runs borealis-replicator for the publication `bank`."""
    uri = f"postgresql://postgres:{target.password}@{target.host}:{target.port}/{database}"
    command = [backups.BUILD / "bin/borealis-replicator", "--name=bank", *flags]
    return running(command, BOREALIS_SOURCE=source, BOREALIS_TARGET=uri)


class Replay:
    """Rebuilds the bank from the files that pg_recvlogical writes, and checks the total after every transaction."""

    def __init__(self) -> None:
        self.tables: dict[str, dict[str | None, Row]] = collections.defaultdict(dict)
        self.names: dict[int, str] = {}
        self.position = 0

    def rows(self, table: str) -> list[Row]:
        return list(self.tables[table].values())

    def read(self, path: pathlib.Path) -> None:
        self.data = io.BytesIO(path.read_bytes())
        changes: list[tuple[bytes, str, Row]] = []
        while kind := self.data.read(1):
            if kind == b"B":
                self.take("!qqi")
                changes = []
            elif kind == b"C":
                self.commit(self.take("!bqqq")[2], changes)
            elif kind == b"R":
                self.relation()
            elif kind == b"T":
                changes += [(kind, self.names[oid], ()) for oid in self.take(f"!{self.take('!ib')[0]}I")]
            else:
                table = self.names[self.take("!Ic")[0]]  # the bank's keys never change, so one row follows
                changes.append((kind, table, tuple(self.value() for _ in range(self.take("!h")[0]))))
            assert self.data.read(1) == b"\n"

    def take(self, layout: str) -> tuple[Any, ...]:
        return struct.unpack(layout, self.data.read(struct.calcsize(layout)))

    def text(self) -> str:
        return b"".join(iter(lambda: self.data.read(1), b"\0")).decode()

    def value(self) -> str | None:
        return None if self.data.read(1) == b"n" else self.data.read(self.take("!i")[0]).decode()

    def relation(self) -> None:
        (oid,), _schema, name = self.take("!I"), self.text(), self.text()
        self.names[oid] = name
        for _ in range(self.take("!ch")[1]):
            self.take("!b"), self.text(), self.take("!Ii")

    def commit(self, end: int, changes: list[tuple[bytes, str, Row]]) -> None:
        if end <= self.position:  # what was not confirmed is sent again
            return
        self.position = end
        for kind, table, row in changes:
            if kind == b"T":
                self.tables[table].clear()
                continue
            assert (row[0] in self.tables[table]) == (kind != b"I"), (kind, table, row)
            self.tables[table][row[0]] = row
            if kind == b"D":
                del self.tables[table][row[0]]
        assert sum(int(row[1] or 0) for row in self.rows("accounts")) == TOTAL


def rounds_of(seconds: float) -> Iterator[int]:
    """Counts until the time is over, and at least once."""
    deadline, count = time.monotonic() + seconds, 1
    yield count
    while time.monotonic() < deadline:
        yield (count := count + 1)
