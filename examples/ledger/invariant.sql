-- The ledger is always balanced.
SELECT format('the balances add up to %s', sum(balance)) FROM accounts HAVING sum(balance) <> 0;

-- So is each entry.
SELECT format('entry %s has %s postings that add up to %s', id, count(amount), sum(amount))
FROM entries LEFT JOIN postings ON entry = id
GROUP BY id HAVING count(amount) <> 2 OR sum(amount) <> 0;

-- Each balance is the sum of the account's postings.
SELECT format('account %s has the balance %s, but postings of %s', id, balance, coalesce(posted, 0))
FROM accounts
LEFT JOIN (SELECT account, sum(amount) AS posted FROM postings GROUP BY account) sums ON account = id
WHERE balance <> coalesce(posted, 0);
