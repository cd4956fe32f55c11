-- One object of each kind that the tools list.
CREATE EXTENSION citext;
CREATE TYPE mood AS ENUM ('sad', 'glad');
CREATE TYPE pair AS (a int, b text);
CREATE TYPE span AS RANGE (subtype = float8);
CREATE DOMAIN price AS numeric(8, 2) CHECK (VALUE > 0);
CREATE COLLATION german (provider = icu, locale = 'de');
CREATE TABLE author (id serial PRIMARY KEY, name text NOT NULL UNIQUE, mood mood);
CREATE TABLE book (
  code text PRIMARY KEY,
  author int REFERENCES author,
  pages int DEFAULT 1 CHECK (pages > 0)
);
CREATE INDEX ON book (author) WHERE pages > 1;
COMMENT ON TABLE book IS 'in print';
CREATE TABLE booking (during int4range, EXCLUDE USING gist (during WITH &&));
CREATE TABLE sale (id int GENERATED ALWAYS AS IDENTITY, amount price) PARTITION BY RANGE (id);
CREATE TABLE sale_1 PARTITION OF sale FOR VALUES FROM (0) TO (100);
CREATE VIEW title AS SELECT code, author FROM book;
CREATE MATERIALIZED VIEW total AS SELECT count(*) FROM book;
CREATE FUNCTION twice(n int DEFAULT 1) RETURNS int LANGUAGE sql RETURN 2 * n;
CREATE PROCEDURE rest() LANGUAGE sql AS 'SELECT 1';
CREATE AGGREGATE added(int) (sfunc = int4pl, stype = int);
CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE TRIGGER pass BEFORE UPDATE ON author FOR EACH ROW EXECUTE FUNCTION pass();
CREATE POLICY thin ON book USING (pages < 100);
CREATE PUBLICATION books FOR TABLE book;
INSERT INTO author (name, mood) SELECT 'author ' || g, 'glad' FROM generate_series(1, 100) g;
INSERT INTO book SELECT 'b' || g, 1 + g % 100, g FROM generate_series(1, 5000) g;
CREATE TABLE visit AS SELECT g % 10 AS n FROM generate_series(1, 5000) g;
ANALYZE author, book, visit;
