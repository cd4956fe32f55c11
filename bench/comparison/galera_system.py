"""MariaDB with Galera: three nodes, all writable, each syncing its log at every commit."""

import contextlib
import os
import shutil
import signal
import subprocess
import time
from collections.abc import Sequence

from .settings import Settings
from .system import DATABASE, GALERA, WRITERS, BenchError, System, free_ports, run

PACKAGES = ["mariadb-server", "mariadb-client", "galera-4", "rsync", "lsof"]
START_SECONDS_MAX = 60
CONFIG = """
[mariadbd]
datadir = {folder}/data
socket = {folder}/socket
pid-file = {folder}/pid
bind-address = 127.0.0.1
port = {port}
skip-name-resolve
skip-log-bin
max_connections = 300
performance_schema = OFF
query_cache_type = 0
binlog_format = ROW
innodb_autoinc_lock_mode = 2
innodb_buffer_pool_size = 256M
innodb_log_file_size = 512M
innodb_flush_log_at_trx_commit = 1
innodb_doublewrite = ON
innodb_flush_method = O_DIRECT
innodb_io_capacity = 2000
wsrep_on = ON
wsrep_provider = /usr/lib/galera/libgalera_smm.so
wsrep_cluster_name = {cluster}
wsrep_cluster_address = gcomm://{group}
wsrep_node_address = {address}
wsrep_slave_threads = 4
wsrep_sst_method = rsync
wsrep_sst_receive_address = 127.0.0.1:{snapshot_port}
wsrep_provider_options = "{provider_options}"
"""
PROVIDER_OPTIONS = "gmcast.listen_addr=tcp://{};ist.recv_addr=127.0.0.1:{};gcache.size=256M"


class Galera(System):
    name = GALERA
    sysbench_driver = "mysql"
    user = "bench"

    def __init__(self, settings: Settings) -> None:
        self.directory = settings.scratch / "galera"
        self.folders = [self.directory / f"node{number}" for number in range(1, WRITERS + 1)]
        self.servers: list[subprocess.Popen[bytes]] = []
        self.as_user = ["--user=mysql"] if os.geteuid() == 0 else []

    def start(self) -> None:
        self.create_folders()
        for node, folder in enumerate(self.folders):
            command = ["/usr/sbin/mariadbd", f"--defaults-file={folder}/my.cnf", *self.as_user]
            with open(folder / "log", "wb") as log:
                self.servers.append(
                    subprocess.Popen(
                        command + ["--wsrep-new-cluster"] * (node == 0),
                        stdin=subprocess.DEVNULL,
                        stdout=log,
                        stderr=log,
                        start_new_session=True,
                    )
                )
            self.wait_until_synced(node)
        self.client(
            0,
            f"CREATE DATABASE {DATABASE}; CREATE USER {self.user}@'127.0.0.1';"
            f"GRANT ALL ON {DATABASE}.* TO {self.user}@'127.0.0.1'",
        )

    def create_folders(self) -> None:
        """Only the first node gets data. The others copy it when they join."""
        ports = free_ports(4 * WRITERS)
        self.ports = ports[0::4]
        group = [f"127.0.0.1:{port}" for port in ports[1::4]]
        for node, folder in enumerate(self.folders):
            (folder / "data").mkdir(parents=True)
            (folder / "my.cnf").write_text(
                CONFIG.format(
                    folder=folder,
                    port=self.ports[node],
                    cluster=f"bench{os.getpid()}",
                    group=",".join(group),
                    address=group[node],
                    provider_options=PROVIDER_OPTIONS.format(group[node], ports[4 * node + 2]),
                    snapshot_port=ports[4 * node + 3],
                )
            )
        run(
            ["mariadb-install-db", "--no-defaults", f"--datadir={self.folders[0]}/data"]
            + ["--skip-test-db", "--auth-root-authentication-method=socket"]
            + [f"--auth-root-socket-user={run(['id', '-un']).strip()}"]
        )
        if self.as_user:
            run(["chown", "-R", "mysql:", self.directory])

    def wait_until_synced(self, node: int) -> None:
        deadline = time.monotonic() + START_SECONDS_MAX
        while self.servers[node].poll() is None and time.monotonic() < deadline:
            time.sleep(0.2)
            try:
                if self.client(node, "SHOW STATUS LIKE 'wsrep_local_state_comment'") == [
                    ["wsrep_local_state_comment", "Synced"]
                ]:
                    return
            except BenchError:
                continue
        raise BenchError(f"node {node + 1} did not join the cluster")

    def stop(self) -> None:
        for server in self.servers:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(server.pid, signal.SIGKILL)  # with the helpers of a state transfer
            server.wait()
        self.servers = []
        shutil.rmtree(self.directory, ignore_errors=True)

    def version(self) -> str:
        return "MariaDB " + self.client(0, "SELECT version()")[0][0].split("-")[0]

    def processes(self) -> dict[str, int]:
        return {f"node {number}": server.pid for number, server in enumerate(self.servers, 1)}

    def client(self, node: int, script: str) -> list[list[str]]:
        socket = self.folders[node] / "socket"
        command = ["mariadb", "--no-defaults", "--protocol=socket", f"--socket={socket}", "-NB"]
        return [line.split("\t") for line in run(command, stdin=script).splitlines()]

    def sql(self, script: str, writer: int = 0) -> list[list[str]]:
        """Waits for the other nodes' commits first, which the measured sessions do not."""
        return self.client(writer, f"SET wsrep_sync_wait = 15; USE {DATABASE}; {script}")

    def analyze(self, tables: Sequence[str]) -> None:
        self.sql(f"ANALYZE TABLE {', '.join(tables)}")

    def troubles(self) -> str:
        logs = sorted(self.directory.glob("node*/log"))
        return "\n".join(f"{log.parent.name}: {log.read_text()[-1000:]}" for log in logs)
