#!/usr/bin/env python3
"""Runs PostgreSQL's regression files on PostgreSQL and on Borealis, and compares the answers.

A statement agrees when both servers give the same SQLSTATE, or the same command tag, column names,
column types and rows. The order of rows counts if the statement ends with ORDER BY. EXPLAIN is not
compared. Each file runs in a new database, after the files that create the tables it names.
"""

import argparse
import contextlib
import os
import pathlib
import re
import subprocess
import sys
import tempfile

import pins
import postgres
import psql_script
from pgclient import ConnectionLost, PgError
from processes import ROOT, ProcessCluster

CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME", pathlib.Path.home() / ".cache"), "borealis")
PINS = ROOT / "tests/sql/regress.pins"
CORE = """boolean int4 int8 float8 numeric strings date timestamp timestamptz interval uuid enum json
jsonb arrays select join subselect union aggregates groupingsets window with insert_conflict merge
sequence identity transactions""".split()
SETTINGS = (
    "timezone = 'America/Los_Angeles'",
    "datestyle = 'Postgres, MDY'",
    "intervalstyle = 'postgres_verbose'",
    "statement_timeout = '30s'",
)


def source_directory(suite="regress"):
    """Returns a folder in src/test of Debian's source package, which it downloads once."""
    if "BOREALIS_REGRESS_DIR" in os.environ:
        regress = pathlib.Path(os.environ["BOREALIS_REGRESS_DIR"])
        return regress if suite == "regress" else regress.parent / suite
    target = CACHE / f"postgresql-{suite}"
    if target.exists():
        return target
    CACHE.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=CACHE) as name:
        work = pathlib.Path(name)
        (work / "lists/partial").mkdir(parents=True)
        (work / "sources.list").write_text("deb-src http://deb.debian.org/debian bookworm main\n")
        apt = ["apt-get", "-qq", f"-oDir::Etc::SourceList={work}/sources.list"]
        apt += ["-oDir::Etc::SourceParts=-", f"-oDir::State::Lists={work}/lists"]
        apt += [f"-oDir::Cache={work}", "-oAPT::Sandbox::User=root"]
        subprocess.run([*apt, "update"], check=True)
        subprocess.run([*apt, "source", "--download-only", "postgresql-15"], check=True, cwd=work)
        archive = next(work.glob("*.orig.tar.*"))
        subprocess.run(
            ["tar", "xf", archive, "--wildcards", f"*/src/test/{suite}"], check=True, cwd=work
        )
        next(work.glob(f"*/src/test/{suite}")).rename(target)
    return target


def is_ordered(sql: str) -> bool:
    """Returns whether the statement has an ORDER BY outside all parentheses."""
    count = 1
    while count:
        sql, count = re.subn(r"\([^()]*\)", " ", sql)
    return re.search(r"(?is)\border\s+by\b[^()]*$", sql) is not None


class Client:
    """One connection, which is opened again when a statement ends it."""

    def __init__(self, server, database):
        self.server, self.database, self.connection = server, database, None

    def answer(self, statement):
        """Returns what is compared, and the error or the last result."""
        if self.connection is None:
            self.connection = self.server.connect(database=self.database)
            for setting in SETTINGS:
                # A server that refuses a setting is found out by the answers that depend on it.
                with contextlib.suppress(PgError):
                    self.connection.query(f"SET {setting}")
        try:
            results = self.connection.query(statement.sql, statement.data)
        except (PgError, ConnectionLost) as error:
            if isinstance(error, ConnectionLost) or error.severity == "FATAL":
                self.close()
            return getattr(error, "sqlstate", "connection lost"), error
        order = list if is_ordered(statement.sql) else lambda rows: sorted(rows, key=repr)
        compared = [
            # The OIDs of user-defined types differ between any two servers.
            (
                r.tag,
                [(name, min(oid, 16384)) for name, oid in r.columns],
                order(r.rows),
                order(r.copy.splitlines()),
            )
            for r in results
        ]
        return compared, results[-1] if results else None

    def close(self):
        if self.connection:
            self.connection.close()
        self.connection = None


def script(directory, name, variables):
    """Yields the statements of a file, with COPY from a data file turned into COPY FROM STDIN."""
    text = (directory / "sql" / f"{name}.sql").read_text(errors="replace")
    for statement in psql_script.statements(text, variables):
        file = re.search(r"(?i)\bfrom\s+'/data/([\w.]+)'", statement.sql)
        if file and (directory / "data" / file[1]).exists():
            statement.sql = statement.sql.replace(file[0], "FROM STDIN")
            statement.data = (directory / "data" / file[1]).read_bytes()
        yield statement


def prerequisites(directory, name):
    """Returns the statements of the suite's set-up that concern tables which the file names."""
    words = set(re.findall(r"\w+", (directory / "sql" / f"{name}.sql").read_text("latin1").lower()))
    words |= {"onek"} if "onek2" in words else set()
    words |= {"tenk1"} if "tenk2" in words else set()
    words |= {"person", "emp", "student"} if words & {"emp", "student", "stud_emp"} else set()
    target = r"(?i)(?:create (?:table|type|function)|insert into|copy|vacuum analyze|vacuum) (\w+)"
    index = r"(?i)create index \w+ on (onek2?|tenk[12]) using btree"
    sources = [("test_setup", target), ("create_index", index)]
    return [psql_script.Statement(0, "GRANT ALL ON SCHEMA public TO public")] + [
        statement
        for source, pattern in sources
        if name not in ("test_setup", source)
        for statement in script(directory, source, {"abs_srcdir": ""})
        if (found := re.match(pattern, statement.sql)) and found[1].lower() in words
    ]


def describe(compared, outcome):
    return str(outcome if isinstance(outcome, Exception) else compared)[:400]


def answers(directory, name, servers):
    """Runs a file, and yields each statement with what Client.answer() gives on each server."""
    variables = {"abs_srcdir": "", "abs_builddir": "/nonexistent"}
    with contextlib.ExitStack() as stack:
        clients = []
        for server in servers:
            clients.append(Client(server, stack.enter_context(server.database("regress"))))
            stack.callback(clients[-1].close)
        for statement in prerequisites(directory, name):
            for client in clients:
                client.answer(statement)
        for statement in script(directory, name, variables):
            if statement.sql == psql_script.RECONNECT:
                for client in clients:
                    client.close()
                continue
            (expected, result), (actual, outcome) = (c.answer(statement) for c in clients)
            if statement.gset is not None and len(getattr(result, "rows", None) or []) == 1:
                for (column, _), value in zip(result.columns, result.rows[0], strict=True):
                    variables[statement.gset + column] = value or ""
            yield statement, (expected, result), (actual, outcome)


def describe_difference(name, statement, reference, subject):
    return (
        f"{name}.sql:{statement.line}: {' '.join(statement.sql.split())[:300]}\n"
        f"  PostgreSQL: {describe(*reference)}\n"
        f"  Borealis:   {describe(*subject)}"
    )


def compare_file(directory, name, servers):
    """Returns the statements of the file that differ, each with its line and both answers."""
    total, differences = 0, {}
    for statement, reference, subject in answers(directory, name, servers):
        if re.match(r"(?i)explain\b", statement.sql):
            continue
        total += 1
        if reference[0] != subject[0]:
            differences[total] = describe_difference(name, statement, reference, subject)
    return pins.Outcome(pins.digest_of(directory / "sql" / f"{name}.sql"), total, differences)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="+", metavar="NAME", help="a file, without .sql")
    parser.add_argument("--show", type=int, default=0, help="differences to print for each file")
    args = parser.parse_args()
    with postgres.server() as reference:
        servers = [reference, postgres.writer_of(ProcessCluster())]
        for name in args.names:
            outcome = compare_file(source_directory(), name, servers)
            # After one difference, the rest of a transaction block only repeats it.
            causes = [item for item in outcome.differences.items() if "Borealis:   ERROR 25P02" not in item[1]]
            for number, difference in causes[: args.show]:
                print(f"case {number}: {difference}")
            agreed, total = outcome.agreed, outcome.total
            print(f"{name}: {agreed} of {total} agree ({agreed / max(total, 1):.0%})", flush=True)


if __name__ == "__main__":
    sys.exit(main())
