"""Server-side code and indexed searches, as scripts/bench and tests/soak/test_code_speed time them.

A case is one statement. Those that write are rolled back, so the disk plays no part.
"""

DOCUMENTS = """
CREATE TABLE documents (id int PRIMARY KEY, facts jsonb, words tsvector);
INSERT INTO documents
SELECT i, jsonb_build_object('owner', i % 500, 'kind', i % 7, 'tags', ARRAY['t' || i % 97]),
       to_tsvector('english', format('report%s on topic%s of the year', i, i % 500))
FROM generate_series(1, {rows}) i;
CREATE INDEX ON documents USING gin (facts);
CREATE INDEX ON documents USING gin (words);
ANALYZE documents
"""
CODE = """
CREATE FUNCTION spin(n int) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE total bigint := 0;
BEGIN
  FOR i IN 1..n LOOP
    IF i % 3 = 0 THEN total := total + i; ELSE total := total - 1; END IF;
  END LOOP;
  RETURN total;
END $$;
CREATE TABLE stamped (id int PRIMARY KEY, twice int);
CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql
  AS 'BEGIN NEW.twice := NEW.id * 2; RETURN NEW; END';
CREATE TRIGGER stamp BEFORE INSERT ON stamped FOR EACH ROW EXECUTE FUNCTION stamp();
CREATE TABLE audited (id int PRIMARY KEY);
CREATE TABLE audit (id int);
CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql
  AS 'BEGIN INSERT INTO audit VALUES (NEW.id); RETURN NULL; END';
CREATE TRIGGER audit AFTER INSERT ON audited FOR EACH ROW EXECUTE FUNCTION audit();
"""


def schema(rows: int) -> str:
    return CODE + DOCUMENTS.format(rows=rows)


def cases(rows: int) -> dict[str, tuple[str, int]]:
    """Returns each case's SQL, and how often to run it for one measurement."""
    insert = "BEGIN; INSERT INTO {} SELECT generate_series(1, {}); ROLLBACK"
    return {
        "loop": (f"SELECT spin({rows * 20})", 15),
        "before trigger": (insert.format("stamped", rows), 7),
        "audit trigger": (insert.format("audited", rows), 7),
        "jsonb search": ("""SELECT id FROM documents WHERE facts @> '{"owner": 42}'""", 200),
        "text search": ("SELECT id FROM documents WHERE words @@ to_tsquery('topic42')", 200),
    }
