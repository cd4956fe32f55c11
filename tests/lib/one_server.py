"""Helps tests whose connections are spread over the writers of a cluster."""

import contextlib
import struct
import time
from collections.abc import Callable, Iterator

import postgres
from pgclient import Connection, PgError
from processes import ProcessCluster


class Client(Connection):
    """A connection that keeps its notifications, as (pid, channel, payload)."""

    def __init__(self, port: int, user: str, password: str, database: str) -> None:
        self.notifications: list[tuple[int, str, str]] = []
        super().__init__("127.0.0.1", port, user, password, database)

    def receive(self) -> tuple[str, bytes]:
        kind, body = super().receive()
        if kind == "A":
            channel, payload = body[4:-1].decode().split("\0")
            self.notifications.append((struct.unpack_from("!i", body)[0], channel, payload))
        return kind, body

    def payloads(self, at_least: int = 0) -> list[str]:
        """Waits, sending nothing, for that many notifications. Returns all that have come."""
        while len(self.notifications) < at_least:
            self.receive()
        taken, self.notifications = self.notifications, []
        return [payload for _, _, payload in taken]

    def column(self, sql: str) -> list[str]:
        """Returns the first column of a query."""
        return [row[0] for row in self.query(sql)[-1].rows]


class Database:
    """A database, and the connections that a test has opened to it."""

    def __init__(self, cluster: ProcessCluster, name: str) -> None:
        self.cluster, self.name = cluster, name
        self.clients: list[Client] = []

    def connect(self, writer: int, user: str = "postgres") -> Client:
        """Connects to a writer; numbers beyond the last one wrap around."""
        port = self.cluster.writer_port((writer - 1) % len(self.cluster.writers) + 1)
        client = Client(port, user, self.cluster.password, self.name)
        self.clients.append(client)
        return client

    @contextlib.contextmanager
    def role(self, options: str = "") -> Iterator[str]:
        """Yields the name of a new role that can log in."""
        name = f"{self.name}_user"
        admin = self.connect(1)
        admin.query(f"CREATE ROLE {name} LOGIN PASSWORD '{self.cluster.password}' {options}")
        try:
            yield name
        finally:
            admin.query(f"DROP ROLE {name}")


@contextlib.contextmanager
def new_database(cluster: ProcessCluster) -> Iterator[Database]:
    """Yields an empty database, and drops it."""
    with postgres.writer_of(cluster).database("one_server") as name:
        database = Database(cluster, name)
        try:
            yield database
        finally:
            for client in database.clients:
                client.close()


def sqlstate_of(action: Callable[..., object], *arguments: object) -> str | None:
    """Returns the SQLSTATE with which the action fails; None if it succeeds."""
    try:
        action(*arguments)
    except PgError as error:
        return str(error.sqlstate)
    return None


def wait_until(what: str, condition: Callable[[], object], seconds: float = 60) -> None:
    """Polls until the condition holds."""
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            raise AssertionError(f"timed out waiting until {what}")
        time.sleep(0.02)


def run_checks(*checks: Callable[[Database], None]) -> None:
    """Runs each check in a new database."""
    cluster = ProcessCluster()
    for check in checks:
        print(check.__name__, flush=True)
        with new_database(cluster) as database:
            check(database)
