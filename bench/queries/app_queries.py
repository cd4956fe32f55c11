"""Generates the queries that applications and their ORMs send. A seed determines one query.

Each query has one valid result, up to the order of rows that answers.py allows for.
"""

import re

from .app_conditions import CLOSE, OPEN, constant
from .app_data import Data
from .app_joins import Joins, Source, key_of
from .app_model import LINKS
from .database import Query

REVERSED = {
    "": " DESC",
    " DESC": "",
    " DESC NULLS LAST": " NULLS FIRST",
}
Order = list[tuple[str, str]]  # Expressions with their directions.


def select_list(columns: list[str]) -> str:
    return ", ".join(f"{column} AS c{n}" for n, column in enumerate(columns, 1))


def order_list(order: Order) -> str:
    return ", ".join(column + direction for column, direction in order)


def checksum(sql: str, columns: int) -> str:
    """Reduces a result that may be large to one row that depends on all of its values."""
    values = ", ".join(f"c{n}" for n in range(1, columns + 1))
    return f"SELECT count(*), sum(hashtext(concat_ws('|', {values}))) FROM ({sql}) result"


class Generator(Joins):
    def columns(self, source: Source) -> list[str]:
        aliases = self.pick((source.aliases, source.aliases, [source.root]))
        columns = [self.column(self.pick(aliases)) for _ in range(self.random.randint(1, 4))]
        if self.chance(0.1):
            inner, clauses = self.correlated(self.pick(aliases))
            value = self.pick(("count(*)", f"max({self.column(inner, inner.table.ranges)})"))
            columns.append(f"(SELECT {value} {clauses})")
        if self.chance(0.08):
            columns.append(f"CASE WHEN {self.simple(self.pick(aliases))} THEN 1 ELSE 0 END")
        return columns + source.extra_columns

    def order(self, source: Source) -> Order:
        """Returns a sort order, often that of an index, of a part of one, or its reverse."""
        alias = self.pick((source.root, source.root, self.pick(source.aliases)))
        if self.chance(0.45):
            return [(self.column(alias, alias.table.ranges), self.pick(("", " DESC")))]
        listed = self.pick((*alias.table.index_orders, alias.table.key.replace(" ", ", ")))
        items = [item.partition(" ") for item in listed.split(", ")]
        if len(items) > 1 and self.chance(0.4):
            leading = items.pop(0)[0]
            if self.chance(0.8):
                source.conditions.append(self.equality(alias, leading))
        reverse = self.chance(0.4)
        return [
            (f"{alias.name}.{name}", REVERSED[space + rest] if reverse else space + rest)
            for name, space, rest in items
        ]

    def total_order(self, source: Source, order: Order) -> Order:
        direction = self.pick(("", " DESC"))
        return order + [(key, direction) for key in source.key if key not in dict(order)]

    def limit(self, total: bool) -> str:
        """Returns LIMIT. OFFSET and parameters come only with a total order."""
        count = self.pick((1, 10, 20, 50, 200))
        if not total:
            return f"LIMIT {count}"
        offset = f" OFFSET {constant(self.pick((0, 20, 500)))}" if self.chance(0.3) else ""
        return f"LIMIT {constant(count)}{offset}"

    def sorted(self, source: Source, order: Order, columns: list[str]) -> str:
        """Puts the sort keys first in the result, where answers.py can check them."""
        by = order_list([(f"c{n}", direction) for n, (_, direction) in enumerate(order, 1)])
        return f"SELECT {select_list([c for c, _ in order] + columns)} {source} ORDER BY {by}"

    def aggregates(self, source: Source) -> list[str]:
        alias = self.pick(source.aliases)
        choices = [
            "count(*)",
            f"count({self.column(alias)})",
            f"count(DISTINCT {self.column(alias)})",
            f"{self.word('sum avg')}({self.column(alias, alias.table.numbers)})",
            f"{self.word('min max')}({self.column(alias, alias.table.ranges)})",
            f"count(*) FILTER (WHERE {self.simple(alias)})",
        ]
        return self.random.sample(choices, self.random.randint(1, 2))

    def bounded(self, sql: str, columns: int) -> str:
        """Returns a query for the checksum or the first rows of `sql`, which has no ORDER BY."""
        if self.chance(0.3):
            return checksum(sql, columns)
        direction = self.pick(("", "", " DESC"))
        first = self.pick((1, 1, columns))
        numbers = [first, *(n for n in range(1, columns + 1) if n != first)]
        total = self.chance(0.5)
        order = [(f"c{n}", direction) for n in numbers[: None if total else 1]]
        return f"{sql} ORDER BY {order_list(order)} {self.limit(total)}"

    def listing(self) -> str:
        source = self.source()
        columns = self.columns(source)
        if source.small and self.chance(0.5):
            return self.sorted(source, self.order(source), columns)
        sql = f"SELECT {select_list(columns)} {source}"
        return sql if source.small else checksum(sql, len(columns))

    def page(self) -> str:
        source, total = self.source(), self.chance(0.6)
        order = self.total_order(source, self.order(source)) if total else self.order(source)
        return f"{self.sorted(source, order, self.columns(source))} {self.limit(total)}"

    def keyset_page(self) -> str:
        source = self.source(count_max=3)
        root, (operator, direction) = source.root, self.pick(((">", ""), ("<", " DESC")))
        names = list(dict.fromkeys([self.word(root.table.ranges), *root.table.key.split()]))
        columns = [f"{root.name}.{name}" for name in names]
        values = [constant(self.value(root, name)) for name in names]
        condition = f"({', '.join(columns)}) {operator} ({', '.join(values)})"
        if len(names) == 2 and self.chance(0.4):
            tie = f"{columns[0]} = {values[0]} AND {columns[1]} {operator} {values[1]}"
            condition = f"({columns[0]} {operator} {values[0]} OR ({tie}))"
        source.conditions.append(condition)
        order = self.total_order(source, [(column, direction) for column in columns])
        return f"{self.sorted(source, order, self.columns(source))} {self.limit(True)}"

    def totals(self) -> str:
        source = self.source()
        if self.chance(0.2):
            return f"SELECT EXISTS (SELECT 1 {source})"
        return f"SELECT {', '.join(self.aggregates(source) + ['count(*)'])} {source}"

    def extremes(self) -> str:
        source = self.source(count_max=self.pick((1, 1, 2)))
        column = self.order(source)[0][0]
        functions = self.pick((["min"], ["max"], ["min", "max"]))
        return f"SELECT {', '.join(f'{name}({column})' for name in functions)} {source}"

    def groups(self) -> str:
        source = self.source()
        alias = self.pick(source.aliases)
        keys = self.pick(
            (
                [self.column(alias, alias.table.categories)],
                [self.column(alias, alias.table.categories), self.column(source.root)],
                [self.column(alias, alias.table.selective)],
                key_of(source.root),
            )
        )
        columns = keys + self.aggregates(source)
        sql = f"SELECT {select_list(columns)} {source} GROUP BY {', '.join(keys)}"
        if self.chance(0.2):
            sql += f" HAVING count(*) > {constant(self.random.randint(1, 5))}"
        return self.bounded(sql, len(columns))

    def distinct(self) -> str:
        source = self.source(count_max=4)
        columns = [column for column, _ in self.order(source)][: self.pick((1, 1, 2))]
        return self.bounded(f"SELECT DISTINCT {select_list(columns)} {source}", len(columns))

    def distinct_on(self) -> str:
        source = self.source(count_max=3)
        order = self.total_order(source, self.order(source))
        sql = self.sorted(source, order, [self.column(source.root)])
        sql = sql.replace("SELECT", "SELECT DISTINCT ON (c1)", 1)
        return checksum(sql, len(order) + 1) if self.chance(0.3) else f"{sql} {self.limit(True)}"

    def set_operation(self) -> str:
        first = self.source(count_max=2)
        table = first.root.table
        names = [self.word(table.ranges), self.pick(table.columns)]
        arms = [first, *(self.source(table.name, 2) for _ in range(self.pick((1, 1, 2))))]
        operator = self.pick(("UNION ALL",) * 4 + ("UNION", "EXCEPT", "INTERSECT"))
        sql = f" {operator} ".join(
            f"SELECT {select_list([f'{arm.root.name}.{name}' for name in names])} {arm}"
            for arm in arms
        )
        if self.chance(0.5):
            sql = f"SELECT * FROM ({sql}) arms"
            if self.chance(0.5):
                sql += f" WHERE c1 >= {constant(self.value(first.root, names[0]))}"
        return self.bounded(sql, 2)

    def window(self) -> str:
        source = self.source(count_max=3)
        root = source.root
        partition = self.column(root, f"{root.table.categories} {root.table.selective}")
        order = order_list(self.total_order(source, self.order(source)))
        number = self.column(root, root.table.numbers)
        function = self.pick(("row_number()", "rank()", f"sum({number})", f"lag({number})"))
        columns = [
            partition,
            number,
            f"{function} OVER (PARTITION BY {partition} ORDER BY {order})",
        ]
        sql = f"SELECT {select_list(columns)} {source}"
        if self.chance(0.5):
            sql = f"SELECT * FROM ({sql}) ranked WHERE c3 <= {constant(self.random.randint(1, 5))}"
        return self.bounded(sql, 3)

    def common_table(self) -> str:
        source = self.source(count_max=3)
        link = self.pick([link for link in LINKS if link.source == source.root.table.name])
        hint = self.pick(("", "", "MATERIALIZED ", "NOT MATERIALIZED "))
        rows = f"SELECT {source.root.name}.{link.source_column} AS k, count(*) AS n {source}"
        other = self.alias(link.target)
        sql = f"SELECT {select_list([self.column(other), 'w.k', 'w.n'])}"
        sql += f" FROM w JOIN {link.target} {other.name} ON {other.name}.{link.target_column} = w.k"
        sql += self.pick(("", f" WHERE {self.simple(other)}", " WHERE n >= (SELECT avg(n) FROM w)"))
        return f"WITH w AS {hint}({rows} GROUP BY 1) {self.bounded(sql, 3)}"

    def join_in_disjunction(self) -> str:
        """Repeats the join's condition in each arm of an OR."""
        outer = self.alias(self.word("users orders items events"))
        link = self.link(outer)
        inner = self.alias(link.target)
        on = f"{inner.name}.{link.target_column} = {outer.name}.{link.source_column}"
        arms = [f"({on} AND {self.simple(outer)} AND {self.simple(inner)})" for _ in range(2)]
        tables = f"{link.source} {outer.name}, {link.target} {inner.name}"
        return f"SELECT count(*) FROM {tables} WHERE {' OR '.join(arms)}"

    def query(self) -> str:
        shapes = {
            self.listing: 18,
            self.page: 24,
            self.keyset_page: 7,
            self.totals: 10,
            self.extremes: 5,
            self.groups: 13,
            self.distinct: 4,
            self.distinct_on: 4,
            self.set_operation: 6,
            self.window: 4,
            self.common_table: 4,
            self.join_in_disjunction: 1,
        }
        return self.random.choices(list(shapes), list(shapes.values()))[0]()


def literal(value: str) -> str:
    return value if re.fullmatch(r"[\d.]+|True|False", value) else f"'{value}'"


def generate(data: Data, seed: int) -> Query:
    """Returns a query. Two in five have parameters in place of their constants."""
    generator = Generator(data, seed)
    sql, bound = generator.query(), generator.chance(0.4)
    parameters: list[str] = []

    def replace(match: re.Match[str]) -> str:
        if not bound:
            return literal(match[1])
        parameters.append(match[1])
        return f"${len(parameters)}"

    sql = re.sub(f"{OPEN}(.*?){CLOSE}", replace, sql)
    return Query(f"seed {seed}", sql, tuple(parameters))
