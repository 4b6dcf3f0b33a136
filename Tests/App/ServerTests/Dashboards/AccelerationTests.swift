// The result cache, partial aggregates and rollups of a real server, judged by the same queries with acceleration off.
import Foundation
import PostgresClient
import Testing

@Suite struct AccelerationTests {
    @Test(
        arguments: scriptCases([
            "cache_stories.py", "rollup_stories.py", "bounded_stories.py", "worker_stories.py", "random_sequences.py",
            "eviction_stories.py", "tutorial.py", "kernel_sequences.py", "index_stories.py", "check_stories.py",
            "table_sequences.py", "plan_reuse.py", "join_sequences.py", "level_sequences.py", "spread_joins.py",
        ]))
    func script(_ name: String) throws {
        let folder = TemporaryFolder("dashboards")
        let arguments = ["-B", "\(ClientTests.folder)/dashboards/\(name)", BuiltExecutable.leibrix, folder.path]
        let result = try CommandResult.run(BuiltExecutable.python("venv-lake"), arguments, seconds: 850)
        #expect(result.status == 0 && result.output.contains(" passed, 0 failed"), "\(result.output)")
    }

    @Test(.enabled(if: PostgresServer.isInstalled, "PostgreSQL 15 is not installed"))
    func numericSums() throws { try script("numeric_sums.py") }

    /// Each query of the dataset logic files, when it is new and when it is repeated.
    @Test func explainRouteAgreesWithTheLog() throws {
        let session = try SharedServer.get().server.connect()
        let last =
            "SELECT route FROM leibrix.queries WHERE session = pg_backend_pid() AND snapshot IS NOT NULL ORDER BY query_id"
        var seen: [String?] = []
        for name in try FileManager.default.contentsOfDirectory(atPath: SLTTests.folder + "/datasets").sorted() {
            let path = "\(SLTTests.folder)/datasets/\(name)"
            var told: [String?] = []
            for record in try SLTFile(path: path, text: String(contentsOfFile: path, encoding: .utf8)).records {
                guard case .query = record.kind else { continue }
                for _ in 0..<2 {
                    let report = try session.query("EXPLAIN ROUTE " + record.sql)[0].textRows
                    _ = try session.query(record.sql)
                    if report.contains(where: { $0[0] == "source snapshot" }) { told.append(report[0][1]) }
                }
            }
            #expect(try session.query(last)[0].textRows.suffix(told.count).map { $0[0] } == told, "\(name)")
            seen += told
        }
        #expect(seen.count > 200 && Set(seen).isSuperset(of: ["local", "cache"]))
    }
}
