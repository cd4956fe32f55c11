"""Loads through borealis-proxy, which tests run at a small scale and at the full one."""

import collections
import contextlib
import itertools
import random
import re
import resource
import ssl
import struct
import subprocess
import threading
from collections.abc import Callable, Iterator
from typing import Any

import pooler
import postgres
from backups import wait_for
from pgclient import Connection, PgError
from pooler import Pooled
from processes import Background

# The ways in which drivers commit. Each inserts the row (id, 1) with a statement that is no no-op when it runs twice.
STYLES = ("autocommit", "extended", "block", "prepared block", "script", "batch")


def insert(session: Connection, style: str, number: int) -> None:
    sql = f"INSERT INTO ledger VALUES ({number})"
    prepared = session.bind("", "put", [number]) + session.run()
    if style == "autocommit":
        assert session.query(sql + " RETURNING id")[0].rows == [[str(number)]]
    elif style == "extended":
        assert session.execute("INSERT INTO ledger VALUES ($1)", [number]).tag == "INSERT 0 1"
    elif style == "script":
        assert [result.tag for result in session.query(f"BEGIN; {sql}; COMMIT")] == ["BEGIN", "INSERT 0 1", "COMMIT"]
    elif style == "batch":
        session.send(session.bind("", "one") + session.run() + prepared + session.sync())
        assert [result.tag for result in session.collect()] == ["SELECT 1", "INSERT 0 1"]
    elif style == "block":
        assert [session.query(step)[0].tag for step in ("BEGIN", sql, "COMMIT")] == ["BEGIN", "INSERT 0 1", "COMMIT"]
    else:
        session.execute("BEGIN")
        session.send(prepared + session.sync())
        session.collect()
        assert session.execute("COMMIT").tag == "COMMIT"


class Ledger:
    """Clients that insert numbered rows, each on one connection, and remember what they were told of each."""

    def __init__(self, pooled: Pooled, clients: int) -> None:
        self.pooled, self.stopping, self.numbers = pooled, threading.Event(), itertools.count()
        self.committed: list[int] = []
        self.errors: list[str] = []
        self.turns = [0] * clients
        with pooled.connect() as session:
            session.query("DROP TABLE IF EXISTS ledger; CREATE TABLE ledger (id int)")  # no key, so that a doubled commit shows
        self.threads = [Background(lambda n=n: self.work(n)) for n in range(clients)]

    def work(self, client: int) -> None:
        with self.pooled.connect() as session:
            session.query(f"SET application_name = 'client {client}'")
            session.send(session.parse("put", "INSERT INTO ledger VALUES ($1)") + session.parse("one", "SELECT 1") + session.sync())
            session.collect()
            while not self.stopping.is_set():
                number = next(self.numbers)
                try:
                    insert(session, STYLES[client % len(STYLES)], number)
                    self.committed.append(number)
                    self.turns[client] += 1
                except PgError as error:
                    assert error.severity == "ERROR", error
                    self.errors.append(error.sqlstate)
                    if session.status != "I":
                        session.query("ROLLBACK")
            assert session.value("SHOW application_name") == f"client {client}"

    def await_progress(self) -> None:
        before = list(self.turns)

        def all_went_on() -> bool:
            for thread in self.threads:
                if thread.error:
                    raise thread.error
            return all(now > then + 1 for now, then in zip(self.turns, before, strict=True))

        wait_for("each client to commit", all_went_on)

    def finish(self) -> collections.Counter[str]:
        """Checks that exactly the acknowledged rows are there, once each. Returns the errors that clients got."""
        self.stopping.set()
        for thread in self.threads:
            thread.finish()
        with self.pooled.connect() as session:
            stored = collections.Counter(int(row[0]) for row in session.query("SELECT id FROM ledger")[0].rows)
        told = collections.Counter(self.committed)
        assert not told - stored, f"acknowledged and lost: {sorted(told - stored)}"
        assert not stored - told, f"doubled, or reported as failed: {sorted(stored - told)}"
        return collections.Counter(self.errors)


def kill_writers(pooled: Pooled, kills: int, clients: int) -> None:
    """Kills the writers in turn under the ledger's load. No connection may close, and the only error is 40001."""
    ledger = Ledger(pooled, clients)
    try:
        for writer in itertools.islice(itertools.cycle(pooled.cluster.writers), kills):
            ledger.await_progress()
            with pooled.admin(writer) as admin:
                busy = f"SELECT count(*) FROM pg_stat_activity WHERE usename = 'app' AND pid >> 17 = {admin.pid >> 17}"
                wait_for("sessions on the writer", lambda admin=admin, busy=busy: admin.value(busy) != "0")  # type: ignore[misc]
            with pooled.without(writer):
                ledger.await_progress()
        errors = ledger.finish()
    finally:
        ledger.stopping.set()
    assert set(errors) <= {"40001"}, errors
    resolved = {outcome: int(pooled.metric(f'resolved_commits_total{{outcome="{outcome}"}}')) for outcome in ("committed", "aborted")}
    print(f"{kills} kills: {len(ledger.committed)} commits, errors {dict(errors)}, commits in flight {resolved}")


@contextlib.contextmanager
def pgbench_without_errors(environment: dict[str, str], clients: int, connect: Callable[[], Connection]) -> Iterator[Callable[[], None]]:
    """Runs pgbench without retries around the block, which must not make it see an error or lose a connection.

    Yields a function that waits until it has committed more. Its script ends it when the table `running` is empty."""
    with connect() as session:
        session.query("""CREATE TABLE counters AS SELECT n AS id, 0 AS total FROM generate_series(1, 100) n;
                         ALTER TABLE counters ADD PRIMARY KEY (id); CREATE TABLE history (id int);
                         CREATE TABLE running AS SELECT 1 AS yes""")
    script = """\\set id random(1, 100)
        BEGIN;
        UPDATE counters SET total = total + 1 WHERE id = :id;
        INSERT INTO history VALUES (:id);
        END;
        SELECT 1 / count(*) FROM running;
    """
    command = [str(postgres.BIN / "pgbench"), "-n", "-f-", "-Mprepared", f"-c{clients}", "-T3600", "--max-tries=1"]
    process = subprocess.Popen(command, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    output = Background(lambda: process.communicate(script)[0])

    def await_progress() -> None:
        with connect() as session:
            goal = int(session.value("SELECT count(*) FROM history")) + 2 * clients
            wait_for("pgbench", lambda: process.poll() is not None or int(session.value("SELECT count(*) FROM history")) > goal)
        assert process.poll() is None, output.finish()

    try:
        await_progress()
        yield await_progress
        await_progress()
        with connect() as session:
            session.query("DELETE FROM running")
            text = output.finish()
            rows, total = session.row("SELECT count(*), (SELECT sum(total) FROM counters) FROM history")
    finally:
        process.kill()
        with connect() as session:
            session.query("DROP TABLE counters, history, running")
    # Each client ends by the division, after one last transaction that pgbench does not count.
    problems = [line for line in text.splitlines() if "error" in line.lower() and "Run was aborted" not in line]
    assert len(problems) == clients and all("division by zero" in line for line in problems), text
    assert "number of failed transactions: 0 " in text, text
    assert int(re.findall(r"actually processed: (\d+)", text)[0]) + clients == int(rows) == int(total), (text, rows, total)
    print(f"pgbench: {rows} transactions, no error")


class TlsConnection(Connection):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE

    def _login(self, parameters: dict[str, Any]) -> None:
        self.send(struct.pack("!ii", 8, 80877103))
        assert self.socket.recv(1) == b"S"
        self.socket = self.context.wrap_socket(self.socket)  # type: ignore[has-type]
        super()._login(parameters)


def many_clients(pooled: Pooled, count: int, slots: int, threads: int) -> float:
    """Lets `count` TLS clients with settings and prepared statements work by turns. Returns the proxy's memory in MiB."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    with pooled.connect() as session:
        session.query("CREATE TABLE visits (client int)")

    def connect(number: int) -> Connection:
        session = TlsConnection("127.0.0.1", pooled.port(), "app", pooled.app_password, "app", timeout=300)
        session.query(f"SET shop.client = {number}")
        session.send(session.parse("visit", "INSERT INTO visits VALUES (current_setting('shop.client')::int) RETURNING client") + session.sync())
        session.collect()
        return session

    def visit(sessions: dict[int, Connection]) -> None:
        for number in random.sample(list(sessions), len(sessions)):
            session = sessions[number]
            session.send(session.bind("", "visit") + session.run() + session.sync())
            assert session.collect()[0].rows == [[str(number)]]

    shares = [Background(lambda n=n: {number: connect(number) for number in range(n, count, threads)}) for n in range(threads)]
    groups = [share.finish(3600) for share in shares]
    for thread in [Background(lambda group=group: visit(group)) for group in groups]:
        thread.finish(3600)
    assert pooled.metric("clients") == count and pooled.metric("sessions") <= slots
    memory = pooler.resident_mib(pooled.pid("proxy"))
    with pooled.connect() as session:
        assert session.row("SELECT count(*), count(DISTINCT client) FROM visits") == [str(count)] * 2
    print(f"{count} clients on {slots} slots: the proxy has {memory:.0f} MiB, and resumed {pooled.metric('resumes_total'):.0f} sessions")
    for group in groups:
        for session in group.values():
            session.close()
    return memory
