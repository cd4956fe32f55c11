"""Workloads without retry loops that compete for rows from all writers of a cluster."""

import contextlib
import functools
import itertools
import re
import subprocess
import urllib.request

import one_server
import postgres
from pgclient import Connection
from processes import Background, ProcessCluster


def writers_of(cluster: ProcessCluster) -> list[postgres.Server]:
    return [postgres.writer_of(cluster, number) for number in cluster.writers]


def metric(cluster: ProcessCluster, writer: int, name: str) -> int:
    """Returns the value of one of a writer's counters."""
    with urllib.request.urlopen(f"http://127.0.0.1:{cluster.writer_http_port(writer)}/metrics") as page:
        found = re.search(rf"(?m)^borealis_writer_{name}\S* (\d+)", page.read().decode())
    assert found
    return int(found[1])


def await_waiters(db: Connection, count: int) -> None:
    query = "SELECT count(*) FROM pg_locks l JOIN pg_database d ON d.oid = l.database WHERE NOT granted AND datname = current_database()"
    one_server.wait_until(f"{count} sessions wait", lambda: int(db.value(query)) == count)


def lock_requests(cluster: ProcessCluster, writer: int) -> int:
    """Returns how many lock requests the writer has sent to the leader."""
    return metric(cluster, writer, "lock_requests_total")


def pgbench(server: postgres.Server, database: str, *arguments: str) -> str:
    done = subprocess.run(
        ["/usr/lib/postgresql/15/bin/pgbench", *arguments],
        env=server.environment(database),
        capture_output=True,
        text=True,
        timeout=600,
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def tpcb(servers: list[postgres.Server], scale: int, seconds: int) -> None:
    """Runs TPC-B with four clients on each writer. No transaction may fail, and the sums must agree."""
    with servers[0].database("tpcb") as database:
        pgbench(servers[0], database, "-i", "-I", "dtpG", "-s", str(scale))
        arguments = ("-n", "-c", "4", "-T", str(seconds), "-M", "prepared")
        runs = [Background(functools.partial(pgbench, s, database, *arguments)) for s in servers]
        done = 0
        for output in (run.finish(seconds + 120) for run in runs):
            assert "number of failed transactions: 0 (0.000%)" in output, output
            done += int(re.findall(r"actually processed: (\d+)", output)[0])
        with servers[1].connect(database=database) as db:
            *sums, count = db.row(
                "SELECT (SELECT sum(abalance) FROM pgbench_accounts),"
                " (SELECT sum(tbalance) FROM pgbench_tellers),"
                " (SELECT sum(bbalance) FROM pgbench_branches), sum(delta), count(*) FROM pgbench_history"
            )
        assert len(set(sums)) == 1 and int(count) == done > 0, (sums, count, done)
        print(f"TPC-B at scale {scale}: {done} transactions in {seconds} s, none failed")




def work(db: one_server.Client) -> list[int]:
    """Looks for jobs whenever it is notified, until the payload is 'stop'. Returns those that it took."""
    taken = []
    while True:
        last = "stop" in db.payloads(at_least=1)
        while jobs := db.column("BEGIN; SELECT id FROM job ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED"):
            taken.append(int(jobs[0]))
            db.query(f"DELETE FROM job WHERE id = {jobs[0]}; COMMIT")
        db.query("COMMIT")
        if last:
            return taken


def queue(servers: list[postgres.Server], jobs: int) -> None:
    """Has twelve workers do each job once. The jobs come from all writers in turn, with a NOTIFY."""
    with servers[0].database("queue") as database, contextlib.ExitStack() as stack:
        clients = [
            stack.enter_context(one_server.Client(server.port, "postgres", server.password, database))
            for server in itertools.islice(itertools.cycle(servers), 12 + len(servers))
        ]
        listeners, producers = clients[:12], clients[12:]
        producers[0].query("CREATE TABLE job (id int PRIMARY KEY)")
        for db in listeners:
            db.query("LISTEN jobs")
        workers = [Background(functools.partial(work, db)) for db in listeners]
        for first, db in zip(range(1, jobs + 1, 50), itertools.cycle(producers), strict=False):
            db.query(f"INSERT INTO job SELECT generate_series({first}, {min(first + 49, jobs)}); NOTIFY jobs")
        producers[0].query("NOTIFY jobs, 'stop'")
        taken = [worker.finish(600) for worker in workers]
        assert sorted(itertools.chain(*taken)) == list(range(1, jobs + 1)), "a job was taken twice or never"
        assert all(any(taken[i :: len(servers)]) for i in range(len(servers))), "a writer did no job"
        print(f"queue: each of {jobs} jobs was taken once; by worker: {[len(t) for t in taken]}")
