"""Generates queries, and compares what they give row by row, in batches, and on the members."""

import random
import re
import urllib.request
from collections.abc import Sequence

from pgclient import Connection, PgError
from processes import ProcessCluster

Outcome = list[list[str | None]] | str  # the rows, or "error"

# For each kind of value: columns, constants and templates. {k} is an expression of kind k. Some can fail, and some are not
# portable, so that members run only a part of the query.
LEAVES = {
    "i": ["id", "small", "k", "added", "0", "1", "-7", "3", "100", "NULL::int", "big"],
    "n": ["price", "free", "1.5", "0.00", "-12.345", "100"],
    "f": ["ratio", "single::float8", "0.5::float8", "-2::float8"],
    "t": ["tag", "note", "code", "'a'", "'tag 3'", "'Größe'", "''"],
    "d": ["day", "'2024-03-01'::date", "moment::date"],
    "b": ["flag", "true", "doc IS NULL", "span IS NOT NULL", "mood = 'ok'", "mood < 'glad'", "code = 'c1 '", "doc ->> 'a' = '1'",
          "doc ? 'a'", "(doc -> 'a' ->> 0)::int = 1"],
}
TEMPLATES = {
    "i": ["({i} + {i})", "({i} - {i})", "({i} * {i})", "({i} % 7)", "({i} / {i})", "abs({i})", "length({t})", "coalesce({i}, {i})",
          "nullif({i}, {i})", "greatest({i}, {i})", "CASE WHEN {b} THEN {i} ELSE {i} END", "CASE {i} WHEN 1 THEN {i} END",
          "({d} - {d})", "CASE WHEN k <> 0 THEN 1000 / k ELSE 0 END"],
    "n": ["({n} + {n})", "({n} - {i})", "({n} * {n})", "({n} / 3.0)", "round({n}, 1)", "({i})::numeric", "({n})::numeric(12, 1)",
          "extract(month FROM {d})"],
    "f": ["({f} + {f})", "({f} * {f})", "({f} / 4)", "({i})::float8", "({f} - {i})"],
    "t": ["lower({t})", "upper({t})", "({t} || {t})", "substr({t}, 2, 3)", "substring({t} FROM 2 FOR 1)",
          "left({t}, 2)", "coalesce({t}, {t})", "reverse({t})"],
    "d": ["({d} + 3)", "date_trunc('month', moment)::date"],
    "b": ["({i} < {i})", "({i} = {i})", "({i} >= {i})", "({n} > {n})", "({n} = {i})", "({f} <= {f})", "({t} = {t})", "({t} <> {t})",
          "({t} < {t})", "({d} > {d})", "({b} AND {b})", "({b} OR {b})", "(NOT {b})", "(({b}) IS NOT TRUE)", "({i} IS NULL)",
          "({i} IN (1, 2, 3))", "({i} NOT IN (0, 1, 2, 3, 4, 5, 6, 7, 8, 9))", "({i} = ANY ('{{1,5,NULL}}'::int[]))",
          "({t} LIKE '%a%')", "({t} ILIKE 'grö%')", "({t} IS DISTINCT FROM {t})", "({t} ~ '3$')", "(moment < now())"],
}
AGGREGATES = ["count(*)", "count({t})", "count(doc)", "sum({i})", "sum({n})", "avg({i})", "avg({n})", "min({t})", "max({i})", "min({n})",
              "max({d})", "max({f})", "max(code)", "bool_or({b})", "bit_xor({i})", "var_samp({n})", "sum({i}) FILTER (WHERE {b})",
              "count(*) FILTER (WHERE {b})",
              # Sums of quarters are exact in any order.
              "sum(small * 0.25::float8)", "avg(k::real)", "round(stddev(small::float8)::numeric, 6)", "round(regr_sxy(k, small)::numeric / 1e9, 7)"]
SOURCES = ["facts"] * 6 + [
    "facts JOIN kinds USING (k)",
    "facts LEFT JOIN kinds USING (k)",
    "facts JOIN labels ON label = tag",
    "facts LEFT JOIN labels ON label = tag AND weight > small",
    "facts JOIN kinds USING (k) LEFT JOIN labels ON weight = length(name) * 10",
    "facts JOIN labels ON short = code AND weight = added * 20",
    "(SELECT * FROM facts WHERE EXISTS (SELECT FROM kinds WHERE kinds.k = facts.k AND length(name) < small)) facts",
    "(SELECT * FROM facts WHERE NOT EXISTS (SELECT FROM labels WHERE label = tag)) facts",
]
WRITER_AGGREGATES = ["sum({f} ORDER BY id)", "count(DISTINCT {i})", "md5(string_agg({t}, ','))", "sum(span)"]


def create_tables(session: Connection, rows: int) -> None:
    """Makes `facts`, with old versions, deleted rows and an added column, and the small `kinds` and `labels`."""
    session.query(f"""
        CREATE TYPE mood AS ENUM ('sad', 'ok', 'glad');
        CREATE TABLE facts (id int PRIMARY KEY, small smallint, k int, big bigint, price numeric(10, 2), free numeric, ratio float8,
            single real, tag text, note varchar(40), code char(4), day date, moment timestamp, flag bool, mood mood, doc jsonb,
            span interval);
        CREATE TABLE kinds (k int, name text);
        INSERT INTO kinds SELECT i % 9, 'kind ' || i FROM generate_series(0, 11) i;
        CREATE TABLE labels (label varchar(9), short char(3), weight bigint, title text);
        INSERT INTO labels SELECT 'tag ' || nullif(i, 2), 'c' || i, i * 20, 'a title that is not inline ' || i % 2 FROM generate_series(0, 4) i;
        INSERT INTO facts SELECT i * (1 + i / 200) - 50, nullif(i % 100, 17), nullif(i % 13, 12), i::bigint * 7919 % 100003 * 40000,
            nullif(i % 500, 3) * 0.37 - 20, CASE i % 4 WHEN 0 THEN 1.0 WHEN 1 THEN 1.00 WHEN 2 THEN i * 1e17 ELSE i * 0.001 END,
            CASE WHEN i = 333 THEN 'NaN'::float8 ELSE nullif(i % 31, 0) / 7.0 END, i % 9 * 0.1, 'tag ' || nullif(i % 5, 4),
            (ARRAY['Größe', 'a', '', 'a note that is too long to be inline'])[1 + i % 5], 'c' || i % 3, date '2024-01-01' + i % 200,
            timestamp '2024-01-01' + i * interval '7 hours', nullif(i % 3, 2) = 1, (enum_range(NULL::mood))[1 + i % 4],
            CASE WHEN i % 6 > 0 THEN jsonb_build_object('a', i % 2) END, nullif(i % 7, 0) * interval '1 day'
        FROM generate_series(1, {rows}) i""")
    session.query("ALTER TABLE facts ADD COLUMN added int DEFAULT 42")
    session.query("UPDATE facts SET added = nullif(small % 4, 0) WHERE id % 7 = 0; DELETE FROM facts WHERE id % 11 = 0")
    session.query("ANALYZE kinds, labels")


class Generator:
    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)

    def expression(self, kind: str, depth: int) -> str:
        if depth == 0 or self.random.random() < 0.25:
            return f"({self.random.choice(LEAVES[kind])}{'::text' if kind == 't' else ''})"
        return self.fill(self.random.choice(TEMPLATES[kind]), depth - 1)

    def fill(self, template: str, depth: int) -> str:
        filled = re.sub(r"\{([a-z])\}", lambda hole: self.expression(hole[1], depth), template)
        return filled.replace("{{", "{").replace("}}", "}")

    def some(self, templates: Sequence[str], most: int) -> list[str]:
        return [self.fill(self.random.choice(templates), 1) for _ in range(self.random.randint(1, most))]

    def query(self) -> str:
        """Returns a query with a defined order. It has the mark /*rows*/ at the end of its conditions."""
        choice = self.random.choice
        ranges = choice(["true", "true", "id BETWEEN 20 AND 900", "(id < 100 OR id > 400)"])
        source = choice(SOURCES)
        rest = f"FROM {source} WHERE {' AND '.join([ranges, *self.some(['{b}', '({b} OR {b})'], 2)])} /*rows*/"
        values = self.some(["{i}", "{n}", "{f}", "{t}", "{d}", "{b}", "mood", "code", "free"], 2)
        joined = ["title", "weight"] if "JOIN labels" in source else []
        values += joined[:self.random.randint(0, 2)]
        calls = self.some(AGGREGATES + [f"max({column})" for column in joined * 2], 4) + (self.some(WRITER_AGGREGATES, 1) if self.random.random() < 0.2 else [])
        keys = [f"CASE WHEN id IS NULL THEN NULL ELSE {value} END" if self.random.random() < 0.1 else value for value in values]
        positions = ", ".join(str(i + 1) for i in range(len(keys)))
        return choice([
            f"SELECT {', '.join(calls)} {rest}",
            f"SELECT {', '.join(keys + calls)} {rest} GROUP BY {positions} ORDER BY {positions}",
            f"SELECT {', '.join(keys + calls)} {rest} GROUP BY {positions} ORDER BY {positions}",
            f"SELECT id, doc, span, added, {', '.join(values)} {rest} ORDER BY facts.id {choice(['', 'LIMIT 30'])}",
            f"SELECT {', '.join(values)}, id {rest} ORDER BY 1 {choice(['DESC', '', 'NULLS FIRST'])}, facts.id LIMIT {choice(['50', '3 OFFSET 2'])}",
            f"SELECT DISTINCT {', '.join(values)} {rest} ORDER BY {positions}",
        ])


def outcome(session: Connection, mode: str, query: str) -> Outcome:
    try:
        rows: list[list[str | None]] = session.query(f"SET borealis.parallel_query = {mode}; {query}")[-1].rows
    except PgError as error:
        # Which of several failing rows is met first depends on the batches.
        assert error.sqlstate.startswith("22"), f"{query}: {error}"
        return "error"
    return rows


def agree(parallel: Outcome, plain: Outcome) -> bool:
    """Returns whether members may give that outcome. They may reject a row before the expression that fails on it is evaluated."""
    return plain in (parallel, "error")


def compare(session: Connection, seed: int, queries: int) -> int:
    """Checks generated queries, and returns how many of them gave rows."""
    generator, answered = Generator(seed), 0
    for _ in range(queries):
        query = generator.query()
        plain = outcome(session, "off", query)
        assert agree(outcome(session, "force", query), plain), f"seed {seed}: members answer differently: {query}"
        # A volatile call turns batches off, and with them the compiled steps.
        by_row = outcome(session, "off", query.replace("/*rows*/", "AND random() < 2"))
        assert by_row == plain, f"seed {seed}: batches answer differently: {query}"
        answered += plain not in ("error", [])
    return answered


def metric(cluster: ProcessCluster, name: str) -> float:
    """Returns a metric of the first writer."""
    with urllib.request.urlopen(f"http://127.0.0.1:{cluster.writer_http_port(1)}/metrics", timeout=30) as answer:
        found = re.search(rf"^borealis_writer_{name} (\S+)$", answer.read().decode(), re.M)
    assert found, f"there is no metric {name}"
    return float(found[1])


def member_metric(cluster: ProcessCluster, name: str) -> float:
    """Returns the sum of a metric over the members."""
    total = 0.0
    for member in cluster.members:
        with urllib.request.urlopen(f"http://127.0.0.1:{cluster.http_port(member)}/metrics", timeout=30) as answer:
            found = re.search(rf"^borealis_storage_{name} (\S+)$", answer.read().decode(), re.M)
        assert found, f"there is no metric {name}"
        total += float(found[1])
    return total


def counted(session: Connection, query: str, name: str) -> int:
    """Runs the query, and returns the sum of a count that EXPLAIN ANALYZE shows for its scans."""
    plan = "\n".join(row[0] for row in session.query(f"EXPLAIN ANALYZE {query}")[0].rows)
    return sum(int(count) for count in re.findall(rf"{name}: (\d+)", plan))


def pieces(session: Connection, query: str) -> tuple[int, int]:
    """Runs the query, and returns how many pieces the members and the writer have read. (0, 0) is a plain scan."""
    plan = "\n".join(row[0] for row in session.query(f"EXPLAIN ANALYZE {query}")[0].rows)
    found = re.search(r"Member Pieces: (\d+)\s+Local Pieces: (\d+)", plan)
    return (int(found[1]), int(found[2])) if found else (0, 0)
