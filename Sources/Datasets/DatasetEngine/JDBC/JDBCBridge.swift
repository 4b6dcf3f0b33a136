// The loader's side of the Java program that runs a JDBC driver: one process and one connection to the source.
// jdbc/Bridge.java lists the messages. The URL and the password travel over the link alone.
//
// The program cancels its query and exits when the link ends, so it also ends with a loader that is killed.
internal import Base
internal import Catalog
internal import Platform
internal import ProcessLink

final class JDBCBridge: Sendable {
    /// Java can reach only its standard descriptors, so the link becomes its input. What it prints may hold secrets,
    /// and goes to a file instead of the server's log.
    private static let launcher = #"output=$1; shift; exec "$@" <&3 3<&- >"$output" 2>&1"#
    private static let outputBytesMax = 64 << 10

    private let catalog: CatalogSpec
    private let runtime: JDBCRuntime
    private let child: ChildProcess
    private let outputPath: String

    /// `folder` is for its files.
    init(_ catalog: CatalogSpec, _ runtime: JDBCRuntime, folder: String) throws(LeibrixError) {
        guard Files.exists(runtime.bridge) else {
            throw LeibrixError(
                .configuration, "the program that runs JDBC drivers is not installed (\(runtime.bridge))",
                hint: "Packages of Leibrix bring it. In a checkout, install a JDK and run scripts/setup.")
        }
        let java = try Self.findJava(runtime.java)
        let output = "\(folder)/java-\(Random.integer(UInt64.self)).txt"
        let arguments = [
            "-Xms8m", "-Xmx\(runtime.heapBytes >> 10)k", "-XX:+UseSerialGC", "-XX:-UsePerfData",
            "-XX:ErrorFile=\(output).crash", "-Djava.io.tmpdir=\(folder)", "-Duser.timezone=UTC",
            // Drivers that use Apache Arrow, such as Snowflake's, need this.
            "--add-opens=java.base/java.nio=ALL-UNNAMED", "-jar", runtime.bridge,
        ]
        (self.catalog, self.runtime, outputPath) = (catalog, runtime, output)
        child = try ChildProcess("/bin/sh", ["-c", Self.launcher, "sh", output, java] + arguments)
    }

    /// Lets it close its connection, for which it allows itself two seconds.
    deinit {
        child.link.end()
        _ = child.outcome()
    }

    private static func findJava(_ name: String) throws(LeibrixError) -> String {
        let search = ChildProcess.environment.first { $0.hasPrefix("PATH=") }.map { String($0.dropFirst(5)) }
        let paths = name.contains("/") ? [name] : (search ?? "/usr/bin").parts(between: ":").map { "\($0)/\(name)" }
        guard let found = paths.first(where: { Files.status($0)?.isDirectory == false }) else {
            throw LeibrixError(
                .configuration, "JDBC catalogs need Java, and \"\(name)\" was not found",
                hint: "Install Java 11 or later (Debian: default-jre-headless), or name it with --jdbc-java.")
        }
        return found
    }

    func ask(_ request: [String]) throws(LeibrixError) -> JSON {
        try? child.link.send(.array(request.map { .string($0) }))
        guard let answer = try child.link.receive() else { throw ended() }
        guard let kind = answer["failure"]?.string else { return answer }
        throw failure(kind, answer["message"]?.string ?? "")
    }

    private func failure(_ kind: String, _ text: String) -> LeibrixError {
        // These are the bridge's own words, with a column's name and no value.
        if kind == "rounding" || kind == "value" {
            let advice = kind == "rounding" ? "Set the catalog's allow_rounding or decimal_scale, load" : "Load"
            return LeibrixError(
                .notSupported, text, hint: "\(advice) a view that casts the column, or leave it out with \"columns\".")
        }
        let message = JDBCSecrets(catalog).removed(from: text)
        switch kind {
        case "driver":
            let driver = (try? JDBCOptions(catalog).driver) ?? ""
            return LeibrixError(
                .configuration, "no driver in \(runtime.driverDirectory) accepts this jdbc:\(driver) URL: \(message)",
                hint: "Check the URL's form, and put the driver's jar into that directory. No restart is needed.")
        case "memory":
            return LeibrixError(
                .limitExceeded,
                "the driver of catalog \"\(catalog.name)\" needs more than \(runtime.heapBytes / 1_000_000) MB",
                hint: "Lower the catalog's fetch_size, or raise the server's jdbc.memory.")
        default: return SourceAdapters.unavailable(catalog, message)
        }
    }

    private func ended() -> LeibrixError {
        let outcome = child.outcome()
        let bytes = (try? File(outputPath, .read).read(Self.outputBytesMax, at: 0)) ?? []
        let output = JDBCSecrets(catalog).removed(from: String(decoding: bytes, as: UTF8.self))
        let lines = ([outcome] + output.parts(between: "\n").prefix(3)).joined(separator: "; ")
        return LeibrixError(
            .sourceUnavailable, "the Java process of catalog \"\(catalog.name)\" ended: \(lines)",
            hint: "It needs Java 11 or later. Epochs that are READY keep serving.")
    }
}
