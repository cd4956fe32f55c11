"""The sizes and durations of one run."""

import dataclasses
import pathlib

ROOT = pathlib.Path(__file__).resolve().parents[2]


@dataclasses.dataclass(frozen=True)
class Settings:
    build: pathlib.Path
    scratch: pathlib.Path
    seconds: int
    warm_up: int
    rounds: int
    scale: int  # pgbench's
    percent: int  # of the full size of the other data sets
    members: int
    writer_flags: tuple[str, ...] = ()

    def rows(self, full_size: int) -> int:
        return full_size * self.percent // 100
