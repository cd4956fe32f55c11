-- A content site whose few pages are edited through the writers of all zones at once.
CREATE TABLE pages (
  id       integer PRIMARY KEY,
  title    text NOT NULL,
  revision integer NOT NULL DEFAULT 0,
  body     text NOT NULL DEFAULT ''
);

-- An edit records the digest of the text that its author saw, and of the text that they saved.
CREATE TABLE edits (
  id       bigint PRIMARY KEY,
  page     integer NOT NULL REFERENCES pages,
  revision integer NOT NULL,
  writer   text NOT NULL DEFAULT current_setting('borealis.writer'),
  saw      text NOT NULL,
  saved    text NOT NULL
);

INSERT INTO pages (id, title) SELECT n, 'page ' || n FROM generate_series(1, 50) n;
