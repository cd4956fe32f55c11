"""Borealis with its default parameters, as plain processes."""

from borealis import Processes
from counters import scrape

from .settings import Settings
from .system import BOREALIS, WRITERS, PostgresProtocolSystem


class ConfiguredProcesses(Processes):
    writer_flags: tuple[str, ...] = ()
    log_only = False

    def cluster(self, *arguments: object) -> str:
        if arguments[0] == "up":
            arguments += tuple(f"--writer-flag={flag}" for flag in self.writer_flags)
            arguments += ("--log-only",) if self.log_only else ()
        return str(super().cluster(*arguments))


class Borealis(PostgresProtocolSystem):
    name = BOREALIS

    def __init__(self, settings: Settings, writers: int = WRITERS) -> None:
        directory = settings.scratch / "borealis"
        self.cluster = ConfiguredProcesses(directory, settings.build, settings.members, writers)
        self.cluster.log_only = settings.members == 6
        # Unlike the flags, this file can change before a restart.
        self.parameters = directory.with_suffix(".yaml")
        self.cluster.writer_flags = (f"--config={self.parameters}", *settings.writer_flags)
        self.read_leases = False

    def start(self) -> None:
        self.parameters.write_text("{}\n")
        self.cluster.start()
        self.ports = [port for _, port in self.cluster.hosts]
        self.password = self.cluster.password
        self.create_database()

    def stop(self) -> None:
        self.cluster.stop()

    def version(self) -> str:
        members = "3 full and 3 log-only" if self.cluster.log_only else self.cluster.members
        return f"{members} members, {WRITERS} writers"

    def recover(self) -> None:
        self.cluster.cluster("up")

    def use_read_leases(self, wanted: bool) -> None:
        if wanted == self.read_leases:
            return
        self.read_leases = wanted
        self.parameters.write_text("read-leases: true\n" if wanted else "{}\n")
        for number in range(1, WRITERS + 1):
            self.cluster.cluster("restart", "writer", number)

    def lease_reads(self) -> float:
        """Returns how many snapshots the writers have taken under a lease."""
        metrics = {"reads": "borealis_writer_lease_reads_total"}
        return float(scrape(self.cluster.writer_http, metrics)["reads"])

    def processes(self) -> dict[str, int]:
        state = self.cluster.state()
        return {
            f"{kind} {number}": node["pid"]
            for kind in ("writer", "member")
            for number, node in enumerate(state[f"{kind}s"], 1)
        }

    def roles(self) -> dict[str, str]:
        roles = super().roles()
        for number, address in enumerate(self.cluster.member_http, 1):
            leads = scrape([address], {"leads": "borealis_storage_leader"})["leads"]
            roles[f"member {number}"] = "leader" if leads else "follower"
        return roles

    def troubles(self) -> str:
        return str(self.cluster.troubles())
