internal import Base
internal import Foundation

/// noida-db, an imitation of Kafka, from the checkout's .deps.
final class LocalBroker {
    private static var environment: String { FileManager.default.currentDirectoryPath + "/.deps/venv-connectors" }
    /// Has confluent-kafka.
    static var python: String { environment + "/bin/python" }

    let address: String
    private let child: ChildProcess

    static func requireInstalled() throws { _ = try program() }

    private static func program() throws -> String {
        guard let python = try? FileManager.default.contentsOfDirectory(atPath: environment + "/lib").first else {
            throw LeibrixError(
                .configuration, "the test broker is not installed",
                hint: "Run scripts/setup --tests, and the benchmark from the checkout.")
        }
        return "\(environment)/lib/\(python)/site-packages/noida_db/noida-db"
    }

    /// Returns when it listens.
    init(folder: String) throws {
        let (program, port, log) = (folder + "/noida-db", PeerPort.free(), folder + "/broker.log")
        try FileManager.default.copyItem(atPath: Self.program(), toPath: program)
        try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: program)
        address = "127.0.0.1:\(port)"
        child = try ChildProcess(
            program, ["start", "--only", "kafka", "--kafka-port", "\(port)", "--data-dir", folder + "/broker"], log: log
        )
        try ConnectorsBench.wait(for: "the broker") {
            try String(contentsOfFile: log, encoding: .utf8).contains("Ctrl-C")
        }
    }

    func stop() { child.stop(signal: SIGKILL) }
}
