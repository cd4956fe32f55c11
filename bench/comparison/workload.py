"""The interfaces of data sets and workloads."""

import abc
import dataclasses
from collections.abc import Iterator, Sequence

from .cpu import Meter, Usage
from .settings import Settings
from .system import BenchError, System

WARM_RANGE_ROWS = 500


@dataclasses.dataclass
class Trial:
    """Describes one measurement of one system."""

    settings: Settings
    system: System
    idle: Sequence[System]
    ports: Sequence[int]  # one for each group of clients

    def meter(self, clients: Sequence[int] = ()) -> Meter:
        return Meter(self.system, self.idle, clients)


@dataclasses.dataclass
class Measurement:
    rate: float  # operations per second
    done: int
    usage: Usage
    retries: int = 0  # attempts that a conflict aborted, and that the client ran again
    failed: int = 0  # transactions that the client gave up


class DataSet(abc.ABC):
    """Is loaded once into each system. Nothing is dropped, since that causes background work."""

    name: str

    @abc.abstractmethod
    def load(self, system: System, settings: Settings) -> None: ...

    @abc.abstractmethod
    def warm(self, system: System, settings: Settings, writer: int) -> None:
        """Reads what the writer's clients will use into its cache."""


class Workload(abc.ABC):
    data: DataSet
    writers = 1  # how many get clients

    def begin(self, system: System, settings: Settings) -> None:  # noqa: B027
        """Notes what `check` needs to know of the state before the first round."""

    @abc.abstractmethod
    def measure(self, trial: Trial) -> Measurement: ...

    @abc.abstractmethod
    def check(self, system: System, settings: Settings) -> None:
        """Raises BenchError unless the data agrees with what all rounds were told."""


def expect(what: str, found: object, expected: object) -> None:
    if found != expected:
        raise BenchError(f"wrong {what}: found {found}, expected {expected}")


def range_reads(table: str, column: str, key: str, last: int, where: str = "true") -> Iterator[str]:
    """Yields statements that read a column for the keys up to `last`.

    They are small, because all three systems keep large scans out of their caches.
    """
    for first in range(1, last + 1, WARM_RANGE_ROWS):
        keys = f"{key} BETWEEN {first} AND {first + WARM_RANGE_ROWS - 1}"
        yield f"SELECT max({column}) FROM {table} WHERE {where} AND {keys};\n"
