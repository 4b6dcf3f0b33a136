// Layers, values and mistakes of the configuration.
import Base
import Foundation
import Platform
import Testing

@testable import Leibrix
@testable import ServerConfiguration

@Suite struct ConfigurationTests {
    private func withFile(_ text: String, _ body: (String) throws -> Void) throws {
        let folder = TemporaryFolder("configuration")
        let path = folder.path + "/leibrix.yaml"
        try text.write(toFile: path, atomically: true, encoding: .utf8)
        try body(path)
    }

    private func failure(_ text: String) throws -> LeibrixError? {
        var caught: LeibrixError?
        try withFile(text) { path in
            do throws(LeibrixError) {
                _ = try Configuration.load(flags: [], environment: [:], file: path)
            } catch {
                caught = error
            }
        }
        return caught
    }

    @Test func flagsOverEnvironmentOverFileOverDefaults() throws {
        try withFile("threads: 3\nmemory: 1GB\nhttp: 127.0.0.1:1\nlog:\n  level: debug\n") { path in
            let loaded = try Configuration.load(
                flags: [("threads", "5")], environment: ["LEIBRIX_THREADS": "4", "LEIBRIX_HTTP": "127.0.0.1:2", "HOME": "/"], file: path)
            #expect(loaded.configuration.threads == 5)
            #expect(loaded.configuration.http == ListenAddress(host: "127.0.0.1", port: 2))
            #expect(loaded.configuration.memory == 1_000_000_000)
            #expect(loaded.configuration.logLevel == .debug)
            #expect(loaded.configuration.postgres.port == 5_433)
            #expect(loaded.origins["threads"] == .flag("--threads"))
            #expect(loaded.origins["http"] == .environment("LEIBRIX_HTTP"))
            #expect(loaded.origins["memory"] == .file(path, line: 2))
            #expect(loaded.origins["pg"] == nil)
        }
    }

    @Test(arguments: [
        ("thread: 3\n", "there is no setting thread", "line 1"), ("\ntls:\n  certt: x\n", "there is no setting tls.certt", "line 3"),
        ("replicated_incremental_checkpoints: true\n", "was removed in 0.9", "line 1"),
        ("threads: many\n", "threads cannot be 'many'", "line 1"), ("pg: nowhere\n", "pg cannot be 'nowhere'", "line 1"),
        ("pg: [1]\n", "pg cannot be a list", "line 1"), ("- a\n", "a map of settings", "line 1"), ("a: *b\n", "an alias", "line 1"),
        ("threads: 1\nthreads: 2\n", "stands twice", "lines 1 and 2"), ("threads: {\n", "not YAML", "line"), ("pg: 127.0.0.1:70000\n", "pg cannot be", "line 1"),
    ])
    func mistakesAreNamedWithTheirLine(text: String, message: String, place: String) throws {
        let error = try #require(try failure(text))
        #expect(error.code == .configuration)
        #expect(error.message.contains(message), "\(error)")
        #expect(error.detail?.contains(place) == true, "\(error)")
    }

    @Test func aBooleanFlagTakesAValueOrNone() throws {
        let words: [String] = ["--cgroups", "false", "--log-level", "WARNING"]
        let flags = try Arguments(parsing: words, flags: [], settings: true).settings
        let loaded = try Configuration.load(flags: flags, environment: [:], file: nil).configuration
        #expect(!loaded.features.usesCgroups && loaded.logLevel == .warning)
        let alone = try Arguments(parsing: ["--cgroups", "folder"], flags: [], settings: true)
        #expect(alone.settings.map(\.value) == ["true"] && alone.operands == ["folder"])
    }

    @Test func hints() throws {
        #expect(try failure("treads: 3\n")?.hint?.contains("threads") == true)
        #expect(try failure("mysql: x\n")?.description.contains("a port") == true)
        #expect(throws: LeibrixError.self) { try Configuration.load(flags: [], environment: ["LEIBRIX_PGG": "1"], file: nil) }
        #expect(throws: LeibrixError.self) { try Configuration.load(flags: [("tls.cert", "x")], environment: [:], file: nil) }
    }

    /// What Kubernetes tells every container of a Service that is called leibrix, leibrix-http ..
    @Test func variablesOfServicesAreNoSettings() throws {
        let service = [
            "LEIBRIX_SERVICE_HOST": "10.0.0.1", "LEIBRIX_SERVICE_PORT": "5433", "LEIBRIX_SERVICE_PORT_PG": "5433", "LEIBRIX_PORT": "tcp://10.0.0.1:5433",
            "LEIBRIX_PORT_5433_TCP": "tcp://10.0.0.1:5433", "LEIBRIX_PORT_5433_TCP_PROTO": "tcp", "LEIBRIX_PORT_5433_TCP_PORT": "5433",
            "LEIBRIX_PORT_5433_TCP_ADDR": "10.0.0.1", "LEIBRIX_HTTP_SERVICE_HOST": "10.0.0.2", "LEIBRIX_HTTP_PORT": "tcp://10.0.0.2:8080",
            "LEIBRIX_HTTP_PORT_8080_TCP_ADDR": "10.0.0.2",
        ]
        let loaded = try Configuration.load(flags: [], environment: service, file: nil)
        #expect(loaded.origins.isEmpty)
        for mistake in ["LEIBRIX_PORT": "5433", "LEIBRIX_HOST": "10.0.0.1", "LEIBRIX_SERVICE": "x"] {
            #expect(throws: LeibrixError.self, "\(mistake)") { try Configuration.load(flags: [], environment: [mistake.key: mistake.value], file: nil) }
        }
    }

    @Test func quantities() {
        #expect(Quantity.bytes("1.5GiB") == 1_610_612_736)
        #expect(Quantity.bytes("512 MB") == 512_000_000)
        #expect(Quantity.bytes("7") == 7)
        #expect(Quantity.bytes("-1") == nil && Quantity.bytes("1XB") == nil && Quantity.bytes("") == nil && Quantity.bytes("99999999999TB") == nil)
        #expect(Quantity.milliseconds("5min") == 300_000 && Quantity.milliseconds("250ms") == 250 && Quantity.milliseconds("0") == 0)
        #expect(Quantity.text(bytes: 1_500_000) == "1.5MB" && Quantity.text(milliseconds: 90_000) == "90s")
    }

    /// A service's bounds, and those of what is around it.
    @Test func defaultsFitTheControlGroup() throws {
        let folder = TemporaryFolder("groups")
        func write(_ path: String, _ text: String) throws {
            let file = folder.path + "/" + path
            try FileManager.default.createDirectory(atPath: URL(fileURLWithPath: file).deletingLastPathComponent().path, withIntermediateDirectories: true)
            try text.write(toFile: file, atomically: true, encoding: .utf8)
        }
        try write("system.slice/memory.max", "8000000000\n")
        try write("system.slice/leibrix.service/memory.max", "max\n")
        try write("system.slice/leibrix.service/cpu.max", "150000 100000\n")
        try write("memory/docker/memory.limit_in_bytes", "4000000000\n")
        try write("memory/memory.limit_in_bytes", "9223372036854771712\n")
        let service = ControlGroup(memberships: "0::/system.slice/leibrix.service\n", root: folder.path)
        #expect(service.memoryMax == 8_000_000_000 && service.processorsMax == 2)
        let container = ControlGroup(memberships: "4:memory:/docker\n0::/\n", root: folder.path)
        #expect(container.memoryMax == 4_000_000_000 && container.processorsMax == nil)
        #expect(ControlGroup(memberships: "", root: folder.path).memoryMax == nil)
        try write("system.slice/leibrix.service/memory.high", "2000000000\n")
        #expect(service.memoryMax == 2_000_000_000)
        for (group, quota) in [("cpu", "-1"), ("cpu/docker", "250000")] {
            try write(group + "/cpu.cfs_quota_us", quota)
            try write(group + "/cpu.cfs_period_us", "100000")
        }
        #expect(ControlGroup(memberships: "3:cpu,cpuacct:/docker\n", root: folder.path).processorsMax == 3)
    }

    @Test func strangersAreKeptOut() throws {
        var open = Configuration()
        open.postgres = ListenAddress(host: "0.0.0.0", port: 0)
        #expect(throws: LeibrixError.self) { try ListenPolicy.check(open, usersHavePasswords: false) }
        #expect(throws: LeibrixError.self) { try ListenPolicy.check(open, usersHavePasswords: true) }
        open.allowPlaintext = true
        #expect(throws: LeibrixError.self) { try ListenPolicy.check(open, usersHavePasswords: false) }
        try ListenPolicy.check(open, usersHavePasswords: true)
        try ListenPolicy.check(Configuration(), usersHavePasswords: false)
        #expect(!ListenAddress(host: "127.evil.example", port: 1).isLoopback)
    }

    @Test func theReferencePageIsCurrent() throws {
        let page = try String(
            contentsOfFile: BuiltExecutable.root + "/docs/reference/configuration.md", encoding: .utf8)
        #expect(page == Configuration.reference, "run make docs")
    }

    @Test func everySettingHasOneName() {
        #expect(Set(Setting.table.map(\.flag)).count == Setting.table.count)
        #expect(Setting.table.allSatisfy { $0.help.hasSuffix(".") || $0.help.hasSuffix("error.") })
    }
}
