"""A connection that times queries and reads their plans."""

import dataclasses
import json
import time
import urllib.parse
from collections.abc import Iterable
from typing import Any

from pgclient import Connection, ConnectionLost, PgError

Row = list[str | None]
Plan = dict[str, Any]

QUERY_CANCELED = "57014"
READY_FOR_QUERY = b"Z\0\0\0\5"
LONG_RUN_MS = 3000  # A run that takes longer is not repeated.
SOCKET_TIMEOUT_SECONDS = 3600


@dataclasses.dataclass(frozen=True)
class Query:
    """A query with parameters is sent as an unnamed statement, any other as a simple query."""

    name: str
    sql: str
    parameters: tuple[str, ...] = ()

    def __str__(self) -> str:
        values = ", ".join(f"${n} = {value!r}" for n, value in enumerate(self.parameters, 1))
        return f"{self.sql};" + (f"  -- {values}" if values else "")


@dataclasses.dataclass
class Answer:
    """The rows of a query or its error, and the time until the last byte had arrived."""

    ms: float
    columns: list[tuple[str, int]] = dataclasses.field(default_factory=list)  # Name and type OID.
    rows: list[Row] = dataclasses.field(default_factory=list)
    sqlstate: str = ""
    message: str = ""

    @property
    def timed_out(self) -> bool:
        return self.sqlstate == QUERY_CANCELED


class Database:
    """A session in the database `name` of the server that the URI names, without TLS."""

    def __init__(self, uri: str, name: str = "", settings: Iterable[str] = ()) -> None:
        parts = urllib.parse.urlsplit(uri)
        # Of several hosts, the first is used.
        address = urllib.parse.urlsplit("//" + parts.netloc.rpartition("@")[2].split(",")[0])
        self.connection = Connection(
            address.hostname,
            address.port or 5432,
            urllib.parse.unquote(parts.username or "postgres"),
            urllib.parse.unquote(parts.password or ""),
            name or parts.path.lstrip("/") or "postgres",
            timeout=SOCKET_TIMEOUT_SECONDS,
            timezone="UTC",
        )
        for setting in settings:
            self.set(*setting.split("=", 1))

    def __enter__(self) -> "Database":
        return self

    def __exit__(self, *_: object) -> None:
        self.connection.close()

    def execute(self, sql: str, copy_in: bytes | None = None) -> None:
        self.connection.query(sql, copy_in)

    def set(self, name: str, value: str) -> None:
        self.connection.execute("SELECT set_config($1, $2, false)", [name, value])

    def run(self, query: Query) -> Answer:
        """Runs the query once. The time excludes this client's decoding of the rows."""
        db = self.connection
        if query.parameters:
            request = db.parse("", query.sql) + db.bind("", "", query.parameters)
            request += db.describe("P", "") + db.run() + db.sync()
        else:
            request = db.message(b"Q", query.sql.encode() + b"\0")
        started = time.perf_counter()
        db.send(request)
        while db.buffer[-6:-1] != READY_FOR_QUERY:
            if not (received := db.socket.recv(1 << 16)):
                raise ConnectionLost(f"the server closed the connection during {query}")
            db.buffer += received
        ms = (time.perf_counter() - started) * 1000
        try:
            result = db.collect()[-1]
        except PgError as error:
            return Answer(ms, sqlstate=error.sqlstate, message=error.message)
        return Answer(ms, result.columns, result.rows)

    def best_of(self, query: Query, runs: int) -> Answer:
        """Returns the fastest of `runs` runs and one more that warms the caches."""
        best = self.run(query)
        for repeated in range(runs):
            if best.sqlstate or (repeated and best.ms > LONG_RUN_MS):
                break
            again = self.run(query)
            if again.sqlstate or again.ms < best.ms:
                best = again
        return best

    def explain(self, query: Query, options: str = "ANALYZE") -> str:
        """Returns the output of EXPLAIN, or the error that it raised."""
        answer = self.run(dataclasses.replace(query, sql=f"EXPLAIN ({options}) {query.sql}"))
        if answer.timed_out and "ANALYZE" in options:
            return "(timed out)\n" + self.explain(query, "COSTS")
        return answer.message or "\n".join(str(row[0]) for row in answer.rows)

    def explain_json(self, query: Query, options: str) -> Plan:
        """Returns the object that holds "Plan". Raises PgError if the query fails."""
        sql = f"EXPLAIN ({options}, FORMAT JSON) {query.sql}"
        db = self.connection
        result = db.execute(sql, query.parameters) if query.parameters else db.query(sql)[0]
        document: list[Plan] = json.loads(result.rows[0][0])
        return document[0]


def recreate(uri: str, name: str) -> Database:
    """Replaces the database `name` with an empty one, and connects to it."""
    drop(uri, name)
    with Database(uri) as admin:
        admin.execute(f"CREATE DATABASE {name}")
    return Database(uri, name)


def drop(uri: str, name: str) -> None:
    with Database(uri) as admin:
        admin.execute(f"DROP DATABASE IF EXISTS {name} WITH (FORCE)")
