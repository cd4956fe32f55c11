"""Recognises the accidents of PostgreSQL's implementation, which are not behaviour to match."""

from .compare import Symptom
from .finding import DDL, Finding
from .replays import Player
from .rules import CHANGES_OBJECT, Rules, any_matches, either_side

RULES = Rules()
rule = RULES.add


@rule("design/schedules.md", "A session may go by cached catalog entries there")
def outdated_cache_of_postgres(found: Finding, _: Player) -> bool:
    step = found.difference.step
    if step and step.text().endswith(r"dup \prepared") and found.uses("TEMP TABLE"):
        return found.difference.symptom in (Symptom.OUTCOME, Symptom.RESULT)
    if found.expected_is("42P13", "42804") and found.step_matches(r"_rows\(|do_rowtype"):
        return found.uses("(ALTER|DROP) TABLE") and not found.actual_is("40001", "XX000")
    if found.step_matches("::pair") and not found.wait():
        return found.uses("ALTER TYPE pair") and not found.actual_is("40001", "XX000")
    if found.only_postgres_waits("relation"):
        return either_side(found, "::pair", "^ALTER TYPE pair")
    of_types = r"\b(TYPE|DOMAIN|FUNCTION|ROLE|SCHEMA)\b|mood|pair|\bf\("
    changed = any_matches(found.committed_meanwhile(also_before=4), CHANGES_OBJECT)
    return (
        found.difference.symptom is Symptom.OUTCOME
        and changed
        and found.step_matches(of_types)
        and not found.actual_is("40001", "XX000")
    )


@rule("design/schedules.md", "ON CONFLICT without a target refuses a deferrable key there")
def conflict_before_a_deferrable_key(found: Finding, _: Player) -> bool:
    return (
        found.actual_is("55000")
        and found.step_matches("ON CONFLICT DO NOTHING")
        and found.uses("DEFERRABLE")
    )


@rule("design/schedules.md", "of a weaker mode than the transaction holds")
def nowait_behind_a_waiter(found: Finding, _: Player) -> bool:
    if not found.step_matches(r"LOCK \S+ .*NOWAIT|try_advisory.*shared") or not found.actual_succeeds():
        return False
    step = found.difference.step
    return any(step.connection in wait.blockers for wait in found.trace.events[-1].waits.values())


@rule("design/schedules.md", "A statement on a partition locks its parent there")
def partition_locks_its_parent(found: Finding, _: Player) -> bool:
    on_partition = r"^(?!.*PARTITION).*\bt[12]\b"
    return found.only_postgres_waits("relation") and either_side(found, on_partition, DDL)


@rule("design/schedules.md", "The lock on a sequence outlasts ROLLBACK TO there")
def wait_outlasts_savepoint(found: Finding, _: Player) -> bool:
    outlasts = found.only_postgres_waits("virtualxid") or (
        found.only_postgres_waits("relation") and either_side(found, "^ALTER SEQUENCE", "")
    )
    return outlasts and any_matches(
        found.blocking_steps(), "^SAVEPOINT|do_upsert|do_put|^DO .*EXCEPTION"
    )


@rule("design/schedules.md", "although its key is null or unchanged")
def unchanged_key_locks_its_table(found: Finding, _: Player) -> bool:
    if not (found.only_postgres_waits("relation") and found.uses("REFERENCES")):
        return False
    # PostgreSQL checks the key again if the transaction has written the row before.
    steps = [*found.own_steps(), *found.blocking_steps()]
    writes = [step for step in steps if step.matches(r"\b(UPDATE|INTO|COPY|DELETE FROM) c\b")]
    return len(writes) > 1 and any_matches(writes[1:], "UPDATE") and either_side(found, "", DDL)


@rule("design/schedules.md", "locks a row FOR UPDATE there if it assigns a key column")
def key_is_assigned_its_own_value(found: Finding, _: Player) -> bool:
    keeps_key = r"^UPDATE \w+ SET (id|a|b) ="
    shares_key = "FOR KEY SHARE|^(INSERT INTO|UPDATE|COPY|MERGE INTO) c\\b|^COMMIT"
    blocked = found.only_postgres_waits("transactionid") and either_side(found, keeps_key, shares_key)
    refused = found.step_matches("KEY SHARE (NOWAIT|SKIP)") and found.uses(r"SET (id|a|b) =")
    return found.uses("TRIGGER \\w+ BEFORE") and (blocked or refused)


@rule("design/schedules.md", "A foreign key's check is a query there")
def owner_lacks_a_privilege(found: Finding, _: Player) -> bool:
    return (
        found.expected_is("42501")
        and all(map(found.uses, ("OWNER TO", "REVOKE UPDATE", "REFERENCES")))
        and "table t" in str(found.difference.expected)
    )


@rule("design/schedules.md", "PostgreSQL's own XX000")
def internal_error_of_postgres(found: Finding, _: Player) -> bool:
    return (
        found.expected_is("XX000")
        and not found.actual_is("XX000", "40001")
        and found.difference.actual is not None
    )
