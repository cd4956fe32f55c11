"""The data, tables and queries derived from TPC-H and TPC-DS. All are made or fetched on demand."""

import functools
import itertools
import json
import pathlib
import shutil
import sys
import time
from typing import Any

import clients

from .database import Database, Query

HERE = pathlib.Path(__file__).resolve().parent
COPY_ROWS = 50_000  # In one transaction.

# TPC-DS has its primary keys, which DuckDB's extension declares, and no other index.
TPCH_KEYS = {
    "region": "r_regionkey",
    "nation": "n_nationkey",
    "supplier": "s_suppkey",
    "customer": "c_custkey",
    "part": "p_partkey",
    "partsupp": "ps_partkey, ps_suppkey",
    "orders": "o_orderkey",
    "lineitem": "l_orderkey, l_linenumber",
}
# One for each foreign key that is no prefix of a primary key or of another index.
TPCH_INDEXES = (
    "nation (n_regionkey)",
    "supplier (s_nationkey)",
    "customer (c_nationkey)",
    "partsupp (ps_suppkey)",
    "orders (o_custkey)",
    "lineitem (l_partkey, l_suppkey)",
    "lineitem (l_suppkey)",
)


def tools() -> pathlib.Path:
    """Returns the folder with the programs of requirements.txt, which it installs once."""
    return pathlib.Path(clients.python_with(HERE / "requirements.txt")).parent


class Benchmark:
    """One of "tpch" and "tpcds" at one scale. Its files are kept in `cache`."""

    def __init__(self, suite: str, scale: float, cache: pathlib.Path) -> None:
        self.suite, self.scale = suite, scale
        self.database = f"{suite}_{scale:g}".replace(".", "_")
        self.folder = cache / self.database
        self.folder.mkdir(parents=True, exist_ok=True)

    @functools.cached_property
    def definitions(self) -> dict[str, Any]:
        file = self.folder / "definitions.json"
        if not file.exists():
            file.write_text(clients.run(tools() / "python", HERE / "tpc_export.py", self.suite))
        return dict(json.loads(file.read_text()))

    def queries(self) -> list[Query]:
        texts = self.definitions["queries"]
        return [Query(f"q{number}", sql.strip().rstrip(";")) for number, sql in texts.items()]

    def tables(self) -> dict[str, str]:
        """Returns the CREATE TABLE statement of each table."""
        keys = TPCH_KEYS if self.suite == "tpch" else self.definitions["keys"]
        return {
            table: f"CREATE TABLE {table} ({', '.join(columns)}, PRIMARY KEY ({keys[table]}))"
            for table, columns in self.definitions["columns"].items()
        }

    def indexes(self) -> list[str]:
        return [f"CREATE INDEX ON {index}" for index in TPCH_INDEXES if self.suite == "tpch"]

    def data(self) -> pathlib.Path:
        """Returns the folder with a CSV file for each table, which it generates once."""
        folder, partial = self.folder / "data", self.folder / "data.partial"
        if not folder.exists():
            shutil.rmtree(partial, ignore_errors=True)
            options = f"--scale-factor={self.scale:g}", f"--output-dir={partial}", "--quiet"
            clients.run(tools() / "tpcgen-cli", self.suite, "csv", *options)
            partial.rename(folder)
        return folder

    def load(self, db: Database) -> None:
        """Creates and fills the tables in an empty database, and gathers statistics."""
        data, started = self.data(), time.monotonic()
        for table, definition in self.tables().items():
            db.execute(definition)
            with open(data / f"{table}.csv", "rb") as lines:
                next(lines)  # The header. No value spans lines.
                while rows := b"".join(itertools.islice(lines, COPY_ROWS)):
                    db.execute(f"COPY {table} FROM STDIN (FORMAT csv)", rows)
        for statement in [*self.indexes(), "VACUUM ANALYZE"]:
            db.execute(statement)
        print(f"loaded {self.database} in {time.monotonic() - started:.0f} s", file=sys.stderr)
