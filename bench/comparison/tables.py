"""Formats results as Markdown."""

import math
import statistics
from collections.abc import Sequence

from .results import Results
from .rows import ROWS, Row
from .system import BOREALIS, POSTGRES


def number(value: float | None, digits: int = 3) -> str:
    """Rounds to significant digits."""
    if not value:
        return "failed" if value is None else "0"
    decimals = digits - 1 - math.floor(math.log10(value))
    return f"{round(value, decimals):,.{max(decimals, 0)}f}"


def multiple(ratio: float) -> str:
    """Rounds down, so that a ratio never looks better than it is."""
    return f"{math.floor(ratio * 100 + 1e-9) / 100:.2f}" if ratio >= 0.01 else number(ratio, 1)


def markdown(header: Sequence[str], lines: Sequence[Sequence[str]]) -> str:
    rule = ["---"] + ["--:"] * (len(header) - 1)
    return "\n".join(f"| {' | '.join(cells)} |" for cells in (header, rule, *lines))


def measured_rows(results: Results) -> list[Row]:
    return [row for row in ROWS if row.name in results.rows]


def title(row: Row, peer: str) -> str:
    return row.title if peer == POSTGRES else f"{row.title}, against {peer}"


def server_cpu(results: Results, row: Row, system: str) -> str:
    samples = results.samples(row.name, system)
    totals = [sum(server["cpu_us"] for server in sample["servers"]) for sample in samples]
    return number(statistics.median(totals)) if totals else "-"


def aborts(results: Results, row: Row, system: str) -> str:
    samples = results.samples(row.name, system)
    if not samples:
        return "-"
    done, retries, failed = (sum(s[key] for s in samples) for key in ("done", "retries", "failed"))
    share = number(100 * retries / (done + retries + failed), 2) + "%" if retries else "0"
    return f"{share} ({failed:,} failed)" if failed else share


def comparison_line(results: Results, row: Row, peer: str) -> list[str]:
    pair = (BOREALIS, peer)
    ratio = results.ratio(row.name, *pair)
    return [
        title(row, peer),
        *(number(results.rate(row.name, system)) for system in pair),
        f"**{multiple(ratio.median)}**" if ratio else "-",
        f"{multiple(ratio.least)} to {multiple(ratio.most)}" if ratio else "-",
        " / ".join(server_cpu(results, row, system) for system in pair),
        " / ".join(aborts(results, row, system) for system in pair),
    ]


def comparison(results: Results) -> str:
    header = ["work", "Borealis, per s", "peer, per s", "ratio", "by round"]
    lines = [
        comparison_line(results, row, peer)
        for row in measured_rows(results)
        for peer in row.peers
    ]
    return markdown([*header, "server CPU, µs", "retried"], lines)


def provenance(results: Results) -> str:
    """Describes each run that contributes rows."""
    paragraphs, runs = [], results.find("run")
    for run in runs:
        samples = results.find("sample", run=run["run"])
        systems = results.find("system", run=run["run"])
        text = f"`scripts/bench --against peers {run['options']}`, commit {run['commit']}, "
        text += f"{run['date']}, on {run['hardware']}. "
        text += ", ".join(f"{each['system']} ({each['version']})" for each in systems) + "."
        if len(runs) > 1:
            text += f" Rows: {', '.join(dict.fromkeys(sample['row'] for sample in samples))}."
        if samples:
            idle = max(sample["idle_systems_cores"] for sample in samples)
            other = max(sample["other_cores"] for sample in samples)
            text += f"\nDuring a sample, the idle systems used at most {idle:.2f} cores, and "
            text += f"the kernel's threads and other programs at most {other:.2f}."
        paragraphs.append(text)
    return "\n\n".join(paragraphs)
