"""COPY of a million rows into a table with a primary key, and two analytic queries over them."""

import collections
import pathlib
import re
from collections.abc import Callable, Iterator

from postgres import BIN

from .pgbench import acknowledged
from .settings import Settings
from .system import WRITERS, System, run
from .workload import DataSet, Measurement, Trial, Workload, expect, range_reads

LEDGER_ROWS = 1_000_000
BRANCHES, REGIONS = 100, 7
COLUMNS = "(aid int PRIMARY KEY, bid int, abalance int, filler char(84))"


def entries(settings: Settings) -> Iterator[tuple[int, int, int]]:
    """Yields id, branch and balance. The last two are scattered, and half the balances positive."""
    for aid in range(1, settings.rows(LEDGER_ROWS) + 1):
        scattered = aid * 2654435761 % 2**32
        yield aid, scattered // 10007 % BRANCHES + 1, scattered % 10007 - 5003


class Ledger(DataSet):
    """Holds the input file, and the answers that Python computes from it."""

    name = "ledger"

    def __init__(self) -> None:
        self.balances: dict[int, list[int]] = collections.defaultdict(list)  # by branch

    def file(self, settings: Settings) -> pathlib.Path:
        path = settings.scratch / "ledger.tsv"
        if not path.exists():
            self.balances.clear()
            with open(path, "w") as file:
                for aid, branch, balance in entries(settings):
                    file.write(f"{aid}\t{branch}\t{balance}\t{'':84}\n")
                    self.balances[branch].append(balance)
        return path

    def copy(self, system: System, settings: Settings, table: str) -> float:
        """Returns the seconds from sending COPY until its commit is acknowledged."""
        output = system.sql(f"\\timing on\n\\copy {table} FROM '{self.file(settings)}'")
        return float(re.findall(r"Time: ([\d.]+) ms", str(output))[0]) / 1000

    def check(self, system: System, table: str) -> None:
        groups = self.balances.values()
        found = system.integers(f"SELECT count(*), sum(abalance) FROM {table}", WRITERS - 1)
        expect(f"count and sum of {table}", found, [sum(map(len, groups)), sum(map(sum, groups))])

    def load(self, system: System, settings: Settings) -> None:
        system.sql(f"""
            CREATE TABLE ledger {COLUMNS};
            CREATE TABLE branches (bid int PRIMARY KEY, region int);
            INSERT INTO branches SELECT i, i % {REGIONS} FROM generate_series(1, {BRANCHES}) i""")
        self.copy(system, settings, "ledger")
        system.analyze(["ledger", "branches"])

    def warm(self, system: System, settings: Settings, writer: int) -> None:
        last = settings.rows(LEDGER_ROWS)
        system.sql("".join(range_reads("ledger", "abalance", "aid", last)), writer)

    def positive_by_branch(self) -> list[int]:
        answer = []
        for branch, balances in sorted(self.balances.items()):
            if positive := [balance for balance in balances if balance > 0]:
                answer += [branch, len(positive), sum(positive), max(positive)]
        return answer

    def totals_by_region(self) -> list[int]:
        answer = []
        for region in range(REGIONS):
            groups = [group for bid, group in self.balances.items() if bid % REGIONS == region]
            answer += [region, sum(map(len, groups)), sum(map(sum, groups))]
        return answer


LEDGER = Ledger()


class Copy(Workload):
    """Loads a new table in each round. The load of the data set serves as its warm-up."""

    data = LEDGER

    def __init__(self) -> None:
        self.tables: dict[str, list[str]] = {}

    def begin(self, system: System, settings: Settings) -> None:
        self.tables[system.name] = []

    def measure(self, trial: Trial) -> Measurement:
        tables = self.tables[trial.system.name]
        tables.append(f"copy{len(tables) + 1}")
        trial.system.sql(f"CREATE TABLE {tables[-1]} {COLUMNS}")
        meter = trial.meter()
        seconds = LEDGER.copy(trial.system, trial.settings, tables[-1])
        rows = trial.settings.rows(LEDGER_ROWS)
        return Measurement(rate=rows / seconds, done=rows, usage=meter.read())

    def check(self, system: System, settings: Settings) -> None:
        for table in self.tables[system.name]:
            LEDGER.check(system, table)


class Query(Workload):
    """Repeats a query from one client. Only whole queries count, so the run has no window."""

    data = LEDGER

    def __init__(self, sql: str, answer: Callable[[], list[int]]) -> None:
        self.sql, self.answer = sql, answer

    def begin(self, system: System, settings: Settings) -> None:
        self.check(system, settings)

    def measure(self, trial: Trial) -> Measurement:
        script = trial.settings.scratch / "query.sql"
        script.write_text(self.sql + ";\n")
        command = [BIN / "pgbench", "-n", "-f", script, "-T", trial.settings.seconds]
        meter = trial.meter()
        output = run([*command, "-p", trial.ports[0]], trial.system.environment())
        rate = float(re.findall(r"tps = ([\d.]+)", output)[0])
        return Measurement(rate=rate, done=acknowledged(output), usage=meter.read())

    def check(self, system: System, settings: Settings) -> None:
        expect("answer", system.integers(self.sql), self.answer())


GROUP_BY = Query(
    "SELECT bid, count(*), sum(abalance), max(abalance) FROM ledger WHERE abalance > 0"
    " GROUP BY bid ORDER BY bid",
    LEDGER.positive_by_branch,
)
JOIN = Query(
    "SELECT region, count(*), sum(abalance) FROM ledger JOIN branches USING (bid)"
    " GROUP BY region ORDER BY region",
    LEDGER.totals_by_region,
)
