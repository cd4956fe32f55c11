"""Reads and changes tables through DuckDB's extension, which finds rows by their ctid."""

import pathlib

import duckdb
import duckdb_extension_postgres_scanner

db = duckdb.connect(config={"autoinstall_known_extensions": False})
db.load_extension(str(next(pathlib.Path(duckdb_extension_postgres_scanner.__path__[0]).rglob("*.duckdb_extension"))))
db.execute("ATTACH '' AS pg (TYPE postgres); USE pg; SET pg_pages_per_task = 3")
for statement, expected in (
    ("SELECT count(*), sum(pages) FROM book JOIN author ON id = author", (5000, 12502500)),
    ("UPDATE book SET pages = 1 WHERE pages % 2 = 0", (2500,)),
    ("DELETE FROM book WHERE pages > 1", (2499,)),
    ("SELECT count(*), max(pages) FROM book", (2501, 1)),
    ("UPDATE author SET name = upper(name) WHERE id < 4", (3,)),
    ("SELECT min(name), min(mood) FROM author", ("AUTHOR 1", "glad")),
    ("DELETE FROM visit WHERE n > 0", (4500,)),
    ("INSERT INTO visit VALUES (7)", (1,)),
    ("SELECT count(*), sum(n) FROM visit", (501, 7)),
):
    answer = db.execute(statement).fetchone()
    assert answer == expected, (statement, answer)
