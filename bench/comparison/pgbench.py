"""The workloads on pgbench's tables: point selects, updates, TPC-B and a hot row."""

import re
import signal
from collections.abc import Sequence

from postgres import BIN

from .generators import Generator, Progress, measure_window, time_limit
from .settings import Settings
from .system import WRITERS, System, run
from .workload import DataSet, Measurement, Trial, Workload, expect, range_reads

ACCOUNTS_PER_SCALE = 100_000
ACCOUNT = f"\\set aid random(1, {ACCOUNTS_PER_SCALE} * :scale)\n"
PROGRESS = re.compile(r"progress: ([\d.]+) s, ([\d.]+) tps.* (\d+) failed, \d+ retried, (\d+) retr")


class Pgbench(Generator):
    # This is how pgbench's own timer ends a run: it completes the transactions under way, and
    # prints its totals.
    stop_signal = signal.SIGALRM

    def parse(self, line: str) -> Progress | None:
        if not (found := PROGRESS.match(line)):
            return None
        seconds, rate, failed, retries = map(float, found.groups())
        return self.progress.advance(seconds, rate, retries, failed)


def acknowledged(output: str) -> int:
    return int(re.findall(r"transactions actually processed: (\d+)", output)[0])


class Accounts(DataSet):
    name = "pgbench"

    def load(self, system: System, settings: Settings) -> None:
        command = [BIN / "pgbench", "-p", system.ports[0], "-i", "-q", "-s", settings.scale]
        run([*command, "--init-steps=tpg"], system.environment())
        system.sql("CREATE TABLE hot (id int PRIMARY KEY, hits int); INSERT INTO hot VALUES (1, 0)")
        system.analyze(["pgbench_accounts", "pgbench_tellers", "pgbench_branches", "hot"])
        accounts = system.integers("SELECT count(*) FROM pgbench_accounts")
        expect("number of accounts", accounts, [ACCOUNTS_PER_SCALE * settings.scale])

    def warm(self, system: System, settings: Settings, writer: int) -> None:
        last = ACCOUNTS_PER_SCALE * settings.scale
        system.sql("".join(range_reads("pgbench_accounts", "abalance", "aid", last)), writer)


class Script(Workload):
    """Runs a script with prepared statements. `totals` selects numbers that each acknowledged
    transaction raises by one."""

    data = Accounts()
    script: str
    totals: str

    def __init__(self, clients: int, writers: int = 1) -> None:
        self.clients, self.writers = clients, writers
        self.expected: dict[str, list[int]] = {}

    def script_arguments(self, settings: Settings) -> Sequence[object]:
        file = settings.scratch / "script.sql"
        file.write_text(self.script)
        return ["-f", file, "-s", settings.scale]

    def begin(self, system: System, settings: Settings) -> None:
        self.expected[system.name] = system.integers(self.totals)

    def measure(self, trial: Trial) -> Measurement:
        threads = min(self.clients, 2) if self.writers == 1 else 1
        command = [BIN / "pgbench", "-n", "-M", "prepared", *self.script_arguments(trial.settings)]
        command += ["-c", self.clients // self.writers, "-j", threads, "--max-tries=100"]
        command += ["-T", time_limit(trial), "-P", 1]
        generators = [
            Pgbench([*command, "-p", port], trial.system.environment())
            for port in trial.ports[: self.writers]
        ]
        measurement = measure_window(generators, trial)
        self.count(trial.system, sum(acknowledged(each.output) for each in generators))
        return measurement

    def count(self, system: System, transactions: int) -> None:
        self.expected[system.name] = [total + transactions for total in self.expected[system.name]]

    def check(self, system: System, settings: Settings) -> None:
        found = system.integers(self.totals, WRITERS - 1)
        expect(f"result of {self.totals}", found, self.expected[system.name])


class PointSelect(Script):
    # With \gset, pgbench fails unless a statement returns exactly one row.
    script = ACCOUNT + "SELECT abalance FROM pgbench_accounts WHERE aid = :aid \\gset\n"

    def begin(self, system: System, settings: Settings) -> None:
        pass

    def count(self, system: System, transactions: int) -> None:
        pass

    def check(self, system: System, settings: Settings) -> None:
        pass


class Update(Script):
    script = ACCOUNT + "UPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid = :aid;\n"
    totals = "SELECT sum(abalance) FROM pgbench_accounts"


class HotRow(Script):
    script = "UPDATE hot SET hits = hits + 1 WHERE id = 1;\n"
    totals = "SELECT hits FROM hot"


class TpcB(Script):
    totals = "SELECT count(*) FROM pgbench_history"
    sums = """
        SELECT sum(abalance) FROM pgbench_accounts; SELECT sum(tbalance) FROM pgbench_tellers;
        SELECT sum(bbalance) FROM pgbench_branches; SELECT sum(delta) FROM pgbench_history"""

    def __init__(self, clients: int, writers: int) -> None:
        super().__init__(clients, writers)
        self.sums_before: dict[str, list[int]] = {}

    def script_arguments(self, settings: Settings) -> Sequence[object]:
        return ["-b", "tpcb-like"]

    def begin(self, system: System, settings: Settings) -> None:
        super().begin(system, settings)
        self.sums_before[system.name] = system.integers(self.sums)

    def check(self, system: System, settings: Settings) -> None:
        super().check(system, settings)
        sums = zip(system.integers(self.sums), self.sums_before[system.name], strict=True)
        growth = [after - before for after, before in sums]
        expect("growth of accounts, tellers, branches and history", growth, growth[-1:] * 4)
