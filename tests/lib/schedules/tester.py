"""Checks schedules against PostgreSQL, and collects the differences by kind."""

import collections
import contextlib
import re
import time
from collections.abc import Iterable, Sequence

import postgres
from pgclient import ConnectionLost, PgError

from . import listed, reference
from .compare import Difference, Symptom, first_difference
from .finding import Finding
from .script import Schedule
from .servers import Cluster
from .shrink import shrink
from .stage import CONFIRM_SECONDS, Hang, Stage

EXIT_SECONDS = 10


class Tester:
    """Compares `subject` with PostgreSQL: a cluster, or servers that do not crash."""

    def __init__(
        self, server: postgres.Server, subject: Cluster | Sequence[postgres.Server]
    ) -> None:
        self.cluster = subject if isinstance(subject, Cluster) else None
        self.theirs = Stage([server], key_order=True)
        self.ours = (
            Stage(subject.servers())
            if isinstance(subject, Cluster)
            else Stage(subject, key_order=True)
        )
        self.counts: collections.Counter[str] = collections.Counter()
        self.listed: collections.Counter[str] = collections.Counter()
        self.findings: dict[str, list[Finding]] = {}  # by kind

    def check(self, schedule: Schedule) -> Finding | None:
        """Returns the first difference, and counts the schedule's steps and waits."""
        trace, finding = self._play(schedule)
        self.counts.update(
            steps=len(trace.events), waits=len(trace.waits()), agreed=int(finding is None)
        )
        return finding

    def difference(self, schedule: Schedule) -> Finding | None:
        return self._play(schedule)[1]

    def _play(self, schedule: Schedule) -> tuple[reference.Trace, Finding | None]:
        """Stops at the first difference. Later ones would only follow from it."""
        expected = reference.record(self.theirs, schedule)
        trace = reference.Trace(schedule)
        try:
            difference = first_difference(self.ours, expected, trace)
            # A crash while the transactions end belongs to this schedule, not to the next.
            self.ours.release()
        except (Hang, ConnectionLost, OSError, PgError) as error:
            difference = self._recover(error)
        return trace, Finding(difference, expected, trace) if difference else None

    def _recover(self, error: Exception) -> Difference:
        """Tells a crash from a hang, and starts the processes again."""
        if self.cluster is None:
            raise error
        hangs = isinstance(error, Hang)
        # A process closes its sockets shortly before it ends.
        deadline = time.monotonic() + EXIT_SECONDS
        while (
            not (report := self.cluster.crash_report())
            and not hangs
            and time.monotonic() < deadline
        ):
            time.sleep(0.01)
        # A crash is blamed on the statement that ran on the dead writer.
        ports = [
            self.cluster.writer_port(number)
            for kind, number in self.cluster.dead()
            if kind == "writer"
        ]
        step = next(
            (
                client.running
                for client in self.ours.running()
                if not ports or client.connection.port in ports
            ),
            None,
        )
        step = error.step if hangs and not report else step
        self.ours.close()
        if not report:
            self.cluster.kill_all()
        self.cluster.command("up")
        return Difference(
            Symptom.CRASH if report else Symptom.HANG, step, detail=report or repr(error)
        )

    def run(self, schedules: Iterable[Schedule], seconds: float = float("inf")) -> None:
        deadline = time.monotonic() + seconds
        for schedule in schedules:
            if time.monotonic() > deadline:
                break
            self.counts["schedules"] += 1
            if not (finding := self.check(schedule)):
                continue
            if rule := listed.rule_for(finding, self):
                self.listed[rule.name] += 1
            else:
                self.findings.setdefault(finding.kind, []).append(finding)

    def shrunk(self, finding: Finding, seconds: float) -> Finding:
        def check(candidate: Schedule) -> Finding | None:
            with contextlib.suppress(reference.InvalidSetup):
                found = self.difference(candidate)
                if found and found.kind == finding.kind and not listed.rule_for(found, self):
                    return found
            return None

        # Unexpected waits are believed at once while shrinking, and confirmed for the result.
        self.ours.confirm_seconds = 0
        smallest = shrink(finding, check, time.monotonic() + seconds)
        self.ours.confirm_seconds = CONFIRM_SECONDS
        if smallest is finding or finding.difference.symptom is not Symptom.WAITS:
            return smallest
        return check(smallest.schedule()) or finding

    def report(self, shrink_seconds: float, only: str = "", per_kind: int = 1) -> None:
        """Prints the counts, and scripts of each kind that matches the pattern `only`."""
        print("# " + ", ".join(f"{count} {what}" for what, count in self.counts.items()))
        for name, count in self.listed.most_common():
            print(f"# {count:5} listed in the manual: {name}")
        findings: list[Finding] = []
        for kind in sorted(
            self.findings,
            key=lambda kind: (list(Symptom).index(self.findings[kind][0].difference.symptom), kind),
        ):
            alike = self.findings[kind]
            print(
                f"# {len(alike):5} {kind}: {', '.join(each.trace.schedule.name for each in alike[:4])}",
                flush=True,
            )
            if re.search(only, kind):
                findings += sorted(alike, key=lambda each: len(each.trace.events))[:per_kind]
        deadline = time.monotonic() + shrink_seconds
        for left, finding in zip(range(len(findings), 0, -1), findings, strict=True):
            share = min(3 / left, 1) * (deadline - time.monotonic())
            print("\n" + self.shrunk(finding, share).script(), flush=True)

    def close(self) -> None:
        self.theirs.close()
        self.ours.close()
