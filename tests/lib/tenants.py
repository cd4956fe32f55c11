"""Plays scripts in which several roles, each with a login of its own, work in one database.

    == name of a case
    alice: sql              runs it; it must succeed
    bob: sql => 1|x / 2|y   ... and return these rows, this command tag or this SQLSTATE
    bob: sql ~> pattern     it must fail, and the pattern must be found in its message and DETAIL
    bob: reconnect          starts a new session
    mark                    notes the current version, which later lines name as {then}

The roles are root, a superuser, and alice, bob and carol, who may create objects in the schema
public. They are on different writers. In SQL and answers, {alice} and so on stand for their names.
Each case has roles and a database of its own.
"""

import contextlib
import re
import secrets
from collections.abc import Iterator

import sessions
from pgclient import Connection
from processes import ProcessCluster

WRITER_OF = {"root": 1, "alice": 1, "bob": 2, "carol": 3}
PASSWORD = "secret"


class Tenants:
    def __init__(self, cluster: ProcessCluster) -> None:
        suffix = secrets.token_hex(4)
        self.cluster = cluster
        self.names = {role: f"{role}_{suffix}" for role in (*WRITER_OF, "database")}
        self.connections: dict[str, Connection] = {}

    def connection(self, role: str) -> Connection:
        if role not in self.connections:
            port = self.cluster.writer_port(WRITER_OF[role])
            self.connections[role] = Connection(
                "127.0.0.1", port, self.names[role], PASSWORD, self.names["database"]
            )
        return self.connections[role]

    def play(self, line: str) -> None:
        if line == "mark":
            self.names["then"] = self.connection("root").value("SELECT borealis.current_version()")
            return
        role, text = re.sub(r"\{(\w+)\}", lambda found: self.names[found[1]], line).split(": ", 1)
        if text == "reconnect":
            self.connections.pop(role).close()
            return
        sql, *expectation = re.split(r" (=>|~>) ", text)
        actual, error = sessions.answer(self.connection(role), sql)
        if not expectation:
            assert error is None, f"{line}\n{error}"
        elif expectation[0] == "=>":
            assert actual == expectation[1], f"{line}\ngave {error or actual}"
        else:
            said = f"{error.message} {error.detail}" if error else ""
            assert error and re.search(expectation[1], said), f"{line}\ngave {said or actual}"


@contextlib.contextmanager
def tenants(cluster: ProcessCluster, options: str) -> Iterator[Tenants]:
    made = Tenants(cluster)
    database, roles = made.names["database"], [made.names[role] for role in WRITER_OF]
    with cluster.connect(1) as admin:
        admin.query("; ".join(f"CREATE USER {role} PASSWORD '{PASSWORD}'" for role in roles))
        admin.query(f"ALTER ROLE {made.names['root']} SUPERUSER")
        admin.query(f"CREATE DATABASE {database} {options}")
        try:
            made.play("root: GRANT ALL ON SCHEMA public TO PUBLIC")
            yield made
        finally:
            for connection in made.connections.values():
                connection.close()
            admin.query(f"DROP DATABASE {database} WITH (FORCE)")
            admin.query(f"DROP ROLE {', '.join(roles)}")


def run(script: str, options: str = "") -> None:
    """Plays all cases, in databases that are created with these options."""
    cluster, failed = ProcessCluster(), []
    cases = re.split(r"(?m)^== ", script)[1:]
    for name, *lines in (case.strip().splitlines() for case in cases):
        with tenants(cluster, options) as made:
            try:
                for line in lines:
                    if line and not line.startswith("#"):
                        made.play(line)
            except AssertionError as error:
                print(f"{name}: {error}", flush=True)
                failed.append(name)
    assert not failed, f"failed: {'; '.join(failed)}"
    print(f"{len(cases)} cases")
