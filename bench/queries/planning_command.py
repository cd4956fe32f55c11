"""The command `planning`: the time to plan a point query and joins of 12 tables."""

import argparse
import itertools
from collections.abc import Iterable

from .database import Database, Query, drop, recreate
from .servers import Servers

DATABASE = "planning"
TABLES, RUNS = 12, 30
JOIN_LIMIT_MS = 10


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--point-factor", type=float, default=4, help="of PostgreSQL's time")


def load(db: Database) -> None:
    """Creates tables of different sizes, each with a column for every other table."""
    numbers = range(TABLES)
    for table in numbers:
        columns = ", ".join(f"c{n} int" for n in numbers)
        values = ", ".join(f"g % {50 * (n + 1)}" for n in numbers)
        db.execute(f"CREATE TABLE t{table} (id int PRIMARY KEY, {columns})")
        rows = f"generate_series(1, {200 * (table + 1)}) g"
        db.execute(f"INSERT INTO t{table} SELECT g, {values} FROM {rows}")
        db.execute(f"CREATE INDEX ON t{table} (c{(table + 1) % TABLES})")
    db.execute("ANALYZE")


def join(name: str, conditions: Iterable[str]) -> Query:
    tables = ", ".join(f"t{n}" for n in range(TABLES))
    return Query(name, f"SELECT count(*) FROM {tables} WHERE {' AND '.join(conditions)}")


POINT = Query("point query", "SELECT c1 FROM t0 WHERE id = 7")
JOINS = (
    join("chain", (f"t{n - 1}.c{n} = t{n}.id" for n in range(1, TABLES))),
    join("star", (f"t0.c{n} = t{n}.id" for n in range(1, TABLES))),
    join("clique", (f"t{a}.c{b} = t{b}.c{a}" for a, b in itertools.combinations(range(TABLES), 2))),
)


def planning_ms(db: Database, query: Query) -> float:
    """Returns the least "Planning Time". Each text differs, so that no cache holds its plan."""
    texts = (Query(query.name, f"{query.sql} AND t0.c0 <> {-run}") for run in range(1, RUNS + 1))
    return min(float(db.explain_json(text, "SUMMARY")["Planning Time"]) for text in texts)


def measure(uri: str, settings: list[str]) -> dict[Query, float]:
    try:
        with recreate(uri, DATABASE) as db:
            load(db)
        with Database(uri, DATABASE, settings) as db:
            return {query: planning_ms(db, query) for query in (POINT, *JOINS)}
    finally:
        drop(uri, DATABASE)


def main(options: argparse.Namespace, servers: Servers) -> bool:
    theirs = measure(servers.postgres, servers.postgres_settings)
    ours = measure(servers.borealis, servers.borealis_settings)
    print(f"{'planning':12}{'PostgreSQL ms':>15}{'Borealis ms':>13}")
    for query, ms in ours.items():
        print(f"{query.name:12}{theirs[query]:15.3f}{ms:13.3f}")
    point_max = options.point_factor * theirs[POINT]
    return 0 < ours[POINT] <= point_max and all(ours[query] <= JOIN_LIMIT_MS for query in JOINS)
