#!/usr/bin/env python3
"""Runs PostgreSQL's isolation specs with its own isolationtester, with the sessions on different writers.

The tester knows one address, so a relay hands its connections to the writers in turn. A permutation
agrees if its output equals that in one of the spec's expected files.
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

import postgres
import regress
from processes import ProcessCluster

TESTER = "/usr/lib/postgresql/15/lib/pgxs/src/test/isolation/isolationtester"
# What a spec may need, and how its text shows that.
NEEDS = {
    "serializable": r"\bserializable\b",
    "partitions": r"\bpartition by\b|\binherits\b",
    "triggers": r"\bcreate trigger\b",
    "PL/pgSQL": r"\bplpgsql\b|\bdo \$",
    "prepared transactions": r"\bprepare transaction\b",
    "heap internals": r"\b(?:ctid|xmin|xmax|relfrozenxid|datfrozenxid|relhasindex|reltuples|cluster \w+)\b",
}


def needs_of(spec: pathlib.Path) -> list[str]:
    text = re.sub(r"(?m)^\s*#.*", "", spec.read_text())
    return [need for need, pattern in NEEDS.items() if re.search(pattern, text, re.IGNORECASE)]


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


def run_spec(spec: pathlib.Path, servers: Sequence[postgres.Server], show: int = 0) -> tuple[int, int]:
    """Returns how many permutations agree, and how many there are."""
    with servers[0].database("isolation") as database, relay(servers) as address:
        environment = dict(address.environment(database), PGISOLATIONTIMEOUT="5", PGSSLMODE="disable")
        done = subprocess.run(
            [TESTER, f"dbname={database}"],
            input=spec.read_text(),
            env=environment,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=900,
            check=False,
        )
    folder = spec.parent.parent / "expected"
    files = [folder / f"{spec.stem}.out", *sorted(folder.glob(f"{spec.stem}_[0-9].out"))]
    variants = [permutations(file.read_text()) for file in files]
    actual = permutations(done.stdout)
    wrong = [
        number
        for number, expected in enumerate(zip(*variants, strict=True))
        if number >= len(actual) or actual[number] not in expected
    ]
    for number in wrong[:show]:
        got = actual[number] if number < len(actual) else done.stdout[-300:]
        lines = difflib.unified_diff(variants[0][number].split("\n"), got.split("\n"), n=1, lineterm="")
        print(variants[0][number].split("\n")[0], *list(lines)[2:16], sep="\n    ")
    return len(variants[0]) - len(wrong), len(variants[0])


def specs() -> list[pathlib.Path]:
    return sorted((regress.source_directory("isolation") / "specs").glob("*.spec"))


def writers() -> list[postgres.Server]:
    cluster = ProcessCluster()
    return [postgres.writer_of(cluster, number) for number in cluster.writers]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="+", metavar="NAME", help="a spec, without .spec")
    parser.add_argument("--show", type=int, default=0, help="differences to print for each spec")
    args = parser.parse_args()
    for spec in specs():
        if spec.stem in args.names:
            agreed, total = run_spec(spec, writers(), args.show)
            print(f"{spec.stem}: {agreed} of {total} agree", flush=True)


if __name__ == "__main__":
    main()
