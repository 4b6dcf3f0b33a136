// The roles of a cluster, and what its operators do.
internal import Base
internal import Leibrix

private let configFlag = Arguments.Flag("config", placeholder: "FILE", "Configuration file (YAML). [LEIBRIX_CONFIG]")

enum MasterCommand: Command {
    static let name = "master"
    static let summary = "Be a candidate for a cluster's lead, and look after a member of its etcd."
    static let usage = "--config FILE [SETTINGS]"
    static let takesSettings = true
    static let flags = [
        configFlag, Arguments.Flag("force-new-cluster", "Begin a cluster of this member alone with the data that it has: for when most of the others are lost for good."),
    ]

    static func run(_ arguments: Arguments) async throws(LeibrixError) -> Int32 {
        let loaded = try ServerOptions.load(arguments)
        try ClusterRole.master.check(loaded)
        let shutdown = ShutdownSignal(isService: true)
        let node = try await MasterNode.start(loaded.configuration, isAlone: arguments.has("force-new-cluster"))
        await shutdown.wait()
        await node.stop()
        return 0
    }
}

enum WorkerCommand: Command {
    static let name = "worker"
    static let summary = "Hold a cluster's datasets, tables and streams, and answer its gateways."
    static let usage = "--config FILE [SETTINGS]"
    static let takesSettings = true
    static let flags = [configFlag]

    static func run(_ arguments: Arguments) async throws(LeibrixError) -> Int32 {
        let loaded = try ServerOptions.load(arguments)
        try ClusterRole.worker.check(loaded)
        let shutdown = ShutdownSignal(isService: true)
        var configuration = loaded.configuration
        configuration.tenantProgram = OwnProgram.path
        let node = try await WorkerNode.start(configuration)
        await shutdown.wait()
        await node.stop()
        return 0
    }
}

enum GatewayCommand: Command {
    static let name = "gateway"
    static let summary = "Take a cluster's clients and bring them to its workers."
    static let usage = "--config FILE [SETTINGS]"
    static let takesSettings = true
    static let flags = [configFlag]

    static func run(_ arguments: Arguments) async throws(LeibrixError) -> Int32 {
        let loaded = try ServerOptions.load(arguments)
        try ClusterRole.gateway.check(loaded)
        let shutdown = ShutdownSignal(isService: true)
        let node = try await GatewayNode.start(loaded.configuration)
        await shutdown.wait()
        await node.stop()
        return 0
    }
}

enum ClusterCommand: Command {
    static let name = "cluster"
    static let summary = "A cluster's leader, members, workers and datasets; or what is to be done with it."
    static let usage =
        "status | drain WORKER | restore-worker WORKER | move-database TENANT DATABASE [WORKER] | restore SOURCE | "
        + "rehome TENANT WORKER | forget-home TENANT | save FILE | load FILE  --cluster-store ADDRESSES"
    static let words = [
        "status", "drain", "restore-worker", "move-database", "restore", "rehome", "forget-home", "save", "load",
    ]
    static let takesSettings = true
    static let flags = [
        configFlag,
        Arguments.Flag("tenant", placeholder: "NAME", "For restore: only this tenant's homes."),
        Arguments.Flag("database", placeholder: "NAME", "For restore, rehome and forget-home: one database's home."),
        Arguments.Flag("to", placeholder: "TIME", "For restore: the state at 2026-11-21T14:00:00Z (UTC). [the last]"),
        Arguments.Flag("partial", "For restore: leave out the databases that an archive cannot restore."),
        Arguments.Flag("take-over", "For restore: fence the archive's owner, so that this cluster goes on writing it."),
        Arguments.Flag("saved", placeholder: "FILE", "For restore: a file of save, for the shards of datasets."),
        Arguments.Flag("scratch", placeholder: "DIR", "For restore: where the restored files are kept meanwhile. [.]"),
        Arguments.Flag("yes", "For restore, rehome and forget-home: abandon data without asking."),
        Arguments.Flag("wait", "For drain: show progress until it has ended, as on a terminal."),
    ]
    /// The flags that each word takes, beside --config.
    private static let flagsByWord: [String: Set<String>] = [
        "restore": ["tenant", "database", "to", "partial", "take-over", "saved", "scratch", "yes"],
        "rehome": ["database", "yes"], "forget-home": ["database", "yes"], "drain": ["wait"],
    ]
    static let more = """
        drain moves a worker's tenants to others; restore-worker lets it have some again.
        move-database gives a database a home of its own, at that worker or at the one with the fewest of the tenant's.
        restore gives homes the data of an archive's URL, a backup or a stopped server's directory; a new cluster gets the
        definitions too. After an interruption, run it again.
        When a tenant's tables and streams are lost with their standby, rehome serves the copy that a worker has; forget-home begins with none.
        save writes the definitions of tenants, users, catalogs and datasets to a file; load puts them into a cluster that has none.
        """

    static func run(_ arguments: Arguments) throws(LeibrixError) -> Int32 {
        let file = arguments.value("config") ?? Environment.variables["LEIBRIX_CONFIG"]
        let configuration = try Configuration.load(flags: arguments.settings, environment: Environment.variables, file: file).configuration
        guard !configuration.cluster.store.isEmpty else {
            throw LeibrixError(.configuration, "which cluster?", hint: "Give --cluster-store HOST:PORT, or --config FILE of one of its processes.")
        }
        let words: [String] = arguments.operands
        for (flag, _) in arguments.given
        where flag != "config" && flagsByWord[words.first ?? ""]?.contains(flag) != true {
            let takers: String = Self.words.filter { flagsByWord[$0]?.contains(flag) == true }.joined(separator: ", ")
            throw LeibrixError(.configuration, "--\(flag) is for \(takers)", hint: "Write leibrix cluster \(usage)")
        }
        switch (words.first, words.count) {
        case (nil, _), ("status", 1): try status(configuration)
        case ("drain", 2):
            let control = try ClusterControl(configuration)
            try control.drain(words[1], true)
            try control.watchDrain(
                of: words[1], waits: arguments.has("wait") || Console.isTerminal(1), say: Console.line)
        case ("restore-worker", 2):
            try ClusterControl(configuration).drain(words[1], false)
            Console.line("\(words[1]) may hold data again.")
        case ("move-database", 3), ("move-database", 4):
            let worker = try ClusterControl(configuration).moveDatabase(
                words[2], of: words[1], to: words.dropFirst(3).first
            ) {
                Console.write($0 + "\n", to: 2)
            }
            Console.write("database \(words[2]) is served by \(worker)\n")
        case ("restore", 2): try ClusterRecovery(arguments, configuration).restore(words[1])
        case ("rehome", 3): try ClusterRecovery(arguments, configuration).rehome(words[1], at: words[2])
        case ("forget-home", 2): try ClusterRecovery(arguments, configuration).rehome(words[1], at: nil)
        case ("save", 2): Console.write("\(try ClusterControl(configuration).save(words[1])) records\n")
        case ("load", 2): Console.write("\(try ClusterControl(configuration).load(words[1])) records\n")
        default: throw LeibrixError(.configuration, "what is to be done?", hint: "Write leibrix cluster \(usage)")
        }
        return 0
    }

    static func status(_ configuration: Configuration) throws(LeibrixError) {
        for table in try ClusterReport(configuration).tables {
            let all = [table.columns] + table.rows
            let widths = table.columns.indices.map { column in all.map { $0[column].count }.max() ?? 0 }
            var text = "\(table.title)\n"
            for row in all {
                let cells = row.enumerated().map {
                    $0.offset == row.count - 1 ? $0.element : $0.element + String(repeating: " ", count: widths[$0.offset] - $0.element.count)
                }
                text += "  " + cells.joined(separator: "  ") + "\n"
            }
            Console.write(text + "\n")
        }
    }
}
