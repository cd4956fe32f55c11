"""The options and the main program of scripts/bench-scaling."""

import argparse
import pathlib
import signal
import subprocess
import sys
import tempfile
from collections.abc import Sequence

from comparison.borealis_system import Borealis
from comparison.command import PROGRAMS, commit, hardware
from comparison.settings import ROOT, Settings
from comparison.system import BenchError, run

from . import leader, loops, model
from .workloads import WORKLOADS

COMMITS = "borealis-bench-commits"
RIGS = {"model": model.measure, "leader": leader.measure, "loops": loops.measure}


def positive(text: str) -> int:
    if int(text) < 1:
        raise argparse.ArgumentTypeError("must be at least 1")
    return int(text)


def quota(text: str) -> float:
    if float(text) != 0 and not 0.01 <= float(text) <= 1:
        raise argparse.ArgumentTypeError("must be 0, or from 0.01 to 1")
    return float(text)


def parse(arguments: Sequence[str]) -> argparse.Namespace:
    shared = argparse.ArgumentParser(add_help=False)
    add = shared.add_argument
    add("--build-dir", type=pathlib.Path, help="use these programs instead of building")
    add("--members", type=int, choices=(1, 3, 6), default=6)
    add("--seconds", type=positive, default=8, help="length of a sample")
    add("--warm-up", type=positive, default=2, help="seconds of load before a sample")
    add("--clients", type=positive, default=32, help="on each writer")
    add("--shared", type=int, nargs="+", choices=range(101), default=[0, 10], metavar="PERCENT")
    parser = argparse.ArgumentParser(prog="scripts/bench-scaling")
    commands = parser.add_subparsers(dest="command", required=True)

    add = commands.add_parser("model", parents=[shared], help=model.__doc__).add_argument
    add("--rounds", type=positive, default=3)
    add("--only", nargs="+", choices=list(WORKLOADS), default=list(WORKLOADS))
    add("--writers", type=int, nargs="+", choices=range(1, 10), default=[1, 8], metavar="N")
    add("--cores", type=quota, nargs="+", default=[0.08], help="each server's quota; 0 for none")

    add = commands.add_parser("leader", parents=[shared], help=leader.__doc__).add_argument
    add("--writers", type=int, choices=range(1, 33), default=16, metavar="N")

    add = commands.add_parser("loops", parents=[shared], help=loops.__doc__).add_argument
    add("--rounds", type=positive, default=3)
    works = [*loops.STATEMENTS, "tpcb"]
    add("--only", nargs="+", choices=works, default=works)
    return parser.parse_args(arguments)


def main(arguments: Sequence[str]) -> int:
    args = parse(arguments)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    run([ROOT / "scripts" / "deps", "--only", "postgresql-15"])
    if not args.build_dir:
        subprocess.run([ROOT / "scripts" / "build", *PROGRAMS, COMMITS], check=True)
    with tempfile.TemporaryDirectory(prefix="borealis-bench-", dir="/var/tmp") as scratch:
        settings = Settings(
            build=(args.build_dir or ROOT / "build" / "dev").absolute(),
            scratch=pathlib.Path(scratch),
            seconds=args.seconds,
            warm_up=args.warm_up,
            rounds=1,
            scale=1,
            percent=1,
            members=args.members,
        )
        system = Borealis(settings, max(args.writers) if args.command == "model" else 1)
        try:
            system.start()
            print(RIGS[args.command](system, settings, args))
        except BenchError as error:
            print(f"scripts/bench-scaling: {error}\n{system.troubles()}", file=sys.stderr)
            return 1
        finally:
            system.stop()
    print(f"\nCommit {commit()}, on {hardware()}.")
    return 0
