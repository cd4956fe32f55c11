"""Starts the servers of each mode, and yields its tester."""

import contextlib
import pathlib
from collections.abc import Iterator

import postgres

from .. import servers
from .compared import Comparison
from .marked import Secrecy
from .stage import Stage
from .tester import Tester

TESTED_SEEDS = range(1, 41)  # those of the tier `full`


@contextlib.contextmanager
def writers(build: pathlib.Path) -> Iterator[list[postgres.Server]]:
    with servers.cluster(build, members=1) as cluster:
        try:
            yield cluster.servers()
        finally:
            print(cluster.crash_report(), end="")


@contextlib.contextmanager
def comparison(subject: list[postgres.Server]) -> Iterator[Tester]:
    with (
        servers.reference() as server,
        contextlib.closing(Stage([server])) as reference,
        contextlib.closing(Stage(subject)) as stage,
    ):
        yield Tester(Comparison(reference, stage))


@contextlib.contextmanager
def secrecy(subject: list[postgres.Server]) -> Iterator[Tester]:
    checker = Secrecy(Stage(subject))
    try:
        yield Tester(checker)
    finally:
        checker.stage.close()
