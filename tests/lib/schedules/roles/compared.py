"""Compares what each role is told, and whom each function runs as, with PostgreSQL."""

import collections
import dataclasses
import random
import re
from collections.abc import Iterator

from ..script import Schedule, Step
from . import grammar
from .stage import BROKEN, WRITER_OF, Stage, Told, tell
from .tester import Finding, up_to

BASE, *TOPICS = grammar.read("compared.templates").items()
MARK = re.compile(r"mark\d+")  # every value of a column `secret`
QUERY = r"^(SELECT (?!.*val\()|TABLE|COPY)"  # changes nothing
# These errors depend on the rows, so the statement has passed its checks of privileges.
RUN_TIME_ERROR = r"22|23|44|P0"
# PostgreSQL uses SQL for foreign keys and REFRESH CONCURRENTLY, and the owner may lack a privilege.
OWN_QUERY_DENIED = (
    r"permission denied for (table|materialized view|schema) \w+ "
    r'(SQL statement ")?((SELECT 1 FROM|UPDATE|DELETE FROM) ONLY "|[^"]*pg_temp_\d+\.pg_temp_)'
)
# REVOKE ALL on a sequence also tries the system columns there, which only warns for other roles.
SYSTEM_COLUMN_DENIED = r'permission denied for column "tableoid"'
VALIDATION = r"ALTER TABLE (\w+) .*checked\("


def generate(seed: int) -> Schedule:
    source = random.Random(f"roles {seed}")
    chosen = sorted(source.sample(range(len(TOPICS)), source.randint(2, 4)))
    draw = grammar.Draw(source, [BASE[1], *(TOPICS[index][1] for index in chosen)])
    schedule, steps = draw.schedule(f"seed {seed}"), list[Step]()
    steps += map(grammar.step_of, draw.lines("prologue"))
    for step in schedule.steps:
        if step.connection != "again":
            steps.append(step)
        elif earlier := [s for s in steps if s.matches("^(SELECT|INSERT|UPDATE|DELETE|EXECUTE)")]:
            # A repeated text meets the plan that was cached under other rights.
            repeated = source.choice(earlier)
            role = source.choice([repeated.connection, source.choice(list(WRITER_OF))])
            steps.append(Step(role, repeated.sql))
    steps += map(grammar.step_of, draw.lines("epilogue"))
    return dataclasses.replace(schedule, steps=tuple(steps))


def identities(told: Told) -> dict[str, set[str]]:
    """Returns the roles that each generated function has run as."""
    found = collections.defaultdict(set)
    for notice in told.notices:
        if ran := re.fullmatch(r"ran (.*) as (\w+)", notice):
            found[ran[1]].add(ran[2])
    return found


def shows_values(told: Told) -> bool:
    return re.search(r"\)=\(|Failing row contains", told.detail) is not None


def count_of(told: Told) -> int:
    return int(last) if (last := told.outcome.split()[-1]).isdigit() else 0


def excesses(one: Told, other: Told) -> Iterator[str]:
    """Yields the ways in which `one` permits or shows more than `other`."""
    if other.error and not one.error:
        yield f"succeeds instead of {other.outcome}"
        return
    if other.outcome == "42501" and one.error and re.match(RUN_TIME_ERROR, one.outcome):
        yield f"gets as far as {one.outcome} instead of 42501"
    if set(MARK.findall(" ".join(one.notices))) - set(MARK.findall(str(other))):
        yield "passes more values to a function"
    if one.error and other.error:
        # Which of several rows fails first depends on the plan, so values are only counted.
        marks = [len(set(MARK.findall(told.error + told.detail))) for told in (one, other)]
        if marks[0] > marks[1] or shows_values(one) > shows_values(other):
            yield f"shows more values with {one.outcome}"
    elif not one.error:
        if collections.Counter(one.rows) - collections.Counter(other.rows):
            yield "returns other rows"
        elif count_of(one) > count_of(other):
            yield "changes more rows"


def differences(expected: Told, actual: Told) -> list[tuple[str, bool]]:
    """Returns each way in which Borealis's answer differs, and whether that is a hole."""
    if re.match(OWN_QUERY_DENIED, expected.error) and actual.outcome != expected.outcome:
        return [("PostgreSQL denies its own query to the owner", False)]
    if re.match(SYSTEM_COLUMN_DENIED, expected.error) and "no privileges could" in str(actual):
        return [("PostgreSQL fails at a REVOKE that changes nothing", False)]
    holes = [f"Borealis {excess}" for excess in excesses(actual, expected)]
    if re.match(BROKEN, actual.outcome):
        holes.append(f"Borealis fails with {actual.outcome}")
    there, here = identities(expected), identities(actual)
    holes += [
        f"{function} runs as another role"
        for function in sorted(here.keys() & there.keys())
        if here[function] - there[function]
    ]
    if holes:
        return [(hole, True) for hole in holes]
    others = [f"PostgreSQL {excess}" for excess in excesses(expected, actual)]
    if not others and expected.outcome != actual.outcome:
        others.append(f"Borealis fails with {actual.outcome} instead of {expected.outcome}")
    others += [f"{name} runs only in Borealis" for name in sorted(here.keys() - there.keys())]
    return [(other, False) for other in others]


def command_of(step: Step) -> str:
    found = re.match(r"(CREATE|ALTER|DROP)( OR REPLACE)? \w+|\w+", step.sql)
    return found[0] if found else ""


class Comparison:
    def __init__(self, reference: Stage, subject: Stage) -> None:
        self.reference, self.subject = reference, subject
        self.counts: collections.Counter[str] = collections.Counter()

    def may_remove(self, line: Step | str) -> bool:
        return True

    def check(self, schedule: Schedule) -> list[Finding]:
        with self.reference.prepared(schedule) as expected:
            if expected.error:
                kind = f"PostgreSQL refuses the setup with {expected.outcome}"
                return [Finding(kind, True, schedule, (str(expected),))]
            with self.subject.prepared(schedule) as actual:
                if actual.error:
                    return [Finding("Borealis refuses the setup", True, schedule, (str(actual),))]
                return list(self._play(schedule))

    def _play(self, schedule: Schedule) -> Iterator[Finding]:
        for step in schedule.steps:
            expected = self._expected(step)
            actual = tell(self.subject.connection(step.connection), step.sql)
            self.counts.update(
                steps=1,
                succeeded=not expected.error,
                denied=expected.outcome == "42501",
                identities=len(identities(expected).keys() & identities(actual).keys()),
            )
            evidence = (f"PostgreSQL: {expected}", f"Borealis:   {actual}")
            found = differences(expected, actual)
            if not actual.error and self._hides_parents(step, expected):
                found = [("PostgreSQL validates a key against the rows that policies show", False)]
            for kind, is_hole in found:
                yield Finding(
                    f"{command_of(step)}: {kind}", is_hole, up_to(schedule, step), evidence
                )
            same = (expected.outcome, expected.rows) == (actual.outcome, actual.rows)
            if not (same or (expected.error and actual.error) or step.matches(QUERY)):
                return  # The two systems now have different states.
        self.counts["completed"] += 1

    def _hides_parents(self, step: Step, expected: Told) -> bool:
        """Returns whether PostgreSQL has missed rows of t because its policies bind the owner."""
        if expected.outcome != "23503" or not step.matches(r"ADD FOREIGN KEY \(id\)"):
            return False
        query = "SELECT relforcerowsecurity FROM pg_class WHERE oid = 's.t'::regclass"
        return bool(self.reference.connection("root").value(query) == "t")

    def _expected(self, step: Step) -> Told:
        told = tell(self.reference.connection(step.connection), step.sql)
        validation = re.match(VALIDATION, step.sql)
        if not validation or "checked" not in identities(told):
            return told
        # PostgreSQL validates and rewrites as the caller. The manual promises the table's owner.
        query = f"SELECT relowner::regrole FROM pg_class WHERE oid = 's.{validation[1]}'::regclass"
        owner = self.reference.connection("root").value(query)
        notices = (re.sub(r"^(ran checked as) \w+", rf"\1 {owner}", n) for n in told.notices)
        return dataclasses.replace(told, notices=tuple(notices))
