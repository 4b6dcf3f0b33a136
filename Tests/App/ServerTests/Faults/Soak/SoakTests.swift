// Many clients at once, each doing what clients do, on every door. Whatever they do to each other's timing, somebody is answered all the while, no
// answer is wrong, and the server leaves in order. `make soak` goes on for an hour, or for LEIBRIX_SOAK_SECONDS.
import Foundation
import PostgresClient
import Testing

@Suite struct SoakTests {
    static let environment = ProcessInfo.processInfo.environment
    static let seconds = environment["LEIBRIX_SOAK_SECONDS"].flatMap(Double.init) ?? (environment["LEIBRIX_SOAK"] == nil ? 10 : 3_600)
    static let seed = environment["LEIBRIX_SEED"].flatMap(UInt64.init) ?? UInt64(Date().timeIntervalSince1970)

    @Test func somebodyIsAlwaysAnswered() throws {
        print("soak seed \(Self.seed), \(Int(Self.seconds)) s")
        let folder = TemporaryFolder("soak")
        let lake = folder.path + "/lake"
        try FileManager.default.createDirectory(atPath: lake, withIntermediateDirectories: true)
        _ = try FixtureLake(folder: lake)
        let server = try ServerProcess(dataDirectory: folder.path + "/data")
        try SoakClients.prepare(try server.connect(), lake: lake)
        let run = SoakRun(server, seed: Self.seed)
        for (name, count, visit) in SoakClients.all {
            for number in 1...count { run.start(name, number, visit) }
        }
        run.watch(seconds: Self.seconds)
        print("soak answered \(run.answered)")
        try #require(run.failures.isEmpty, "seed \(Self.seed): \(run.failures.joined(separator: "\n"))")
        #expect(try server.connect().query("SELECT sum(balance) FROM accounts")[0].text(0, 0) == "100000")
        #expect(server.stop() == 0)
    }
}
