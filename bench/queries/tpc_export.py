"""Prints the tables and queries of DuckDB's extension `tpch` or `tpcds` as JSON.

It runs in the virtual environment of requirements.txt.
"""

import importlib
import json
import pathlib
import sys

EMPTY_TABLES = {"tpch": "CALL dbgen(sf = 0)", "tpcds": "CALL dsdgen(sf = 0, keys = true)"}
COLUMNS = """SELECT table_name, list(column_name || ' ' || data_type
                                     || if(is_nullable, '', ' NOT NULL') ORDER BY column_index)
             FROM duckdb_columns() WHERE NOT internal GROUP BY 1 ORDER BY 1"""
KEYS = """SELECT table_name, array_to_string(constraint_column_names, ', ')
          FROM duckdb_constraints() WHERE constraint_type = 'PRIMARY KEY'"""


def main(suite: str) -> None:
    package = pathlib.Path(importlib.import_module(f"duckdb_extension_{suite}").__path__[0])
    db = importlib.import_module("duckdb").connect()
    db.load_extension(str(next(package.rglob("*.duckdb_extension"))))
    db.execute(EMPTY_TABLES[suite])
    parts = {"columns": COLUMNS, "keys": KEYS, "queries": f"FROM {suite}_queries()"}
    print(json.dumps({name: dict(db.execute(sql).fetchall()) for name, sql in parts.items()}))


if __name__ == "__main__":
    main(sys.argv[1])
