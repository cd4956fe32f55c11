-- A customer orders a product, and gets as much of it as is left.
-- journal: orders
\set customer random(1, 100000)
\set product random(1, 1000)
\set wanted random(1, 3)

SELECT least(stock, :wanted) AS quantity, price FROM products WHERE id = :product FOR UPDATE \gset
UPDATE products SET stock = stock - :quantity WHERE id = :product;
INSERT INTO orders (id, customer, product, quantity, price) VALUES (:id, :customer, :product, :quantity, :price);
