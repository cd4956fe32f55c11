r"""Defines a schedule, and reads and writes its text.

== name
setup: sql              runs before the steps; all such lines form one transaction
A: sql                  a step of connection A, by the simple protocol
B& sql                  the same; `&` tells the reader that it waits on PostgreSQL
A: sql \bind 1 2        by the extended protocol, with these parameters
A: sql \prepared 1 2    as a named statement, which is parsed at its first use
A: sql \portal 1 2      in a named portal that returns one row
A: \resume              returns the other rows of that portal
A: sql \copy 1,2 3,4    with these lines as the data of COPY
A: \cancel              cancels the statement in which A waits
A: \victim sql          closes a deadlock, and is the one that looks for it
# text                  a comment
"""

import dataclasses
import enum
import re


class Protocol(enum.Enum):
    SIMPLE = ""
    BIND = "bind"
    PREPARED = "prepared"
    PORTAL = "portal"
    RESUME = "resume"
    COPY = "copy"
    CANCEL = "cancel"


@dataclasses.dataclass(frozen=True, eq=False)
class Step:
    """One request of one connection. Two steps with the same text are different steps."""

    connection: str
    sql: str
    protocol: Protocol = Protocol.SIMPLE
    arguments: tuple[str, ...] = ()
    victim: bool = False

    def text(self, waits: bool = False) -> str:
        words = [self.connection + ("&" if waits else ":"), r"\victim" * self.victim, self.sql]
        if self.protocol is not Protocol.SIMPLE:
            words += ["\\" + self.protocol.value, *self.arguments]
        return " ".join(word for word in words if word)

    def matches(self, pattern: str) -> bool:
        return re.search(pattern, self.sql) is not None


@dataclasses.dataclass(frozen=True)
class Schedule:
    name: str
    setup: tuple[str, ...]
    steps: tuple[Step, ...]

    def heading(self) -> list[str]:
        return [f"== {self.name}", *(f"setup: {sql}" for sql in self.setup)]

    def text(self) -> str:
        return "\n".join([*self.heading(), *(step.text() for step in self.steps)])


def parse_step(line: str) -> Step:
    found = re.fullmatch(r"([A-Z])[:&] (\\victim )?([^\\]*)(?:\\(\w+)(.*))?", line)
    if not found:
        raise ValueError(f"not a step of a schedule: {line}")
    connection, victim, sql, protocol, arguments = found.groups("")
    return Step(connection, sql.strip(), Protocol(protocol), tuple(arguments.split()), bool(victim))


def parse(text: str) -> list[Schedule]:
    schedules = []
    for name, body in re.findall(r"(?ms)^== (.*?)\n(.*?)(?=^== |\Z)", text):
        lines = [line for line in map(str.strip, body.splitlines()) if line and line[0] != "#"]
        setup = [line.removeprefix("setup: ") for line in lines if line.startswith("setup: ")]
        steps = [parse_step(line) for line in lines if not line.startswith("setup: ")]
        schedules.append(Schedule(name, tuple(setup), tuple(steps)))
    return schedules
