"""Writes results into the manual."""

import json
import pathlib
import re

from . import chart, tables
from .results import Results

PAGE, CHART, DATA = "docs/performance.md", "docs/images/performance.svg", "bench/results.jsonl"
IMAGE = "![Throughput of Borealis as a multiple of its peers'](images/performance.svg)"


def sections(results: Results) -> dict[str, str]:
    return {"comparison": f"{tables.comparison(results)}\n\n{tables.provenance(results)}"}


def publish(results: Results, root: pathlib.Path) -> None:
    """Replaces the text between the page's marks `<!-- bench: NAME -->` and `<!-- end -->`."""
    page = (root / PAGE).read_text()
    for name, content in (sections(results) | {"chart": IMAGE}).items():
        found = re.search(f"<!-- bench: {name} -->\n(.*?)<!-- end -->", page, re.DOTALL)
        if not found:
            raise ValueError(f"{PAGE} has no section marked '{name}'")
        page = f"{page[: found.start(1)]}\n{content}\n\n{page[found.end(1) :]}"
    (root / PAGE).write_text(page)
    (root / CHART).write_text(chart.draw(results))
    # Error messages name the paths of one machine.
    records = [{key: each[key] for key in each if key != "error"} for each in results.records]
    (root / DATA).write_text("".join(json.dumps(record) + "\n" for record in records))
