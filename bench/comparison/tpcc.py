"""The workload derived from TPC-C, driven by borealis-bench-tpcc (bench/tpcc)."""

import json
from collections.abc import Iterator, Sequence

from .generators import Generator, Progress, measure_window, time_limit
from .settings import ROOT, Settings
from .system import WRITERS, System, run
from .workload import DataSet, Measurement, Trial, Workload, expect, range_reads

WAREHOUSES, DISTRICTS, ITEMS, TERMINALS = 4, 10, 100_000, 24
SOURCES = ROOT / "bench" / "tpcc"
TABLES = "warehouse district customer history orders new_order order_line item stock".split()
# Selects what the driver's counters of the same names must have added to.
TOTALS = {
    "orders": "SELECT count(*) FROM orders",
    "payments": "SELECT count(*) FROM history",
    "deliveries": "SELECT sum(c_delivery_cnt) FROM customer",
}


class Driver(Generator):
    def parse(self, line: str) -> Progress | None:
        if not line.startswith("{"):
            return None
        totals = json.loads(line)
        return Progress(totals["seconds"], totals["transactions"], totals["retries"])


def driver_command(
    settings: Settings, ports: Sequence[int], warehouses: int = WAREHOUSES
) -> list[object]:
    servers = ",".join(f"127.0.0.1:{port}" for port in ports)
    options = [
        f"--servers={servers}",
        f"--warehouses={warehouses}",
        f"--percent={settings.percent}",
    ]
    return [settings.build / "bin" / "borealis-bench-tpcc", *options]


def violated_conditions(system: System, writer: int = WRITERS - 1) -> list[str]:
    """Returns the consistency conditions that do not hold, each with its number of violations."""
    rows = system.sql((SOURCES / "conditions.sql").read_text(), writer)
    return [f"{condition}: {count}" for condition, count in rows if count != "0"]


def warming_statements(settings: Settings) -> Iterator[str]:
    """Reads all that the transactions read, except old orders."""
    items = settings.rows(ITEMS)
    yield from range_reads("item", "i_price", "i_id", items)
    for warehouse in range(1, WAREHOUSES + 1):
        yield from range_reads("stock", "s_quantity", "s_i_id", items, f"s_w_id = {warehouse}")
        for district in range(1, DISTRICTS + 1):
            for table, prefix, column, where in (
                ("customer", "c", "c_balance", "c_id > 0"),
                ("customer", "c", "c_first", "c_last > ''"),
                ("orders", "o", "o_ol_cnt", "o_id > 0"),
                ("orders", "o", "o_id", "o_c_id > 0"),
                ("new_order", "no", "no_o_id", "true"),
                ("order_line", "ol", "ol_amount", f"ol_o_id > {settings.rows(2100)}"),
            ):
                where += f" AND {prefix}_w_id = {warehouse} AND {prefix}_d_id = {district}"
                yield f"SELECT count({column}) FROM {table} WHERE {where};\n"


class Warehouses(DataSet):
    name = "TPC-C"

    def load(self, system: System, settings: Settings) -> None:
        system.sql((SOURCES / "schema.sql").read_text())
        run([*driver_command(settings, system.ports[:1]), "--load"], system.environment())
        system.analyze(TABLES)

    def warm(self, system: System, settings: Settings, writer: int) -> None:
        system.sql("".join(warming_statements(settings)), writer)


class TpcC(Workload):
    data = Warehouses()
    writers = WRITERS

    def __init__(self, home: bool = False) -> None:
        self.home = home
        self.expected: dict[str, dict[str, int]] = {}

    def totals(self, system: System) -> dict[str, int]:
        return dict(zip(TOTALS, system.integers(";".join(TOTALS.values())), strict=True))

    def begin(self, system: System, settings: Settings) -> None:
        self.expected[system.name] = self.totals(system)

    def measure(self, trial: Trial) -> Measurement:
        command = driver_command(trial.settings, trial.ports)
        command += [f"--terminals={TERMINALS}", f"--duration={time_limit(trial)}s"]
        command += ["--home"] if self.home else []
        driver = Driver(command, trial.system.environment())
        measurement = measure_window([driver], trial)
        acknowledged = json.loads(driver.output.splitlines()[-1])
        for name in TOTALS:
            self.expected[trial.system.name][name] += acknowledged[name]
        return measurement

    def check(self, system: System, settings: Settings) -> None:
        expect("totals", self.totals(system), self.expected[system.name])
        expect("violations of the consistency conditions", violated_conditions(system), [])
