"""One writer with one loop and with two, and the share of its time that holds the loop lock."""

import argparse
import contextlib
import itertools
import os
import pathlib
import time

from comparison.borealis_system import Borealis
from comparison.cpu import machine_seconds
from comparison.settings import Settings
from comparison.system import DATABASE
from comparison.tables import markdown, number
from comparison.workload import expect
from counters import scrape
from pgclient import Connection

from . import model, pipelines
from .usage import cpu_seconds, per_second
from .workloads import TpcB

ROWS_PER_CLIENT, TPCB_CLIENTS = 200, 32
STATEMENTS = {
    "select": "SELECT n FROM points WHERE id = $1",
    "update": "UPDATE points SET n = n + 1 WHERE id = $1",
}
TOTAL = "SELECT sum(n) FROM points"


def restart_with(system: Borealis, loops: int) -> None:
    """Raises the writer's priority: a loop that is preempted with the lock stops the other one."""
    system.parameters.write_text(f"loops: {loops}\n")
    system.cluster.cluster("restart", "writer", 1)
    for thread in pathlib.Path(f"/proc/{system.processes()['writer 1']}/task").iterdir():
        with contextlib.suppress(PermissionError, ProcessLookupError):
            os.setpriority(os.PRIO_PROCESS, int(thread.name), -10)


def usage(system: Borealis, done: float) -> dict[str, float]:
    return {
        **scrape(system.cluster.writer_http, {"locked": "borealis_writer_loop_lock_seconds"}),
        "done": done,
        "writer": cpu_seconds(system.processes()["writer 1"]),
        "machine": machine_seconds(),
        "seconds": time.monotonic(),
    }


def sample(system: Borealis, settings: Settings, work: str, clients: int) -> dict[str, float]:
    (total,) = system.integers(TOTAL)
    with contextlib.ExitStack() as connections:
        load = []
        for first in range(0, clients * ROWS_PER_CLIENT, ROWS_PER_CLIENT):
            login = Connection("127.0.0.1", system.ports[0], system.user, system.password, DATABASE)
            connections.enter_context(login)
            keys = range(first, first + ROWS_PER_CLIENT)
            load.append(pipelines.Pipeline(login, STATEMENTS[work], keys))
        marks = []
        for seconds in settings.warm_up, settings.seconds:
            pipelines.drive(load, seconds)
            marks.append(usage(system, sum(each.answered for each in load)))
        done = pipelines.finish(load)
    expect(f"result of {TOTAL}", system.integers(TOTAL), [total + done * (work == "update")])
    return per_second(*marks)


def sample_tpcb(system: Borealis, tpcb: TpcB) -> dict[str, float]:
    before = usage(system, system.integers(tpcb.total)[0])
    model.sample(tpcb, writers=1, shared=0, cores=0, warm_up_transactions=0)
    return per_second(before, usage(system, system.integers(tpcb.total)[0]))


def measure(system: Borealis, settings: Settings, args: argparse.Namespace) -> str:
    system.sql(f"""CREATE TABLE points (id int PRIMARY KEY, n bigint);
        INSERT INTO points SELECT generate_series(0, {args.clients * ROWS_PER_CLIENT}), 0;
        ANALYZE points""")
    tpcb = TpcB(system, settings, TPCB_CLIENTS)
    tpcb.load(1)
    samples: dict[tuple[str, int], list[dict[str, float]]] = {}
    for _, loops in itertools.product(range(args.rounds), (1, 2)):
        restart_with(system, loops)
        for work in args.only:
            if work == "tpcb":
                found = sample_tpcb(system, tpcb)
            else:
                found = sample(system, settings, work, args.clients)
            samples.setdefault((work, loops), []).append(found)
    if "tpcb" in args.only:
        tpcb.check()
    return table({case: model.medians(rounds) for case, rounds in sorted(samples.items())})


def table(samples: dict[tuple[str, int], dict[str, float]]) -> str:
    lines = []
    for (work, loops), found in samples.items():
        rate, cores = found["done"], found["writer"]
        ratios = [rate / samples[work, 1]["done"], cores, found["machine"] - cores]
        costs = [number(1e6 * cores / rate), f"{found['locked'] / cores:.0%}"]
        lines.append([work, str(loops), number(rate), *(f"{r:.2f}" for r in ratios), *costs])
    header = ["work", "loops", "per s", "gain", "writer cores", "other cores", "writer, µs"]
    return markdown([*header, "with the lock"], lines)
