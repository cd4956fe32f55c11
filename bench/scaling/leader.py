"""The leader on a core of its own, under writers that send TPC-B's requests without running SQL."""

import argparse
import json
import os
import time

from comparison.borealis_system import Borealis
from comparison.generators import Generator, Progress
from comparison.settings import Settings
from comparison.system import BenchError
from comparison.tables import markdown, number

from .quotas import pin
from .usage import cpu_seconds, per_second


class Writers(Generator):
    def parse(self, line: str) -> Progress | None:
        if not line.startswith('{"seconds"'):
            return None
        totals = json.loads(line)
        return Progress(totals["seconds"], totals["transactions"])


def sample(system: Borealis, settings: Settings, load: Writers) -> list[str]:
    first_cpu, *other_cpus = sorted(os.sched_getaffinity(0))
    if not other_cpus:
        raise BenchError("the leader's rig needs two cores")
    roles, pids = system.roles(), system.processes()
    (leader,) = (pids[name] for name in roles if roles[name] == "leader")
    others = [load.process.pid, *(pids[name] for name in roles if roles[name] == "follower")]
    pin(leader, {first_cpu})
    for pid in others:
        pin(pid, set(other_cpus))

    def cpu() -> dict[str, float]:
        return {
            "leader": cpu_seconds(leader),
            "loop": cpu_seconds(leader, "storage"),
            "others": sum(map(cpu_seconds, others)),
            "seconds": time.monotonic(),
        }

    start, before = load.read_until(settings.warm_up), cpu()
    end = load.read_until(start.seconds + settings.seconds)
    cores = per_second(before, cpu())
    load.finish()
    if system.roles() != roles:
        raise BenchError("the leadership moved during the sample")
    rate = (end.done - start.done) / (end.seconds - start.seconds)
    costs = [number(1e6 * cores[part] / rate) for part in ("leader", "loop")]
    return [number(rate), *costs, f"{cores['leader']:.2f}", f"{cores['others']:.2f}"]


def measure(system: Borealis, settings: Settings, args: argparse.Namespace) -> str:
    cluster = system.cluster
    cluster.cluster("kill", "writer", 1)
    command = [
        settings.build / "bin" / "borealis-bench-commits",
        f"--cluster-id={cluster.state()['cluster_id']}",
        f"--members={','.join(cluster.member_addresses)}",
        f"--tpcb-writers={args.writers}",
        f"--clients={args.clients}",
        f"--duration={settings.warm_up + settings.seconds + 3}s",
    ]
    lines = []
    for shared in args.shared:
        load = Writers([*command, f"--shared={shared}"], system.environment())
        load.start()
        try:
            lines.append([f"{shared}%", *sample(system, settings, load)])
        finally:
            load.close()
    header = ["shared", "per s", "leader, µs", "its loop, µs", "leader cores", "other cores"]
    return markdown(header, lines)
