import Base
import Catalog
import Columnar
import DuckDBKit
import Foundation
import Platform
import Testing

@testable import DatasetEngine

/// A server of Arrow Flight SQL over a DuckDB of its own, or another script of Support, on a free port, ended with the object.
private final class FlightServer {
    let port: Int
    private let server = Process()
    private let input = Pipe()
    private let output = Pipe()

    init(_ script: String = "flight_sql.py", _ arguments: [String] = [":memory:", "0"]) throws {
        server.executableURL = URL(filePath: Lake.venv)
        server.arguments = [packageRoot + "/Tests/Datasets/DatasetEngineTests/Support/" + script] + arguments
        server.standardInput = input
        server.standardOutput = output
        try server.run()
        port = Int(Self.line(output)) ?? 0
    }

    private static func line(_ pipe: Pipe) -> String {
        var text = ""
        while let byte = try? pipe.fileHandleForReading.read(upToCount: 1), let first = byte.first, first != 10 { text.append(Character(UnicodeScalar(first))) }
        return text
    }

    /// One statement, on one line.
    func run(_ sql: String) throws {
        try input.fileHandleForWriting.write(contentsOf: Data((sql + "\n").utf8))
        #expect(Self.line(output) == "ok")
    }

    deinit {
        kill(server.processIdentifier, SIGKILL)
        server.waitUntilExit()
    }
}

@Suite(.enabled(if: Lake.hasPython && Files.exists(packageRoot + "/.deps/duckdb/extensions/libadbc_driver_flightsql.so"), "needs scripts/setup --tests"))
struct FlightTests {
    private func options(_ server: FlightServer, password: String = "secret") -> [SpecOption] {
        [SpecOption("uri", .string("grpc://127.0.0.1:\(server.port)")), SpecOption("user", "reader"), SpecOption("password", .string(password))]
    }

    @Test func aTableIsServedAndFollowed() async throws {
        let server = try FlightServer()
        try server.run(
            "CREATE TABLE sales AS SELECT i AS id, DATE '2024-01-01' + (i % 90)::INT AS day, 'n' || i AS name, (i / 4)::DECIMAL(12, 2) AS price, [i] AS l FROM range(20000) t(i)"
        )
        let bench = try await Bench(Folder())
        try await bench.createCatalog("flightsql", options(server))
        #expect(try await bench.engine.tables(tenant: "default", catalog: "lake") == [["main", "sales"]])
        try await bench.create("sales", from: ["main", "sales"], ["time_column": "day", "granularity": "month"])
        let sums = "SELECT count(*), sum(id), sum(price)::VARCHAR, count(DISTINCT name), sum(l[1]), max(day)::VARCHAR FROM sales"
        #expect(try bench.rows(sums) == [[20_000, .hugeInt(199_990_000), "49997500.00", 20_000, .hugeInt(199_990_000), "2024-03-30"]])
        try server.run("DELETE FROM sales WHERE id >= 10")
        try await bench.refresh("sales")
        #expect(try bench.rows("SELECT count(*), sum(id) FROM sales") == [[10, .hugeInt(45)]])
    }

    @Test func refusalsNameWhatIsWrong() async throws {
        let server = try FlightServer()
        let bench = try await Bench(Folder())
        let wrong = await failure { try await bench.createCatalog("flightsql", options(server, password: "guess")) }
        #expect(wrong?.code == .sourceUnavailable && wrong?.description.contains("guess") == false)
        try await bench.createCatalog("flightsql", options(server))
        #expect(await failure { try await bench.create("t", from: ["main", "nothing"]) }?.code == .undefinedSourceTable)
    }

    /// The two servers have the same rows but for one column, which tells the way that they came.
    @Test(.enabled(if: MariaDBServer.isInstalled)) func starRocksIsReadByFlightWhereItIsOffered() async throws {
        let (flight, mysql) = (try FlightServer(), try MariaDBServer())
        let frontend = try FlightServer("frontend.py", ["\(mysql.port)"])
        defer { withExtendedLifetime((flight, mysql, frontend)) {} }
        try flight.run("CREATE SCHEMA shop; CREATE TABLE shop.t AS SELECT 'columns' AS way, 1 AS id, 1.50 AS price, true AS ok, '2024-01-02 03:04:05' AS seen")
        try mysql.run(
            """
            CREATE TABLE t (way TEXT, id BIGINT, price DECIMAL(9,2), ok BOOLEAN, seen DATETIME); INSERT INTO t VALUES ('text', 1, 1.5, 1, '2024-01-02 03:04:05');
            CREATE TABLE config (name TEXT, aliases TEXT, value TEXT); INSERT INTO config VALUES ('arrow_flight_port', '[]', '-1');
            CREATE USER reader@'127.0.0.1' IDENTIFIED BY 'secret'; GRANT SELECT ON shop.* TO reader@'127.0.0.1'
            """)
        let bench = try await Bench(Folder())
        func create(_ name: String, port: Int, _ more: [SpecOption] = [], mode: String = "disabled") async throws {
            let uri = "mysql://reader:secret@127.0.0.1:\(port)/shop?ssl-mode=\(mode)"
            let options = [SpecOption("type", "starrocks"), SpecOption("uri", .string(uri))]
            try await bench.engine.createCatalog(tenant: "default", name: name, options: options + more)
            try await bench.engine.createDataset(tenant: "default", name: name, source: [name, "t"], options: [], wait: true)
        }
        try await create("offered", port: frontend.port)
        let asText = try bench.rows("FROM offered")[0]
        let asColumns = ["columns"] + asText.dropFirst()
        try mysql.run("UPDATE config SET value = '\(flight.port)'")
        try await bench.refresh("offered")
        try await create("told", port: mysql.port, [SpecOption("flight_port", .integer(Int64(flight.port)))])
        try await create("declined", port: frontend.port, [SpecOption("flight_port", .integer(0))])
        #expect(asText[0] == "text")
        #expect(try ["offered", "told", "declined"].map { try bench.rows("FROM \($0)")[0] } == [asColumns, asColumns, asText])
        // The Flight server has no TLS, and gets the password only on request.
        try await create("careful", port: frontend.port, mode: "preferred")
        #expect(try bench.rows("FROM careful") == [asText])
        let told = [SpecOption("flight_port", .integer(Int64(flight.port)))]
        let refusal = await failure { try await create("refused", port: mysql.port, told, mode: "preferred") }
        #expect(refusal?.hint?.contains("sslmode") == true)
        try flight.run("DROP TABLE shop.t")
        try await bench.refresh("offered")
        #expect(try bench.rows("FROM offered") == [asText])
        #expect(await failure { try await bench.refresh("told") }?.hint?.contains("flight_port") == true)
    }
}
