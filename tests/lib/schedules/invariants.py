"""Checks with plain SQL, and with borealis.check_table, that idle tables are sound."""

import re
from collections.abc import Iterator

from pgclient import Connection, PgError

from .state import IN_SCHEMAS

TABLES = f"SELECT oid, oid::regclass, relkind FROM pg_class WHERE relnamespace {IN_SCHEMAS} AND relkind IN ('r', 'p', 'm')"
LOOKUPS_MAX = 20
NO_SUCH_FUNCTION = ("42883", "3F000")
FOREIGN_KEY = r"FOREIGN KEY \((.*?)\) REFERENCES (\S+?)\((.*?)\)"


def rows(connection: Connection, sql: str) -> list[list[str]]:
    return connection.query(sql)[-1].rows


def index_problems(connection: Connection, oid: str, table: str) -> Iterator[str]:
    """Compares lookups that an index can serve with a scan of the whole table."""
    listing = "SELECT indexrelid, indexrelid::regclass, indnkeyatts, indisunique, pg_get_expr(indpred, indrelid) FROM pg_index"
    for index, name, count, unique, predicate in rows(
        connection, f"{listing} WHERE indrelid = {oid} AND indisvalid"
    ):
        calls = ", ".join(
            f"pg_get_indexdef({index}, {number + 1}, true)" for number in range(int(count))
        )
        keys, condition = connection.row(f"SELECT {calls}"), predicate or "true"
        select = f"SELECT {', '.join(keys)}, r::text, {condition} FROM {table} r"
        scanned = [row for row in rows(connection, select) if row[-1] == "t" and row[0] is not None]
        complete = [tuple(row[: len(keys)]) for row in scanned if None not in row]
        if unique == "t" and len(set(complete)) != len(complete):
            yield f"{name} has duplicate keys: {sorted(complete)}"
        # Generated keys are small numbers. The range also reaches entries whose rows are gone.
        values = sorted({row[0] for row in scanned}, key=lambda value: (len(value), value))[
            :LOOKUPS_MAX
        ]
        lookups = [
            (f"= '{value}'", [row for row in scanned if row[0] == value]) for value in values
        ]
        for test, expected in [*lookups, (">= '-1'", scanned)]:
            found = rows(connection, f"{select} WHERE {keys[0]} {test} AND {condition}")
            if sorted(found, key=repr) != sorted(expected, key=repr):
                yield f"{name} finds {found} for {test}, but the table has {expected}"


def constraint_problems(connection: Connection, oid: str, table: str) -> Iterator[str]:
    columns = rows(
        connection,
        f"SELECT attname FROM pg_attribute WHERE attrelid = {oid} AND attnum > 0 AND attnotnull",
    )
    holds = {f"{name} NOT NULL": f"{name} IS NOT NULL" for (name,) in columns}
    listing = f"SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = {oid} AND convalidated"
    for name, definition in rows(connection, f"{listing} AND (contype = 'c' OR conparentid = 0)"):
        if definition.startswith("CHECK "):
            holds[name] = definition.removeprefix("CHECK ")
        elif key := re.match(FOREIGN_KEY, definition):
            holds[name] = f"({key[1]}) IN (SELECT {key[3]} FROM {key[2]})"
    if bounds := connection.value(f"SELECT pg_get_partition_constraintdef({oid})"):
        holds["its partition bounds"] = bounds
    for name, condition in holds.items():
        if wrong := [
            row
            for row, right in rows(connection, f"SELECT r::text, {condition} FROM {table} r")
            if right == "f"
        ]:
            yield f"{table} violates {name}: {wrong}"


def reported_problems(connection: Connection, name: str) -> list[str]:
    try:
        found = rows(connection, f"SELECT * FROM borealis.check_table('{name}')")
    except PgError as error:
        if error.sqlstate in NO_SUCH_FUNCTION:  # in PostgreSQL and in release 0.2
            return []
        raise
    return [f"check_table of {name}: {row}" for row in found]


def problems(connection: Connection) -> list[str]:
    """Returns what is wrong with the tables in the schemas of the generator."""
    found: list[str] = []
    for oid, name, kind in rows(connection, TABLES):
        table = name if kind == "p" else f"ONLY {name}"
        try:
            rows(connection, f"SELECT * FROM {table}")
            found += index_problems(connection, oid, table)
            found += constraint_problems(connection, oid, table)
            found += reported_problems(connection, name)
        except PgError as error:
            found.append(f"{name} cannot be checked: {error}")
    return found
