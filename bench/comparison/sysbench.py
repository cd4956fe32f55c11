"""sysbench's OLTP workloads with one private table for each writer, and one that all share."""

import pathlib
import random
import re

from .generators import Generator, Progress, measure_window, time_limit
from .settings import Settings
from .system import DATABASE, WRITERS, System, run
from .workload import DataSet, Measurement, Trial, Workload, expect, range_reads

TABLE_ROWS = 100_000
TABLES = [f"sbtest{number}" for number in range(1, WRITERS + 2)]
CLIENTS_PER_WRITER = 8
SHARED_PERCENT = 10
SCRIPT = pathlib.Path(__file__).with_name("shared_table.lua")
PROGRESS = re.compile(r"\[ (\d+)s \] thds: \d+ tps: ([\d.]+) .* err/s:? ([\d.]+)")


class Sysbench(Generator):
    def parse(self, line: str) -> Progress | None:
        if not (found := PROGRESS.match(line)):
            return None
        seconds, rate, error_rate = map(float, found.groups())
        return self.progress.advance(seconds, rate, error_rate * (seconds - self.progress.seconds))


def options(system: System, port: int, settings: Settings) -> list[str]:
    driver = system.sysbench_driver
    words = [f"--db-driver={driver}", f"--{driver}-host=127.0.0.1", f"--{driver}-port={port}"]
    words += [f"--{driver}-user={system.user}", f"--{driver}-db={DATABASE}"]
    if driver == "mysql":
        # The driver for PostgreSQL retries after the same errors: conflicts and duplicate keys.
        words.append("--mysql-ignore-errors=1213,1020,1205,1062")
    # Galera would leave gaps between automatic ids.
    words += ["--auto_inc=off", f"--tables={len(TABLES)}", "--rand-type=uniform"]
    return [*words, f"--table-size={settings.rows(TABLE_ROWS)}"]


class Tables(DataSet):
    name = "sysbench"

    def load(self, system: System, settings: Settings) -> None:
        words = options(system, system.ports[0], settings)
        run(["sysbench", "oltp_read_write", *words, "prepare"], system.environment())
        system.analyze(TABLES)

    def warm(self, system: System, settings: Settings, writer: int) -> None:
        private = [
            table
            for table, port in zip(TABLES, system.ports, strict=False)
            if port == system.ports[writer]
        ]
        statements = [
            statement
            for table in (*private, TABLES[-1])
            for column, key in (("pad", "id"), ("k", "k"))
            for statement in range_reads(table, column, key, settings.rows(TABLE_ROWS))
        ]
        system.sql("".join(statements), writer)


class Oltp(Workload):
    data = Tables()
    writers = WRITERS

    def __init__(self, reads: bool) -> None:
        # Without its selects, oltp_read_write is oltp_write_only.
        self.mix = [] if reads else ["--point_selects=0", "--range_selects=off"]

    def measure(self, trial: Trial) -> Measurement:
        generators = []
        for table, port in enumerate(trial.ports, 1):
            command = ["sysbench", SCRIPT, *options(trial.system, port, trial.settings), *self.mix]
            command += [f"--private_table={table}", f"--shared_percent={SHARED_PERCENT}"]
            command += [f"--threads={CLIENTS_PER_WRITER}", f"--time={time_limit(trial)}"]
            # The default seed is the time in seconds, which would give all writers the same keys.
            command += [f"--rand-seed={random.randrange(1, 2**31)}", "--report-interval=1", "run"]
            generators.append(Sysbench(command, trial.system.environment()))
        return measure_window(generators, trial)

    def check(self, system: System, settings: Settings) -> None:
        """A transaction inserts the row that it deletes, so every id is there once. All writers
        must see the same rows."""
        rows = settings.rows(TABLE_ROWS)
        for table in TABLES:
            query = f"SELECT count(*), sum(id), sum(k) FROM {table}"
            first, *others = (system.integers(query, writer) for writer in system.writers())
            expect(f"count and sum of ids in {table}", first[:2], [rows, rows * (rows + 1) // 2])
            for other in others:
                expect(f"contents of {table} on another writer", other, first)
