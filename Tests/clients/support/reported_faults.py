"""Statements for tables/optimizer_faults.py. The numbers are reports at https://github.com/duckdb/duckdb."""

from typing import NamedTuple


class Fault(NamedTuple):
    reports: str
    # The guard without which it goes wrong here in every run, if any.
    rule: str | None
    sql: str
    # For DuckDB's own syntax: the same in PostgreSQL's.
    postgres: str | None = None
    # The dialect duckdb keeps DuckDB's own answer.
    is_postgres_only: bool = False


TABLES = {
    "bids": "SELECT * FROM (VALUES (1, 1, 10, 'a'), (2, 1, 20, 'b'), (3, 1, 30, NULL), (4, 2, 5, 'c'), (5, 2, 5, 'c'), "
    "(6, 3, NULL, 'd'), (7, NULL, 7, 'e')) v(id, lot, price, who)",
    "lots": "SELECT * FROM (VALUES (1, 12, 'a'), (2, NULL, 'z'), (4, 5, NULL)) v(lot, reserve, who)",
    "none": "SELECT 1 AS lot, 1 AS price WHERE false",
    "paces": "SELECT 1 AS club, pace::float8 FROM (VALUES ('4'), ('NaN'), ('3'), ('5'), (NULL), ('NaN'), "
    "('1')) v(pace)",
    "ranks": "SELECT * FROM (VALUES (1, 1, NULL, 'a'), (2, 1, 1, 'b'), (3, 1, 5, NULL)) v(id, club, place, who)",
    "days": "SELECT at::timestamp FROM (VALUES ('2024-03-05 10:00'), (NULL), ('1969-12-31 23:00'), ('infinity'), "
    "('-infinity')) v(at)",
    "orders": "SELECT i AS id, (i * 7919) % 9000 AS place, (i - i % 9) AS buyer, 'shop ' || i % 10 AS shop "
    "FROM generate_series(1, 9000) s(i)",
    "shops": "SELECT 'shop ' || i AS shop, i = 3 AS is_new FROM generate_series(0, 9) s(i)",
}

CHEAPER = "SELECT 1 FROM t_bids o WHERE o.lot = b.lot AND o.id <> b.id AND o.price < b.price"
PAIRS = "FROM t_bids x JOIN t_bids a ON a.id = x.lot JOIN t_bids b ON b.id = x.id WHERE a.who < b.who"
# This scan waits for its subquery, so the join's filter is there before it begins.
LATE_ORDERS = "t_orders WHERE id > (SELECT min(id) FROM t_bids)"
NEW_SHOPS = "o JOIN t_shops USING (shop) WHERE is_new"
SAME = "b.price = l.reserve OR b.price IS NULL AND l.reserve IS NULL"
WHOLE = "ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING"


def top(shown: str, over: str, source: str, bound: str) -> str:
    return f"SELECT {shown} FROM (SELECT *, row_number() OVER ({over}) AS n FROM {source}) r WHERE n {bound}"


CHANGES = [
    f"DELETE FROM t_bids b WHERE NOT EXISTS ({CHEAPER})",
    f"UPDATE t_bids b SET price = 0 WHERE EXISTS ({CHEAPER})",
    f"DELETE FROM t_bids WHERE id IN ({top('id', 'PARTITION BY lot ORDER BY nullif(price, 5), id', 't_bids', '<= 2')})",
    f"DELETE FROM t_bids b USING t_lots l WHERE NOT ({SAME})",
]

FAULTS = [
    # Correlated subqueries.
    Fault("22267", "deliminator", f"SELECT id FROM t_bids b WHERE EXISTS ({CHEAPER})"),
    Fault("22267", "deliminator", f"SELECT id FROM t_bids b WHERE NOT EXISTS ({CHEAPER})"),
    Fault(
        "22267",
        "deliminator",
        "SELECT id FROM t_bids b WHERE EXISTS (SELECT 1 FROM (SELECT b.id AS own, o.id FROM t_bids o "
        "WHERE b.price > o.price) s WHERE s.id <> b.price)",
    ),
    Fault(
        "23979",
        "deliminator",
        "SELECT b.id, EXISTS (SELECT 1 FROM t_bids o WHERE o.lot = b.lot AND o.price <> l.reserve) FROM t_bids b "
        "LEFT JOIN t_lots l USING (lot)",
    ),
    Fault("9308", None, "SELECT id FROM t_bids b WHERE NOT EXISTS (SELECT 1 FROM t_none n WHERE b.price <= n.price)"),
    Fault("16803", None, "SELECT id FROM t_bids b WHERE NOT EXISTS (SELECT 1 FROM t_lots l WHERE l.who <> b.who)"),
    Fault("4753", None, "SELECT id, EXISTS (SELECT sum(reserve) FROM t_lots WHERE b.id > 9) FROM t_bids b"),
    Fault(
        "24563",
        None,
        "SELECT id, (SELECT 1 FROM t_lots l WHERE l.lot = b.lot HAVING 1 = 1) FROM t_bids b",
        is_postgres_only=True,
    ),
    Fault(
        "12582",
        None,
        "SELECT l.lot, n FROM t_lots l, LATERAL (SELECT count(*) AS n FROM t_bids b "
        "WHERE b.lot = l.lot GROUP BY GROUPING SETS ((), (who))) s",
    ),
    Fault("15275", None, "SELECT id, price IN (SELECT reserve FROM t_lots WHERE lot = 2 AND b.id = 4) FROM t_bids b"),
    Fault(
        "22418",
        None,
        "SELECT id FROM t_bids WHERE (lot, price) NOT IN (SELECT lot, reserve FROM t_lots)",
        is_postgres_only=True,
    ),
    Fault("22683", None, "SELECT id, (lot, price) <> ANY (SELECT 9, 9) FROM t_bids", is_postgres_only=True),
    Fault(
        "22683",
        None,
        "SELECT id, (lot, price) = ALL (SELECT lot, reserve FROM t_lots WHERE lot = 2) FROM t_bids",
        is_postgres_only=True,
    ),
    Fault(
        "22683",
        None,
        "SELECT id FROM t_bids WHERE (lot, price) <> ANY (SELECT lot, reserve FROM t_lots WHERE lot = 2)",
        is_postgres_only=True,
    ),
    Fault(
        "22691",
        None,
        "SELECT id, (WITH own AS (SELECT b.price AS p) SELECT (SELECT 1 FROM own WHERE p > b.id * 5)) FROM t_bids b",
    ),
    Fault(
        "17372",
        None,
        "SELECT l.lot, s.k, n.id FROM t_lots l, t_lots m JOIN LATERAL (SELECT m.lot + l.lot AS k) s ON s.k < 0 "
        "RIGHT JOIN t_bids n ON true",
    ),
    # Filters that a join or a LIMIT sends to a scan.
    Fault(
        "22924",
        "join_filter_pushdown",
        f"SELECT count(*) FROM (SELECT shop FROM {LATE_ORDERS} ORDER BY place LIMIT 100) {NEW_SHOPS}",
    ),
    Fault("22924", None, f"SELECT count(*) FROM (SELECT * FROM t_orders ORDER BY place DESC LIMIT 100) {NEW_SHOPS}"),
    Fault("22924", None, f"SELECT count(*) FROM (SELECT * FROM t_orders ORDER BY place OFFSET 8000) {NEW_SHOPS}"),
    Fault(
        "21757, 17279",
        None,
        "SELECT count(*) FROM (SELECT DISTINCT ON (buyer) buyer, shop FROM t_orders "
        f"ORDER BY buyer, id DESC) {NEW_SHOPS}",
    ),
    Fault(
        "22963",
        None,
        "SELECT place FROM (SELECT place FROM t_orders UNION ALL (SELECT place FROM t_orders "
        "ORDER BY id DESC LIMIT 60)) u ORDER BY place LIMIT 90",
    ),
    Fault(
        "22963",
        None,
        "SELECT a.place, b.id FROM t_orders a FULL JOIN (SELECT id FROM t_orders WHERE id % 2 = 0) b USING (id) "
        "ORDER BY 1 NULLS FIRST, 2 LIMIT 3",
    ),
    Fault(
        "24542",
        None,
        "SELECT * FROM (SELECT id, reserve FROM t_bids LEFT JOIN t_lots USING (lot) "
        "ORDER BY 2 DESC NULLS FIRST, 1 LIMIT 2) s WHERE reserve < 20",
    ),
    Fault(
        "9241, 6061",
        None,
        "SELECT * FROM (SELECT DISTINCT ON (lot) lot, price FROM t_bids ORDER BY lot, price DESC) s WHERE price < 25",
    ),
    Fault("22656", None, "SELECT count(*) FROM (SELECT id FROM t_orders ORDER BY id OFFSET 0) s"),
    Fault("21160", None, "SELECT id FROM t_bids WHERE who IS NULL ORDER BY price LIMIT 10"),
    # The first rows of each partition.
    Fault("23677", "top_n_window_elimination", top("id", "PARTITION BY lot ORDER BY nullif(id, 2)", "t_bids", "<= 3")),
    Fault("24363", "top_n_window_elimination", top("lot, n", "PARTITION BY lot ORDER BY NULL::int", "t_bids", "<= 2")),
    Fault("23675", "top_n_window_elimination", top("id", "ORDER BY id", "t_bids WHERE upper(who) = 'Q'", "= 1")),
    Fault(
        "23588",
        "top_n_window_elimination",
        "SELECT lot, who FROM (SELECT l.lot, l.who, row_number() OVER (ORDER BY b.id) AS n FROM t_lots l "
        "JOIN t_bids b USING (lot)) r WHERE n <= 2",
    ),
    Fault("24708", "top_n_window_elimination", top("id", "PARTITION BY lot ORDER BY id", "t_bids", "<= 1000000")),
    Fault(
        "commit 770c1644f6d",
        "top_n_window_elimination",
        top("pace", "PARTITION BY club ORDER BY pace", "t_paces", "<= 2"),
    ),
    Fault(
        "22849",
        None,
        top("id, loud, price", "PARTITION BY lot ORDER BY id", "(SELECT *, upper(who) AS loud FROM t_bids) b", "= 1"),
    ),
    Fault(
        "commit 357123a764b",
        None,
        top(
            "lot, price",
            "PARTITION BY lot ORDER BY reserve",
            "t_lots l LEFT JOIN LATERAL (SELECT price FROM t_bids WHERE lot = l.lot ORDER BY 1 LIMIT 1) p ON true",
            "<= 1",
        ),
    ),
    Fault(
        "23678",
        "top_n_window_elimination",
        f"SELECT id FROM t_bids QUALIFY row_number(ORDER BY id DESC) OVER (PARTITION BY lot ORDER BY id {WHOLE}) <= 1",
        "SELECT max(id) FROM t_bids GROUP BY lot",
    ),
    Fault(
        "a sibling of 23677",
        "top_n_window_elimination",
        top(
            "id, who",
            "PARTITION BY club ORDER BY place",
            "(SELECT id, club, upper(who) AS who, place FROM t_ranks) s",
            "= 1",
        ),
    ),
    Fault(
        "a sibling of 23677", None, top("who, place", "PARTITION BY club ORDER BY id DESC NULLS LAST", "t_ranks", "= 1")
    ),
    Fault("a sibling of 23677", None, top("place", "PARTITION BY club ORDER BY id", "t_ranks", "<= 2")),
    Fault("a sibling of 23677", None, top("id, who", "PARTITION BY club ORDER BY place", "t_ranks", "= 1")),
    # Other windows.
    Fault(
        "24629",
        "window_operators",
        "SELECT id, sum(id) OVER (PARTITION BY lot, lot ORDER BY id), sum(id) OVER (PARTITION BY lot, who ORDER BY id) "
        "FROM t_bids",
    ),
    Fault(
        "24780",
        "window_self_join",
        "SELECT id, sum(id) OVER (PARTITION BY lot, who), sum(id) OVER (PARTITION BY lot, lot) FROM t_bids",
    ),
    Fault(
        "24302",
        "window_self_join",
        "SELECT bool_and(own = total) FROM (SELECT own, sum(id) OVER () AS total FROM (SELECT id, "
        "sum(id) OVER (PARTITION BY id > 0) AS own FROM t_orders WHERE random() < 0.5) a) b",
    ),
    Fault("21592", None, "SELECT lot, count(*) OVER (PARTITION BY lot ROWS UNBOUNDED PRECEDING) FROM t_bids"),
    Fault(
        "22791",
        None,
        "SELECT lot, sum(n) OVER (PARTITION BY lot) FROM "
        "(SELECT lot, lag(n, 1, 0::bigint) OVER (PARTITION BY lot) AS n FROM "
        "(SELECT lot, count(*) OVER (PARTITION BY lot) AS n FROM t_bids) a) b WHERE n >= 0 AND lot = 9",
    ),
    Fault(
        "23383",
        None,
        "SELECT who, nullif(count(*) OVER (PARTITION BY who), 0) FROM (SELECT who FROM t_bids GROUP BY who) s",
    ),
    Fault(
        "test_streaming_window.test",
        "window_operators",
        "SELECT count(DISTINCT own) FROM (SELECT first_value(id) OVER (ROWS CURRENT ROW) AS own FROM t_bids) s",
    ),
    Fault(
        "test_rank_orderby.test",
        "window_operators",
        f"SELECT id, rank(ORDER BY lot) OVER (ORDER BY lot, id {WHOLE}) FROM t_bids",
        "SELECT id, rank() OVER (ORDER BY lot) FROM t_bids",
    ),
    # Shared subplans.
    Fault("25819", "common_subplan", f"SELECT a.id::text, b.who {PAIRS} UNION ALL SELECT a.who, b.who {PAIRS}"),
    Fault(
        "24624",
        None,
        "SELECT id FROM t_bids b LEFT JOIN t_lots l ON true WHERE NOT (b.lot = 1 AND l.who <> 'a') UNION ALL SELECT id "
        "FROM t_bids b LEFT JOIN t_lots l ON true WHERE (b.lot = 1 AND l.who <> 'a') IS NULL",
    ),
    Fault(
        "23679, 23691",
        None,
        "SELECT count(*) FROM t_bids WHERE lot > 1 UNION ALL SELECT count(*) FROM t_bids WHERE price > 1",
    ),
    Fault("11294", None, "SELECT lot FROM t_bids UNION SELECT 1 WHERE false"),
    # Joins.
    Fault(
        "25213",
        "join_elimination",
        "SELECT count(*) FROM t_bids LEFT JOIN (SELECT lot, unnest(ARRAY[1, 2]) FROM (SELECT DISTINCT lot "
        "FROM t_lots) d) u USING (lot)",
    ),
    Fault(
        "a sibling of 25213",
        "join_elimination",
        "SELECT DISTINCT lot FROM (SELECT l.lot FROM t_lots l LEFT JOIN t_bids b ON b.lot = l.lot "
        "ORDER BY 1 LIMIT 2) s",
    ),
    Fault(
        "a sibling of 25213",
        "join_elimination",
        "SELECT DISTINCT lot FROM (SELECT l.lot, rank() OVER (ORDER BY l.lot) AS n FROM t_lots l LEFT JOIN t_bids b "
        "ON b.lot = l.lot) s WHERE n <= 2",
    ),
    Fault(
        "19984", None, "SELECT a.lot FROM t_bids b RIGHT JOIN (SELECT lot FROM t_lots GROUP BY lot) a ON a.lot < b.id"
    ),
    Fault(
        "test_join_always_true_conditions.test",
        "statistics_propagation",
        "SELECT id FROM t_bids b ANTI JOIN (SELECT id + 100 AS high FROM t_bids WHERE id % 4 = 3 AND id % 5 = 4) h "
        "ON b.id < high",
        "SELECT id FROM t_bids",
    ),
    Fault(
        "23688",
        None,
        "SELECT count(*) FROM t_bids b LEFT JOIN t_lots l USING (lot) WHERE b.who IS NOT DISTINCT FROM l.who",
    ),
    Fault(
        "24540",
        None,
        "SELECT b.id FROM t_bids b LEFT JOIN (SELECT l.lot, m.reserve FROM t_lots l LEFT JOIN t_lots m "
        "ON l.lot <> m.reserve) s ON b.lot <> s.lot WHERE s.reserve IS NULL",
    ),
    Fault(
        "23932, 24623",
        None,
        "SELECT id FROM t_bids b WHERE NOT EXISTS (SELECT 1 FROM t_bids o WHERE o.lot = b.lot "
        "AND o.price + b.price > 35)",
    ),
    Fault(
        "25046",
        None,
        "SELECT id, l.lot FROM t_bids b LEFT JOIN t_lots l ON b.who <> l.who AND b.price >= l.reserve "
        "AND CASE b.id WHEN b.id THEN b.lot = 1 END",
    ),
    Fault(
        "17217",
        None,
        "SELECT id, l.lot FROM t_bids b JOIN t_lots l ON (b.price NOT BETWEEN l.reserve AND l.reserve) IS NULL",
    ),
    Fault(
        "17175",
        None,
        "SELECT b.lot, l.lot, count(*) FROM t_bids b JOIN t_lots l ON l.lot = b.lot GROUP BY ROLLUP (b.lot, l.lot)",
    ),
    Fault("7219", "statistics_propagation", "SELECT count(*) FROM t_bids GROUP BY GROUPING SETS ((), ())"),
    # What the reference mode cannot do without.
    Fault("none", None, "WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r) SELECT n FROM r LIMIT 3"),
    Fault(
        "none", None, "SELECT id, n FROM t_bids, unnest(ARRAY[6 / (id - 1)]) u(n) WHERE id = 3", is_postgres_only=True
    ),
    # Expressions.
    Fault("commit bc32073585c", "expression_rewriter", f"SELECT id, l.lot, {SAME} FROM t_bids b, t_lots l"),
    Fault("commit cc71908bf28", "expression_rewriter", f"SELECT id, l.lot FROM t_bids b JOIN t_lots l ON NOT ({SAME})"),
    Fault(
        "24368",
        "expression_rewriter",
        "SELECT date_trunc('month', at) = timestamp '2024-03-05', "
        "date_trunc('day', at) <> timestamp '2024-03-05 12:00' FROM t_days",
    ),
    Fault(
        "commit 95c1b047861",
        "expression_rewriter",
        "SELECT date_trunc('day', at) > timestamp '-infinity', date_trunc('day', at) <= timestamp 'infinity' "
        "FROM t_days",
    ),
    Fault("none", "counted_values", "SELECT mode() WITHIN GROUP (ORDER BY pace) FROM t_paces"),
    Fault("none", "counted_values", "SELECT club, mode() WITHIN GROUP (ORDER BY pace::real) FROM t_paces GROUP BY 1"),
    Fault(
        "none",
        "counted_values",
        "SELECT DISTINCT mode(pace) OVER (), cardinality(histogram(pace) OVER ())::int FROM t_paces",
        "SELECT mode() WITHIN GROUP (ORDER BY pace), count(DISTINCT pace) FROM t_paces",
    ),
    Fault(
        "none",
        "counted_values",
        "SELECT entropy(pace) = 0 FROM t_paces WHERE pace > 5",
        "SELECT count(DISTINCT pace) = 1 FROM t_paces WHERE pace > 5",
    ),
    Fault(
        "none",
        "nested_marks",
        "SELECT id, CASE WHEN id > 1 THEN ARRAY[id] END >= ALL (SELECT ARRAY[lot] FROM t_lots) FROM t_bids",
    ),
    Fault("24368", None, "SELECT count(*) FROM t_paces WHERE -pace > -2"),
    Fault("24247", None, "SELECT count(*) FROM t_bids WHERE (ARRAY[id, lot])[3] IS NULL"),
    Fault(
        "24207",
        "filter_pushdown",
        "SELECT bool_and(coin) FROM (SELECT random() < 0.5 AS coin FROM t_orders GROUP BY 1) g WHERE coin",
    ),
    Fault(
        "a sibling of 24207",
        "cte_filter_pusher",
        "WITH o AS MATERIALIZED (SELECT id FROM t_orders) SELECT count(*) > 3500 FROM o WHERE random() < 0.5 + id * 0",
    ),
    Fault(
        "test_quantile_cont.test",
        None,
        "SELECT percentile_cont(0) WITHIN GROUP (ORDER BY id DESC), percentile_disc(0) WITHIN GROUP (ORDER BY id DESC) "
        "FROM t_bids",
    ),
    Fault(
        "24631",
        "window_operators",
        "SELECT id, count(*) OVER (ORDER BY (24 + id) * interval '1 day' RANGE interval '4 days' PRECEDING) "
        "FROM t_bids",
    ),
    Fault(
        "24631",
        "window_operators",
        "SELECT id, count(*) OVER (ORDER BY "
        "(24 + price) * interval '1 day' DESC RANGE BETWEEN interval '2 days' PRECEDING "
        "AND interval '5 days' FOLLOWING) FROM t_bids",
    ),
]
