"""Uses psycopg 3: types in text and binary, pipelines, COPY, cursors and errors."""

import datetime as dt
import ipaddress
import uuid
import zoneinfo
from decimal import Decimal

import psycopg
from psycopg.types import TypeInfo
from psycopg.types.composite import CompositeInfo, register_composite
from psycopg.types.enum import EnumInfo
from psycopg.types.json import Jsonb

BERLIN = zoneinfo.ZoneInfo("Europe/Berlin")
VALUES = [
    ("uuid", uuid.uuid4()),
    ("numeric(12,3)", Decimal("-1234.500")),
    ("timestamptz", dt.datetime(2024, 7, 1, 12, 30, tzinfo=BERLIN)),
    ("timetz", dt.time(1, 2, 3, tzinfo=dt.timezone(dt.timedelta(hours=2)))),
    ("interval", dt.timedelta(days=3, microseconds=5)),
    ("inet", ipaddress.ip_address("2001:db8::1")),
    ("bytea", b"\x00\xff'"),
    ("int[]", [[1, None], [3, 4]]),
    ("text[]", ["a,b", 'q"', "", "Zürich"]),
    ("date", dt.date(1999, 12, 31)),
    ("float8", 0.1),
]

with psycopg.connect(options="-c timezone=Europe/Berlin", autocommit=True) as db:
    assert db.info.timezone == BERLIN
    for number, (kind, value) in enumerate(VALUES):
        db.execute(f"CREATE TABLE t{number} (v {kind})")
        for marker, binary in (("%t", False), ("%b", True)):
            insert = f"INSERT INTO t{number} VALUES ({marker}) RETURNING v"
            assert db.execute(insert, [value], binary=binary).fetchone() == (value,), kind

    with db.transaction():
        db.execute("CREATE TYPE mood AS ENUM ('sad', 'fine')")
        db.execute("CREATE TYPE pair AS (n int, label text)")
        db.execute("CREATE TABLE note (id serial PRIMARY KEY, body jsonb, mood mood)")
        db.execute("ALTER TABLE note ADD title text UNIQUE")
    assert EnumInfo.fetch(db, "mood").labels == ["sad", "fine"]
    assert TypeInfo.fetch(db, "jsonb").array_oid == 3807
    register_composite(CompositeInfo.fetch(db, "pair"), db)
    assert db.execute("SELECT (1, 'a b')::pair", binary=True).fetchone()[0].label == "a b"

    with db.pipeline(), db.cursor() as cursor:
        rows = [(Jsonb({"n": n, "tags": ["x", str(n)]}), f"t{n}") for n in range(50)]
        cursor.executemany("INSERT INTO note (body, title, mood) VALUES (%s, %s, 'fine')", rows)
    found = db.execute("SELECT body FROM note WHERE body @> %s", [Jsonb({"tags": ["7"]})])
    assert found.fetchall() == [({"n": 7, "tags": ["x", "7"]},)]

    with db.cursor().copy("COPY note (id, title) FROM STDIN (FORMAT binary)") as copy:
        copy.set_types(["int4", "text"])
        copy.write_row((1000, "copied"))
    with db.cursor().copy("COPY (SELECT title FROM note WHERE id = 1000) TO STDOUT") as copy:
        assert list(copy.rows()) == [("copied",)]

    with db.cursor("held", withhold=True, scrollable=True) as cursor:
        cursor.execute("SELECT id FROM note WHERE id = ANY(%s) ORDER BY id", [[1, 2, 3]])
        assert cursor.fetchmany(2) == [(1,), (2,)]
        cursor.scroll(-1)
        assert cursor.fetchall() == [(2,), (3,)]

    with db.transaction():
        try:
            with db.transaction():
                db.execute("INSERT INTO note (title) VALUES ('t1')")
            raise AssertionError("a duplicate was accepted")
        except psycopg.errors.UniqueViolation as error:
            assert (error.diag.table_name, error.diag.constraint_name) == ("note", "note_title_key")
        assert db.execute("SELECT count(*) FROM note").fetchone() == (51,)
