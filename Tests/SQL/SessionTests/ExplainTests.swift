// What EXPLAIN shows: one tree of operators, as text and as the JSON that PostgreSQL's plan viewers read.
import Base
import Columnar
import Session
import Testing

@Suite struct ExplainTests {
    private func filled() async throws -> SQLSession {
        let session = try Fixture().session()
        try await session.run("CREATE TABLE t (id INTEGER PRIMARY KEY, n INTEGER, v VARCHAR, tags VARCHAR[])")
        try await session.run("INSERT INTO t SELECT i, i % 7, 'v' || i, [i::VARCHAR, NULL] FROM range(1, 3001) r(i)")
        return session
    }

    private func lines(_ session: SQLSession, _ sql: String) async throws -> [String] {
        try await session.run(sql).map { row in
            if case .string(let text) = row[0] { text } else { "" }
        }
    }

    private func plan(_ session: SQLSession, _ sql: String) async throws -> JSON {
        let json = try JSON.parse(try await lines(session, sql).joined(separator: "\n"))
        return try #require(json.array?.first)
    }

    @Test func aTreeOfOperators() async throws {
        let session = try await filled()
        let sql = "SELECT n, count(*) FROM t WHERE id > 100 GROUP BY n ORDER BY 2 DESC LIMIT 2"
        let lines = try await lines(session, "EXPLAIN (COSTS off) " + sql)
        #expect(lines.first == "Top-N Sort")
        #expect(lines.contains { $0.hasSuffix("->  HashAggregate") })
        #expect(lines.contains { $0.hasSuffix("Group Key: n") }, "\(lines)")
        #expect(lines.last { $0.contains("->") }?.hasSuffix("->  Columnar Scan on t") == true, "\(lines)")
        #expect(lines.contains { $0.hasSuffix("Filter: (id>100)") })
        #expect(!lines.joined().contains("__internal_"))
        let run = try await self.lines(session, "EXPLAIN ANALYZE " + sql)
        #expect(run.contains { $0.contains("Columnar Scan on t") && $0.contains("actual rows=2900") }, "\(run)")
        #expect(run.last?.hasPrefix("Execution Time: ") == true)
        #expect(try await self.lines(session, "EXPLAIN (ANALYZE, SUMMARY off, TIMING off) " + sql).allSatisfy { !$0.contains("Time:") && !$0.contains("time=") })
    }

    @Test func asYAMLAndXML() async throws {
        let session = try await filled()
        let yaml = try await lines(session, "EXPLAIN (FORMAT yaml) UPDATE t SET n = 0 WHERE v = 'a<b'").joined()
        #expect(yaml.hasPrefix("- Plan: \n    Node Type: \"Update\"\n") && yaml.contains("\n    Plans: \n      - Node Type: "), "\(yaml)")
        let xml = try await lines(session, "EXPLAIN (FORMAT XML) SELECT * FROM t WHERE v < 'v7'").joined()
        #expect(xml.contains("\n  <Query>\n    <Plan>\n      <Node-Type>") && xml.contains("&lt;") && xml.hasSuffix("</Query>\n</explain>"), "\(xml)")
    }

    @Test func asJSON() async throws {
        let session = try await filled()
        let joined = try await plan(session, "EXPLAIN (ANALYZE, FORMAT json) SELECT a.v FROM t a LEFT JOIN t b ON a.id = b.n")
        #expect(joined["Plan"]?["Node Type"] == "Hash Left Join" || joined["Plan"]?["Node Type"] == "Hash Right Join", "\(joined)")
        #expect(joined["Plan"]?["Plans"]?.array?.count == 2)
        #expect(joined["Plan"]?["Plans"]?.array?.allSatisfy { $0["Relation Name"] == "t" } == true)
        #expect(joined["Execution Time"]?.double != nil)
        let point = try await plan(session, "EXPLAIN (FORMAT json) SELECT * FROM t WHERE id = 7")
        #expect(point["Plan"]?["Node Type"] == "Learned Index Scan")
        #expect(point["Plan"]?["Index Name"] == "t_pkey")
        let change = try await plan(session, "EXPLAIN (FORMAT json) UPDATE t SET n = 0 WHERE v = 'v7'")
        #expect(change["Plan"]?["Node Type"] == "Update")
        #expect(change["Plan"]?["Plans"]?.array?.isEmpty == false)
    }

    /// Rows with lists are the index's, too.
    @Test func listsByKey() async throws {
        let session = try await filled()
        #expect(try await session.run("SELECT id, tags FROM t WHERE id IN (5, 6) ORDER BY id") == [[5, .list(["5", .null])], [6, .list(["6", .null])]])
        #expect(try await lines(session, "EXPLAIN SELECT * FROM t WHERE id = 5").first?.hasPrefix("Learned Index Scan using t_pkey") == true)
        try await session.run("UPDATE t SET tags = NULL WHERE id = 5")
        #expect(try await session.run("SELECT tags FROM t WHERE id = 5") == [[.null]])
        #expect(try await session.run("SELECT tags FROM t WHERE id = 0") == [])
    }

    @Test(arguments: ["EXPLAIN (WAL) SELECT 1", "EXPLAIN (NOPE) SELECT 1", "EXPLAIN (FORMAT csv) SELECT 1"])
    func refusals(_ sql: String) async throws {
        let error = await (try Fixture(rows: 3).session()).failure(sql)
        #expect(error?.hint != nil && error?.position != nil)
    }
}
