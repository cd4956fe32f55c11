"""Runs seeded schema migrations beside clients that write on all writers and never retry.

Each client changes only its own rows, and so knows what they must hold.
"""

import random
import threading
import time
from collections.abc import Callable

from one_server import Client, Database, wait_until
from pgclient import PgError
from processes import Background

SEED_ROWS = 600
# What a client may get while there is no leader, or when a failover has lost its locks.
FAILOVER_ERRORS = ("40001", "57P03", "08007")


def index_differences(client: Client, table: str, column: str, index: str) -> list[str]:
    """Returns the rows in which a scan of the index on `column` differs from the table."""
    through_index = f"SELECT {column}, id FROM {table} WHERE {column} >= 0 ORDER BY {column} LIMIT 99999999"
    if f"using {index} " not in "\n".join(client.column(f"EXPLAIN {through_index}")):
        raise AssertionError(f"{through_index} does not use {index}")
    client.query("BEGIN ISOLATION LEVEL REPEATABLE READ")
    indexed = sorted(map(str, client.query(through_index)[0].rows))
    stored = sorted(map(str, client.query(f"SELECT {column}, id FROM {table}")[0].rows))
    client.query("COMMIT")
    return [] if indexed == stored else sorted(set(indexed) ^ set(stored)) or ["repeated rows"]


class Traffic:
    """One client, which inserts, updates and deletes rows of `item`."""

    def __init__(self, client: Client, number: int, seed: int, tolerated: tuple[str, ...]) -> None:
        self.client, self.tolerated = client, tolerated
        self.random = random.Random(f"{seed}/{number}")
        self.next_value = (number + 1) * 10_000_000
        # By id, the values that the row may have; None stands for no row.
        self.rows: dict[int, set[int | None]] = {}
        self.acknowledged = 0

    def change(self) -> None:
        """Changes a row, in a statement of its own or in a block."""
        self.next_value += 1
        value: int | None = self.next_value
        live = [key for key, values in self.rows.items() if None not in values]
        choice = self.random.random() if live else 0
        key = self.next_value if choice < 0.4 else self.random.choice(live)
        if choice < 0.4:
            sql = f"INSERT INTO item (id, v, u) VALUES ({key}, {value}, {value})"
        elif choice < 0.85:
            sql = f"UPDATE item SET v = {value}, u = {value} WHERE id = {key}"
        else:
            sql, value = f"DELETE FROM item WHERE id = {key}", None
        block = self.random.random() < 0.5
        try:
            for statement in ("BEGIN", sql, "COMMIT") if block else (sql,):
                tag = self.client.query(statement)[0].tag
                assert statement != sql or tag.endswith(" 1"), f"{sql}: {tag}"
        except PgError as error:
            if error.sqlstate not in self.tolerated:
                raise AssertionError(f"{sql}: {error}") from None
            self.client.query("ROLLBACK")
            if error.sqlstate == "08007":
                self.rows.setdefault(key, {None}).add(value)
            return
        self.rows[key] = {value}
        self.acknowledged += 1

    def run(self, stop: threading.Event) -> None:
        while not stop.is_set():
            self.change()
            time.sleep(0.005)


def add_and_backfill(name: str) -> list[str]:
    backfill = f"UPDATE item SET {name} = 1 WHERE {name} IS NULL AND id % 4 = "
    return [
        f"ALTER TABLE item ADD COLUMN {name} int",
        f"ALTER TABLE item ALTER {name} SET DEFAULT 1",
        *(backfill + str(part) for part in range(4)),
        f"ALTER TABLE item ALTER {name} SET NOT NULL",
    ]


def add_volatile_default(name: str) -> list[str]:
    return [f"ALTER TABLE item ADD COLUMN {name} float8 NOT NULL DEFAULT random()"]


def change_type(_name: str) -> list[str]:
    return [f"ALTER TABLE item ALTER v TYPE {kind}" for kind in ("bigint", "int")]


def swap(name: str) -> list[str]:
    return [
        "BEGIN",
        "LOCK TABLE item",
        f"CREATE TABLE {name} (LIKE item INCLUDING DEFAULTS, PRIMARY KEY (id))",
        f"INSERT INTO {name} SELECT * FROM item",
        "DROP TABLE item",
        f"ALTER TABLE {name} RENAME TO item",
        "COMMIT",
    ]


def index(_name: str) -> list[str]:
    return ["DROP INDEX CONCURRENTLY IF EXISTS item_v", "CREATE INDEX CONCURRENTLY item_v ON item (v)"]


def unique_index(_name: str) -> list[str]:
    return [
        "CREATE UNIQUE INDEX CONCURRENTLY IF NOT EXISTS item_u ON item (u)",
        "REINDEX INDEX CONCURRENTLY item_u",
    ]


def blocking_index(_name: str) -> list[str]:
    return ["DROP INDEX IF EXISTS item_v", "CREATE INDEX item_v ON item (v)"]


def constraints(name: str) -> list[str]:
    return [
        f"ALTER TABLE item ADD CONSTRAINT {name} CHECK (v = u) NOT VALID",
        f"ALTER TABLE item VALIDATE CONSTRAINT {name}",
        f"ALTER TABLE item ADD CONSTRAINT {name}_key FOREIGN KEY (kind) REFERENCES kind NOT VALID",
        "BEGIN",
        f"ALTER TABLE item VALIDATE CONSTRAINT {name}_key",
        "COMMIT",
    ]


MIGRATIONS = (
    add_and_backfill,
    add_volatile_default,
    change_type,
    swap,
    index,
    unique_index,
    blocking_index,
    constraints,
)


def migrate(client: Client, statements: list[str], tolerated: tuple[str, ...]) -> None:
    """Runs a migration. A tolerated error abandons it."""
    for statement in statements:
        try:
            client.query(statement)
        except PgError as error:
            if error.sqlstate not in tolerated:
                raise AssertionError(f"{statement}: {error}") from None
            client.query("ROLLBACK")
            return


def check_indexes(client: Client) -> None:
    valid = "SELECT indexrelid::regclass FROM pg_index WHERE indrelid = 'item'::regclass AND indisvalid"
    for name in set(client.column(valid)) & {"item_v", "item_u"}:
        differences = index_differences(client, "item", name[-1], name)
        assert not differences, f"{name} differs from its table: {differences[:10]}"


def check_rows(client: Client, clients: list[Traffic]) -> None:
    stored = {int(key): int(v) for key, v in client.query("SELECT id, v FROM item")[0].rows}
    expected: dict[int, set[int | None]] = {key: {key} for key in range(1, SEED_ROWS + 1)}
    for traffic in clients:
        expected |= traffic.rows
    for key in stored.keys() | expected.keys():
        allowed = expected.get(key, {None})
        assert stored.get(key) in allowed, f"row {key} has {stored.get(key)}, not one of {allowed}"


def run(db: Database, seed: int, count: int, disturb: Callable[[], None] | None = None) -> None:
    """Runs `count` migrations, each kind in turn in a seeded order. `disturb` runs beside each."""
    chance = random.Random(seed)
    tolerated = FAILOVER_ERRORS if disturb else ()
    admins = [db.connect(number) for number in db.cluster.writers]
    admins[0].query(
        "CREATE TABLE kind (id int PRIMARY KEY); INSERT INTO kind VALUES (1);"
        "CREATE TABLE item (id int PRIMARY KEY, v int, u int, kind int DEFAULT 1);"
        f"INSERT INTO item SELECT g, g, g FROM generate_series(1, {SEED_ROWS}) g"
    )
    clients = [Traffic(db.connect(n), n, seed, tolerated) for n in db.cluster.writers]
    stop = threading.Event()
    threads = [Background(lambda traffic=traffic: traffic.run(stop)) for traffic in clients]

    def all_have_written() -> None:
        before = [traffic.acknowledged for traffic in clients]
        wait_until(
            "every client has written",
            lambda: any(thread.error for thread in threads)
            or all(t.acknowledged > b for t, b in zip(clients, before, strict=True)),
        )

    kinds: list[Callable[[str], list[str]]] = []
    try:
        for number in range(count):
            all_have_written()
            kinds = kinds or chance.sample(MIGRATIONS, len(MIGRATIONS))
            kind = kinds.pop()
            print(f"seed {seed}, migration {number}: {kind.__name__}", flush=True)
            fault = Background(disturb) if disturb else None
            migrate(chance.choice(admins), kind(f"m{number}"), tolerated)
            if fault:
                fault.finish()
            check_indexes(admins[0])
        all_have_written()
    finally:
        stop.set()
        for thread in threads:
            thread.finish()
    check_rows(admins[0], clients)
    check_indexes(admins[0])
