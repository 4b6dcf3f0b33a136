internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

enum SourceAdapters {
    static func make(_ catalog: CatalogSpec, _ configuration: DatasetEngineConfiguration) -> any SourceAdapter {
        switch catalog.type {
        case .parquet: ParquetAdapter(catalog: catalog)
        case .iceberg: (catalog["uri"] ?? "").hasPrefix("http") ? RESTAdapter(catalog: catalog) : IcebergAdapter(catalog: catalog)
        case .delta: DeltaAdapter(catalog: catalog)
        case .postgres: ServerAdapter(catalog: catalog, dialect: .postgres)
        case .starrocks where catalog.tenant == TenantRecord.defaultName:
            ServerAdapter(catalog: catalog, dialect: .mysql, flightDriverDirectory: configuration.extensionDirectory)
        case .mysql, .starrocks: ServerAdapter(catalog: catalog, dialect: .mysql)
        case .trino: TrinoAdapter(catalog: catalog)
        case .flightsql: FlightAdapter(catalog: catalog, extensionDirectory: configuration.extensionDirectory)
        }
    }

    /// Whether asking for many tables takes hardly longer than for one. Over HTTP each is a request, and those are better made side by side.
    static func pollsTogether(_ catalog: CatalogSpec) -> Bool {
        switch catalog.type {
        case .postgres, .mysql, .starrocks, .flightsql, .trino: true
        case .parquet, .iceberg, .delta: isLocal(path(catalog["warehouse"] ?? "/")) && isLocal(path(catalog["uri"] ?? ""))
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
        return LeibrixError(
            .undefinedSourceTable, "catalog \"\(catalog.name)\" has no table \"\(table.joined(separator: "."))\"",
            hint: known.isEmpty ? "The catalog has no tables." : "It has: \(names)\(known.count > 20 ? ", ..." : "").")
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

/// Access to an object store, as a secret of the loader's instance.
enum ObjectStore {
    static func extensions(_ uri: String) -> [String] { SourceAdapters.isLocal(SourceAdapters.path(uri)) ? [] : ["httpfs"] }

    static func setup(_ catalog: CatalogSpec) -> [String] {
        let uri = catalog["uri"] ?? ""
        let place = uri.hasPrefix("s3://") ? uri : (catalog["warehouse"] ?? "").hasPrefix("s3://") ? catalog["warehouse"]! : ""
        guard !place.isEmpty else { return [] }
        let bucket = place.dropFirst(5).prefix { $0 != "/" }
        let parameters: [(String, String)] = [
            ("KEY_ID", "key"), ("SECRET", "secret"), ("SESSION_TOKEN", "session_token"), ("REGION", "region"),
            ("ENDPOINT", "endpoint"), ("URL_STYLE", "url_style"), ("USE_SSL", "use_ssl"),
        ]
        var parts = ["TYPE s3"]
        for (name, option) in parameters {
            guard var text = catalog[option] else { continue }
            if option == "endpoint", let scheme = text.firstRange(of: "://") { text = String(text[scheme.upperBound...]) }
            parts.append("\(name) \(option == "use_ssl" ? text : sqlString(text))")
        }
        if catalog["use_ssl"] == nil, catalog["endpoint"]?.hasPrefix("http://") == true { parts.append("USE_SSL false") }
        // The longest scope wins: two catalogs of one bucket each have their own keys below their own folders.
        return zip(["lbx_folder_\(catalog.name)", "lbx_place_\(catalog.name)"], [folder(place), "s3://" + bucket]).map { name, scope in
            // Hadoop's writers spell the same places s3a and s3n inside a table's metadata.
            let scopes = ["s3", "s3a", "s3n"].map { sqlString($0 + scope.dropFirst(2)) }
            let options = (parts + ["SCOPE (\(scopes.joined(separator: ", ")))"]).joined(separator: ", ")
            return "CREATE OR REPLACE TEMPORARY SECRET \(sqlIdentifier(name)) (\(options))"
        }
    }

    /// What stands before the first wildcard, up to its last slash.
    private static func folder(_ place: String) -> String {
        guard let wild = place.firstIndex(where: { "*?[{".contains($0) }) else { return place }
        return String(place[..<wild].prefix(through: place[..<wild].lastIndex(of: "/") ?? place.startIndex))
    }
}
