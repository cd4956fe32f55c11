"""Recognises the differences from PostgreSQL that the manual lists.

Each rule quotes the manual, and tests/schedules/test_checker fails if the quotation is gone. A rule
names both the symptom and the circumstances, so that it hides no fault with the same symptom."""

import dataclasses
import itertools
import re
from collections.abc import Callable

from . import reference
from .compare import Comparison, Symptom
from .finding import DDL, Finding
from .reference import ROW_LOCK_TYPES
from .script import Step
from .stage import Stage

WRITES = r"\b(INSERT|UPDATE|DELETE|MERGE|FROM STDIN|EXECUTE q|do_\w+)\b"
READS = r"\b(SELECT|UPDATE|DELETE|MERGE|TO STDOUT|EXECUTE q)\b"
LOCKS_ROWS = r"FOR (NO KEY |KEY )?(UPDATE|SHARE)|DO UPDATE|do_rowtype"
ADDS_KEY = r"\b(INSERT|FROM STDIN|do_upsert|do_put)\b|SET (id|b) ="
BUILDS_INDEX = r"^(CREATE (UNIQUE )?INDEX|REINDEX \w+) (?!CONCURRENTLY)"
DISCARDS_DATA = r"^(DROP TABLE|TRUNCATE|ALTER TABLE \S+ (RENAME TO|DROP (?!CONSTRAINT)))"


@dataclasses.dataclass(frozen=True)
class Rule:
    name: str
    page: str  # under docs/
    quotation: str
    applies: Callable[[Finding, Stage], bool]  # The stage is PostgreSQL's.


RULES: list[Rule] = []


def rule(page: str, quotation: str) -> Callable[[Callable[[Finding, Stage], bool]], None]:
    def add(applies: Callable[[Finding, Stage], bool]) -> None:
        RULES.append(Rule(applies.__name__.replace("_", " "), page, quotation, applies))

    return add


def rule_for(finding: Finding, postgres: Stage) -> Rule | None:
    return next((each for each in RULES if each.applies(finding, postgres)), None)


def any_matches(steps: list[Step], pattern: str) -> bool:
    return any(step.matches(pattern) for step in steps)


def either_side(found: Finding, one: str, other: str) -> bool:
    """Returns whether the waiter matches one pattern and a statement of its blockers the other."""
    blocking = found.blocking_steps()
    return any(
        found.step_matches(a) and any_matches(blocking, b) for a, b in ((one, other), (other, one))
    )


def fails_on_old_snapshot(found: Finding) -> bool:
    return found.actual_is("40001") and found.keeps_snapshot()


@rule(
    "applications/locks.md", "has committed a conflicting lock, but no change, since its snapshot"
)
def lock_committed_since_the_snapshot(found: Finding, _: Stage) -> bool:
    others = found.committed_meanwhile()
    # A foreign key locks the parent, and a BEFORE trigger that skips a row leaves it locked.
    implicit = found.uses("REFERENCES|RETURN NULL; END IF") and any_matches(others, WRITES)
    locks_now = found.step_matches(f"{WRITES}|{LOCKS_ROWS}|^FETCH own")
    locks_now = locks_now or (
        found.step_matches("^(COMMIT|SET CONSTRAINTS)") and found.uses("REFERENCES.*DEFERRED")
    )
    return (
        fails_on_old_snapshot(found) and locks_now and (implicit or any_matches(others, LOCKS_ROWS))
    )


@rule(
    "applications/transactions.md",
    "Another transaction changed the same row, unique key or table definition first.",
)
def key_freed_since_the_snapshot(found: Finding, _: Stage) -> bool:
    frees_key = any_matches(found.committed_meanwhile(), r"\bDELETE\b|SET (id|b) =")
    return fails_on_old_snapshot(found) and found.step_matches(ADDS_KEY) and frees_key


@rule(
    "applications/transactions.md",
    "Another transaction changed the same row, unique key or table definition first.",
)
def definition_changed_since_the_snapshot(found: Finding, _: Stage) -> bool:
    return fails_on_old_snapshot(found) and any_matches(found.committed_meanwhile(), DDL)


@rule("applications/transactions.md", "From `repeatable read` up this holds for all DDL.")
def rows_changed_before_a_migration(found: Finding, _: Stage) -> bool:
    if not (found.actual_is("40001") and any_matches(found.committed_meanwhile(), WRITES)):
        return False
    if found.keeps_snapshot():
        return any_matches(found.own_steps(), DDL)
    before = list(
        itertools.takewhile(lambda step: not step.matches(DISCARDS_DATA), found.own_steps())
    )
    return len(before) < len(found.own_steps()) and any_matches(before, READS)


@rule("concepts.md", "`serializable` certifies every read")
def serializable_certifies_every_read(found: Finding, _: Stage) -> bool:
    if found.isolation() != "serializable":
        return False
    if found.expected_is("40001"):  # PostgreSQL also fails readers, and fails before COMMIT.
        return "read/write dependencies" in str(found.difference.expected)
    return (
        found.actual_is("40001")
        and found.step_matches("^COMMIT")
        and any_matches(found.committed_meanwhile(), WRITES)
    )


@rule(
    "applications/locks.md",
    "A duplicate key is inserted while the existing row is locked FOR UPDATE",
)
def duplicate_of_a_locked_row(found: Finding, _: Stage) -> bool:
    duplicate = found.expected_is("23505") or found.step_matches("ON CONFLICT|do_upsert")
    return (
        found.only_borealis_waits("tuple")
        and duplicate
        and any_matches(found.blocking_steps(), LOCKS_ROWS)
    )


@rule(
    "applications/locks.md",
    "It may wait for the row's lock before it finds that the row no longer matches.",
)
def write_by_key_to_a_row_that_just_changed(found: Finding, _: Stage) -> bool:
    no_match = str(found.difference.expected) in ("UPDATE 0", "DELETE 0") and found.step_matches(
        r"WHERE id = "
    )
    just_changed = any_matches(found.committed_meanwhile(also_before=4), WRITES)
    return (
        found.only_borealis_waits("tuple")
        and not found.keeps_snapshot()
        and no_match
        and just_changed
    )


@rule("applications/locks.md", "| CREATE INDEX, REINDEX | They take SHARE ROW EXCLUSIVE")
def index_builds_take_share_row_exclusive(found: Finding, _: Stage) -> bool:
    if found.only_borealis_waits("relation"):
        return either_side(found, BUILDS_INDEX, f"{BUILDS_INDEX}|IN SHARE MODE")
    # PostgreSQL's REINDEX also locks the index against readers.
    return found.only_postgres_waits("index") and either_side(found, "^REINDEX", "")


@rule("applications/locks.md", "| GRANT, REVOKE | They take SHARE UPDATE EXCLUSIVE on the table")
def grants_lock_the_table(found: Finding, _: Stage) -> bool:
    return found.only_borealis_waits("relation") and either_side(
        found, r"^(GRANT|REVOKE) \w+ ON", f"{DDL}|^(LOCK|ANALYZE)"
    )


@rule(
    "applications/locks.md",
    "The second waits, as in PostgreSQL, but then gets 42P07 or 42710 instead of 23505.",
)
def same_name_twice(found: Finding, _: Stage) -> bool:
    tolerant = found.step_matches("IF NOT EXISTS|OR REPLACE")
    if found.expected_is("23505") and 'constraint "pg_' in str(found.difference.expected):
        return found.actual_is("42P07", "42710") or (tolerant and found.actual_succeeds())
    if found.expected_is("42P07"):
        return (
            tolerant
            and found.actual_succeeds()
            and found.difference.step in found.reference.waits()
        )
    created = any_matches(found.committed_meanwhile(), r"^CREATE|INTO dup|RENAME TO|do_put")
    return tolerant and found.actual_is("42P07", "42710") and found.keeps_snapshot() and created


@rule("applications/partitions.md", "| CREATE TABLE ... PARTITION OF | SHARE ROW EXCLUSIVE |")
def new_partition_admits_readers(found: Finding, _: Stage) -> bool:
    creates = "PARTITION OF|do_put"
    reads = not found.step_matches(f"{WRITES}|{DDL}") and any_matches(
        found.blocking_steps(), creates
    )
    passes_readers = found.step_matches(creates) and not any_matches(
        found.blocking_steps(), f"{DDL}|^(INSERT|UPDATE|DELETE|MERGE)"
    )
    return found.only_postgres_waits("relation") and (reads or passes_readers)


@rule(
    "applications/partitions.md",
    "A COPY, or a `repeatable read` transaction, fails with 40001 if it writes to a partition",
)
def copy_into_a_changed_partition(found: Finding, _: Stage) -> bool:
    changed = found.uses("PARTITION BY") and any_matches(found.committed_meanwhile(), DDL)
    return found.actual_is("40001") and found.step_matches("FROM STDIN") and changed


@rule(
    "applications/sessions.md", "DROP INDEX CONCURRENTLY and VALIDATE CONSTRAINT run beside writes"
)
def concurrent_index_change_passes_readers(found: Finding, _: Stage) -> bool:
    writes = any_matches(
        found.blocking_steps(), r"^(INSERT|UPDATE|DELETE|MERGE|COPY) (INTO |FROM )?t\b(?!.*STDOUT)"
    )
    return (
        found.only_postgres_waits("virtualxid")
        and found.step_matches("INDEX CONCURRENTLY")
        and not writes
    )


@rule(
    "applications/differences.md",
    "Of several violations in one statement, another may be reported.",
)
def another_violation(found: Finding, _: Stage) -> bool:
    violations = ("23502", "23503", "23505", "23514", "44000")
    step = found.difference.step
    several_rows = (
        step is not None and re.search(r"BETWEEN|\), \(|\\copy \S+ \S", step.text()) is not None
    )
    return several_rows and found.expected_is(*violations) and found.actual_is(*violations)


@rule("applications/differences.md", "It is refused with 0A000 on an inheritance parent")
def current_of_an_inheritance_parent(found: Finding, _: Stage) -> bool:
    return found.actual_is("0A000") and found.step_matches("CURRENT OF") and found.uses("INHERIT")


@rule(
    "applications/differences.md",
    "A `repeatable read` transaction keeps the privileges of its snapshot.",
)
def privileges_of_the_snapshot(found: Finding, _: Stage) -> bool:
    refused = found.expected_is("42501") or found.actual_is("42501")
    return (
        refused
        and found.keeps_snapshot()
        and any_matches(found.committed_meanwhile(), "^(GRANT|REVOKE)|OWNER TO")
    )


@rule("design/schedules.md", "PostgreSQL's own XX000")
def internal_error_of_postgres(found: Finding, _: Stage) -> bool:
    return (
        found.expected_is("XX000")
        and not found.actual_is("XX000", "40001")
        and found.difference.actual is not None
    )


def equals_late_start(found: Finding, postgres: Stage, lock_types: tuple[str, ...]) -> bool:
    """Returns whether Borealis answered as PostgreSQL does if waiters start after their waits.

    That concerns the `read committed` statements that waited for one of `lock_types`,
    and at other levels a transaction's first statement if it waited for a table."""
    trace, last = found.trace, found.difference.step
    answers = trace.answers()
    waited = {
        step
        for event in found.reference.events[: len(trace.events) - bool(last)]
        for step, wait in event.waits.items()
        if wait.lock_type in lock_types
        and (
            trace.isolation(step) == "read committed"
            or (wait.lock_type == "relation" and len(trace.transaction(step)) == 2)
        )
    }
    ended = {
        step for step in waited & answers.keys() if answers[step].outcome not in ("57014", "40P01")
    }
    still_waiting = [last] if last in waited and last not in answers else []
    if not (late := ended.union(still_waiting)):
        return False
    steps: list[Step] = []
    for event in trace.events:
        steps += [] if event.step in late else [event.step]
        steps += [step for step in event.answers if step in late]
    other = reference.record(
        postgres, dataclasses.replace(trace.schedule, steps=(*steps, *still_waiting))
    )
    if found.wait() and (last in other.waits()) == (last in answers):
        return False
    comparison, expected = Comparison(), other.answers()
    if any(
        step not in expected or comparison.of_answers(expected[step], answer)
        for step, answer in answers.items()
    ):
        return False
    return not trace.final or not any(comparison.of_states(other.final, trace.final))


@rule("applications/locks.md", "It runs again as a whole, on a newer snapshot")
def statement_runs_again(found: Finding, postgres: Stage) -> bool:
    return equals_late_start(found, postgres, ROW_LOCK_TYPES)


@rule("design/row-and-table-locks.md", "A statement that waited moves its snapshot there")
def newer_snapshot_after_a_table_lock(found: Finding, postgres: Stage) -> bool:
    # PostgreSQL keeps the snapshot from before the wait for COPY TO, CREATE TABLE AS and the like,
    # and for the first statement of a `repeatable read` transaction.
    differs_in_rows = found.difference.symptom in (
        Symptom.RESULT,
        Symptom.STATE,
    ) or found.expected_is("40001")
    return differs_in_rows and equals_late_start(found, postgres, (*ROW_LOCK_TYPES, "relation"))
