// What a statement costs a tenant that has a process of its own, beside one in the server's: the same table, the same client, the rounds alternating.
internal import Foundation
internal import PostgresClient
internal import Reactor

enum IsolationBench {
    static func run(_ context: BenchContext) throws -> BenchReport {
        let count = context.scale < 0.1 ? 200 : 10_000
        var report = BenchReport(name: "isolation", settings: context.settings + [("runs", "\(count), median")])
        let folder = try context.temporaryFolder("isolation")
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let (certificate, key) = ("\(folder)/cert.pem", "\(folder)/key.pem")
        try TLSContext.makeSelfSigned(commonName: "localhost", days: 2, certificateFile: certificate, keyFile: key)
        let server = try BenchServer(context, folder: folder, arguments: ["--tls-cert", certificate, "--tls-key", key])
        defer { server.stop() }
        let admin = try server.connect()
        for (tenant, isolation) in [("inside", "none"), ("apart", "process")] {
            _ = try admin.query(
                "CREATE TENANT \(tenant) WITH (isolation = '\(isolation)'); CREATE USER \(tenant) PASSWORD 'p' TENANT \(tenant); GRANT admin TO \(tenant)")
        }
        func connect(_ user: String, _ tls: TLSMode) throws -> PostgresConnection {
            try PostgresConnection(host: "127.0.0.1", port: server.port, user: user, database: "leibrix", password: "p", tls: tls)
        }
        let first = try Timing.seconds { _ = try connect("apart", .disable).query("SELECT 1") }.seconds
        report.figures.append(BenchFigure("an empty tenant's first answer", unit: "ms", ours: first * 1_000, atMost: 300))
        for user in ["inside", "apart"] {
            _ = try connect(user, .disable).query("CREATE TABLE t (k int PRIMARY KEY, v text); INSERT INTO t SELECT range, 'value ' || range FROM range(10000)")
        }
        let plain = try pair(context, count, try connect("apart", .disable), try connect("inside", .disable))
        report.figures.append(
            BenchFigure("a row by key, connection given away", unit: "us", ours: plain.apart, peer: plain.inside, peerName: "in the server", atMost: 1.05))
        let relayed = try pair(context, count, try connect("apart", .require), try connect("inside", .require))
        report.figures.append(BenchFigure("the same under TLS, relayed", unit: "us", ours: relayed.apart, peer: relayed.inside, peerName: "in the server"))
        report.figures.append(BenchFigure("a relay, above none", unit: "us", ours: relayed.apart - relayed.inside, atMost: 15))
        return report
    }

    private static func pair(
        _ context: BenchContext, _ count: Int, _ apart: PostgresConnection, _ inside: PostgresConnection
    ) throws -> (apart: Double, inside: Double) {
        var key = 0
        for connection in [apart, inside] { _ = try connection.prepare("row", "SELECT v FROM t WHERE k = $1") }
        func median(_ connection: PostgresConnection) throws -> Double {
            try Timing.medianMicros(count) {
                key = (key + 7) % 10_000
                _ = try connection.countExecution("row", ["\(key)"], binaryResults: true)
            }
        }
        var best = (apart: Double.infinity, inside: Double.infinity)
        for _ in 0...context.rounds {
            best.apart = min(best.apart, try median(apart))
            best.inside = min(best.inside, try median(inside))
        }
        return best
    }
}
