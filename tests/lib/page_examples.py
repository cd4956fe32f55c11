"""Extracts the examples of README.md and docs/quickstart.md, and plays their psql transcripts.

A fenced block is `sh` (a command on each line), `psql` (a transcript) or `text` (no example). Inline code that
starts with scripts/ or examples/ is a command too.
"""

import contextlib
import os
import pathlib
import re
import select
import shlex
import subprocess
import time
from collections.abc import Iterator, Sequence

ROOT = pathlib.Path(__file__).resolve().parents[2]
README, QUICKSTART = ROOT / "README.md", ROOT / "docs/quickstart.md"
BLOCK = re.compile(r"^```(\w*)\n(.*?)^```$", re.MULTILINE | re.DOTALL)
# Who runs a command, by its program: docs/test_quickstart, soak/test_quickstart_demo, or CI itself.
RUNNERS = {
    "scripts/cluster": "processes",
    "examples/run": "processes",
    "scripts/build": "demo",
    "scripts/demo": "demo",
    "scripts/kubectl": "demo",
    "scripts/test": "ci",
}
PATIENCE_SECONDS = 60
END = "end of the answer\n"


def blocks(page: pathlib.Path, language: str) -> list[str]:
    found = BLOCK.findall(page.read_text())
    assert all(tag in ("sh", "psql", "text") for tag, _ in found), f"{page.name}: a block is not sh, psql or text"
    return [text for tag, text in found if tag == language]


def commands(page: pathlib.Path, runner: str) -> list[list[str]]:
    """Returns the runner's commands as words: those in blocks in their order, then those in the text."""
    lines = [line for block in blocks(page, "sh") for line in block.splitlines()]
    lines += re.findall(r"`((?:scripts|examples)/[^`]+)`", BLOCK.sub("", page.read_text()))
    found = [words for line in lines if (words := shlex.split(line, comments=True))]
    for words in found:
        assert words[0] in RUNNERS, f"{page.name}: no test runs {shlex.join(words)}"
    return [words for words in found if RUNNERS[words[0]] == runner]


def writer_uris(output: str) -> list[str]:
    """Returns a URI of the database app for each writer, from what scripts/cluster up or scripts/demo has printed."""
    found = re.search(r"(postgresql://app:[^@\s]+@)([^/\s]+,[^/\s]+)/app", output)
    assert found, f"no URI with several writers in:\n{output}"
    return [f"{found[1]}{host}/app" for host in found[2].split(",")]


def read_until(process: subprocess.Popen[bytes], pattern: str, seconds: float = PATIENCE_SECONDS) -> str:
    """Returns the process's further output, once it matches the pattern."""
    assert process.stdout is not None
    output, deadline = b"", time.monotonic() + seconds
    while not re.search(pattern, text := output.decode(errors="replace")):
        ready = select.select([process.stdout], [], [], max(deadline - time.monotonic(), 0))[0]
        more = os.read(process.stdout.fileno(), 65536) if ready else b""
        assert more, f"{process.args[0]} has not printed {pattern!r}, but:\n{text[-3000:]}"
        output += more
    return text


@contextlib.contextmanager
def started(command: Sequence[str], **variables: str) -> Iterator[subprocess.Popen[bytes]]:
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    with subprocess.Popen(command, cwd=ROOT, env=os.environ | variables, bufsize=0, **pipes) as process:
        try:
            yield process
        finally:
            process.kill()


class Psql:
    """Types statements into a running psql."""

    def __init__(self, process: subprocess.Popen[bytes]) -> None:
        self.process = process
        self.pid = int(self.ask("SELECT pg_backend_pid() AS pid \\gset\n\\echo :pid"))

    def send(self, text: str) -> None:
        assert self.process.stdin is not None
        self.process.stdin.write(f"{text}\n\\echo {END}".encode())

    def answer(self) -> str:
        return read_until(self.process, END).removesuffix(END)

    def ask(self, text: str) -> str:
        self.send(text)
        return self.answer()

    def await_blocked(self, observer: "Psql") -> None:
        question = f"SELECT cardinality(pg_blocking_pids({self.pid})) AS n \\gset\n\\echo :n"
        deadline = time.monotonic() + PATIENCE_SECONDS
        while observer.ask(question) == "0\n":
            assert not select.select([self.process.stdout], [], [], 0.01)[0], f"it did not wait: {self.answer()}"
            assert time.monotonic() < deadline, "it neither waits nor ends"


def play(page: pathlib.Path, uris: Sequence[str], first_writer: str) -> int:
    """Plays the page's transcripts with A and B on the first two writers, and returns the number of steps.

    A step is `A=> statement` and what psql prints for it. After `-- waits`, the statement must wait for a lock,
    and its output follows a later `A=> -- continues`. The page calls the first writer shop-w-0.
    """

    def trimmed(text: str) -> list[str]:
        return [line.rstrip() for line in text.splitlines() if line.strip()]

    transcript = "".join(blocks(page, "psql")).replace("shop-w-0", first_writer)
    before, *parts = re.split(r"(?m)^([AB])=> (.*)\n", transcript)
    assert not before, f"{page.name}: a transcript starts without a prompt"
    with contextlib.ExitStack() as stack:
        a, b, observer = (Psql(stack.enter_context(started(["psql", "-X", uri]))) for uri in uris[:3])
        for name, line, expected in zip(parts[::3], parts[1::3], parts[2::3], strict=True):
            session, (statement, _, comment) = {"A": a, "B": b}[name], line.partition("--")
            if statement:
                session.send(statement)
            if comment.startswith(" waits"):
                session.await_blocked(observer)
            actual = "" if comment.startswith(" waits") else session.answer()
            assert trimmed(actual) == trimmed(expected), f"{name}=> {line}\n{actual}\nbut {page.name} shows\n{expected}"
    return len(parts) // 3
