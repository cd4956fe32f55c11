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
LOCKS_ROWS = r"FOR (NO KEY |KEY )?(UPDATE|SHARE)|DO UPDATE|do_rowtype"
ADDS_KEY = r"\b(INSERT|FROM STDIN|do_upsert|do_put)\b|SET (id|b) ="
BUILDS_INDEX = r"^(CREATE (UNIQUE )?INDEX|REINDEX \w+) (?!CONCURRENTLY)"
REWRITES = r"^ALTER TABLE \S+ (ALTER \w+ TYPE|ADD .*STORED|.*ADD PRIMARY KEY)|^(TRUNCATE|REINDEX)"
CHANGES_OBJECT = r"^(ALTER|DROP|CREATE OR REPLACE) (ROLE|SCHEMA|TYPE|DOMAIN|FUNCTION)|^GRANT \w+ TO"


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


@rule("applications/transactions.md", "fails with 40001 if others changed the rows in between")
def rows_changed_before_a_migration(found: Finding, _: Stage) -> bool:
    changed = any_matches(found.committed_meanwhile(), WRITES)
    # With the whole table locked, a changed row shows only at COMMIT.
    fails = found.actual_is("40001") or found.expected_is("40001")
    return fails and found.keeps_snapshot() and changed and any_matches(found.own_steps(), DDL)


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
    "A duplicate key is inserted while another transaction has locked or changed the existing row.",
)
def duplicate_of_a_locked_row(found: Finding, _: Stage) -> bool:
    upserts = found.step_matches("ON CONFLICT|do_upsert")
    if found.only_postgres_waits("transactionid"):
        skips = found.step_matches("DO NOTHING") and found.actual_succeeds()
        return (found.actual_is("23505") or skips) and any_matches(found.blocking_steps(), WRITES)
    locked = any_matches(found.blocking_steps(), LOCKS_ROWS)
    return found.only_borealis_waits("tuple") and (found.expected_is("23505") or upserts) and locked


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


@rule("applications/locks.md", "CREATE INDEX and REINDEX take SHARE ROW EXCLUSIVE")
def index_builds_take_share_row_exclusive(found: Finding, _: Stage) -> bool:
    if found.only_borealis_waits("relation"):
        return either_side(found, BUILDS_INDEX, f"{BUILDS_INDEX}|IN SHARE MODE")
    # PostgreSQL's REINDEX also locks the index against readers.
    return found.only_postgres_waits("index") and either_side(found, "^REINDEX", "")


@rule("applications/locks.md", "GRANT and REVOKE take SHARE UPDATE EXCLUSIVE on the table")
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


@rule("applications/locks.md", "A table's first inheritance child takes it on the parent")
def first_child_waits_for_writers(found: Finding, _: Stage) -> bool:
    return found.only_borealis_waits("relation") and either_side(
        found, r"\bINHERITS? ", f"{WRITES}|^LOCK"
    )


@rule("applications/locks.md", "a rewrite on the tables that reference the rewritten one")
def rewrite_locks_referencing_tables(found: Finding, _: Stage) -> bool:
    changes_child = r"^(INSERT INTO|UPDATE|DELETE FROM|COPY|ALTER TABLE|TRUNCATE|LOCK) (c|dup)\b"
    return (
        found.only_borealis_waits("relation")
        and found.uses("REFERENCES")
        and either_side(found, REWRITES, changes_child)
    )


@rule("applications/locks.md", "Two transactions change one role, schema, type or function")
def objects_are_locked(found: Finding, _: Stage) -> bool:
    return found.only_borealis_waits("relation") and either_side(found, CHANGES_OBJECT, DDL)


@rule("applications/locks.md", "If it fails, or IF NOT EXISTS skips it")
def fails_before_or_after_a_wait(found: Finding, _: Stage) -> bool:
    if not (found.only_borealis_waits("relation") or found.only_postgres_waits("relation")):
        return False
    answer = found.difference.expected or found.difference.actual
    skipped = found.step_matches("IF NOT EXISTS") and str(answer) == "CREATE TABLE AS"
    # None of these is the outcome of a wait.
    refused = answer.outcome.startswith(("42", "2BP", "0A", "23503"))
    return skipped or (refused and found.step_matches(f"{DDL}|^PREPARE"))


@rule("applications/locks.md", "it may hold locks that PostgreSQL would take afterwards")
def waiter_holds_later_locks(found: Finding, _: Stage) -> bool:
    wait = found.wait()
    if found.difference.symptom is not Symptom.WAITS or wait is None:
        return False
    waiting = found.reference.events[len(found.trace.events) - 1].waits
    before = found.reference.events[len(found.trace.events) - 2].waits
    return any(
        step.connection in wait.blockers
        and other.lock_type in ROW_LOCK_TYPES
        and step.matches(WRITES)
        for step, other in {**before, **waiting}.items()
    )


@rule("applications/differences.md", "computes and locks its rows at DECLARE")
def cursor_locks_at_declare(found: Finding, _: Stage) -> bool:
    if found.step_matches("^DECLARE own"):
        return found.only_borealis_waits("tuple") or found.actual_is("40001")
    unfetched = [
        name
        for name, steps in itertools.groupby(
            sorted(found.schedule().steps, key=lambda step: step.connection),
            key=lambda step: step.connection,
        )
        if [s.matches("^DECLARE") for s in steps if s.matches("^(DECLARE|FETCH) own")][-1:]
        == [True]
    ]
    skips = found.step_matches("NOWAIT|SKIP LOCKED")
    return bool(unfetched) and (found.only_borealis_waits("tuple") or skips)


@rule("applications/differences.md", "keeps its rows if its own transaction alters the table")
def cursor_outlives_a_migration(found: Finding, _: Stage) -> bool:
    return found.expected_is("55006") and "active queries" in str(found.difference.expected)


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
    if found.actual_is("23514") and "moving row" in str(found.difference.expected):
        return True
    return several_rows and found.expected_is(*violations) and found.actual_is(*violations)


@rule("applications/differences.md", "It is refused with 0A000 on an inheritance parent")
def current_of_an_inheritance_parent(found: Finding, _: Stage) -> bool:
    return found.actual_is("0A000") and found.step_matches("CURRENT OF") and found.uses("INHERIT")


@rule(
    "applications/differences.md",
    "A `repeatable read` transaction keeps the definitions and privileges of its snapshot",
)
def definitions_of_the_snapshot(found: Finding, _: Stage) -> bool:
    serious = found.difference.symptom in (Symptom.CRASH, Symptom.HANG) or found.actual_is("XX000")
    # A new table, view or plain index changes nothing for statements that do not name it.
    adds_only = (
        r"^CREATE (TEMP |MATERIALIZED )?(TABLE|VIEW) (IF NOT EXISTS )?(dup|w|n)\b|INTO dup|^COMMENT"
    )
    names_it = found.step_matches(r"\b(dup|w|n)\b")
    changes = [
        step for step in found.committed_meanwhile() if names_it or not step.matches(adds_only)
    ]
    return found.keeps_snapshot() and not serious and any_matches(changes, DDL)


@rule("design/schedules.md", "A session may go by cached catalog entries there")
def outdated_cache_of_postgres(found: Finding, _: Stage) -> bool:
    if found.actual_is("0A000") and "cached plan" in str(found.difference.actual):
        return found.step_matches(r"\bdup\b") and found.uses("TEMP TABLE")
    of_types = r"\b(TYPE|DOMAIN|FUNCTION|ROLE|SCHEMA)\b|mood|pair|\bf\("
    changed = any_matches(found.committed_meanwhile(also_before=4), CHANGES_OBJECT)
    return (
        found.difference.symptom is Symptom.OUTCOME
        and changed
        and found.step_matches(of_types)
        and not found.actual_is("40001", "XX000")
    )


@rule("design/schedules.md", "ON CONFLICT without a target refuses a deferrable key there")
def conflict_before_a_deferrable_key(found: Finding, _: Stage) -> bool:
    return (
        found.actual_is("55000")
        and found.step_matches("ON CONFLICT DO NOTHING")
        and found.uses("DEFERRABLE")
    )


@rule("design/schedules.md", "LOCK NOWAIT of a weaker mode than the transaction holds")
def nowait_behind_a_waiter(found: Finding, _: Stage) -> bool:
    if not found.step_matches(r"LOCK \S+ .*NOWAIT") or not found.actual_succeeds():
        return False
    step = found.difference.step
    return any(step.connection in wait.blockers for wait in found.trace.events[-1].waits.values())


@rule("design/schedules.md", "A statement on a partition locks its parent there")
def partition_locks_its_parent(found: Finding, _: Stage) -> bool:
    on_partition = r"^(?!.*PARTITION).*\bt[12]\b"
    return found.only_postgres_waits("relation") and either_side(found, on_partition, DDL)


@rule("design/schedules.md", "PostgreSQL's own XX000")
def internal_error_of_postgres(found: Finding, _: Stage) -> bool:
    return (
        found.expected_is("XX000")
        and not found.actual_is("XX000", "40001")
        and found.difference.actual is not None
    )


def takes_snapshot(trace: reference.Trace, step: Step) -> bool:
    before = trace.transaction(step)[:-1]
    return all(each.matches("^(BEGIN|SAVEPOINT|RELEASE|ROLLBACK TO|LOCK|SET)") for each in before)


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
            or (wait.lock_type == "relation" and takes_snapshot(trace, step))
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


@rule("applications/locks.md", "it runs again on a newer snapshot")
def statement_runs_again(found: Finding, postgres: Stage) -> bool:
    return equals_late_start(found, postgres, ROW_LOCK_TYPES)


@rule("applications/locks.md", "It then sees what the holder has committed")
def newer_snapshot_after_a_table_lock(found: Finding, postgres: Stage) -> bool:
    differs_in_rows = found.difference.symptom in (
        Symptom.RESULT,
        Symptom.STATE,
    ) or found.expected_is("40001")
    return differs_in_rows and equals_late_start(found, postgres, (*ROW_LOCK_TYPES, "relation"))
