-- A shop. Every tenth product is scarce, and sells out while customers compete for it.
CREATE TABLE products (
  id       integer PRIMARY KEY,
  name     text NOT NULL,
  price    numeric(8, 2) NOT NULL,
  supplied integer NOT NULL,
  stock    integer NOT NULL
);

-- An order for a product that is sold out has the quantity 0.
CREATE TABLE orders (
  id        bigint PRIMARY KEY,
  customer  integer NOT NULL,
  product   integer NOT NULL REFERENCES products,
  quantity  integer NOT NULL,
  price     numeric(8, 2) NOT NULL,
  placed_at timestamptz NOT NULL DEFAULT now()
);

INSERT INTO products
SELECT n, 'product ' || n, 4.99 + n % 50, units, units
FROM (SELECT n, CASE WHEN n % 10 = 0 THEN 5 ELSE 100000000 END AS units FROM generate_series(1, 1000) n) supply;
