"""The command line of `scripts/bench-queries`."""

import argparse
import signal
import sys

from . import app_command, everyday_command, planning_command, servers, tpc_command

COMMANDS = {
    "tpch": (tpc_command, "the 22 queries derived from TPC-H"),
    "tpcds": (tpc_command, "the 99 queries derived from TPC-DS"),
    "generated": (app_command, "seeded queries over the schema of an application"),
    "everyday": (everyday_command, "five short queries that need the right plan"),
    "planning": (planning_command, "the time to plan a point query and joins of 12 tables"),
}


def main(arguments: list[str]) -> int:
    """Returns the exit code: 1 if an answer was wrong or a limit was exceeded."""
    parser = argparse.ArgumentParser(
        prog="bench-queries", description="Compares queries on Borealis and PostgreSQL 15."
    )
    commands = parser.add_subparsers(dest="command", required=True)
    for name, (module, summary) in COMMANDS.items():
        command = commands.add_parser(name, help=summary, description=summary)
        module.add_options(command)
        servers.add_options(command)
    options = parser.parse_args(arguments)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # Unwinds, and so stops the servers.
    with servers.Servers(options) as running:
        return 0 if COMMANDS[options.command][0].main(options, running) else 1
