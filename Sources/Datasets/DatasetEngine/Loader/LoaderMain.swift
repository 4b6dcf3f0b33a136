internal import Base
internal import Confinement
internal import Glibc
internal import Platform
internal import ProcessLink

/// A loader's process, from its first message to its last.
public enum LoaderMain {
    /// Of the messages. A program that embeds the engine may name a `loaderProgram` of another release.
    private static let version: Int64 = 2
    private static let known = Lock<String?>(nil)

    /// The running program, once it has said that it knows the command.
    public static var program: String? { known.withLock { $0 } }

    /// For the main function of a program that runs `run()` when its first argument is `loader`.
    public static func isKnownHere() { known.withLock { $0 = "/proc/self/exe" } }

    /// For a library whose host program does not know the command.
    package static func use(program: String) { known.withLock { $0 = program } }

    /// The command that every program with `loaderProgram` must know. Returns when the engine is gone, or has no more use for it.
    public static func run() -> Int32 { run(trim: {}) }

    /// `trim` is called when the loader has become idle, to return freed memory to the system.
    package static func run(trim: () -> Void) -> Int32 {
        let link = ChildProcess.linkToParent()
        guard let opening = try? link.receive(), let configuration = configuration(opening) else { return 2 }
        guard opening["version"]?.integer == version else {
            let error = LeibrixError(.configuration, "the loader is of another version than its engine", hint: "Name a loaderProgram of the same release.")
            while (try? link.receive()) != nil { try? link.send(["error": error.asMessage]) }
            return 2
        }
        // Whoever stops a server means it, not what reads for it: it ends loads itself, and each loader ends with its link.
        for number in [SIGINT, SIGTERM, SIGHUP] { signal(number, SIG_IGN) }
        boundMemory(configuration)
        if let addresses = addresses(opening) { AddressGuard.restrictProcess(to: addresses) }
        // Queries go before refreshes. Threads that start later inherit this.
        _ = nice(ThreadPriority.loads.rawValue)
        // A source that does not answer would keep the process for good, long after its engine.
        let watch = BlockingPool(name: "watch", threads: 1)
        watch.start {
            link.waitForEnd()
            kill(getpid(), SIGKILL)
        }
        LoaderService(link, configuration).run(trim: trim)
        return 0
    }

    /// DuckDB keeps to its limit, its extensions know none: what they take beyond it ends the loader, and not the server's machine.
    private static func boundMemory(_ configuration: DatasetEngineConfiguration) {
        let bytes = UInt(configuration.loaderMemoryBytes + Int(DatasetLimits.stagedBytesMax) + DatasetLimits.extensionBytesMax)
        var limit = rlimit(rlim_cur: bytes, rlim_max: bytes)
        unsafe setrlimit(__rlimit_resource_t(RLIMIT_DATA.rawValue), &limit)
        // When memory is short for all, the kernel is to choose a loader.
        if let file = try? File("/proc/self/oom_score_adj", .write) { unsafe _ = "900".withCString { unsafe Glibc.write(file.descriptor, $0, 3) } }
    }

    static func opening(_ configuration: DatasetEngineConfiguration, tenant: String) -> JSON {
        [
            "data": .string(configuration.dataDirectory), "extensions": .string(configuration.extensionDirectory),
            "version": .integer(version), "threads": .integer(Int64(configuration.loaderThreads)),
            "memory": .integer(Int64(configuration.loaderMemoryBytes / max(configuration.concurrentLoads, 1))),
            "directories": configuration.access(tenant)?.directories.map { .array($0.map { .string($0) }) } ?? .null,
            "addresses": configuration.access(tenant)?.addresses.map(json) ?? .null,
            "jdbc": configuration.jdbc?.json ?? .null,
        ]
    }

    private static func json(_ addresses: AddressPolicy) -> JSON {
        let hosts: [JSON] = addresses.hosts.map {
            ["name": .string($0.name), "port": .optional($0.port.map { Int64($0) })]
        }
        return ["hosts": .array(hosts), "buckets": .array(addresses.buckets.map { .string($0) })]
    }

    private static func addresses(_ opening: JSON) -> AddressPolicy? {
        guard let hosts = opening["addresses"]?["hosts"]?.array else { return nil }
        return AddressPolicy(
            hosts: hosts.map {
                .init(name: $0["name"]?.string ?? "", port: $0["port"]?.integer.map(UInt16.init(clamping:)))
            },
            buckets: opening["addresses"]?["buckets"]?.array?.compactMap(\.string) ?? [])
    }

    private static func configuration(_ opening: JSON) -> DatasetEngineConfiguration? {
        guard let data = opening["data"]?.string, let extensions = opening["extensions"]?.string, let threads = opening["threads"]?.integer,
            let memory = opening["memory"]?.integer
        else { return nil }
        var configuration = DatasetEngineConfiguration(
            dataDirectory: data, extensionDirectory: extensions, loaderThreads: Int(threads), loaderMemoryBytes: Int(memory), loaderProgram: nil)
        configuration.jdbc = opening["jdbc"].flatMap { JDBCRuntime(json: $0) }
        // The engine has looked at the places that catalogs name; what metadata names is left.
        let directories = opening["directories"]?.all(\.string)
        configuration.access = { _ in directories.map { SourceAccess(directories: $0) { _ in } } }
        return configuration
    }
}
