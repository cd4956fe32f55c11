"""The scale model: each writer and member gets the same small share of a core as its machine."""

import argparse
import contextlib
import itertools
import statistics
import sys
import threading

from comparison.borealis_system import Borealis
from comparison.generators import GRACE_SECONDS
from comparison.settings import Settings
from comparison.tables import markdown, number
from comparison.workload import expect

from . import quotas
from .usage import Meter
from .workloads import WORKLOADS, Workload

# Transactions of each writer: until its pool is warm and its ranges are found, and until new
# connections have settled on their plans.
FIRST_WARM_UP, WARM_UP = 2000, 500
Case = tuple[str, float, int, int]  # workload, quota, writers, percent shared


def sample(
    workload: Workload, writers: int, shared: int, cores: float, warm_up_transactions: int
) -> dict[str, float]:
    """Logs in and warms up without the quotas, and measures from a second after they are set."""
    system, settings = workload.system, workload.settings
    before = system.integers(workload.total)[0]
    generators, meter = workload.generators(writers, shared), Meter(system, writers)
    with contextlib.ExitStack() as cleanup:
        for generator in generators:
            generator.start()
            cleanup.callback(generator.close)
            seconds_max = settings.warm_up + settings.seconds + 4 * GRACE_SECONDS
            watchdog = threading.Timer(seconds_max, generator.process.kill)
            watchdog.start()
            cleanup.callback(watchdog.cancel)
        warm = max(each.read_until(1).seconds for each in generators) + settings.warm_up
        while sum(each.read_until(warm).done for each in generators) < warm_up_transactions:
            warm += 1
        with quotas.limited(list(meter.pids.values()), cores):
            starts = [each.read_until(warm + 2) for each in generators]
            meter.restart()
            rate = 0.0
            for generator, start in zip(generators, starts, strict=True):
                end = generator.read_until(start.seconds + settings.seconds)
                rate += (end.done - start.done) / (end.seconds - start.seconds)
            usage = meter.read(max(rate, 1))
        for generator in generators:
            generator.process.send_signal(generator.stop_signal)
        for generator in generators:
            generator.finish()
    acknowledged = sum(workload.acknowledged(each.output) for each in generators)
    expect(f"result of {workload.total}", system.integers(workload.total), [before + acknowledged])
    return {"per s": rate, **usage}


def measure(system: Borealis, settings: Settings, args: argparse.Namespace) -> str:
    """The cases of a workload take turns, since the machine's speed drifts."""
    samples: dict[Case, list[dict[str, float]]] = {}
    for name in dict.fromkeys(args.only):
        workload = WORKLOADS[name](system, settings, args.clients)
        workload.load(max(args.writers))
        sample(workload, max(args.writers), 0, 0, FIRST_WARM_UP * max(args.writers))
        for _, cores, writers in itertools.product(range(args.rounds), args.cores, args.writers):
            for shared in args.shared if writers > 1 and name != "hot-row" else [0]:
                found = sample(workload, writers, shared, cores, WARM_UP * writers)
                samples.setdefault((name, cores, writers, shared), []).append(found)
                print(name, cores, writers, shared, f"{found['per s']:.0f}/s", file=sys.stderr)
        workload.check()
    return table({case: medians(rounds) for case, rounds in samples.items()})


def medians(rounds: list[dict[str, float]]) -> dict[str, float]:
    return {name: statistics.median(each[name] for each in rounds) for name in rounds[0]}


def table(samples: dict[Case, dict[str, float]]) -> str:
    lines = []
    for (name, cores, writers, shared), found in samples.items():
        alone = samples.get((name, cores, 1, 0), {}).get("per s")
        rate, *others = found.values()
        cells = [name, f"{cores:g}", str(writers), f"{shared}%"]
        cells += [f"{rate / alone:.1f}" if alone else "-", number(rate)]
        lines.append(cells + [f"{value:.3f}" for value in others])
    return markdown(["work", "quota", "writers", "shared", "gain", *found], lines)
