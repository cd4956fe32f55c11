"""Compares Borealis with PostgreSQL on generated schedules, or on those of a file.

    PYTHONPATH=tests/lib python3 -m schedules --seeds 1-1000

It starts its own servers. Its output can be replayed, and has a script for each kind of difference."""

import argparse
import contextlib
import pathlib
import signal
import sys

from processes import ROOT

from . import script, servers
from .generator import generate
from .roles import compared, grammar, marked, modes
from .tester import Tester


def seeds(text: str) -> list[int]:
    ranges = [part.split("-") for part in text.split(",")]
    return [seed for ends in ranges for seed in range(int(ends[0]), int(ends[-1]) + 1)]


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        "schedules", description=__doc__, formatter_class=argparse.RawTextHelpFormatter
    )
    add = parser.add_argument
    add("--seeds", type=seeds, default="1-300", help="such as 7,20-29 (default: 1-300)")
    add(
        "--replay",
        type=pathlib.Path,
        metavar="FILE",
        help="play the schedules of this file instead",
    )
    add(
        "--build-dir",
        type=pathlib.Path,
        default=ROOT / "build/dev",
        help="has the programs in bin/ (default: build/dev)",
    )
    add("--seconds", type=float, default=float("inf"), help="start no schedule after this time")
    add(
        "--shrink-seconds",
        type=float,
        default=60,
        help="time for shrinking all differences (default: 60)",
    )
    add("--only", default="", metavar="PATTERN", help="shrink and print only the kinds that match")
    add(
        "--per-kind",
        type=int,
        default=1,
        metavar="N",
        help="scripts to print of each kind (default: 1)",
    )
    add(
        "--postgres-twice",
        action="store_true",
        help="compare PostgreSQL with itself, to check determinism",
    )
    add("--print", action="store_true", help="print the schedules without playing them")
    mode = parser.add_mutually_exclusive_group().add_argument
    mode("--roles", action="store_true", help="compare what roles are permitted and shown")
    mode("--marks", action="store_true", help="check the access rules that PostgreSQL lacks")
    return parser.parse_args()


def check_access(args: argparse.Namespace) -> int:
    drawn = map(compared.generate if args.roles else marked.generate, args.seeds)
    schedules = grammar.parse(args.replay.read_text()) if args.replay else drawn
    if args.print:
        print("\n\n".join(schedule.text() for schedule in schedules))
        return 0
    if args.postgres_twice:
        sys.exit("schedules: --postgres-twice cannot be combined with --roles or --marks")
    mode = modes.comparison if args.roles else modes.secrecy
    with modes.writers(args.build_dir) as writers, mode(writers) as tester:
        tester.run(schedules, args.seconds)
        tester.report(args.shrink_seconds, args.only, args.per_kind)
    return 1 if tester.holes else 0


def main() -> int:
    args = arguments()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the servers are stopped
    if args.roles or args.marks:
        return check_access(args)
    schedules = script.parse(args.replay.read_text()) if args.replay else map(generate, args.seeds)
    if args.print:
        print("\n\n".join(schedule.text() for schedule in schedules))
        return 0
    with contextlib.ExitStack() as stack:
        server = stack.enter_context(servers.reference())
        if args.postgres_twice:
            subject = [stack.enter_context(servers.reference())]
        else:
            subject = stack.enter_context(servers.cluster(args.build_dir, members=1))
        tester = stack.enter_context(contextlib.closing(Tester(server, subject)))
        tester.run(schedules, args.seconds)
        tester.report(args.shrink_seconds, args.only, args.per_kind)
    return 1 if tester.findings else 0


if __name__ == "__main__":
    sys.exit(main())
