internal import Base
internal import Catalog
internal import Columnar
internal import Connectors
@testable internal import ExternalAccess
internal import Foundation
@testable internal import Leibrix
internal import Platform
internal import Synchronization
internal import Testing

/// Lookup tables: a connector of the program's own, files, and what a cache may and may not say.
@Suite struct LookupTests {
    /// Rows that a test changes, and the questions that came.
    private final class Shop: LookupConnector {
        let rows = Mutex<[[Value]]>([])
        let questions = Mutex<[[[Value]]?]>([])

        func rows(columns: [Int], keys: [[Value]]?) throws(LeibrixError) -> [[Value]] {
            questions.withLock { $0.append(keys) }
            let all = rows.withLock { $0 }
            guard let keys else { return all }
            return all.filter { row in keys.contains(columns.map { row[$0] }) }
        }

        func set(_ made: [[Value]]) { rows.withLock { $0 = made } }
        var asked: [[[Value]]?] {
            questions.withLock { questions in
                defer { questions = [] }
                return questions
            }
        }
    }

    private func open(_ shop: Shop, _ clock: VirtualClock, _ directory: String? = nil) async throws -> Leibrix {
        var builder = Leibrix.builder().clock(clock.clock).lookupConnector("shop") { (_, _, _) throws(LeibrixError) in shop }
        if let directory { builder = builder.storage(directory) }
        return try await builder.build()
    }

    private static let statements = """
        CREATE SOURCE sales (item BIGINT, n BIGINT);
        CREATE LOOKUP TABLE items (id BIGINT, name VARCHAR, price DOUBLE, PRIMARY KEY (id)) FROM SHOP WITH (cache.ttl = '10 seconds', strategy = '%');
        CREATE MATERIALIZED VIEW sold AS SELECT s.item, i.name, s.n * i.price AS total FROM sales s LEFT JOIN items i ON s.item = i.id
        """

    private func sold(_ db: Leibrix) async throws -> [String] {
        try await db.query("SELECT item, name, total FROM sold ORDER BY ALL").collect().map { row in row.values.map { $0.plainText ?? "-" }.joined(separator: " ") }
    }

    @Test func keepsWhatWasAskedForAWhile() async throws {
        let (shop, clock) = (Shop(), VirtualClock(micros: 1_800_000_000_000_000))
        shop.set([[1, "pen", .double(2)], [2, "ink", .double(5)]])
        let db = try await open(shop, clock)
        try await db.execute(Self.statements.replacingOccurrences(of: "%", with: "on-demand"))
        _ = shop.asked
        try await db.execute("INSERT INTO sales VALUES (1, 1), (2, 1), (1, 2), (9, 1)")
        #expect(shop.asked == [[[1], [2], [9]]])
        try await db.execute("INSERT INTO sales VALUES (9, 2), (1, 3)")
        #expect(shop.asked.isEmpty)
        #expect(try await sold(db) == ["1 pen 2.0", "1 pen 4.0", "1 pen 6.0", "2 ink 5.0", "9 - -", "9 - -"])
        shop.set([[1, "pencil", .double(1)]])
        clock.pass(11_000_000)
        try await db.execute("INSERT INTO sales VALUES (1, 7)")
        #expect(shop.asked == [[[1]]])
        #expect(try await sold(db).contains("1 pencil 7.0"))
        let seen = try await db.query("SELECT strategy, rows, hits, misses FROM leibrix.lookups").collect().first?.values
        // Counted a row.
        #expect(seen == ["on-demand", 2, 2, 5])
        await db.shutdown()
    }

    @Test func keepsAllRowsOfAReplicatedTable() async throws {
        let (shop, clock) = (Shop(), VirtualClock(micros: 1_800_000_000_000_000))
        shop.set([[1, "pen", .double(2)], [1, "pen again", .double(3)]])
        let db = try await open(shop, clock)
        try await db.execute(Self.statements.replacingOccurrences(of: "%", with: "replicated"))
        #expect(shop.asked == [nil])
        try await db.execute("INSERT INTO sales VALUES (1, 1), (5, 1)")
        #expect(shop.asked == [nil])
        try await db.execute("INSERT INTO sales VALUES (6, 1)")
        #expect(shop.asked.isEmpty)
        clock.pass(11_000_000)
        shop.set([[5, "new", .double(1)]])
        try await db.execute("INSERT INTO sales VALUES (5, 1)")
        #expect(shop.asked == [nil])
        #expect(try await sold(db) == ["1 pen 2.0", "1 pen again 3.0", "5 new 1.0", "5 - -", "6 - -"])
        await db.shutdown()
    }

    @Test func answersAreToldAgainAfterARestart() async throws {
        let folder = NSTemporaryDirectory() + "leibrix-lookup-\(Random.integer(UInt32.self))"
        defer { try? Files.removeTree(folder) }
        let shop = Shop()
        shop.set([[1, "pen", .double(2)]])
        let db = try await open(shop, VirtualClock(micros: 1_800_000_000_000_000), folder)
        try await db.execute(Self.statements.replacingOccurrences(of: "%", with: "on-demand"))
        try await db.execute("INSERT INTO sales VALUES (1, 1)")
        await db.shutdown()
        shop.set([[1, "brush", .double(9)]])
        let again = try await open(shop, VirtualClock(micros: 1_800_000_000_000_000), folder)
        #expect(try await sold(again) == ["1 pen 2.0"])
        let error = await #expect(throws: LeibrixError.self) { try await again.execute("DROP LOOKUP TABLE items") }
        #expect(error?.code == .streamInUse)
        try await again.execute("DROP LOOKUP TABLE items CASCADE")
        #expect(again.topology().map(\.name) == ["sales"])
        await again.shutdown()
    }

    @Test func showsNoSecrets() async throws {
        let db = try await Leibrix.builder().lookupConnector("shop", options: ["password", "user"]) { (_, _, options) throws(LeibrixError) in
            _ = (try options.text("password"), try options.text("user"))
            return Shop()
        }.build()
        try await db.execute("CREATE LOOKUP TABLE items (id BIGINT PRIMARY KEY) FROM SHOP (user = 'ana', password = 'xyz''z')")
        let shown = try await db.query("SHOW CREATE LOOKUP TABLE items").collect().first?["create_statement"]
        #expect(shown == "CREATE LOOKUP TABLE items (id BIGINT PRIMARY KEY) FROM SHOP (user = 'ana', password = '***')")
        #expect(try await db.query("DESCRIBE EXTENDED items").collect().allSatisfy { row in !row.values.contains { $0.plainText?.contains("xyz") == true } })
        await db.shutdown()
    }

    @Test func readsFiles() async throws {
        let path = NSTemporaryDirectory() + "leibrix-items-\(Random.integer(UInt32.self)).csv"
        defer { try? Files.remove(path) }
        try "id,name,price,more\n1,pen,2,x\n2,\"ink, blue\",5.5,y\n".write(toFile: path, atomically: true, encoding: .utf8)
        let db = try await Leibrix.open()
        for (strategy, name) in [("replicated", "a"), ("on-demand", "b")] {
            try await db.execute(
                """
                CREATE SOURCE sales_\(name) (item BIGINT, n BIGINT);
                CREATE LOOKUP TABLE items_\(name) (id BIGINT PRIMARY KEY, name VARCHAR, price DECIMAL(9,2)) FROM FILES (path = '\(path)')
                  WITH (strategy = '\(strategy)', cache.ttl = '1000000000 weeks');
                CREATE MATERIALIZED VIEW sold_\(name) AS SELECT s.item, i.name, i.price FROM sales_\(name) s JOIN items_\(name) i ON s.item = i.id AND s.n > i.price;
                INSERT INTO sales_\(name) VALUES (2, 9), (1, 1), (3, 1), (1, 3)
                """)
            let rows = try await db.query("SELECT * FROM sold_\(name) ORDER BY item").collect().map { $0.values.map { $0.plainText ?? "-" } }
            #expect(rows == [["1", "pen", "2.00"], ["2", "ink, blue", "5.50"]], "\(strategy)")
        }
        await db.shutdown()
    }
}
