// Resident bytes of a server that holds TPC-H, beside a process that holds it in DuckDB's own tables; and after full
// refreshes. Also what each system says that the rows take, of TPC-H and of the wide page's events.
internal import Base
internal import DuckDBKit
internal import Foundation
internal import Leibrix
internal import PostgresClient
internal import SampleDashboards
internal import ServerResources

enum MemoryBench {
    static func run(_ context: BenchContext) throws -> BenchReport {
        let data = try TPCHData(context)
        let refreshes = context.isSmall ? 3 : 10 * context.rounds
        var report = BenchReport(name: "memory", settings: context.settings + [("refreshes", "\(refreshes) of all eight tables")])
        let folder = try context.temporaryFolder("memory")
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let peer = try duckdbResident(context, folder)
        let server = try BenchServer(context, folder: folder)
        defer { server.stop() }
        let connection = try server.connect()
        _ = try server.load(folder: data.folder, tables: TPCHData.tables, connection)
        try touch(connection)
        let loaded = Double(server.child.residentBytes) / 1e6
        report.figures.append(
            BenchFigure(
                "resident, all columns read", unit: "MB", ours: loaded, peer: peer, peerName: DuckDBPeer.name,
                atMost: 0.7))
        report.figures.append(try stored("TPC-H", context, connection, peer: data.createTables))
        var first = loaded
        for number in 1...refreshes {
            for table in TPCHData.tables { _ = try connection.query("REFRESH DATASET \(table)") }
            try server.waitUntilReady(connection, TPCHData.tables)
            try touch(connection)
            if number == 1 { first = Double(server.child.residentBytes) / 1e6 }
        }
        let last = Double(server.child.residentBytes) / 1e6
        report.figures.append(BenchFigure("resident after \(refreshes) refreshes", unit: "MB", ours: last, peer: first, peerName: "after the first", atMost: 1.1))
        server.stop()
        report.figures.append(try storedEvents(context))
        return report
    }

    private static func storedEvents(_ context: BenchContext) throws -> BenchFigure {
        let rows = Int(2e6 * (context.isSmall ? context.scale : 1))
        let sample = EventSample(folder: "\(context.cache)/events-\(rows)", rows: rows)
        try sample.write(TPCHData.database(context).connect())
        return try context.serving(sample.statements) { _, wire in
            try stored("events", context, wire) { native in
                try DuckDBPeer.compress(native) { try sample.attach(to: native, as: "TABLE") }
            }
        }
    }

    /// The size of the server's datasets, beside that of the tables which `load` gives a new DuckDB.
    private static func stored(
        _ name: String, _ context: BenchContext, _ wire: PostgresConnection, peer load: (Connection) throws -> Void
    ) throws -> BenchFigure {
        let native = try Database(DatabaseConfiguration(threads: context.threads)).connect()
        try load(native)
        return BenchFigure(
            "stored rows, \(name)", unit: "MB", ours: try wire.datasetMegabytes(),
            peer: try DuckDBPeer.storedBytes(native) / 1e6, peerName: DuckDBPeer.name)
    }

    /// Reads every column of every row, so that what is mapped is resident.
    private static func touch(_ connection: PostgresConnection) throws {
        for table in TPCHData.tables { _ = try connection.query("SELECT count(*) FROM (SELECT hash(COLUMNS(*)) FROM \(table)) WHERE false OR true") }
        for table in TPCHData.tables { _ = try connection.query("SELECT max(hash(t)) FROM \(table) t") }
    }

    private static func duckdbResident(_ context: BenchContext, _ folder: String) throws -> Double {
        let text = try ChildProcess.output(
            context.executable, ["bench", "duckdb-resident", "--scale", "\(context.scale)", "--threads", "\(context.threads)", "--cache", context.cache], folder: folder)
        guard let line = text.split(separator: "\n").last(where: { $0.hasPrefix("resident ") }), let bytes = Double(line.dropFirst(9)) else {
            throw LeibrixError(.internal, "duckdb-resident said nothing", detail: text)
        }
        return bytes / 1e6
    }

    /// The peer's side, in a process of its own: loads, reads everything once, and says what is resident.
    static func residentWithDuckDB(_ context: BenchContext) throws -> Int {
        let data = try TPCHData(context)
        let connection = try Database(DatabaseConfiguration(threads: context.threads)).connect()
        try data.createTables(connection)
        for table in TPCHData.tables { _ = try connection.rows("SELECT max(hash(t)) FROM \(table) t") }
        // The server loads in other processes, so the peer is not charged for what its load has freed.
        FreeMemory.trimAllocators()
        let text = try String(contentsOfFile: "/proc/self/status", encoding: .utf8)
        let line = text.split(separator: "\n").first { $0.hasPrefix("VmRSS:") } ?? ""
        return (line.split(separator: " ").compactMap { Int($0) }.first ?? 0) * 1024
    }
}
