-- An entry is booked. Locking both accounts in the order of their ids rules out deadlocks.
-- journal: entries
\set debited random(1, 1000)
\set credited random(1, 1000)
\set amount random(1, 100000)

SELECT id FROM accounts WHERE id IN (:debited, :credited) ORDER BY id FOR UPDATE;
INSERT INTO entries (id) VALUES (:id);
INSERT INTO postings (entry, line, account, amount) VALUES (:id, 1, :debited, :amount), (:id, 2, :credited, -:amount::bigint);
UPDATE accounts SET balance = balance + :amount WHERE id = :debited;
UPDATE accounts SET balance = balance - :amount WHERE id = :credited;
