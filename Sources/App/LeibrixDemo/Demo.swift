// `leibrix demo`: a lake on disk, a server over it, the 22 queries of TPC-H at the source and here, and then a server that
// stays up. Everything after the lake goes over the PostgreSQL protocol, as a user's statements would.
public import Base
internal import LeibrixServer
internal import Platform
internal import PostgresClient
public import ServerConfiguration

public struct Demo: Sendable {
    let configuration: Configuration
    let lake: TPCHLake
    let once: Bool
    let pool = BlockingPool(name: "demo", threads: 2)

    #if DEBUG
    private static let buildNote: String = """
        This is the debug build: it compiles sooner, but adds some milliseconds to every query.
        For full speed, run `make build`; `make run` then uses the release build.
        """
    #else
    private static let buildNote: String = "This is the release build."
    #endif

    public init(_ configuration: Configuration, scale: String, once: Bool) throws(LeibrixError) {
        var configuration = configuration
        let directory = Files.absolute(configuration.dataDirectory ?? "leibrix-demo")
        configuration.dataDirectory = "\(directory)/server-sf\(scale)"
        self.configuration = configuration
        self.once = once
        lake = try TPCHLake(directory: directory, scale: scale, extensions: try ExtensionFolder.require(configuration.extensions))
    }

    /// The exit code: 1 when an answer differed or a dataset failed.
    public func run(_ say: @escaping @Sendable (String) -> Void) async throws(LeibrixError) -> Int32 {
        let progress = DemoProgress(say)
        progress.line(Self.buildNote + "\n")
        try await makeLake(progress)
        let shutdown = ShutdownSignal()
        let signalled = Task<Void, Never> {
            await shutdown.wait()
            progress.line("Stopping once the work under way has ended. A second Ctrl-C ends it at once.")
        }
        let server = try await Server.start(configuration)
        defer { progress.end() }
        progress.line("\nServing on \(server.postgres) (PostgreSQL) and \(server.http) (HTTP). The data lie in \(lake.directory).")
        let comparison = try await pool.run { () throws(LeibrixError) -> DemoComparison in
            let client = try DemoClient(server.postgres)
            defer { client.close() }
            try load(client, progress)
            return try compare(client, progress)
        }
        progress.line(comparison.summary)
        let tilesAgree = try await pool.run { () throws(LeibrixError) in
            let client = try DemoClient(server.postgres)
            defer { client.close() }
            return try showDashboard(client, progress)
        }
        let orders = LiveOrders()
        try await pool.run { () throws(LeibrixError) in
            let client = try DemoClient(server.postgres)
            defer { client.close() }
            try orders.create(client)
            do throws(LeibrixError) {
                try DemoPages(server: server.http).save()
            } catch {
                // With TLS, or where pages are embedded, HTTP wants a login.
                progress.line("\nThe console's sample pages were not saved: \(error.message)")
            }
        }
        // Again beside the times, since the first line has left the screen.
        progress.line("\n" + Self.buildNote)
        let equal = comparison.lines.count(where: \.isEqual)
        progress.line(
            "\nTiles: \(tilesAgree ? "all equal" : "DIFFERENT"). TPC-H: \(equal) of \(comparison.lines.count) equal.")
        if !once {
            progress.line(connectText(server))
            async let feeding: Void = feed(orders, server.postgres, progress)
            await signalled.value
            orders.stop()
            await feeding
        }
        await server.stop()
        return comparison.allEqual && tilesAgree ? 0 : 1
    }

    /// The server stays up if this fails, as when the user drops the source.
    private func feed(_ orders: LiveOrders, _ address: ListenAddress, _ progress: DemoProgress) async {
        do throws(LeibrixError) {
            try await pool.run { () throws(LeibrixError) in
                let client = try DemoClient(address)
                defer { client.close() }
                try orders.run(client)
            }
        } catch {
            progress.line("The live orders have stopped: \(error.message)")
        }
    }

    private func makeLake(_ progress: DemoProgress) async throws(LeibrixError) {
        guard !lake.isComplete else {
            return progress.line("Using the Iceberg tables in \(lake.root).")
        }
        progress.line("Making TPC-H at scale \(lake.scale) as Iceberg tables in \(lake.root).")
        let lake = lake
        try await pool.run { () throws(LeibrixError) in
            try lake.make(nowMS: Clock.system.wallMicros() / 1_000) { step in
                switch step {
                case .generating: progress.status("generating rows ..")
                case .writing(let table): progress.status("writing \(table) ..")
                case .wrote(let table, let rows, let bytes, let files):
                    progress.line("  \(padRight(table, 9)) \(padLeft(grouped(rows), 12)) rows  \(padLeft(Quantity.text(bytes: bytes), 8)) in \(files) file\(files == 1 ? "" : "s")")
                }
            }
        }
    }

    private func connectText(_ server: Server) -> String {
        let address = server.postgres
        return """

            Open http://\(server.http)/ for the sample dashboard, and a live page that a stream feeds.
            Connect with
              psql -h \(address.host) -p \(address.port) -U admin leibrix
              leibrix sql postgresql://admin@\(address)/leibrix
            and look round with SHOW DATASETS; SHOW EPOCHS FROM lineitem; SELECT * FROM leibrix.queries;
            Append to the tables with pyiceberg and watch them follow:
              SqlCatalog("\(TPCHLake.catalogName)", uri="sqlite:///\(lake.catalogFile)", warehouse="file://\(lake.root)")
            Ctrl-C ends the server; the next start maps the same epochs again.

            """
    }
}
