"""Gives Borealis and PostgreSQL the same objects, so that a test can compare what tools report."""

import contextlib
import difflib
import pathlib
import secrets
import subprocess

import postgres
from processes import ProcessCluster

SCHEMA = pathlib.Path(__file__).resolve().parents[1] / "sql" / "dump_schema.sql"
PSQL = ("psql", "-X", "-q", "-v", "ON_ERROR_STOP=1")
# A fixed verifier, because each server would choose its own salt for a password.
VERIFIER = "SCRAM-SHA-256$4096:c2FsdHNhbHRzYWx0c2FsdA==$" + "A" * 43 + "=:" + "A" * 43 + "="


class Twin:
    """A database with the objects of dump_schema.sql on one server."""

    def __init__(self, server, database):
        self.server, self.database = server, database

    def run(self, *command, database=None, stdin=b""):
        """Runs a client program and returns its output. It must succeed without a warning."""
        environment = self.server.environment(database or self.database)
        done = subprocess.run(
            command, input=stdin, env=environment, capture_output=True, timeout=120, check=False
        )
        if done.returncode or done.stderr:
            raise AssertionError(f"{' '.join(command)}:\n{done.stderr.decode()}")
        return done.stdout

    def psql(self, text, *options, database=None):
        return self.run(*PSQL, *options, database=database, stdin=text.encode()).decode()


def differences(what, expected, actual):
    """Returns a diff of two texts, which is empty if they are equal."""
    lines = expected.splitlines(True), actual.splitlines(True)
    return "".join(difflib.unified_diff(*lines, f"{what}, PostgreSQL", f"{what}, Borealis"))


@contextlib.contextmanager
def loaded(server, name):
    """Yields a Twin. `name` is that of its database, and the prefix of its roles."""
    twin = Twin(server, name)
    owner, reader = f"{name}_owner", f"{name}_reader"
    try:
        twin.psql(
            f"""CREATE ROLE {owner} LOGIN CREATEDB CONNECTION LIMIT 5 PASSWORD '{VERIFIER}'
                    VALID UNTIL '2100-01-01 00:00+00';
                CREATE ROLE {reader} NOINHERIT;
                GRANT {reader} TO {owner} WITH ADMIN OPTION;
                ALTER ROLE {owner} SET statement_timeout = '5s';
                COMMENT ON ROLE {reader} IS 'Reads';
                CREATE DATABASE {name};""",
            database="postgres",
        )
        twin.psql(SCHEMA.read_text(), "-v", f"owner={owner}", "-v", f"reader={reader}")
        yield twin
    finally:
        twin.psql(
            f"""SET client_min_messages = error;
                DROP DATABASE IF EXISTS {name} WITH (FORCE);
                DROP ROLE IF EXISTS {owner}, {reader};""",
            database="postgres",
        )


@contextlib.contextmanager
def twins():
    """Yields the Twin on PostgreSQL and the one on Borealis."""
    name = f"introspect_{secrets.token_hex(4)}"
    with (
        postgres.server() as reference,
        loaded(reference, name) as theirs,
        loaded(postgres.writer_of(ProcessCluster()), name) as ours,
    ):
        yield theirs, ours
