"""Installs third-party drivers and applications into the user's cache, and runs them."""

import contextlib
import fcntl
import hashlib
import os
import pathlib
import shutil
import subprocess
import sys

import postgres
from processes import ROOT, ProcessCluster

CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME", pathlib.Path.home() / ".cache"), "borealis")
DRIVERS = ROOT / "tests" / "drivers"


def run(*command, **options):
    """Returns the command's output; a failure raises an error that ends with that output."""
    done = subprocess.run(
        [str(word) for word in command],
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        **options,
    )
    if done.returncode:
        words = " ".join(map(str, command))
        raise AssertionError(f"{words}: exit code {done.returncode}\n{done.stdout[-6000:]}")
    return done.stdout


def require(program, *packages):
    """Installs Debian's packages unless the program is there."""
    if not shutil.which(program):
        run(ROOT / "scripts" / "deps", "--only", *packages)


def installed(name, inputs, install):
    """Returns a cache folder that install(folder) has filled for this content of the inputs."""
    digest = hashlib.sha256(b"".join(path.read_bytes() for path in inputs)).hexdigest()[:12]
    folder = CACHE / "clients" / f"{name}-{digest}"
    folder.parent.mkdir(parents=True, exist_ok=True)
    with open(folder.with_suffix(".lock"), "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (folder / "complete").exists():
            shutil.rmtree(folder, ignore_errors=True)
            folder.mkdir()
            install(folder)
            (folder / "complete").touch()
    return folder


def python_with(requirements):
    """Returns the interpreter of a virtual environment that has the requirements."""

    def install(folder):
        run(sys.executable, "-m", "venv", folder)
        run(folder / "bin/pip", "install", "--quiet", "--requirement", requirements)

    return installed("python", [requirements], install) / "bin/python"


@contextlib.contextmanager
def server_under_test():
    """Yields a writer of the test cluster; with --postgres, a PostgreSQL server instead."""
    if "--postgres" in sys.argv:
        with postgres.server() as server:
            yield server
    else:
        yield postgres.writer_of(ProcessCluster())


@contextlib.contextmanager
def application_database(server):
    """Yields libpq's environment for a new database and its owner, who is no superuser."""
    with server.database("client") as name, server.connect() as admin:
        admin.query(f"CREATE ROLE {name} LOGIN PASSWORD '{server.password}'")
        admin.query(f"ALTER DATABASE {name} OWNER TO {name}")
        yield dict(server.environment(name), PGUSER=name)
    with server.connect() as admin:
        admin.query(f"DROP ROLE {name}")


def run_each(commands, **variables):
    """Runs each named command in a database of its own. Arguments of the test select names."""
    chosen = [word for word in sys.argv[1:] if word != "--postgres"] or list(commands)
    failed = []
    with server_under_test() as server:
        for name in chosen:
            with application_database(server) as environment:
                try:
                    run(*commands[name], env=environment | variables, timeout=150)
                except AssertionError as error:
                    failed.append(name)
                    print(f"{name}: {error}", flush=True)
    if failed:
        sys.exit(f"failed: {', '.join(failed)}")
    print(f"passed: {', '.join(chosen)}")
