"""Reduces a schedule to a short one that still shows its difference."""

import dataclasses
import re
import time
from collections.abc import Callable, Iterator

from .finding import Finding
from .script import Protocol, Schedule, Step

# These lines stay: nearly every step needs them, and a difference is easier to read with rows.
MAIN_TABLE = r"(CREATE TABLE|INSERT INTO) t[12]? "
Part = frozenset[Step | str]  # steps and lines of the setup


def without(schedule: Schedule, part: Part) -> Schedule:
    setup = tuple(sql for sql in schedule.setup if sql not in part)
    return Schedule(
        schedule.name, setup, tuple(step for step in schedule.steps if step not in part)
    )


def unused_setup(schedule: Schedule) -> Part:
    """Returns the lines that neither create nor fill an object that a step names."""
    words = set(re.findall(r"\w+", " ".join(step.sql for step in schedule.steps))) | {
        "t",
        "t1",
        "t2",
    }
    return frozenset(
        sql for sql in schedule.setup if not words.intersection(re.findall(r"^[A-Z ]+ (\w+)", sql))
    )


def parts(finding: Finding) -> Iterator[Part]:
    """Yields what may be removed: connections, transactions, savepoints, and then single lines."""
    schedule = finding.schedule()
    own = finding.own_steps()
    if own:  # Most differences need only the transactions that were open at the time.
        involved = {*own, *finding.blocking_steps(), *finding.committed_meanwhile()}
        yield frozenset(schedule.steps) - involved
    yield unused_setup(schedule)
    for name in sorted({step.connection for step in schedule.steps}):
        yield frozenset(step for step in schedule.steps if step.connection == name)
    transactions = {
        steps[0]: steps for steps in map(finding.reference.transaction, schedule.steps) if steps
    }
    yield from map(frozenset, transactions.values())
    for pattern in ("^(BEGIN|COMMIT|ROLLBACK$)", "^(SAVEPOINT|RELEASE|ROLLBACK TO)"):
        yield from (
            frozenset(step for step in steps if step.matches(pattern))
            for steps in transactions.values()
        )
    setup = [sql for sql in schedule.setup if not re.match(MAIN_TABLE, sql)]
    yield from (frozenset([line]) for line in reversed([*setup, *schedule.steps]))


def with_simple_protocol(schedule: Schedule) -> Schedule:
    def simple(step: Step) -> Step:
        if step.protocol not in (Protocol.BIND, Protocol.PREPARED):
            return step
        sql = step.sql
        for number, value in reversed(list(enumerate(step.arguments, 1))):
            sql = sql.replace(f"${number}", value)
        return Step(step.connection, sql, victim=step.victim)

    return dataclasses.replace(schedule, steps=tuple(map(simple, schedule.steps)))


def shrink(
    finding: Finding, check: Callable[[Schedule], Finding | None], deadline: float
) -> Finding:
    """Returns the smallest finding that it reaches by `deadline`. `check` ignores other kinds."""

    def attempt(candidate: Schedule, longer_by: int = 0) -> None:
        nonlocal finding
        before = finding.schedule()
        if time.monotonic() > deadline or candidate.text() == before.text():
            return
        found = check(candidate)
        # Playing adds steps that end the schedule, so removing one need not make it shorter.
        if found and size(found.schedule()) < size(before) + longer_by:
            finding = found

    attempt(with_simple_protocol(finding.schedule()), longer_by=1)
    tried: set[Part] = set()
    while part := next((part for part in parts(finding) if part and part not in tried), None):
        tried.add(part)
        if finding.difference.step not in part:
            attempt(without(finding.schedule(), part))
    return finding


def size(schedule: Schedule) -> int:
    return len(schedule.setup) + len(schedule.steps)
