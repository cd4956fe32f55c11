"""What the workloads need of a database under test."""

import abc
import contextlib
import os
import socket
import subprocess
from collections.abc import Sequence

from postgres import BIN

DATABASE = "bench"
WRITERS = 3
BOREALIS, POSTGRES, GALERA = "Borealis", "PostgreSQL", "Galera"
COMMAND_SECONDS_MAX = 900


class BenchError(Exception):
    """A server, a load generator or a check failed."""


def run(
    command: Sequence[object], environment: dict[str, str] | None = None, stdin: str = ""
) -> str:
    """Returns the command's standard output."""
    words = [str(word) for word in command]
    done = subprocess.run(
        words,
        input=stdin,
        capture_output=True,
        text=True,
        env=environment,
        timeout=COMMAND_SECONDS_MAX,
    )
    if done.returncode:
        output = (done.stdout + done.stderr)[-2000:]
        raise BenchError(f"{os.path.basename(words[0])} exited with {done.returncode}:\n{output}")
    return done.stdout


def free_ports(count: int) -> list[int]:
    """Returns free ports below the range from which the kernel takes those of clients."""
    ports: list[int] = []
    for port in range(30100 + os.getpid() % 100 * 20, 32768):
        with contextlib.suppress(OSError), socket.create_server(("127.0.0.1", port)):
            ports.append(port)
        if len(ports) == count:
            return ports
    raise BenchError(f"found no {count} free ports")


class System(abc.ABC):
    """A cluster on loopback, with the database DATABASE."""

    name: str
    sysbench_driver: str
    user: str
    password = ""
    # Clients come in WRITERS equal groups, each with its port. A single primary gets them all.
    ports: list[int]

    @abc.abstractmethod
    def start(self) -> None: ...

    @abc.abstractmethod
    def stop(self) -> None:
        """Ends whatever was started, also after a start that failed."""

    @abc.abstractmethod
    def version(self) -> str: ...

    @abc.abstractmethod
    def processes(self) -> dict[str, int]:
        """Returns the id of each server's first process, by the server's name."""

    @abc.abstractmethod
    def troubles(self) -> str:
        """Returns the end of the servers' logs."""

    @abc.abstractmethod
    def sql(self, script: str, writer: int = 0) -> list[list[str]]:
        """Runs statements, each in its own transaction, and returns all their rows."""

    @abc.abstractmethod
    def analyze(self, tables: Sequence[str]) -> None:
        """Prepares tables that have just been loaded."""

    def roles(self) -> dict[str, str]:
        """Returns the role of each server of `processes`."""
        return {server: server.rstrip(" 0123456789") for server in self.processes()}

    def before_load(self) -> None:  # noqa: B027
        """Does the background work that a load would otherwise set off at a later time."""

    def tidy(self) -> None:  # noqa: B027
        """Does the background work that is due, so that it does not disturb another system."""

    def recover(self) -> None:  # noqa: B027
        """Restarts servers that a failed row has left dead, if the system can."""

    def use_read_leases(self, wanted: bool) -> None:  # noqa: B027
        """Switches Borealis's read leases, which empties its caches. Others have no such mode."""

    def writers(self) -> list[int]:
        """Returns the number of each distinct writer, counted from 0."""
        return list(range(len(set(self.ports))))

    def integers(self, query: str, writer: int = 0) -> list[int]:
        """Returns the values of all rows of the query, with 0 for NULL."""
        return [int(value or 0) for row in self.sql(query, writer) for value in row]

    def environment(self) -> dict[str, str]:
        """Returns the environment for clients, without the caller's own settings for libpq."""
        inherited = {name: value for name, value in os.environ.items() if not name.startswith("PG")}
        return inherited | {
            "PGHOST": "127.0.0.1",
            "PGUSER": self.user,
            "PGPASSWORD": self.password,
            "PGDATABASE": DATABASE,
            "PGSSLMODE": "disable",
            "LC_ALL": "C",
        }


class PostgresProtocolSystem(System):
    sysbench_driver = "pgsql"
    user = "postgres"

    def psql(self, script: str, port: int, database: str = DATABASE) -> list[list[str]]:
        command = [BIN / "psql", "-XAtq", "-F", "\t", "-v", "ON_ERROR_STOP=1", "-p", port, database]
        return [line.split("\t") for line in run(command, self.environment(), script).splitlines()]

    def sql(self, script: str, writer: int = 0) -> list[list[str]]:
        return self.psql(script, self.ports[writer])

    def analyze(self, tables: Sequence[str]) -> None:
        self.sql("".join(f"VACUUM ANALYZE {table};" for table in tables))

    def create_database(self) -> None:
        """A new database has the same defaults on both systems: above all, read committed."""
        self.psql(f"CREATE DATABASE {DATABASE}", self.ports[0], "postgres")
