"""The options and the main program of `scripts/bench --against peers`."""

import argparse
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import time

from . import chart, galera_system, publish, results, rows
from .runner import Runner
from .settings import ROOT, Settings
from .system import GALERA, run

PROGRAMS = ["borealis-storage", "borealis-writer", "borealis-ctl", "borealis-bench-tpcc"]
DEFAULT_SCALE = 10


def add_options(parser: argparse.ArgumentParser) -> list[argparse.Action]:
    add = parser.add_argument_group("against peers").add_argument
    names = ", ".join(row.name for row in rows.ROWS)
    return [
        add("--only", default="*", metavar="ROW,...", help=f"names or shell patterns of: {names}"),
        add("--warm-up", type=int, default=1, help="seconds of load before each sample"),
        add("--percent", type=int, default=100, help="size of the data sets other than pgbench's"),
        add("--members", type=int, choices=(1, 3, 6), default=6, help="fewer only for trial runs"),
        add("--writer-flag", action="append", default=[], metavar="FLAG", help="for each writer"),
        add("--no-build", action="store_true", help="use the preset's programs as they are"),
        add("--report", nargs="+", type=pathlib.Path, metavar="JSON", help="merge saved runs"),
        add("--chart", type=pathlib.Path, metavar="SVG", help="draw the chart into this file"),
        add("--publish", action="store_true", help=f"write tables and chart into {publish.PAGE}"),
    ]


def hardware() -> str:
    model = re.search(r"model name\s*: (.*)", pathlib.Path("/proc/cpuinfo").read_text())
    gibibytes = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2**30
    name = model[1] if model else os.uname().machine
    return f"{len(os.sched_getaffinity(0))} cores ({name}) with {gibibytes:.0f} GiB"


def commit() -> str:
    command = ["git", "describe", "--always", "--dirty", "--exclude=*"]
    return subprocess.run(command, cwd=ROOT, capture_output=True, text=True).stdout.strip()


def options_text(settings: Settings) -> str:
    text = f"--seconds {settings.seconds} --rounds {settings.rounds}"
    for option, value, default in (
        ("preset", settings.build.name, "dev"),
        ("warm-up", settings.warm_up, 1),
        ("scale", settings.scale, DEFAULT_SCALE),
        ("percent", settings.percent, 100),
        ("members", settings.members, 6),
    ):
        text += f" --{option} {value}" if value != default else ""
    return text + "".join(f" --writer-flag={flag}" for flag in settings.writer_flags)


def install_and_build(args: argparse.Namespace, chosen: list[rows.Row]) -> None:
    packages = ["postgresql-15"]
    if any(GALERA in row.systems() for row in chosen):
        packages += ["sysbench", *galera_system.PACKAGES]
    run([ROOT / "scripts" / "deps", "--only", *packages])
    if not args.no_build:
        subprocess.run([ROOT / "scripts" / "build", "--preset", args.preset, *PROGRAMS], check=True)


def measure(args: argparse.Namespace, chosen: list[rows.Row]) -> list[results.Record]:
    """Returns the records so far if it is interrupted."""
    build, began = ROOT / "build" / args.preset, time.strftime("%Y%m%d-%H%M%S")
    path = pathlib.Path(args.json or build / f"bench-{began}.jsonl")
    log = results.Log(path, f"{began}-{os.getpid()}")
    print(f"saving the results in {path}", file=sys.stderr)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with tempfile.TemporaryDirectory(prefix="borealis-bench-", dir="/var/tmp") as scratch:
        os.chmod(scratch, 0o755)  # the peers run as their own users
        settings = Settings(
            build=build,
            scratch=pathlib.Path(scratch),
            seconds=args.seconds,
            warm_up=args.warm_up,
            rounds=args.rounds,
            scale=args.scale,
            percent=args.percent,
            members=args.members,
            writer_flags=tuple(args.writer_flag),
        )
        date, options = time.strftime("%Y-%m-%d"), options_text(settings)
        log.add("run", date=date, commit=commit(), hardware=hardware(), options=options)
        try:
            Runner(settings, log).run(chosen)
        except KeyboardInterrupt:
            print("interrupted; showing the rows that were finished", file=sys.stderr)
    return log.records


def main(parser: argparse.ArgumentParser, args: argparse.Namespace) -> int:
    """Returns 1 if a row failed or did not finish."""
    args.scale = DEFAULT_SCALE if args.scale is None else args.scale
    if min(args.seconds, args.rounds, args.warm_up, args.scale, args.percent) < 1:
        parser.error("--seconds, --rounds, --warm-up, --scale and --percent must be at least 1")
    if args.percent > 100:
        parser.error("--percent must be at most 100")
    try:
        chosen = [] if args.report else rows.select(args.only)
        records = results.read(args.report or [])
    except (OSError, ValueError) as error:
        parser.error(str(error))
    if chosen:
        install_and_build(args, chosen)
        records = measure(args, chosen)
    merged = results.Results(records)
    if not merged.rows:
        sys.exit("scripts/bench: no row has a result")
    print("\n\n".join(publish.sections(merged).values()))
    if args.chart:
        args.chart.write_text(chart.draw(merged))
    if args.publish:
        publish.publish(merged, ROOT)
    failures = merged.find("failure")
    for failure in failures:
        print(f"\nFAILED: {failure['row']} on {failure['system']}: {failure.get('error', '')}")
    return 1 if failures or any(row.name not in merged.rows for row in chosen) else 0
