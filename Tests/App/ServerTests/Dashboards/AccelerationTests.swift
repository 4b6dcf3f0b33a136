// The routes of a real server. The scripts in Tests/clients/dashboards test acceleration's answers.
import Foundation
import PostgresClient
import Testing

@Suite struct AccelerationTests {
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
