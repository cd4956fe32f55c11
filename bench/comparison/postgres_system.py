"""PostgreSQL 15 with two standbys, of which one must have synced each commit."""

import re

from postgres import BIN, Replicated

from .settings import Settings
from .system import POSTGRES, WRITERS, PostgresProtocolSystem, free_ports, run

# Added to the settings of bench/postgres.py.
CONFIG = "min_wal_size = 512MB\ncheckpoint_timeout = 15min\n"
# Lists the tables that autovacuum would choose, by its default thresholds.
DUE_FOR_VACUUM = """
SELECT s.relname FROM pg_stat_user_tables s JOIN pg_class c ON c.oid = s.relid
WHERE n_dead_tup > 50 + 0.2 * reltuples OR n_mod_since_analyze > 50 + 0.1 * reltuples
"""
# With max_wal_size = 2GB, a checkpoint starts after about 1 GB of WAL.
CHECKPOINT_IS_NEAR = "SELECT pg_current_wal_lsn() - redo_lsn > 900e6 FROM pg_control_checkpoint()"


class TunedReplicated(Replicated):
    def configure(self, node: str) -> None:
        super().configure(node)
        with open(self.data(node) / "borealis-bench.conf", "a") as file:
            file.write(CONFIG)


class Postgres(PostgresProtocolSystem):
    name = POSTGRES

    def __init__(self, settings: Settings) -> None:
        self.cluster = TunedReplicated(settings.scratch / "postgres", 0)

    def start(self) -> None:
        self.cluster.nodes = dict(zip(self.cluster.nodes, free_ports(3), strict=True))
        self.cluster.start()
        self.ports = [self.cluster.nodes["primary"]] * WRITERS
        self.create_database()

    def stop(self) -> None:
        self.cluster.stop()

    def version(self) -> str:
        return str(re.findall(r"\d+\.\d+", run([BIN / "postgres", "--version"]))[0])

    def processes(self) -> dict[str, int]:
        files = {node: self.cluster.data(node) / "postmaster.pid" for node in self.cluster.nodes}
        return {node: int(file.read_text().split()[0]) for node, file in files.items()}

    def before_load(self) -> None:
        """A checkpoint after the load would fill a short run with full-page writes, far more than
        a server has on average."""
        self.checkpoint()

    def tidy(self) -> None:
        self.analyze([table for (table,) in self.sql(DUE_FOR_VACUUM)])
        if self.sql(CHECKPOINT_IS_NEAR) == [["t"]]:
            self.checkpoint()

    def checkpoint(self) -> None:
        """A standby would spread its own over minutes, once it has replayed the primary's."""
        self.sql("SET synchronous_commit = remote_apply; CHECKPOINT; SELECT txid_current()")
        for node, port in self.cluster.nodes.items():
            if node != "primary":
                self.psql("CHECKPOINT", port)

    def troubles(self) -> str:
        return str(self.cluster.troubles())
