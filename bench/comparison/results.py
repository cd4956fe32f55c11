"""The results file: one JSON object a line, appended as soon as it is known.

Every record has `run`, which identifies its run, and a `kind`:

    run      date, commit, hardware and settings
    system   a system's version
    sample   one round of one row on one system
    checked  a system's data passed the row's check, which validates its samples
    failure  the row failed on a system
"""

import dataclasses
import json
import pathlib
import statistics
from collections.abc import Iterable
from typing import Any

Record = dict[str, Any]


class Log:
    def __init__(self, path: pathlib.Path, run: str) -> None:
        self.path, self.run = path, run
        self.records: list[Record] = []

    def add(self, kind: str, **fields: object) -> None:
        self.records.append({"run": self.run, "kind": kind, **fields})
        with open(self.path, "a") as file:
            file.write(json.dumps(self.records[-1]) + "\n")


def read(paths: Iterable[pathlib.Path]) -> list[Record]:
    """Skips the lines of scripts/bench's other modes, which may share a file."""
    lines = [line for path in paths for line in path.read_text().splitlines() if line.strip()]
    return [record for record in map(json.loads, lines) if "kind" in record]


@dataclasses.dataclass
class Ratio:
    median: float  # the ratio of the medians
    least: float  # of the ratios within a round
    most: float


class Results:
    """Takes each row from the last run that finished it, so a ratio never mixes runs."""

    def __init__(self, records: list[Record]) -> None:
        last = {r["row"]: r["run"] for r in records if r["kind"] in ("checked", "failure")}
        self.rows = set(last)
        self.records = [
            record
            for record in records
            if record["run"] in ([last.get(record["row"])] if "row" in record else last.values())
        ]

    def find(self, kind: str, **fields: object) -> list[Record]:
        wanted = {"kind": kind, **fields}.items()
        return [record for record in self.records if wanted <= record.items()]

    def samples(self, row: str, system: str) -> list[Record]:
        """Returns none unless the check has passed."""
        checked = self.find("checked", row=row, system=system)
        return self.find("sample", row=row, system=system) if checked else []

    def rate(self, row: str, system: str) -> float | None:
        rates = [sample["rate"] for sample in self.samples(row, system)]
        return statistics.median(rates) if rates else None

    def ratio(self, row: str, ours: str, peer: str) -> Ratio | None:
        rate, peer_rate = self.rate(row, ours), self.rate(row, peer)
        if not rate or not peer_rate:
            return None
        pairs = zip(self.samples(row, ours), self.samples(row, peer), strict=True)
        by_round = [a["rate"] / b["rate"] for a, b in pairs]
        return Ratio(rate / peer_rate, min(by_round), max(by_round))
