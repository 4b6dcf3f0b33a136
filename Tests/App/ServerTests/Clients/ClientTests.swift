// Real drivers against the shared server: each script runs its named checks, prints them, and exits 0 when all held.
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

    private func port() throws -> String { String(try SharedServer.get().server.pgPort) }

    @Test(arguments: [
        ("venv-clients", "drivers/psycopg3_client.py"), ("venv-clients", "drivers/asyncpg_client.py"), ("venv-clients", "drivers/pg8000_client.py"),
        ("venv-clients", "drivers/sqlalchemy_client.py"), ("venv-sa14", "drivers/sqlalchemy_client.py"), ("venv-clients", "drivers/adbc_client.py"),
    ])
    func python(environment: String, script: String) throws {
        try expectAll(BuiltExecutable.python(environment), ["\(Self.folder)/\(script)", try port()])
    }

    @Test func rest() throws {
        let server = try SharedServer.get().server
        try expectAll(BuiltExecutable.python("venv-clients"), ["\(Self.folder)/drivers/rest_client.py", "\(server.httpPort)"])
    }

    /// Each starts servers of its own.
    @Test(arguments: ["http_api", "tokens", "tracing", "workspace", "page_tokens"]) func web(script: String) throws {
        let folder = TemporaryFolder("web")
        let arguments = ["\(Self.folder)/web/\(script).py", BuiltExecutable.leibrix, folder.path]
        try expectAll(BuiltExecutable.python("venv-http"), arguments, seconds: 900)
    }

    @Test func consoleLogic() throws {
        let result = try CommandResult.run(BuiltExecutable.root + "/scripts/console", ["test"], seconds: 240)
        #expect(result.status == 0, "\(result.output)")
    }

    /// Tables as others write them, and what becomes of them in a year, each held to what its writer reads.
    @Test(arguments: ["sources/lake_kinds.py", "sources/lake_rare.py", "sources/lake_year.py"]) func lakes(script: String) throws {
        let folder = TemporaryFolder("lakes")
        try expectAll(BuiltExecutable.python("venv-lake"), ["\(Self.folder)/\(script)", try port(), folder.path], seconds: 900)
    }

    @Test(arguments: ["dataset_dialect", "dataset_access", "access_changes", "planning_races", "packed_segments"])
    func datasets(script: String) throws {
        let folder = TemporaryFolder("datasets")
        let arguments = ["\(Self.folder)/datasets/\(script).py", BuiltExecutable.leibrix, folder.path]
        try expectAll(BuiltExecutable.python("venv-lake"), arguments, seconds: 900)
    }

    @Test(.enabled(if: PostgresServer.isInstalled, "PostgreSQL 15 is not installed"))
    func seededExpressions() throws {
        let folder = TemporaryFolder("expressions")
        let arguments = ["\(Self.folder)/datasets/seeded_expressions.py", BuiltExecutable.leibrix, folder.path]
        try expectAll(BuiltExecutable.python("venv-lake"), arguments, seconds: 900)
    }

    @Test func rowPolicies() throws {
        let folder = TemporaryFolder("policies")
        let arguments = ["\(Self.folder)/tables/row_policies.py", BuiltExecutable.leibrix, folder.path]
        try expectAll(BuiltExecutable.python("venv-lake"), arguments, seconds: 900)
    }

    /// Each starts a server of its own.
    @Test(arguments: ["sources/lake_outages.py", "sources/saved_files.py"]) func sources(script: String) throws {
        let folder = TemporaryFolder("sources")
        try expectAll(BuiltExecutable.python("venv-lake"), ["\(Self.folder)/\(script)", BuiltExecutable.leibrix, folder.path], seconds: 1_800)
    }

    @Test(
        arguments: scriptCases([
            "stream_restarts", "stream_limits", "stream_files", "stream_upgrade", "shell_output", "view_redefinition",
            "stream_checkpoints",
        ]))
    func streams(script: String) throws {
        let folder = TemporaryFolder("streams")
        let arguments = ["\(Self.folder)/streams/\(script).py", BuiltExecutable.leibrix, folder.path]
        try expectAll(BuiltExecutable.python("venv-lake"), arguments, seconds: 900)
    }

    @Test(arguments: ["tenant_confinement", "silent_systems", "server_exhaustion", "pgbouncer", "recovery"])
    func server(script: String) throws {
        let folder = TemporaryFolder("server")
        let arguments = ["\(Self.folder)/server/\(script).py", BuiltExecutable.leibrix, folder.path]
        try expectAll(BuiltExecutable.python("venv-lake"), arguments, seconds: 900)
    }

    @Test func largeLoads() throws {
        let folder = TemporaryFolder("loads")
        let arguments = ["\(Self.folder)/tables/tables_loads.py", BuiltExecutable.leibrix, folder.path]
        try expectAll(BuiltExecutable.python("venv-lake"), arguments, seconds: 900)
    }

    @Test func tablesUnderStress() throws {
        let (folder, seconds) = (TemporaryFolder("stress"), SeedRun.isSoak ? 1_200 : 3)
        let arguments = ["\(Self.folder)/tables/tables_stress.py", BuiltExecutable.leibrix, folder.path, "\(seconds)"]
        try expectAll(BuiltExecutable.python("venv-lake"), arguments, seconds: Double(seconds) + 900)
    }

    @Test func ambiguousDurations() throws {
        let folder = TemporaryFolder("durations")
        let arguments = ["\(Self.folder)/server/ambiguous_durations.py", BuiltExecutable.leibrix, folder.path]
        try expectAll(BuiltExecutable.python("venv-lake"), arguments, seconds: 900)
    }

    /// The benchmark `applications`, small: every query's answer equals DuckDB's.
    @Test func applicationsBenchmark() throws {
        let folder = TemporaryFolder("applications")
        let arguments = ["\(Self.folder)/server/bench_applications.py", BuiltExecutable.leibrix, folder.path]
        try expectAll(BuiltExecutable.python("venv-clients"), arguments, seconds: 900)
    }

    @Test func pointPaths() throws {
        let folder = TemporaryFolder("point")
        let arguments = ["\(Self.folder)/tables/point_paths.py", BuiltExecutable.leibrix, folder.path]
        try expectAll(BuiltExecutable.python("venv-lake"), arguments, seconds: 900)
    }

    /// Each starts a server of its own, and the systems that it connects to.
    @Test(
        arguments: scriptCases([
            "kafka", "postgres", "mysql", "lake", "websocket", "operations", "live", "history", "sharded", "following",
            "migrations", "definitions",
        ]))
    func connectors(name: String) throws {
        let folder = TemporaryFolder("connectors")
        let arguments = ["\(Self.folder)/connectors/\(name).py", BuiltExecutable.leibrix, folder.path]
        try expectAll(BuiltExecutable.python("venv-lake"), arguments, seconds: 900)
    }

    @Test(
        .enabled(
            if: FileManager.default.fileExists(atPath: BuiltExecutable.root + "/.deps/seaweedfs/bin/weed"),
            "needs SeaweedFS, which micromamba installs"))
    func logArchive() throws {
        let folder = TemporaryFolder("archive")
        let arguments = ["\(Self.folder)/connectors/archive.py", BuiltExecutable.leibrix, folder.path]
        try expectAll(BuiltExecutable.python("venv-lake"), arguments, seconds: 900)
    }

    @Test func psql() throws { try expectAll("/bin/bash", ["\(Self.folder)/drivers/psql_meta.sh", try port()]) }

    @Test func jdbc() throws {
        try expectAll("/usr/bin/java", ["-cp", "/usr/share/java/postgresql.jar", "\(Self.folder)/drivers/JdbcClient.java", try port()])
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
