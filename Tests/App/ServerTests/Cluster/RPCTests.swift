// gRPC by a client made of grpcio: at a server that is alone, and at a cluster's master.
import Foundation
import Testing

@Suite(.serialized) struct RPCTests {
    private func expectAll(_ server: ServerProcess, _ role: String) throws {
        let folder = TemporaryFolder("lake")
        _ = try FixtureLake(folder: folder.path)
        let arguments = ["\(ClientTests.folder)/drivers/grpc_client.py", "\(server.rpcPort)", folder.path, role]
        let result = try CommandResult.run(BuiltExecutable.python("venv-grpc"), arguments, environment: ["PYTHONDONTWRITEBYTECODE": "1"])
        #expect(result.status == 0 && result.output.contains(" passed, 0 failed"), "\(result.output)\n\(server.logTail())")
    }

    /// Of a server or gateway that has the fixture lake's datasets.
    static func expectFlight(_ server: ServerProcess, _ lake: FixtureLake) throws {
        let arguments = ["-B", "\(ClientTests.folder)/drivers/flight_client.py", "\(server.flightPort)", "\(server.pgPort)", lake.folder, BuiltExecutable.extensions]
        let result = try CommandResult.run(BuiltExecutable.python("venv-clients"), arguments)
        #expect(result.status == 0 && result.output.contains(" passed, 0 failed"), "\(result.output)")
    }

    @Test func aServerAnswersByFlight() throws { try Self.expectFlight(SharedServer.get().server, SharedServer.get().lake) }

    @Test func aServerIsManaged() throws {
        let folder = TemporaryFolder("rpc")
        let server = try ServerProcess(dataDirectory: folder.path + "/data", arguments: ["--rpc", "127.0.0.1:0"])
        try expectAll(server, "serve")
        #expect(server.stop() == 0)
    }

    /// In plain text, and with certificates between the cluster's processes.
    @Test(arguments: [false, true]) func aClusterIsManagedAtItsMasters(isEncrypted: Bool) throws {
        let cluster = try ClusterProcesses(workers: 1, isEncrypted: isEncrypted)
        try expectAll(cluster.master, "master")
    }

    /// What the program knows of proto/ is what is there.
    @Test func descriptorsAreThoseOfTheFiles() throws {
        let result = try CommandResult.run(BuiltExecutable.python("venv-grpc"), [BuiltExecutable.root + "/scripts/protos", "--check"])
        #expect(result.status == 0, "\(result.output)")
    }
}
