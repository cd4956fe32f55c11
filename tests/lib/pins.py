"""Pins which cases of an outside test suite differ from PostgreSQL, so that no other case can break.

A pin file has one line for each file of the suite:

    NAME DIGEST CASES [LABEL=NUMBERS]...        join 5d41402a 480 differs=12,45-47 varies=3

DIGEST identifies the suite's text, and cases are numbered from 1. A case without a label must agree.
A case with the label `varies` agrees in some runs only; that label is edited by hand, and rewriting
keeps it.
"""

import dataclasses
import hashlib
import itertools
import os
import pathlib
from collections.abc import Iterable, Mapping

VARIES = "varies"


@dataclasses.dataclass
class Outcome:
    """What one run of a file has shown."""

    digest: str
    total: int
    differences: dict[int, str]  # describes each case that differs, by its number

    @property
    def agreed(self) -> int:
        return self.total - len(self.differences)


@dataclasses.dataclass
class Pin:
    digest: str
    total: int
    labels: dict[str, set[int]]

    @property
    def may_differ(self) -> set[int]:
        return set().union(*self.labels.values())

    @property
    def varies(self) -> set[int]:
        return self.labels.get(VARIES, set())

    @property
    def agreed(self) -> int:
        return self.total - len(self.may_differ)


def digest_of(*files: pathlib.Path) -> str:
    return hashlib.sha256(b"".join(file.read_bytes() for file in files)).hexdigest()[:8]


def parse_numbers(text: str) -> set[int]:
    bounds = [part.split("-") for part in text.split(",")]
    return {number for ends in bounds for number in range(int(ends[0]), int(ends[-1]) + 1)}


def format_numbers(numbers: Iterable[int]) -> str:
    groups = itertools.groupby(enumerate(sorted(numbers)), lambda pair: pair[1] - pair[0])
    runs = [[number for _, number in group] for _, group in groups]
    return ",".join(f"{run[0]}-{run[-1]}" if run[1:] else str(run[0]) for run in runs)


def read(file: pathlib.Path) -> dict[str, Pin]:
    found = {}
    for line in file.read_text().splitlines():
        if line and not line.startswith("#"):
            name, digest, total, *groups = line.split()
            pairs = [group.split("=") for group in groups]
            found[name] = Pin(digest, int(total), {label: parse_numbers(text) for label, text in pairs})
    return found


def write(file: pathlib.Path, pinned: Mapping[str, Pin]) -> None:
    """Replaces all lines of the file but its comments."""
    lines = [line for line in file.read_text().splitlines() if line.startswith("#")]
    for name, pin in sorted(pinned.items()):
        groups = [f"{label}={format_numbers(cases)}" for label, cases in sorted(pin.labels.items()) if cases]
        lines.append(" ".join([name, pin.digest, str(pin.total), *groups]))
    file.write_text("\n".join(lines) + "\n")


def compare(name: str, pin: Pin | None, outcome: Outcome) -> tuple[list[str], list[str]]:
    """Returns what is worse than pinned, and what else calls for rewriting the pin."""
    if pin is None:
        return [], [f"{name}: is not pinned"]
    if pin.digest != outcome.digest:
        # Debian has moved to another minor release of PostgreSQL, so the numbers name other cases.
        worse = [f"{name}: {outcome.agreed} cases agree, but {pin.agreed} are pinned"]
        return worse * (outcome.agreed < pin.agreed), [f"{name}: its text has changed, so only the count is checked"]
    if pin.total != outcome.total:
        return [f"{name}: {outcome.total} cases ran, but {pin.total} are pinned"], []
    broken = sorted(outcome.differences.keys() - pin.may_differ)
    fixed = pin.may_differ - pin.varies - outcome.differences.keys()
    worse = [f"{name}, case {number}: {outcome.differences[number]}" for number in broken]
    return worse, [f"{name}: now agrees in {format_numbers(fixed)}"] * bool(fixed)


def updated(pin: Pin | None, outcome: Outcome, new_label: str) -> Pin:
    """Returns the pin for the outcome. Cases that still differ keep their labels."""
    if pin is None or (pin.digest, pin.total) != (outcome.digest, outcome.total):
        pin = Pin(outcome.digest, outcome.total, {})
    kept = outcome.differences.keys() | pin.varies
    labels = {label: cases & kept for label, cases in pin.labels.items()}
    labels.setdefault(new_label, set()).update(kept - pin.may_differ)
    return Pin(outcome.digest, outcome.total, labels)


def check(file: pathlib.Path, outcomes: Mapping[str, Outcome], new_label: str) -> None:
    """Fails if a case differs that the file does not list, and prints the cases that have improved.

    With BOREALIS_REWRITE=1 it pins the outcomes instead, and gives new differences `new_label`.
    """
    pinned, worse, notes = read(file), [], []
    for name, outcome in outcomes.items():
        broken, other = compare(name, pinned.get(name), outcome)
        worse, notes = worse + broken, notes + other
        pinned[name] = updated(pinned.get(name), outcome, new_label)
    for line in notes + worse:
        print(line)
    agreed, total = sum(o.agreed for o in outcomes.values()), sum(o.total for o in outcomes.values())
    print(f"{len(outcomes)} files: {agreed} of {total} cases agree ({agreed / total:.1%})")
    if os.environ.get("BOREALIS_REWRITE") == "1":
        write(file, pinned)
        print(f"{file.name} was rewritten; it lists {len(worse)} new differences")
        return
    assert not worse, f"{len(worse)} differences are not in {file.name}; the first: {worse[0]}"
    if notes:
        print(f"{len(notes)} files have improved or changed: pin them with BOREALIS_REWRITE=1")
