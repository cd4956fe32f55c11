"""Plays a schedule on PostgreSQL, and adjusts it so that it has only one possible outcome."""

import dataclasses
import itertools

from . import state
from .client import Answer
from .script import Protocol, Schedule, Step
from .stage import Event, Hang, Stage, Wait, has_cycle

ROW_LOCK_TYPES = ("transactionid", "tuple")
GIVES_UP_NAME = r"^DROP TABLE t\b|^ALTER TABLE \S+ (RENAME TO|SET SCHEMA)"
# PostgreSQL gives the first lock of these up again, so the next waiter overtakes them.
LOCKS_BRIEFLY = r"^ANALYZE|do_rowtype|_rows\("
PLAIN_READ = r"^(SELECT|TABLE|COPY \()(?!.*(\bFOR\b|\bINTO\b|nextval|advisory|\bdo_\w+\())"


class InvalidSetup(Exception):
    """PostgreSQL refuses the schedule's setup."""


@dataclasses.dataclass
class Trace:
    """All that was observed of one schedule on one system."""

    schedule: Schedule
    events: list[Event] = dataclasses.field(default_factory=list)
    final: dict[str, Answer] = dataclasses.field(default_factory=dict)

    def played(self) -> Schedule:
        """Returns the schedule with the steps in the order in which they were sent."""
        return dataclasses.replace(self.schedule, steps=tuple(event.step for event in self.events))

    def answers(self) -> dict[Step, Answer]:
        return {step: answer for event in self.events for step, answer in event.answers.items()}

    def waits(self) -> dict[Step, Wait]:
        """Returns the first wait of each step that waited."""
        return {step: wait for event in reversed(self.events) for step, wait in event.waits.items()}

    def transaction(self, step: Step) -> list[Step]:
        """Returns the steps of the step's transaction, up to the step itself."""
        steps: list[Step] = []
        for event in self.events:
            if (
                event.step.connection == step.connection
                and event.step.protocol is not Protocol.CANCEL
            ):
                steps = [*steps, event.step] if event.in_block else [event.step]
            if event.step is step:
                break
        return steps

    def isolation(self, step: Step) -> str:
        first = self.transaction(step)[0]
        levels = ("REPEATABLE READ", "SERIALIZABLE")
        return next((level.lower() for level in levels if first.matches(level)), "read committed")


def may_race(waits: dict[Step, Wait], trace: Trace) -> bool:
    """Returns whether two waiters could be woken together, and then affect each other."""
    latest = {event.step.connection: event.step for event in trace.events}
    holders = {name for wait in waits.values() for name in wait.blockers}
    name_passes_on = len(waits) > 1 and any(
        step.matches(GIVES_UP_NAME) for name in holders for step in trace.transaction(latest[name])
    )

    def queues_behind(step: Step, other: Step) -> bool:
        # Waiters compete again for a row's new version, and for the table that has got the name.
        return (
            other.connection in waits[step].blockers
            and waits[step].lock_type not in ROW_LOCK_TYPES
            and not name_passes_on
            and not other.matches(LOCKS_BRIEFLY)
        )

    return has_cycle(waits) or not all(
        queues_behind(a, b)
        or queues_behind(b, a)
        or (a.matches(PLAIN_READ) and b.matches(PLAIN_READ))
        for a, b in itertools.combinations(waits, 2)
    )


def next_step(stage: Stage, remaining: list[Step], trace: Trace) -> Step | None:
    """Takes the next step that can be sent. The steps of a waiting connection are put off."""
    waits = trace.events[-1].waits if trace.events else {}
    waiting = {step.connection for step in waits}
    latest = next((event.step for event in reversed(trace.events) if event.step in waits), None)
    if latest and may_race(waits, trace):
        cancel = Step(latest.connection, "", Protocol.CANCEL)
        return remaining.pop(0) if remaining and remaining[0].text() == cancel.text() else cancel
    for step in list(remaining):
        cancels = step.protocol is Protocol.CANCEL
        if cancels or step.connection not in waiting:
            remaining.remove(step)
            if cancels == (step.connection in waiting):
                return step
    for name in sorted(stage.used - waiting):
        if stage.in_block(name):
            return Step(name, "COMMIT")
    return Step(latest.connection, "", Protocol.CANCEL) if latest else None


def closes_deadlock(event: Event) -> bool:
    if answer := event.answers.get(event.step):
        return answer.outcome == "40P01"
    types = {wait.lock_type for wait in event.waits.values()}
    # In a mixed cycle Borealis ends a wait for a row or table, so this step is not its victim.
    mixed = (
        event.step in event.waits
        and event.waits[event.step].lock_type == "advisory"
        and len(types) > 1
    )
    return event.step in event.waits and has_cycle(event.waits) and not mixed


def record(stage: Stage, schedule: Schedule, spared: frozenset[int] = frozenset()) -> Trace:
    """Plays the schedule to its end: open blocks are committed and endless waits cancelled.

    The steps at the positions `spared` are cancelled even if they seem to close a deadlock."""
    if (answer := stage.set_up(schedule.setup)).error:
        raise InvalidSetup(f"{schedule.name}: {answer}")
    trace, remaining = Trace(schedule), list(schedule.steps)
    while step := next_step(stage, remaining, trace):
        event = stage.play(step)
        position = len(trace.events)
        if closes_deadlock(event) and not step.victim and position not in spared:
            steps = (*trace.played().steps, dataclasses.replace(step, victim=True), *remaining)
            try:
                return record(stage, dataclasses.replace(schedule, steps=steps), spared)
            except Hang:
                # PostgreSQL looks for a deadlock only once, and that has not ended the step.
                return record(stage, schedule, spared | {position})
        trace.events.append(event)
    trace.final = state.read(stage, schedule)
    return trace
