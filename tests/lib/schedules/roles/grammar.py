"""Draws schedules from a file of templates, in which the connections are named after their roles.

== topic                the first topic is part of every schedule
rule:                   adds the lines below it to the rule's alternatives
  text
    more text           a further line of the same alternative

A schedule consists of all alternatives of `setup` and then all of `script`, in their order, and
without empty lines. Within an alternative:

[a|b|]                  one of these texts, in which choices may nest
$rule                   one of the rule's alternatives
$rule*8                 eight of them, each on its own line
$rule@key               the same one wherever the schedule has this rule and key
"""

import collections
import pathlib
import random
import re
from collections.abc import Iterable

from ..script import Schedule, Step

Rules = dict[str, list[str]]
CHOICE = re.compile(r"\[([^][]*)\]")
REFERENCE = re.compile(r"\$([a-z_]+)(?:(@\w+)|\*(\d+))?")


def read(name: str) -> dict[str, Rules]:
    """Returns the rules of each topic in a file beside this one."""
    topics: dict[str, Rules] = {}
    for line in pathlib.Path(__file__).with_name(name).read_text().splitlines():
        if not line or line.lstrip().startswith("#"):
            continue
        if line.startswith("== "):
            rules = topics.setdefault(line[3:], {})
        elif not line.startswith(" "):
            alternatives = rules.setdefault(line.removesuffix(":"), [])
        elif line.startswith("    "):
            alternatives[-1] += "\n" + line.strip()
        else:
            alternatives.append(line.strip())
    return topics


class Draw:
    """The expansion of some topics into one schedule."""

    def __init__(self, source: random.Random, topics: Iterable[Rules]) -> None:
        self.source = source
        self.rules: Rules = collections.defaultdict(list)
        self.remembered: dict[str, str] = {}
        for topic in topics:
            for name, alternatives in topic.items():
                self.rules[name] += alternatives

    def expand(self, text: str) -> str:
        count = 1
        while count:
            text, count = CHOICE.subn(lambda found: self.source.choice(found[1].split("|")), text)
        return REFERENCE.sub(self._resolve, text)

    def _resolve(self, found: re.Match[str]) -> str:
        rule, key, count = found.groups()
        if found[0] in self.remembered:
            return self.remembered[found[0]]
        drawn = (self.expand(self.source.choice(self.rules[rule])) for _ in range(int(count or 1)))
        text = "\n".join(drawn)
        if key:
            self.remembered[found[0]] = text
        return text

    def lines(self, rule: str) -> list[str]:
        text = "\n".join(map(self.expand, self.rules[rule]))
        return [" ".join(line.split()) for line in text.splitlines() if line.strip()]

    def schedule(self, name: str) -> Schedule:
        setup = tuple(self.lines("setup"))
        return Schedule(name, setup, tuple(map(step_of, self.lines("script"))))


def step_of(line: str) -> Step:
    role, sql = line.split(": ", 1)
    return Step(role, sql)


def parse(text: str) -> list[Schedule]:
    """Reads what Schedule.text() has written."""
    schedules = []
    for name, body in re.findall(r"(?ms)^== (.*?)\n(.*?)(?=^== |\Z)", text):
        lines = [step_of(line) for line in body.splitlines() if line and line[0] != "#"]
        setup = tuple(line.sql for line in lines if line.connection == "setup")
        steps = tuple(line for line in lines if line.connection != "setup")
        schedules.append(Schedule(name, setup, steps))
    return schedules
