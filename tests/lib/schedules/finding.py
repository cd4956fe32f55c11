"""Describes a difference: its kind, for grouping, and a script that shows it."""

import dataclasses
import re

from .client import Answer
from .compare import Difference, Symptom
from .reference import Trace
from .script import Schedule, Step
from .stage import Wait

DDL = r"^(CREATE|ALTER|DROP|TRUNCATE|REINDEX|REFRESH|GRANT|REVOKE|COMMENT)|INTO dup|do_put"
VERB = r"(CREATE|DROP|ALTER) (OR REPLACE |UNIQUE |TEMP |MATERIALIZED )*\w+( CONCURRENTLY)?|\w+"


def verb(step: Step) -> str:
    found = re.match(VERB, step.sql)
    words = re.sub("OR REPLACE |UNIQUE |TEMP ", "", found[0]) if found else step.protocol.value
    called = re.search(
        r"\b(do_\w+|\w+_rows|pg_\w+)\(| (AS) SELECT| (ATTACH|DETACH|PARTITION OF) ", step.sql
    )
    return f"{words} {called[called.lastindex or 0]}" if called else words


def outcome(answer: Answer | None) -> str:
    return "waits" if answer is None else answer.outcome if answer.error else "succeeds"


@dataclasses.dataclass(frozen=True)
class Finding:
    difference: Difference
    reference: Trace  # on PostgreSQL
    trace: Trace  # on Borealis, up to the difference

    def step_matches(self, pattern: str) -> bool:
        return self.difference.step is not None and self.difference.step.matches(pattern)

    def uses(self, pattern: str) -> bool:
        return re.search(pattern, self.schedule().text()) is not None

    def expected_is(self, *sqlstates: str) -> bool:
        return outcome(self.difference.expected) in sqlstates

    def actual_is(self, *sqlstates: str) -> bool:
        return outcome(self.difference.actual) in sqlstates

    def actual_succeeds(self) -> bool:
        return self.actual_is("succeeds")

    def isolation(self) -> str:
        return self.reference.isolation(self.difference.step) if self.difference.step else ""

    def keeps_snapshot(self) -> bool:
        return self.isolation() in ("repeatable read", "serializable")

    def wait(self) -> Wait | None:
        """Returns the wait that only one of the systems has."""
        trace = {Symptom.WAITS: self.trace, Symptom.GOES_ON: self.reference}.get(
            self.difference.symptom
        )
        return (
            trace.events[len(self.trace.events) - 1].waits[self.difference.step] if trace else None
        )

    def only_borealis_waits(self, lock_type: str) -> bool:
        return self.difference.symptom is Symptom.WAITS and self.wait().lock_type == lock_type

    def only_postgres_waits(self, lock_type: str) -> bool:
        return self.difference.symptom is Symptom.GOES_ON and self.wait().lock_type == lock_type

    def own_steps(self) -> list[Step]:
        return self.reference.transaction(self.difference.step) if self.difference.step else []

    def blocking_steps(self) -> list[Step]:
        """Returns the steps of the transactions for which only one of the systems waits."""
        wait = self.wait()
        latest = {event.step.connection: event.step for event in self.trace.events}
        return (
            [
                step
                for name in sorted(wait.blockers)
                for step in self.trace.transaction(latest[name])
            ]
            if wait
            else []
        )

    def committed_meanwhile(self, also_before: int = 0) -> list[Step]:
        """Returns what others have committed since the first statement of the step's transaction."""
        own = [step for step in self.own_steps() if not step.matches("^(BEGIN|SAVEPOINT)")]
        sent = [event.step for event in self.trace.events]
        if not own or own[0] not in sent:
            return []
        steps = []
        for event in self.trace.events[max(sent.index(own[0]) - also_before, 0) :]:
            for step, answer in event.answers.items():
                whole = self.trace.transaction(step)
                alone = (
                    len(whole) == 1
                    and not step.matches("^BEGIN")
                    and (not answer.error or step.matches("^CALL|CONCURRENTLY"))
                )
                if step.connection != own[0].connection and (alone or answer.outcome == "COMMIT"):
                    steps += whole
        return steps

    @property
    def kind(self) -> str:
        """Returns a short description, which findings with one cause often share."""
        found = self.difference
        words = [found.symptom.value]
        if found.symptom in (Symptom.STATE, Symptom.ORDER):
            return " ".join([*words, *found.detail.split()[:1] * (found.symptom is Symptom.STATE)])
        serious = found.symptom in (Symptom.CRASH, Symptom.HANG) or self.actual_is("XX000")
        if (
            self.keeps_snapshot()
            and not serious
            and any(step.matches(DDL) for step in self.committed_meanwhile())
        ):
            return f"{words[0]} with a snapshot from before another's DDL"
        if found.step:
            words.append(
                f"at {verb(found.step)}"
                + " with an old snapshot" * (self.keeps_snapshot() and self.actual_is("40001"))
            )
        if wait := self.wait():
            words.append(f"for {wait.lock_type}")
        if found.symptom is Symptom.OUTCOME:
            words.append(
                f"(PostgreSQL {outcome(found.expected)}, Borealis {outcome(found.actual)})"
            )
        return " ".join(words)

    def schedule(self) -> Schedule:
        """Returns the schedule as it was played, up to the difference."""
        played = self.reference.played()
        count = len(self.trace.events) + (self.difference.symptom in (Symptom.CRASH, Symptom.HANG))
        return dataclasses.replace(played, steps=played.steps[:count])

    def script(self) -> str:
        """Returns the schedule's text, with the difference as comments."""
        found, schedule = self.difference, self.schedule()
        lines = dataclasses.replace(schedule, name=f"{schedule.name}: {self.kind}").heading()
        waits = self.reference.waits()
        lines += [step.text(step in waits) for step in schedule.steps]
        notes = [found.step.text()] if found.step else []
        notes += found.detail.splitlines()
        if found.symptom is Symptom.SETUP:
            notes.append(f"Borealis: {found.actual}")
        elif found.expected or found.actual:
            notes += [
                f"PostgreSQL: {found.expected or 'waits'}",
                f"Borealis:   {found.actual or 'waits'}",
            ]
        if found.expected and found.actual and found.symptom is not Symptom.OUTCOME:
            if found.expected.columns != found.actual.columns:
                notes.append(f"columns: {found.expected.columns} and {found.actual.columns}")
        return "\n".join([*lines, *(f"# {note}" for note in notes)])
