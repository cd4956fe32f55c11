"""Runs scripts/bench-queries for a test."""

import contextlib
import os
import subprocess
from collections.abc import Iterator

import postgres
from processes import ROOT, ProcessCluster
from scratch_servers import scratch_postgres, uri_of


def passes(arguments: str, *more: str) -> bool:
    """Servers that `more` does not name are started, from the build under test."""
    environment = {name: value for name, value in os.environ.items() if not name.startswith("BENCH_")}
    command = [ROOT / "scripts" / "bench-queries", *arguments.split(), *more]
    command.append(f"--build-dir={os.environ['BOREALIS_BUILD']}")
    return subprocess.run(command, env=environment, check=False).returncode == 0


@contextlib.contextmanager
def loaded(command: str, size: float) -> Iterator[list[str]]:
    """Loads a new PostgreSQL and the test cluster, and yields the options that name them."""
    writer = postgres.writer_of(ProcessCluster())
    with scratch_postgres("random_page_cost=1.1") as reference:
        options = [f"--size={size}", f"--postgres={reference}", f"--borealis={uri_of(writer)}"]
        try:
            assert passes(f"{command} load", *options)
            yield options
        finally:
            with writer.connect() as admin:
                name = f"{command}_{size:g}".replace(".", "_")
                admin.query(f"DROP DATABASE IF EXISTS {name} WITH (FORCE)")
