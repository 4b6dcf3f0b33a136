// The console's logic, and clients over TLS. Tests/manifest.txt lists the client scripts that need no Swift.
import Foundation
import Testing

@Suite struct ClientTests {
    static let folder = BuiltExecutable.root + "/Tests/clients"

    private func expectAll(_ executable: String, _ arguments: [String], seconds: Double = 240) throws {
        try #require(FileManager.default.isExecutableFile(atPath: executable), "\(executable) is missing: run scripts/setup --tests")
        let result = try CommandResult.run(executable, arguments, environment: ["PYTHONDONTWRITEBYTECODE": "1"], seconds: seconds)
        let failed = result.output.split(separator: "\n").filter { !$0.hasPrefix("ok ") }.joined(separator: "\n")
        #expect(result.status == 0, "\(arguments.first ?? executable) ended with \(result.status):\n\(failed)")
        #expect(result.output.contains(" passed, 0 failed"), "\(failed)")
    }

    @Test func consoleLogic() throws {
        let result = try CommandResult.run(BuiltExecutable.root + "/scripts/console", ["test"], seconds: 240)
        #expect(result.status == 0, "\(result.output)")
    }

    /// The shell's own client, by every sslmode.
    private func expectShell(_ server: ServerProcess, _ roots: String) throws {
        func shell(_ host: String, _ options: String) throws -> CommandResult {
            try CommandResult.run(
                BuiltExecutable.leibrix, ["sql", "postgresql://admin@\(host):\(server.pgPort)/leibrix?\(options)", "-c", "SELECT 'in' || 'side'"])
        }
        for (host, options) in [
            ("127.0.0.1", "sslmode=disable"), ("127.0.0.1", "sslmode=prefer"), ("127.0.0.1", "sslmode=require"),
            ("localhost", "sslmode=verify-full&sslrootcert=\(roots)"), ("127.0.0.1", "sslmode=verify-full&sslrootcert=\(roots)"),
        ] {
            let result = try shell(host, options)
            #expect(result.status == 0 && result.output.contains("inside"), "\(options): \(result.output)")
        }
        // Nobody known has signed it.
        #expect(try shell("localhost", "sslmode=verify-full").status != 0)
        #expect(try shell("localhost", "sslmode=perhaps").status != 0)
    }

    /// A server of its own: users and passwords would disturb the others.
    @Test func security() throws {
        let folder = TemporaryFolder("security")
        let made = try CommandResult.run("/usr/bin/openssl", [
            "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", "/CN=localhost", "-addext", "subjectAltName=DNS:localhost,IP:127.0.0.1", "-keyout", "\(folder.path)/key.pem", "-out", "\(folder.path)/cert.pem",
        ])
        try #require(made.status == 0, "\(made.output)")
        let server = try ServerProcess(
            dataDirectory: folder.path + "/data", arguments: ["--tls-cert", "\(folder.path)/cert.pem", "--tls-key", "\(folder.path)/key.pem"])
        try expectShell(server, folder.path + "/cert.pem")
        try expectAll(BuiltExecutable.python("venv-clients"), ["\(Self.folder)/server/security_client.py", "\(server.pgPort)", "plaintext"])
        #expect(server.stop() == 0)
    }
}
