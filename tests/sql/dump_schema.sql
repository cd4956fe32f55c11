-- One of each kind of object, for test_pg_dump and test_describe. The psql variables owner and
-- reader name two roles.
CREATE SCHEMA shop AUTHORIZATION :owner;
CREATE SCHEMA "Odd Name";
COMMENT ON SCHEMA shop IS 'What is sold';

CREATE TYPE shop.mood AS ENUM ('sad', 'ok', 'it''s great');
ALTER TYPE shop.mood ADD VALUE 'meh' BEFORE 'ok';
CREATE DOMAIN shop.price AS numeric(10,2) DEFAULT 0 NOT NULL CHECK (VALUE >= 0);
CREATE DOMAIN code AS varchar(8) CONSTRAINT code_shape CHECK (VALUE ~ '^[A-Z]+$');
CREATE TYPE pair AS (x integer, label text);
COMMENT ON TYPE shop.mood IS 'How a customer feels';

CREATE SEQUENCE z_ticket AS integer START 100 INCREMENT 5 MAXVALUE 100000 CYCLE;

CREATE TABLE shop.customer (
    id serial PRIMARY KEY,
    gone integer,
    email varchar(80) NOT NULL UNIQUE,
    name text COLLATE "C" DEFAULT 'anonymous',
    status varchar(10) DEFAULT 'new' CHECK (status IN ('new', 'old')),
    mood shop.mood DEFAULT 'ok',
    tags text[] DEFAULT '{}',
    profile jsonb DEFAULT '{"a": 1}',
    token uuid,
    born date DEFAULT CURRENT_DATE,
    seen timestamptz(3) DEFAULT now(),
    active boolean DEFAULT true NOT NULL
);
ALTER TABLE shop.customer DROP COLUMN gone;
ALTER TABLE shop.customer OWNER TO :owner;
COMMENT ON TABLE shop.customer IS 'People';
COMMENT ON COLUMN shop.customer.email IS 'Where to write';

CREATE TABLE orders (
    id bigint GENERATED ALWAYS AS IDENTITY (START WITH 10) PRIMARY KEY,
    customer integer NOT NULL REFERENCES shop.customer ON DELETE CASCADE
        DEFERRABLE INITIALLY DEFERRED,
    ticket integer DEFAULT nextval('z_ticket'),
    code code,
    price shop.price,
    quantity smallint DEFAULT 1,
    total numeric GENERATED ALWAYS AS (price * quantity) STORED,
    place pair,
    wait interval day to second DEFAULT '1 day',
    blob bytea,
    CONSTRAINT sane CHECK (quantity BETWEEN 1 AND 99 OR price IS NULL),
    CONSTRAINT one_ticket UNIQUE (ticket, customer)
) WITH (fillfactor = 80);
COMMENT ON CONSTRAINT sane ON orders IS 'No bulk orders';

CREATE TABLE "Odd Name"."Select" ("from" integer, "A b" char(3) DEFAULT 'x', parent bigint);
CREATE UNLOGGED TABLE scratch (n double precision DEFAULT -1.5);
ALTER TABLE "Odd Name"."Select" ADD FOREIGN KEY (parent) REFERENCES orders MATCH FULL
    ON UPDATE SET NULL NOT VALID;

CREATE UNIQUE INDEX customer_lower ON shop.customer (lower(email));
CREATE INDEX customer_like ON shop.customer (email varchar_pattern_ops);
CREATE INDEX orders_open ON orders (customer DESC NULLS LAST, (quantity + 1)) INCLUDE (ticket)
    WHERE quantity > 1 AND code IS NOT NULL;
COMMENT ON INDEX orders_open IS 'For the open orders page';

INSERT INTO shop.customer (email, name, mood, tags, token, born, seen) VALUES
    ('a@example.org', E'tab\there', 'it''s great', '{x,"y z",NULL}',
     'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', '1999-12-31', '2020-02-29 12:00:00.5+02'),
    ('b@example.org', 'Zoë', DEFAULT, DEFAULT, NULL, NULL, NULL);
INSERT INTO orders (customer, code, price, quantity, place, blob) VALUES
    (1, 'AB', 9.99, 3, ROW(1, 'top, left'), '\x00ff'), (2, NULL, 5, 1, NULL, NULL);
INSERT INTO "Odd Name"."Select" VALUES (1, DEFAULT, 10);
-- A writer reserves ranges of a sequence; setval makes its state the same on both servers.
SELECT setval('shop.customer_id_seq', 2), setval('orders_id_seq', 11), setval('z_ticket', 105);

CREATE VIEW shop.spending AS
    SELECT c.email, count(*) AS orders, sum(o.total) AS total
    FROM shop.customer c JOIN orders o ON o.customer = c.id
    WHERE c.mood <> 'sad' AND c.status = 'new'
    GROUP BY c.email HAVING count(*) > 0;
CREATE VIEW big_spenders AS SELECT * FROM shop.spending WHERE total > 10 ORDER BY email LIMIT 10;
-- This one is valid only once the table has its primary key.
CREATE VIEW by_key AS SELECT id, email, count(*) FROM shop.customer GROUP BY id;
CREATE MATERIALIZED VIEW order_sizes AS SELECT quantity, count(*) AS n FROM orders GROUP BY 1;
CREATE UNIQUE INDEX order_sizes_key ON order_sizes (quantity);
COMMENT ON VIEW big_spenders IS 'Worth a letter';

GRANT USAGE ON SCHEMA shop TO :reader;
GRANT SELECT, INSERT ON orders TO :reader WITH GRANT OPTION;
GRANT SELECT (email), UPDATE (name) ON shop.customer TO :reader;
GRANT SELECT ON big_spenders TO PUBLIC;
REVOKE USAGE ON TYPE pair FROM PUBLIC;
GRANT USAGE ON SEQUENCE z_ticket TO :reader;
ALTER DEFAULT PRIVILEGES FOR ROLE :owner IN SCHEMA shop GRANT SELECT ON TABLES TO :reader;

CREATE FUNCTION shop.net(gross numeric, rate numeric DEFAULT 0.2, VARIADIC tags text[] DEFAULT '{}') RETURNS numeric
    LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE AS 'SELECT gross / (1 + rate)';
CREATE FUNCTION customers(OUT id bigint, OUT email text) RETURNS SETOF record
    LANGUAGE plpgsql STABLE SECURITY DEFINER COST 5 ROWS 7 SET search_path = shop, pg_temp
    AS $$ BEGIN RETURN QUERY SELECT c.id::bigint, c.email::text FROM customer c; END $$;
CREATE PROCEDURE tidy(INOUT n integer) LANGUAGE plpgsql AS $$ BEGIN COMMIT; END $$;
CREATE FUNCTION shop.longer(text, text) RETURNS text LANGUAGE sql STRICT AS 'SELECT greatest($1, $2)';
CREATE AGGREGATE longest(text) (SFUNC = shop.longer, STYPE = text, INITCOND = '');
CREATE FUNCTION shop.touch() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NEW; END $$;
CREATE TABLE price (gross numeric CHECK (shop.net(gross) > 0), seller name);
CREATE VIEW net_price AS SELECT shop.net(gross, 0.1) AS net FROM price;
CREATE TRIGGER touch BEFORE INSERT OR UPDATE OF gross ON price FOR EACH ROW WHEN (NEW.gross > 1)
    EXECUTE FUNCTION shop.touch('a', 1);
CREATE TRIGGER totals AFTER UPDATE ON price REFERENCING OLD TABLE o NEW TABLE n EXECUTE FUNCTION shop.touch();
CREATE CONSTRAINT TRIGGER late AFTER DELETE ON price INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION shop.touch();
ALTER TABLE price DISABLE TRIGGER totals, ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
CREATE POLICY own ON price FOR UPDATE TO :reader USING (seller = CURRENT_USER) WITH CHECK (gross < 100);
COMMENT ON FUNCTION customers IS 'All of them';
COMMENT ON TRIGGER touch ON price IS 'Does nothing';
COMMENT ON POLICY own ON price IS 'Sellers';
REVOKE EXECUTE ON FUNCTION customers FROM PUBLIC;
GRANT EXECUTE ON ALL PROCEDURES IN SCHEMA public TO :reader;
ALTER FUNCTION shop.touch OWNER TO :owner;

CREATE TABLE visit (id bigint, at timestamptz NOT NULL, page text CHECK (page <> ''), buyer bigint,
    PRIMARY KEY (id, at)) PARTITION BY RANGE (at);
CREATE TABLE visit_old PARTITION OF visit FOR VALUES FROM (MINVALUE) TO ('2024-01-01 00:00Z');
CREATE TABLE shop.visit_rest PARTITION OF visit (page DEFAULT '/') DEFAULT PARTITION BY HASH (id);
CREATE TABLE visit_even PARTITION OF shop.visit_rest FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE visit_odd PARTITION OF shop.visit_rest FOR VALUES WITH (MODULUS 2, REMAINDER 1);
CREATE INDEX ON visit (lower(page));
CREATE TRIGGER touch BEFORE INSERT ON visit FOR EACH ROW EXECUTE FUNCTION shop.touch();
ALTER TABLE visit_old DISABLE TRIGGER touch;
INSERT INTO visit VALUES (1, '2023-05-06 07:08Z', '/a'), (2, '2024-05-06 07:08Z', '/b'), (3, '2024-05-06 07:08Z', '/c');
CREATE TABLE word (spelling text, weight numeric) PARTITION BY LIST (lower(spelling));
CREATE TABLE word_short PARTITION OF word FOR VALUES IN ('a', 'it''s', NULL) PARTITION BY RANGE (weight, (length(spelling) + 1));
CREATE TABLE word_light PARTITION OF word_short FOR VALUES FROM (-1, -2) TO (1.5, MAXVALUE);
CREATE TABLE vehicle (wheels int NOT NULL DEFAULT 4 CONSTRAINT has_wheels CHECK (wheels > 0), maker text);
CREATE TABLE truck (load int) INHERITS (vehicle);
ALTER TABLE truck ALTER maker SET NOT NULL, ALTER wheels SET DEFAULT 6;
INSERT INTO truck VALUES (6, 'Volta', 10);
