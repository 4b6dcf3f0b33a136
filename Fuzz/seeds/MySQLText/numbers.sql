SELECT id, quantity / 3, amount / quantity, quantity DIV 2, quantity % 3, MOD(-id, 4) FROM sales ORDER BY id LIMIT 9;
SELECT CASE WHEN amount < 50 THEN 'low' WHEN amount < 200 THEN 'mid' END b, COUNT(*) FROM sales GROUP BY b ORDER BY b;
SELECT GREATEST(amount, 100), LEAST(quantity, 3, id), IFNULL(amount, 'n/a') FROM sales ORDER BY id LIMIT 14;
SELECT ROUND(amount), ROUND(amount, -1), TRUNCATE(amount, 1), CEIL(amount), ROUND(score) FROM sales ORDER BY id LIMIT 9
