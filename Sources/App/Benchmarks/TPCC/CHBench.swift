// CH-benCHmark over the wire beside PostgreSQL 15: TPC-C's terminals write while one connection asks the 22 questions over and over, on the same
// rows. Before that, both servers must answer alike; afterwards TPC-C's conditions must hold on both.
internal import Base
internal import Foundation
internal import PostgresClient
internal import TPCCWorkload

enum CHBench {
    private struct Side {
        var newOrders = 0
        var latencies: [Double] = []
        /// Answers, and the seconds they took.
        var answers = (count: 0, seconds: 0.0)
    }

    static func run(_ context: BenchContext) throws -> BenchReport {
        let scale = TPCCScale.of(context.scale)
        let (terminals, seconds) = context.scale < 0.1 ? (2, 1.0) : (8, 30.0)
        let settings = context.settings + [
            ("warehouses", "\(scale.warehouses)"), ("terminals", "\(terminals)"), ("analysts", "1"), ("seconds", "\(seconds)"),
            ("PostgreSQL", LocalPostgres.durableSettings),
        ]
        var report = BenchReport(name: "ch", settings: settings)
        let folder = try context.temporaryFolder("ch")
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let server = try BenchServer(context, folder: folder, arguments: ["--extensions", context.extensions])
        defer { server.stop() }
        let postgres = try LocalPostgres(context, isDurable: true)
        let connects: [@Sendable () throws -> PostgresConnection] = [
            { [port = server.port] in try PostgresConnection(host: "127.0.0.1", port: port, user: "admin", database: "leibrix") },
            { [port = postgres.port] in try PostgresConnection(host: "127.0.0.1", port: port, user: "admin", database: "postgres") },
        ]
        for (side, connect) in connects.enumerated() {
            context.progress("ch: loading \(scale.warehouses) warehouses into \(side == 0 ? "Leibrix" : "PostgreSQL")")
            let connection = try connect()
            for sql in CHQueries.tables(scale) { _ = try connection.query(sql) }
            try TPCCBench.load(connection, scale, isPeer: side == 1)
        }
        report.figures += try compare(context, scale, connects[0](), connects[1]())
        var sides: [Side] = []
        for connect in connects {
            let questions = CHQueries.all(scale)
            let analyst = try Companion(connect()) { connection, number in _ = try connection.count(questions[number % questions.count].1) }
            let outcome = try TPCCBench.measure(connect, scale, terminals, seconds, seed: 1)
            sides.append(Side(newOrders: outcome.newOrders, latencies: outcome.latencies, answers: try analyst.stop()))
        }
        for connect in connects { try TPCCBench.checkConditions(connect()) }
        report.figures += figures(sides[0], sides[1], seconds)
        return report
    }

    /// Each question once on both, on the first rows: the answers must agree.
    private static func compare(
        _ context: BenchContext, _ scale: TPCCScale, _ ours: PostgresConnection, _ theirs: PostgresConnection
    ) throws -> [BenchFigure] {
        defer {
            ours.close()
            theirs.close()
        }
        var ratios: [Double] = []
        var figures: [BenchFigure] = []
        for (number, sql) in CHQueries.all(scale) {
            let mine = try Timing.seconds { try ours.query(sql)[0].textRows }
            let peer = try Timing.seconds { try theirs.query(sql)[0].textRows }
            try TPCHBench.expectEqual(number, mine.value, peer.value)
            ratios.append(mine.seconds / peer.seconds)
            figures.append(BenchFigure("question \(number), alone", unit: "ms", ours: mine.seconds * 1000, peer: peer.seconds * 1000, peerName: "PostgreSQL 15"))
        }
        return figures + [BenchFigure("geometric mean, alone", unit: "", ours: TPCHBench.geometricMean(ratios), atMost: 1)]
    }

    private static func figures(_ ours: Side, _ theirs: Side, _ seconds: Double) -> [BenchFigure] {
        func hourly(_ side: Side) -> Double { side.answers.seconds == 0 ? 0 : Double(side.answers.count) / side.answers.seconds * 3600 }
        let perMinute = 60 / seconds
        return [
            BenchFigure(
                "new orders a minute, questions beside", unit: "tpmC", ours: Double(ours.newOrders) * perMinute, peer: Double(theirs.newOrders) * perMinute,
                peerName: "PostgreSQL 15", atLeast: 1),
            BenchFigure("answers an hour, orders beside", unit: "QphH", ours: hourly(ours), peer: hourly(theirs), peerName: "PostgreSQL 15", atLeast: 1),
            BenchFigure(
                "new order, 99th", unit: "ms", ours: Timing.quantile(ours.latencies, 0.99), peer: Timing.quantile(theirs.latencies, 0.99),
                peerName: "PostgreSQL 15"),
            BenchFigure("consistency conditions breached", unit: "", ours: 0, atMost: 0),
        ]
    }
}
