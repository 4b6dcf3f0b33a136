-- What release 0.8.0 ran to write dataset_views.tar.xz. Its server was stopped afterwards.
-- The lake had sales (unit, amount) and members (login, area, level).
CREATE CATALOG lake WITH (type = 'parquet', uri = 'file:///tmp/leibrix-released/views', dialect = 'postgres');
CREATE DATASET sales FROM lake.sales WITH (private = true);
CREATE DATASET members FROM lake.members WITH (private = true);
REFRESH DATASET sales;
REFRESH DATASET members;
CREATE USER rita PASSWORD 'p';
CREATE VIEW levels AS SELECT level FROM members;
CREATE VIEW my_sales AS SELECT unit, amount FROM sales WHERE EXISTS (SELECT 1 FROM members WHERE login = current_user AND area = unit);
GRANT SELECT ON my_sales TO rita;
CREATE FUNCTION my_total() RETURNS bigint SECURITY DEFINER LANGUAGE sql AS $$ SELECT sum(amount) FROM sales WHERE EXISTS (SELECT 1 FROM members WHERE login = session_user AND area = unit) $$;
-- Here members lost its column level.
CREATE OR REPLACE DATASET members FROM lake.members;
