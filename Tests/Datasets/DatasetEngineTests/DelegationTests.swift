// Queries that a source's engine runs, beside the same over the loaded dataset. MariaDB stands for StarRocks; Trino is in `scripts/acceptance sources trino`.
import Base
import Catalog
import Columnar
import DuckDBKit
import Platform
import Testing

@testable import DatasetEngine

@Suite(.enabled(if: MariaDBServer.isInstalled)) struct DelegationTests {
    /// Each with a piece of SQL, and whether the engine is sent it.
    private static let queries = [
        ("SELECT year(day), sum(big), sum(price * (1 - price)), count(*) FILTER (id > 2), avg(id) FROM t GROUP BY 1 ORDER BY 1", "GROUP BY", true),
        ("SELECT name, count(*) FROM t GROUP BY 1 ORDER BY 1", "GROUP BY", false),
        ("SELECT id FROM t ORDER BY day DESC NULLS FIRST, id LIMIT 2 OFFSET 1", "LIMIT 3", true),
        ("SELECT id / 2 FROM t WHERE id <> 3 AND name = 'a' ORDER BY 1", "!= (3)", true),
        ("SELECT count(b.id), count(*) FROM t a LEFT JOIN t b ON a.id = b.id + 1", "LEFT JOIN (", true),
        ("SELECT a.id, b.id FROM t a, t b ORDER BY 1, 2", "CROSS JOIN", false),
        ("SELECT id FROM t a WHERE price > (SELECT min(price) FROM t WHERE id > a.id) OR id NOT IN (1, NULL) ORDER BY 1", "`t`", true),
        ("SELECT sum(id), count(*) FROM t WHERE day > DATE '2030-01-01'", "2030", true),
        ("SELECT id FROM t a WHERE id < 4 AND EXISTS (SELECT * FROM t b WHERE a.big = b.big AND a.id <> b.id) ORDER BY 1", "< (4)", true),
        // MariaDB refuses it, and is scanned.
        ("SELECT date_trunc('month', day), count(*) FROM t GROUP BY 1 ORDER BY 1", "date_trunc('month', CAST(c", true),
    ]

    /// Rows of two integers, x and y, by operators that are sent and others that are not.
    private static func generated(depth: Int, _ chance: inout SeededGenerator) -> String {
        func any(_ texts: String...) -> String { texts.randomElement(using: &chance) ?? "" }
        guard depth > 0 else { return "SELECT \(any("id", "id % 2", "length(name)")) AS x, \(any("month(day)", "id - 1", "nullif(id, 2)", "1")) AS y FROM t" }
        let (a, b) = (generated(depth: depth - 1, &chance), generated(depth: depth - 1, &chance))
        let condition = any("a.x = b.x", "a.x = b.y AND a.y <> b.x", "a.x < b.y", "a.x = b.x OR a.y IS NULL", "a.x = b.x AND b.y > 1")
        return any(
            "SELECT a.x, b.y FROM (\(a)) a \(any("INNER", "LEFT", "RIGHT", "FULL")) JOIN (\(b)) b ON \(condition)",
            "FROM (\(a)) a WHERE \(any("EXISTS", "NOT EXISTS", "y IN", "y NOT IN")) (SELECT y FROM (\(b)) b WHERE \(condition))",
            "SELECT x, (SELECT count(*) FROM (\(b)) b WHERE \(condition)) AS y FROM (\(a)) a",
            "SELECT x, \(any("sum(y)", "count(DISTINCT y)", "max(y)", "count(*)")) AS y FROM (\(a)) GROUP BY \(any("x", "x", "ROLLUP (x)"))",
            "SELECT DISTINCT \(any("x", "1 AS x")), y FROM (\(a)) WHERE \(any("x BETWEEN 1 AND 3", "y IS NOT NULL", "false"))",
            "FROM (\(a)) ORDER BY y DESC, x LIMIT 3", "(\(a)) \(any("UNION", "UNION ALL", "EXCEPT")) (\(b))",
            "WITH c AS (\(a)) SELECT a.x, rank() OVER (ORDER BY b.y) AS y FROM c a, c b WHERE \(condition)")
    }

    @Test func theEngineRunsWhatMeansTheSameThere() async throws {
        let server = try MariaDBServer()
        defer { withExtendedLifetime(server) {} }
        try server.run(
            """
            CREATE TABLE t (id INT, big BIGINT, name TEXT, price DECIMAL(9, 2), day DATE);
            INSERT INTO t VALUES (1, 9223372036854775807, 'a', 1.25, '2024-01-31'), (2, 9223372036854775807, 'A', -0.01, '2024-02-01'),
              (3, NULL, 'a ', NULL, NULL), (4, -1, NULL, 99.99, '2025-01-01');
            CREATE USER reader@'127.0.0.1'; GRANT SELECT ON shop.* TO reader@'127.0.0.1'
            """)
        let bench = try await Bench(Folder())
        try await bench.createCatalog("starrocks", [SpecOption("uri", .string("mysql://reader@127.0.0.1:\(server.port)/shop"))])
        try await bench.create("t", from: ["t"])
        let lease = try await bench.engine.openSource(tenant: "default", datasets: ["t"])
        func answer(_ sql: String) throws -> [[Value]] { try lease.connection.rows(lease.answer(sql, [:], timeZone: "UTC")) }
        for (sql, piece, isSent) in Self.queries {
            let plan = try answer("EXPLAIN (FORMAT json) " + sql)[0][1].text ?? ""
            #expect(plan.split(separator: "\n").contains { $0.contains("at catalog lake") && $0.contains(piece) } == isSent, "\(sql)")
            #expect(try answer(sql) == bench.rows(sql), "\(sql)")
        }
        // A filter on a volatile key must see the key's value, and not draw another.
        let coins = "SELECT random() < 0.5 AS coin FROM t, range(50) GROUP BY 1"
        #expect(try answer("SELECT bool_and(coin) FROM (\(coins)) WHERE coin") == [[true]])
        var chance = SeededGenerator(seed: 1)
        for number in 0..<80 {
            let sql = "FROM (\(Self.generated(depth: 2 + number % 2, &chance))) ORDER BY ALL"
            #expect(try answer(sql) == bench.rows(sql), "\(sql)")
        }
    }
}
