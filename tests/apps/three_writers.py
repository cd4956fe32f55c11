"""Gives an application a database of its own, and a way to it through each of three writers."""

import contextlib
import subprocess
import sys
import tempfile

import clients
from pgclient import Connection
from processes import ProcessCluster


@contextlib.contextmanager
def environments():
    """Yields libpq's environment for each writer. With --postgres, all three lead to PostgreSQL."""
    with clients.server_under_test() as server, clients.application_database(server) as login:
        if "--postgres" in sys.argv:
            yield [login] * 3
        else:
            yield [login | {"PGPORT": str(ProcessCluster().writer_port(n))} for n in (1, 2, 3)]


def connect(login):
    port = int(login["PGPORT"])
    return Connection(
        login["PGHOST"], port, login["PGUSER"], login["PGPASSWORD"], database=login["PGDATABASE"]
    )


def run_together(command, logins, seconds):
    """Runs the command once for each login, all at the same time, with its number as an argument."""
    with contextlib.ExitStack() as stack:
        started = []
        for number, login in enumerate(logins):
            log = stack.enter_context(tempfile.TemporaryFile("w+"))
            words = [str(word) for word in (*command, number)]
            process = stack.enter_context(subprocess.Popen(words, env=login, stdout=log, stderr=log))
            stack.callback(process.kill)
            started.append((process, log))
        for process, log in started:
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(seconds)
            log.seek(0)
            assert process.returncode == 0, f"{process}:\n{log.read()[-6000:]}"


def require_each_job_once(login, jobs):
    """Checks the table `runs`, to which a worker adds a row for each job that it has finished."""
    with connect(login) as db:
        runs = db.row("SELECT count(*), count(DISTINCT job), count(DISTINCT worker) FROM runs")
    assert list(runs) == [str(jobs), str(jobs), "3"], f"runs, jobs and workers: {runs}"
