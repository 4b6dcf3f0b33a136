// `leibrix up`: a server, a catalog for one source, and an import of its tables, by the statements a user would write.
internal import Backups
public import Base
internal import Catalog
internal import ControlStore
internal import DatasetEngine
internal import LeibrixServer
internal import Mirrors
internal import Platform
public import ServerConfiguration
internal import Session
internal import TableEngine

public struct QuickStart: Sendable {
    private static let catalog: String = ImportSettings.catalog

    private let configuration: Configuration
    private let source: SourceLocation
    private let tableOptions: TableOptions
    private let directory: String
    private let refresh: String
    /// The options among `--with` that belong to the import, as SQL after a comma: of its datasets, and its own.
    private let importOption: String
    private let indexesOption: String
    private let isLive: Bool
    private let isDropIn: Bool
    private let progress: DemoProgress

    /// `options` are the catalog's, as NAME=VALUE, and single tables', as TABLE.NAME=VALUE. With `isLive` the tables
    /// become mirrors. With `isDropIn` the server stands in for a PostgreSQL database. `say` gets what people read.
    public init(
        _ location: String, options: [String], refresh: String, isLive: Bool = false, isDropIn: Bool = false,
        _ configuration: Configuration, say: @escaping @Sendable (String) -> Void
    ) throws(LeibrixError) {
        var options = options
        tableOptions = try TableOptions(taking: &options)
        let prefix: String = DatasetSpec.filteredRowsOption + "="
        let accepts: String? = options.last { $0.hasPrefix(prefix) }.map { String($0.dropFirst(prefix.count)) }
        if !isLive || isDropIn { options.removeAll { $0.hasPrefix(prefix) } }
        importOption = accepts.map { ", \(prefix)\(sqlString($0))" } ?? ""
        let indexes: String = DatasetSpec.sourceIndexesOption + "="
        let takes: String? = options.last { $0.hasPrefix(indexes) }.map { String($0.dropFirst(indexes.count)) }
        options.removeAll { $0.hasPrefix(indexes) }
        indexesOption = takes.map { ", \(indexes)\(sqlString($0))" } ?? ""
        var source = try SourceLocation(location, given: options, environment: Environment.variables)
        guard tableOptions.pending.isEmpty || source.options["type"] == "files" else {
            throw LeibrixError(
                .configuration, "--with TABLE.NAME=VALUE is for files", hint: "Change this source's datasets in SQL.")
        }
        guard !isDropIn || source.options["type"] == "postgres" else {
            throw LeibrixError(
                .configuration, "--drop-in stands in for a PostgreSQL database",
                hint: "Give a postgresql:// URI, or leave --drop-in out.")
        }
        if isLive || isDropIn { try source.prepareForMirrors(Environment.variables) }
        (self.source, self.isLive, self.isDropIn) = (source, isLive, isDropIn)
        let suffix: String = (isLive ? "-live" : "") + (isDropIn ? "-drop-in" : "")
        let usual = source.defaultDataDirectory(Environment.variables) + suffix
        directory = Files.absolute(configuration.dataDirectory ?? usual)
        (self.configuration, self.refresh, progress) = (configuration, refresh, DemoProgress(say))
    }

    /// Says which source the data directory serves.
    private var served: String {
        let flags: String = (isLive ? " --live" : "") + (isDropIn ? " --drop-in" : "")
        return source.identity + (flags.isEmpty ? "" : " with" + flags)
    }

    private var importing: ImportSettings {
        ImportSettings(
            namespace: source.namespace, refresh: refresh, option: importOption, indexesOption: indexesOption,
            isLive: isLive, isDropIn: isDropIn)
    }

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
        let setup: DropInSetup? = makeDropIn(server)
        let following = Task { await setup?.rights.follow() }
        let work = Task {
            do throws(LeibrixError) {
                // A checkpoint or an archive may have filled the directory since.
                try checkSource(in: try server.parts.principals.store.load())
                var dropIn: DropInSetup? = setup
                var watch = SourceWatch(server.parts.datasets, catalog: Self.catalog, namespace: source.namespace)
                var options = tableOptions
                let failures: Int =
                    isLive
                    ? try await bringUpMirrors(server, once: once, &dropIn)
                    : try await bringUp(server, once: once, &watch, &options, &dropIn)
                if !isDropIn, source.options["type"] == "postgres" {
                    progress.line("With --drop-in, a dashboard moves here by changing only its host and port.")
                } else if dropIn?.report.connection != nil {
                    progress.line(try await dropIn?.summary(address: "\(server.postgres)") ?? "")
                }
                if once {
                    end.yield(.success(failures == 0 ? 0 : 1))
                } else if !isLive {
                    await follow(server, &watch, &options, &dropIn)
                }
            } catch { end.yield(.failure(error)) }
        }
        let result = await ends.first { _ in true }
        work.cancel()
        following.cancel()
        progress.end()
        await server.stop()
        if let path = self.configuration.readyFile { try? Files.remove(Files.absolute(path)) }
        return try result?.get() ?? 0
    }

    private func makeDropIn(_ server: Server) -> DropInSetup? {
        guard isDropIn else { return nil }
        return DropInSetup(
            DropInServer(parts: server.parts, home: server.parts.home, catalog: Self.catalog), login: source.login,
            directory: directory, periodMS: importing.periodMS, say: { progress.line($0) },
            run: { (sql) async throws(LeibrixError) in try await rows(sql, server) })
    }

    private func checkSource() throws(LeibrixError) {
        // Throws for a backup, which must not be opened.
        _ = try DirectoryRole.of(directory)
        guard Files.exists(directory + "/" + ControlStoreCopy.fileName) else {
            return try checkSource(in: ControlState())
        }
        let store = try SQLiteControlStore(directory: directory)
        defer { store.close() }
        try UpRecord.migrate(directory, store)
        try checkSource(in: try store.load())
    }

    /// Whether `up` has made the catalog. A backup of a release before 0.8 has no record of that, nor does a start
    /// that was interrupted just then.
    private func hasOwnCatalog(in state: ControlState) -> Bool {
        guard let known = state.catalogs[TenantName(TenantRecord.defaultName, Self.catalog)] else { return false }
        let place: [String] = ["uri", "host", "port", "database"]
        return UpRecord.source.text(in: state) != nil
            || known.type.rawValue == source.options["type"] && place.allSatisfy { known[$0] == source.options[$0] }
    }

    private func checkSource(in state: ControlState) throws(LeibrixError) {
        if let served = UpRecord.source.text(in: state) {
            guard served != self.served else { return }
            throw LeibrixError(
                .configuration, "the data directory \(directory) serves \(served)",
                hint: "Name another with --data, or add this source with CREATE CATALOG and IMPORT "
                    + (isLive ? "MIRRORS." : "DATASETS."))
        }
        guard source.identity.hasPrefix("/"), !Files.exists(source.identity) else { return }
        throw LeibrixError(
            .configuration, "there is no file or folder \(source.identity)",
            hint: "leibrix up --help lists the sources.")
    }

    /// Returns the number of failures.
    private func bringUp(
        _ server: Server, once: Bool, _ watch: inout SourceWatch, _ options: inout TableOptions,
        _ dropIn: inout DropInSetup?
    ) async throws(LeibrixError) -> Int {
        let state: ControlState = try server.parts.principals.store.load()
        let earlier = UpRecord.source.text(in: state) != nil || hasOwnCatalog(in: state) ? datasets(server) : []
        let isServing = !earlier.isEmpty
        if isServing { try announce(server, once: once) }
        var (report, hasFailed) = (LoadReport(server.parts.datasets, progress), false)
        report.marksPrivate = !isDropIn
        do throws(LeibrixError) { try await importTables(server, &watch, &dropIn) } catch {
            guard isServing else { throw error }
            progress.line("Serving what was loaded before: \(error.message)")
            hasFailed = true
        }
        let refused = await apply(&options, server)
        let unapplied = report.showOptions(refused: refused, pending: Array(options.pending.keys))
        if !isDropIn || datasets(server).isEmpty { report.showImports() }
        guard !datasets(server).isEmpty else {
            throw LeibrixError(
                .undefinedSourceTable, "\(source.identity) has no table that could be imported",
                hint: "Tables are Parquet, CSV, JSON and .xlsx files, folders of them, and Iceberg, Delta and database "
                    + "tables.")
        }
        if !isServing { try announce(server, once: once) }
        await report.awaitLoads(of: datasets(server), refreshing: earlier)
        if !isDropIn, ["postgres", "mysql"].contains(source.options["type"]) { report.showAccess() }
        return report.showSummary() + unapplied + (hasFailed ? 1 : 0)
    }

    private func apply(_ options: inout TableOptions, _ server: Server) async -> [(table: String, error: LeibrixError)]
    {
        let catalog: TableCatalog = server.parts.home.tables.catalog
        return await options.apply(server.parts.datasets, catalog, refresh: refresh) {
            (sql) async throws(LeibrixError) in
            _ = try await rows(sql, server)
        }
    }

    /// Returns the number of failures.
    private func bringUpMirrors(_ server: Server, once: Bool, _ dropIn: inout DropInSetup?) async throws(LeibrixError)
        -> Int
    {
        let report = MirrorReport(progress) { (sql) async throws(LeibrixError) in try await rows(sql, server) }
        let isServing = try await report.mirrorCount() > 0
        if isServing { try announce(server, once: once) }
        var failures = 0
        do throws(LeibrixError) {
            try await defineCatalog(server)
            let mirrors = server.parts.home.mirrors
            // A directory that has mirrors keeps their kind.
            let keeps = !isServing || mirrors?.keepsDefinitions(of: Self.catalog) == true
            let options: String =
                "follow_schema = true, keep_definitions = \(keeps)\(indexesOption)"
                + (isDropIn ? ", " + importing.datasetOptions : "")
            try await dropIn?.nameDatabase()
            let noted: [[String]] = try await report.runImport(from: importing.importedName, options: options) {
                mirrors?.progress(of: Self.catalog)
            }
            let hasSummary: Bool = try await report.mirrorCount() > 0 && isDropIn
            for row in noted where !hasSummary { progress.line("  \(row[1]) \(row[2]): \(row[3])") }
            failures = noted.count { $0[2] == "FAILED" }
            dropIn?.report.add(imported: noted)
            try await dropIn?.complete()
        } catch {
            guard isServing else { throw error }
            progress.line("Serving what was loaded before: \(error.message). \(error.hint ?? "")")
            failures = 1
        }
        guard try await report.mirrorCount() > 0 else {
            throw LeibrixError(
                .undefinedSourceTable, "\(source.identity) has no table that could be mirrored",
                hint: "Without --live, any table or view is loaded as a dataset.")
        }
        for spec in datasets(server) where isServing { await server.parts.datasets.poll(spec.key) }
        failures += try await report.showMirrors(awaitsSource: failures == 0 || !isServing)
        if !isServing { try announce(server, once: once) }
        return failures
    }

    /// Imports the tables that appear, and tries again those that failed, until the task is cancelled.
    private func follow(
        _ server: Server, _ watch: inout SourceWatch, _ options: inout TableOptions, _ dropIn: inout DropInSetup?
    ) async {
        var report = LoadReport(server.parts.datasets, progress)
        report.marksPrivate = !isDropIn
        report.markShown()
        while (try? await Task.sleep(for: .milliseconds(max(importing.periodMS, watch.pauseMS)))) != nil {
            watch.forget(server.parts.home.mirrors?.takeDroppedViews(of: Self.catalog) ?? [])
            guard let due = try? await watch.tablesToImport(), !due.isEmpty else { continue }
            let before = Set(datasets(server).map(\.name))
            guard let result = try? await rows(importing.statement(for: due), server) else { continue }
            for row in result where isDropIn && row[2] == "SKIPPED" { progress.line("  \(row[1]) SKIPPED: \(row[5])") }
            try? await dropIn?.rights.check()
            watch.didImport()
            report.showOptions(refused: await apply(&options, server))
            let (hasNews, created) = (report.showImports(), datasets(server).filter { !before.contains($0.name) })
            await report.awaitLoads(of: created, refreshing: [])
            if hasNews || !created.isEmpty { report.showSummary() }
        }
    }

    private func datasets(_ server: Server) -> [DatasetSpec] {
        server.parts.datasets.datasets(tenant: TenantRecord.defaultName).map(\.spec)
    }

    private func defineCatalog(_ server: Server) async throws(LeibrixError) {
        progress.line("Looking for tables in \(source.identity)")
        let store: any ControlStore = server.parts.principals.store
        let verb = hasOwnCatalog(in: try store.load()) ? "ALTER" : "CREATE"
        let options = source.optionList(isAlteration: verb == "ALTER")
        _ = try await rows("\(verb) CATALOG \(Self.catalog) WITH \(options)", server)
        try UpRecord.source.write(served, to: store)
        try UpRecord.importing.write(importing.text, to: store)
        // The datasets of an earlier release's import follow too, unless somebody has chosen otherwise.
        for spec in datasets(server)
        where spec.catalog.name == Self.catalog && spec.onSchemaChange == nil && spec.refreshMS != nil {
            _ = try await rows("ALTER DATASET \(spec.qualifiedName.sql) SET (on_schema_change = 'follow')", server)
        }
    }

    private func importTables(_ server: Server, _ watch: inout SourceWatch, _ dropIn: inout DropInSetup?)
        async throws(LeibrixError)
    {
        try await defineCatalog(server)
        let counter = Ticker(name: "up-progress", milliseconds: 200) {
            let all: [DatasetRecord] = server.parts.datasets.datasets(tenant: TenantRecord.defaultName)
            progress.status(
                "\(all.count) found" + (isDropIn ? ", \(all.count { $0.flippedMicros != nil }) loaded" : ""))
        }
        defer { counter.stop() }
        try await dropIn?.nameDatabase()
        // Views leave no dataset by which the watch could know them.
        if isDropIn { _ = try await watch.tablesToImport() }
        let result: [[String]] = try await rows(importing.statement(), server)
        if isDropIn { watch.didImport() } else { watch.didImportAll() }
        dropIn?.report.add(imported: result)
        try await dropIn?.complete()
        guard !importOption.isEmpty else { return }
        // The datasets of an earlier run get it too.
        for spec in datasets(server) where spec.catalog.name == Self.catalog {
            let name: String = sqlIdentifier(spec.qualifiedName.schema) + "." + sqlIdentifier(spec.qualifiedName.name)
            _ = try await rows("ALTER DATASET \(name) SET (\(importOption.dropFirst()))", server)
        }
    }

    private func announce(_ server: Server, once: Bool) throws(LeibrixError) {
        if let path = configuration.readyFile.map(Files.absolute) { try Files.rename(path + ".starting", to: path) }
        guard !once else { return }
        progress.line(
            """

            Explore   http://\(server.http)/#explore
            Console   http://\(server.http)/
            MCP       http://\(server.http)/mcp
            Connect   psql -h \(server.postgres.host) -p \(server.postgres.port) -U admin leibrix\
            \(isDropIn ? "" : "\nBI tools  postgresql://admin@\(server.postgres)/leibrix")
            Data      \(directory)
            Ctrl-C stops the server.

            """)
    }

    private func rows(_ sql: String, _ server: Server) async throws(LeibrixError) -> [[String]] {
        try await server.parts.rowsAsAdministrator(sql)
    }
}
