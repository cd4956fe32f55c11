"""Compares the work for one query on both servers, as time or as rows touched."""

import dataclasses

from . import answers
from .database import Answer, Database, Plan, Query

REMOVED = ("Filter", "Join Filter", "Index Recheck")
COUNTING = "ANALYZE, TIMING false"


@dataclasses.dataclass(frozen=True)
class Work:
    """Borealis may take `factor` times PostgreSQL's amount plus `allowance`."""

    query: Query
    postgres: float
    borealis: float
    unit: str
    factor: float
    allowance: float

    @property
    def share_of_limit(self) -> float:
        return self.borealis / (self.factor * self.postgres + self.allowance)

    def __str__(self) -> str:
        digits = 2 if self.unit == "ms" else 0
        return (
            f"{self.query.name}: {self.borealis:.{digits}f} {self.unit} against PostgreSQL's "
            f"{self.postgres:.{digits}f}, {self.share_of_limit:.0%} of the limit"
        )


def rows_touched(node: Plan) -> float:
    """Returns the rows that the plan's nodes read, dropped or returned, at least one per loop.

    Borealis reports "Rows Read" as a total. PostgreSQL reports averages per loop.
    """
    per_loop = node.get("Actual Rows", 0) + sum(
        node.get(f"Rows Removed by {r}", 0) for r in REMOVED
    )
    own: float = max(node.get("Rows Read", 0), max(per_loop, 1) * node.get("Actual Loops", 0))
    return own + sum(rows_touched(child) for child in node.get("Plans", []))


def reports_rows_read(node: Plan) -> bool:
    return node.get("Rows Read", 0) > 0 or any(map(reports_rows_read, node.get("Plans", [])))


@dataclasses.dataclass(frozen=True)
class Pair:
    """Sessions on both servers, in databases with the same content."""

    postgres: Database
    borealis: Database

    def require_rows_read(self, table: str) -> None:
        """Fails unless scans report what they read, without which a count would be too low."""
        plan = self.borealis.explain_json(Query("", f"SELECT * FROM {table}"), COUNTING)["Plan"]
        if not reports_rows_read(plan):
            raise SystemExit('EXPLAIN ANALYZE counts no "Rows Read" for a scan')

    def difference(self, query: Query, expected: Answer, actual: Answer) -> str:
        def run(sql: str) -> Answer:
            return self.postgres.run(dataclasses.replace(query, sql=sql))

        return answers.difference(query.sql, expected, actual, run)

    def rows(self, query: Query, factor: float, allowance: float) -> Work:
        theirs, ours = (
            rows_touched(db.explain_json(query, COUNTING)["Plan"])
            for db in (self.postgres, self.borealis)
        )
        return Work(query, theirs, ours, "rows", factor, allowance)

    def time(self, query: Query, runs: int, factor: float, allowance_ms: float) -> Work:
        theirs, ours = (db.best_of(query, runs).ms for db in (self.postgres, self.borealis))
        return Work(query, theirs, ours, "ms", factor, allowance_ms)

    def plans(self, query: Query) -> str:
        theirs, ours = self.postgres.explain(query), self.borealis.explain(query)
        return f"{query}\n-- PostgreSQL\n{theirs}\n-- Borealis\n{ours}\n"
