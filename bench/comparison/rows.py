"""The rows of the comparison, in the order in which they are shown."""

import dataclasses
import fnmatch

from .ledger import GROUP_BY, JOIN, Copy
from .pgbench import HotRow, PointSelect, TpcB, Update
from .sysbench import Oltp
from .system import BOREALIS, GALERA, POSTGRES, WRITERS
from .tpcc import TpcC
from .workload import Workload


@dataclasses.dataclass(frozen=True)
class Row:
    name: str
    title: str
    workload: Workload
    goal: float  # as a multiple of PostgreSQL's rate
    galera_goal: float | None = None
    read_leases: bool = False
    projected: bool = False  # whether the CPU of each role is taken apart, for the projection

    def goals(self) -> dict[str, float]:
        """Returns the goal against each peer that runs the row."""
        return {POSTGRES: self.goal} | ({GALERA: self.galera_goal} if self.galera_goal else {})

    def systems(self) -> list[str]:
        return [BOREALIS, *self.goals()]


ROWS = [
    Row("select-1", "Point select, 1 client", PointSelect(1), 0.5),
    Row("select-8", "Point select, 8 clients", PointSelect(8), 0.7),
    Row("select-64", "Point select, 64 clients", PointSelect(64), 1.4),
    Row("lease-1", "Point select, read leases, 1 client", PointSelect(1), 1.15, read_leases=True),
    Row("lease-8", "Point select, read leases, 8 clients", PointSelect(8), 1.3, read_leases=True),
    Row("update-1", "Single-row update, 1 client", Update(1), 1.1),
    Row("update-64", "Single-row update, 64 clients", Update(64), 1.7),
    Row("tpcb", "TPC-B, 18 clients", TpcB(18, WRITERS), 1.5, projected=True),
    Row("hot-row", "One hot row, 24 clients", HotRow(24, WRITERS), 1.0),
    Row("sysbench-wo", "sysbench write-only", Oltp(reads=False), 1.5, 2.0, projected=True),
    Row("sysbench-rw", "sysbench read-write", Oltp(reads=True), 1.3, 1.5, projected=True),
    Row("group-by", "Filtered GROUP BY", GROUP_BY, 2.0),
    Row("join", "Join with a small table", JOIN, 1.5),
    Row("copy", "COPY into a table with a key", Copy(), 0.6),
    Row("tpcc", "Derived from TPC-C", TpcC(), 1.3, projected=True),
]


def select(patterns: str) -> list[Row]:
    """Returns the rows that match one of the shell patterns, which commas separate."""
    names = [row.name for row in ROWS]
    chosen = set()
    for pattern in patterns.split(","):
        if not (matches := fnmatch.filter(names, pattern)):
            raise ValueError(f"no row matches '{pattern}'; the rows are {', '.join(names)}")
        chosen.update(matches)
    return [row for row in ROWS if row.name in chosen]
