SELECT `region`, COUNT(*) AS `count` FROM `sales` GROUP BY `region` ORDER BY `region` ASC
SELECT region, SUM(amount) FROM sales GROUP BY 1 ORDER BY 1 DESC
SELECT `sales`.`id`, `sales`.`amount` FROM `public`.`sales` ORDER BY `sales`.`id` LIMIT 5, 3
SELECT * FROM sales ORDER BY amount DESC, id LIMIT 4 OFFSET 2
SELECT id, amount FROM sales ORDER BY amount, id LIMIT 14
SELECT DISTINCT region FROM sales ORDER BY region
SELECT COUNT(DISTINCT customer_id), COUNT(amount), COUNT(DISTINCT region, paid) FROM sales
SELECT AVG(amount), AVG(quantity), AVG(score), MIN(sold), MAX(sold_at) FROM sales
SELECT region, SUM(amount) / SUM(quantity) AS unit FROM sales GROUP BY region ORDER BY unit DESC
SELECT id, quantity / 3, amount / quantity, quantity DIV 2, quantity % 3, MOD(-id, 4) FROM sales ORDER BY id LIMIT 9
SELECT 7 / 2, 1 / 3 * 100, 2 / 3, -2 / 3, 1 / 0, 5 % 0, 5.5 DIV 2, 123456789012345.67 / 7
SELECT ROUND(100.0 * SUM(paid) / COUNT(*), 1) AS pct, SUM(amount > 100) / COUNT(*) * 100 AS big FROM sales
SELECT region, ROUND(AVG(amount), 2) a FROM sales GROUP BY region HAVING a > 100 ORDER BY a
SELECT region, SUM(amount) AS amount FROM sales GROUP BY region HAVING amount > 4000 ORDER BY amount DESC
SELECT SUM(1) AS `cnt:sales:ok` FROM `sales` HAVING (COUNT(1) > 0)
SELECT id, quantity * 2 AS twice FROM sales HAVING twice > 11 ORDER BY id LIMIT 5
SELECT region, paid, SUM(quantity), GROUPING(region) g FROM sales GROUP BY region, paid WITH ROLLUP ORDER BY g, 1, 2
SELECT STD(quantity), STDDEV_SAMP(score), VARIANCE(amount), VAR_SAMP(quantity) FROM sales
SELECT paid, GROUP_CONCAT(DISTINCT region ORDER BY region DESC SEPARATOR '|') FROM sales GROUP BY paid ORDER BY paid
SELECT GROUP_CONCAT(id, ':', name ORDER BY id) FROM customers
SELECT DATE(sold_at) AS d, COUNT(*) FROM sales GROUP BY DATE(sold_at) ORDER BY d LIMIT 5
SELECT DATE_FORMAT(sold, '%Y-%m') AS month, SUM(amount) FROM sales GROUP BY month ORDER BY month
SELECT YEAR(sold), QUARTER(sold), COUNT(*) FROM sales GROUP BY 1, 2 ORDER BY 1, 2
SELECT MONTH(sold), DAY(sold), DAYOFWEEK(sold), WEEKDAY(sold), DAYOFYEAR(sold) FROM sales ORDER BY id LIMIT 8
SELECT MONTHNAME(sold), DAYNAME(sold), LAST_DAY(sold), TO_DAYS(sold) FROM sales ORDER BY id LIMIT 6
SELECT HOUR(sold_at), MINUTE(sold_at), SECOND(sold_at), TIME(sold_at) FROM sales ORDER BY id LIMIT 6
SELECT WEEK(sold), WEEK(sold, 1), WEEK(sold, 2), WEEK(sold, 3) FROM sales WHERE MONTH(sold) IN (1, 12) ORDER BY id
SELECT WEEK(sold, 4), WEEK(sold, 5), WEEK(sold, 6), WEEK(sold, 7) FROM sales WHERE MONTH(sold) IN (1, 12) ORDER BY id
SELECT YEARWEEK(sold), YEARWEEK(sold, 3), WEEKOFYEAR(sold) FROM sales WHERE MONTH(sold) IN (1, 12) ORDER BY id
SELECT DATE(DATE_SUB(sold_at, INTERVAL DAYOFWEEK(sold_at) - 1 DAY)) w, COUNT(*) FROM sales GROUP BY w ORDER BY w LIMIT 5
SELECT DATE(DATE_SUB(sold, INTERVAL DAYOFMONTH(sold) - 1 DAY)) m, COUNT(*) FROM sales GROUP BY 1 ORDER BY 1 LIMIT 5
SELECT DISTINCT MAKEDATE(YEAR(sold), 1) + INTERVAL QUARTER(sold) QUARTER - INTERVAL 1 QUARTER q FROM sales ORDER BY q
SELECT DATE_ADD(DATE(sold_at), INTERVAL (HOUR(sold_at)*60 + MINUTE(sold_at)) MINUTE) m FROM sales ORDER BY id LIMIT 4
SELECT STR_TO_DATE(CONCAT(DATE_FORMAT(sold, '%Y-%m'), '-01'), '%Y-%m-%d') m FROM sales GROUP BY m ORDER BY m LIMIT 4
SELECT STR_TO_DATE(CONCAT(YEARWEEK(sold), ' Sunday'), '%X%V %W') w FROM sales ORDER BY id LIMIT 12
SELECT STR_TO_DATE('31/01/2024 10:05', '%d/%m/%Y %H:%i'), STR_TO_DATE('no', '%Y-%m-%d')
SELECT CAST(ADDDATE(DATE_FORMAT(sold_at, '%Y-01-01 00:00:00'), INTERVAL 0 SECOND) AS DATETIME) y FROM sales WHERE id = 9
SELECT DATE_FORMAT(sold_at, '%a %b %c %D %e %f %h %j %k %l %M %p %r %T %W %w %y %%') f FROM sales ORDER BY id LIMIT 6
SELECT DATE_FORMAT(sold, '%x-W%v %X %V %U %u') FROM sales ORDER BY id LIMIT 9
SELECT UNIX_TIMESTAMP(sold_at) DIV 3600 * 3600 AS "time", AVG(score) FROM sales GROUP BY 1 ORDER BY 1 LIMIT 4
SELECT COUNT(*) FROM sales WHERE sold_at BETWEEN FROM_UNIXTIME(1704067200) AND FROM_UNIXTIME(1711929600)
SELECT FROM_UNIXTIME(1704067200, '%Y/%m'), FROM_DAYS(739000), TIME_TO_SEC('01:02:03')
SELECT COUNT(*) FROM sales WHERE sold >= '2024-01-01' AND sold_at < '2024-06-01 00:00:00.000000'
SELECT COUNT(*) FROM sales WHERE sold >= '2023-12-25 10:00:00' AND sold < DATE '2024-03-01'
SELECT COUNT(*) FROM sales WHERE sold_at < NOW() - INTERVAL 30 DAY AND sold <= CURDATE() AND sold < CURRENT_DATE
SELECT DATEDIFF(sold_at, '2024-01-01'), TIMESTAMPDIFF(HOUR, sold, sold_at) FROM sales ORDER BY id LIMIT 6
SELECT TIMESTAMPDIFF(MONTH, '2024-01-31', '2024-02-29'), TIMESTAMPDIFF(YEAR, '2024-06-02', '2020-06-03')
SELECT TIMESTAMPADD(MONTH, 2, sold), ADDDATE(sold, 3), SUBDATE(sold_at, INTERVAL 1 WEEK) FROM sales ORDER BY id LIMIT 4
SELECT EXTRACT(YEAR FROM sold), EXTRACT(YEAR_MONTH FROM sold), EXTRACT(HOUR FROM sold_at) FROM sales ORDER BY id LIMIT 4
SELECT CONVERT_TZ(sold_at, '+00:00', '-05:30'), TIMESTAMP(sold) FROM sales ORDER BY id LIMIT 3
SELECT IF(paid, 'yes', 'no') AS p, COUNT(*) FROM sales GROUP BY p ORDER BY p
SELECT IFNULL(region, '(none)') r, COALESCE(SUM(amount), 0) FROM sales GROUP BY 1 ORDER BY 1
SELECT NULLIF(quantity, 0), ISNULL(amount), IF(quantity, amount, -1) FROM sales ORDER BY id LIMIT 14
SELECT CASE WHEN amount < 50 THEN 'low' WHEN amount < 200 THEN 'mid' END b, COUNT(*) FROM sales GROUP BY b ORDER BY b
SELECT SUM(CASE region WHEN 'north' THEN amount ELSE 0 END) n, SUM(IF(region = 'North', 1, 0)) c FROM sales
SELECT GREATEST(amount, 100), LEAST(quantity, 3, id), IFNULL(amount, 'n/a') FROM sales ORDER BY id LIMIT 14
SELECT COUNT(*) FROM sales WHERE region <=> NULL OR NOT paid XOR quantity > 3
SELECT COUNT(*) FROM sales WHERE paid = 1 && (quantity != 2 || amount IS NULL) AND paid IS NOT FALSE
SELECT COUNT(*) FROM sales WHERE region IN ('north', "south") AND quantity NOT BETWEEN 2 AND 4 AND id <> '7'
SELECT COUNT(*) FROM sales WHERE (region, quantity) IN (('north', 1), ('south', 2))
SELECT name FROM customers WHERE name LIKE '%a%' AND name NOT LIKE 'A%' ORDER BY name
SELECT name FROM customers WHERE name LIKE '%\_%' OR name LIKE '%!%%' ESCAPE '!' ORDER BY id
SELECT name FROM customers WHERE LOWER(name) REGEXP '^[a-c]' AND email NOT RLIKE 'org$' ORDER BY 1
SELECT COUNT(*) FROM sales WHERE sold LIKE '2024-02%'
SELECT CONCAT(name, ' <', email, '>'), CONCAT_WS('-', id, email, name) FROM customers ORDER BY id
SELECT UPPER(name), LCASE(name), LENGTH(name), CHAR_LENGTH(name), REVERSE(name) FROM customers ORDER BY id
SELECT LEFT(name, 2), RIGHT(name, 3), LEFT(name, -1), MID(name, 2, 2) FROM customers ORDER BY id
SELECT SUBSTRING(name, -4), SUBSTR(name, 0, 2), SUBSTRING(name FROM 2 FOR 3) FROM customers ORDER BY id
SELECT SUBSTRING_INDEX(email, '@', -1) d, SUBSTRING_INDEX(email, '.', 2) FROM customers ORDER BY id
SELECT TRIM(name), LTRIM(' a '), RTRIM(' a '), TRIM(LEADING '0' FROM '0010'), TRIM('ab' FROM 'abbab') FROM customers
SELECT REPLACE(name, 'a', '4'), LPAD(id, 4, '0'), RPAD(name, 5, '.'), REPEAT('*', id) FROM customers ORDER BY id
SELECT LOCATE('a', name), LOCATE('a', name, 4), INSTR(name, 'o'), POSITION('@' IN email) FROM customers ORDER BY id
SELECT region FROM sales GROUP BY region ORDER BY FIELD(region, 'south', 'north') DESC, region
SELECT ELT(2, 'a', 'b'), FIND_IN_SET('b', 'a,b'), STRCMP('a', 'B'), ASCII('é'), MD5('a'), HEX('az'), HEX(255)
SELECT REGEXP_REPLACE(email, '[aeiou]', ''), REGEXP_SUBSTR(email, '[a-z]+\\.org') FROM customers ORDER BY id
SELECT FORMAT(SUM(amount), 1), CONCAT(ROUND(AVG(quantity) * 10), '%'), CONCAT('n=', COUNT(*) / 7) FROM sales
SELECT 'it\'s', 'a''b', "q\"", 'tab\t', 'a' 'b', _utf8mb4'é', TRUE, NULL
SELECT FLOOR(amount / 50) * 50 AS bin, COUNT(*) FROM sales GROUP BY FLOOR(amount / 50) * 50 ORDER BY bin
SELECT FLOOR(((score - 0.0) / 2.5)) * 2.5 + 0.0 AS bin, COUNT(*) FROM sales GROUP BY 1 ORDER BY 1
SELECT ROUND(amount), ROUND(amount, -1), TRUNCATE(amount, 1), CEIL(amount), ROUND(score) FROM sales ORDER BY id LIMIT 9
SELECT ABS(-amount), SIGN(quantity - 2), POW(quantity, 2), SQRT(quantity - 2) FROM sales ORDER BY id LIMIT 4
SELECT LN(quantity), LOG(2, quantity), LOG10(amount), EXP(score) FROM sales ORDER BY id LIMIT 7
SELECT CAST(amount AS SIGNED), CAST(id AS CHAR), CAST(score AS DECIMAL(8,1)) FROM sales ORDER BY id LIMIT 5
SELECT CAST('12.7x' AS SIGNED), CONVERT('2024-02-03', DATE), '3' + 4, CAST(2e0 AS CHAR), CONVERT('a' USING utf8mb4)
SELECT SUM(id * 100000000), SUM(amount * quantity * (1 - 0.05)), MAX(id & 6 | 1) FROM sales
SELECT c.name, SUM(s.amount) t FROM sales s JOIN customers c ON c.id = s.customer_id GROUP BY c.name ORDER BY t DESC
SELECT c.id, COUNT(s.id) FROM customers AS c LEFT OUTER JOIN sales s ON s.customer_id = c.id GROUP BY c.id ORDER BY 1
SELECT id, c.name, s.quantity FROM sales s INNER JOIN customers c USING (id) ORDER BY id
SELECT c.*, s.region FROM sales s, customers c WHERE s.customer_id = c.id AND s.id < 4 ORDER BY s.id
SELECT AVG(`source`.`n`) FROM (SELECT region, COUNT(*) AS `n` FROM sales GROUP BY region) AS `source`
SELECT name FROM customers c WHERE NOT EXISTS (SELECT 1 FROM sales WHERE customer_id = c.id) ORDER BY name
SELECT COUNT(*) FROM sales WHERE customer_id IN (SELECT id FROM customers WHERE email IS NULL)
SELECT region, SUM(amount) / (SELECT SUM(amount) FROM sales) AS share FROM sales GROUP BY region ORDER BY 2
WITH m AS (SELECT MONTH(sold) m, SUM(amount) t FROM sales GROUP BY 1) SELECT m, t / LAG(t) OVER (ORDER BY m) g FROM m
WITH RECURSIVE d (x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM d WHERE x < 4) SELECT x / 2 FROM d ORDER BY x
(SELECT region AS r FROM sales ORDER BY id LIMIT 5) UNION SELECT name FROM customers ORDER BY r LIMIT 6
SELECT id, RANK() OVER (PARTITION BY region ORDER BY amount) r, NTILE(4) OVER (ORDER BY id) n FROM sales WHERE id < 15
SELECT AVG(amount) OVER w FROM sales WINDOW w AS (ORDER BY id ROWS BETWEEN 2 PRECEDING AND CURRENT ROW) ORDER BY id LIMIT 5
SELECT region, 100 * SUM(quantity) / SUM(SUM(quantity)) OVER () AS pct FROM sales GROUP BY region ORDER BY region
SELECT /* tile 7 */ SQL_NO_CACHE Region, COUNT(*) 'Rows' FROM sales WHERE 1 = 1 GROUP BY REGION ORDER BY `rows`, 1 # end
SELECT ROUND(AVG(TIME_TO_SEC(TIMEDIFF(sold_at, '2024-01-01 08:00:00'))) / 3600), SUM(HOUR(TIMEDIFF(sold_at, '2024-01-01 08:00:00')) > 100) FROM sales WHERE id < 12
SELECT CONCAT(d), TIME_TO_SEC(d), HOUR(d), MINUTE(d), SECOND(d), EXTRACT(HOUR FROM d), EXTRACT(MINUTE FROM d), d + 0, d > '24:00:00', CONCAT(TIME(d)) FROM (SELECT TIMEDIFF(sold_at, '2024-01-01 08:00:00') d FROM sales ORDER BY id LIMIT 17) q ORDER BY d
SELECT CONCAT(MAX(TIMEDIFF(sold_at, '2024-01-01 08:00:00'))), CONCAT(MIN(TIMEDIFF(sold_at, '2024-01-01 08:00:00'))), SUM(TIMEDIFF(sold_at, '2024-01-01 08:00:00') > TIME('24:00:00')), SUM(TIMEDIFF(sold_at, '2024-01-01 08:00:00') > 0) FROM sales WHERE id < 9
SELECT TIME_TO_SEC('-30:00:01'), TIME_TO_SEC('-00:00:01.7'), HOUR('2 03:00'), HOUR('900:00:00'), MINUTE('100:05'), TIME_TO_SEC('10:70:00'), MICROSECOND('-30:00:00.25'), HOUR('2024-01-01 09:30:00'), HOUR(NULL), TIME_TO_SEC(CAST('30:00:00' AS TIME))
SELECT CONCAT(TIMEDIFF('50:00:00', '-01:30:00')), CONCAT(TIMEDIFF(TIME(sold_at), '12:00:00')), TIMEDIFF(sold_at, '09:00:00'), TIMEDIFF(sold_at, NULL), TIME_TO_SEC(IFNULL(TIMEDIFF(sold_at, '2024-01-01 00:00:00'), '00:00:00')) FROM sales ORDER BY id LIMIT 3
SELECT DATE_FORMAT(TIME(sold_at), '%H:%i %p'), DATE_FORMAT(TIMEDIFF(sold_at, '2024-01-01 08:00:00'), '%T'), DATE(TIME(sold_at)) = CURDATE() FROM sales ORDER BY id LIMIT 6
SELECT id, amount * quantity AS amount FROM sales HAVING amount > 1200 ORDER BY id
SELECT quantity * customer_id AS quantity, COUNT(*) FROM sales GROUP BY 1 HAVING quantity > 15
SELECT quantity * 10 AS quantity FROM sales GROUP BY quantity HAVING quantity > 4
SELECT SUM(id) AS quantity FROM sales s GROUP BY s.quantity HAVING quantity > 4
SELECT customer_id * 10 AS quantity FROM sales GROUP BY customer_id HAVING quantity > 20 AND SUM(quantity) < 80
SELECT UPPER(region) AS region, COUNT(*) FROM sales GROUP BY UPPER(region) HAVING region = 'NORTH'
SELECT name LIKE CONCAT('%', 'a\\_C', '%'), name NOT LIKE CONCAT('%', LEFT('\\%x', id DIV 5 + 1), '%'), name LIKE REPLACE(name, '_', '\\_'), CONCAT(name, '\\') LIKE CONCAT(name, '\\'), CONCAT(name, '\\') LIKE '%\\\\' FROM customers ORDER BY id
SELECT name IN ('Ana', 1), name IN ('Ana', 100), name NOT IN ('Carl', 1.5), name IN ('Ana', 1, NULL), id IN ('2', 3, 'x'), email IN ('x', 7) FROM customers ORDER BY id
SELECT STR_TO_DATE(sold_at, '%Y-%m-%d'), STR_TO_DATE(sold, '%Y-%m-%d %H:%i:%s'), STR_TO_DATE(sold_at, '%Y-%m-%d %H'), STR_TO_DATE(DATE_FORMAT(sold_at, '%a, %e %b %y %r'), '%a, %e %b %Y %r') FROM sales ORDER BY id LIMIT 8
SELECT STR_TO_DATE(CONCAT(YEARWEEK(sold), ' Monday'), '%X%V %W') w, COUNT(*) FROM sales GROUP BY w ORDER BY w LIMIT 6
SELECT STR_TO_DATE(CONCAT(2019 + id, '01 Sunday'), '%x%v %W'), STR_TO_DATE(CONCAT(2019 + id, ' 53 ', id % 7), '%X %V %w'), STR_TO_DATE(CONCAT('Sat 00 ', 2019 + id, ' 10:30'), '%a %U %Y %H:%i') FROM sales ORDER BY id LIMIT 9
SELECT STR_TO_DATE('2/3/26', '%d/%m/%Y'), STR_TO_DATE('69-1-1', '%y-%m-%d'), STR_TO_DATE('70-1-1', '%Y-%m-%d'), STR_TO_DATE('0026-03-02', '%Y-%m-%d'), STR_TO_DATE('1969-03-02', '%Y-%m-%d'), DATE('26-03-02'), YEAR(CONCAT(70 + 29, '-03-02 10:00'))
SELECT STR_TO_DATE(' 2 march  2026!', '%d %M %Y'), STR_TO_DATE('2026 060', '%Y %j'), STR_TO_DATE('20260302 12', '%Y%m%d %h'), STR_TO_DATE('2026-03-02 12:05 pm', '%Y-%m-%d %l:%i %p'), STR_TO_DATE('2026-03-02T10:11:12.5Z', '%Y-%m-%dT%T.%f'), STR_TO_DATE('10:30', '%T')
SELECT STR_TO_DATE('2026-02-30', '%Y-%m-%d'), STR_TO_DATE('2026-03', '%Y-%m-%d'), STR_TO_DATE('2026-03-02', '%Y%m%d'), STR_TO_DATE('2026-03-02 x', '%Y-%m-%d %H'), STR_TO_DATE('202610', '%X%V'), STR_TO_DATE('202654 Monday', '%X%V %W'), STR_TO_DATE('2026 10 Monday', '%Y %V %W'), STR_TO_DATE('', '%Y-%m-%d'), STR_TO_DATE(NULL, '%Y-%m-%d')
