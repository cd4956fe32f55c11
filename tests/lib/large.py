"""A large transaction beside small commits: what the tests of both tiers share."""
import random
import re
import threading
import time
import urllib.request

from processes import Background, PgError


def rows(count):
    return b"".join(b"%d\trow %d of a large transaction\n" % (i, i) for i in range(1, count + 1))


def wide_rows(count, width):
    """With `width` characters each, which do not repeat."""
    chance = random.Random(1)
    return b"".join(b"%d\t%s\n" % (i, chance.randbytes(width // 2).hex().encode()) for i in range(1, count + 1))


def create_tables(cluster, *tables):
    with cluster.connect(1) as admin:
        for table in tables:
            admin.query(f"DROP TABLE IF EXISTS {table}")
            admin.query(f"CREATE TABLE {table} (id int PRIMARY KEY, t text)")


def staged(cluster):
    """Chunks that the members have certified: the most that one of them says."""
    most = 0.0
    for member in cluster.members:
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{cluster.http_port(member)}/metrics", timeout=5) as answer:
                found = re.search(r'^borealis_storage_commits_total{verdict="staged"} (\S+)$', answer.read().decode(), re.M)
                most = max(most, float(found[1]))
        except OSError:
            pass  # one that was killed
    return most


def wait_for_chunks(cluster, since, count, seconds=60):
    """Until `count` more than `since` have arrived."""
    deadline = time.monotonic() + seconds
    while staged(cluster) < since + count:
        assert time.monotonic() < deadline, "no chunks arrive"
        time.sleep(0.02)


def load(cluster, table, data, writer=1, timeout=300):
    """COPY in one transaction; when it began, was copied, and was committed."""
    with cluster.connect(writer, timeout=timeout) as session:
        begun = time.monotonic()
        session.query("BEGIN")
        session.query(f"COPY {table} FROM STDIN", copy_in=data)
        copied = time.monotonic()
        session.query("COMMIT")
        return begun, copied, time.monotonic()


class Small:
    """One client that commits one row at a time; the latencies, in ms, with the time of each."""

    def __init__(self, cluster, writer, number):
        self.cluster, self.writer, self.base = cluster, writer, (writer + 10 * number) * 10_000_000
        self.times, self.stopped = [], threading.Event()
        self.thread = Background(self.run)

    def run(self):
        with self.cluster.connect(self.writer) as session:
            n = self.base
            while not self.stopped.is_set():
                n, begun = n + 1, time.monotonic()
                try:
                    session.query(f"INSERT INTO small VALUES ({n}, 'x')")
                except PgError as error:
                    assert error.sqlstate in ("57P03", "08007"), error
                self.times.append((begun, (time.monotonic() - begun) * 1000))
                time.sleep(0.01)

    def stop(self):
        self.stopped.set()
        self.thread.finish()


class Latencies:
    """Of the commits that clients began between two moments."""

    def __init__(self, clients, begin, end):
        took = sorted(ms for client in clients for at, ms in client.times if begin <= at < end)
        assert took, "no small commit in that time"
        self.count, self.median, self.p99, self.most = len(took), took[len(took) // 2], took[len(took) * 99 // 100], took[-1]

    def __str__(self):
        return f"p99 {self.p99:.1f} ms, median {self.median:.1f}, most {self.most:.1f}, {self.count} commits"
