"""Loads for a writer with several loops: queries that compute, and sessions that disturb each other."""

import os
import pathlib
import re
import subprocess
import sys
import threading
import time
from collections.abc import Callable

from pgclient import Connection, PgError
from processes import ROOT, Background, ProcessCluster

ROWS = 20000
SCHEMA = f"""
CREATE TABLE facts (id int PRIMARY KEY, grp int, amount numeric(12, 2), label text);
INSERT INTO facts SELECT i, i % 50, i % 1000 / 7.0, md5(i::text) FROM generate_series(1, {ROWS}) i;
CREATE TABLE groups (grp int PRIMARY KEY, name text);
INSERT INTO groups SELECT i, 'group ' || i FROM generate_series(0, 49) i;
ANALYZE facts, groups;
CREATE FUNCTION collatz(n bigint) RETURNS int LANGUAGE plpgsql IMMUTABLE AS $$
DECLARE steps int := 0;
BEGIN
  WHILE n > 1 LOOP
    IF n % 2 = 0 THEN n := n / 2; ELSE n := 3 * n + 1; END IF;
    steps := steps + 1;
  END LOOP;
  RETURN steps;
END $$
"""
# Each computes for some milliseconds, and has one answer.
QUERIES = {
    "expressions": f"SELECT sum(length(md5(i::text)) + i % 7) FROM generate_series(1, {ROWS}) i",
    "group by": "SELECT grp, count(*), sum(amount) FROM facts WHERE label < 'c' GROUP BY grp ORDER BY grp",
    "sort": f"SELECT label FROM facts ORDER BY label OFFSET {ROWS - 3}",
    "join": "SELECT name, max(label) FROM facts JOIN groups USING (grp) GROUP BY name ORDER BY name",
    "window": "SELECT max(r) FROM (SELECT rank() OVER (PARTITION BY grp ORDER BY amount) r FROM facts) ranked",
    "regex": "SELECT count(*) FROM facts WHERE label ~ '[a-c]{2}[0-9]+f'",
    "PL/pgSQL": "SELECT max(collatz(i)) FROM generate_series(1, 400) i",
}
# These use the session, the catalog, temporary files or a library's tables between their rows.
MIXED_QUERIES = [
    "SELECT id, label, amount, 'facts'::regclass FROM facts WHERE id <= 3000 ORDER BY id",
    "SELECT count(DISTINCT format_type(23, NULL) || current_user || current_schema() || grp) FROM facts WHERE id <= 2000",
    "SELECT count(*) FROM facts f WHERE id <= 500 AND EXISTS (SELECT FROM groups g WHERE g.grp = f.id)",
    "SELECT max(label COLLATE \"en-x-icu\"), max(to_tsvector('english', 'running ' || label)::text),"
    " max(timestamp '2020-01-01' AT TIME ZONE 'Europe/Berlin' + id * interval '1 h') FROM facts WHERE id <= 500",
    "SET LOCAL work_mem = '64kB'; SELECT count(*) FROM (SELECT DISTINCT label FROM facts ORDER BY 1) sorted",
    "WITH RECURSIVE r(n) AS (SELECT 1 UNION SELECT n + 1 FROM r WHERE n < 500) SELECT sum(n) FROM r",
    "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; SELECT sum(amount) FROM facts WHERE id <= 3000",
]
ENDLESS_QUERIES = [
    "SELECT count(*) FROM facts a, facts b, facts c WHERE a.id + b.id + c.id < 0",
    "DO $$ DECLARE n bigint := 0; BEGIN LOOP n := n + 1; END LOOP; END $$",
]


def loop_cpu_seconds(cluster: ProcessCluster) -> list[float]:
    """Returns the CPU time of each loop of the first writer."""
    threads = {}
    for task in pathlib.Path(f"/proc/{cluster.state['writers'][0]['pid']}/task").iterdir():
        try:
            name, _, rest = (task / "stat").read_text().partition("(")[2].partition(") ")
        except OSError:  # the thread has ended
            continue
        if name.partition("-")[0] == "writer":
            # Threads that a loop starts inherit its name, but are younger.
            threads[int(task.name)] = (name, sum(map(int, rest.split()[11:13])) / os.sysconf("SC_CLK_TCK"))
    oldest = dict(threads[tid] for tid in sorted(threads, reverse=True))
    return [oldest[name] for name in sorted(oldest)]


def sqlstate_of(session: Connection, sql: str) -> str | None:
    try:
        session.query(sql)
    except PgError as error:
        return error.sqlstate
    return None


def run_sql_file(cluster: ProcessCluster, path: pathlib.Path) -> None:
    """Runs a .test file. One that keeps to a database of its own runs twice at once, so both loops execute the same code."""
    text = path.read_text()
    cluster_wide = re.search(r"(?i)\b(role|user|database (?!new))\b|pg_stat|pg_locks|pg_database|advisory", text)
    copies = 2 if re.search(r"(?m)^database new$", text) and not cluster_wide else 1
    runs = [subprocess.Popen([sys.executable, ROOT / "tests/lib/sqltest.py", path], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                             text=True, env=dict(os.environ, BOREALIS_CLUSTER_DIR=str(cluster.directory))) for _ in range(copies)]
    outputs = [run.communicate()[0] for run in runs]
    for run, output in zip(runs, outputs, strict=True):
        assert run.returncode == 0, output[-2000:]


class Crowd:
    """Runs sessions of several kinds at once on the first writer, each for `rounds` rounds, and checks their answers."""

    def __init__(self, cluster: ProcessCluster, rounds: int) -> None:
        self.cluster, self.rounds = cluster, rounds
        self.done = threading.Event()
        with self.connect() as session:
            session.query(SCHEMA)
            session.query("CREATE TABLE accounts (id int PRIMARY KEY, balance int); CREATE SEQUENCE tickets;"
                          "INSERT INTO accounts SELECT i, 0 FROM generate_series(0, 2) i")
            self.answers = {sql: session.query(sql)[-1].rows for sql in [*QUERIES.values(), *MIXED_QUERIES]}

    def connect(self) -> Connection:
        return self.cluster.connect(1, database="app", timeout=300)

    def run(self) -> None:
        kinds: list[Callable[[], None]] = [self.compute, self.compute, self.transfer, self.transfer, self.transfer,
                                           self.change_schema, self.notify, self.cancel, self.draw, self.draw]
        watcher = Background(self.watch)
        for client in [Background(kind) for kind in kinds]:
            client.finish(1200)
        self.done.set()
        watcher.finish()
        with self.connect() as session:
            assert session.row("SELECT sum(balance), sum(abs(balance)) FROM accounts") == ["0", str(2 * 15 * self.rounds)]
            assert session.value("SELECT count(*) FROM pg_class WHERE relname = 'scratch'") == "0"

    def compute(self) -> None:
        with self.connect() as session:
            for _ in range(self.rounds):
                for sql, rows in self.answers.items():
                    assert session.query(sql)[-1].rows == rows, sql

    def transfer(self) -> None:
        """Waits for the row locks and the advisory lock of sessions on the other loop."""
        with self.connect() as session:
            for _ in range(5 * self.rounds):
                session.query("BEGIN; UPDATE accounts SET balance = balance - 1 WHERE id = 0")
                session.execute("UPDATE accounts SET balance = balance + $1 WHERE id = 1", ["1"])
                session.query("SELECT pg_advisory_xact_lock(1); COMMIT")

    def change_schema(self) -> None:
        """Makes the others' catalog and plans outdated while they run."""
        with self.connect() as session:
            for number in range(2 * self.rounds):
                session.query("CREATE TABLE scratch AS SELECT id, label FROM facts WHERE id <= 300")
                session.query("CREATE INDEX ON scratch (label)")
                assert session.query("INSERT INTO scratch SELECT max(id), label FROM scratch GROUP BY label")[-1].tag == "INSERT 0 300"
                session.query(f"COMMENT ON TABLE groups IS '{number}'; DROP TABLE scratch")

    def notify(self) -> None:
        with self.connect() as first, self.connect() as second, self.connect() as sender:
            for listener in (first, second):
                listener.query("LISTEN news")
            for number in range(5 * self.rounds):
                sender.query(f"NOTIFY news, '{number}'")
                for listener in (first, second):
                    assert listener.receive()[0] == "A"

    def cancel(self) -> None:
        """Ends statements that compute without the lock, in each of the ways."""
        with self.connect() as other:
            for sql in ENDLESS_QUERIES * self.rounds:
                with self.connect() as victim:
                    assert sqlstate_of(victim, f"SET statement_timeout = 20; {sql}") == "57014"
                    running = Background(lambda: sqlstate_of(victim, sql))  # noqa: B023  (it ends in this iteration)
                    while running.is_alive():  # a cancel that comes before the statement has no effect
                        victim.cancel()
                        running.join(0.05)
                    assert running.finish() == "57014"
                with self.connect() as victim:
                    self.terminate(other, victim, sql)

    @staticmethod
    def terminate(other: Connection, victim: Connection, sql: str) -> None:
        running = Background(lambda: sqlstate_of(victim, sql))
        while other.value(f"SELECT state FROM pg_stat_activity WHERE pid = {victim.pid}") != "active":
            time.sleep(0.005)
        assert other.value(f"SELECT pg_terminate_backend({victim.pid})") == "t"
        assert running.finish() == "57P01"

    def draw(self) -> None:
        with self.connect() as session:
            for _ in range(self.rounds):
                assert session.value("SELECT count(DISTINCT nextval('tickets')) FROM generate_series(1, 300)") == "300"

    def watch(self) -> None:
        """Reads the state of the other sessions while they run."""
        with self.connect() as session:
            while not self.done.wait(0.02):
                assert int(session.value("SELECT count(*) FROM pg_stat_activity")) > 0
                session.query("SELECT count(*) FROM pg_locks")
