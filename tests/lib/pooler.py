"""What the tests of borealis-proxy share: clusters with proxies, their faults, and pgbouncer."""

import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import tempfile
import urllib.request
from collections.abc import Callable, Iterator
from typing import Any

import backups
import clients
import postgres
from backups import wait_for
from pgclient import Connection, ConnectionLost, PgError
from processes import ProcessCluster, kill

PORTS = {"link": 60, "sql": 70, "http": 80, "read-only": 90}
# A test that freezes processes, or a slow machine, must not make a proxy give a writer up.
PATIENT = "--proxy-flag=--writer-timeout=10m"
PGBOUNCER = "/usr/sbin/pgbouncer"


class Pooled:
    """A cluster of plain processes with proxies, which are numbered from 1 like its writers."""

    def __init__(self, cluster: ProcessCluster) -> None:
        self.cluster = cluster
        self.app_password = (cluster.directory / "app-password").read_text()

    def port(self, kind: str = "sql", number: int = 1) -> int:
        return int(self.cluster.state["port_base"] + PORTS[kind] + number)

    def pid(self, kind: str, number: int = 1) -> int:
        state = json.loads((self.cluster.directory / "cluster.json").read_text())
        return int(state[{"proxy": "proxies"}.get(kind, kind + "s")][number - 1]["pid"])

    def connect(self, port: int = 0, **options: Any) -> Connection:
        """Connects to the database app as its owner; by default through the first proxy."""
        options = {"user": "app", "password": self.app_password, "database": "app"} | options
        return Connection("127.0.0.1", port or self.port(), **options)

    def admin(self, writer: int = 1) -> Connection:
        """Connects to the database app as the superuser, and not through a proxy."""
        return self.cluster.connect(writer, database="app")

    def environment(self, port: int = 0, tls: str = "disable") -> dict[str, str]:
        """Returns an environment in which libpq's programs connect as connect() does."""
        server = postgres.Server(port or self.port(), self.app_password)
        return dict(server.environment("app"), PGUSER="app", PGSSLMODE=tls)

    def metric(self, name: str, proxy: int = 1) -> float:
        with urllib.request.urlopen(f"http://127.0.0.1:{self.port('http', proxy)}/metrics", timeout=30) as reply:
            found = re.search(rf"^borealis_proxy_{re.escape(name)} (\S+)$", reply.read().decode(), re.M)
        assert found, f"no metric {name}"
        return float(found[1])

    def await_writers(self, count: int) -> None:
        for proxy in range(1, len(self.cluster.state["proxies"]) + 1):
            wait_for(f"{count} writers", lambda proxy=proxy: self.metric("writers", proxy) == count)  # type: ignore[misc]

    def stop(self, writer: int, hard: bool) -> None:
        """Kills or drains a writer, and waits until the proxies have noticed."""
        before = int(self.metric("writers"))
        if hard:
            kill(self.pid("writer", writer))
        else:
            self.cluster.command("kill", "writer", writer)
        self.await_writers(before - 1)

    def start(self, writer: int) -> None:
        before = int(self.metric("writers"))
        self.cluster.restart("writer", writer)
        self.await_writers(before + 1)

    @contextlib.contextmanager
    def without(self, writer: int, hard: bool = True) -> Iterator[None]:
        self.stop(writer, hard)
        yield
        self.start(writer)

    @contextlib.contextmanager
    def frozen(self, kind: str, number: int = 1) -> Iterator[None]:
        pid = self.pid(kind, number)
        os.kill(pid, signal.SIGSTOP)
        try:
            tasks = pathlib.Path(f"/proc/{pid}/task")
            wait_for("it to stop", lambda: all(stat_of(task)[0] == "T" for task in tasks.iterdir()))
            yield
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGCONT)


@contextlib.contextmanager
def cluster(writers: int, *options: str, proxies: int = 1) -> Iterator[Pooled]:
    """Yields a new cluster of one member, unless the options of scripts/cluster up say otherwise."""
    with backups.cluster(f"--writers={writers}", f"--proxies={proxies}", *options) as processes:
        pooled = Pooled(processes)
        pooled.await_writers(writers)
        yield pooled


def stat_of(process: pathlib.Path) -> list[str]:
    """Returns the fields of a process's or thread's stat file, from the state on."""
    return (process / "stat").read_text().rpartition(")")[2].split()


def cpu_seconds(pid: int) -> float:
    fields = stat_of(pathlib.Path(f"/proc/{pid}"))
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def resident_mib(pid: int) -> float:
    return int(stat_of(pathlib.Path(f"/proc/{pid}"))[21]) * os.sysconf("SC_PAGE_SIZE") / 2**20


def writer_of(session: Connection) -> int:
    return int(session.value("SHOW borealis.writer").removeprefix("writer-"))


def send_query(session: Connection, sql: str) -> None:
    """Sends a simple query; session.collect() takes its answer."""
    session.send(session.message(b"Q", sql.encode() + b"\0"))


def error_of(action: Callable[[], object]) -> PgError:
    try:
        action()
    except PgError as error:
        return error
    raise AssertionError("it did not fail")


def last_words(session: Connection) -> PgError:
    """Waits until the server closes the connection, and returns its FATAL error."""
    with contextlib.suppress(ConnectionLost):
        while True:
            session.receive()
    assert isinstance(session.fatal, PgError), "the connection ended without an error message"
    return session.fatal


def pgbench(environment: dict[str, str], *arguments: object) -> str:
    return str(clients.run(postgres.BIN / "pgbench", *arguments, env=environment, timeout=1800))


def listens(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


@contextlib.contextmanager
def pgbouncer(writer_port: int, users: dict[str, str], **settings: object) -> Iterator[tuple[int, int]]:
    """Runs pgbouncer in front of a writer, and yields its port and process id."""
    clients.require(PGBOUNCER, "pgbouncer")
    port = postgres.free_port()
    with tempfile.TemporaryDirectory(prefix="borealis-pgbouncer-") as name:
        folder = pathlib.Path(name)
        settings = {"listen_addr": "127.0.0.1", "listen_port": port, "unix_socket_dir": "", "log_connections": 0,
                    "auth_type": "scram-sha-256", "auth_file": folder / "users"} | settings
        (folder / "users").write_text("".join(f'"{user}" "{password}"\n' for user, password in users.items()))
        (folder / "ini").write_text(f"[databases]\napp = host=127.0.0.1 port={writer_port}\n[pgbouncer]\n"
                                    + "".join(f"{key} = {value}\n" for key, value in settings.items()))
        user = "nobody" if os.geteuid() == 0 else None  # pgbouncer refuses to run as root.
        if user:
            shutil.chown(folder, user)
        with open(folder / "log", "w") as log:
            process = subprocess.Popen([PGBOUNCER, folder / "ini"], stdout=log, stderr=log, user=user)
        try:
            wait_for("pgbouncer", lambda: process.poll() is not None or listens(port))
            assert process.poll() is None, "pgbouncer did not start"
            yield port, process.pid
        except BaseException:
            print((folder / "log").read_text()[-3000:])
            raise
        finally:
            process.kill()
            process.wait()
