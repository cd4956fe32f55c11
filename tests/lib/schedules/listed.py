"""Recognises the differences from PostgreSQL that the manual lists."""

import itertools
import re

from . import accidents, replays
from .compare import Symptom
from .finding import DDL, Finding
from .reference import ROW_LOCK_TYPES
from .replays import Player, equals_late_start
from .rules import (
    ADDS_KEY,
    BUILDS_INDEX,
    CHANGES_OBJECT,
    LOCKS_ROWS,
    REWRITES,
    SEVERAL_ROWS,
    WRITES,
    Rule,
    Rules,
    any_matches,
    either_side,
)

RULES = Rules(accidents.RULES)
rule = RULES.add


def rule_for(finding: Finding, player: Player) -> Rule | None:
    """Returns the rule that explains the difference, or the wait that it follows from."""
    if direct := next((each for each in RULES if each.applies(finding, player)), None):
        return direct
    wait = replays.underlying_wait(finding, player)
    return wait and rule_for(wait, player)


def fails_on_old_snapshot(found: Finding) -> bool:
    return found.actual_is("40001") and found.keeps_snapshot()


@rule(
    "applications/locks.md", "has committed a conflicting lock, but no change, since its snapshot"
)
def lock_committed_since_the_snapshot(found: Finding, _: Player) -> bool:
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
def key_freed_since_the_snapshot(found: Finding, _: Player) -> bool:
    frees_key = any_matches(found.committed_meanwhile(), r"\bDELETE\b|SET (id|b) =")
    return fails_on_old_snapshot(found) and found.step_matches(ADDS_KEY) and frees_key


@rule(
    "applications/transactions.md",
    "Another transaction changed the same row, unique key or table definition first.",
)
def definition_changed_since_the_snapshot(found: Finding, _: Player) -> bool:
    return fails_on_old_snapshot(found) and any_matches(found.committed_meanwhile(), DDL)


@rule("applications/transactions.md", "fails with 40001 if others changed the rows in between")
def rows_changed_before_a_migration(found: Finding, _: Player) -> bool:
    changed = any_matches(found.committed_meanwhile(), WRITES)
    # With the whole table locked, a changed row shows only at COMMIT.
    fails = found.actual_is("40001") or found.expected_is("40001")
    # So a validation goes by the rows of the snapshot.
    violations = ("23502", "23503", "23505", "23514")
    fails |= found.step_matches(DDL) and (
        found.expected_is(*violations) or found.actual_is(*violations)
    )
    return fails and found.keeps_snapshot() and changed and any_matches(found.own_steps(), DDL)


@rule("concepts.md", "`serializable` certifies every read")
def serializable_certifies_every_read(found: Finding, _: Player) -> bool:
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
def duplicate_of_a_locked_row(found: Finding, _: Player) -> bool:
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
def write_by_key_to_a_row_that_just_changed(found: Finding, _: Player) -> bool:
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
def index_builds_take_share_row_exclusive(found: Finding, _: Player) -> bool:
    if found.only_borealis_waits("relation"):
        return either_side(found, BUILDS_INDEX, f"{BUILDS_INDEX}|IN SHARE MODE")
    # PostgreSQL's REINDEX also locks the index against readers.
    return found.only_postgres_waits("index") and either_side(found, "^REINDEX", "")


@rule("applications/locks.md", "GRANT, REVOKE and ALTER INDEX take SHARE UPDATE EXCLUSIVE")
def grants_lock_the_table(found: Finding, _: Player) -> bool:
    return found.only_borealis_waits("relation") and either_side(
        found, r"^((GRANT|REVOKE) \w+ ON|ALTER INDEX)", f"{DDL}|^(LOCK|ANALYZE|DO .*LOCK)"
    )


@rule(
    "applications/locks.md",
    "The second waits, as in PostgreSQL, but then gets 42P07 or 42710 instead of 23505.",
)
def same_name_twice(found: Finding, _: Player) -> bool:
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
def first_child_waits_for_writers(found: Finding, _: Player) -> bool:
    return found.only_borealis_waits("relation") and either_side(
        found, r"\bINHERITS? ", f"{WRITES}|^LOCK"
    )


@rule("applications/locks.md", "a rewrite on the tables that reference the rewritten one")
def rewrite_locks_referencing_tables(found: Finding, _: Player) -> bool:
    if not (found.only_borealis_waits("relation") and found.uses("REFERENCES")):
        return False
    alters_child = rf"({DDL}|^(LOCK|ANALYZE)).*\b(c|dup)\b"
    writes_child = r"\b(INTO|UPDATE|DELETE FROM|COPY) (c|dup)\b"
    return either_side(found, f"{REWRITES}|^REINDEX", alters_child) or either_side(
        found, "^REINDEX", writes_child
    )


@rule("applications/locks.md", "Two transactions change one role, schema, type or function")
def objects_are_locked(found: Finding, _: Player) -> bool:
    return found.only_borealis_waits("relation") and either_side(found, CHANGES_OBJECT, DDL)


@rule("applications/locks.md", "may find that out before a lock where PostgreSQL does after it")
def fails_before_or_after_a_wait(found: Finding, _: Player) -> bool:
    step, answer = found.difference.step, found.difference.expected or found.difference.actual
    if found.only_borealis_waits("tuple"):
        several_rows = re.search(SEVERAL_ROWS, step.text()) is not None
        return found.expected_is("40001") or (several_rows and answer.outcome.startswith("23"))
    if found.only_postgres_waits("transactionid"):  # for the name of the index
        return found.step_matches("^(ALTER TABLE|CREATE) .*UNIQUE") and found.actual_is("23505")
    if not (found.only_borealis_waits("relation") or found.only_postgres_waits("relation")):
        return False
    answers = found.trace.answers()
    skipped = any(
        each.matches("IF NOT EXISTS dup AS .* FROM v") and str(answers.get(each)) == "CREATE TABLE AS"
        for each in found.blocking_steps()
    )
    skipped |= found.step_matches("IF NOT EXISTS") and str(answer) == "CREATE TABLE AS"
    # None of these is the outcome of a wait. A query must not fail by a definition before its lock.
    refused = answer.outcome.startswith(("42", "2BP", "0A", "23503"))
    return skipped or (
        refused and (found.step_matches(f"{DDL}|^PREPARE") or not found.difference.actual)
    )


@rule("applications/locks.md", "may take them in another order")
def waiter_holds_other_locks(found: Finding, player: Player) -> bool:
    """Tests that the systems agree without the statements that were waiting at the time."""
    waiters = list(replays.other_waiters(found))
    deadlock = found.expected_is("40P01") or found.actual_is("40P01")
    refused = found.step_matches("NOWAIT|SKIP LOCKED")
    if not waiters or not (found.wait() or deadlock or refused):
        return False
    # Otherwise each waiter needs one lock, and a difference is a fault of the queue.
    several = found.uses(
        r"PARTITION|REFERENCES|INHERIT|: (GRANT|REVOKE|REINDEX|(CREATE|ALTER) (UNIQUE )?INDEX)"
        "|IF NOT EXISTS dup AS .* FROM v"
    ) or any_matches(
        waiters, rf"{WRITES}|{LOCKS_ROWS}|^(DROP TRIGGER|REINDEX)|\b[vwm]\b"
    )
    if not several:
        return False
    other = replays.without_waiters(found, player)
    return other is None or (not other.wait() and rule_for(other, player) is not None)


@rule("applications/differences.md", "computes and locks its rows at DECLARE")
def cursor_locks_at_declare(found: Finding, _: Player) -> bool:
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
def cursor_outlives_a_migration(found: Finding, _: Player) -> bool:
    return found.expected_is("55006") and "active queries" in str(found.difference.expected)


@rule("applications/partitions.md", "DETACH CONCURRENTLY has no pending state.")
def detach_has_no_pending_state(found: Finding, _: Player) -> bool:
    return found.expected_is("55000") and "detach" in str(found.difference.expected).lower()


@rule("applications/sessions.md", "An invalid unique index still")
def invalid_index_is_maintained(found: Finding, _: Player) -> bool:
    failed_build = any(
        step.matches("UNIQUE INDEX CONCURRENTLY") and answer.outcome == "23505"
        for step, answer in found.trace.answers().items()
    )
    return failed_build and (found.only_borealis_waits("tuple") or found.actual_is("23505"))


@rule("applications/differences.md", "A unique constraint is checked after all rows of an UPDATE")
def uniqueness_is_checked_last(found: Finding, _: Player) -> bool:
    if found.step_matches(r"advisory_\w+\(3\)") and found.difference.symptom is Symptom.RESULT:
        return any(
            step.matches("RETURNING pg_try") and answer.outcome == "23505"
            for step, answer in found.trace.answers().items()
        )
    return (
        found.expected_is("23505")
        and found.actual_succeeds()
        and found.step_matches(r"^UPDATE \w+ SET (a = a|b = b) \+ .*BETWEEN")
    )


@rule(
    "applications/sessions.md", "DROP INDEX CONCURRENTLY and VALIDATE CONSTRAINT run beside writes"
)
def concurrent_index_change_passes_readers(found: Finding, _: Player) -> bool:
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
    "Of several errors in one statement, another may be reported.",
)
def another_violation(found: Finding, _: Player) -> bool:
    violations = ("23502", "23503", "23505", "23514", "44000")
    step = found.difference.step
    several_rows = step is not None and re.search(SEVERAL_ROWS, step.text()) is not None
    for first, *others in (("55006", "42703", "42P07"), ("0A000", "42P07"), ("42P17", "42804")):
        if found.step_matches(DDL) and (found.expected_is(first) or found.actual_is(first)):
            if found.expected_is(*others) or found.actual_is(*others):
                return True
    if found.actual_is("23514") and "moving row" in str(found.difference.expected):
        return True
    return several_rows and found.expected_is(*violations) and found.actual_is(*violations)


@rule("applications/differences.md", "is raised only if the expression is evaluated")
def constant_error_is_not_evaluated(found: Finding, _: Player) -> bool:
    no_rows = str(found.difference.actual) == "UPDATE 0" or found.only_borealis_waits("tuple")
    return found.step_matches("SET d =") and found.expected_is("23514") and no_rows


@rule("applications/locks.md", "A move to another partition is no error.")
def row_has_moved(found: Finding, _: Player) -> bool:
    return found.expected_is("40001") and "another partition" in str(found.difference.expected)


@rule("applications/locks.md", "if its values differ")
def row_has_its_old_values(found: Finding, _: Player) -> bool:
    waits = found.reference.waits()
    drew_first = any(step.matches("SET ver = nextval") for step in waits)
    sets_constant = found.uses(r"SET (a = [\d$]|b = 10|id =|a = \(SELECT)")
    return found.difference.symptom is Symptom.ORDER and drew_first and sets_constant


@rule("applications/transactions.md", "or alters a sequence that has given out values since")
def sequence_has_moved_on(found: Finding, _: Player) -> bool:
    drawn = found.uses("nextval")
    return fails_on_old_snapshot(found) and found.step_matches("^ALTER SEQUENCE") and drawn


@rule("applications/differences.md", "It is refused with 0A000 on an inheritance parent")
def current_of_an_inheritance_parent(found: Finding, _: Player) -> bool:
    return found.actual_is("0A000") and found.step_matches("CURRENT OF") and found.uses("INHERIT")


@rule(
    "applications/differences.md",
    "A `repeatable read` transaction keeps the definitions and privileges of its snapshot",
)
def definitions_of_the_snapshot(found: Finding, _: Player) -> bool:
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


@rule("applications/locks.md", "it runs again on a newer snapshot")
def statement_runs_again(found: Finding, player: Player) -> bool:
    return equals_late_start(found, player, ROW_LOCK_TYPES)


@rule("applications/locks.md", "it sees what the holder has committed")
def newer_snapshot_after_a_table_lock(found: Finding, player: Player) -> bool:
    differs_in_rows = found.difference.symptom in (
        Symptom.RESULT,
        Symptom.STATE,
    ) or found.expected_is("40001")
    return differs_in_rows and equals_late_start(found, player, (*ROW_LOCK_TYPES, "relation"))
