"""Starts PostgreSQL and Borealis for one measurement, and gives their addresses as URIs."""

import contextlib
import os
import pathlib
import tempfile
from collections.abc import Iterator

import clients
import postgres
from processes import ROOT, ProcessCluster


def uri_of(server: "postgres.Server") -> str:
    return f"postgresql://postgres:{server.password}@{server.host}:{server.port}/postgres"


@contextlib.contextmanager
def scratch_postgres(*settings: str) -> Iterator[str]:
    """Yields the URI of a new PostgreSQL server, and removes the server."""
    with postgres.server(*settings) as server:
        yield uri_of(server)


@contextlib.contextmanager
def scratch_borealis(build: pathlib.Path, members: int = 1) -> Iterator[str]:
    """Yields the URI of a new cluster with one writer, and removes the cluster."""
    script = ROOT / "scripts" / "cluster"
    with tempfile.TemporaryDirectory(dir=os.environ.get("BOREALIS_SCRATCH")) as scratch:
        folder = pathlib.Path(scratch, "cluster")
        options = f"--build-dir={build}", f"--members={members}", "--writers=1"
        try:
            clients.run(script, "up", f"--dir={folder}", *options)
            yield uri_of(postgres.writer_of(ProcessCluster(folder)))
        finally:
            clients.run(script, "down", f"--dir={folder}")
