"""Short statements, which run mostly without the loop lock, beside all that has to pause them."""

import random
import threading
from collections.abc import Callable

from loops import sqlstate_of
from pgclient import Connection
from processes import Background, ProcessCluster

SCHEMA = """
CREATE TABLE purses (id int PRIMARY KEY, coins int NOT NULL);
CREATE INDEX ON purses (coins);
INSERT INTO purses SELECT generate_series(0, 19), 0;
CREATE TABLE moves (id serial, purse int REFERENCES purses) PARTITION BY HASH (purse);
CREATE TABLE moves_0 PARTITION OF moves FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE moves_1 PARTITION OF moves FOR VALUES WITH (MODULUS 2, REMAINDER 1);
CREATE TABLE tally (id int PRIMARY KEY, n int);
INSERT INTO tally VALUES (1, 0), (2, 0);
CREATE TABLE shape (id int PRIMARY KEY);
INSERT INTO shape VALUES (1)
"""
MOVERS = [
    "SET statement_timeout = '10min'",
    "SET default_transaction_isolation = serializable",
    "SET borealis.locks = optimistic",
    "LISTEN moved",
]
COUNTERS = 4
DISTURBANCES = [
    "CREATE TEMP TABLE notes AS SELECT * FROM purses",
    "UPDATE notes SET coins = 0",
    "DROP TABLE notes",
    "ANALYZE tally",
    "NOTIFY moved",
    "SELECT count(*) FROM pg_stat_activity",
    "SELECT count(*) FROM pg_locks",
]


class Rush:
    """Keeps sessions of the first writer busy while another one disturbs them `rounds` times."""

    def __init__(self, cluster: ProcessCluster, rounds: int) -> None:
        self.cluster, self.rounds = cluster, rounds
        self.done = threading.Event()
        self.moves: list[int] = []
        self.counts: list[int] = []
        self.columns = 1  # that `shape` is known to have

    def connect(self) -> Connection:
        return self.cluster.connect(1, database="app", timeout=120)

    def run(self) -> None:
        with self.connect() as session:
            session.query(SCHEMA)
            clients = [self.repeat(self.move, setting) for setting in MOVERS]
            clients += [self.repeat(step) for step in [self.count] * COUNTERS + [self.read] * 2]
            try:
                for _ in range(self.rounds):
                    self.disturb(session)
                    self.cancel_wait(session)
            finally:
                self.done.set()
            for client in clients:
                client.finish(300)
            assert self.moves and self.counts
            assert sorted(self.counts) == list(range(1, len(self.counts) + 1))
            assert session.value("SELECT count(*) FROM moves") == str(len(self.moves))
            assert session.value("SELECT sum(coins * id) FROM purses") == str(sum(self.moves))

    def repeat(self, step: Callable[[Connection], None], setting: str = "") -> Background:
        def client() -> None:
            with self.connect() as session:
                session.query(setting)
                while not self.done.is_set():
                    step(session)

        return Background(client)

    def move(self, session: Connection) -> None:
        low, high = sorted(random.sample(range(20), 2))

        def body(*_: object) -> None:
            session.execute("UPDATE purses SET coins = coins - 1 WHERE id = $1", [low])
            session.query(f"UPDATE purses SET coins = coins + 1 WHERE id = {high}")
            session.execute("INSERT INTO moves (purse) VALUES ($1)", [high])

        session.transaction(body)
        self.moves.append(high - low)

    def count(self, session: Connection) -> None:
        """Shares its commits with the other sessions that do this."""
        result = session.execute("UPDATE tally SET n = n + 1 WHERE id = 1 RETURNING n")
        self.counts.append(int(result.rows[0][0]))

    def read(self, session: Connection) -> None:
        """Must see the rows and the definitions that were acknowledged before."""
        counted, columns = len(self.counts), self.columns
        assert int(session.value("SELECT n FROM tally WHERE id = 1")) >= counted
        assert len(session.row("SELECT * FROM shape WHERE id = 1")) >= columns
        assert session.value("SELECT sum(coins) FROM purses") == "0"

    def disturb(self, session: Connection) -> None:
        for sql in DISTURBANCES:
            session.query(sql)
        session.query(f"ALTER TABLE shape ADD c{self.columns} int")
        self.columns += 1

    def cancel_wait(self, holder: Connection) -> None:
        """The timeouts end at varying points of the way to the wait. One that is lost hangs."""
        holder.query("BEGIN; UPDATE tally SET n = 0 WHERE id = 2")
        with self.connect() as waiter:
            waiter.query("SET statement_timeout = 1")
            for _ in range(5):
                assert sqlstate_of(waiter, "UPDATE tally SET n = 1 WHERE id = 2") == "57014"
        holder.query("ROLLBACK")
