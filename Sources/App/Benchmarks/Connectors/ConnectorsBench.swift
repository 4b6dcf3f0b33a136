internal import Base
internal import Foundation
internal import PostgresClient

enum ConnectorsBench {
    static func run(_ context: BenchContext) throws -> BenchReport {
        let peers = [("broker", "noida-db"), ("PostgreSQL", LocalPostgres.settings)]
        var report = BenchReport(name: "connectors", settings: context.settings + peers)
        let folder = try context.temporaryFolder("connectors")
        defer { try? FileManager.default.removeItem(atPath: folder) }
        report.figures += try KafkaBench(context, folder: folder).figures()
        report.figures += try MirrorBench(context, folder: folder).figures()
        return report
    }

    /// Polls for up to two minutes, and returns the seconds it took.
    @discardableResult
    static func wait(for what: String, pauseMS: UInt32 = 20, until condition: () throws -> Bool) throws -> Double {
        let deadline = Date().addingTimeInterval(120)
        return try Timing.seconds {
            while try !condition() {
                guard Date() < deadline else { throw LeibrixError(.internal, "timed out waiting for \(what)") }
                usleep(pauseMS * 1_000)
            }
        }.seconds
    }
}

extension PostgresConnection {
    /// The first value of a result; 0 without one.
    func firstInteger(_ sql: String) throws -> Int { try query(sql)[0].textRows.first?[0].flatMap { Int($0) } ?? 0 }
}
