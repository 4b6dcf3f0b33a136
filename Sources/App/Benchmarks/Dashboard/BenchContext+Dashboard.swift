internal import DuckDBKit
internal import Foundation
internal import Leibrix
internal import PostgresClient

extension BenchContext {
    func dashboardSample(millions: Double) throws -> SampleDashboard {
        let rows = Int(millions * 1e6 * scale)
        let sample = SampleDashboard(folder: "\(cache)/dashboard-\(rows)", rows: rows)
        try sample.write(TPCHData.database(self).connect())
        try? FileManager.default.removeItem(atPath: sample.path(ofDay: SampleDashboard.days))
        return sample
    }

    func serving<T>(_ statements: [String], _ body: (BenchServer, PostgresConnection) throws -> T) throws -> T {
        let folder = try temporaryFolder("dashboard")
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let server = try BenchServer(self, folder: folder)
        defer { server.stop() }
        let wire = try server.connect()
        for sql in statements { _ = try wire.query(sql) }
        return try body(server, wire)
    }
}
