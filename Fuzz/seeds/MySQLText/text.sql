SELECT paid, GROUP_CONCAT(DISTINCT region ORDER BY region DESC SEPARATOR '|') FROM sales GROUP BY paid ORDER BY paid;
SELECT name FROM customers WHERE name LIKE '%\_%' OR name LIKE '%!%%' ESCAPE '!' ORDER BY id;
SELECT TRIM(name), LTRIM(' a '), RTRIM(' a '), TRIM(LEADING '0' FROM '0010'), TRIM('ab' FROM 'abbab') FROM customers;
SELECT FORMAT(SUM(amount), 1), CONCAT(ROUND(AVG(quantity) * 10), '%'), CONCAT('n=', COUNT(*) / 7) FROM sales;
SELECT CAST(amount AS SIGNED), CAST(id AS CHAR), CAST(score AS DECIMAL(8,1)) FROM sales ORDER BY id LIMIT 5
