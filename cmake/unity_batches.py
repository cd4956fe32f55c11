#!/usr/bin/env python3
"""Groups C++ source files into unity batches and prints one batch a line.

Files of one batch become one translation unit, so they must not define the same file-local name.
The sources are formatted by clang-format, which starts every namespace-level definition in the
first column; that is enough to find those names without parsing C++. A missed name shows up as a
compiler error, and NO_UNITY in borealis_module() then keeps the file out of the batches.
"""

import pathlib
import re
import sys

# Larger batches parse the headers less often, but make a one-line edit slower to rebuild.
BATCH_LINES_MAX = 4000

DEFINITIONS = [
    re.compile(pattern, re.MULTILINE)
    for pattern in (
        r"^(?:struct|class|union|enum class|enum|using|#define) (\w+)(?![\w:])",
        r"^(?:[A-Za-z\[][^(=\n]*[ *&])?(?<!::)(\w+)(?:\(|\[\w*\]| =|\{|;)",
    )
]
# Macros that start a definition whose real name is in their arguments.
NOT_NAMES = {"TEST", "TEST_F", "TEST_P", "INSTANTIATE_TEST_SUITE_P", "static_assert", "namespace"}


def defined_names(text: str) -> set[str]:
    """Returns the names that a source file defines at namespace level."""
    text = re.sub(r"^using (namespace )?[\w:]+;$", "", text, flags=re.MULTILINE)
    return {name for pattern in DEFINITIONS for name in pattern.findall(text)} - NOT_NAMES


class Batch:
    def __init__(self) -> None:
        self.files: list[str] = []
        self.names: set[str] = set()
        self.lines = 0


def group(files: list[str]) -> list[Batch]:
    """Puts each file into the first batch that has room for it and shares no name with it."""
    batches: list[Batch] = []
    for file in sorted(files):
        text = pathlib.Path(file).read_text(encoding="utf-8")
        names, lines = defined_names(text), text.count("\n")
        for batch in batches:
            if batch.lines + lines <= BATCH_LINES_MAX and not batch.names & names:
                break
        else:
            batch = Batch()
            batches.append(batch)
        batch.files.append(file)
        batch.names |= names
        batch.lines += lines
    return batches


if __name__ == "__main__":
    for found in group(sys.argv[1:]):
        print(",".join(found.files))
