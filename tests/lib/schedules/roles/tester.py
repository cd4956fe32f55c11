"""Runs the schedules of one mode, counts their differences, and shrinks one of each kind."""

import collections
import dataclasses
import re
import time
from collections.abc import Iterable
from typing import Protocol

from ..script import Schedule, Step


@dataclasses.dataclass(frozen=True)
class Finding:
    kind: str
    is_hole: bool  # Otherwise Borealis is stricter than PostgreSQL, or only different.
    schedule: Schedule  # up to the step that shows it
    evidence: tuple[str, ...]

    def text(self) -> str:
        comments = [f"{'HOLE' if self.is_hole else 'no hole'}: {self.kind}", *self.evidence]
        return "\n".join([self.schedule.text(), *(f"# {line}" for line in comments)])


class Checker(Protocol):
    counts: collections.Counter[str]

    def check(self, schedule: Schedule) -> list[Finding]: ...

    def may_remove(self, line: Step | str) -> bool:
        """Returns whether the verdict stays valid without this step or line of the setup."""


def up_to(schedule: Schedule, step: Step) -> Schedule:
    return dataclasses.replace(schedule, steps=schedule.steps[: schedule.steps.index(step) + 1])


def shrink(checker: Checker, finding: Finding, deadline: float) -> Finding:
    """Removes runs of lines, and then ever shorter runs, while the kind of finding stays."""
    length = len(finding.schedule.steps)
    while length:
        before = finding.schedule
        every: list[Step | str] = [*before.setup, *before.steps[:-1]]
        lines = [line for line in reversed(every) if checker.may_remove(line)]
        for start in range(0, len(lines), length):
            if time.monotonic() > deadline:
                return finding
            part, now = lines[start : start + length], finding.schedule
            setup = tuple(sql for sql in now.setup if sql not in part)
            steps = tuple(step for step in now.steps if step not in part)
            found = checker.check(Schedule(now.name, setup, steps))
            finding = next((other for other in found if other.kind == finding.kind), finding)
        length //= 3 if length > 2 else 2
    return finding


class Tester:
    def __init__(self, checker: Checker) -> None:
        self.checker = checker
        self.findings: dict[str, list[Finding]] = collections.defaultdict(list)  # by kind
        self.counts: collections.Counter[str] = collections.Counter()
        self.seconds = 0.0

    @property
    def holes(self) -> list[Finding]:
        return [one for kind in self.findings.values() for one in kind if one.is_hole]

    def run(self, schedules: Iterable[Schedule], seconds: float = float("inf")) -> None:
        started = time.monotonic()
        for schedule in schedules:
            if time.monotonic() - started > seconds:
                break
            self.checker.counts.clear()
            for finding in self.checker.check(schedule):
                self.findings[finding.kind].append(finding)
            self.counts.update(self.checker.counts, schedules=1)
        self.seconds += time.monotonic() - started

    def report(self, shrink_seconds: float, only: str = "", per_kind: int = 1) -> None:
        """Prints a script for each kind that matches `only`, holes first, and then the counts."""
        deadline = time.monotonic() + shrink_seconds
        kinds = sorted(self.findings.values(), key=lambda k: (not k[0].is_hole, k[0].kind))
        for kind in kinds:
            if re.search(only, f"{'HOLE' * kind[0].is_hole} {kind[0].kind}"):
                for finding in sorted(kind, key=lambda f: len(f.schedule.steps))[:per_kind]:
                    print(shrink(self.checker, finding, deadline).text(), end="\n\n", flush=True)
        for kind in kinds:
            names = ", ".join(list(dict.fromkeys(f.schedule.name for f in kind))[:5])
            print(f"# {len(kind):5} {'HOLE ' * kind[0].is_hole}{kind[0].kind} ({names})")
        counts = ", ".join(f"{name}={count}" for name, count in self.counts.items())
        print(f"# {counts}, holes={len(self.holes)}, seconds={self.seconds:.1f}", flush=True)
