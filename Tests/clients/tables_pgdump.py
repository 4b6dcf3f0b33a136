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
"""

QUESTIONS = [
    "SELECT * FROM crm.customer ORDER BY id", "SELECT * FROM crm.orders ORDER BY id", "SELECT * FROM crm.totals ORDER BY id",
    "SELECT v::text FROM crm.visits v", "SELECT * FROM crm.latest()", "SELECT * FROM crm.days ORDER BY 1", "SELECT * FROM crm.owing ORDER BY id",
    "SELECT pg_get_triggerdef(oid) FROM pg_trigger", "SELECT table_name, check_option FROM information_schema.views WHERE table_schema = 'crm' ORDER BY 1",
    "SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE connamespace = 'crm'::regnamespace ORDER BY 1",
    "SELECT indexname, indexdef FROM pg_indexes WHERE schemaname = 'crm' ORDER BY 1", "SELECT obj_description('crm.customer'::regclass)",
    "SELECT table_name, column_name, data_type, column_default FROM information_schema.columns WHERE table_schema = 'crm' ORDER BY 1, ordinal_position",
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
        run("psql", "-X", "-q", "-v", "ON_ERROR_STOP=1", address("copied"), given=text)
        with psycopg.connect(address("copied"), autocommit=True) as copy:
            for question in QUESTIONS:
                equal(copy.execute(question).fetchall(), source.execute(question).fetchall())
            # Sequences go on where they were.
            copy.execute("INSERT INTO crm.customer (name, mail) VALUES ('next', 'n@b')")
            equal(copy.execute("SELECT max(id) FROM crm.customer").fetchone(), (301,))


check("moves", moves)
done()
