"""The two servers of a comparison: given by URI, or started when they are first needed."""

import argparse
import contextlib
import functools
import os
import pathlib
from collections.abc import Callable

from scratch_servers import scratch_borealis, scratch_postgres

from .database import Database, recreate

Loader = Callable[[Database], None]

ROOT = pathlib.Path(__file__).resolve().parents[2]
# Suits data that fits in memory. Both servers keep their default work_mem.
POSTGRES_SETTINGS = (
    "shared_buffers=2GB",
    "random_page_cost=1.1",
    "max_parallel_workers_per_gather=2",
    "max_wal_size=4GB",
)


def add_options(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument_group("servers", "A server without a URI is started.").add_argument
    for system in ("postgres", "borealis"):
        variable = f"BENCH_{system.upper()}"
        add(f"--{system}", metavar="URI", default=os.environ.get(variable), help=f"or ${variable}")
        add(f"--{system}-set", metavar="NAME=VALUE", action="append", default=[], help="a setting")
    add("--build-dir", type=pathlib.Path, default=ROOT / "build" / "release")
    add("--members", type=int, choices=(1, 3, 6), default=1)
    add("--timeout", type=float, default=60, metavar="SECONDS", help="of one run of a query")


class Servers(contextlib.ExitStack):
    """Stops the servers that it has started when its `with` block ends."""

    def __init__(self, options: argparse.Namespace) -> None:
        super().__init__()
        self.options = options
        timeout = f"statement_timeout={options.timeout * 1000:.0f}"
        self.postgres_settings: list[str] = [timeout, *options.postgres_set]
        self.borealis_settings: list[str] = [timeout, *options.borealis_set]

    @functools.cached_property
    def postgres(self) -> str:
        given: str | None = self.options.postgres
        return given or self.enter_context(scratch_postgres(*POSTGRES_SETTINGS))

    @functools.cached_property
    def borealis(self) -> str:
        given: str | None = self.options.borealis
        build, members = self.options.build_dir, self.options.members
        return given or self.enter_context(scratch_borealis(build, members))

    def load_given(self, name: str, load: Loader) -> None:
        """Replaces the database `name` on each server whose URI was given."""
        if not (uris := [uri for uri in (self.options.postgres, self.options.borealis) if uri]):
            raise SystemExit("load needs --postgres or --borealis")
        for uri in uris:
            replace_database(uri, name, load)

    def open_postgres(self, name: str, load: Loader) -> Database:
        """Connects to the database `name`, which it loads first if the server is started here."""
        if not self.options.postgres:
            replace_database(self.postgres, name, load)
        return self.enter_context(Database(self.postgres, name, self.postgres_settings))

    def open_borealis(self, name: str, load: Loader) -> Database:
        """Does the same as open_postgres() for Borealis."""
        if not self.options.borealis:
            replace_database(self.borealis, name, load)
        return self.enter_context(Database(self.borealis, name, self.borealis_settings))


def replace_database(uri: str, name: str, load: Loader) -> None:
    with recreate(uri, name) as db:
        load(db)
