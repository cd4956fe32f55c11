"""Workloads in which each writer has rows of its own, and a share of the accesses goes anywhere."""

import abc
import json
from collections.abc import Sequence

from comparison import pgbench, tpcc
from comparison.borealis_system import Borealis
from comparison.generators import Generator
from comparison.settings import Settings
from comparison.system import run
from comparison.workload import expect, range_reads
from postgres import BIN

# All of these are per writer.
BRANCHES, TELLERS, ACCOUNTS, WAREHOUSES = 200, 2000, 10_000, 8
SECONDS_MAX = 600


class Workload(abc.ABC):
    """Keeps the same data for all samples. `total` selects what `acknowledged` adds up to."""

    total: str

    def __init__(self, system: Borealis, settings: Settings, clients: int) -> None:
        self.system, self.settings, self.clients = system, settings, clients

    @abc.abstractmethod
    def load(self, writers: int) -> None: ...

    @abc.abstractmethod
    def generators(self, writers: int, shared_percent: int) -> Sequence[Generator]: ...

    @abc.abstractmethod
    def acknowledged(self, output: str) -> int: ...

    def check(self) -> None:  # noqa: B027
        """Raises BenchError unless the workload's invariants hold."""


class Script(Workload):
    """Draws a key from the writer's own range of each table in `tables`, and runs `script`."""

    tables: tuple[tuple[str, int], ...]
    script: str

    def load(self, writers: int) -> None:
        for table, rows in self.tables:
            self.system.sql(f"""
                CREATE TABLE {table} (id int PRIMARY KEY, balance bigint, filler char(84));
                INSERT INTO {table} SELECT generate_series(1, {rows * writers}), 0, '';
                ANALYZE {table}""")
            reads = "".join(range_reads(table, "balance", "id", rows * writers))
            for writer in range(writers):
                self.system.sql(reads, writer)

    def generators(self, writers: int, shared_percent: int) -> Sequence[Generator]:
        owner = f"CASE WHEN random(1, 100) <= {shared_percent} THEN random(0, {writers - 1})"
        draws = "".join(
            f"\\set {table} random(1, {rows}) + {rows} * {owner} ELSE :home END\n"
            for table, rows in self.tables
        )
        file = self.settings.scratch / "script.sql"
        file.write_text(draws + self.script)
        command = [BIN / "pgbench", "-n", "-M", "prepared", "-f", file, "-c", self.clients]
        command += ["-T", SECONDS_MAX, "-P", 1, "--max-tries=100"]
        return [
            pgbench.Pgbench([*command, "-p", port, f"-Dhome={home}"], self.system.environment())
            for home, port in enumerate(self.system.ports[:writers])
        ]

    def acknowledged(self, output: str) -> int:
        return pgbench.acknowledged(output)


class Update(Script):
    tables = (("counters", ACCOUNTS),)
    script = "UPDATE counters SET balance = balance + 1 WHERE id = :counters;"
    total = "SELECT sum(balance) FROM counters"


class HotRow(Script):
    """Is the control: transactions that all lock one row must not gain from more writers."""

    tables = (("hot", 1),)
    script = "BEGIN;\nUPDATE hot SET balance = balance + 1 WHERE id = 1;\nEND;"
    total = "SELECT sum(balance) FROM hot"


class TpcB(Script):
    tables = (("accounts", ACCOUNTS), ("tellers", TELLERS), ("branches", BRANCHES))
    script = """\\set delta random(-5000, 5000)
        BEGIN;
        UPDATE accounts SET balance = balance + :delta WHERE id = :accounts;
        SELECT balance FROM accounts WHERE id = :accounts;
        UPDATE tellers SET balance = balance + :delta WHERE id = :tellers;
        UPDATE branches SET balance = balance + :delta WHERE id = :branches;
        INSERT INTO journal VALUES (:tellers, :branches, :accounts, :delta, CURRENT_TIMESTAMP);
        END;"""
    total = "SELECT count(*) FROM journal"

    def load(self, writers: int) -> None:
        super().load(writers)
        self.system.sql("CREATE TABLE journal (t int, b int, a int, delta int, at timestamp)")

    def check(self) -> None:
        deltas = self.system.integers("SELECT sum(delta) FROM journal")
        for table, _ in self.tables:
            found = self.system.integers(f"SELECT sum(balance) FROM {table}")
            expect(f"sum of {table}", found, deltas)


class TpcC(Workload):
    """Any share above zero stands for the specification's remote payments and order lines."""

    total = tpcc.TOTALS["orders"]

    def command(self, writers: int) -> list[object]:
        return tpcc.driver_command(self.settings, self.system.ports[:writers], WAREHOUSES * writers)

    def load(self, writers: int) -> None:
        self.system.sql((tpcc.SOURCES / "schema.sql").read_text())
        run([*self.command(writers), "--load"], self.system.environment())
        self.system.analyze(tpcc.TABLES)

    def generators(self, writers: int, shared_percent: int) -> Sequence[Generator]:
        command = [*self.command(writers), "--home", f"--remote={str(shared_percent > 0).lower()}"]
        command += [f"--terminals={self.clients * writers}", f"--duration={SECONDS_MAX}s"]
        return [tpcc.Driver(command, self.system.environment())]

    def acknowledged(self, output: str) -> int:
        return int(json.loads(output.splitlines()[-1])["orders"])

    def check(self) -> None:
        expect("violations of the conditions", tpcc.violated_conditions(self.system, 0), [])


WORKLOADS: dict[str, type[Workload]] = {
    "update": Update,
    "tpcb": TpcB,
    "tpcc": TpcC,
    "hot-row": HotRow,
}
