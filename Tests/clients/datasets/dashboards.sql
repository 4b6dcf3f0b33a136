-- The tables, made at PostgreSQL. Below, queries that datasets of them must answer alike.
CREATE EXTENSION citext;
CREATE TABLE shops (id int PRIMARY KEY, name varchar(20), mail citext, code char(3));
INSERT INTO shops SELECT n, 'shop ' || n, (ARRAY['a@x.org', 'A@X.ORG', 'b@x.org'])[1 + n % 3], 'c' || n % 2
  FROM generate_series(1, 6) n;
CREATE TABLE sales (id bigint PRIMARY KEY, shop int REFERENCES shops, sold timestamptz, noted timestamp, day date,
  units int, price numeric(10, 2), rate numeric, rates numeric[], fee money, facts jsonb, tags text[], state text);
INSERT INTO sales SELECT n, 1 + n % 6, t, t AT TIME ZONE 'UTC', t::date, nullif(n % 13, 5), (n * 3701 % 90000) / 100.0 - 300,
    CASE WHEN n % 50 = 0 THEN 10 / 3.0 ELSE n % 4 * 0.1 END, ARRAY[0.10, n], (n % 11)::numeric::money,
    jsonb_build_object('via', (ARRAY['web', 'till'])[1 + n % 2], 'list', jsonb_build_array(n % 3)), ARRAY['t' || n % 2],
    (ARRAY['open', 'Open', 'on_hold', NULL, 'é'])[1 + n % 5]
  FROM generate_series(1, 600) n,
    LATERAL (SELECT timestamptz '2024-10-26 20:00+00' + (n - 40) * abs(n - 40) * interval '101.25 seconds' AS t) s;
CREATE TABLE edges (id int, sold timestamptz, day date, big bigint);
INSERT INTO edges VALUES (1, 'infinity', 'infinity', 9223372036854775807), (2, '-infinity', '-infinity', -9223372036854775807),
  (3, '9999-12-31 23:59:59.999999+00', '9999-12-31', 99999999999999999), (4, '1969-12-31 23:59:59.5+00', '0044-03-15 BC', -1),
  (5, NULL, NULL, NULL), (6, '2024-10-27 00:30+00', '2024-10-27', 0), (7, '2024-10-27 01:30+00', '2024-03-31', 7);
-- queries
SELECT id, sold, noted, day, price, rate, rates, facts, tags FROM sales ORDER BY id LIMIT 60;
SELECT * FROM shops ORDER BY id;
SELECT max(units) / 5 AS packs, sum(units), avg(units), avg(price) AS mean FROM sales;
SELECT units FROM sales GROUP BY 1 ORDER BY 1 DESC;
SELECT state, count(*), sum(rate), max(fee)::numeric AS top FROM sales GROUP BY 1 ORDER BY count DESC, 1;
SELECT count(*) FROM shops WHERE mail = 'A@x.Org';
SELECT s.id, s.name, sum(price) FROM shops s JOIN sales ON shop = s.id GROUP BY s.id ORDER BY 1;
SELECT facts->>'via' AS via, count(*) FROM sales WHERE facts @> '{"list": [1]}' GROUP BY 1 ORDER BY 1;
SELECT item, count(*) FROM sales, jsonb_array_elements_text(facts->'list') item GROUP BY 1 ORDER BY 1;
SELECT count(*) FROM sales WHERE state SIMILAR TO '(o|O)pen%' AND sold >= to_timestamp('2024-11-01', 'YYYY-MM-DD');
SELECT date_trunc('hour', sold) AS hour, count(*) FROM sales GROUP BY 1 ORDER BY 1;
SELECT date_trunc('week', sold) AS a, date_trunc('day', sold, 'America/St_Johns') AS b, date_trunc('month', day) AS c
  FROM sales ORDER BY id;
SELECT id FROM edges WHERE date_trunc('hour', sold) = '2024-10-27 00:00+00';
SELECT date_trunc(unit, sold) FROM edges, (VALUES ('hour'), ('quarter'), ('century')) u(unit) WHERE id <> 3 AND id <> 4
  ORDER BY id, unit;
SELECT to_char(sold, 'YYYY-MM') AS a, to_char(sold, 'Dy HH24') AS b, to_char(sold, 'HH24:MI OF') AS c, to_char(day, 'FMMonth DD') AS d,
  to_char(noted, 'IW MI') AS e FROM sales ORDER BY id;
SELECT floor(extract(epoch FROM sold) / 86400) * 86400 AS bucket, sum(price) FROM sales GROUP BY 1 ORDER BY 1;
SELECT floor((price - 10.0) / 25.0) * 25.0 + 10.0 AS bin, ceil(units / 0.3) AS other, count(*), sum(count(*)) OVER () AS total
  FROM sales GROUP BY 1, 2 HAVING ceil(units / 0.3) > 4 ORDER BY 1, 2;
SELECT extract(year FROM day) AS y, extract(hour FROM sold)::int AS h, date_part('dow', sold) AS d, count(*) FROM sales
  WHERE extract(month FROM sold) <> 11 GROUP BY 1, 2, 3 ORDER BY 1, 2, 3;
SELECT extract(year FROM day) AS y, count(*) FROM sales GROUP BY ROLLUP (1) ORDER BY 1;
SELECT floor(price / 100) * 0 AS nothing, count(*) FROM sales GROUP BY 1;
SELECT extract(year FROM day) AS y, extract(month FROM day) AS m, floor(extract(epoch FROM sold) / 60) AS e,
  floor(big / 100000000000000000.0) AS f, ceil(big / 7.0) AS c, floor(big / 0.5) AS g FROM edges ORDER BY id;
