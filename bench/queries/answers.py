"""Decides whether two answers to a query agree, where SQL leaves the order of ties open."""

import collections
import re
from collections.abc import Callable

from .database import Answer

FLOAT_TYPES = (700, 701)
FLOAT_DIGITS = 10  # Sums of floats depend on the order of their terms.
LIMIT = re.compile(r"\s+LIMIT\s+(\d+)\s*$", re.IGNORECASE)
DIRECTION = re.compile(r"(\s+(ASC|DESC))?(\s+NULLS\s+(FIRST|LAST))?\s*$", re.IGNORECASE)

Values = tuple[str | None, ...]


def normalized(answer: Answer) -> list[Values]:
    floats = [oid in FLOAT_TYPES for _, oid in answer.columns]
    return [
        tuple(
            f"{float(value):.{FLOAT_DIGITS}g}" if is_float and value else value
            for value, is_float in zip(row, floats, strict=True)
        )
        for row in answer.rows
    ]


def outermost(sql: str) -> str:
    """Returns the query with all strings and parenthesized parts replaced by `?`."""
    sql = re.sub(r"--[^\n]*|'[^']*'", "?", sql)
    while (shorter := re.sub(r"\([^()]*\)", "?", sql)) != sql:
        sql = shorter
    return sql


def sort_columns(sql: str, names: list[str]) -> list[int]:
    """Returns the positions of the leading ORDER BY items that are columns of the result."""
    _, *clause = re.split(r"\bORDER\s+BY\b", LIMIT.sub("", outermost(sql)), flags=re.IGNORECASE)
    positions = []
    for item in clause[-1].split(",") if clause else []:
        name = DIRECTION.sub("", item).strip().lower()
        name = re.sub(r"^\w+\.", "", name).strip('"')
        if name.isdigit():
            positions.append(int(name) - 1)
        elif names.count(name) == 1:
            positions.append(names.index(name))
        else:
            break
    return positions


def difference(sql: str, expected: Answer, actual: Answer, run: Callable[[str], Answer]) -> str:
    """Returns how `actual` is wrong, or "" if it is a valid answer.

    If LIMIT cuts through rows that sort equal, any of them may be returned. To check those, `run`
    is asked for the reference's answer to the query without its LIMIT.
    """
    if expected.sqlstate or actual.sqlstate:
        if expected.sqlstate == actual.sqlstate:
            return ""
        return f"{actual.message or 'no error'}; expected {expected.message or 'no error'}"
    if [oid for _, oid in expected.columns] != [oid for _, oid in actual.columns]:
        return f"columns {actual.columns}; expected {expected.columns}"
    theirs, ours = normalized(expected), normalized(actual)
    if theirs == ours:
        return ""
    if len(theirs) != len(ours):
        return f"{len(ours)} rows; expected {len(theirs)}"
    keys = sort_columns(sql, [name.lower() for name, _ in expected.columns])
    for number, (their, our) in enumerate(zip(theirs, ours, strict=True), 1):
        if any(their[key] != our[key] for key in keys):
            return f"row {number} is {our}; expected {their}"
    extra = collections.Counter(ours) - collections.Counter(theirs)
    limit = LIMIT.search(sql)
    if extra and limit and int(limit[1]) == len(ours):
        if all(row[key] == ours[-1][key] for row in extra for key in keys):
            unlimited = normalized(run(LIMIT.sub("", sql)))
            extra = collections.Counter(ours) - collections.Counter(unlimited)
    return f"{extra.total()} unexpected rows, such as {next(iter(extra))}" if extra else ""
