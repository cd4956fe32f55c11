-- Stock is never oversold: what is sold and what is left add up to what was supplied.
SELECT format('product %s: %s supplied, %s sold, %s in stock', id, supplied, coalesce(sold, 0), stock)
FROM products
LEFT JOIN (SELECT product, sum(quantity) AS sold FROM orders GROUP BY product) sales ON product = id
WHERE stock < 0 OR stock + coalesce(sold, 0) <> supplied;
