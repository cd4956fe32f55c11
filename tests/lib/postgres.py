"""Runs a scratch PostgreSQL 15 server, against which tests compare Borealis."""

import contextlib
import os
import pathlib
import secrets
import shutil
import signal
import socket
import subprocess
import tempfile
import time

from pgclient import Connection, ConnectionLost, PgError

BIN = pathlib.Path("/usr/lib/postgresql/15/bin")
RESERVED = []
SETTINGS = (
    "listen_addresses=127.0.0.1",
    "unix_socket_directories=",
    "fsync=off",
    "autovacuum=off",
    "jit=off",
    "max_parallel_workers_per_gather=0",
    "timezone=UTC",
)


class Server:
    """The address and superuser password of a server that speaks PostgreSQL's protocol."""

    def __init__(self, port, password, host="127.0.0.1"):
        self.host, self.port, self.password = host, port, password

    def connect(self, **options):
        return Connection(self.host, self.port, "postgres", self.password, **options)

    def environment(self, database="postgres"):
        """Returns an environment in which libpq's programs reach this server."""
        return dict(
            os.environ,
            PGHOST=self.host,
            PGPORT=str(self.port),
            PGUSER="postgres",
            PGPASSWORD=self.password,
            PGDATABASE=database,
        )

    @contextlib.contextmanager
    def database(self, prefix):
        """Creates an empty database, yields its name, and drops it."""
        name = f"{prefix}_{secrets.token_hex(4)}"
        with self.connect() as admin:
            admin.query(f"CREATE DATABASE {name}")
        try:
            yield name
        finally:
            with self.connect() as admin:
                admin.query(f"DROP DATABASE {name} WITH (FORCE)")


def writer_of(cluster, number=1):
    """Returns a writer of a ProcessCluster as a Server."""
    return Server(cluster.writer_port(number), cluster.password)


def free_port():
    """Returns a port for a server that sets SO_REUSEADDR, as all of ours do.

    The port stays bound, without listening, until this process ends. The kernel therefore gives it
    to no test that runs side by side, not even while the server is down."""
    holder = socket.socket()
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    holder.bind(("127.0.0.1", 0))
    RESERVED.append(holder)
    return holder.getsockname()[1]


def wait_until_ready(found, process, log):
    deadline = time.monotonic() + 60
    while process.poll() is None and time.monotonic() < deadline:
        with contextlib.suppress(OSError, ConnectionLost, PgError), found.connect():
            return
        time.sleep(0.05)
    raise AssertionError(f"PostgreSQL did not start:\n{log.read_text()}")


@contextlib.contextmanager
def server(*settings):
    """Yields a new server. With BOREALIS_POSTGRES=1, yields the one that PGHOST etc. name."""
    if os.environ.get("BOREALIS_POSTGRES") == "1":
        yield Server(int(os.environ["PGPORT"]), os.environ["PGPASSWORD"], os.environ["PGHOST"])
        return
    with tempfile.TemporaryDirectory(prefix="borealis-postgres-") as name:
        directory = pathlib.Path(name)
        found = Server(free_port(), secrets.token_hex(8))
        (directory / "password").write_text(found.password)
        options = {"cwd": directory}
        if os.geteuid() == 0:  # PostgreSQL refuses to run as root.
            shutil.chown(directory, "postgres")
            options["user"] = "postgres"
        initdb = [BIN / "initdb", "-Ddata", "--locale=C.UTF-8", "--username=postgres", "--no-sync"]
        initdb += ["--auth=scram-sha-256", "--pwfile=password"]
        subprocess.run(initdb, check=True, stdout=subprocess.DEVNULL, **options)
        command = [BIN / "postgres", "-Ddata", f"-p{found.port}", *(f"-c{s}" for s in SETTINGS + settings)]
        with open(directory / "log", "w") as log:
            # With this environment, a connection that the server opens itself leads back to it.
            environment = found.environment()
            process = subprocess.Popen(command, stdout=log, stderr=log, env=environment, **options)
        try:
            wait_until_ready(found, process, directory / "log")
            yield found
        finally:
            process.send_signal(signal.SIGQUIT)
            process.wait()
