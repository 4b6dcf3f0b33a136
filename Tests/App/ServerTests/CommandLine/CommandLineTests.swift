// The executable as its users meet it: exit codes, help, refusals, start and stop.
import Foundation
import FoundationNetworking
import Testing

@Suite struct CommandLineTests {
    private func run(_ arguments: String...) throws -> CommandResult { try CommandResult.run(BuiltExecutable.leibrix, arguments, seconds: 600) }

    static let commands = [
        "serve", "demo", "sql", "status", "master", "worker", "gateway", "cluster", "bench", "check-config", "backup", "verify", "restore", "generate", "version",
        "set-password", "resume", "refresh",
    ]

    @Test(arguments: commands + ["tenant", "loader"]) func everyCommandHelps(name: String) throws {
        let result = try run(name, "--help")
        #expect(result.status == 0)
        #expect(result.output.contains("Usage: leibrix \(name)"))
        #expect(try run("--help").output.contains("  \(name) ") == Self.commands.contains(name))
    }

    @Test(arguments: [
        (["serv"], "Did you mean \"serve\"?"), (["serve"], "needs a data directory"), (["serve", "--data"], "needs a value"),
        (["serve", "--dta", "x"], "Did you mean \"--data\"?"), (["check-config", "--mysql", "x"], "a port"),
        (["worker"], "cluster.store is not set"), (["serve", "--cluster-name", "a"], "no setting of serve"), (["backup"], "the backup's directory is missing"),
        (["serve", "--packed-segments=false"], "--packed-segments was removed in 0.9"),
        (["restore", "x"], "--data is missing"), (["check-config", "--threads", "0"], "1 to 1024"),
        (["check-config", "--threads", "2", "--threads=3"], "--threads stands twice"), (["sql", "--timing", "--timing"], "stands twice"),
        (["check-config", "extra"], "what is 'extra'?"), (["generate", "zsh"], "generate man"),
        (["sql", "--format", "xml"], "Choose table, csv, spreadsheet or json."), ([], "Usage:"),
    ])
    func mistakesEndWithTwo(arguments: [String], text: String) throws {
        let result = try CommandResult.run(BuiltExecutable.leibrix, arguments, seconds: 600)
        #expect(result.status == 2)
        #expect(result.output.contains(text), "\(result.output)")
    }

    /// What packages hold is written by the binary, and read by the programs that it is for.
    @Test func thePagesOfPackagesRead() throws {
        let folder = TemporaryFolder("generate")
        let page = folder.path + "/leibrix.1"
        try run("generate", "man").output.write(toFile: page, atomically: true, encoding: .utf8)
        let text = try String(contentsOfFile: page, encoding: .utf8)
        #expect(text.hasPrefix(".TH LEIBRIX 1") && text.contains("LEIBRIX_TLS_CERT") && text.contains(".SS restore"))
        for name in Self.commands { #expect(text.contains("\n.SS \(name.split(separator: "-").joined(separator: "\\-"))"), "\(name)") }
        #expect(text.contains("leibrix tenant NAME") && text.contains("leibrix loader"))
        let script = folder.path + "/completion"
        try run("generate", "bash").output.write(toFile: script, atomically: true, encoding: .utf8)
        let ask = ". \(script); COMP_WORDS=(leibrix serve --tls); COMP_CWORD=2; _leibrix; echo ${COMPREPLY[@]}; COMP_WORDS=(leibrix ba); COMP_CWORD=1; _leibrix; echo ${COMPREPLY[@]}"
        #expect(try CommandResult.run("/bin/bash", ["-c", ask]).output == "--tls-cert --tls-key --tls-allow-plaintext\nbackup\n")
        let more = ". \(script); COMP_CWORD=2; for w in 'cluster d' 'master --etcd-p' 'generate '; do COMP_WORDS=(leibrix $w); _leibrix; echo ${COMPREPLY[@]}; done"
        #expect(try CommandResult.run("/bin/bash", ["-c", more]).output == "drain\n--etcd-peers --etcd-program\nman bash\n")
    }

    /// Tables and streams want no extension; who wants one is told which.
    @Test func aServerStartsWithoutExtensions() throws {
        let folder = TemporaryFolder("extensions")
        let empty = folder.path + "/empty"
        try FileManager.default.createDirectory(atPath: empty, withIntermediateDirectories: true)
        let server = try ServerProcess(dataDirectory: folder.path + "/data", arguments: ["--extensions", empty])
        let uri = "127.0.0.1:\(server.pgPort)"
        #expect(try run("sql", uri, "-c", "CREATE TABLE t (a int); INSERT INTO t VALUES (1)").status == 0)
        let catalog = "CREATE CATALOG c WITH (type = 'postgres', uri = 'postgresql://admin@\(uri)/leibrix')"
        let wanted = try run("sql", uri, "-c", catalog + "; CREATE DATASET d FROM c.public.t; REFRESH DATASET d")
        #expect(wanted.status == 1 && wanted.output.contains("the DuckDB extension") && wanted.output.contains("--extensions"), "\(wanted.output)")
        let missing = try run("serve", "--data", folder.path + "/other", "--extensions", folder.path + "/none")
        #expect(missing.status == 2 && missing.output.contains("extensions are not in"), "\(missing.output)")
    }

    @Test func theShellCopiesFilesAndShowsKeys() throws {
        let folder = TemporaryFolder("shell")
        let server = try ServerProcess(dataDirectory: folder.path + "/data")
        let uri = "127.0.0.1:\(server.pgPort)"
        let (input, output, script) = (folder.path + "/in.csv", folder.path + "/out.csv", folder.path + "/script.sql")
        try "id,name\n1,Ana\n2,\"Bo, jr\"\n".write(toFile: input, atomically: true, encoding: .utf8)
        try """
            CREATE TABLE people (id bigint PRIMARY KEY, name text DEFAULT 'x' CHECK (name <> ''));
            CREATE TABLE pets (owner bigint REFERENCES people (id));
            CREATE INDEX by_owner ON pets (owner);
            \\copy people from '\(input)' csv header
            COPY people (id, name) FROM STDIN;
            3\tCem
            4\t\\N
            \\.
            \\copy (SELECT * FROM people ORDER BY id) to '\(output)' csv header
            \\c - - 127.0.0.1 \(server.pgPort)
            \\d people
            \\d pets
            """.write(toFile: script, atomically: true, encoding: .utf8)
        let result = try run("sql", uri, "-f", script)
        #expect(result.status == 0, "\(result.output)")
        #expect(try String(contentsOfFile: output, encoding: .utf8) == "id,name\n1,Ana\n2,\"Bo, jr\"\n3,Cem\n4,\n")
        for part in ["PRIMARY KEY (id)", "CHECK", "Referenced by", "FOREIGN KEY (owner) REFERENCES people(id)", "by_owner", "COPY 2"] {
            #expect(result.output.contains(part), "\(part) is missing:\n\(result.output)")
        }
        #expect(try run("sql", uri, "-c", "\\copy people from '\(folder.path)/none' csv").status == 1)
        // Standard input is at its end here: no rows, and no client that waits for ever.
        #expect(try run("sql", uri, "-c", "COPY people FROM STDIN").output.contains("COPY 0"))
    }

    @Test func checkConfigShowsOrigins() throws {
        let result = try CommandResult.run(
            BuiltExecutable.leibrix, ["check-config", "--threads=7", "--pg", "127.0.0.1:0"], environment: ["LEIBRIX_MEMORY": "2GB"], seconds: 600)
        #expect(result.status == 0)
        #expect(result.output.contains("7  (--threads)") && result.output.contains("2GB  (LEIBRIX_MEMORY)") && result.output.contains("(default)"))
    }

    @Test func aServerStartsAnswersAndDrains() throws {
        let folder = TemporaryFolder("server")
        let server = try ServerProcess(dataDirectory: folder.path + "/data")
        let uri = "postgresql://admin@127.0.0.1:\(server.pgPort)/leibrix"
        let answer = try run("sql", uri, "--format", "csv", "-c", "SELECT 1 AS one; SELECT 'a' AS b")
        #expect(answer.status == 0)
        #expect(answer.output == "one\n1\nb\na\n")
        let refused = try run("sql", uri, "-c", "SELECT nothing")
        #expect(refused.status == 1 && refused.output.contains("^") && refused.output.contains("42703"))
        #expect(try run("status", uri).output.contains("resident_bytes"))
        let second = try run("serve", "--data", folder.path + "/data", "--pg", "127.0.0.1:0", "--http", "127.0.0.1:0")
        #expect(second.status == 1 && second.output.contains("LBX-6002"))
        #expect(server.stop() == 0)
        #expect(!FileManager.default.fileExists(atPath: server.dataDirectory + ".ready"))
    }

    @Test func everyMetricIsDocumented() throws {
        let folder = TemporaryFolder("metrics")
        let server = try ServerProcess(dataDirectory: folder.path + "/data")
        let text = try String(contentsOf: try #require(URL(string: "http://127.0.0.1:\(server.httpPort)/metrics")), encoding: .utf8)
        let page = try String(contentsOfFile: BuiltExecutable.root + "/docs/reference/metrics.md", encoding: .utf8)
        let names = text.split(separator: "\n").filter { $0.hasPrefix("# TYPE ") }.map { $0.split(separator: " ") }
        #expect(names.count > 10)
        for name in names { #expect(page.contains("| `\(name[2])` | \(name[3]) |"), "\(name[2]) has no row") }
        #expect(try String(contentsOf: try #require(URL(string: "http://127.0.0.1:\(server.httpPort)/ready")), encoding: .utf8) == "ready\n")
    }

    @Test func passwordsAreProvedByTheShell() throws {
        let folder = TemporaryFolder("password")
        let server = try ServerProcess(dataDirectory: folder.path + "/data")
        let address = "127.0.0.1:\(server.pgPort)/leibrix"
        #expect(try run("sql", "postgresql://admin@\(address)", "-c", "CREATE USER ana PASSWORD 'open sesame'").status == 0)
        #expect(try run("sql", "postgresql://ana:open%20sesame@\(address)", "--format", "csv", "-c", "SELECT current_user AS u").output == "u\nana\n")
        let none = try run("sql", "postgresql://ana@\(address)", "-c", "SELECT 1")
        #expect(none.status == 1 && none.output.contains("PGPASSWORD"), "\(none.output)")
        let wrong = try run("sql", "postgresql://ana:open@\(address)", "-c", "SELECT 1")
        #expect(wrong.status == 1 && wrong.output.contains("28P01"))
    }

    @Test func aBackupOfARunningServerHasUsersAndTables() throws {
        let folder = TemporaryFolder("backup")
        let (data, full, more, restored) = (folder.path + "/data", folder.path + "/full", folder.path + "/more", folder.path + "/restored")
        let server = try ServerProcess(dataDirectory: data)
        let uri = "postgresql://admin@127.0.0.1:\(server.pgPort)/leibrix"
        #expect(try run("sql", uri, "-c", "CREATE TABLE t (id INTEGER PRIMARY KEY, s VARCHAR); INSERT INTO t VALUES (1, 'one'), (2, 'two')").status == 0)
        #expect(try run("sql", uri, "-c", "CREATE USER ana PASSWORD 'open sesame'").status == 0)
        let made = try run("backup", full, "--data", data)
        #expect(made.status == 0 && made.output.contains("default tenant"), "\(made.output)")
        #expect(try run("sql", uri, "-c", "INSERT INTO t VALUES (3, 'three')").status == 0)
        #expect(try run("backup", more, "--data", data, "--incremental", full).status == 0)
        #expect(try run("backup", more, "--data", data).output.contains("LBX-1006"))
        #expect(try run("verify", full).status == 0)
        #expect(server.stop() == 0)
        #expect(try run("restore", more, "--data", restored).status == 0)
        let nobody = try run("restore", more, "--data", folder.path + "/other", "--tenant", "nobody")
        #expect(nobody.status != 0 && nobody.output.contains("no tables of tenant nobody"), "\(nobody.output)")
        #expect(try run("restore", more, "--data", folder.path + "/default", "--tenant", "default").status == 0)
        let again = try ServerProcess(dataDirectory: restored)
        let address = "127.0.0.1:\(again.pgPort)/leibrix"
        #expect(try run("sql", "postgresql://admin@\(address)", "--format", "csv", "-c", "SELECT count(*) AS n, max(s) AS s FROM t").output == "n,s\n3,two\n")
        #expect(try run("sql", "postgresql://ana:open%20sesame@\(address)", "--format", "csv", "-c", "SELECT current_user AS u").output == "u\nana\n")
        #expect(again.stop() == 0)
        try FileManager.default.removeItem(atPath: full + "/CONTENTS")
        #expect(try run("verify", full).status == 1)
    }

    @Test func aListenerForStrangersIsRefused() throws {
        let folder = TemporaryFolder("open")
        let result = try run("serve", "--data", folder.path + "/data", "--pg", "0.0.0.0:0", "--http", "127.0.0.1:0")
        #expect(result.status == 2 && result.output.contains("has no password"))
    }
}
