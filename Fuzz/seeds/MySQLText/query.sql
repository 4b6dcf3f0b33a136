SELECT region, paid, SUM(quantity), GROUPING(region) g FROM sales GROUP BY region, paid WITH ROLLUP ORDER BY g, 1, 2;
SELECT COUNT(*) FROM sales WHERE (region, quantity) IN (('north', 1), ('south', 2));
SELECT id, c.name, s.quantity FROM sales s INNER JOIN customers c USING (id) ORDER BY id;
WITH RECURSIVE d (x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM d WHERE x < 4) SELECT x / 2 FROM d ORDER BY x;
(SELECT region AS r FROM sales ORDER BY id LIMIT 5) UNION SELECT name FROM customers ORDER BY r LIMIT 6;
SELECT AVG(amount) OVER w FROM sales WINDOW w AS (ORDER BY id ROWS BETWEEN 2 PRECEDING AND CURRENT ROW) ORDER BY id LIMIT 5
