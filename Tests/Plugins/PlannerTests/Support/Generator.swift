// Runs a script of Generators/. They are Python because benchmarks and servers' tests share their statements.
import Foundation
import Platform
import Testing

enum Generator {
    private static let folder = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent().path
    private static let python = folder + "/../../../.deps/venv-clients/bin/python"
    static var isInstalled: Bool { Files.exists(python) }

    static func output<Output: Decodable>(
        _ type: Output.Type, of script: String, _ name: String, count: Int
    ) throws -> Output {
        let file = "/tmp/leibrix-generated-\(Random.integer(UInt64.self)).json"
        defer { try? Files.removeTree(file) }
        let process = Process()
        process.executableURL = URL(filePath: python)
        process.arguments = ["-B", "\(folder)/Generators/\(script)", name, "\(Seeded.seed)", "\(count)", file]
        try process.run()
        process.waitUntilExit()
        try #require(process.terminationStatus == 0, "\(script) failed")
        return try JSONDecoder().decode(type, from: Data(contentsOf: URL(filePath: file)))
    }
}
