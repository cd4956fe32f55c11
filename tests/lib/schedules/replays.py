"""Plays a changed schedule, to test an explanation of a difference."""

import dataclasses
from collections.abc import Collection, Iterable
from typing import Protocol

from . import reference, script
from .compare import Comparison
from .finding import Finding
from .script import Schedule, Step
from .stage import Stage

INTERRUPTED = ("57014", "40P01")


class Player(Protocol):
    theirs: Stage

    def difference(self, schedule: Schedule) -> Finding | None:
        """Plays the schedule on both systems."""


def with_steps(schedule: Schedule, steps: Iterable[Step]) -> Schedule:
    return dataclasses.replace(schedule, steps=tuple(steps))


def other_waiters(found: Finding) -> set[Step]:
    """Returns the other statements that were waiting on PostgreSQL when the difference arose."""
    count = len(found.trace.events)
    if found.difference.step is None or count < 2:
        return set()
    sent = found.trace.events[-1].step
    waits = {*found.reference.events[count - 2].waits, *found.reference.events[count - 1].waits}
    return waits & {*found.reference.events[count - 2].waits, sent} - {found.difference.step}


def without_waiters(found: Finding, player: Player) -> Finding | None:
    """Returns the difference that remains up to the same step if the other waiters are not sent."""
    waiters, schedule = other_waiters(found), found.schedule()
    steps = [step for step in schedule.steps if step not in waiters]
    other = player.difference(with_steps(schedule, steps))
    return other if other and len(other.trace.events) <= len(steps) and other.difference.step else None


def underlying_wait(found: Finding, player: Player) -> Finding | None:
    """Returns the different wait that a deadlock or a refused NOWAIT stands for, if it does."""
    step = found.difference.step
    if step is None:
        return None
    if (found.expected_is("40P01") or found.actual_is("40P01")) and other_waiters(found):
        other = without_waiters(found, player)
    elif (found.expected_is("55P03") or found.actual_is("55P03")) and step.matches("NOWAIT"):
        schedule = found.schedule()
        waiting = dataclasses.replace(step, sql=step.sql.replace(" NOWAIT", ""))
        steps = (waiting if each is step else each for each in schedule.steps)
        other, step = player.difference(with_steps(schedule, steps)), waiting
    else:
        return None
    return other if other and other.difference.step is step and other.wait() else None


def takes_snapshot(trace: reference.Trace, step: Step) -> bool:
    before = trace.transaction(step)[:-1]
    return all(each.matches("^(BEGIN|SAVEPOINT|RELEASE|ROLLBACK TO|LOCK|SET)") for each in before)


def equals_late_start(found: Finding, player: Player, lock_types: tuple[str, ...]) -> bool:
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
    late = [
        step
        for step in trace.played().steps
        if step in waited
        and (answers[step].outcome not in INTERRUPTED if step in answers else step is last)
    ]
    # Starting all of them late may change their order in a queue.
    choices = [late, *([step] for step in reversed(late) if len(late) > 1)]
    return bool(late) and any(equals_if_late(found, player, choice) for choice in choices)


def equals_if_late(found: Finding, player: Player, late: Collection[Step]) -> bool:
    trace, last = found.trace, found.difference.step
    answers = trace.answers()
    # A cancel or a deadlock needs the other waiters, so a plain failure takes its place.
    failed = {step for step, answer in answers.items() if answer.outcome in INTERRUPTED}
    steps: list[Step] = []
    for event in trace.events:
        if event.step not in {*late, *failed} and event.step.protocol is not script.Protocol.CANCEL:
            steps.append(event.step)
        steps += [Step(step.connection, "SELECT 1 / 0") for step in event.answers if step in failed]
        steps += [step for step in event.answers if step in late]
    steps += [step for step in late if step not in answers]
    other = reference.record(player.theirs, with_steps(trace.schedule, steps))
    if last in failed or (found.wait() and (last in other.waits()) == (last in answers)):
        return False
    comparison, expected = Comparison(), other.answers()
    if any(
        step not in expected or comparison.of_answers(expected[step], answer)
        for step, answer in answers.items()
        if step not in failed
    ):
        return False
    return not trace.final or not any(comparison.of_states(other.final, trace.final))
