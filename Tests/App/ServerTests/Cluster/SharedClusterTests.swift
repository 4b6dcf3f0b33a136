// What needs no failure, in one cluster of two workers. The tests run in their order: the last one gives the default tenant a home.
import Foundation
import PostgresClient
import Testing

@Suite(.serialized, SharedStage()) struct SharedClusterTests {
    var stage: ClusterStoryTests.Stage { get throws { try #require(SharedStage.current).stage } }

    private func connect(_ user: String) throws -> PostgresConnection {
        // The gateway hears of a new user a moment after the worker that made it.
        for _ in 0..<200 { if let client = try? stage.gateway.connect(user: user, password: "p") { return client } else { usleep(10_000) } }
        return try stage.gateway.connect(user: user, password: "p")
    }

    private func refusal(_ client: PostgresConnection, _ sql: String) -> ServerError? { #expect(throws: ClientError.self) { try client.query(sql) }?.server }

    @Test func aStatementGoesToAWorkerThatHasWhatItNames() throws {
        let (cluster, admin) = (try stage.cluster, try stage.gateway.connect())
        _ = try admin.query("CREATE DATASET rare FROM lake.orders WITH (replicas = 1, fallback = false)")
        _ = try admin.query("REFRESH DATASET rare")
        try cluster.wait(in: "datasets") { $0[1] == "rare" && $0[5] == "1" && $0.count == 7 }
        try cluster.wait(in: "datasets") { $0[1] == "orders" && $0[5] == "2" }
        let placed = "SELECT dataset, count(*) FROM leibrix.assignments JOIN leibrix.workers USING (worker) GROUP BY 1 ORDER BY 1"
        #expect(try admin.query(placed)[0].textRows == [["orders", "2"], ["rare", "1"]])
        var states: Set<String?> = []
        for client in try (0..<2).map({ _ in try stage.gateway.connect() }) {
            _ = try client.query("SET application_name = 'roams'")
            _ = try client.prepare("join", "SELECT count(*) FROM rare JOIN orders USING (id)")
            for _ in 0..<2 {
                let held = "SELECT count(*) FROM leibrix.epochs WHERE dataset = 'rare' AND state = 'READY'"
                let sql = "SELECT count(*), current_setting('application_name'), (\(held)) FROM orders"
                let row = try client.query(sql)[0].textRows[0]
                #expect(row[..<2] == ["200000", "roams"])
                states.insert(row[2])
                #expect(try client.execute("join").textRows == [["200000"]])
            }
            for sql in ["BEGIN; SELECT count(*) FROM orders", "SELECT count(*) FROM rare", "COMMIT"] { _ = try client.query(sql) }
            #expect(try cluster.post("SELECT count(*) FROM rare").contains("[[200000]]"))
        }
        #expect(states.count == 2, "both copies of orders answer, also the one that is without the other dataset")
        _ = try admin.query("ALTER DATASET rare SET (replicas = 2)")
        try cluster.wait(in: "datasets") { $0[1] == "rare" && $0[5] == "2" }
    }

    @Test func everyCopyFollowsAReplacementAndARename() throws {
        let (cluster, admin) = (try stage.cluster, try stage.gateway.connect())
        for count in [10, 3] {
            _ = try admin.query(
                "CREATE OR REPLACE DATASET few FROM lake.orders WHERE id < \(count) "
                    + "WITH (replicas = 2, fallback = false)")
            try cluster.wait(in: "datasets") { $0[1] == "few" && $0[5] == "2" }
            for client in try (0..<4).map({ _ in try stage.gateway.connect() }) {
                #expect(try client.query("SELECT count(*) FROM few")[0].textRows == [["\(count)"]])
            }
        }
        _ = try admin.query("ALTER DATASET few RENAME TO fewer")
        try cluster.wait(in: "datasets") { $0[1] == "fewer" && $0[5] == "2" }
        #expect(try admin.query("SELECT count(*) FROM fewer")[0].textRows == [["3"]])
        _ = try admin.query("DROP DATASET fewer")
    }

    @Test func aGatewayTakesStatementsByHTTP() throws {
        let cluster = try stage.cluster
        #expect(try cluster.post("SELECT id FROM orders ORDER BY id LIMIT 30000").hasSuffix("[29999]], \"rows_affected\": 30000}\n200"))
        #expect(try cluster.post("TABLE missing").contains("42P01"))
        #expect(try cluster.post("SELECT 1", as: "nobody:p").hasSuffix("401"))
    }

    @Test func theSameTextFromTwoTenantsOrRoles() throws {
        let (cluster, admin) = (try stage.cluster, try stage.gateway.connect())
        for sql in [
            "CREATE TENANT a", "CREATE TENANT b", "CREATE USER ana PASSWORD 'p' SUPERUSER TENANT a", "CREATE USER bob PASSWORD 'p' SUPERUSER TENANT b",
            "CREATE USER eve PASSWORD 'p' TENANT a",
        ] { _ = try admin.query(sql) }
        let (ana, bob, eve) = (try connect("ana"), try connect("bob"), try connect("eve"))
        for (client, name) in [(ana, "ana"), (bob, "bob")] { _ = try client.query("CREATE TABLE notes AS SELECT '\(name)'::text AS word") }
        for _ in 0..<3 {
            #expect(try admin.query(ClusterStoryTests.Stage.question)[0].textRows == [ClusterStoryTests.Stage.answer])
            #expect(refusal(ana, ClusterStoryTests.Stage.question)?.sqlState == "42P01")
            for (client, name) in [(ana, "ana"), (bob, "bob")] {
                #expect(try client.query("SELECT max(word) FROM notes")[0].textRows == [[name]])
                #expect(try cluster.post("SELECT max(word) FROM notes", as: name + ":p").contains("[[\"\(name)\"]]"))
            }
            #expect(refusal(eve, "SELECT max(word) FROM notes")?.sqlState == "42501")
        }
        #expect(try ana.query("SELECT tenant FROM leibrix.homes UNION ALL SELECT tenant FROM leibrix.assignments")[0].textRows == [["a"]])
        // Whichever worker the administrator is at, the tenant's home is asked.
        #expect(refusal(admin, "DROP USER bob")?.sqlState == "2BP01")
        _ = try bob.query("DROP TABLE notes")
        bob.close()
        for sql in ["DROP USER bob", "DROP TENANT b"] { _ = try admin.query(sql) }
        #expect(try !cluster.command("status").output.contains("\n  b "))
    }

    @Test func oneQueryGoesBeyondItsMemory() throws {
        let admin = try stage.gateway.connect()
        for sql in ["CREATE TENANT small WITH (memory = '64MB')", "CREATE USER sam PASSWORD 'p' TENANT small"] { _ = try admin.query(sql) }
        let (greedy, neighbours) = (try connect("sam"), try (0..<2).map { _ in try stage.gateway.connect() })
        for neighbour in neighbours { _ = try neighbour.query("BEGIN; DECLARE c CURSOR FOR SELECT id FROM orders WHERE id % 20 = 0; FETCH 1 FROM c") }
        #expect(refusal(greedy, "SELECT length(string_agg(repeat('x', 1000) || i, '')) FROM generate_series(1, 400000) t(i)")?.sqlState == "53200")
        for neighbour in neighbours { #expect(try neighbour.query("FETCH ALL FROM c")[0].rows.count == 9_999) }
        #expect(try greedy.query("SELECT 1")[0].textRows == [["1"]])
    }

    @Test func aStatementReadsTablesAndDatasets() throws {
        let admin = try stage.gateway.connect()
        _ = try admin.query("CREATE TABLE flagged AS SELECT id FROM orders WHERE id < 3")
        for _ in 0..<2 { #expect(try stage.gateway.connect().query("SELECT count(*) FROM flagged JOIN orders USING (id)")[0].textRows == [["3"]]) }
    }
}

struct SharedStage: SuiteTrait, TestScoping {
    /// The suite's tests run one at a time.
    struct Held: @unchecked Sendable { let stage: ClusterStoryTests.Stage }

    @TaskLocal static var current: Held?

    @concurrent
    func provideScope(for test: Test, testCase: Test.Case?, performing function: @concurrent @Sendable () async throws -> Void) async throws {
        try await Self.$current.withValue(Held(stage: try ClusterStoryTests.Stage(workers: 2, fallback: false))) { try await function() }
    }
}
