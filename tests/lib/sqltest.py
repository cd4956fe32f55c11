#!/usr/bin/env python3
"""Runs a .test file (in the manner of sqllogictest) on a cluster of processes, over the real protocol.

    # borealis-test: tier=quick max=60s needs=processes
    connection w2            the statements below run on writer 2; "w2.b" is a second session there
    protocol extended        by Parse/Bind/Execute from here on (default: simple)

    statement ok             or: statement tag INSERT 0 1
    INSERT INTO t VALUES (1)

    statement error 23505 duplicate key.*
    INSERT INTO t VALUES (1)

    query                    or: query sorted, when the order of rows is not given
    SELECT a, b FROM t
    ----
    1|x
    2|NULL

    copy COPY 2              data for COPY FROM STDIN; the tag is checked
    COPY t FROM STDIN
    ----
    1	x

    warning 25P01            the last statement sent this notice

    database new             the cases below run in a new, empty database, which is dropped at the end
    query typed              the first expected line is the columns, as name:type OID (also: query typed sorted)

    only borealis            as the first line of a case: PostgreSQL skips it
    statement error 0A000

With --postgres the file runs on the PostgreSQL server that PGHOST, PGPORT and PGPASSWORD name. --record does that
too, and writes the answers into the file; a case may then be bare SQL, or one statement a line after "each".

A case ends with a blank line. Values are separated by '|', NULL is NULL, an empty string is (empty). The regular
expression of an error is searched in its message, DETAIL and HINT joined by newlines.
"""
import argparse
import os
import pathlib
import re
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))
from pgclient import Connection, PgError  # noqa: E402
from processes import ProcessCluster  # noqa: E402


class Wrong(Exception):
    pass


class Postgres:
    """Stands in for a cluster: all of its writers are the one server."""

    @staticmethod
    def connect(_number, **options):
        return Connection(os.environ["PGHOST"], int(os.environ["PGPORT"]), "postgres", os.environ["PGPASSWORD"], **options)


def lines_of(result, options):
    """Returns a query's answer as a test file spells it. A blank line would end the case, so none is blank."""
    rows = ["|".join("NULL" if v is None else v or "(empty)" for v in row) for row in result.rows]
    if "sorted" in options:
        rows.sort()
    if "typed" in options:
        rows.insert(0, "|".join(f"{name}:{oid}" for name, oid in result.columns))
    return [line if line.strip() else "(blank)" for row in rows for line in row.split("\n")]


class Runner:
    def __init__(self, cluster):
        self.cluster, self.sessions, self.current, self.extended = cluster, {}, "w1", False
        self.database = "postgres"

    def session(self):
        if self.current not in self.sessions:
            number = int(re.fullmatch(r"w(\d+)(?:\.\w+)?", self.current)[1])
            self.sessions[self.current] = self.cluster.connect(number, database=self.database)
        return self.sessions[self.current]

    def execute(self, sql, copy_in=None):
        session = self.session()
        session.notices.clear()
        if self.extended:
            return session.execute(sql, copy_in=copy_in)
        return session.query(sql, copy_in)[-1]

    def case(self, command, sql, expected):
        word, _, rest = command.partition(" ")
        if word == "connection":
            self.current = rest
        elif command == "database new":
            self.close()
            self.database = os.environ.get("BOREALIS_TEST_DATABASE") or f"test_{os.getpid()}"
            self.administer(f"CREATE DATABASE {self.database}")
        elif word == "protocol":
            self.extended = {"simple": False, "extended": True}[rest]
        elif word == "warning":
            found = [n["sqlstate"] for n in self.session().notices]
            if rest not in found:
                raise Wrong(f"no notice {rest}; there were {found}")
        elif word == "statement":
            self.statement(rest, sql)
        elif word == "copy":
            data = "".join(line + "\n" for line in expected).encode()
            self.same("tag", rest, self.execute(sql, data).tag)
        elif word == "query":
            rows = lines_of(self.execute(sql), rest.split())
            if "sorted" in rest.split():
                rows, expected = sorted(rows), sorted(expected)
            self.same("rows", "\n".join(expected), "\n".join(rows))
        else:
            raise Wrong(f"unknown command {command!r}")

    def statement(self, kind, sql):
        word, _, rest = kind.partition(" ")
        if word in ("ok", "tag"):
            tag = self.execute(sql).tag
            if word == "tag":
                self.same("tag", rest, tag)
            return
        if word != "error":
            raise Wrong(f"unknown statement {kind!r}")
        code, _, pattern = rest.partition(" ")
        try:
            result = self.execute(sql)
        except PgError as error:
            text = "\n".join(filter(None, (error.message, error.detail, error.hint)))
            if error.sqlstate != code or not re.search(pattern, text):
                raise Wrong(f"expected error {code} {pattern}\nbut it is {error.sqlstate} {text}") from None
            return
        raise Wrong(f"expected error {code}, but it succeeded: {result}")

    @staticmethod
    def same(what, expected, actual):
        if expected != actual:
            raise Wrong(f"{what} differ; expected:\n{expected}\nactual:\n{actual}")

    def close(self):
        for session in self.sessions.values():
            session.close()
        self.sessions = {}
        self.administer(f"DROP DATABASE {self.database} WITH (FORCE)")
        self.database = "postgres"

    def administer(self, sql):
        if self.database != "postgres":
            with self.cluster.connect(1) as admin:
                admin.query(sql)

    def answer(self, command, sql):
        """Runs SQL and returns the case that expects what happened."""
        try:
            result = self.execute(sql)
        except PgError as error:
            same = command.startswith(f"statement error {error.sqlstate}")
            return [command if same else f"statement error {error.sqlstate}", sql]
        if result.columns:
            command = command if command.startswith("query") else "query"
            return [command, sql, "----", *lines_of(result, command.split())]
        counted = command.startswith("statement tag") or (not command and re.search(r" \d+$", result.tag or ""))
        return [f"statement tag {result.tag}" if counted else "statement ok", sql]


def record(path, runner):
    """Rewrites the expectations in the file with the server's answers."""
    out = []
    for text in re.split(r"\n\s*\n", path.read_text().strip()):
        block = text.split("\n")
        comments = []
        while block and block[0].startswith("#"):
            comments.append(block.pop(0))
        split = block.index("----") if "----" in block else len(block)
        word = block[0].split(" ")[0] if block else "only"
        if word in ("query", "statement"):
            answers = [runner.answer(block[0], "\n".join(block[1:split]))]
        elif word == "each":
            answers = [runner.answer(block[0].replace("each", "query", 1) if " " in block[0] else "", sql) for sql in block[1:]]
        elif word in ("only", "connection", "protocol", "database", "copy", "warning"):
            if word != "only":
                runner.case(block[0], "\n".join(block[1:split]), block[split + 1:])
            answers = [block]
        else:
            answers = [runner.answer("", text if not comments else "\n".join(block))]
        answers[0] = comments + answers[0]
        out += ["\n".join(lines) for lines in answers]
    path.write_text("\n\n".join(out) + "\n")


def cases(path, postgres):
    """(line number, command, SQL, expected lines)"""
    block, start = [], 0
    for number, line in enumerate(path.read_text().splitlines() + [""], 1):
        if not block and (not line.strip() or line.startswith("#")):
            continue
        if line.strip():
            start = start or number
            block.append(line)
            continue
        if block and block[0] == "only borealis":
            block = [] if postgres else block[1:]
        if block:
            split = block.index("----") if "----" in block else len(block)
            yield start, block[0], "\n".join(block[1:split]), block[split + 1:]
        block, start = [], 0


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("file", type=pathlib.Path)
    parser.add_argument("--postgres", action="store_true")
    parser.add_argument("--record", action="store_true")
    args = parser.parse_args()
    postgres = args.postgres or args.record
    runner, done, failed = Runner(Postgres() if postgres else ProcessCluster()), 0, 0
    try:
        if args.record:
            record(args.file, runner)
            return 0
        for number, command, sql, expected in cases(args.file, postgres):
            done += 1
            try:
                runner.case(command, sql, expected)
            except (Wrong, PgError) as error:
                failed += 1
                print(f"{args.file}:{number}: {command}\n{sql}\n{error}\n", flush=True)
    finally:
        runner.close()
    print(f"{done - failed} of {done} cases are right")
    return 1 if failed or not done else 0


if __name__ == "__main__":
    sys.exit(main())
