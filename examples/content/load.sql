-- An author loads a page, adds a sentence and saves it. The row lock holds across writers, so no edit overwrites another.
-- journal: edits
\set page random(1, 50)

SELECT revision + 1 AS revision, md5(body) AS saw, right(body || ' Sentence ' || :id::text || '.', 1000) AS body
FROM pages WHERE id = :page FOR UPDATE \gset
UPDATE pages SET revision = :revision, body = :body WHERE id = :page;
INSERT INTO edits (id, page, revision, saw, saved) VALUES (:id, :page, :revision, :saw, md5(:body::text));
