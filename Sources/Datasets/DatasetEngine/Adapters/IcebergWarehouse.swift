internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import LakeFormats
internal import Platform

/// Finds tables and their current metadata file in a warehouse.
struct IcebergWarehouse {
    let catalog: CatalogSpec
    let lakes: LakeContext

    /// The folder that tables lie in; of a catalog given by its database file, that file's folder.
    private var root: String {
        let path = SourceAdapters.path(catalog["warehouse"] ?? catalog["uri"] ?? "")
        guard catalog["warehouse"] == nil, IcebergSQLCatalog.isDatabaseFile(path) else { return path }
        return path.lastIndex(of: "/").map { String(path[..<$0]) } ?? path
    }

    func currentVersion(_ table: [String], _ connection: Connection) throws(LeibrixError) -> IcebergVersion {
        guard table.count >= 2 else {
            throw LeibrixError(
                .undefinedSourceTable, "\"\(table.joined(separator: "."))\" names no table of an iceberg catalog",
                hint: "Write \(catalog.name).namespace.table.")
        }
        if let location = try locationByDatabase(table).map(SourceAdapters.path) {
            try requireAllowed(location)
            // No option of the catalog need name the store.
            if ObjectStore.Kind(uri: root) == nil { try ObjectStore(catalog, lakes).install(at: location, connection) }
            return IcebergVersion(location: location)
        }
        for folder in folders(of: table) where catalog.metadataDatabase == nil {
            if let version = try currentVersion(in: folder + "/metadata", connection) { return version }
        }
        if catalog.metadataDatabase != nil, try !entries(of: table, areViews: true).joined().isEmpty {
            throw SourceAdapters.refusal(ofView: table, catalog)
        }
        throw try SourceAdapters.noTable(table, catalog, tables(connection))
    }

    /// A local metadata file is read past DuckDB, and a database's row may name any.
    private func requireAllowed(_ location: String) throws(LeibrixError) {
        guard SourceAdapters.isLocal(location), let folders = lakes.configuration.access(catalog.tenant)?.directories,
            case let path = Files.resolved(location) ?? location,
            !folders.contains(where: { TenantPlaces.isBelow(path, $0) })
        else { return }
        throw LeibrixError(
            .permissionDenied, "tenant \"\(catalog.tenant)\" may not use \(location)",
            hint: "A server administrator allows it with ALTER TENANT … SET (folders = […]).")
    }

    /// Whether the table's current metadata is found in the folder that this file is in, and not by a database.
    func findsByFolder(_ table: [String], _ location: String) -> Bool {
        table.count >= 2 && catalog.metadataDatabase == nil
            && !SourceAdapters.isLocal(SourceAdapters.path(catalog["uri"] ?? ""))
            && folders(of: table).contains { location == "\($0)/metadata/\(location.fileName)" }
    }

    /// The tables of the warehouse's SQL catalogs.
    func registeredTables() throws(LeibrixError) -> Set<[String]> {
        Set(try entries(of: nil).joined().map(\.table))
    }

    /// Of each database: the rows of one table, or of all.
    private func entries(of table: [String]?, areViews: Bool = false) throws(LeibrixError)
        -> [[IcebergSQLCatalog.Entry]]
    {
        guard catalog.metadataDatabase != nil else {
            return try databases().map { (database) throws(LeibrixError) in
                try database.entries(catalog: catalog["catalog_name"], table: table)
            }
        }
        let wanted = [
            ("catalog_name", catalog["catalog_name"]), ("table_namespace", table?.dropLast().joined(separator: ".")),
            ("table_name", table?.last),
        ]
        let conditions = wanted.compactMap { column, value in
            value.map { " AND \(column) = E\($0.enclosedWithBackslashes(in: "'"))" }
        }
        // Views are in the same table, where it has the column iceberg_type.
        let sql = """
            SELECT catalog_name, table_namespace, table_name, metadata_location FROM iceberg_tables t
            WHERE (to_jsonb(t) ->> 'iceberg_type' IS NOT DISTINCT FROM 'VIEW') = \(areViews)\(conditions.joined())
            ORDER BY 1
            """
        return [try lakes.rows(sql, inDatabaseOf: catalog).compactMap { IcebergSQLCatalog.Entry($0.map(\.text)) }]
    }

    /// Beside a SQL catalog, a folder that it does not know is a dropped table's, unless it has a pointer of its own.
    static func isDropped(_ folder: String, besides registered: Set<[String]>) -> Bool {
        !registered.isEmpty && !Files.exists(folder + "/metadata/version-hint.text")
    }

    func tables(_ connection: Connection) throws(LeibrixError) -> [[String]] {
        let registered = try registeredTables()
        var names = registered
        guard catalog.metadataDatabase == nil else { return names.sorted { $0.lexicographicallyPrecedes($1) } }
        if SourceAdapters.isLocal(root) {
            guard Files.status(root)?.isDirectory == true else { throw SourceAdapters.unavailable(catalog, "there is no folder \(root)") }
            let found = try Self.tableFolders(root, [], depth: 0)
            names.formUnion(found.filter { !folders(of: $0).allSatisfy { Self.isDropped($0, besides: registered) } })
        } else {
            let listing = try FolderListing(below: root, includesHidden: true, LoaderFiles(catalog, lakes, connection))
            names.formUnion(listing.tables(of: .iceberg).map { $0.map(Self.namespace) })
        }
        return names.sorted { $0.joined(separator: ".") < $1.joined(separator: ".") }
    }

    static func namespace(_ folder: String) -> String { folder.hasSuffix(".db") ? String(folder.dropLast(3)) : folder }

    private static func tableFolders(_ folder: String, _ path: [String], depth: Int) throws(LeibrixError) -> [[String]] {
        guard depth < 8 else { return [] }
        if depth > 1, Files.status(folder + "/metadata")?.isDirectory == true { return [path] }
        var found: [[String]] = []
        for entry in try Files.list(folder) where entry.isDirectory && entry.name != "data" && !entry.name.hasPrefix(".") {
            found += try tableFolders(folder + "/" + entry.name, path + [namespace(entry.name)], depth: depth + 1)
        }
        return found
    }

    private func databases() throws(LeibrixError) -> [IcebergSQLCatalog] {
        let path = SourceAdapters.path(catalog["uri"] ?? "")
        if SourceAdapters.isLocal(path), IcebergSQLCatalog.isDatabaseFile(path) { return [IcebergSQLCatalog(path)] }
        guard SourceAdapters.isLocal(root), Files.status(root)?.isDirectory == true else { return [] }
        var found: [IcebergSQLCatalog] = []
        for entry in try Files.list(root) where !entry.isDirectory {
            let database = IcebergSQLCatalog(root + "/" + entry.name)
            if try database.exists() { found.append(database) }
        }
        return found
    }

    private func locationByDatabase(_ table: [String]) throws(LeibrixError) -> String? {
        for entries in try self.entries(of: table) {
            guard entries.count < 2 else {
                let names = entries.map(\.catalog).joined(separator: ", ")
                throw LeibrixError(
                    .undefinedSourceTable,
                    "the database has table \"\(table.joined(separator: "."))\" in several catalogs: \(names)",
                    hint: "Name one in CREATE CATALOG: catalog_name = '\(entries[0].catalog)'.")
            }
            guard let location = entries.first?.metadataLocation else { continue }
            guard IcebergMetadata.isRelative(location), SourceAdapters.isLocal(root) else { return location }
            // It was relative to the writer's working directory: the longest ending that is in the warehouse counts.
            let parts = location.parts(between: "/").filter { $0 != ".." }
            return parts.indices.lazy.map { ([root] + parts[$0...]).joined(separator: "/") }.first(where: Files.exists)
                ?? location
        }
        return nil
    }

    private func folders(of table: [String]) -> [String] {
        let namespace = table.dropLast().joined(separator: "/")
        return ["\(root)/\(namespace)/\(table[table.count - 1])", "\(root)/\(namespace).db/\(table[table.count - 1])"]
    }

    /// Returns nil for a folder without metadata files.
    func currentVersion(in folder: String, _ connection: Connection) throws(LeibrixError) -> IcebergVersion? {
        let files = try IcebergMetadataFolder(folder, LoaderFiles(catalog, lakes, connection), lakes.metadataHeads)
        func committedName() -> String? {
            IcebergSQLCatalog.search(above: folder) { (try? requireAllowed($0)) == nil ? nil : $0 }?.name
        }
        return try files.current(committedName: committedName, acceptsUncommitted: catalog["catalog"] == "none")
            .map { IcebergVersion($0) }
    }

    /// The same in the folder of a file that was current, which saves the search for that folder in a bucket.
    func currentVersion(since known: String, _ connection: Connection) throws(LeibrixError) -> IcebergVersion? {
        guard !SourceAdapters.isLocal(known) else { return nil }
        return try currentVersion(in: String(known.dropLast(known.fileName.count + 1)), connection)
    }
}
