// A workload of benchmarks/applications, as Workloads/export.py writes it.
import Foundation
import Platform
import Testing

struct Workload: Decodable {
    struct Relation: Decodable {
        let name: String
        let sql: String
        let time: String?
    }

    struct Spelling: Decodable {
        let name: String
        let sql: String
        let views: [Relation]
    }

    struct Statement: Decodable {
        let name: String
        let sql: String
        let spellings: [Spelling]
    }

    let intermediates: [String]
    let datasets: [Relation]
    let views: [Relation]
    /// Conditions by dataset.
    let policies: [String: String]
    let statements: [Statement]
}

extension Workload {
    private static let folder = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent().path
    private static let python = folder + "/../../../.deps/venv-clients/bin/python"
    static var hasPython: Bool { Files.exists(python) }

    /// With up to so many spellings of each statement.
    init(_ name: String, spellings: Int) throws {
        let file = "/tmp/leibrix-workload-\(Random.integer(UInt64.self)).json"
        defer { try? Files.removeTree(file) }
        let process = Process()
        process.executableURL = URL(filePath: Self.python)
        process.arguments = ["-B", Self.folder + "/Workloads/export.py", name, "\(Seeded.seed)", "\(spellings)", file]
        try process.run()
        process.waitUntilExit()
        try #require(process.terminationStatus == 0, "export.py failed")
        self = try JSONDecoder().decode(Self.self, from: Data(contentsOf: URL(filePath: file)))
    }

    func publish(to instance: Instance) throws {
        for statement in intermediates { try instance.stage(statement) }
        for dataset in datasets {
            let epochRows = dataset.time == nil ? 100_000 : 1_000
            try instance.publish(dataset: dataset.name, timeColumn: dataset.time, epochRows: epochRows, dataset.sql)
        }
        for view in views + statements.flatMap(\.spellings).flatMap(\.views) {
            try instance.publish(view: view.name, view.sql)
        }
    }
}
