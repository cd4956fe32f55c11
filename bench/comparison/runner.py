"""Starts the systems, loads the data and measures the rows in interleaved rounds."""

import contextlib
import os
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Sequence

from .borealis_system import Borealis
from .cpu import IDLE_CORES, wait_until_idle
from .galera_system import Galera
from .postgres_system import Postgres
from .results import Log
from .rows import Row
from .settings import Settings
from .system import BOREALIS, GALERA, POSTGRES, BenchError, System
from .workload import Measurement, Trial

SYSTEMS: dict[str, Callable[[Settings], System]] = {
    BOREALIS: Borealis,
    POSTGRES: Postgres,
    GALERA: Galera,
}
# The last two come from output that cannot be parsed.
FAILURES = (BenchError, RuntimeError, OSError, subprocess.SubprocessError, LookupError, ValueError)
SETTLE_SECONDS_MAX, SETTLE_AFTER_LOAD_SECONDS_MAX = 5, 20


class Runner:
    def __init__(self, settings: Settings, log: Log) -> None:
        self.settings, self.log = settings, log
        self.began = time.monotonic()
        self.running: dict[str, System] = {}
        # Why a system did not start, or a data set did not load. Neither is tried twice.
        self.broken: dict[tuple[str, ...], str] = {}
        self.loaded: set[tuple[str, str]] = set()
        # What each writer's cache was last filled with, and whether it had read leases then.
        self.warmed: dict[tuple[str, int], tuple[str, bool]] = {}

    def say(self, text: str) -> None:
        print(f"[{time.monotonic() - self.began:4.0f} s] {text}", file=sys.stderr, flush=True)

    def run(self, rows: Sequence[Row]) -> None:
        try:
            for number, row in enumerate(rows, 1):
                self.run_row(row)
                needed = {name for later in rows[number:] for name in later.systems()}
                for name in set(self.running) - needed:
                    self.running.pop(name).stop()
        finally:
            with contextlib.ExitStack() as stopping:
                for system in self.running.values():
                    stopping.callback(system.stop)

    def run_row(self, row: Row) -> None:
        names = row.systems()  # those that have not failed
        for name in list(names):
            with self.failure_recorded(row, name, names):
                self.prepare(row, self.start(name))
        for number in range(self.settings.rounds):
            turn = number % max(len(names), 1)
            for name in names[turn:] + names[:turn]:
                with self.failure_recorded(row, name, names):
                    self.sample(row, self.running[name], number + 1)
        for name in list(names):
            with self.failure_recorded(row, name, names):
                row.workload.check(self.running[name], self.settings)
                self.log.add("checked", row=row.name, system=name)

    @contextlib.contextmanager
    def failure_recorded(self, row: Row, name: str, names: list[str]) -> Iterator[None]:
        """Takes a system that fails out of the row. The other systems and rows go on."""
        try:
            yield
        except FAILURES as error:
            names.remove(name)
            self.log.add("failure", row=row.name, system=name, error=str(error))
            self.say(f"{row.name} FAILED on {name}: {error}")
            if system := self.running.get(name):
                self.say(f"the logs of {name}:\n{system.troubles()}")
                self.warmed.clear()
                with contextlib.suppress(*FAILURES):  # the next row will report it
                    system.recover()

    @contextlib.contextmanager
    def tried_once(self, *step: str) -> Iterator[None]:
        if step in self.broken:
            raise BenchError(self.broken[step])
        self.say(" ".join(step))
        try:
            yield
        except FAILURES as error:
            self.broken[step] = f"{' '.join(step)}: {error}"
            raise BenchError(self.broken[step]) from error

    def start(self, name: str) -> System:
        if name not in self.running:
            with self.tried_once("starting", name):
                system = self.running[name] = SYSTEMS[name](self.settings)
                try:
                    system.start()
                    self.log.add("system", system=name, version=system.version())
                except FAILURES:
                    self.say(f"the logs of {name}:\n{system.troubles()}")
                    self.running.pop(name).stop()
                    raise
        return self.running[name]

    def prepare(self, row: Row, system: System) -> None:
        data = row.workload.data
        system.use_read_leases(row.read_leases)
        if (system.name, data.name) not in self.loaded:
            with self.tried_once("loading", data.name, "into", system.name):
                system.before_load()
                data.load(system, self.settings)
                self.loaded.add((system.name, data.name))
            wait_until_idle([system], SETTLE_AFTER_LOAD_SECONDS_MAX)
            os.sync()
        for writer in system.writers()[: row.workload.writers]:
            if self.warmed.get((system.name, writer)) != (data.name, row.read_leases):
                data.warm(system, self.settings, writer)
                self.warmed[system.name, writer] = (data.name, row.read_leases)
        row.workload.begin(system, self.settings)

    def measure(self, row: Row, system: System, ports: Sequence[int]) -> Measurement:
        idle = [other for other in self.running.values() if other is not system]
        wait_until_idle([system, *idle], SETTLE_SECONDS_MAX)
        measurement = row.workload.measure(Trial(self.settings, system, idle, ports))
        system.tidy()
        if not measurement.done:
            raise BenchError("no operation completed")
        return measurement

    def sample(self, row: Row, system: System, number: int) -> None:
        measurement = self.measure(row, system, system.ports)
        if measurement.usage.idle_systems > IDLE_CORES:
            self.say(f"an idle system used {measurement.usage.idle_systems:.2f} cores; repeating")
            measurement = self.measure(row, system, system.ports)
        if row.read_leases and isinstance(system, Borealis) and not system.lease_reads():
            raise BenchError("no read used a lease")
        usage, per_operation = measurement.usage, 1e6 / measurement.rate
        roles = system.roles()
        servers = [
            {
                "role": roles[name],
                "cpu_us": round(cores * per_operation, 3),
                "busiest_thread_us": round(usage.busiest_threads[name] * per_operation, 3),
            }
            for name, cores in usage.servers.items()
        ]
        self.log.add(
            "sample",
            row=row.name,
            system=system.name,
            round=number,
            rate=round(measurement.rate, 3),
            done=measurement.done,
            retries=measurement.retries,
            failed=measurement.failed,
            servers=servers,
            client_us=round(usage.clients * per_operation, 3),
            idle_systems_cores=round(usage.idle_systems, 3),
            other_cores=round(usage.others, 3),
        )
        self.say(
            f"{row.name}, round {number}, {system.name}: {measurement.rate:,.1f}/s, "
            f"{sum(usage.servers.values()) * per_operation:,.1f} us of server CPU"
        )
