// A process that must end does so at once: clients hear of it, and the next start finds the data and the ports free while the last words are written.
import Foundation
import PostgresClient
import Testing

@Suite struct ProcessEndTests {
    @Test func clientsAndTheNextStartDoNotWaitForTheBacktrace() throws {
        let folder = TemporaryFolder("end")
        let server = try ServerProcess(dataDirectory: folder.path + "/data")
        let connection = try server.connect()
        _ = try connection.query("CREATE TABLE t (id int PRIMARY KEY)")
        _ = try connection.query("INSERT INTO t VALUES (1), (2)")
        let waiting = try server.connect()
        let sql = "SELECT count(*) FROM range(100000000000) a(i) WHERE hash(i) % 3 = 0"
        let length = UInt32(sql.utf8.count + 5)
        try waiting.sendRaw([UInt8(ascii: "Q")] + (0..<4).map { UInt8(truncatingIfNeeded: length >> (24 - 8 * UInt32($0))) } + Array(sql.utf8) + [0])
        _ = Foundation.kill(server.processID, SIGSEGV)
        for client in [connection, waiting] {
            // The connection is closed, not left to a timeout.
            let error = #expect(throws: ClientError.self) { try client.readUntilReady() }
            #expect(error?.server == nil)
            #expect(error?.description.contains("temporarily") == false, "\(String(describing: error))")
        }
        server.waitUntilExit()
        try server.start()
        #expect(try server.connect().query("SELECT count(*) FROM t")[0].text(0, 0) == "2")
        #expect(server.stop() == 0)
    }
}
