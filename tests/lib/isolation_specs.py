#!/usr/bin/env python3
"""Runs PostgreSQL's isolation specs with its own isolationtester, with the sessions on different writers.

The tester knows one address, so a relay hands its connections to the writers in turn. A permutation
agrees if its output equals that in one of the spec's expected files. The order of rows counts only in
steps with ORDER BY.
"""

import argparse
import contextlib
import difflib
import itertools
import pathlib
import re
import select
import socket
import subprocess
import threading
from collections.abc import Iterator, Sequence

import pins
import postgres
import regress
from processes import ROOT, ProcessCluster

TESTER = "/usr/lib/postgresql/15/lib/pgxs/src/test/isolation/isolationtester"
PINS = ROOT / "tests/locks/isolation_specs.pins"
DATABASE = "isolation_regression"  # as the specs call the one that they run in
PATIENCE_SECONDS = 5  # after which a statement that nothing will release is cancelled
# The tester times its steps, but its teardown would wait for ever behind a transaction that is left open.
LIMIT_TEARDOWN = f"setup {{ SET lock_timeout = '{PATIENCE_SECONDS}s' }}\n"
UNEXPLAINED = "unexplained"  # the label of a new difference, until it is given its reason


def forward(client: socket.socket, server: postgres.Server) -> None:
    with client, socket.create_connection((server.host, server.port)) as upstream:
        other = {client: upstream, upstream: client}
        for end in other:
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with contextlib.suppress(OSError):
            while True:
                for end in select.select(list(other), [], [])[0]:
                    if not (data := end.recv(65536)):
                        return
                    other[end].sendall(data)


@contextlib.contextmanager
def relay(servers: Sequence[postgres.Server]) -> Iterator[postgres.Server]:
    def accept(listener: socket.socket) -> None:
        with contextlib.suppress(OSError):
            for server in itertools.cycle(servers):
                arguments = (listener.accept()[0], server)
                threading.Thread(target=forward, args=arguments, daemon=True).start()

    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=accept, args=(listener,), daemon=True).start()
        yield postgres.Server(listener.getsockname()[1], servers[0].password)
        listener.shutdown(socket.SHUT_RDWR)


def permutations(output: str) -> list[str]:
    return [part.strip() for part in output.split("\nstarting permutation: ")[1:]]


def with_sorted_rows(output: str) -> str:
    """Sorts the rows of each result whose step has no ORDER BY."""

    def sort(table: re.Match[str]) -> str:
        return table[1] + "".join(sorted(table[2].splitlines(keepends=True))) + table[3]

    # A step that waited has a second part, which holds its result but not its SQL.
    parts = [(part.partition(":")[0], part) for part in re.split(r"(?m)^(?=step \S+: )", output)]
    ordered = {step for step, part in parts if re.search(r"(?i)\border\s+by\b", part)}
    rows = r"(?m)^(-[-+]*\n)((?:.*\n)*?)(\(\d+ rows?\))"
    return "".join(part if step in ordered else re.sub(rows, sort, part) for step, part in parts)


def run_tester(text: str, servers: Sequence[postgres.Server]) -> list[str]:
    """Runs a spec in a new database, and returns the output of each permutation that has started."""
    with servers[0].database("isolation") as database, relay(servers) as address:
        environment = dict(address.environment(database), PGSSLMODE="disable", PGDATESTYLE="Postgres, MDY")
        environment["PGISOLATIONTIMEOUT"] = str(PATIENCE_SECONDS)
        done = subprocess.run(
            [TESTER, f"dbname={database}"],
            input=text.replace(DATABASE, database),
            env=environment,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=900,
            check=False,
        )
    started = permutations(done.stdout.replace(database, DATABASE))
    assert started, f"isolationtester has started no permutation: {done.stdout}"
    return started


def outputs_of(spec: pathlib.Path, names: Sequence[str], servers: Sequence[postgres.Server]) -> list[str]:
    """Returns the output of each permutation. `names` holds the steps of each.

    A permutation that differs may leave objects or an open transaction behind, or make the tester exit.
    The remaining ones then run in a new database, so that one difference does not hide or cause others.
    """
    head, *listed = re.split(r"(?m)^[ \t]*permutation\b", LIMIT_TEARDOWN + spec.read_text())
    steps, outputs = listed or names, []
    assert len(steps) == len(names), f"{spec.name} lists {len(steps)} of {len(names)} permutations"
    while rest := steps[len(outputs) :]:
        started = run_tester(head + "".join(f"\npermutation {line}" for line in rest) + "\n", servers)
        if spoiled := [index for index, output in enumerate(started) if "teardown failed" in output]:
            del started[spoiled[0] + 1 :]
        elif re.search(r"(?m)^setup (of session \S+ )?failed", started[-1]):
            if len(started) == 1:  # It fails in an empty database, and so for all.
                return outputs + [name + "\n" + started[0].partition("\n")[2] for name in names[len(outputs) :]]
            started.pop()
        outputs += started
    return outputs


def expected_files(spec: pathlib.Path) -> list[pathlib.Path]:
    folder = spec.parent.parent / "expected"
    return [folder / f"{spec.stem}.out", *sorted(folder.glob(f"{spec.stem}_[0-9].out"))]


def run_spec(spec: pathlib.Path, servers: Sequence[postgres.Server]) -> pins.Outcome:
    """Returns the permutations that differ, each with a diff from PostgreSQL's output."""
    files = expected_files(spec)
    expected = list(zip(*(permutations(file.read_text()) for file in files), strict=True))
    names = [variants[0].partition("\n")[0] for variants in expected]
    differences = {}
    for index, actual in enumerate(outputs_of(spec, names, servers)):
        if with_sorted_rows(actual) not in map(with_sorted_rows, expected[index]):
            lines = difflib.unified_diff(expected[index][0].split("\n"), actual.split("\n"), n=1, lineterm="")
            differences[index + 1] = "\n    ".join([names[index], *list(lines)[2:]])
    return pins.Outcome(pins.digest_of(spec, *files), len(expected), differences)


def specs() -> list[pathlib.Path]:
    return sorted((regress.source_directory("isolation") / "specs").glob("*.spec"))


def writers() -> list[postgres.Server]:
    """Returns the writers in the order of their incarnations.

    A table without a primary key is read in the order of its row ids, which begin with the incarnation of the
    inserting writer. In any other order of writers, results would depend on which one has started first.
    """
    cluster = ProcessCluster()
    found = re.findall(r"(?m)^writer (\d+) .* incarnation=(\d+)", cluster.command("status"))
    assert len(found) == len(cluster.writers)
    return [postgres.writer_of(cluster, int(number)) for number, _ in sorted(found, key=lambda pair: int(pair[1]))]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="+", metavar="NAME", help="a spec, without .spec")
    parser.add_argument("--show", type=int, default=0, help="differences to print for each spec")
    args = parser.parse_args()
    for spec in specs():
        if spec.stem in args.names:
            outcome = run_spec(spec, writers())
            for number, difference in list(outcome.differences.items())[: args.show]:
                print(f"{spec.stem}, case {number}: {difference}")
            print(f"{spec.stem}: {outcome.agreed} of {outcome.total} agree", flush=True)


if __name__ == "__main__":
    main()
