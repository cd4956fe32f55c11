"""Sends a step without waiting for it, and turns the server's messages into an Answer."""

import dataclasses
import itertools
import re
import struct
import zlib

from pgclient import Connection, ConnectionLost, PgError, Result

from .script import Protocol, Step

FIRST_USER_OID = 16384
ROWS_SHOWN = 100
Row = tuple[str, ...]


@dataclasses.dataclass(frozen=True)
class Answer:
    """A statement's command tag or SQLSTATE, and what it returned."""

    outcome: str
    columns: tuple[str, ...] = ()
    rows: tuple[Row, ...] = ()
    notices: tuple[str, ...] = ()
    error: str = ""  # The message is shown, but not compared.

    def __str__(self) -> str:
        if self.error:
            return f"{self.outcome} {self.error}"
        parts = [
            self.outcome,
            " / ".join("|".join(row) for row in self.rows[:ROWS_SHOWN]),
            *self.notices,
        ]
        return "; ".join(part for part in parts if part)


def answer_of(result: Result, ordered: bool, notices: tuple[str, ...] = ()) -> Answer:
    columns = [f"{name}:{oid if oid < FIRST_USER_OID else 'user'}" for name, oid in result.columns]
    rows = [tuple("NULL" if value is None else value for value in row) for row in result.rows]
    rows += [(line,) for line in result.copy.decode().splitlines()]
    # Ordered queries sort by their first column, whose values may repeat once the key has changed.
    groups = itertools.groupby(rows, key=lambda row: row[:1] if ordered else ())
    rows = [row for _, ties in groups for row in sorted(ties)]
    return Answer(result.tag or "suspended", tuple(columns), tuple(rows), notices)


def failure_of(error: PgError) -> Answer:
    return Answer(error.sqlstate, error=error.message)


def ask(connection: Connection, sql: str) -> Answer:
    """Runs SQL to its end, and returns the last statement's answer with sorted rows."""
    try:
        return answer_of(connection.query(sql)[-1], ordered=False)
    except PgError as error:
        return failure_of(error)


class Client:
    """A connection with at most one running step."""

    def __init__(self, connection: Connection) -> None:
        self.connection = connection
        self.running: Step | None = None
        self.prepared: set[str] = set()
        self.scanned = 0  # bytes of the connection's buffer in which no ReadyForQuery begins

    def fileno(self) -> int:
        return self.connection.socket.fileno()

    def start(self, step: Step) -> None:
        self.running, self.scanned = step, 0
        self.connection.notices.clear()
        self.connection.send(self._request(step))

    def _request(self, step: Step) -> bytes:
        wire = self.connection
        if step.protocol in (Protocol.SIMPLE, Protocol.COPY):
            return wire.message(b"Q", step.sql.encode() + b"\0")
        if step.protocol is Protocol.RESUME:
            return wire.run("portal") + wire.sync()
        name = f"s{zlib.crc32(step.sql.encode())}" if step.protocol is Protocol.PREPARED else ""
        portal, limit = ("portal", 1) if step.protocol is Protocol.PORTAL else ("", 0)
        request = b"" if name and step.sql in self.prepared else wire.parse(name, step.sql)
        request += wire.bind(portal, name, step.arguments) + wire.describe("P", portal)
        return request + wire.run(portal, limit) + wire.sync()

    def receive(self) -> Answer | None:
        """Reads from the socket once. Returns the running step's answer if it is complete."""
        step, wire = self.running, self.connection
        assert step is not None
        if not (data := wire.socket.recv(65536)):
            raise ConnectionLost("the server closed the connection")
        wire.buffer += data
        while len(wire.buffer) >= self.scanned + 5:
            kind, length = struct.unpack_from("!ci", wire.buffer, self.scanned)
            end = self.scanned + 1 + length
            if len(wire.buffer) < end:
                break
            if kind == b"Z":
                self.running = None
                return self._answer(step)
            if kind == b"1" and step.protocol is Protocol.PREPARED:
                self.prepared.add(step.sql)
            if kind == b"G":
                del wire.buffer[self.scanned : end]
                lines = "".join(line + "\n" for line in step.arguments)
                wire.send(wire.message(b"d", lines.encode()) + wire.message(b"c"))
            else:
                self.scanned = end
        return None

    def _answer(self, step: Step) -> Answer:
        try:
            result = self.connection.collect()[-1]
        except PgError as error:
            return failure_of(error)
        # Generated code raises notices that begin with "ran", to show how often it runs.
        texts = (notice["message"] for notice in self.connection.notices)
        notices = tuple(text for text in texts if text.startswith("ran "))
        return answer_of(result, re.search(r"ORDER BY [^()]*$", step.sql) is not None, notices)
