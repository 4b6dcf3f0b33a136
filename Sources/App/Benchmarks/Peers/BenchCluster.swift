internal import Base
internal import Foundation
internal import PostgresClient

/// One master, three workers and a gateway on loopback, with default settings.
final class BenchCluster {
    static let workerCount: Int = 3

    private(set) var workers: [ChildProcess] = []
    /// The master with its etcd, and the gateway.
    private(set) var coordinators: [ChildProcess] = []
    private var port: Int = 0

    init(_ context: BenchContext, folder: String) throws {
        let (storePort, peerPort) = (PeerPort.free(), PeerPort.free())
        func start(_ role: String, _ name: String, _ flags: [String]) throws -> (child: ChildProcess, port: Int) {
            let own = "\(folder)/\(name)"
            try FileManager.default.createDirectory(atPath: own, withIntermediateDirectories: true)
            var arguments = [role, "--cluster-store", "127.0.0.1:\(storePort)", "--http", "127.0.0.1:0"]
            arguments += ["--ready-file", "\(own)/ready"] + flags
            if role != "master" { arguments += ["--pg", "127.0.0.1:0"] }
            if role != "gateway" { arguments += ["--data", "\(own)/data", "--cluster-name", name] }
            let child = try ChildProcess(context.executable, arguments, log: "\(own)/server.log")
            return (child, try BenchServer.waitForPort(own, child, listener: role == "master" ? "http" : "pg"))
        }
        coordinators = [try start("master", "m1", ["--etcd-peers", "m1=127.0.0.1:\(peerPort)"]).child]
        for number in 1...Self.workerCount {
            workers.append(try start("worker", "w\(number)", ["--threads", "\(context.threads)"]).child)
        }
        let gateway = try start("gateway", "g1", [])
        coordinators.append(gateway.child)
        port = gateway.port
        try ConnectorsBench.wait(for: "the workers", pauseMS: 200) {
            (try? connect().firstInteger("SELECT count(*) FROM leibrix.workers")) == Self.workerCount
        }
    }

    func connect() throws -> PostgresConnection {
        try PostgresConnection(host: "127.0.0.1", port: port, user: "admin", database: "leibrix")
    }

    /// Until every replica is loaded and every home has its standby.
    static func waitUntilSettled(_ wire: PostgresConnection) throws {
        let unsettled = """
            SELECT (SELECT count(*) FROM leibrix.assignments WHERE NOT serving)
                + (SELECT count(*) FROM leibrix.homes WHERE standby IS NULL OR state <> 'serving')
            """
        try ConnectorsBench.wait(for: "replicas and standbys", pauseMS: 500) { try wire.firstInteger(unsettled) == 0 }
    }

    /// Workers are killed, since they would hand their data to each other first. The master ends its etcd.
    func stop() {
        for worker in workers { worker.stop(signal: SIGKILL) }
        for process in coordinators.reversed() { process.stop() }
    }
}
