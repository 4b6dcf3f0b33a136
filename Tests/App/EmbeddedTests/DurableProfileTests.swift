import Base
import Columnar
import Foundation
import Leibrix
import Platform
import Testing
import Waiting

private let root = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "../../..").standardized.path

@Suite(.enabled(if: Files.exists(root + "/.deps/seaweedfs/bin/weed"), "needs SeaweedFS, which micromamba installs"))
struct DurableProfileTests {
    @Test func anEmptyDirectoryIsRestoredFromTheObjectStore() async throws {
        let folder = FileManager.default.temporaryDirectory.path + "/lbx-durable-\(UUID().uuidString)"
        try Files.createDirectory(folder)
        defer { try? Files.removeTree(folder) }
        let (store, input) = (Process(), Pipe())
        store.executableURL = URL(filePath: root + "/.deps/venv-lake/bin/python")
        store.arguments = ["-B", root + "/Tests/clients/connectors/object_store.py", "-", folder]
        store.environment = ProcessInfo.processInfo.environment.merging(["PYTHONPATH": root + "/Tests/clients/support"])
        { $1 }
        store.standardInput = input
        try store.run()
        defer {
            try? input.fileHandleForWriting.close()
            store.waitUntilExit()
        }
        try await eventually(awaiting: { Files.exists(folder + "/endpoint") || !store.isRunning })
        let setKeys = { (keys: String) in try Files.replace(folder + "/keys", with: Array(keys.utf8)) }
        try setKeys("test:testtest")
        let settings = CheckpointSettings(
            url: "s3://state/app", endpoint: String(decoding: try Files.read(folder + "/endpoint"), as: UTF8.self),
            credentialsFile: folder + "/keys", interval: .seconds(3_600))
        let open = { (name: String) in
            try await Leibrix.builder().profile(.durable(directory: "\(folder)/\(name)", objectStore: settings)).build()
        }

        let first = try await open("first")
        try await first.execute("CREATE TABLE t AS SELECT 7 AS n; CREATE SOURCE s (k BIGINT)")
        try await first.execute("CREATE MATERIALIZED VIEW v AS SELECT k, count(*) AS n FROM s GROUP BY k")
        // The later checkpoints are patches.
        for last in [2_000, 10, 10] {
            try await first.execute("INSERT INTO s SELECT g FROM generate_series(1, \(last)) g")
            try await first.checkpoint()
        }
        try setKeys("test:wrong")
        try await first.execute("INSERT INTO s VALUES (1)")
        await #expect(throws: LeibrixError.self) { try await first.checkpoint() }
        await first.shutdown()

        try setKeys("test:testtest")
        let second = try await open("second")
        try await second.execute("INSERT INTO s VALUES (1)")
        let found = try await second.query("SELECT sum(v.n)::BIGINT, max(v.n), max(t.n) FROM v, t").collect()
        #expect(found.map(\.values) == [[2_021, 4, 7]])
        await second.shutdown()
    }
}
