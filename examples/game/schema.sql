-- A game: players, the score of each match, and a leaderboard of the ten best matches.
CREATE TABLE players (
  id      integer PRIMARY KEY,
  name    text NOT NULL,
  matches integer NOT NULL DEFAULT 0,
  total   bigint NOT NULL DEFAULT 0
);

CREATE TABLE scores (
  id     bigint PRIMARY KEY,
  player integer NOT NULL REFERENCES players,
  points integer NOT NULL
);

-- Matches that end at the same time may leave more than ten rows; the next match trims them.
CREATE TABLE leaderboard (
  score  bigint PRIMARY KEY,
  player integer NOT NULL,
  points integer NOT NULL
);

INSERT INTO players (id, name) SELECT n, 'player ' || n FROM generate_series(1, 1000) n;
