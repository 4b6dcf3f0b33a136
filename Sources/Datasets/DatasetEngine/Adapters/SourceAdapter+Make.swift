internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform

enum SourceAdapters {
    /// With a `dataset`, a poll may leave out the partitions that it does not want.
    static func make(
        _ catalog: CatalogSpec, _ configuration: DatasetEngineConfiguration, for dataset: DatasetSpec? = nil
    ) -> any SourceAdapter {
        let lakes = configuration.lakes ?? LakeContext(configuration)
        return switch catalog.type {
        case .parquet: ParquetAdapter(catalog: catalog, lakes: lakes)
        case .files: FilesAdapter(catalog: catalog, lakes: lakes)
        case .iceberg:
            catalog.isREST
                ? RESTAdapter(catalog: catalog, lakes: lakes) : IcebergAdapter(catalog: catalog, lakes: lakes)
        case .delta: DeltaAdapter(catalog: catalog, lakes: lakes)
        case .ducklake: DuckLakeAdapter(catalog: catalog, lakes: lakes)
        case .unity, .glue:
            MetastoreAdapter(
                catalog: catalog, lakes: lakes, dataset: dataset, nowMS: configuration.clock.wallMicros() / 1_000)
        case .postgres: ServerAdapter(catalog: catalog, dialect: .postgres)
        case .starrocks where catalog.tenant == TenantRecord.defaultName:
            ServerAdapter(catalog: catalog, dialect: .mysql, flightDriverDirectory: configuration.extensionDirectory)
        case .mysql, .starrocks: ServerAdapter(catalog: catalog, dialect: .mysql)
        case .trino: TrinoAdapter(catalog: catalog)
        case .jdbc: JDBCAdapter(catalog: catalog, runtime: configuration.jdbc)
        case .flightsql: FlightAdapter(catalog: catalog, extensionDirectory: configuration.extensionDirectory)
        }
    }

    /// Whether asking for many tables takes hardly longer than for one. Over HTTP each is a request, and those are better made side by side.
    static func pollsTogether(_ catalog: CatalogSpec) -> Bool {
        switch catalog.type {
        case .postgres, .mysql, .starrocks, .flightsql, .trino, .jdbc, .ducklake: true
        case .unity, .glue: false
        case .parquet, .files, .iceberg, .delta:
            isLocal(path(catalog["warehouse"] ?? "/")) && isLocal(path(catalog["uri"] ?? ""))
        }
    }

    /// "file:///a/b" and "/a/b" as "/a/b", without a trailing slash; other schemes as they are.
    static func path(_ uri: String) -> String {
        var path = uri
        if path.hasPrefix("file://") { path = String(path.dropFirst(7)) } else if path.hasPrefix("file:/") { path = String(path.dropFirst(5)) }
        while path.count > 1, path.hasSuffix("/") { path.removeLast() }
        return path
    }

    static func isLocal(_ path: String) -> Bool { path.hasPrefix("/") }

    /// Throws `sourceUnavailable` for a local path that is no folder.
    static func requireFolder(_ path: String, _ catalog: CatalogSpec) throws(LeibrixError) {
        if isLocal(path), Files.status(path)?.isDirectory != true {
            throw unavailable(catalog, "there is no folder \(path)")
        }
    }

    /// The columns that a relation has, in its order.
    static func columns(of relation: String, _ connection: Connection) throws(LeibrixError) -> [ColumnDefinition] {
        do throws(LeibrixError) {
            let fields = try connection.prepare("SELECT * FROM \(relation)").columns ?? []
            return fields.map { ColumnDefinition($0.name, $0.type) }
        } catch where error.code == .internal || error.code == .configuration {
            // What the readers do not know of a format they call an internal error.
            throw LeibrixError(
                .notSupported, "the source's table cannot be read: \(error.message)",
                hint: "Its format, or a column's type, is one that is not read here: leave it out, or write it as another type.")
        }
    }

    static func noTable(_ table: [String], _ catalog: CatalogSpec, _ known: [[String]]) -> LeibrixError {
        let names = known.prefix(20).map { $0.joined(separator: ".") }.joined(separator: ", ")
        let more = ", ...; SHOW TABLES FROM \(catalog.name) lists all"
        return LeibrixError(
            .undefinedSourceTable, "catalog \"\(catalog.name)\" has no table \"\(table.joined(separator: "."))\"",
            hint: known.isEmpty ? "The catalog has no tables." : "It has: \(names)\(known.count > 20 ? more : "").")
    }

    static func refusal(ofView table: [String], _ catalog: CatalogSpec) -> LeibrixError {
        LeibrixError(
            .notSupported, "\"\(table.joined(separator: "."))\" of catalog \"\(catalog.name)\" is a view",
            hint: "Load its tables as datasets and define the view here, or read it through Trino.")
    }

    /// For sources without snapshots of their own. Throws `invalidOption` when one is asked for.
    static func refuseSnapshot(_ pinned: String?, _ catalog: CatalogSpec) throws(LeibrixError) {
        guard pinned != nil else { return }
        throw LeibrixError(
            .invalidOption, "a table of type \(catalog.type.rawValue) has no snapshots to stay at", hint: "Leave option \"snapshot\" out.")
    }

    static func changedWhileRead(isolation level: String) -> LeibrixError {
        LeibrixError(
            .validationFailed, "the source's table changed while it was read, and its server's isolation level is \(level)",
            hint: "At REPEATABLE-READ a table is read while others write to it: SET GLOBAL transaction_isolation = 'REPEATABLE-READ'.")
    }

    static func unavailable(_ catalog: CatalogSpec, _ what: String) -> LeibrixError {
        LeibrixError(
            .sourceUnavailable, "the source of catalog \"\(catalog.name)\" does not answer: \(what)",
            hint: "Epochs that are READY keep serving; the source is asked again by itself.")
    }
}
