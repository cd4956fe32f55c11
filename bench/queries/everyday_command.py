"""The command `everyday`: short queries for which a plain plan reads a whole table."""

import argparse
import functools

from .database import Database, Query
from .limits import Pair
from .servers import Servers

FACTOR, RUNS = 2, 20
ALLOWANCE_ROWS = 100  # A scan may read ahead by one small batch.

TABLES = """
CREATE TABLE users (id int PRIMARY KEY, country text, city text, email text UNIQUE);
CREATE TABLE events (
    id bigint PRIMARY KEY, user_id int, at timestamptz, kind text, amount numeric(10, 2),
    body text);
INSERT INTO users SELECT g, 'c' || g % 20, 't' || g % 400, 'u' || g || '@example.org'
    FROM generate_series(1, {users}) g;
INSERT INTO events
    SELECT g, (g * 7919::bigint) % {users} + 1,
           timestamptz '2026-01-01 00:00+00' + g * interval '1 min',
           CASE WHEN g % 1000 = 0 THEN 'open' ELSE 'done' END, g % 997, repeat('x', 60)
    FROM generate_series(1, {users} * 20) g;
CREATE INDEX ON events (user_id, at);
CREATE INDEX ON events (at);
CREATE INDEX ON events (id) WHERE kind = 'open';
VACUUM ANALYZE"""

QUERIES = (
    Query("min and max", "SELECT min(at), max(at) FROM events"),
    Query(
        "DISTINCT ON",
        "SELECT DISTINCT ON (user_id) user_id, at FROM events ORDER BY user_id, at LIMIT 10",
    ),
    Query(
        "ordered UNION ALL",
        "SELECT * FROM (SELECT id, at FROM events UNION ALL SELECT id, at FROM events) t"
        " ORDER BY at LIMIT 10",
    ),
    Query(
        "join inside OR",
        "SELECT count(*) FROM events e, users u"
        " WHERE (u.id = e.user_id AND u.city = 't1' AND e.amount < 10)"
        " OR (u.id = e.user_id AND u.city = 't2' AND e.amount > 900)",
    ),
    Query("partial index", "SELECT count(*) FROM events WHERE kind = $1", ("open",)),
)
# Takes a snapshot, which costs Borealis one round trip to the leader, and reads one row.
ROUND_TRIP = Query("round trip", "SELECT id FROM users WHERE id = 1")


def add_options(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    add("action", choices=("run", "load", "explain"))
    add("--size", type=float, default=1, help="1 is 400,000 events")
    add("--measure", choices=("time", "rows"), default="time")


def load(size: float, db: Database) -> None:
    for statement in TABLES.format(users=int(20_000 * size)).split(";"):
        db.execute(statement)


def run(pair: Pair, measure: str) -> bool:
    if measure == "rows":
        pair.require_rows_read("users")
        compare = functools.partial(pair.rows, factor=FACTOR, allowance=ALLOWANCE_ROWS)
    else:
        round_trip = pair.borealis.best_of(ROUND_TRIP, RUNS).ms
        print(f"one round trip: {round_trip:.2f} ms")
        compare = functools.partial(pair.time, runs=RUNS, factor=FACTOR, allowance_ms=round_trip)
    passed = True
    for query in QUERIES:
        expected = pair.postgres.run(query)
        wrong = expected.message or pair.difference(query, expected, pair.borealis.run(query))
        work = compare(query)
        print(f"WRONG {query.name}: {wrong}" if wrong else work, flush=True)
        if wrong or work.share_of_limit > 1:
            print(pair.plans(query))
            passed = False
    return passed


def main(options: argparse.Namespace, servers: Servers) -> bool:
    name = f"everyday_{options.size:g}".replace(".", "_")
    fill = functools.partial(load, options.size)
    if options.action == "load":
        servers.load_given(name, fill)
        return True
    pair = Pair(servers.open_postgres(name, fill), servers.open_borealis(name, fill))
    if options.action == "explain":
        print("\n".join(map(pair.plans, QUERIES)))
        return True
    return run(pair, options.measure)
