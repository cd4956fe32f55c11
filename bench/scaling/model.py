"""The scale model: each writer and member gets the same small share of a core as its machine."""

import argparse
import contextlib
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


def sample(workload: Workload, writers: int, shared: int, cores: float) -> dict[str, float]:
    """Logs in and warms up without the quotas, and measures from a second after they are set."""
    system, settings = workload.system, workload.settings
    before = system.integers(workload.total)[0]
    generators, meter = workload.generators(writers, shared), Meter(system, writers)
    with contextlib.ExitStack() as cleanup:
        for generator in generators:
            generator.start()
            cleanup.callback(generator.close)
            seconds_max = settings.warm_up + settings.seconds + 2 * GRACE_SECONDS
            watchdog = threading.Timer(seconds_max, generator.process.kill)
            watchdog.start()
            cleanup.callback(watchdog.cancel)
        warm = max(each.read_until(1).seconds for each in generators) + settings.warm_up
        warm = max(each.read_until(warm).seconds for each in generators)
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
    """Starts with the most writers and stops them in steps, since an idle one still costs."""
    running = max(args.writers)
    workloads = {name: WORKLOADS[name](system, settings, args.clients) for name in args.only}
    for workload in workloads.values():
        workload.load(running)
    samples = {}
    for writers in sorted(set(args.writers), reverse=True):
        for writer in range(writers, running):
            system.cluster.cluster("kill", "writer", writer + 1)
        running = writers
        for name, workload in workloads.items():
            for shared in args.shared if writers > 1 and name != "hot-row" else [0]:
                for cores in args.cores:
                    key = name, cores, writers, shared
                    samples[key] = sample(workload, writers, shared, cores)
                    print(key, f"{samples[key]['per s']:.0f} a second", file=sys.stderr)
    for workload in workloads.values():
        workload.check()
    return table(samples)


def table(samples: dict[tuple[str, float, int, int], dict[str, float]]) -> str:
    lines = []
    for (name, cores, writers, shared), found in sorted(samples.items()):
        alone = samples.get((name, cores, 1, 0), {}).get("per s")
        rate, *others = found.values()
        cells = [name, f"{cores:g}", str(writers), f"{shared}%"]
        cells += [f"{rate / alone:.1f}" if alone else "-", number(rate)]
        lines.append(cells + [f"{value:.3f}" for value in others])
    return markdown(["work", "quota", "writers", "shared", "gain", *found], lines)
