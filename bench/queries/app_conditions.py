"""Random conditions, whose constants come from rows that exist."""

import dataclasses
import json
import random
from collections.abc import Sequence
from typing import TypeVar

from .app_data import Data, Record
from .app_model import LINKS, TABLES, Link, Table

T = TypeVar("T")

# Marks a constant that may become a parameter. The marks are numbered when the text is complete.
OPEN, CLOSE = "\x01", "\x02"


@dataclasses.dataclass(frozen=True)
class Alias:
    """A table in a FROM clause. Conditions on it prefer the values of one row, `example`."""

    name: str
    table: Table
    example: Record


def constant(value: object) -> str:
    return f"{OPEN}{value}{CLOSE}"


class Conditions:
    """Holds the random state and the aliases of one query."""

    def __init__(self, data: Data, seed: int) -> None:
        self.data, self.random, self.aliases = data, random.Random(seed), 0

    def chance(self, share: float) -> bool:
        return self.random.random() < share

    def pick(self, choices: Sequence[T]) -> T:
        return self.random.choice(choices)

    def word(self, words: str) -> str:
        return self.pick(words.split())

    def alias(self, table: str) -> Alias:
        self.aliases += 1
        return Alias(f"{table[0]}{self.aliases}", TABLES[table], self.pick(self.data.tables[table]))

    def column(self, alias: Alias, words: str = "") -> str:
        return f"{alias.name}.{self.pick(words.split() or alias.table.columns)}"

    def link(self, alias: Alias) -> Link:
        return self.pick([link for link in LINKS if link.source == alias.table.name])

    def values(self, alias: Alias, column: str, count: int) -> list[object]:
        """Returns values that are not null, from rows chosen at random."""
        rows, found = self.data.tables[alias.table.name], list[object]()
        while len(found) < count:
            if (value := self.pick(rows)[column]) is not None:
                found.append(value)
        return found

    def value(self, alias: Alias, column: str) -> object:
        value = alias.example[column]
        if column == "status" and self.chance(0.5):
            return self.word("open open refunded")
        if value is not None and self.chance(0.7):
            return value
        # Among distinct values, the rare ones come up too.
        return self.pick(list(dict.fromkeys(self.values(alias, column, 30))))

    def equality(self, alias: Alias, columns: str) -> str:
        column = self.word(columns)
        name = f"{alias.name}.{column}"
        if self.chance(0.75):
            return f"{name} = {constant(self.value(alias, column))}"
        values = self.values(alias, column, self.pick((2, 3, 5, 20)))
        if self.chance(0.3):
            elements = ",".join(f'"{value}"' for value in values)
            return f"{name} = ANY ({constant('{' + elements + '}')})"
        return f"{name} IN ({', '.join(map(constant, values))})"

    def selective(self, alias: Alias) -> str:
        if alias.table.name == "users" and self.chance(0.3):
            return f"lower({alias.name}.email) = {constant(str(alias.example['email']).lower())}"
        return self.equality(alias, alias.table.selective)

    def inequality(self, alias: Alias) -> str:
        column = self.word(alias.table.ranges)
        name = f"{alias.name}.{column}"
        values = sorted(self.values(alias, column, self.pick((2, 10, 100))))  # type: ignore[type-var]
        low = self.random.randrange(len(values) - 1)
        first, second = constant(values[low]), constant(values[low + 1])
        return self.pick(
            (
                f"{name} {self.word('< <=')} {constant(values[0])}",
                f"{name} {self.word('> >=')} {constant(values[-1])}",
                f"{name} {self.word('< >')} {first}",
                f"{name} BETWEEN {first} AND {second}",
                f"{name} >= {first} AND {name} < {second}",
            )
        )

    def special(self, alias: Alias) -> str:
        """Returns a condition with a pattern, a function, jsonb or nulls."""
        name, row = alias.name, alias.example
        category = self.word(alias.table.categories)
        value = constant(self.value(alias, category))
        choices = [
            f"{self.column(alias)} IS {self.pick(('NULL', 'NOT NULL'))}",
            f"{name}.{category} {self.pick(('<>', 'IS DISTINCT FROM'))} {value}",
            f"coalesce({name}.{category}, {value}) = {value}",
            f"{self.column(alias, alias.table.key)} % 7 = {constant(self.random.randrange(7))}",
        ]
        if alias.table.name == "users":
            theme = constant(f"theme{self.random.randint(1, 30)}")
            choices += [
                f"{name}.profile ->> 'theme' = {theme}",
                f"({name}.profile ->> 'level')::int > {constant(self.random.randint(1, 9))}",
                f"{name}.email {self.word('LIKE ILIKE')} {constant(str(row['email'])[:7] + '%')}",
                f"{name}.country = {constant(row['country'])} AND {self.equality(alias, 'city')}",
            ]
        elif isinstance(payload := row.get("payload"), dict):
            choices += [
                f"{name}.payload @> {constant(json.dumps({'page': payload['page']}))}",
                f"({name}.payload ->> 'ms')::int > {constant(payload['ms'])}",
                f"{name}.at::date = {constant(str(row['at'])[:10])}",
            ]
        return self.pick(choices)

    def simple(self, alias: Alias) -> str:
        """Returns a condition on one table."""
        kind = self.random.random()
        if kind < 0.4:
            return self.equality(alias, alias.table.categories)
        if kind < 0.7:
            return self.inequality(alias)
        return self.special(alias) if kind < 0.9 else self.selective(alias)

    def disjunction(self, aliases: Sequence[Alias]) -> str:
        """Returns an OR whose arms may test different tables."""
        kind = self.pick((self.simple, self.selective))
        both = self.chance(0.4)
        first, second = self.pick(aliases), self.pick(aliases)
        arms = [
            f"({kind(first)} AND {self.simple(second)})" if both else kind(self.pick(aliases))
            for _ in range(self.pick((2, 2, 3)))
        ]
        return f"({' OR '.join(arms)})"

    def correlated(self, outer: Alias) -> tuple[Alias, str]:
        """Returns a related table, and FROM and WHERE clauses for the rows that match `outer`."""
        link = self.link(outer)
        inner = self.alias(link.target)
        where = f"{inner.name}.{link.target_column} = {outer.name}.{link.source_column}"
        if self.chance(0.5):
            where += f" AND {self.simple(inner)}"
        return inner, f"FROM {link.target} {inner.name} WHERE {where}"

    def subquery(self, outer: Alias, depth: int = 0) -> str:
        """Returns a condition with EXISTS, IN, NOT IN, ALL or a scalar sub-select."""
        kind, negation = self.random.random(), self.pick(("", "", "NOT "))
        if kind < 0.45:
            inner, clauses = self.correlated(outer)
            if depth == 0 and self.chance(0.25):
                clauses += f" AND {self.subquery(inner, 1)}"
            elif self.chance(0.15):
                sides = (self.column(alias, alias.table.numbers) for alias in (inner, outer))
                clauses += " AND " + f" {self.word('< > <>')} ".join(sides)
            return f"{negation}EXISTS (SELECT 1 {clauses})"
        if kind < 0.85:
            link = self.link(outer)
            inner = self.alias(link.target)
            column = f"{inner.name}.{link.target_column}"
            rows = f"SELECT {column} FROM {link.target} {inner.name} WHERE {self.simple(inner)}"
            if link.to_many and self.chance(0.2):
                rows += f" GROUP BY 1 HAVING count(*) > {self.random.randint(1, 4)}"
            return f"{outer.name}.{link.source_column} {negation}IN ({rows})"
        if kind < 0.93:
            count = f"(SELECT count(*) {self.correlated(outer)[1]})"
            return f"{count} {self.word('= > <')} {constant(self.random.randint(0, 3))}"
        inner, column = self.alias(outer.table.name), self.word(outer.table.ranges)
        clauses = f"FROM {inner.table.name} {inner.name} WHERE {self.selective(inner)}"
        if self.chance(0.3):
            return f"{outer.name}.{column} > ALL (SELECT {inner.name}.{column} {clauses})"
        extreme = f"(SELECT {self.word('min max')}({inner.name}.{column}) {clauses})"
        return f"{outer.name}.{column} {self.word('= >= <')} {extreme}"
