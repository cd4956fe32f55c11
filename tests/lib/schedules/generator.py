"""Makes the schedule of a seed.

A schedule uses only a few families, tables and keys, so that its statements meet. Over many seeds
every family meets every other."""

import random
import re
from collections.abc import Sequence

from . import objects
from .families import GROUPS, RESTORING, TABLE_CHANGES, Family, Place
from .script import Protocol, Schedule, Step, parse_step

STEPS = 26
BEGINS = {
    "BEGIN": 12,
    "BEGIN ISOLATION LEVEL REPEATABLE READ": 2,
    "BEGIN ISOLATION LEVEL SERIALIZABLE": 1,
}
TAKES_PARAMETERS = r"(SELECT(?!.* INTO )|INSERT|UPDATE|DELETE|MERGE|WITH)\b"


class Generator:
    """Chooses families and objects for a seed, and then draws transactions from them."""

    def __init__(self, seed: int, replicable: bool = False) -> None:
        self.random = random.Random(seed)
        self.layout = self.random.choice(["plain", "plain", "partitioned", *objects.LAYOUTS])
        self.families: list[Family] = []
        for group, least, most in GROUPS:
            fitting = [
                each
                for each in group.values()
                if self._fits(each) and (each.replicable or not replicable)
            ]
            weights = [each.weight for each in fitting]
            self.families += self.random.choices(
                fitting, weights, k=self.random.randint(least, most)
            )
        wanted = {name for each in self.families for name in each.needs}
        wanted.update(self.random.sample(objects.BACKGROUND, self.random.randint(0, 2)))
        for name, each in reversed(objects.OBJECTS.items()):
            if name in wanted:
                wanted.update(each.needs)
        chosen = [
            objects.LAYOUTS[self.layout],
            *(each for name, each in objects.OBJECTS.items() if name in wanted),
        ]
        self.setup = tuple(self._choose(sql) for each in chosen for sql in each.statements)
        self.targets = [target for each in chosen for target in each.targets]
        # All families that the chosen objects allow, each as often as its weight says.
        self.possible = [
            each
            for group, _, _ in GROUPS
            for each in group.values()
            if wanted.union([self.layout]).issuperset(each.needs)
            for _ in range(round(each.weight))
        ]
        self.hot_key = self.random.randint(1, 3)
        self.protocols = self.random.choice(
            [
                [Protocol.SIMPLE],
                [Protocol.SIMPLE],
                [Protocol.SIMPLE, Protocol.BIND],
                [Protocol.BIND, Protocol.PREPARED],
            ]
        )

    def _fits(self, family: Family) -> bool:
        return all(name == self.layout for name in family.needs if name in objects.LAYOUTS)

    def _choose(self, template: str) -> str:
        count = 1
        while count:
            template, count = re.subn(
                r"\{([^{}]*)\}", lambda m: self.random.choice(m[1].split("|")), template
            )
        return template

    def _relation(self, word: re.Match[str]) -> str:
        others = [name for name in self.targets if name != "v" or word[0] == "@t"]
        return self.random.choice(others) if others and self.random.random() < 0.25 else "t"

    def _number(self, kind: str) -> int:
        if kind == "k":
            return self.hot_key if self.random.random() < 0.65 else self.random.randint(1, 4)
        return (
            self.random.choice((5, 5, 5, 6, 7, self.hot_key))
            if kind == "new"
            else self.random.randint(1, 5)
        )

    def _step(self, connection: str, template: str) -> Step:
        text = re.sub(r"@t(able)?\b", self._relation, self._choose(template))
        protocol = Protocol.SIMPLE if "\\" in text else self.random.choice(self.protocols)
        binds = protocol is not Protocol.SIMPLE and re.match(TAKES_PARAMETERS, text)
        parameters: list[str] = []

        def number(word: re.Match[str]) -> str:
            parameters.append(str(self._number(word[1])))
            return f"${len(parameters)}" if binds else parameters.pop()

        text = re.sub(r"@(k|new|v)\b", number, text)
        if protocol is Protocol.SIMPLE:
            return parse_step(f"{connection}: {text}")
        return Step(connection, text, protocol, tuple(parameters))

    def _statements(
        self, connection: str, unfit: Place, among: Sequence[Family] = ()
    ) -> list[Step]:
        family = self.random.choice(
            [each for each in among or self.families if each.place is not unfit]
        )
        return [self._step(connection, template) for template in family.templates]

    def _begin(self, connection: str) -> Step:
        return Step(connection, self.random.choices(list(BEGINS), list(BEGINS.values()))[0])

    def _end(self, connection: str) -> Step:
        return Step(connection, "COMMIT" if self.random.random() < 0.85 else "ROLLBACK")

    def transaction(self, connection: str) -> list[Step]:
        """Returns a transaction block, or the statements of one family outside a block."""
        if self.random.random() < 0.4:
            return self._statements(connection, unfit=Place.BLOCK)
        steps = [self._begin(connection)]
        for _ in range(self.random.randint(1, 3)):
            statements = self._statements(connection, unfit=Place.ALONE)
            if self.random.random() < 0.15:
                end = self.random.choice(("ROLLBACK TO s", "ROLLBACK TO s", "RELEASE s"))
                statements = [Step(connection, "SAVEPOINT s"), *statements, Step(connection, end)]
            steps += statements
        return [*steps, self._end(connection)]

    def restoring(self, connection: str) -> Step:
        """Returns a statement that undoes what others may have done."""
        return self._step(connection, self.random.choice(RESTORING))

    def interleaving(self, connections: str) -> list[Step]:
        """Returns transactions of all connections, mixed at random."""
        pending: dict[str, list[Step]] = {name: [] for name in connections}
        steps: list[Step] = []
        while len(steps) < STEPS or any(pending.values()):
            name = self.random.choice(connections)
            if not pending[name] and len(steps) < STEPS:
                pending[name] = self.transaction(name)
            if pending[name]:
                steps.append(pending[name].pop(0))
        return steps

    def encounters(self, connections: str) -> list[Step]:
        """Returns blocks that stay open while the others send a statement each."""
        migrations = [
            each
            for each in self.possible
            if each in TABLE_CHANGES.values() and each.place is not Place.ALONE
        ]
        steps: list[Step] = []
        while len(steps) < STEPS:
            holder, *visitors = self.random.sample(
                connections, self.random.randint(2, len(connections))
            )
            among = migrations if self.random.random() < 0.5 else ()
            steps += [self._begin(holder), *self._statements(holder, Place.ALONE, among)]
            for name in visitors:
                if self.random.random() < 0.25:
                    steps += self.transaction(name)
                else:
                    steps += self._statements(
                        name,
                        Place.BLOCK,
                        self.random.choice((self.families, self.possible, self.possible)),
                    )
            if self.random.random() < 0.5:
                steps += self._statements(holder, Place.ALONE)
            steps.append(self._end(holder))
        return steps


def generate(seed: int) -> Schedule:
    generator = Generator(seed)
    connections = "ABCD"[: generator.random.choice((2, 2, 2, 3, 3, 4))]
    shape = generator.random.choice((generator.interleaving, generator.encounters))
    return Schedule(f"seed {seed}", generator.setup, tuple(shape(connections)))
