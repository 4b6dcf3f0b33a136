// The 22 questions of CH-benCHmark (Cole et al., "The mixed workload CH-benCHmark", DBTest 2011): those of TPC-H, asked of TPC-C's tables and
// of three more. Every order is complete, so that two servers answer alike.
package enum CHQueries {
    /// Suppliers; a stock's supplier follows from its warehouse and item.
    static func suppliers(_ scale: TPCCScale) -> Int { scale.items / 10 }

    package static func tables(_ scale: TPCCScale) -> [String] {
        let regions = ["AFRICA", "AMERICA", "ASIA", "EUROPE", "MIDDLE EAST"]
        return [
            "CREATE TABLE region (r_regionkey int PRIMARY KEY, r_name varchar(25))",
            "CREATE TABLE nation (n_nationkey int PRIMARY KEY, n_name varchar(25), n_regionkey int)",
            "CREATE TABLE supplier (su_suppkey int PRIMARY KEY, su_name varchar(25), su_nationkey int, su_phone char(15), su_acctbal numeric(12,2), "
                + "su_comment varchar(100))",
            "INSERT INTO region VALUES " + regions.enumerated().map { "(\($0), '\($1)')" }.joined(separator: ", "),
            "INSERT INTO nation SELECT n, 'NATION ' || chr(65 + n), n % 5 FROM generate_series(0, 24) AS gn(n)",
            "INSERT INTO supplier SELECT s, 'Supplier ' || s, s % 25, '0123456789', (s * 37 % 10000) / 1.00, "
                + "CASE WHEN s % 100 = 7 THEN 'many bad words' ELSE 'none' END FROM generate_series(0, \(suppliers(scale) - 1)) AS gs(s)",
        ]
    }

    package static func all(_ scale: TPCCScale) -> [(Int, String)] {
        let supplied = "(s_w_id * s_i_id) % \(suppliers(scale)) = su_suppkey"
        let ofLine = "s_w_id = ol_supply_w_id AND s_i_id = ol_i_id"
        let ofOrder = "ol_w_id = o_w_id AND ol_d_id = o_d_id AND ol_o_id = o_id"
        let ofCustomer = "c_w_id = o_w_id AND c_d_id = o_d_id AND c_id = o_c_id"
        let home = "ascii(c_state) - 65"
        let (early, late) = ("timestamp '2025-01-01'", "timestamp '2030-01-01'")
        let lineStock = "order_line JOIN stock ON \(ofLine)"
        let revenue = "SELECT (s_w_id * s_i_id) % \(suppliers(scale)) AS supplier_no, sum(ol_amount) AS total FROM \(lineStock) "
            + "WHERE ol_delivery_d >= \(early) GROUP BY 1"
        return [
            (1, "SELECT ol_number, sum(ol_quantity), sum(ol_amount), avg(ol_quantity), avg(ol_amount), count(*) FROM order_line "
                + "WHERE ol_delivery_d > \(early) GROUP BY ol_number ORDER BY ol_number"),
            (2, "SELECT su_suppkey, su_name, n_name, i_id, i_name FROM stock JOIN item ON i_id = s_i_id JOIN supplier ON \(supplied) "
                + "JOIN nation ON n_nationkey = su_nationkey JOIN region ON r_regionkey = n_regionkey JOIN (SELECT s_i_id AS item, min(s_quantity) AS least "
                + "FROM stock JOIN supplier ON \(supplied) JOIN nation ON n_nationkey = su_nationkey WHERE n_regionkey = 3 GROUP BY s_i_id) m "
                + "ON item = i_id AND least = s_quantity WHERE i_data LIKE '%L' AND r_name LIKE 'EUROP%' ORDER BY n_name, su_name, i_id, s_w_id LIMIT 100"),
            (3, "SELECT ol_o_id, ol_w_id, ol_d_id, sum(ol_amount) AS revenue, o_entry_d FROM customer JOIN orders ON \(ofCustomer) "
                + "JOIN new_order ON no_w_id = o_w_id AND no_d_id = o_d_id AND no_o_id = o_id JOIN order_line ON \(ofOrder) "
                + "WHERE c_state LIKE 'A%' GROUP BY ol_o_id, ol_w_id, ol_d_id, o_entry_d ORDER BY revenue DESC, o_entry_d, 2, 3, 1 LIMIT 100"),
            (4, "SELECT o_ol_cnt, count(*) FROM orders WHERE o_entry_d >= \(early) AND EXISTS (SELECT 1 FROM order_line WHERE \(ofOrder) "
                + "AND ol_delivery_d >= o_entry_d) GROUP BY o_ol_cnt ORDER BY o_ol_cnt"),
            (5, "SELECT n_name, sum(ol_amount) AS revenue FROM customer JOIN orders ON \(ofCustomer) JOIN order_line ON \(ofOrder) "
                + "JOIN stock ON \(ofLine) JOIN supplier ON \(supplied) JOIN nation ON n_nationkey = su_nationkey JOIN region ON r_regionkey = n_regionkey "
                + "WHERE \(home) = su_nationkey AND r_name = 'EUROPE' GROUP BY n_name ORDER BY revenue DESC, n_name"),
            (6, "SELECT sum(ol_amount) FROM order_line WHERE ol_delivery_d >= \(early) AND ol_delivery_d < \(late) AND ol_quantity BETWEEN 1 AND 100000"),
            (7, "SELECT su_nationkey, \(home) AS cust_nation, extract(year FROM o_entry_d) AS year, sum(ol_amount) FROM \(lineStock) "
                + "JOIN supplier ON \(supplied) JOIN orders ON \(ofOrder) JOIN customer ON \(ofCustomer) "
                + "WHERE su_nationkey IN (3, 4) AND \(home) IN (3, 4) AND su_nationkey <> \(home) GROUP BY 1, 2, 3 ORDER BY 1, 2, 3"),
            (8, "SELECT extract(year FROM o_entry_d) AS year, sum(CASE WHEN su_nationkey = 3 THEN ol_amount ELSE 0 END) / greatest(sum(ol_amount), 0.01) "
                + "FROM \(lineStock) JOIN item ON i_id = ol_i_id JOIN supplier ON \(supplied) JOIN orders ON \(ofOrder) JOIN customer ON \(ofCustomer) "
                + "JOIN nation ON n_nationkey = \(home) WHERE n_regionkey = 3 AND i_data LIKE '%L' GROUP BY 1 ORDER BY 1"),
            (9, "SELECT n_name, extract(year FROM o_entry_d) AS year, sum(ol_amount) FROM \(lineStock) JOIN item ON i_id = ol_i_id "
                + "JOIN supplier ON \(supplied) JOIN nation ON n_nationkey = su_nationkey JOIN orders ON \(ofOrder) WHERE i_data LIKE '%L' "
                + "GROUP BY 1, 2 ORDER BY 1, 2 DESC"),
            (10, "SELECT c_w_id, c_d_id, c_id, c_last, sum(ol_amount) AS revenue, n_name FROM customer JOIN orders ON \(ofCustomer) "
                + "JOIN order_line ON \(ofOrder) JOIN nation ON n_nationkey = \(home) WHERE o_entry_d >= \(early) "
                + "GROUP BY c_w_id, c_d_id, c_id, c_last, n_name ORDER BY revenue DESC, 1, 2, 3 LIMIT 20"),
            (11, "SELECT s_i_id, sum(s_order_cnt) AS ordered FROM stock JOIN supplier ON \(supplied) WHERE su_nationkey = 6 GROUP BY s_i_id "
                + "HAVING sum(s_order_cnt) > (SELECT sum(s_order_cnt) * 0.005 FROM stock JOIN supplier ON \(supplied) WHERE su_nationkey = 6) "
                + "ORDER BY ordered DESC, s_i_id"),
            (12, "SELECT o_ol_cnt, sum(CASE WHEN o_carrier_id IN (1, 2) THEN 1 ELSE 0 END) AS high, sum(CASE WHEN o_carrier_id NOT IN (1, 2) THEN 1 ELSE 0 END) "
                + "AS low FROM orders JOIN order_line ON \(ofOrder) WHERE o_entry_d <= ol_delivery_d AND ol_delivery_d < \(late) GROUP BY o_ol_cnt ORDER BY o_ol_cnt"),
            (13, "SELECT orders_of_one, count(*) AS customers FROM (SELECT c_w_id, c_d_id, c_id, count(o_id) AS orders_of_one FROM customer "
                + "LEFT JOIN orders ON \(ofCustomer) AND o_carrier_id > 8 GROUP BY c_w_id, c_d_id, c_id) c GROUP BY 1 ORDER BY 2 DESC, 1 DESC"),
            (14, "SELECT 100.00 * sum(CASE WHEN i_data LIKE 'O%' THEN ol_amount ELSE 0 END) / (1 + sum(ol_amount)) FROM order_line "
                + "JOIN item ON i_id = ol_i_id WHERE ol_delivery_d < \(late)"),
            (15, "WITH revenue AS (\(revenue)) SELECT su_suppkey, su_name, su_phone, total FROM supplier JOIN revenue ON su_suppkey = supplier_no "
                + "WHERE total = (SELECT max(total) FROM revenue) ORDER BY su_suppkey"),
            (16, "SELECT i_name, substr(i_data, 1, 3) AS brand, i_price, count(DISTINCT (s_w_id * s_i_id) % \(suppliers(scale))) AS suppliers FROM stock "
                + "JOIN item ON i_id = s_i_id WHERE i_data NOT LIKE 'O%' AND (s_w_id * s_i_id) % \(suppliers(scale)) NOT IN (SELECT su_suppkey FROM supplier "
                + "WHERE su_comment LIKE '%bad%') GROUP BY 1, 2, 3 ORDER BY suppliers DESC, i_name LIMIT 100"),
            (17, "SELECT sum(ol_amount) / 2.0 FROM order_line JOIN (SELECT i_id, avg(ol_quantity) AS mean FROM item JOIN order_line ON ol_i_id = i_id "
                + "WHERE i_data LIKE '%L' GROUP BY i_id) t ON ol_i_id = t.i_id WHERE ol_quantity <= t.mean"),
            (18, "SELECT c_last, c_id, o_id, o_entry_d, o_ol_cnt, sum(ol_amount) AS total FROM customer JOIN orders ON \(ofCustomer) "
                + "JOIN order_line ON \(ofOrder) GROUP BY o_w_id, o_d_id, o_id, c_id, c_last, o_entry_d, o_ol_cnt HAVING sum(ol_amount) > 200 "
                + "ORDER BY total DESC, o_entry_d, o_w_id, o_d_id, o_id LIMIT 100"),
            (19, "SELECT sum(ol_amount) FROM order_line JOIN item ON i_id = ol_i_id WHERE (i_data LIKE '%L' AND ol_quantity BETWEEN 1 AND 10 "
                + "AND i_price BETWEEN 1 AND 40) OR (i_data LIKE '%i' AND ol_quantity BETWEEN 4 AND 6 AND i_price BETWEEN 60 AND 90)"),
            (20, "SELECT su_name, su_phone FROM supplier JOIN nation ON n_nationkey = su_nationkey WHERE n_name = 'NATION C' AND su_suppkey IN "
                + "(SELECT (s_w_id * s_i_id) % \(suppliers(scale)) FROM \(lineStock) JOIN item ON i_id = s_i_id WHERE i_data LIKE 'O%' "
                + "GROUP BY s_w_id, s_i_id, s_quantity HAVING 2 * s_quantity > sum(ol_quantity)) ORDER BY su_name"),
            (21, "SELECT su_name, count(*) AS waited FROM \(lineStock) JOIN supplier ON \(supplied) JOIN orders ON \(ofOrder) "
                + "WHERE ol_delivery_d >= o_entry_d AND su_nationkey = 4 AND NOT EXISTS (SELECT 1 FROM order_line l WHERE l.ol_w_id = o_w_id AND l.ol_d_id = o_d_id "
                + "AND l.ol_o_id = o_id AND l.ol_delivery_d > order_line.ol_delivery_d) GROUP BY su_name ORDER BY waited DESC, su_name LIMIT 100"),
            (22, "SELECT substr(c_state, 1, 1) AS country, count(*), sum(c_balance) FROM customer WHERE substr(c_phone, 1, 1) IN ('0', '1', '2') "
                + "AND c_balance >= (SELECT avg(c_balance) FROM customer) AND NOT EXISTS (SELECT 1 FROM orders WHERE \(ofCustomer) AND o_carrier_id > 9) "
                + "GROUP BY 1 ORDER BY 1"),
        ]
    }
}
