// Files of rows that are cut off while they are served: the statement that meets the hole ends, the server does not.
import Foundation
import PostgresClient
import Testing

@Suite struct LostPageTests {
    @Test func aDatasetWhoseFileIsCutOffIsLoadedAnew() throws {
        let folder = TemporaryFolder("lost")
        let lake = folder.path + "/lake"
        try FileManager.default.createDirectory(atPath: lake, withIntermediateDirectories: true)
        _ = try FixtureLake(folder: lake)
        let server = try ServerProcess(dataDirectory: folder.path + "/data")
        let connection = try server.connect()
        try Datasets.createCatalog(connection, name: "lake", folder: lake)
        _ = try connection.query("CREATE DATASET nums FROM lake.nums")
        try Datasets.waitUntilReady(connection, ["nums"])
        // Another text each time, or an answer that is kept would do.
        func ask(_ number: Int) throws(ClientError) -> [[String?]] {
            try connection.query("SELECT count(*), sum(big), max(d), max(money) FROM nums WHERE id > \(-number)")[0].textRows
        }
        let whole = try ask(1)
        let segments = FileManager.default.enumerator(atPath: folder.path + "/data")?.compactMap { $0 as? String }.filter { $0.hasSuffix(".segment") } ?? []
        #expect(!segments.isEmpty)
        for segment in segments { #expect(unsafe truncate(folder.path + "/data/" + segment, 4_096) == 0) }
        // Each answer is whole or an error, until the dataset is whole again.
        var errors = 0
        for number in 2... {
            do throws(ClientError) {
                #expect(try ask(number) == whole)
                if errors > 0 { break }
            } catch {
                errors += 1
                #expect(error.server != nil, "\(error)")
                usleep(20_000)
            }
        }
        #expect(server.stop() == 0)
    }
}
