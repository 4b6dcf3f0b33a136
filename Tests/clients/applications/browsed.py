"""A schema with one of everything, for the programs that browse a catalog."""
SCHEMA = """
CREATE SCHEMA shop;
CREATE TYPE shop.mood AS ENUM ('calm', 'busy');
CREATE TYPE shop.pair AS (a integer, b text);
CREATE DOMAIN shop.positive AS integer CHECK (VALUE > 0);
CREATE SEQUENCE shop.numbers;
CREATE TABLE shop.customers (id serial PRIMARY KEY, name varchar(40) NOT NULL UNIQUE, mood shop.mood);
CREATE TABLE shop.orders (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, customer integer REFERENCES shop.customers, amount numeric(9, 2) CHECK (amount > 0));
CREATE INDEX orders_customer ON shop.orders (customer DESC) WHERE amount > 1;
CREATE TABLE shop.visits (day date) PARTITION BY RANGE (day);
CREATE TABLE shop.visits_rest PARTITION OF shop.visits DEFAULT;
CREATE VIEW shop.totals AS SELECT customer, sum(amount) FROM shop.orders GROUP BY 1;
CREATE FUNCTION shop.keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE FUNCTION shop.twice(n integer) RETURNS integer LANGUAGE sql AS 'SELECT n * 2';
CREATE TRIGGER kept BEFORE INSERT ON shop.orders FOR EACH ROW EXECUTE FUNCTION shop.keep();
COMMENT ON TABLE shop.orders IS 'what was bought';
GRANT SELECT ON shop.orders TO PUBLIC
"""
