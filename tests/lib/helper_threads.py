"""Checks statements that use several cores of a writer, which needs at least two loops."""

import backups
import parallel_query as pq
from neighbours import sqlstate_of

ROWS = 90_000
# Each takes long enough for a helper to get one of its jobs.
HELPED = [
    "SELECT tag, count(*), sum(price), min(free), avg(small::float8) FROM facts WHERE note ~* 'A' GROUP BY 1",
    "SELECT name, title, sum(price / 3.0) FROM facts JOIN kinds USING (k) LEFT JOIN labels ON label = tag GROUP BY 1, 2",
    "SELECT id, note FROM facts ORDER BY price / 7.0 DESC, id LIMIT 20",
    "SELECT DISTINCT upper(note), k FROM facts",
]
SORTED = "SELECT md5(string_agg(id::text, ',')) FROM (SELECT id FROM facts ORDER BY {}) s"
ENDLESS = "SELECT count(*) FROM facts JOIN many a ON a.n = added JOIN many b ON b.n = added"


def outcome(session, helpers, query):
    session.query(f"SET max_parallel_workers_per_gather = {helpers}")
    return pq.outcome(session, "on", query)


def check_answers(session, queries):
    for query in queries:
        assert pq.agree(outcome(session, 2, query), outcome(session, 0, query)), query


def check(cluster, generated):
    with cluster.connect(1) as admin:
        admin.query("CREATE DATABASE helped")
    with cluster.connect(1, database="helped", timeout=600) as session:
        pq.create_tables(session, ROWS)
        session.query("CREATE TABLE many AS SELECT 42 AS n FROM generate_series(1, 3000); ANALYZE")
        # A scan runs on the writer once the transaction has changed one of its rows.
        session.query("BEGIN; UPDATE facts SET price = 1000 WHERE id = 1; SAVEPOINT changed")
        for query in HELPED:
            backups.wait_for(f"a helper's part in {query}", lambda query=query: pq.counted(session, query, "Helper Pieces") > 0)
        check_answers(session, HELPED + [SORTED.format(keys) for keys in ("k", "note, price DESC", "doc, span")])
        assert pq.counted(session, HELPED[0], "Helper Pieces") == 0
        session.query("ROLLBACK TO changed")
        assert sqlstate_of(session, "SELECT sum(1 / (id / 1000000 - 30)) FROM facts") == "22012"
        session.query("ROLLBACK TO changed; SET LOCAL statement_timeout = 100")
        assert sqlstate_of(session, ENDLESS) == "57014"
        session.query("ROLLBACK TO changed")
        backups.wait_for("the helper to leave the cancelled job", lambda: pq.counted(session, HELPED[0], "Helper Pieces") > 0)
        session.query("ROLLBACK; SET borealis.columns = off")
        generator = pq.Generator(1)
        check_answers(session, [f"SELECT md5(string_agg(s::text, ',')) FROM ({generator.query()}) s" for _ in range(generated)])
