-- What release 0.1.0 ran to write views.tgz. Its server was stopped afterwards.
CREATE TABLE t (id int PRIMARY KEY, n int, price numeric(18,6));
INSERT INTO t VALUES (1, 7, 2), (2, 9, 3);
CREATE MATERIALIZED VIEW halves AS SELECT id, n / 2 AS Half, price * price AS square FROM t;
CREATE MATERIALIZED VIEW total AS SELECT sum(half) AS s FROM halves;
CREATE MATERIALIZED VIEW written AS SELECT id, n / 2 AS half FROM t;
CREATE STREAM onward AS SELECT * FROM written;
CREATE SOURCE events (n int);
CREATE MATERIALIZED VIEW passed AS SELECT sum(n / 2) AS s FROM events;
INSERT INTO events VALUES (7);
CREATE USER bo PASSWORD 'staple';
GRANT SELECT ON halves TO bo;
