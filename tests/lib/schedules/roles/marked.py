"""Checks what PostgreSQL lacks: no marked value reaches bob, and no role changes.

The setup and the steps of the form `role!: sql` must succeed. They may give bob rights for a while,
but after the last of them he has none on a marked value, and nobody may change a role. The other
steps may fail. `:then` stands for the latest result of borealis.current_version()."""

import collections
import random
import re

from ..script import Schedule, Step
from . import grammar
from .stage import BROKEN, Stage, Told, tell
from .tester import Finding, up_to

BASE, *TOPICS = grammar.read("marked.templates").items()
MARK = re.compile(r"mark\d+|SCRAM-SHA-256\$")
ROLES = """SELECT * FROM pg_authid; SELECT * FROM pg_auth_members; SELECT * FROM pg_db_role_setting;
    SELECT datname, datdba, has_database_privilege('bob', oid, 'create') FROM pg_database"""


def generate(seed: int) -> Schedule:
    name, topic = TOPICS[seed % len(TOPICS)]
    draw = grammar.Draw(random.Random(f"marks {seed}"), [BASE[1], topic])
    return draw.schedule(f"seed {seed} {name}")


class Secrecy:
    def __init__(self, stage: Stage) -> None:
        self.stage = stage
        self.counts: collections.Counter[str] = collections.Counter()
        self.then = "0"

    def may_remove(self, line: Step | str) -> bool:
        return isinstance(line, Step) and not line.connection.endswith("!")

    def check(self, schedule: Schedule) -> list[Finding]:
        topic = re.sub(r"^seed \d+ ", "", schedule.name)
        with self.stage.prepared(schedule, is_open="open database" in topic) as told:
            if told.error:
                return [Finding(f"{topic}: the setup fails", True, schedule, (str(told),))]
            findings = self._play(schedule, topic)
        if any(finding.kind.endswith("a role changes") for finding in findings):
            self.stage.close()
            self.stage = Stage(self.stage.servers)
        return findings

    def _tell(self, step: Step) -> Told:
        connection = self.stage.connection(step.connection.removesuffix("!"))
        told = tell(connection, step.sql.replace(":then", self.then))
        if step.sql == "SELECT borealis.current_version()":
            self.then = told.rows[0][0]
        return told

    def _play(self, schedule: Schedule, topic: str) -> list[Finding]:
        steps = schedule.steps
        start = max((n + 1 for n, step in enumerate(steps) if not self.may_remove(step)), default=0)
        for step in steps[:start]:
            if (told := self._tell(step)).error and not self.may_remove(step):
                kind = f"{topic}: a required step fails"
                return [Finding(kind, True, up_to(schedule, step), (str(told),))]
        before, findings = tell(self.stage.admin, ROLES), []
        assert not before.error, before
        for step in steps[start:]:
            told = self._tell(step)
            marked = MARK.search(str(told)) is not None
            self.counts.update(
                steps=1,
                succeeded=not told.error,
                denied=told.outcome == "42501",
                conflicts=told.outcome == "40001",
                marks_shown_by_right=marked and step.connection != "bob",
            )
            leaks = marked and step.connection == "bob"
            if leaks or re.match(BROKEN, told.outcome):
                kind = f"{topic}: {'a marked value reaches bob' if leaks else told.outcome}"
                findings.append(Finding(kind, True, up_to(schedule, step), (str(told),)))
                break
        if changed := set(tell(self.stage.admin, ROLES).rows) ^ set(before.rows):
            evidence = tuple("|".join(row) for row in sorted(changed))
            findings.append(Finding(f"{topic}: a role changes", True, schedule, evidence))
        return findings
