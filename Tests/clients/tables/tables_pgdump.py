"""pg_dump of tables, and its text read into another database by psql: what is there must be the same. Needs a server of its own."""
import subprocess
import sys

import psycopg
from check import check, done, equal

port = sys.argv[1]

DEFINITIONS = """
CREATE SCHEMA crm;
CREATE TYPE crm.status AS ENUM ('new', 'active');
CREATE DOMAIN crm.mail AS varchar(40) CHECK (VALUE LIKE '%@%');
CREATE TABLE crm.customer (id serial PRIMARY KEY, name varchar(80) NOT NULL, mail crm.mail UNIQUE, st crm.status DEFAULT 'new', tags text[], extra jsonb,
    balance numeric(12,2) NOT NULL DEFAULT 0 CHECK (balance >= -100), code char(6), made timestamptz DEFAULT now());
CREATE TABLE crm.orders (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, customer_id int NOT NULL REFERENCES crm.customer (id) ON DELETE CASCADE,
    placed date NOT NULL, total numeric(14,4), gross numeric(14,4) GENERATED ALWAYS AS (total * 2) STORED);
CREATE INDEX orders_placed ON crm.orders (placed DESC, customer_id);
CREATE UNIQUE INDEX customer_name ON crm.customer (lower(name)) WHERE balance > 0;
CREATE VIEW crm.totals AS SELECT c.id, count(o.id) AS n, sum(o.total) AS total FROM crm.customer c JOIN crm.orders o ON o.customer_id = c.id GROUP BY c.id;
COMMENT ON TABLE crm.customer IS 'People who buy; it''s them';
INSERT INTO crm.customer (name, mail, st, tags, extra, balance, code)
    SELECT 'n' || i || E'\\t\\\\x', i || '@b', 'active', ARRAY['a' || i, 'b,"c"', NULL], jsonb_build_object('i', i), i, 'c' || i FROM generate_series(1, 300) AS s(i);
INSERT INTO crm.orders (customer_id, placed, total) SELECT i % 300 + 1, date '2024-01-01' + i::int % 365, i * 1.25 FROM generate_series(1, 2000) AS s(i);
CREATE TYPE crm.place AS (street text, number int);
CREATE TABLE crm.visits (nights daterange, home crm.place, others crm.place[]);
CREATE FUNCTION crm.louder() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.home := ROW((NEW.home).street || '!', 1); RETURN NEW; END $$;
CREATE TRIGGER louder BEFORE INSERT ON crm.visits FOR EACH ROW EXECUTE FUNCTION crm.louder();
CREATE FUNCTION crm.latest(n int DEFAULT 2) RETURNS SETOF crm.orders LANGUAGE sql STABLE AS 'SELECT * FROM crm.orders ORDER BY id DESC LIMIT n';
INSERT INTO crm.visits VALUES ('[2024-01-01,)', '("a, b",3)', ARRAY[ROW('c', NULL)::crm.place]);
CREATE MATERIALIZED VIEW crm.days AS SELECT placed, count(*) AS n FROM crm.orders GROUP BY placed;
SET search_path = crm;
CREATE VIEW owing AS SELECT id, balance FROM customer WHERE balance < 3 WITH CHECK OPTION;
RESET search_path;
CREATE TABLE crm.notes (id int, mail citext, traits hstore, words text, PRIMARY KEY (id) INCLUDE (mail));
CREATE INDEX ON crm.notes USING gin (words gin_trgm_ops);
COMMENT ON TRIGGER louder ON crm.visits IS 'adds a mark';
CREATE TABLE stock (id serial PRIMARY KEY, amount int);
INSERT INTO stock (amount) VALUES (1), (1), (2);
CREATE VIEW plenty AS SELECT id FROM stock WHERE amount > 1;
CREATE MATERIALIZED VIEW amounts AS SELECT amount, count(*) AS n FROM stock GROUP BY amount;
CREATE TABLE drafts (id int GENERATED ALWAYS AS IDENTITY, zone int) PARTITION BY LIST (zone);
CREATE TABLE drafts_1 PARTITION OF drafts FOR VALUES IN (1) PARTITION BY RANGE (id);
CREATE TABLE drafts_1_all PARTITION OF drafts_1 DEFAULT;
INSERT INTO drafts (zone) VALUES (1), (1);
ALTER TABLE drafts RENAME TO letters;
CREATE ROLE readers;
GRANT USAGE ON SCHEMA crm TO readers;
GRANT SELECT, UPDATE ON crm.customer, crm.totals, crm.days TO readers;
GRANT USAGE ON SEQUENCE crm.customer_id_seq TO readers;
REVOKE ALL ON FUNCTION crm.latest FROM PUBLIC;
GRANT EXECUTE ON FUNCTION crm.latest TO readers;
ALTER DEFAULT PRIVILEGES IN SCHEMA crm GRANT SELECT ON TABLES TO readers;
"""

QUESTIONS = [
    "SELECT * FROM crm.customer ORDER BY id", "SELECT * FROM crm.orders ORDER BY id", "SELECT * FROM crm.totals ORDER BY id",
    "SELECT v::text FROM crm.visits v", "SELECT * FROM crm.latest()", "SELECT * FROM crm.days ORDER BY 1", "SELECT * FROM crm.owing ORDER BY id",
    "SELECT pg_get_triggerdef(oid) FROM pg_trigger", "SELECT table_name, check_option FROM information_schema.views WHERE table_schema = 'crm' ORDER BY 1",
    "SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE connamespace = 'crm'::regnamespace ORDER BY 1",
    "SELECT indexname, indexdef FROM pg_indexes WHERE schemaname = 'crm' ORDER BY 1", "SELECT obj_description('crm.customer'::regclass)",
    "SELECT table_name, column_name, data_type, column_default FROM information_schema.columns WHERE table_schema = 'crm' ORDER BY 1, ordinal_position",
    "SELECT relname, relacl::text FROM pg_class WHERE relnamespace = 'crm'::regnamespace ORDER BY 1", "SELECT defaclacl::text FROM pg_default_acl",
    "SELECT proname, proacl::text FROM pg_proc WHERE pronamespace = 'crm'::regnamespace ORDER BY 1", "SELECT nspacl::text FROM pg_namespace WHERE nspname = 'crm'",
    "SELECT obj_description(oid, 'pg_trigger') FROM pg_trigger", "SELECT * FROM plenty", "SELECT * FROM amounts ORDER BY 1",
    "INSERT INTO letters (zone) VALUES (1) RETURNING id", "SELECT * FROM drafts_1_all ORDER BY 1",
]


STREAMS = [
    "CREATE SOURCE clicks (n int)", "GRANT SELECT ON clicks TO readers", "CREATE TABLE sunk (n int)",
    "CREATE STREAM odd_clicks AS SELECT n FROM clicks WHERE n % 2 = 1", "CREATE SINK sinking FROM odd_clicks INTO TABLE sunk",
    "CREATE MATERIALIZED VIEW click_counts AS SELECT count(*) AS n FROM odd_clicks", "CREATE VIEW shown AS TABLE click_counts",
    "CREATE VIEW stock_count AS SELECT count(*) FROM stock",
]


def address(database):
    return f"host=127.0.0.1 port={port} user=admin dbname={database}"


def run(*command, given=None):
    result = subprocess.run(command, input=given, capture_output=True, text=True, timeout=120)
    if result.returncode != 0 or "ERROR" in result.stderr:
        raise AssertionError(f"{command[0]} ended with {result.returncode}: {result.stderr[:600]}")
    return result.stdout


def moves():
    with psycopg.connect(address("leibrix"), autocommit=True) as source:
        source.execute(DEFINITIONS)
        source.execute("CREATE DATABASE copied")
        text = run("pg_dump", address("leibrix"))
        # PostgreSQL reads it with an empty search_path, and in this order.
        steps = ["CREATE EXTENSION IF NOT EXISTS citext", "home crm.place,", "CREATE SEQUENCE public.stock_id_seq", "nextval('public.stock_id_seq'", "EXECUTE FUNCTION crm.louder"]
        equal(sorted(steps, key=text.index), steps)
        equal('FROM "public".stock WHERE' in text, True)
        run("psql", "-X", "-q", "-v", "ON_ERROR_STOP=1", address("copied"), given=text)
        with psycopg.connect(address("copied"), autocommit=True) as copy:
            for question in QUESTIONS:
                equal(copy.execute(question).fetchall(), source.execute(question).fetchall())
            # Sequences go on where they were.
            copy.execute("INSERT INTO crm.customer (name, mail) VALUES ('next', 'n@b')")
            equal(copy.execute("SELECT max(id) FROM crm.customer").fetchone(), (301,))


def beside_streams():
    with psycopg.connect(address("leibrix"), autocommit=True) as source:
        for sql in STREAMS:
            source.execute(sql)
        source.execute("CREATE DATABASE beside")
        text = run("pg_dump", address("leibrix"))
        equal([name for name in ("clicks", "odd_clicks", "click_counts", "stock_count") if name in text], ["stock_count"])
        run("psql", "-X", "-q", "-v", "ON_ERROR_STOP=1", address("beside"), given=text)


check("moves", moves)
check("beside streams", beside_streams)
done()
