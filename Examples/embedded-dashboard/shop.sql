-- A wholesaler's normalised database, with 200 days of made-up orders up to now. It runs in Leibrix and in PostgreSQL.
CREATE TABLE categories (id int PRIMARY KEY, name text NOT NULL);
CREATE TABLE products (
  id int PRIMARY KEY, name text NOT NULL, category_id int REFERENCES categories, retail_price numeric(8, 2));
CREATE TABLE customers (id int PRIMARY KEY, name text NOT NULL, country text);
CREATE TABLE orders (
  id int PRIMARY KEY, customer_id int REFERENCES customers, channel text, status text, placed_at timestamptz);
CREATE TABLE order_lines (
  id int PRIMARY KEY, order_id int REFERENCES orders, product_id int REFERENCES products, quantity int,
  unit_price numeric(8, 2));

INSERT INTO categories VALUES (1, 'Coffee'), (2, 'Tea'), (3, 'Equipment'), (4, 'Sweets');
INSERT INTO products VALUES
  (1, 'House blend', 1, 14), (2, 'Espresso roast', 1, 17), (3, 'Sencha', 2, 12), (4, 'Paper filters', 3, 5),
  (5, 'Dark chocolate', 4, 4), (6, 'Decaf', 1, 15), (7, 'Earl Grey', 2, 9), (8, 'Hand grinder', 3, 48),
  (9, 'Almond biscuits', 4, 6), (10, 'Matcha', 2, 26), (11, 'Kettle', 3, 62), (12, 'Single origin', 1, 22);
INSERT INTO customers
  SELECT n, (ARRAY['Harbour', 'Corner', 'Station', 'Garden', 'Market', 'Bridge'])[(n - 1) % 6 + 1] || ' '
         || (ARRAY['Cafe', 'Deli', 'Bakery', 'Grocer', 'Kitchen'])[(n - 1) % 5 + 1],
    (ARRAY['Germany', 'France', 'Germany', 'Spain', 'Italy', 'Sweden', 'France', 'Poland'])[(n - 1) % 8 + 1]
  FROM generate_series(1, 30) n;

-- The fractional parts of n * n * x stand in for random numbers, so that every run makes the same rows.
INSERT INTO orders
  SELECT n, 1 + floor(30 * power(n::numeric * n * 0.618034 % 1, 1.6)),
    (ARRAY['web', 'web', 'web', 'app', 'app', 'phone', 'sales visit'])[1 + floor(n::numeric * n * 0.414214 % 1 * 7)::int],
    CASE WHEN n > 5950 THEN 'open' WHEN n % 23 = 0 THEN 'returned' ELSE 'delivered' END,
    now() - interval '1 day' * (age + sin(age * 2 * pi() / 7) * 0.45)
  FROM (SELECT n, 200 * (1 - power(n / 6000.0, 0.85))::float8 AS age FROM generate_series(1, 6000) n) numbered;
INSERT INTO order_lines
  SELECT n, (n + 2) / 3, p.id, 1 + floor(24 * power(n::numeric * n * 0.732051 % 1, 3)),
    p.retail_price * (0.55 + p.id % 5 * 0.04 + n % 4 * 0.02)
  FROM generate_series(1, 18000) n JOIN products p ON p.id = 1 + floor(12 * power(n::numeric * n * 0.236068 % 1, 1.7));
