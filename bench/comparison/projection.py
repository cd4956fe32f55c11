"""Projects throughput on separate machines from the CPU time of each role per transaction.

A writer runs its share of the transactions and follows all of them in the applied stream. Every
member handles all of them. Each machine, and each thread that cannot be split, therefore has a
highest rate, and the cluster runs at the lowest of these.
"""

import dataclasses
import math
import statistics
from collections.abc import Callable

from .results import Results
from .system import BOREALIS, WRITERS

CORES = 4  # of each machine
WRITER_COUNTS = (2, 4, 8)
WRITERS_LIMIT = "writers' cores"


@dataclasses.dataclass
class Costs:
    """Holds CPU microseconds per transaction of the cluster."""

    own: float  # on the writer that runs it
    stream: float  # on each writer
    leader: float
    leader_thread: float  # the busiest
    follower: float  # the busiest
    follower_thread: float

    def shared_limit(self) -> tuple[float, str]:
        """Returns the lowest rate that more writers cannot raise, and what causes it."""
        busy = {
            "leader's busiest thread": self.leader_thread,
            "leader's cores": self.leader / CORES,
            "a follower's busiest thread": self.follower_thread,
            "a follower's cores": self.follower / CORES,
            "a writer's stream thread": self.stream,
        }
        name = max(busy, key=busy.__getitem__)
        return 1e6 / busy[name], name

    def throughput(self, writers: int) -> tuple[float, str]:
        """Returns transactions per second, and what limits them."""
        by_writers = CORES * 1e6 / (self.own / writers + self.stream)
        return min((by_writers, WRITERS_LIMIT), self.shared_limit())

    def writers_at_limit(self) -> int:
        """Returns how many writers it takes to reach the shared limit."""
        return max(1, math.ceil(self.own / (CORES * 1e6 / self.shared_limit()[0] - self.stream)))


def costs_of(results: Results, row: str) -> Costs | None:
    samples, streams = results.samples(row, BOREALIS), results.find("stream", row=row)
    if not samples or not streams:
        return None

    def median(combine: Callable[[list[float]], float], role: str, field: str = "cpu_us") -> float:
        return statistics.median(
            combine(
                [server[field] for server in sample["servers"] if server["role"] == role] or [0]
            )
            for sample in samples
        )

    stream = streams[0]["cpu_us"]
    return Costs(
        own=max(0, median(sum, "writer") - WRITERS * stream),
        stream=stream,
        leader=median(max, "leader"),
        leader_thread=median(max, "leader", "busiest_thread_us"),
        follower=median(max, "follower"),
        follower_thread=median(max, "follower", "busiest_thread_us"),
    )
