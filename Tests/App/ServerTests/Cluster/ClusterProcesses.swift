// A small real cluster: a master with a member of etcd, workers and gateways, each a process on loopback.
import Foundation
import PostgresClient
import Waiting

final class ClusterProcesses {
    let folder = TemporaryFolder("cluster")
    let master: ServerProcess
    let workers: [ServerProcess]
    let gateways: [ServerProcess]
    private let store: [String]

    /// `isEncrypted`: all speak TLS among each other, by one certificate.
    init(workers count: Int, gateways gatewayCount: Int = 0, isEncrypted: Bool = false, wait: String = "120s") throws {
        let (first, peer) = (freePort(), freePort())
        let path = folder.path
        var store = ["--cluster-store", "127.0.0.1:\(first)", "--reactors", "1"]
        if isEncrypted {
            let made = try CommandResult.run(
                "/usr/bin/openssl",
                [
                    "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", "/CN=cluster", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout",
                    path + "/key.pem", "-out", path + "/cert.pem",
                ])
            guard made.status == 0 else { throw HarnessError(made.output) }
            store += ["--cluster-ca", path + "/cert.pem", "--cluster-cert", path + "/cert.pem", "--cluster-key", path + "/key.pem"]
        }
        self.store = store
        master = try ServerProcess(
            dataDirectory: path + "/m1",
            arguments: store + [
                "--cluster-name", "m1", "--cluster-lease", "3s", "--cluster-patience", "3s", "--etcd-peers",
                "m1=127.0.0.1:\(peer)", "--rpc", "127.0.0.1:0",
            ],
            role: "master")
        workers = try (1...count).map { number in
            try ServerProcess(
                dataDirectory: path + "/w\(number)",
                arguments: store + ["--cluster-name", "w\(number)", "--cluster-lease", "3s", "--threads", "2", "--memory", "512MB", "--dataset-memory", "512MB"]
                    + ["--cluster-exchange", "16MB", "--flight", "127.0.0.1:0"],
                role: "worker")
        }
        gateways = try (0..<gatewayCount).map { number in
            try ServerProcess(dataDirectory: path + "/g\(number)", arguments: store + ["--cluster-wait", wait, "--flight", "127.0.0.1:0"], role: "gateway")
        }
    }

    /// `leibrix cluster` with these words.
    func command(_ words: String...) throws -> CommandResult { try CommandResult.run(BuiltExecutable.leibrix, ["cluster"] + words + store) }

    var storeAddress: String { store[1] }

    func worker(_ name: String) -> ServerProcess { workers[(Int(name.dropFirst()) ?? 0) - 1] }

    /// Until a table of `leibrix cluster status` has such a row.
    @discardableResult
    func wait(in table: String, for matches: ([String]) -> Bool) throws -> [String] {
        let deadline = Date().addingTimeInterval(180)
        while true {
            let status = try command("status").output
            let rows = status.components(separatedBy: "\n").drop { $0 != table }.dropFirst(2).prefix { $0.hasPrefix(" ") }
            if let row = rows.map({ $0.split(separator: " ").map(String.init) }).first(where: matches) { return row }
            guard Date() < deadline else { throw HarnessError("no such row in \(table):\n\(status)\n\(workers.map { $0.logTail(12) }.joined(separator: "\n\n"))") }
            usleep(200_000)
        }
    }

    /// A statement, or else a body for this path, by HTTP at the first gateway: the answer, and its status in a last line.
    func post(_ text: String, to path: String = "/query", as user: String? = nil) throws -> String {
        let (body, type) = path == "/query" ? ("{\"sql\": \"\(text)\"}", "json") : (text, "x-ndjson")
        let arguments = ["-sS", "--noproxy", "*", "-w", "%{http_code}", "-H", "Content-Type: application/\(type)", "-d", body] + (user.map { ["-u", $0] } ?? [])
        return try CommandResult.run("/usr/bin/curl", arguments + ["http://127.0.0.1:\(gateways[0].httpPort)\(path)"]).output
    }

    deinit { for process in gateways + workers + [master] { process.kill() } }
}
