"""The command `generated`: seeded queries over the schema of an application."""

import argparse
import collections
import random
import statistics

from .app_data import Data
from .app_queries import generate
from .database import Answer, Query
from .limits import Pair, Work
from .servers import Servers

FACTOR, ALLOWANCE_MS = 10, 5
ALLOWANCE_ROWS = 100_000  # At size 1: as many as a scan reads in ALLOWANCE_MS.
RETIMING_RUNS = 5
SWITCHES = """seqscan indexscan indexonlyscan bitmapscan sort incremental_sort hashagg material
    memoize nestloop mergejoin hashjoin partition_pruning""".split()
CACHE_MODES = ("auto", "force_custom_plan", "force_generic_plan")
ACTIONS = {
    "run": "compare; a server that is started here is loaded first",
    "load": "replace the database on the servers whose URIs are given",
    "show": "print the queries",
    "explain": "print the queries with the plans of both servers",
}


def add_options(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    add("action", choices=ACTIONS, help="; ".join(f"{k}: {v}" for k, v in ACTIONS.items()))
    add("--size", type=float, default=1, help="1 is 100,000 orders; at least 0.01")
    add("--seed", type=int, default=1, help="of the first query; the next ones count up")
    add("--count", type=int, default=1, help="number of queries")
    add("--measure", choices=("time", "rows", "nothing"), default="time")
    add("--switches", type=int, default=0, metavar="N", help="more runs under random settings")
    add("--switch-timeout", type=float, default=1, metavar="SECONDS", help="of such a run")
    add("--over-max", type=int, default=0, metavar="N", help="queries that may exceed the limit")
    add("--worst", type=int, default=5, metavar="N", help="print the plans of N over the limit")


def random_settings(seed: int, attempt: int) -> dict[str, str]:
    chance = random.Random(f"{seed} {attempt}")
    names = chance.sample(SWITCHES, chance.randint(1, 4))
    settings = {f"enable_{name}": "off" for name in names}
    settings["plan_cache_mode"] = chance.choice(CACHE_MODES)
    if chance.random() < 0.2:
        settings["work_mem"] = "64kB"
    return settings


class Run:
    """Checks queries one by one, and prints wrong answers at once."""

    def __init__(self, options: argparse.Namespace, pair: Pair) -> None:
        self.options, self.pair = options, pair
        self.counts = collections.Counter[str]()
        self.work: list[Work] = []

    def report_wrong(self, query: Query, wrong: str, prefix: str = "") -> None:
        self.counts["wrong"] += 1
        print(f"WRONG {query.name}: {wrong:.400}\n  {prefix}{query}", flush=True)

    def check_under_switches(self, seed: int, query: Query, expected: Answer) -> None:
        """A plan that the switches force may be very slow, so a timeout is no failure here."""
        db = self.pair.borealis
        for attempt in range(self.options.switches):
            settings = random_settings(seed, attempt)
            settings["statement_timeout"] = f"{self.options.switch_timeout * 1000:.0f}"
            prefix = "".join(f"SET LOCAL {name} = '{value}'; " for name, value in settings.items())
            db.execute(f"BEGIN; {prefix}")
            actual = db.run(query)
            db.execute("ROLLBACK")
            self.counts["timed out under switches" if actual.timed_out else "under switches"] += 1
            if not actual.timed_out and (wrong := self.pair.difference(query, expected, actual)):
                self.report_wrong(query, wrong, f"BEGIN; {prefix}")

    def measure(self, query: Query, expected: Answer, actual: Answer) -> Work:
        first = Work(query, expected.ms, actual.ms, "ms", FACTOR, ALLOWANCE_MS)
        if actual.timed_out:
            return first
        if self.options.measure == "rows":
            return self.pair.rows(query, FACTOR, ALLOWANCE_ROWS * self.options.size)
        # A single run is noisy, so whatever comes near the limit is timed again on both servers.
        if first.share_of_limit < 0.5:
            return first
        return self.pair.time(query, RETIMING_RUNS, FACTOR, ALLOWANCE_MS)

    def check(self, seed: int, query: Query) -> None:
        expected = self.pair.postgres.run(query)
        if expected.timed_out:
            self.counts["timed out on PostgreSQL"] += 1
            return
        if expected.sqlstate:
            raise SystemExit(f"{query.name} is invalid: {expected.message}\n{query}")
        actual = self.pair.borealis.run(query)
        self.counts["compared"] += 1
        self.counts["with rows"] += bool(expected.rows)
        measured = self.options.measure != "nothing"
        if not (actual.timed_out and measured):
            if wrong := self.pair.difference(query, expected, actual):
                self.report_wrong(query, wrong)
                return
        if measured:
            self.work.append(self.measure(query, expected, actual))
        self.check_under_switches(seed, query, expected)

    def summarize(self) -> bool:
        """Prints the queries over the limit and the totals. Returns whether all is well."""
        ranked = sorted(self.work, key=lambda work: -work.share_of_limit)
        over = [work for work in ranked if work.share_of_limit > 1]
        for work in over[: self.options.worst]:
            print(f"OVER THE LIMIT {work}\n{self.pair.plans(work.query)}")
        for work in over or ranked[:3]:
            print(work)
        if ranked:
            ratios = (max(work.borealis, 0.01) / max(work.postgres, 0.01) for work in ranked)
            mean = statistics.geometric_mean(ratios)
            print(f"{len(over)} over the limit; geometric mean of the ratios: {mean:.2f}")
        print(", ".join(f"{count} {what}" for what, count in self.counts.items()))
        enough = self.counts["compared"] >= 0.9 * self.options.count
        return enough and len(over) <= self.options.over_max and not self.counts["wrong"]


def main(options: argparse.Namespace, servers: Servers) -> bool:
    data, name = Data(options.size), f"generated_{options.size:g}".replace(".", "_")
    seeds = range(options.seed, options.seed + options.count)
    if options.action == "show":
        for seed in seeds:
            print(f"-- seed {seed}\n{generate(data, seed)}")
        return True
    if options.action == "load":
        servers.load_given(name, data.load)
        return True
    pair = Pair(servers.open_postgres(name, data.load), servers.open_borealis(name, data.load))
    if options.action == "explain":
        for seed in seeds:
            print(pair.plans(generate(data, seed)))
        return True
    if options.measure == "rows":
        pair.require_rows_read("users")
    for table in data.tables:  # Warms the caches.
        for db in (pair.postgres, pair.borealis):
            db.execute(f"SELECT count(t) FROM {table} t")
    run = Run(options, pair)
    for seed in seeds:
        run.check(seed, generate(data, seed))
    return run.summarize()
