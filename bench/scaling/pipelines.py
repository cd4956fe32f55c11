"""Clients that send statements far ahead and read seldom, and so use almost no processor time."""

import contextlib
import random
import time
from collections.abc import Sequence

from comparison.system import BenchError
from pgclient import Connection

BATCH, BATCHES_AHEAD, BATCHES = 50, 3, 16
POLL_SECONDS = 0.04
READY = b"Z\0\0\0\5I"


class Pipeline:
    """Repeats a statement, each time in a transaction of its own, with one of `keys` for $1."""

    def __init__(self, connection: Connection, statement: str, keys: range) -> None:
        self.connection = connection
        connection.send(connection.parse("s", statement) + connection.sync())
        connection.collect()
        rest = connection.describe("P", "") + connection.run() + connection.sync()
        self.batches = [
            b"".join(connection.bind("", "s", [key]) + rest for key in random.sample(keys, BATCH))
            for _ in range(BATCHES)
        ]
        self.sent = self.answered = 0
        self.tail = b""
        connection.socket.setblocking(False)

    def fill(self) -> None:
        while self.sent - self.answered < BATCH * BATCHES_AHEAD:
            self.connection.socket.sendall(random.choice(self.batches))
            self.sent += BATCH

    def read(self) -> None:
        with contextlib.suppress(BlockingIOError):
            received = self.connection.socket.recv(1 << 16)
            data = self.tail + received
            if not received or b"SERROR" in data:
                raise BenchError(f"a statement failed: {data[-300:]!r}")
            self.answered += data.count(READY)
            self.tail = data[1 - len(READY) :]


def drive(pipelines: Sequence[Pipeline], seconds: float) -> None:
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        time.sleep(POLL_SECONDS)
        for pipeline in pipelines:
            pipeline.read()
            pipeline.fill()


def finish(pipelines: Sequence[Pipeline]) -> int:
    """Waits for all answers, and returns their number."""
    for pipeline in pipelines:
        pipeline.connection.socket.settimeout(60)
        while pipeline.answered < pipeline.sent:
            pipeline.read()
    return sum(pipeline.answered for pipeline in pipelines)
