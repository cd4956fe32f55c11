"""Random FROM and WHERE clauses, along the references between the tables."""

import dataclasses

from .app_conditions import Alias, Conditions
from .app_model import LINKS, Link

ROOTS = "users users users orders orders orders orders events events items products tenants tags"
TABLE_COUNTS = (1, 1, 1, 1, 2, 2, 2, 2, 3, 3, 3, 4, 4, 5, 6, 7, 8)


@dataclasses.dataclass
class Source:
    """The rows that a query selects from."""

    aliases: list[Alias]
    text: str
    key: list[str]  # These columns identify a row.
    conditions: list[str] = dataclasses.field(default_factory=list)
    extra_columns: list[str] = dataclasses.field(default_factory=list)  # Of derived tables.
    small: bool = False  # A condition leaves few rows.

    @property
    def root(self) -> Alias:
        return self.aliases[0]

    def __str__(self) -> str:
        where = f" WHERE {' AND '.join(self.conditions)}" if self.conditions else ""
        return f"FROM {self.text}{where}"


def key_of(alias: Alias) -> list[str]:
    return [f"{alias.name}.{column}" for column in alias.table.key.split()]


class Joins(Conditions):
    def relation(self, alias: Alias) -> str:
        """Returns the table, or a view or sub-select with the same columns and key."""
        table, kind = alias.table.name, self.random.random()
        if table == "orders" and kind < 0.12:
            return f"{self.word('open_orders order_details')} {alias.name}"
        if kind > 0.94:
            inner = self.alias(table)
            rows = f"SELECT * FROM {table} {inner.name} WHERE {self.simple(inner)}"
            if self.chance(0.3):
                rows += f" ORDER BY {', '.join(key_of(inner))} LIMIT {self.pick((5, 100))}"
            return f"({rows}) {alias.name}"
        return f"{table} {alias.name}"

    def join(self, source: Source, outer: Alias, link: Link, kind: str) -> Alias:
        inner = self.alias(link.target)
        on = f"{inner.name}.{link.target_column} = {outer.name}.{link.source_column}"
        tables = {link.source, link.target}
        if tables <= {"users", "orders", "events"} and len(tables) == 2 and self.chance(0.2):
            on += f" AND {inner.name}.tenant_id = {outer.name}.tenant_id"
        if self.chance(0.1 if kind == "JOIN" else 0.3):
            on += f" AND {self.simple(self.pick((inner, inner, inner, outer)))}"
        joined = self.relation(inner)
        source.aliases.append(inner)
        if kind != "JOIN" and self.chance(0.15):
            joined = self.nested(source, inner, joined)
        source.text += f" {kind} {joined} ON {on}"
        if link.to_many or kind in ("RIGHT JOIN", "FULL JOIN"):
            source.key += key_of(inner)
        if kind == "LEFT JOIN" and self.chance(0.12):
            source.conditions.append(f"{key_of(inner)[0]} IS NULL")
        return inner

    def nested(self, source: Source, inner: Alias, text: str) -> str:
        """Returns `text` joined in parentheses with a table that it refers to, if it has one."""
        links = [link for link in LINKS if link.source == inner.table.name and not link.to_many]
        if not links:
            return text
        link = self.pick(links)
        parent = self.alias(link.target)
        source.aliases.append(parent)
        on = f"{parent.name}.id = {inner.name}.{link.source_column}"
        return f"({text} {self.pick(('JOIN', 'LEFT JOIN'))} {self.relation(parent)} ON {on})"

    def derived(self, source: Source) -> None:
        """Joins a grouped or LATERAL sub-select."""
        outer = self.pick(source.aliases)
        name, kind = f"d{self.aliases}", self.pick(("JOIN", "LEFT JOIN"))
        if outer.table.name == "users" and self.chance(0.3):
            source.text += f" {kind} user_totals {name} ON {name}.user_id = {outer.name}.id"
            source.extra_columns += [f"{name}.orders", f"{name}.spent"]
            return
        if self.chance(0.6):
            inner, clauses = self.correlated(outer)
            value = self.column(inner, inner.table.ranges)
            order = ", ".join([value + self.pick(("", " DESC")), *key_of(inner)])
            rows = f"SELECT {value} AS v {clauses} ORDER BY {order} LIMIT 1"
            if self.chance(0.3):
                rows = f"SELECT sum({self.column(inner, inner.table.numbers)}) AS v {clauses}"
            source.text += f" {kind} LATERAL ({rows}) {name} ON true"
        else:
            link = self.link(outer)
            rows = f"SELECT {link.target_column} AS k, count(*) AS v FROM {link.target} GROUP BY 1"
            source.text += (
                f" {kind} ({rows}) {name} ON {name}.k = {outer.name}.{link.source_column}"
            )
        source.extra_columns.append(f"{name}.v")

    def tables(self, root: str, count: int) -> Source:
        """Joins to many rows only along one chain, so no result outgrows the largest table much."""
        finest = self.alias(root)
        source = Source([finest], self.relation(finest), key_of(finest))
        outer_share = self.pick((0, 0, 0.3, 0.9))
        while len(source.aliases) < count:
            outer = self.pick(source.aliases)
            link = self.link(outer)
            if link.to_many and outer is not finest:
                continue
            kind = "JOIN"
            if self.chance(outer_share):
                kind = self.word("LEFT " * 10 + "RIGHT FULL") + " JOIN"
            inner = self.join(source, outer, link, kind)
            finest = inner if link.to_many else finest
        return source

    def source(self, root: str = "", count_max: int = 8) -> Source:
        source = self.tables(root or self.word(ROOTS), min(self.pick(TABLE_COUNTS), count_max))
        if self.chance(0.12):
            self.derived(source)
        aliases = source.aliases
        if self.chance(0.3):
            alias = self.pick((source.root, self.pick(aliases)))
            source.conditions.append(self.selective(alias))
            source.small = all(a.table.name not in ("tenants", "tags") for a in aliases)
        for _ in range(self.pick((0, 0, 1, 1, 1, 2, 2, 3)) - source.small):
            source.conditions.append(self.simple(self.pick(aliases)))
        if self.chance(0.12):
            source.conditions.append(self.disjunction(aliases))
        if self.chance(0.25):
            condition = self.subquery(self.pick(aliases))
            if self.chance(0.12):
                condition = f"({condition} OR {self.simple(source.root)})"
            source.conditions.append(condition)
        self.random.shuffle(source.conditions)
        return source
