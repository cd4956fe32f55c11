-- Each player's total is the sum of their scores.
SELECT format('player %s has %s points from %s matches, but scored %s in %s', id, total, matches, scored, played)
FROM players
LEFT JOIN (SELECT player, sum(points) AS scored, count(*) AS played FROM scores GROUP BY player) sums ON player = id
WHERE total <> coalesce(scored, 0) OR matches <> coalesce(played, 0);

-- The ten best scores are on the leaderboard.
SELECT format('the leaderboard lacks score %s with %s points', id, points)
FROM (SELECT id, points FROM scores ORDER BY points DESC LIMIT 10) best
WHERE id NOT IN (SELECT score FROM leaderboard);
