// What ended or falsified other clusters, done to real processes: 200,000 rows behind one gateway, and whoever asks gets all of them or an error.
import DuckDBKit
import Foundation
import PostgresClient
import Testing
import Waiting

@Suite(.serialized) struct ClusterStoryTests {
    struct Stage {
        let cluster: ClusterProcesses
        let gateway: ServerProcess
        static let rows = 200_000
        static let question = "SELECT count(*), sum(id) FROM orders"
        static let answer: [String?] = ["200000", "19999900000"]

        /// A dataset `orders`, READY; without `fallback` its source answers nobody.
        init(workers: Int, fallback: Bool, wait: String = "120s") throws {
            cluster = try ClusterProcesses(workers: workers, gateways: 1, wait: wait)
            gateway = cluster.gateways[0]
            let lake = cluster.folder.path + "/lake"
            try FileManager.default.createDirectory(atPath: lake, withIntermediateDirectories: true)
            try Database(DatabaseConfiguration(threads: 1)).connect().execute(
                "COPY (SELECT i AS id, DATE '2024-01-01' + (i % 300)::int AS day FROM range(\(Self.rows)) t(i)) TO '\(lake)/orders.parquet'")
            let admin = try gateway.connect()
            try Datasets.createCatalog(admin, name: "lake", folder: lake)
            _ = try admin.query("CREATE DATASET orders FROM lake.orders WITH (time_column = 'day', granularity = 'month', refresh = '1s', fallback = \(fallback))")
            try Datasets.waitUntilReady(admin, ["orders"])
        }

        /// nil for an error.
        func ask() throws -> [String?]? {
            do { return try gateway.connect().query(Self.question).last?.textRows.first } catch let error as ClientError {
                if case .unexpected = error { throw error }
                return nil
            }
        }

        /// Until all of it is answered again. Whatever else comes must be an error.
        func waitForAnswer() throws {
            try eventually {
                guard let answer = try ask() else { return false }
                guard answer == Self.answer else { throw HarnessError("a part was answered: \(answer)") }
                return true
            }
        }
    }

    @Test func allWorkersAreKilledInTheMiddleOfAQuery() throws {
        let stage = try Stage(workers: 2, fallback: false, wait: "10s")
        let client = try stage.gateway.connect()
        let (workers, gateway) = (stage.cluster.workers, stage.gateway)
        let killer = Thread {
            let running = "SELECT 1 FROM leibrix.queries WHERE state = 'running' AND query LIKE '%endless%' AND query NOT LIKE '%leibrix%'"
            let watcher = try? gateway.connect()
            // Either worker may have the client: the watcher looks at one of them, then both go.
            for _ in 0..<100 where (try? watcher?.query(running)[0].rows.count) != 1 { usleep(10_000) }
            for worker in workers { worker.kill() }
        }
        killer.start()
        let error = #expect(throws: ClientError.self) {
            _ = try client.query("SELECT count(*) AS endless FROM orders a, orders b, orders c WHERE a.id % 7 = b.id % 5 + c.id % 3")
        }
        #expect(error?.server != nil, "the gateway says so itself: \(String(describing: error))")
        while !killer.isFinished { usleep(1_000) }
        for worker in workers { try worker.start() }
        try stage.waitForAnswer()
    }

    @Test func everyCopyIsLost() throws {
        let stage = try Stage(workers: 2, fallback: true)
        for worker in stage.cluster.workers {
            worker.kill()
            try FileManager.default.removeItem(atPath: worker.dataDirectory)
        }
        for worker in stage.cluster.workers { try worker.start() }
        try stage.waitForAnswer()
        // What is loaded anew is not seen in part.
        for _ in 0..<50 { if let answer = try stage.ask() { #expect(answer == Stage.answer) } }
    }

    @Test func aClientThatLeavesOrCancelsLeavesNoWorkBehind() throws {
        let stage = try Stage(workers: 1, fallback: false)
        let admin = try stage.gateway.connect()
        let endless = "SELECT count(*) AS endless FROM orders a, orders b, orders c WHERE a.id % 7 = b.id % 5 + c.id % 3"
        let running = "SELECT count(*) FROM leibrix.queries WHERE state = 'running' AND query LIKE '%endless%' AND query NOT LIKE '%leibrix%'"
        func wait(_ count: String) throws { try eventually { try admin.query(running)[0].text(0, 0) == count } }
        for leaves in [true, false] {
            let client = try stage.gateway.connect()
            // A simple query whose answer is not waited for.
            let length = endless.utf8.count + 5
            try client.sendRaw([UInt8(ascii: "Q"), 0, 0, UInt8(length >> 8), UInt8(length & 0xFF)] + Array(endless.utf8) + [0])
            try wait("1")
            if leaves {
                client.abort()
            } else {
                try PostgresConnection.cancel(host: "127.0.0.1", port: stage.gateway.pgPort, processID: client.processID, secret: client.secret)
                let error = #expect(throws: ClientError.self) { _ = try client.readUntilReady() }
                #expect(error?.server?.sqlState == "57014")
            }
            try wait("0")
        }
    }

    /// Statements keep the epochs that they began with, also when these are replaced and their files are nobody else's any more.
    @Test func anEpochIsReplacedUnderARunningQuery() throws {
        let stage = try Stage(workers: 1, fallback: false)
        let reader = try stage.gateway.connect()
        _ = try reader.query("BEGIN; DECLARE c CURSOR FOR SELECT id FROM orders; FETCH 1 FROM c")
        let lake = stage.cluster.folder.path + "/lake/orders.parquet"
        let few = "SELECT i AS id, DATE '2024-01-01' AS day FROM range(7) t(i)"
        try Database(DatabaseConfiguration(threads: 1)).connect().execute("COPY (\(few)) TO '\(lake).new' (FORMAT parquet)")
        _ = unsafe rename(lake + ".new", lake)
        let admin = try stage.gateway.connect()
        try eventually { try admin.query("SELECT count(*) FROM orders")[0].text(0, 0) == "7" }
        #expect(try reader.query("FETCH ALL FROM c")[0].rows.count == Stage.rows - 1)
        _ = try reader.query("COMMIT")
    }
}
