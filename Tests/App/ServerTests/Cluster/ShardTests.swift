// Statements over shards against DuckDB over the same files. No source may answer unless a test says so.
import DuckDBKit
import Foundation
import PostgresClient
import Testing
import Waiting

@Suite(.serialized, ShardedCluster.Scope()) struct ShardTests {
    let cluster: ShardedCluster
    let admin: PostgresConnection

    init() throws {
        cluster = try #require(ShardedCluster.current)
        admin = try cluster.connect()
    }

    private func expectAgreement(_ statements: [String]) throws {
        let oracle = try Oracle(cluster.lake)
        var answered = 0
        for sql in statements {
            let difference = try DifferentialTests.difference(sql, oracle, admin, binary: false, &answered)
            #expect(difference == nil, "\(sql)")
        }
        #expect(answered > statements.count * 3 / 4)
    }

    private func refusal(_ sql: String) -> String {
        do { return "answered: \(try admin.query(sql).last?.textRows.prefix(3) ?? [])" } catch { return "\(error)" }
    }

    @Test func postgresDialectAndPolicies() throws {
        let (script, processes) = ("\(ClientTests.folder)/datasets/dataset_shards.py", cluster.processes)
        let arguments = ["-B", script, "\(processes.gateways[0].pgPort)", processes.folder.path + "/tills"]
        let result = try CommandResult.run(BuiltExecutable.python("venv-lake"), arguments, seconds: 300)
        #expect(result.status == 0 && result.output.contains(" passed, 0 failed"), "\(result.output)")
    }

    @Test func generatedQueriesAgree() throws {
        print("LEIBRIX_SEED=\(DifferentialTests.seed)")
        var generator = QueryGenerator(seed: DifferentialTests.seed)
        try expectAgreement((0..<DifferentialTests.count / 2).map { _ in generator.query() })
    }

    /// With words that EXPLAIN ROUTE must have.
    private static let planned = [
        ("SELECT status, count(*), avg(amount), max(day), stddev(id), count(DISTINCT month) FILTER (id > 9) FROM orders GROUP BY ROLLUP (status)", "partial aggregates"),
        ("SELECT count(*), count(DISTINCT status), sum(amount), min(status) FROM orders WHERE id < 0", "partial aggregates"),
        ("SELECT status, median(amount) FROM orders GROUP BY 1", "median() needs all rows"),
        ("SELECT person_id, median(value) FROM events GROUP BY 1", "the statement's rows"),
        ("SELECT amount, id FROM orders ORDER BY ALL DESC LIMIT 5 OFFSET 3", "top n is merged"),
        ("SELECT count(*) FROM (SELECT id FROM orders LIMIT 7 OFFSET 4990)", "limit is merged"),
        ("SELECT DISTINCT ON (status) status, id FROM orders ORDER BY status, id DESC", "distinct is merged"),
        ("SELECT id, rank() OVER (PARTITION BY person_id ORDER BY value) FROM events", "window at 3 shards"),
        ("SELECT colour, sum(amount) FROM orders JOIN people ON person_id = people.id GROUP BY 1", "co-located join"),
        ("SELECT depts.name, count(*) FROM people JOIN depts ON dept_id = depts.id GROUP BY 1", "broadcast join"),
        ("SELECT count(*), sum(n) FROM people JOIN nums USING (id)", "cut by another key"),
        ("SELECT count(*) FROM orders WHERE id + random() >= 0", "where the session is"),
        ("WITH RECURSIVE r(id) AS (SELECT 2 UNION SELECT p.id FROM people p JOIN r ON manager_id = r.id) SELECT count(*), sum(id) FROM r", "broadcast join"),
        ("SELECT id FROM orders o WHERE amount > (SELECT 2 * avg(value) FROM events WHERE person_id = o.person_id AND id < o.id)", "scan events"),
        ("SELECT * FROM nested, types, edge WHERE nested.id = types.id + edge.id", "scan nested"),
    ]

    @Test func eachKindOfStageAgreesAndSaysWhy() throws {
        for (sql, words) in Self.planned {
            let route = try admin.query("EXPLAIN ROUTE " + sql)[0].textRows.compactMap { $0[1] }
            #expect(route.first == "stages" && route.contains { $0.contains(words) }, "\(sql): \(route)")
        }
        try expectAgreement(Self.planned.map(\.0))
        #expect(try admin.query("EXPLAIN ANALYZE SELECT max(id) FROM orders")[0].textRows.contains { $0[0]?.contains("Gather") == true })
    }

    @Test func everyJoinAgreesHoweverItsSidesLie() throws {
        let sides = [
            "SELECT person_id AS k FROM events WHERE id < 90", "SELECT id AS k FROM people", "SELECT maybe AS k FROM nums WHERE id < 30", "SELECT id AS k FROM depts",
        ]
        var statements: [String] = []
        for (left, right) in sides.flatMap({ left in sides.map { (left, $0) } }) {
            statements += ["", "LEFT", "RIGHT", "FULL"].map { "SELECT b.k, count(*), sum(a.k) FROM (\(left)) a \($0) JOIN (\(right)) b ON a.k = b.k GROUP BY 1" }
            statements += ["SEMI", "ANTI"].map { "SELECT k, count(*) FROM (\(left)) a \($0) JOIN (\(right)) b ON a.k IS NOT DISTINCT FROM b.k GROUP BY 1" }
            statements.append("SELECT k, k NOT IN (\(right)) FROM (\(left))")
        }
        try expectAgreement(statements)
    }

    @Test func shardsComputeInTheSessionsZoneAndFailAsOneWorkerWould() throws {
        #expect(try admin.query("SET TimeZone = 'Asia/Tokyo'; SELECT max(hour(ts_tz)) FROM events WHERE id = 0")[1].textRows == [["9"]])
        let error = #expect(throws: ClientError.self) { _ = try admin.query("SELECT sum(status::int) FROM orders") }
        #expect(error?.server?.sqlState == "22P02")
    }

    @Test func aGatewayAnswersByFlight() throws { try RPCTests.expectFlight(cluster.processes.gateways[0], cluster.lake) }

    @Test func noWorkerHoldsAllShards() throws {
        try cluster.wait("SELECT max(n) FROM (SELECT count(*) AS n FROM leibrix.assignments WHERE dataset LIKE 'orders#%' GROUP BY worker) t", gives: "2")
    }

    @Test func whatCannotBeShardedIsRefused() {
        for (options, words) in [
            ("shards = 2", "go together"), ("shard_by = 'amount', shards = 2", "is of type"), ("shard_by = 'nope', shards = 2", "no column"),
            ("shard_by = 'id', shards = 2, time_column = 'day', granularity = 'day', retain = '1 day'", "retain"),
        ] { #expect(refusal("CREATE DATASET bad FROM lake.orders WITH (\(options))").contains(words)) }
        for sql in ["SELECT count(*) FROM \"orders#0\"", "DROP DATASET \"orders#0\""] { #expect(!refusal(sql).hasPrefix("answered")) }
    }

    @Test func aCancelledStatementLeavesNoStage() throws {
        #expect(
            refusal("SET statement_timeout = 500; SELECT max(hash(o.id, a, b)) FROM orders o, range(5000) a(a), range(5000) b(b) WHERE a > o.id % 3 AND b > o.id % 5")
                .contains("timeout"))
        for worker in cluster.processes.workers {
            let arguments = ["-sS", "--noproxy", "*", "http://127.0.0.1:\(worker.httpPort)/metrics"]
            try eventually { try CommandResult.run("/usr/bin/curl", arguments).output.contains("leibrix_stages_running 0") }
        }
    }

    @Test func beyondTheExchangeLimitTheSourceAnswers() throws {
        let wide = "SELECT sum(length(s)) FROM (SELECT lag(s) OVER (ORDER BY id) AS s FROM (SELECT id, rpad(id::text, 20000, 'x') AS s FROM nums))"
        #expect(refusal(wide).contains("between workers"))
        _ = try admin.query("ALTER DATASET nums SET (fallback = true)")
        // Another worker may have the statement before it has heard of that.
        var answer: String
        repeat { answer = refusal(wide) } while answer.contains("between workers")
        #expect(answer.contains("19980000"))
        _ = try admin.query("ALTER DATASET nums SET (fallback = false)")
    }

    @Test(.enabled(if: LakeWriter.isInstalled), arguments: [("iceberg", "/warehouse", "db.events"), ("delta", "", "events")])
    func everyAnswerIsOfOneSnapshot(_ format: String, _ folder: String, _ table: String) throws {
        let writer = LakeWriter(folder: cluster.processes.folder.path + "/moving")
        try writer.run("\(format)-create", 100)
        try Datasets.createCatalog(admin, name: format, folder: writer.folder + folder, type: format)
        _ = try admin.query("CREATE DATASET moving FROM \(format).\(table) WITH (shard_by = 'id', shards = 3, refresh = '1s', fallback = false)")
        _ = try admin.query("REFRESH DATASET moving")
        try cluster.waitForAllCopies()
        Thread { for _ in 0..<2 { _ = try? writer.run("\(format)-append", 100) } }.start()
        var rows = 0
        while rows < 300 {
            let answer = try admin.query("SELECT count(*), sum(id), random() FROM moving")[0].textRows[0].map { Int($0 ?? "") ?? 0 }
            rows = answer[0]
            try #require(rows % 100 == 0 && answer[1] == rows * (rows - 1) / 2)
            usleep(20_000)
        }
        _ = try admin.query("DROP DATASET moving")
        try cluster.wait("SELECT count(*) FROM leibrix.assignments WHERE dataset LIKE 'moving%'", gives: "0")
    }

    @Test(.enabled(if: LakeWriter.isInstalled)) func theSourceRollsASnapshotBackOrReplacesFiles() throws {
        let (admin, writer) = (try cluster.connect(), LakeWriter(folder: cluster.processes.folder.path + "/rolled"))
        let (before, after) = (try writer.run("iceberg-create", 100), try writer.run("iceberg-append", 100))
        let (files, loose) = (try writer.dataFiles().map { URL(filePath: $0) }, URL(filePath: cluster.lake.folder + "/loose.parquet"))
        try Data(contentsOf: files[1]).write(to: loose)
        try Datasets.createCatalog(admin, name: "rolled", folder: writer.folder + "/warehouse", type: "iceberg")
        let datasets = [("r1", "rolled.db.events", ""), ("r2", "rolled.db.events", ", shard_by = 'id', shards = 2"), ("r3", "lake.loose", "")]
        for (name, table, more) in datasets { _ = try admin.query("CREATE DATASET \(name) FROM \(table) WITH (refresh = '1s'\(more))") }
        try cluster.waitForAllCopies()
        try cluster.wait("SELECT sum(id) FROM r2", gives: "\(after.sum)")
        #expect(try writer.run("iceberg-roll-back") == before)
        try Data(contentsOf: files[0]).write(to: loose, options: .atomic)
        for (name, _, _) in datasets {
            try cluster.wait("SELECT sum(id) FROM \(name)", gives: "\(before.sum)")
            _ = try admin.query("DROP DATASET \(name)")
        }
    }

    @Test func aWorkerAnswersByFlightToWhoHasTheSecret() throws {
        let worker = cluster.processes.workers[0]
        let arguments = ["-B", "\(ClientTests.folder)/cluster/flight_worker.py", "\(worker.flightPort)", worker.dataDirectory + "/cluster.secret"]
        let result = try CommandResult.run(BuiltExecutable.python("venv-clients"), arguments)
        #expect(result.status == 0, "\(result.output)")
    }

    @Test func aWorkerOfShardsIsKilled() throws {
        for (name, fallback) in [("single", false), ("backed", true)] {
            _ = try admin.query("CREATE DATASET \(name) FROM lake.orders WITH (shard_by = 'id', shards = 3, replicas = 1, fallback = \(fallback))")
        }
        try cluster.waitForAllCopies()
        let holder = try admin.query("SELECT worker FROM leibrix.assignments WHERE dataset LIKE 'single%' GROUP BY 1 ORDER BY bool_or(dataset = 'single') LIMIT 1")
        let worker = cluster.processes.worker(try #require(holder[0].text(0, 0)))
        worker.kill()
        let question = { "SELECT count(*), sum(id), random() < 1 FROM " + $0 }
        // Its only copy is lost: an error until another worker has loaded it, never a gap.
        let lost = refusal(question("single"))
        #expect(!lost.hasPrefix("answered") || lost.contains("12497500"))
        for name in ["orders", "orders", "backed"] { #expect(try admin.query(question(name))[0].textRows == [["5000", "12497500", "t"]]) }
        try worker.start()
        try cluster.waitForAllCopies()
    }

    /// Last: from here on the tenant has a home.
    @Test func aTransactionsOwnRowsAreJoinedAtTheShards() throws {
        _ = try admin.query("CREATE TABLE chosen (id int PRIMARY KEY)")
        try cluster.waitForAllCopies()
        let results = try admin.query("BEGIN; INSERT INTO chosen SELECT id FROM people WHERE id <= 3; SELECT sum(id) FROM orders JOIN chosen USING (id); ROLLBACK")
        #expect(results[2].textRows == [["6"]])
    }
}
