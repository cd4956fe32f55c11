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
    peers: tuple[str, ...] = (POSTGRES,)
    read_leases: bool = False

    def systems(self) -> list[str]:
        return [BOREALIS, *self.peers]


ROWS = [
    Row("select-1", "Point select, 1 client", PointSelect(1)),
    Row("select-8", "Point select, 8 clients", PointSelect(8)),
    Row("select-64", "Point select, 64 clients", PointSelect(64)),
    Row("lease-1", "Point select, read leases, 1 client", PointSelect(1), read_leases=True),
    Row("lease-8", "Point select, read leases, 8 clients", PointSelect(8), read_leases=True),
    Row("update-1", "Single-row update, 1 client", Update(1)),
    Row("update-64", "Single-row update, 64 clients", Update(64)),
    Row("tpcb", "TPC-B, 18 clients", TpcB(18, WRITERS)),
    Row("hot-row", "One hot row, 24 clients", HotRow(24, WRITERS)),
    Row("sysbench-wo", "sysbench write-only", Oltp(reads=False), (POSTGRES, GALERA)),
    Row("sysbench-rw", "sysbench read-write", Oltp(reads=True), (POSTGRES, GALERA)),
    Row("group-by", "Filtered GROUP BY", GROUP_BY),
    Row("join", "Join with a small table", JOIN),
    Row("copy", "COPY into a table with a key", Copy()),
    Row("tpcc", "Derived from TPC-C", TpcC()),
    Row("tpcc-home", "Derived from TPC-C, home warehouses", TpcC(home=True)),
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
