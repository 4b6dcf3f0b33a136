internal import Columnar
internal import Foundation
internal import Leibrix
internal import PostgresClient
internal import Testing

/// Lookup tables out of a real PostgreSQL.
@Suite(.enabled(if: PostgresServer.isInstalled)) struct LookupTableTests {
    @Test func asksPostgreSQLByKey() async throws {
        let server = try PostgresServer()
        let postgres = try server.connect()
        _ = try postgres.query(
            """
            CREATE SCHEMA shop; CREATE TABLE shop.items (shop TEXT, id INT, name VARCHAR(40), price NUMERIC(9,2), since DATE, PRIMARY KEY (shop, id));
            INSERT INTO shop.items VALUES ('a', 1, 'pen', 2.50, '2020-01-01'), ('a', 2, 'it''s ink', 7, NULL), ('b', 1, 'other pen', 3, '2021-02-03')
            """)
        let db = try await Leibrix.builder().variable("PG_PORT", "\(server.port)").build()
        let columns = "(shop VARCHAR, id BIGINT, name VARCHAR, price DECIMAL(9,2), since DATE, PRIMARY KEY (shop, id))"
        try await db.execute(
            """
            CREATE SOURCE sales (shop VARCHAR, item BIGINT, n BIGINT);
            CREATE LOOKUP TABLE asked \(columns) FROM POSTGRES (host = '127.0.0.1', port = '${PG_PORT}', user = 'admin', database = 'leibrix', table = 'shop.items', cache.ttl = 0);
            CREATE LOOKUP TABLE kept \(columns) WITH (connector = 'postgres', uri = 'postgres://admin@127.0.0.1:\(server.port)/leibrix', schema = 'shop', table = 'items',
              strategy = 'replicated', cache.ttl = '1 hour');
            CREATE MATERIALIZED VIEW now_sold AS SELECT s.n, i.name, i.price * s.n AS total, i.since FROM sales s JOIN asked i ON s.shop = i.shop AND s.item = i.id;
            CREATE MATERIALIZED VIEW once_sold AS SELECT s.n, i.name FROM sales s LEFT JOIN kept i ON i.shop = s.shop AND i.id = s.item;
            INSERT INTO sales VALUES ('a', 1, 2), ('a', 2, 3), ('b', 1, 4), ('b', 2, 5), (NULL, 1, 6)
            """)
        func rows(_ sql: String) async throws -> [String] { try await db.query(sql).collect().map { row in row.columns.indices.map { "\(row[$0])" }.joined(separator: "|") } }
        let sold = try await rows("SELECT concat_ws('|', n, name, total, since) FROM now_sold ORDER BY n")
        #expect(sold == [
            "string(\"2|pen|5.00|2020-01-01\")", "string(\"3|it\\'s ink|21.00\")", "string(\"4|other pen|12.00|2021-02-03\")",
        ])
        #expect(try await rows("SELECT concat_ws('|', n, name) FROM once_sold ORDER BY n").count == 5)
        // The next question finds what has changed, the copy does not.
        _ = try postgres.query("UPDATE shop.items SET name = 'pencil' WHERE id = 1 AND shop = 'a'")
        try await db.execute("INSERT INTO sales VALUES ('a', 1, 9)")
        #expect(try await rows("SELECT name FROM now_sold WHERE n = 9") == ["string(\"pencil\")"])
        #expect(try await rows("SELECT name FROM once_sold WHERE n = 9") == ["string(\"pen\")"])
        let error = await #expect(throws: LeibrixError.self) {
            try await db.execute("CREATE LOOKUP TABLE wrong (id BIGINT PRIMARY KEY, nope BIGINT) FROM POSTGRES (host = '127.0.0.1', port = '${PG_PORT}', user = 'admin', database = 'leibrix', table = 'shop.items')")
        }
        #expect(error?.message.contains("nope") == true)
        await db.shutdown()
    }

    /// The type at the server and here, the key of the row, and another that the server cannot read or has no row for.
    @Test func findsKeysOfEveryType() async throws {
        let cases = [
            ("int", "bigint", "7", "5000000000"), ("uuid", "text", "00000000-0000-0000-0000-000000000007", "no\nuuid"), ("text", "text", "a\\b''c", "\\"),
            ("bytea", "bytea", "\\x005c27", "\\x"), ("date", "date", "0044-03-15 BC", "infinity"), ("timestamptz", "timestamptz", "infinity", "2024-01-01"),
            ("numeric", "bigint", "9007199254740993", "9007199254740992"), ("inet", "inet", "10.0.0.1", "::1"),
        ]
        let server = try PostgresServer()
        let postgres = try server.connect()
        let db = try await Leibrix.open()
        for (n, (there, here, key, other)) in cases.enumerated() {
            _ = try postgres.query("CREATE TABLE t\(n) (k \(there) PRIMARY KEY, v numeric); INSERT INTO t\(n) VALUES ('\(key)', 123456789012345.678901)")
            try await db.execute(
                """
                CREATE SOURCE s\(n) (n int, k \(here));
                CREATE LOOKUP TABLE t\(n) (k \(here) PRIMARY KEY, v numeric(24,6)) FROM POSTGRES (uri = 'postgres://admin@127.0.0.1:\(server.port)/leibrix');
                CREATE MATERIALIZED VIEW m\(n) AS SELECT s.n, t.v FROM s\(n) s LEFT JOIN t\(n) t ON s.k = t.k;
                INSERT INTO s\(n) VALUES (1, '\(other)'), (2, '\(key)'), (3, NULL)
                """)
            let found = try await db.query("SELECT v::text FROM m\(n) ORDER BY n").collect().map { $0[0] }
            #expect(found == [.null, "123456789012345.678901", .null], "\(there) as \(here)")
        }
        await db.shutdown()
    }
}
