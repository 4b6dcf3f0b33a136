// Three workers with the fixture lake in shards, for one suite.
import Foundation
import PostgresClient
import Testing
import Waiting

struct ShardedCluster: @unchecked Sendable {
    /// People, orders and events are co-located; events has keys that are NULL; depts stays whole.
    private static let shards = [
        "people": ("id", 3), "orders": ("person_id", 3), "events": ("person_id", 3), "nums": ("id", 2), "edge": ("s", 2), "types": ("c_big", 3), "nested": ("id", 2),
        "empty": ("a", 2),
    ]

    @TaskLocal static var current: ShardedCluster?

    let processes: ClusterProcesses
    let lake: FixtureLake

    init() throws {
        processes = try ClusterProcesses(workers: 3, gateways: 1)
        try FileManager.default.createDirectory(atPath: processes.folder.path + "/lake", withIntermediateDirectories: true)
        lake = try FixtureLake(folder: processes.folder.path + "/lake")
        let admin = try connect()
        try Datasets.createCatalog(admin, name: "lake", folder: lake.folder)
        for (name, options) in FixtureLake.datasets {
            let own = Self.shards[name].map { ", shard_by = '\($0)', shards = \($1)" } ?? ""
            let epochs = options.isEmpty ? "" : ", time_column = 'day', granularity = 'month'"
            _ = try admin.query("CREATE DATASET \(name) FROM lake.\(name) WITH (fallback = false\(own)\(epochs))")
        }
        try waitForAllCopies()
    }

    func connect() throws -> PostgresConnection { try processes.gateways[0].connect() }

    func waitForAllCopies() throws {
        try wait("SELECT bool_and(serving IS TRUE) FROM leibrix.assignments FULL JOIN leibrix.datasets USING (tenant, dataset)", gives: "t")
    }

    func wait(_ sql: String, gives value: String) throws {
        let admin = try connect()
        try eventually("\(sql) never gave \(value)\n\(processes.workers.map { $0.logTail(12) }.joined(separator: "\n\n"))") {
            try admin.query(sql)[0].text(0, 0) == value
        }
    }

    struct Scope: SuiteTrait, TestScoping {
        @concurrent
        func provideScope(for test: Test, testCase: Test.Case?, performing function: @concurrent @Sendable () async throws -> Void) async throws {
            try await ShardedCluster.$current.withValue(try ShardedCluster()) { try await function() }
        }
    }
}
