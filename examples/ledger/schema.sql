-- A double-entry ledger. Amounts are in cents: a debit is positive, a credit negative.
CREATE TABLE accounts (
  id      integer PRIMARY KEY,
  balance bigint NOT NULL DEFAULT 0
);

CREATE TABLE entries (
  id        bigint PRIMARY KEY,
  booked_at timestamptz NOT NULL DEFAULT now()
);

CREATE TABLE postings (
  entry   bigint REFERENCES entries,
  line    integer,
  account integer NOT NULL REFERENCES accounts,
  amount  bigint NOT NULL,
  PRIMARY KEY (entry, line)
);

INSERT INTO accounts (id) SELECT generate_series(1, 1000);
