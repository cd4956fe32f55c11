-- The tables of a shop with several tenants. app_data.py fills them; app_model.py describes them.
CREATE TABLE tenants (id int PRIMARY KEY, name text NOT NULL UNIQUE, plan text NOT NULL, region text);
CREATE TABLE users (
    id int PRIMARY KEY, tenant_id int NOT NULL, email text NOT NULL, country text NOT NULL, city text,
    age int, active boolean NOT NULL, referrer_id int, created_at timestamptz NOT NULL, profile jsonb);
CREATE TABLE products (
    id int PRIMARY KEY, tenant_id int NOT NULL, category text NOT NULL, name varchar(40) NOT NULL,
    price numeric(10, 2) NOT NULL);
CREATE TABLE orders (
    id bigint PRIMARY KEY, tenant_id int NOT NULL, user_id int NOT NULL, status text NOT NULL,
    total numeric(10, 2) NOT NULL, coupon text, created_at timestamptz NOT NULL, shipped_on date);
CREATE TABLE items (
    order_id bigint, line smallint, product_id int NOT NULL, quantity int NOT NULL,
    price numeric(10, 2) NOT NULL, PRIMARY KEY (order_id, line));
CREATE TABLE tags (id int PRIMARY KEY, name text NOT NULL UNIQUE, parent_id int);
CREATE TABLE order_tags (order_id bigint, tag_id int, PRIMARY KEY (order_id, tag_id));
CREATE TABLE events (
    id bigint, tenant_id int NOT NULL, user_id int, order_id int, kind text NOT NULL, at timestamptz,
    payload jsonb, PRIMARY KEY (id, at)) PARTITION BY RANGE (at);
CREATE TABLE events_1 PARTITION OF events FOR VALUES FROM (MINVALUE) TO ('2025-04-01 00:00+00');
CREATE TABLE events_2 PARTITION OF events FOR VALUES FROM ('2025-04-01 00:00+00') TO ('2025-07-01 00:00+00');
CREATE TABLE events_3 PARTITION OF events FOR VALUES FROM ('2025-07-01 00:00+00') TO ('2025-10-01 00:00+00');
CREATE TABLE events_4 PARTITION OF events FOR VALUES FROM ('2025-10-01 00:00+00') TO (MAXVALUE);

CREATE UNIQUE INDEX ON users (lower(email));
CREATE INDEX ON users (tenant_id, created_at DESC);
CREATE INDEX ON users (country, city);
CREATE INDEX ON users (referrer_id) WHERE referrer_id IS NOT NULL;
CREATE INDEX ON users ((profile ->> 'theme'));
CREATE INDEX ON products (tenant_id, category, price DESC);
CREATE UNIQUE INDEX ON products (name);
CREATE INDEX ON orders (user_id, created_at DESC);
CREATE INDEX ON orders (tenant_id, status, created_at);
CREATE INDEX ON orders (created_at) INCLUDE (total);
CREATE INDEX ON orders (id) WHERE status = 'open';
CREATE INDEX ON orders (shipped_on DESC NULLS LAST);
CREATE INDEX ON orders (coupon) WHERE coupon IS NOT NULL;
CREATE INDEX ON items (product_id) INCLUDE (quantity);
CREATE INDEX ON order_tags (tag_id, order_id);
CREATE INDEX ON events (at);
CREATE INDEX ON events (user_id, at);
CREATE INDEX ON events (order_id);
CREATE INDEX ON events (tenant_id, kind);
CREATE INDEX ON events USING gin (payload);

CREATE VIEW open_orders AS SELECT * FROM orders WHERE status = 'open';
CREATE VIEW order_details AS
    SELECT o.*, u.email, t.name AS tenant
    FROM orders o JOIN users u ON u.id = o.user_id LEFT JOIN tenants t ON t.id = o.tenant_id;
CREATE VIEW user_totals AS
    SELECT user_id, count(*) AS orders, sum(total) AS spent FROM orders GROUP BY user_id;
