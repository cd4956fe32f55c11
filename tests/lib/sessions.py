"""Plays scripts of several sessions that wait for each other, with the sessions on different writers.

    == name of a case
    A: sql                 runs it; it must succeed
    A: sql => 1|x / 2|y    ... and return these rows, this command tag or this SQLSTATE
    B& sql => UPDATE 1     it must wait for a lock; the answer is checked when B is used next
    B.                     only that

Session A is on the first server, B on the second, and so on in turn. Each case has a schema of its own.
"""

import concurrent.futures
import contextlib
import re
import time
from collections.abc import Iterator, Sequence

import postgres
from pgclient import Connection, PgError

PATIENCE_SECONDS = 60


def answer(connection: Connection, sql: str) -> tuple[str, PgError | None]:
    """Returns the last statement's answer as a script spells it, and its error."""
    try:
        result = connection.query(sql)[-1]
    except PgError as error:
        return error.sqlstate, error
    if not result.columns:
        return result.tag, None
    rows = ("|".join("NULL" if value is None else value for value in row) for row in result.rows)
    return " / ".join(rows) or "(none)", None


class Session:
    def __init__(self, connection: Connection, pool: concurrent.futures.Executor) -> None:
        self.connection, self.pool = connection, pool
        self.running: concurrent.futures.Future[tuple[str, PgError | None]] | None = None
        self.sql, self.expected = "", ""

    def start(self, sql: str, expected: str = "") -> None:
        self.finish()
        self.sql, self.expected = sql, expected
        self.running = self.pool.submit(answer, self.connection, sql)

    def finish(self) -> None:
        if self.running is None:
            return
        (actual, error), self.running = self.running.result(PATIENCE_SECONDS), None
        right = actual == self.expected if self.expected else error is None
        assert right, f"{self.sql}\n  expected {self.expected or 'no error'}, got {error or actual}"

    def await_blocked(self, observer: Connection) -> None:
        assert self.running is not None
        deadline = time.monotonic() + PATIENCE_SECONDS
        while observer.value(f"SELECT pg_blocking_pids({self.connection.pid})") == "{}":
            assert not self.running.done(), f"{self.sql}\n  did not wait: {self.running.result()}"
            assert time.monotonic() < deadline, f"{self.sql}\n  neither waits nor ends"
            concurrent.futures.wait([self.running], 0.005)


class Stage:
    """Sessions by their letter, which connect at their first use."""

    def __init__(self, servers: Sequence[postgres.Server], database: str, schema: str) -> None:
        self.servers, self.database, self.schema = servers, database, schema
        self.pool = concurrent.futures.ThreadPoolExecutor(26)
        self.sessions: dict[str, Session] = {}
        self.observer = servers[-1].connect(database=database)
        self.observer.query(f"CREATE SCHEMA {schema}")

    def __getitem__(self, letter: str) -> Session:
        if letter not in self.sessions:
            server = self.servers[(ord(letter) - ord("A")) % len(self.servers)]
            connection = server.connect(database=self.database, search_path=self.schema)
            self.sessions[letter] = Session(connection, self.pool)
        return self.sessions[letter]

    def play(self, script: str) -> None:
        """{A} in a line stands for the pid of session A."""
        for line in script.splitlines():
            if not line.strip() or line.lstrip().startswith("#"):
                continue
            step = re.sub(r"\{([A-Z])\}", lambda m: str(self[m[1]].connection.pid), line.strip())
            session, action = self[step[0]], step[1]
            if action != ".":
                sql, _, expected = step[3:].partition(" => ")
                session.start(sql, expected)
            if action == "&":
                session.await_blocked(self.observer)
            else:
                session.finish()

    def close(self) -> None:
        for session in self.sessions.values():
            if session.running is not None:
                session.connection.cancel()
            session.connection.close()
        self.observer.close()
        self.pool.shutdown(wait=False)


@contextlib.contextmanager
def stage(servers: Sequence[postgres.Server], database: str, schema: str) -> Iterator[Stage]:
    with contextlib.closing(Stage(servers, database, schema)) as opened:
        yield opened
        for session in opened.sessions.values():
            session.finish()


def play_cases(text: str, servers: Sequence[postgres.Server], only: str = "") -> list[str]:
    """Plays the cases whose name contains `only`, and returns the names of those that failed."""
    failed = []
    cases = re.findall(r"(?ms)^== (.*?)\n(.*?)(?=^== |\Z)", text)
    with servers[0].database("sessions") as database:
        for number, (name, script) in enumerate(cases):
            if only not in name:
                continue
            try:
                with stage(servers, database, f"case_{number}") as opened:
                    opened.play(script)
            except (AssertionError, TimeoutError) as error:
                print(f"FAILED {name}: {error!r}".replace("\\n", "\n"), flush=True)
                failed.append(name)
    print(f"{len(cases)} cases, {len(failed)} failed")
    return failed
