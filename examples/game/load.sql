-- A player finishes a match. Only a score among the ten best writes to the leaderboard, so it is no hot spot.
-- journal: scores
\set player random(1, 1000)
\set points random(0, 1000000)

UPDATE players SET matches = matches + 1, total = total + :points WHERE id = :player;
INSERT INTO scores (id, player, points) VALUES (:id, :player, :points);
INSERT INTO leaderboard (score, player, points)
SELECT :id::bigint, :player::integer, :points::integer WHERE (SELECT count(*) FROM leaderboard WHERE points > :points) < 10;
DELETE FROM leaderboard WHERE points < (SELECT points FROM leaderboard ORDER BY points DESC OFFSET 9 LIMIT 1);
