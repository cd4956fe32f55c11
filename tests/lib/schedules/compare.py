"""Replays PostgreSQL's trace on Borealis, and finds the first difference between two traces."""

import dataclasses
import enum
import itertools
import re
from collections.abc import Iterator

from . import state
from .client import Answer
from .objects import SEQUENCE_START
from .reference import Trace
from .script import Step
from .stage import Event, Stage

SEQUENCE_VALUE = re.compile(rf"\b{SEQUENCE_START // 100_000}\d{{5}}\b")


class Symptom(enum.Enum):
    """What differs, the most serious first."""

    CRASH = "crash"
    HANG = "hang"
    SETUP = "setup fails"
    STATE = "final state"
    RESULT = "result"
    ORDER = "sequence order"
    OUTCOME = "SQLSTATE"
    WAITS = "waits"
    GOES_ON = "does not wait"


@dataclasses.dataclass(frozen=True)
class Difference:
    symptom: Symptom
    step: Step | None = None
    expected: Answer | None = None  # None if the step waits
    actual: Answer | None = None
    detail: str = ""


def masked(answer: Answer) -> list[tuple[str, list[int]]]:
    """Returns each row and notice without its sequence values, and those values."""
    texts = ["|".join(row) for row in answer.rows] + list(answer.notices)
    rows = [
        (SEQUENCE_VALUE.sub("#", text), list(map(int, SEQUENCE_VALUE.findall(text))))
        for text in texts
    ]
    # Rows without an order were sorted with their sequence values, which may differ.
    count = len(answer.rows)
    return (
        sorted(rows[:count]) + rows[count:] if any(values for _, values in rows[:count]) else rows
    )


class Comparison:
    """Compares answers in turn. Sequence values may have other gaps, but not another order."""

    def __init__(self) -> None:
        self.pairs: set[tuple[int, int]] = set()

    def of_answers(self, expected: Answer, actual: Answer) -> Symptom | None:
        if expected.error or actual.error:
            return None if expected.outcome == actual.outcome else Symptom.OUTCOME

        def visible(answer: Answer) -> object:
            return answer.outcome, answer.columns, [text for text, _ in masked(answer)]

        if visible(expected) != visible(actual):
            return Symptom.RESULT
        for (_, theirs), (_, ours) in zip(masked(expected), masked(actual), strict=True):
            self.pairs.update(zip(theirs, ours, strict=True))
        rising = all(a < c and b < d for (a, b), (c, d) in itertools.pairwise(sorted(self.pairs)))
        return None if rising else Symptom.ORDER

    def of_events(self, expected: Event, actual: Event) -> Iterator[Difference]:
        # The step that was sent comes first: what happens to the others follows from it.
        for step in dict.fromkeys([expected.step, *expected.answers, *expected.waits]):
            theirs, ours = expected.answers.get(step), actual.answers.get(step)
            if theirs and ours:
                symptom = self.of_answers(theirs, ours)
            else:
                symptom = Symptom.WAITS if theirs else Symptom.GOES_ON if ours else None
            if symptom:
                yield Difference(symptom, step, theirs, ours)

    def of_states(
        self, expected: dict[str, Answer], actual: dict[str, Answer]
    ) -> Iterator[Difference]:
        for part in expected | actual:
            theirs, ours = expected.get(part, Answer("absent")), actual.get(part, Answer("absent"))
            if symptom := self.of_answers(theirs, ours):
                yield Difference(
                    symptom if symptom is Symptom.ORDER else Symptom.STATE, None, theirs, ours, part
                )


def first_difference(stage: Stage, reference: Trace, trace: Trace) -> Difference | None:
    """Plays the reference's steps up to the first difference, and records them in `trace`."""
    if (answer := stage.set_up(reference.schedule.setup)).error:
        return Difference(Symptom.SETUP, actual=answer)
    comparison = Comparison()
    for expected in reference.events:
        trace.events.append(stage.play(expected.step, expected))
        if difference := next(comparison.of_events(expected, trace.events[-1]), None):
            return difference
    trace.final = state.read(stage, reference.schedule)
    return next(comparison.of_states(reference.final, trace.final), None)
