"""Plays steps on one system, and finds out after each which connections wait."""

import contextlib
import dataclasses
import secrets
import select
import time
from collections.abc import Sequence

import postgres
from pgclient import Connection, ConnectionLost, PgError

from . import objects
from .client import Answer, Client, ask
from .script import Protocol, Step

PATIENCE_SECONDS = 20.0
# A statement that waits on PostgreSQL has this long to end, or to show up as waiting.
HIDDEN_WAIT_SECONDS = 5.0
# A release reaches the leader after the client has its answer, and CONCURRENTLY takes locks with
# a short timeout. So a wait that PostgreSQL does not have counts only once it has lasted this long.
CONFIRM_SECONDS = 0.3
SCHEDULES_PER_DATABASE = 200
SETTINGS = {
    "search_path": objects.SCHEMA,
    # Only a step that is marked as the victim looks for a deadlock.
    "deadlock_timeout": "1h",
}
# With these, PostgreSQL visits rows in the order of their key, as Borealis does.
KEY_ORDER = {"enable_seqscan": "off", "enable_bitmapscan": "off", "enable_hashjoin": "off"}
AWAITED_LOCKS = """SELECT pid, CASE WHEN locktype = 'relation' AND relation IN (SELECT indexrelid FROM pg_index)
    THEN 'index' ELSE locktype END FROM pg_locks WHERE NOT granted"""


class Hang(Exception):
    """A statement neither ends nor waits for a lock, or a deadlock is not resolved."""

    def __init__(self, step: Step, waits: "dict[Step, Wait]") -> None:
        seen = [
            f"{each.connection} for {wait.lock_type} of {'+'.join(sorted(wait.blockers))}"
            for each, wait in waits.items()
        ]
        super().__init__(f"waiting: {', '.join(seen) or 'nobody'}")
        self.step = step


@dataclasses.dataclass(frozen=True)
class Wait:
    blockers: frozenset[str]
    lock_type: str = ""  # as in pg_locks, or "index"; not looked up if the wait was expected


@dataclasses.dataclass(frozen=True)
class Event:
    """What happened from sending a step until every connection was idle or waiting."""

    step: Step
    in_block: bool  # whether the step was sent inside a transaction block
    answers: dict[Step, Answer]
    waits: dict[Step, Wait]


def has_cycle(waits: dict[Step, Wait]) -> bool:
    blockers = {step.connection: wait.blockers for step, wait in waits.items()}
    while free := [name for name, others in blockers.items() if not others & blockers.keys()]:
        for name in free:
            del blockers[name]
    return bool(blockers)


class Stage:
    """A database and its connections, which are reused because logins cost more than schedules.

    Connection A is on the first server, B on the second, and so on in turn."""

    def __init__(self, servers: Sequence[postgres.Server], key_order: bool = False) -> None:
        self.servers = servers
        self.settings = SETTINGS | KEY_ORDER if key_order else SETTINGS
        self.clients: dict[str, Client] = {}
        self.used: set[str] = set()
        self.victims: set[str] = set()
        self.database, self.schedules = "", 0
        self.observer: Connection | None = None
        self.confirm_seconds = CONFIRM_SECONDS

    def connect(self, server: postgres.Server) -> Connection:
        return server.connect(database=self.database, timeout=PATIENCE_SECONDS, **self.settings)

    def client(self, name: str) -> Client:
        if name not in self.clients:
            server = self.servers[(ord(name) - ord("A")) % len(self.servers)]
            self.clients[name] = Client(self.connect(server))
        self.used.add(name)
        return self.clients[name]

    def in_block(self, name: str) -> bool:
        return self.client(name).connection.status != "I"

    def running(self) -> list[Client]:
        return [client for client in self.clients.values() if client.running]

    def set_up(self, setup: Sequence[str]) -> Answer:
        """Removes all traces of the last schedule, and creates the objects of the next."""
        self.schedules += 1
        if self.observer is None or self.schedules % SCHEDULES_PER_DATABASE == 0:
            self._new_database()
        assert self.observer is not None
        self.release()
        if (cleared := ask(self.observer, objects.CLEAR)).error:
            self.close()
            return cleared
        return ask(self.observer, "; ".join([*setup, "SELECT"]))

    def _new_database(self) -> None:
        self.close()
        with self.servers[0].connect(timeout=PATIENCE_SECONDS) as admin:
            if self.database:
                admin.query(f"DROP DATABASE IF EXISTS {self.database} WITH (FORCE)")
            self.database = f"schedules_{secrets.token_hex(4)}"
            admin.query(f"CREATE DATABASE {self.database}")
        self.observer = self.connect(self.servers[-1])

    def release(self) -> None:
        """Ends all statements and transactions, and resets the connections."""
        for client in self.running():
            if client.running:
                self.play(Step(client.running.connection, "", Protocol.CANCEL))
        for name in sorted(self.used):
            client = self.clients[name]
            if client.connection.status != "I":
                client.connection.query("ROLLBACK")
            client.connection.query("DISCARD ALL")
            client.prepared.clear()
        self.used.clear()
        self.victims.clear()

    def play(self, step: Step, expected: Event | None = None) -> Event:
        """Sends the step, and returns when every running statement has ended or waits.

        `expected` is the event on PostgreSQL. It only decides when to ask for the waits."""
        client, in_block = self.client(step.connection), self.in_block(step.connection)
        must_end = client.running if step.protocol is Protocol.CANCEL else None
        if must_end:
            client.connection.cancel()
        elif step.protocol is not Protocol.CANCEL:
            self._choose_victim(step, client.connection)
            client.start(step)
        answers: dict[Step, Answer] = {}
        waits = self._settle(answers, step, must_end, expected)
        if waits and (expected is None or waits.keys() - expected.waits.keys()):
            waits = self._with_lock_types(waits)
        return Event(step, in_block, answers, waits)

    def _choose_victim(self, step: Step, connection: Connection) -> None:
        # A failed block refuses both statements, but its failure has undone the SET already.
        if step.connection in self.victims:
            self.victims.remove(step.connection)
            ask(connection, "RESET deadlock_timeout")
        if step.victim:
            self.victims.add(step.connection)
            ask(connection, "SET deadlock_timeout = '10ms'")

    def _settle(
        self, answers: dict[Step, Answer], sent: Step, must_end: Step | None, expected: Event | None
    ) -> dict[Step, Wait]:
        began, pause = time.monotonic(), 0.002
        last: dict[Step, Wait] = {}
        since = 0.0
        while running := self.running():
            doubtful = expected is not None and any(
                client.running in expected.answers for client in running
            )
            if ready := select.select(running, [], [], 0.05 if doubtful else pause)[0]:
                for client in ready:
                    step = client.running
                    if answer := client.receive():
                        answers[step] = answer
                last = {}
                continue
            waits, now = self._waits(running), time.monotonic()
            settled = len(waits) == len(running) and must_end not in waits
            settled = settled and not (sent.victim and sent in waits and has_cycle(waits))
            # The server reports the waiters one by one, so several must be seen twice alike.
            repeated = waits == last
            if not repeated:
                last, since = waits, now
            if (
                settled
                and (repeated or len(waits) == 1)
                and now - since >= self.confirm_seconds * doubtful
            ):
                return waits
            if now - began > (
                HIDDEN_WAIT_SECONDS if expected and not doubtful else PATIENCE_SECONDS
            ):
                silent = [client.running for client in running if client.running not in waits]
                raise Hang(silent[0] if silent else sent, self._with_lock_types(waits))
            pause = min(pause * 2, 0.05)
        return {}

    def _waits(self, running: list[Client]) -> dict[Step, Wait]:
        assert self.observer is not None
        names = {str(client.connection.pid): name for name, client in self.clients.items()}
        calls = ", ".join(f"pg_blocking_pids({client.connection.pid})" for client in running)
        waits = {}
        for client, pids in zip(running, self.observer.row(f"SELECT {calls}"), strict=True):
            blockers = frozenset(names[pid] for pid in pids.strip("{}").split(",") if pid in names)
            if blockers and client.running:
                waits[client.running] = Wait(blockers)
        return waits

    def _with_lock_types(self, waits: dict[Step, Wait]) -> dict[Step, Wait]:
        assert self.observer is not None
        types = dict(self.observer.query(AWAITED_LOCKS)[0].rows)
        return {
            step: Wait(
                wait.blockers, types.get(str(self.clients[step.connection].connection.pid), "")
            )
            for step, wait in waits.items()
        }

    def close(self) -> None:
        """Closes all connections. The next schedule gets a new database."""
        for client in self.clients.values():
            if client.running:
                with contextlib.suppress(OSError, ConnectionLost, PgError):
                    client.connection.cancel()
            client.connection.close()
        if self.observer:
            self.observer.close()
        self.clients, self.used, self.observer = {}, set(), None
