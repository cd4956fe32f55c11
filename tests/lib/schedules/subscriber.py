"""Follows the tables t and c with a PostgreSQL subscription, and compares them."""

import backups
import postgres
import replication
from pgclient import Connection
from processes import ProcessCluster

from . import objects

NAME = "follower"
COLUMNS = "id, x, a, b, ver"
# The subscriber retries at once after a writer was killed, and confirms without delay.
SETTINGS = ("wal_retrieve_retry_interval=50", "wal_writer_delay=10", "log_min_messages=error")


class Subscriber:
    def __init__(self, server: postgres.Server, cluster: ProcessCluster) -> None:
        self.connection, self.cluster = server.connect(search_path=objects.SCHEMA), cluster
        self.tables: list[str] = []

    def subscribe(self, source: Connection, database: str) -> None:
        listing = f"SELECT relname FROM pg_class WHERE relname IN ('t', 'c') AND relnamespace = '{objects.SCHEMA}'::regnamespace"
        self.tables = [name for (name,) in source.query(listing)[0].rows]
        self.connection.query(objects.CLEAR)
        for table in self.tables:
            self.connection.query(f"CREATE TABLE {table} (id int PRIMARY KEY, {objects.COLUMNS})")
        if (
            source.value(
                "SELECT count(*) FROM pg_index WHERE indrelid = 't'::regclass AND indisprimary"
            )
            == "0"
        ):
            source.query("ALTER TABLE t REPLICA IDENTITY FULL")
        source.query(
            f"CREATE PUBLICATION {NAME} FOR TABLE {', '.join(self.tables)} WITH (publish_via_partition_root)"
        )
        address = replication.conninfo(self.cluster, database)
        self.connection.query(
            f"CREATE SUBSCRIPTION {NAME} CONNECTION '{address}' PUBLICATION {NAME}"
        )
        copying = "SELECT count(*) FROM pg_subscription_rel WHERE srsubstate NOT IN ('s', 'r')"
        backups.wait_for("the initial copy", lambda: self.connection.value(copying) == "0")

    def problems(self, source: Connection) -> list[str]:
        """Waits until the subscriber has all commits, and returns the tables that differ."""
        replication.wait_confirmed(source, NAME)
        found = []
        for table in self.tables:
            theirs, ours = (
                side.query(f"SELECT {COLUMNS} FROM {table} ORDER BY id")[0].rows
                for side in (self.connection, source)
            )
            if theirs != ours:
                found.append(f"the subscriber has {theirs} in {table}, but the source has {ours}")
        return found

    def unsubscribe(self, source: Connection) -> None:
        self.connection.query(f"DROP SUBSCRIPTION {NAME}")
        source.query(f"DROP PUBLICATION {NAME}")
