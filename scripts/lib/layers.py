"""Checks the includes between the repository's top-level folders, and those of test doubles."""

import pathlib
import re
from collections.abc import Iterator, Mapping

# All programs build on these folders, so they include nothing else.
FOUNDATION = {"common", "proto"}
# Code that stands in for the product in tests.
DOUBLES = re.compile(
    r"(^|/)(testing|fake_storage|tests)/|_test_util\.h$|/(memory_store|test_files)\."
)
# Code that is linked into no shipped program, beside the doubles.
TESTS = re.compile(r"_(test|bench|fuzz)\.cc$|^storage-node/main/test_")
INCLUDE = re.compile(r'\s*#\s*include\s+["<]([^">]+)[">]')


def includes(texts: Mapping[pathlib.Path, str]) -> Iterator[tuple[str, str, str]]:
    """Yields the place, the including file and the header of each include of one of the files."""
    for path, text in texts.items():
        for number, line in enumerate(text.splitlines(), 1):
            found = INCLUDE.match(line)
            if found and pathlib.Path(found[1]) in texts:
                yield f"{path}:{number}", str(path), found[1]


def reaches(edges: Mapping[tuple[str, str], str], start: str, goal: str) -> bool:
    seen = [start]
    for folder in seen:  # grows meanwhile
        seen += [target for source, target in edges if source == folder and target not in seen]
    return goal in seen


def check_layers(texts: Mapping[pathlib.Path, str]) -> list[str]:
    """Returns the problems of the C++ files, whose paths are relative to the repository."""
    problems = []
    edges: dict[tuple[str, str], str] = {}  # the place of the first include between two folders
    for place, path, header in includes(texts):
        if DOUBLES.search(header) and not DOUBLES.search(path) and not TESTS.search(path):
            problems.append(f"{place}: only tests may include {header}")
        source, target = path.split("/")[0], header.split("/")[0]
        if source in FOUNDATION and target not in FOUNDATION:
            problems.append(f"{place}: {source} must not include {target}")
        elif source != target:
            edges.setdefault((source, target), place)
    for (source, target), place in edges.items():
        if reaches(edges, target, source):
            problems.append(f"{place}: {source} includes {target}, whose includes lead back to it")
    return problems
