"""Runs load generators that report once a second, and measures a window in the middle of their run.

The warm-up and the window use the same connections, so the cost of connecting and of a new
session's cold caches stays outside the window. The generators run on until the window has ended
for all of them.
"""

import abc
import contextlib
import dataclasses
import signal
import subprocess
import threading
from collections.abc import Sequence

from .system import BenchError
from .workload import Measurement, Trial

# A generator that takes this much longer than planned is killed.
GRACE_SECONDS = 30


@dataclasses.dataclass(frozen=True)
class Progress:
    """Holds the totals since a generator's start."""

    seconds: float = 0
    done: float = 0
    retries: float = 0
    failed: float = 0

    def advance(self, seconds: float, rate: float, retries: float, failed: float = 0) -> "Progress":
        """Adds an interval that ended at `seconds`, with `rate` transactions a second."""
        done = self.done + rate * (seconds - self.seconds)
        return Progress(seconds, done, self.retries + retries, self.failed + failed)


class Generator(abc.ABC):
    stop_signal = signal.SIGTERM

    def __init__(self, command: Sequence[object], environment: dict[str, str]) -> None:
        self.command, self.environment = [str(word) for word in command], environment
        self.progress = Progress()
        self.output = ""

    @abc.abstractmethod
    def parse(self, line: str) -> Progress | None:
        """Returns the totals after a line of output, if it is a progress report."""

    def start(self) -> None:
        self.process = subprocess.Popen(
            self.command,
            env=self.environment,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )

    def read_until(self, seconds: float) -> Progress:
        assert self.process.stdout
        while self.progress.seconds < seconds - 0.2:
            line = self.process.stdout.readline()
            if not line:
                raise self.error("ended early")
            self.output += line
            self.progress = self.parse(line) or self.progress
        return self.progress

    def finish(self) -> None:
        assert self.process.stdout
        self.output += self.process.stdout.read()
        if self.process.wait() not in (0, -self.stop_signal):
            raise self.error(f"exited with {self.process.returncode}")

    def close(self) -> None:
        with self.process:
            self.process.kill()

    def error(self, what: str) -> BenchError:
        return BenchError(f"{self.command[0].rpartition('/')[2]} {what}:\n{self.output[-2000:]}")


def time_limit(trial: Trial) -> int:
    """Returns the duration to give a generator. It is stopped earlier, by its signal."""
    return trial.settings.warm_up + trial.settings.seconds + 30


def measure_window(generators: Sequence[Generator], trial: Trial) -> Measurement:
    with contextlib.ExitStack() as cleanup:
        for generator in generators:
            generator.start()
            cleanup.callback(generator.close)
            watchdog = threading.Timer(time_limit(trial) + GRACE_SECONDS, generator.process.kill)
            watchdog.start()
            cleanup.callback(watchdog.cancel)
        starts = [generator.read_until(trial.settings.warm_up) for generator in generators]
        meter = trial.meter([generator.process.pid for generator in generators])
        windows = [
            (start, generator.read_until(start.seconds + trial.settings.seconds))
            for generator, start in zip(generators, starts, strict=True)
        ]
        usage = meter.read()
        for generator in generators:
            generator.process.send_signal(generator.stop_signal)
        for generator in generators:
            generator.finish()
    return Measurement(
        rate=sum((end.done - start.done) / (end.seconds - start.seconds) for start, end in windows),
        done=round(sum(end.done - start.done for start, end in windows)),
        retries=round(sum(end.retries - start.retries for start, end in windows)),
        failed=round(sum(end.failed - start.failed for start, end in windows)),
        usage=usage,
    )
