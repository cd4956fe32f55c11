"""Keeps a database with one connection for each role, in which schedules run one after another."""

import contextlib
import dataclasses
import re
from collections.abc import Iterator, Sequence

import postgres
from pgclient import Connection, PgError

from ..client import Row
from ..script import Schedule

# root is a superuser. Roles that share a writer also share its cache of plans.
WRITER_OF = {"root": 0, "alice": 0, "bob": 1, "carol": 2, "staff": 1}
PASSWORD = "secret"
SETTINGS = {"search_path": "s", "statement_timeout": "30s"}
ORDINARY = "LOGIN INHERIT NOSUPERUSER NOCREATEROLE NOCREATEDB NOREPLICATION NOBYPASSRLS"
# Dropped objects slow both systems down until their database is replaced.
SCHEDULES_PER_DATABASE = 200
BROKEN = r"XX|57014"  # an internal error, or a step that does not end
NAMES = ", ".join(f"'{role}'" for role in WRITER_OF)
MEMBERSHIPS = f"""SELECT roleid::regrole, member::regrole, admin_option FROM pg_auth_members
    WHERE member::regrole::text IN ({NAMES})"""
# The system objects whose privileges the templates change, and what PUBLIC has on them at first.
SYSTEM_OBJECTS = {
    "FUNCTION length(text), max(text), int4pl": "EXECUTE",
    "pg_views": "SELECT",
    "LANGUAGE plpgsql": "USAGE",
}
ATTRIBUTES = f"""SELECT rolname FROM pg_roles WHERE rolname IN ({NAMES}) AND rolname <> 'root' AND
    (rolsuper OR rolcreaterole OR rolcreatedb OR rolreplication OR rolbypassrls OR NOT rolinherit)"""


@dataclasses.dataclass(frozen=True)
class Told:
    """Everything that a role is told in answer to one step."""

    outcome: str  # the last command tag, or the SQLSTATE
    rows: tuple[Row, ...] = ()  # sorted
    notices: tuple[str, ...] = ()  # sorted, without repetitions
    error: str = ""  # the message, HINT, QUERY and CONTEXT
    detail: str = ""

    def __str__(self) -> str:
        rows = " / ".join("|".join(row) for row in self.rows)
        parts = [self.outcome, rows, self.error, self.detail and f"DETAIL {self.detail}"]
        return " ".join("; ".join(filter(None, [*parts, *self.notices])).split())


def tell(connection: Connection, sql: str) -> Told:
    def notices() -> tuple[str, ...]:
        texts = {f"{n['message']} {n.get('detail', '')}".strip() for n in connection.notices}
        return tuple(sorted(texts))

    connection.notices.clear()
    try:
        results = connection.query(sql)
    except PgError as error:
        text = " ".join(
            filter(None, [error.message, error.hint, error.internal_query, error.where])
        )
        return Told(error.sqlstate, (), notices(), text, error.detail or "")
    rows = [
        tuple("NULL" if value is None else value for value in row)
        for result in results
        for row in [*result.rows, *([line] for line in result.copy.decode().splitlines())]
    ]
    return Told(results[-1].tag, tuple(sorted(rows)), notices())


class Stage:
    """Owns the roles of WRITER_OF and its databases, so a cluster can have only one at a time."""

    def __init__(self, servers: Sequence[postgres.Server]) -> None:
        self.servers = servers
        self.admin: Connection = servers[0].connect()
        self.connections: dict[tuple[str, str], Connection] = {}  # by database and role
        self.databases: set[str] = set()
        self.database = ""
        self.used: set[Connection] = set()  # by the current schedule
        self.played = 0
        self._create_roles()

    def _create_roles(self) -> None:
        self.admin.query("; ".join(f"CREATE USER {r} PASSWORD '{PASSWORD}'" for r in WRITER_OF))
        self.admin.query("ALTER ROLE root SUPERUSER")

    def _drop_databases(self) -> None:
        while self.connections:
            self.connections.popitem()[1].close()
        while self.databases:
            self.admin.query(f"DROP DATABASE {self.databases.pop()} WITH (FORCE)")
        self.used.clear()

    def close(self) -> None:
        with self.admin:
            self._drop_databases()
            # A schedule that finds a hole may have created the role `made`.
            self.admin.query(f"DROP ROLE IF EXISTS made, {', '.join(WRITER_OF)}")

    def connection(self, role: str) -> Connection:
        if (self.database, role) not in self.connections:
            server = self.servers[WRITER_OF[role] % len(self.servers)]
            self.connections[self.database, role] = Connection(
                server.host, server.port, role, PASSWORD, self.database, **SETTINGS
            )
        self.used.add(self.connections[self.database, role])
        return self.connections[self.database, role]

    @contextlib.contextmanager
    def prepared(self, schedule: Schedule, is_open: bool = False) -> Iterator[Told]:
        """Runs the setup and yields its answer. Afterwards it removes what the schedule has left."""
        self.played += 1
        if self.played % SCHEDULES_PER_DATABASE == 0:
            self._drop_databases()
        self.database = "open" if is_open else "enforced"
        if self.database not in self.databases:
            options = "ENFORCE_PRIVILEGES false" * is_open
            self.admin.query(f"CREATE DATABASE {self.database} {options}")
            self.databases.add(self.database)
        yield tell(self.connection("root"), "; ".join(["CREATE SCHEMA s", *schedule.setup]))
        self._clean(schedule)

    def _clean(self, schedule: Schedule) -> None:
        while self.used:
            connection = self.used.pop()
            if connection.status != "I":
                connection.query("ROLLBACK")
            connection.query("DISCARD ALL")
        root = self.connection("root")
        memberships, changed = root.query(f"{MEMBERSHIPS}; {ATTRIBUTES}")
        undo = ["DROP SCHEMA IF EXISTS s, other CASCADE"]
        if re.search(r"ON (FUNCTION (length|max|int4pl)|pg_views|LANGUAGE)", schedule.text()):
            for objects, initial in SYSTEM_OBJECTS.items():
                undo.append(f"REVOKE ALL ON {objects} FROM PUBLIC, {', '.join(WRITER_OF)} CASCADE")
                undo.append(f"GRANT {initial} ON {objects} TO PUBLIC")
        undo += [f"REVOKE {role} FROM {member}" for role, member, _ in memberships.rows]
        undo += [f"ALTER ROLE {role} {ORDINARY}" for (role,) in changed.rows]
        root.query("; ".join(undo))
