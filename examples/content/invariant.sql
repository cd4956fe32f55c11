-- No edit is lost: each one saw the text that the edit before it saved.
SELECT format('edit %s of page %s, through %s, overwrote another', id, page, writer)
FROM (SELECT *, row_number() OVER history AS position, lag(saved) OVER history AS previous
      FROM edits WINDOW history AS (PARTITION BY page ORDER BY revision)) chain
WHERE revision <> position OR saw <> coalesce(previous, md5(''));

-- Each page shows its latest edit.
SELECT format('page %s at revision %s does not show its latest edit', id, pages.revision)
FROM pages
LEFT JOIN (SELECT DISTINCT ON (page) page, revision, saved FROM edits ORDER BY page, revision DESC) latest ON page = id
WHERE pages.revision <> coalesce(latest.revision, 0) OR md5(body) <> coalesce(saved, md5(''));
