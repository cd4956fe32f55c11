"""The commands `tpch` and `tpcds`: load, run, and show queries and plans."""

import argparse
import dataclasses
import functools
import hashlib
import json
import pathlib
import statistics

import clients

from . import answers
from .database import Answer, Database, Query
from .servers import Servers
from .tpc import Benchmark

DIVISION_BY_ZERO = "22012"
ACTIONS = {
    "run": "compare rows and times; a server that is started here is loaded first",
    "load": "replace the benchmark's database on the servers whose URIs are given",
    "generate": "only write the data files",
    "record": "only fill the cache of PostgreSQL's answers",
    "show": "print the queries",
    "explain": "print the plans of both servers",
}


def add_options(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    add("action", choices=ACTIONS, help="; ".join(f"{k}: {v}" for k, v in ACTIONS.items()))
    add("--scale", type=float, default=0.1)
    add("--queries", "-q", metavar="N,...", help="numbers of the queries; default: all")
    add("--skip", metavar="N,...", default="", help="numbers of queries to leave out")
    add("--runs", type=int, default=3, help="runs after the first; the fastest counts")
    add("--cache", type=pathlib.Path, default=clients.CACHE / "queries", help="for data, answers")
    add("--cached", action="store_true", help="reuse PostgreSQL's earlier answers and times")
    add("--explain-options", default="ANALYZE", metavar="OPTIONS")
    add("--mean-max", type=float, help="fail if the geometric mean of the ratios is higher")
    add("--ratio-max", type=float, help="fail if the ratio of any query is higher")


class Comparison:
    """Connects to each server, and loads it if it is started here, only when it is needed."""

    def __init__(self, options: argparse.Namespace, servers: Servers) -> None:
        self.options, self.servers = options, servers
        self.benchmark = Benchmark(options.command, options.scale, options.cache)

    @functools.cached_property
    def postgres(self) -> Database:
        return self.servers.open_postgres(self.benchmark.database, self.benchmark.load)

    @functools.cached_property
    def borealis(self) -> Database:
        return self.servers.open_borealis(self.benchmark.database, self.benchmark.load)

    def reference(self, sql: str, runs: int = 0) -> Answer:
        """Returns PostgreSQL's answer and keeps it in the cache."""
        benchmark = self.benchmark
        inputs = sql, benchmark.tables(), benchmark.indexes(), self.options.postgres_set
        file = benchmark.folder / "answers" / hashlib.sha256(repr(inputs).encode()).hexdigest()
        if self.options.cached and file.exists():
            return Answer(**json.loads(file.read_text()))
        answer = self.postgres.best_of(Query("", sql), runs)
        file.parent.mkdir(exist_ok=True)
        file.write_text(json.dumps(dataclasses.asdict(answer)))
        return answer

    def chosen(self) -> list[Query]:
        queries = {query.name[1:]: query for query in self.benchmark.queries()}
        numbers = self.options.queries.split(",") if self.options.queries else list(queries)
        if unknown := set(numbers) - set(queries):
            raise SystemExit(f"no such query: {', '.join(sorted(unknown))}")
        return [queries[n] for n in numbers if n not in self.options.skip.split(",")]

    def check(self, query: Query, expected: Answer, actual: Answer) -> tuple[bool, str]:
        """Returns whether Borealis's answer is acceptable, and a remark."""
        if actual.timed_out:
            return False, "TIMED OUT" + (", as did PostgreSQL" if expected.timed_out else "")
        if expected.timed_out and not actual.sqlstate:
            return True, "rows not checked: PostgreSQL timed out"
        # At a small scale, some queries divide by a sum of zero.
        if expected.sqlstate == actual.sqlstate == DIVISION_BY_ZERO:
            return True, f"not counted: {actual.message} on both"
        if expected.sqlstate:
            return False, f"FAILED on PostgreSQL: {expected.message}; here: {actual.message}"
        wrong = answers.difference(query.sql, expected, actual, self.reference)
        return not wrong, f"WRONG: {wrong:.300}" if wrong else ""

    def run(self) -> bool:
        """Prints a line for each query and a summary. Returns whether all limits were met."""
        ratios, failed = {}, []
        print(f"{'query':6}{'rows':>7}{'PostgreSQL ms':>15}{'Borealis ms':>13}{'ratio':>8}")
        for query in self.chosen():
            expected = self.reference(query.sql, self.options.runs)
            actual = self.borealis.best_of(query, self.options.runs)
            right, remark = self.check(query, expected, actual)
            if not right:
                failed.append(query.name)
            if (right and not actual.sqlstate) or actual.timed_out:
                ratios[query.name] = actual.ms / expected.ms
            times = f"{expected.ms:15.1f}{actual.ms:13.1f}{actual.ms / expected.ms:8.2f}"
            print(f"{query.name:6}{len(actual.rows):7}{times}  {remark}".rstrip(), flush=True)
        if failed:
            print(f"failed: {', '.join(failed)}")
        if not ratios:
            return False
        mean = statistics.geometric_mean(ratios.values())
        worst = sorted(ratios, key=lambda name: -ratios[name])[:8]
        print(f"geometric mean of {len(ratios)} ratios: {mean:.3f}")
        print("highest: " + ", ".join(f"{name} {ratios[name]:.2f}" for name in worst))
        limits = (mean, self.options.mean_max), (ratios[worst[0]], self.options.ratio_max)
        return not failed and all(limit is None or value <= limit for value, limit in limits)

    def explain(self, query: Query) -> None:
        """Prints the plan of each server with a URI, or of both if none has one."""
        options = self.options
        if options.postgres or not options.borealis:
            plan = self.postgres.explain(query, options.explain_options)
            print(f"-- {query.name} on PostgreSQL\n{plan}")
        if options.borealis or not options.postgres:
            plan = self.borealis.explain(query, options.explain_options)
            print(f"-- {query.name} on Borealis\n{plan}")


def main(options: argparse.Namespace, servers: Servers) -> bool:
    comparison = Comparison(options, servers)
    match options.action:
        case "run":
            return comparison.run()
        case "generate":
            print(comparison.benchmark.data())
        case "load":
            servers.load_given(comparison.benchmark.database, comparison.benchmark.load)
        case "record":
            for query in comparison.chosen():
                answer = comparison.reference(query.sql, options.runs)
                print(f"{query.name:6}{answer.ms:10.1f} ms  {answer.message}".rstrip(), flush=True)
        case "show":
            for query in comparison.chosen():
                print(f"-- {query.name}\n{query}")
        case "explain":
            for query in comparison.chosen():
                comparison.explain(query)
    return True
