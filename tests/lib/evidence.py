"""Tables of recorded measurements in the user's state folder: a line a run, counted only for the code that it tested."""
import contextlib
import os
import pathlib
import platform
import subprocess
import time

ROOT = pathlib.Path(os.environ["BOREALIS_ROOT"])
RECORDS = pathlib.Path(os.environ.get("XDG_STATE_HOME") or pathlib.Path.home() / ".local/state", "borealis/soak")
MEMBERS = ("common", "proto", "storage-node")
DATA_PLANE = (*MEMBERS, "writer-node", "chaos")
# Table -> the folders whose change makes its lines stale, or the module from whose links they follow.
TESTED = {
    "bounded-memory.md": DATA_PLANE,
    "chaos.md": (*DATA_PLANE, "operator", "charts", "crds", "images", "examples"),
    "failovers.md": (*DATA_PLANE, "operator"),
    "fuzzing.md": DATA_PLANE,  # for the column only: its lines count by their formats (fuzzing.py)
    "large-transactions.md": DATA_PLANE,
    "leader-kills.md": DATA_PLANE,
    "members.md": (*DATA_PLANE, "operator"),
    "power-cuts.md": DATA_PLANE,
    "promised-times.md": MEMBERS,
    "sanitizers.md": (*DATA_PLANE, "operator"),
    "simulation.md": "sim",
}


def linked_by(module):
    """The folders of what `module` is linked from, its own first, as the build knows them."""
    lines = (pathlib.Path(os.environ["BOREALIS_BUILD"]) / "modules.txt").read_text().splitlines()
    modules = {name: (folder, deps.removeprefix("deps=").split(",")) for name, folder, deps, *_ in map(str.split, lines)}
    found = [module]
    for name in found:  # grows meanwhile
        found += [dep for dep in modules[name][1] if dep and dep not in found]
    return tuple(modules[name][0] for name in found)


def tested_commit(code):
    """The last commit that touched what runs (tests, fuzz targets and plans for planted bugs don't); with `+` when files differ from it."""
    code = (*code, ":(exclude,glob)**/*_test.cc", ":(exclude,glob)**/*_fuzz.cc", ":(exclude)tests/sim/mutants/",
            ":(exclude,glob)tests/sim/test_*", ":(exclude,glob)storage-node/main/test_*")
    changed = subprocess.run(["git", "-C", ROOT, "status", "--porcelain", "--", *code], check=True, capture_output=True,
                             text=True).stdout
    commit = subprocess.run(["git", "-C", ROOT, "rev-list", "-1", "--abbrev-commit", "HEAD", "--", *code], check=True,
                            capture_output=True, text=True).stdout.strip()
    return commit + ("+" if changed.strip() else "")


class Record:
    """A table whose columns begin with date, commit and machine."""

    def __init__(self, name):
        code = linked_by(TESTED[name]) if isinstance(TESTED[name], str) else TESTED[name]
        self.file, self.commit = RECORDS / name, tested_commit(code)
        RECORDS.mkdir(parents=True, exist_ok=True)
        self.file.touch()

    def lines(self, any_commit=False):
        """The cells of this commit's lines, or of all, without the first three."""
        cells = [[cell.strip() for cell in line.strip("| \n").split("|")] for line in self.file.read_text().splitlines()]
        return [row[3:] for row in cells if len(row) > 3 and (any_commit or row[1] == self.commit)]

    def add(self, *cells):
        row = [time.strftime("%Y-%m-%d"), self.commit, f"{os.cpu_count()}c {platform.machine()}", *cells]
        with open(self.file, "a") as file:
            file.write("| " + " | ".join(" ".join(str(cell).replace("|", "/").split()) for cell in row) + " |\n")

    @contextlib.contextmanager
    def line_if_it_fails(self, what, cells):
        """Around a run that may end by an AssertionError: that is a result, too. CELLS are those between WHAT and the result."""
        try:
            yield
        except AssertionError as error:
            self.add(what, *["-"] * cells, f"FAILED: {str(error)[:200]}")
            raise

    def valid_lines(self):
        """All but those marked `void`, where the table explains that the test itself was at fault."""
        return [row for row in self.lines() if not row[-1].startswith("void")]

    def failures(self):
        return [row for row in self.valid_lines() if not row[-1].startswith(("passed", "no report", "as it must be"))]

    def require_no_failure(self):
        """Another run must not make a failure of the same code forgotten."""
        if failed := self.failures():
            raise AssertionError(f"{self.commit} has {len(failed)} lines in {self.file} that failed, the first: {failed[0]}")
