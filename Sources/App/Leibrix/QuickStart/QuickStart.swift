// `leibrix up`: a server, a catalog for one source, and an import of its tables, by the statements a user would write.
public import Base
internal import Catalog
internal import Columnar
internal import DatasetEngine
internal import Doorway
internal import Platform
internal import Session

public struct QuickStart: Sendable {
    private static let catalog = "source"

    private let configuration: Configuration
    private let source: SourceLocation
    private let directory: String
    private let refresh: String
    private let progress: DemoProgress

    /// `options` are the catalog's, as NAME=VALUE. `say` gets what people read.
    public init(
        _ location: String, options: [String], refresh: String, _ configuration: Configuration,
        say: @escaping @Sendable (String) -> Void
    ) throws(LeibrixError) {
        source = try SourceLocation(location, given: options, environment: Environment.variables)
        directory = Files.absolute(configuration.dataDirectory ?? source.defaultDataDirectory(Environment.variables))
        (self.configuration, self.refresh, progress) = (configuration, refresh, DemoProgress(say))
    }

    /// Says which source the data directory serves.
    private var marker: String { directory + "/up.source" }

    /// Serves until a signal comes; with `once`, until all is loaded, and then the exit code is 1 if a table failed.
    public func run(once: Bool) async throws(LeibrixError) -> Int32 {
        try checkSource()
        var configuration = configuration
        configuration.dataDirectory = directory
        // Whoever waits for the file expects the datasets too.
        configuration.readyFile = self.configuration.readyFile.map { $0 + ".starting" }
        let shutdown = ShutdownSignal()
        let server = try await Server.start(configuration)
        let (ends, end) = AsyncStream<Result<Int32, LeibrixError>>.makeStream()
        Task {
            await shutdown.wait()
            end.yield(.success(once ? 130 : 0))
        }
        let work = Task {
            do throws(LeibrixError) {
                let failures = try await bringUp(server, once: once)
                if once { end.yield(.success(failures == 0 ? 0 : 1)) }
            } catch { end.yield(.failure(error)) }
        }
        let result = await ends.first { _ in true }
        work.cancel()
        progress.end()
        await server.stop()
        if let path = self.configuration.readyFile { try? Files.remove(Files.absolute(path)) }
        return try result?.get() ?? 0
    }

    private func checkSource() throws(LeibrixError) {
        if Files.exists(marker) {
            let served = String(decoding: try Files.read(marker), as: UTF8.self)
            guard served != source.identity else { return }
            throw LeibrixError(
                .configuration, "the data directory \(directory) serves \(served)",
                hint: "Name another with --data, or add this source with CREATE CATALOG and IMPORT DATASETS.")
        }
        guard source.identity.hasPrefix("/"), !Files.exists(source.identity) else { return }
        throw LeibrixError(
            .configuration, "there is no file or folder \(source.identity)",
            hint: "leibrix up --help lists the sources.")
    }

    /// Returns the number of failures.
    private func bringUp(_ server: Server, once: Bool) async throws(LeibrixError) -> Int {
        let isServing = Files.exists(marker) && !datasets(server).isEmpty
        if isServing { try announce(server, once: once) }
        var failures = 0
        do throws(LeibrixError) { failures = try await importTables(server) } catch {
            guard isServing else { throw error }
            progress.line("Serving what was loaded before: \(error.message)")
            failures = 1
        }
        guard !datasets(server).isEmpty else {
            throw LeibrixError(
                .undefinedSourceTable, "\(source.identity) has no table that could be imported",
                hint: "Tables are Parquet, CSV and JSON files, folders of them, and Iceberg, Delta and database tables."
            )
        }
        if !isServing { try announce(server, once: once) }
        return await failures + awaitLoads(server)
    }

    private func datasets(_ server: Server) -> [DatasetSpec] {
        server.parts.datasets.datasets(tenant: TenantRecord.defaultName).map(\.spec)
    }

    private func importTables(_ server: Server) async throws(LeibrixError) -> Int {
        progress.line("Looking for tables in \(source.identity)")
        let isKnown = server.parts.datasets.catalogs(tenant: TenantRecord.defaultName).contains {
            $0.name == Self.catalog
        }
        let verb = isKnown && Files.exists(marker) ? "ALTER" : "CREATE"
        _ = try await rows("\(verb) CATALOG \(Self.catalog) WITH \(source.optionList)", server)
        try Files.replace(marker, with: Array(source.identity.utf8))
        let counter = Ticker(name: "up-progress", milliseconds: 200) {
            progress.status("\(datasets(server).count) found")
        }
        defer { counter.stop() }
        let from = Self.catalog + (source.namespace.map { "." + sqlIdentifier($0) } ?? "")
        let report = try await rows("IMPORT DATASETS FROM \(from) WITH (refresh = \(sqlString(refresh)))", server)
        let failed = report.filter { $0[2] == "FAILED" }
        for row in failed { progress.line("  \(row[1]) FAILED: \(row[5])") }
        return failed.count
    }

    private func awaitLoads(_ server: Server) async -> Int {
        let engine = server.parts.datasets
        var pending = datasets(server)
        let (total, width) = (pending.count, pending.map(\.qualifiedName.description.count).max() ?? 0)
        var failures = 0
        while !pending.isEmpty {
            pending.removeAll { spec in
                let name = padRight(spec.qualifiedName.description, width)
                switch engine.readiness(tenant: spec.tenant, name: spec.name) {
                case .unknown: break
                case .ready:
                    let epochs = (try? engine.epochs(tenant: spec.tenant, dataset: spec.name)) ?? []
                    let rows = epochs.reduce(0) { $0 + ($1.state == .ready ? Int($1.rows) : 0) }
                    progress.line("  \(name) \(padLeft(grouped(rows), 13)) rows  READY")
                case .notReady:
                    guard let error = engine.failure(of: spec.key) else { return false }
                    progress.line("  \(name) FAILED: \(error.message)")
                    failures += 1
                }
                return true
            }
            let memory = Quantity.text(bytes: Int(engine.residentBytes))
            progress.status("loading: \(total - pending.count) of \(total) datasets, \(memory)")
            guard (try? await Task.sleep(for: .milliseconds(100))) != nil else { return failures }
        }
        progress.line("\(total - failures) of \(total) datasets are READY, and follow their source.")
        return failures
    }

    private func announce(_ server: Server, once: Bool) throws(LeibrixError) {
        if let path = configuration.readyFile.map(Files.absolute) { try Files.rename(path + ".starting", to: path) }
        guard !once else { return }
        progress.line(
            """

            Explore   http://\(server.http)/#explore
            Console   http://\(server.http)/
            Connect   psql -h \(server.postgres.host) -p \(server.postgres.port) -U admin leibrix
            BI tools  postgresql://admin@\(server.postgres)/leibrix
            Data      \(directory)
            Ctrl-C stops the server.

            """)
    }

    /// In this process, so that it works when admin has a password. Cells that are not text come back empty.
    private func rows(_ sql: String, _ server: Server) async throws(LeibrixError) -> [[String]] {
        let opening = SessionOpening(
            user: UserRecord.adminName, database: "leibrix", settings: [("statement_timeout", "0")], peer: "leibrix up",
            door: "embedded")
        let session = LeibrixSession(try server.parts.servers.openSession(opening), server.parts.servers)
        let result = await withTaskCancellationHandler { () async -> Result<[Row], LeibrixError> in
            do throws(LeibrixError) { return .success(try await session.query(sql).collect()) } catch {
                return .failure(error)
            }
        } onCancel: {
            session.cancel()
        }
        await session.close()
        return try result.get().map { $0.values.map { if case .string(let text) = $0 { text } else { "" } } }
    }
}
