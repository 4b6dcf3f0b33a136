internal import Base
internal import DuckDBKit
internal import Foundation
internal import PostgresClient
internal import SampleDashboards

extension BenchContext {
    func dashboardSample(millions: Double) throws -> SampleDashboard {
        let rows = Int(millions * 1e6 * scale)
        let sample = SampleDashboard(folder: "\(cache)/dashboard-\(rows)", rows: rows)
        try sample.write(TPCHData.database(self).connect())
        try? FileManager.default.removeItem(atPath: sample.path(ofDay: SampleDashboard.days))
        return sample
    }

    func waitForDerivedData(_ wire: PostgresConnection) throws {
        try DerivedData.waitUntilBuilt(quietMS: isSmall ? 200 : 3_000) { try wire.query($0)[0].textRows }
    }

    func derivedMemory(_ wire: PostgresConnection, name: String, atMost: Double) throws -> BenchFigure {
        BenchFigure(
            name, unit: "MB", ours: try wire.megabytes(DerivedData.bytesQuery), peer: try wire.datasetMegabytes(),
            peerName: "the datasets", atMost: atMost)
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

extension PostgresConnection {
    func datasetMegabytes() throws -> Double { try megabytes("SELECT sum(bytes) FROM leibrix.datasets") }

    fileprivate func megabytes(_ sql: String) throws -> Double {
        guard let bytes = try query(sql)[0].text(0, 0).flatMap(Double.init) else {
            throw LeibrixError(.internal, "the server reports no size", detail: sql)
        }
        return bytes / 1e6
    }
}
