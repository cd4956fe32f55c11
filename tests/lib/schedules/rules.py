"""Defines a rule that recognises a listed difference, and the patterns that rules share.

Each rule quotes the manual, and tests/schedules/test_checker fails if the quotation is gone. A rule
names both the symptom and the circumstances, so that it hides no fault with the same symptom."""

import dataclasses
from collections.abc import Callable

from .finding import Finding
from .replays import Player
from .script import Step

WRITES = r"\b(INSERT|UPDATE|DELETE|MERGE|FROM STDIN|EXECUTE q|do_\w+)\b"
LOCKS_ROWS = r"FOR (NO KEY |KEY )?(UPDATE|SHARE)|DO UPDATE|do_rowtype"
ADDS_KEY = r"\b(INSERT|FROM STDIN|do_upsert|do_put)\b|SET (id|b) ="
BUILDS_INDEX = r"^(CREATE (UNIQUE )?INDEX|REINDEX \w+) (?!CONCURRENTLY)"
REWRITES = r"^ALTER TABLE \S+ (ALTER \w+ TYPE|ADD .*STORED|.*ADD PRIMARY KEY)|^TRUNCATE"
SEVERAL_ROWS = r"BETWEEN|\), \(|\\copy \S+ \S"  # in the text of a step
CHANGES_OBJECT = r"^(ALTER|DROP|CREATE OR REPLACE) (ROLE|SCHEMA|TYPE|DOMAIN|FUNCTION)|^GRANT \w+ TO"


Test = Callable[[Finding, Player], bool]


@dataclasses.dataclass(frozen=True)
class Rule:
    name: str
    page: str  # under docs/
    quotation: str
    applies: Test


class Rules(list[Rule]):
    def add(self, page: str, quotation: str) -> Callable[[Test], None]:
        """Returns a decorator that makes a rule of a function."""
        return lambda test: self.append(Rule(test.__name__.replace("_", " "), page, quotation, test))


def any_matches(steps: list[Step], pattern: str) -> bool:
    return any(step.matches(pattern) for step in steps)


def either_side(found: Finding, one: str, other: str) -> bool:
    """Returns whether the waiter matches one pattern and a statement of its blockers the other."""
    blocking = found.blocking_steps()
    return any(
        found.step_matches(a) and any_matches(blocking, b) for a, b in ((one, other), (other, one))
    )
