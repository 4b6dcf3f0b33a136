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

    /// By version-hint.text and the versions after it, since the hint is written last; else the metadata file of the highest version, of
    /// equal versions the last by name.
    func currentVersion(in folder: String, _ connection: Connection) throws(LeibrixError) -> IcebergVersion? {
        let files = try LoaderFiles(catalog, lakes, connection).files(in: folder, containing: ".metadata.json")
        return try currentVersion(
            among: files.filter { TableFormat.iceberg.isShown(by: $0.name) }, in: folder, connection)
    }

    /// The same in a bucket, by two listings near a file that was current: the folder also has all manifests. nil where
    /// they do not tell.
    func currentVersion(since known: String, _ connection: Connection) throws(LeibrixError) -> IcebergVersion? {
        let (name, folder) = (known.fileName, String(known.dropLast(known.fileName.count + 1)))
        guard TableFormat.iceberg.isShown(by: name), let version = IcebergMetadata.version(ofFile: name),
            let bucket = lakes.bucket(at: folder, tenant: catalog.tenant)
        else { return nil }
        func list(_ prefix: String, after start: String? = nil) throws(LeibrixError) -> [SourceFile] {
            try bucket.files(in: folder, prefix: prefix, after: start).filter {
                TableFormat.iceberg.isShown(by: $0.name)
            }
        }
        var files: [SourceFile]
        if name.hasPrefix("v") {
            // The versions of its hundred, and of the next.
            let hundred = version / 100
            files = try list(hundred == 0 ? "v" : "v\(hundred)")
            if hundred > 0 {
                files += try list("v\(hundred + 1)")
                files.removeAll { Self.version($0.name) < version }
            }
            guard files.allSatisfy({ Self.version($0.name) < (hundred + 1) * 100 + 50 }) else { return nil }
        } else {
            // A table that is created again begins at version 0. Few manifests begin with a version's first digit.
            let (digits, later) = (String(name.prefix(while: \.isNumber)), padded(version + 100, 5))
            guard digits.count == later.count, digits.first == later.first else { return nil }
            files = try list(String(digits.prefix(1)), after: digits)
            if version > 0 { files += try list("00000-") }
            guard files.allSatisfy({ padded(Self.version($0.name) + 100, 5).first == digits.first }) else { return nil }
        }
        guard let own = files.first(where: { $0.uri == known }) else { return nil }
        let isIdle = files.allSatisfy { $0.uri == known || Self.version($0.name) < version && $0.age <= own.age }
        return isIdle ? IcebergVersion(own) : try currentVersion(among: files, in: folder, connection)
    }

    private func hint(in folder: String, _ connection: Connection) throws(LeibrixError) -> String? {
        let path = folder + "/version-hint.text"
        if let bucket = lakes.bucket(at: folder, tenant: catalog.tenant) {
            return try bucket.read(path).map { String(decoding: $0, as: UTF8.self) }
        }
        return try SourceFiles.exists(path, connection) ? try SourceFiles.read(path, connection) : nil
    }

    private func currentVersion(among files: [SourceFile], in folder: String, _ connection: Connection)
        throws(LeibrixError)
        -> IcebergVersion?
    {
        let names = files.map(\.name)
        guard !names.isEmpty else { return nil }
        if let version = try hint(in: folder, connection)?.filter({ !$0.isWhitespace }) {
            if var named = names.first(where: { $0 == version }) ?? Self.name(of: version, names) {
                var next = Int(version).map { $0 + 1 }
                while let number = next, let later = Self.name(of: String(number), names) {
                    named = later
                    next = number + 1
                }
                return files.first { $0.name == named }.map { IcebergVersion($0) }
            }
        }
        let ordered = files.sorted { (Self.version($0.name), $0.name) < (Self.version($1.name), $1.name) }
        try Self.refuseSeveralTables(ordered, in: folder, connection)
        return ordered.last.map { IcebergVersion($0) }
    }

    /// A table that was dropped and created again leaves both histories in one folder, and only its catalog knows which
    /// is current. The signs are a version that is there twice, or a lower one written last; then the UUIDs decide.
    private static func refuseSeveralTables(
        _ ordered: [SourceFile], in folder: String, _ connection: Connection
    ) throws(LeibrixError) {
        guard let highest = ordered.last else { return }
        let twins = zip(ordered, ordered.dropFirst()).first { version($0.name) == version($1.name) }
        let later = ordered.filter { $0.age > highest.age }.max { $0.age < $1.age }
        let suspects = [twins?.0, twins?.1, later].compactMap { $0 }
        guard !suspects.isEmpty else { return }
        let tables = try (suspects + [highest]).map { file throws(LeibrixError) -> String? in
            let text = try SourceFiles.read(file.uri, connection)
            return (try? JSON.parse(text))?["table-uuid"]?.string
        }
        guard Set(tables.compactMap { $0 }).count > 1 else { return }
        throw LeibrixError(
            .validationFailed, "\(folder) has the metadata of several tables (their table-uuid differs)",
            hint: "Read it through its catalog (REST, Glue or SQL), or delete the dropped table's metadata files.")
    }

    private static func name(of version: String, _ names: [String]) -> String? {
        let endings = [".metadata.json", ".gz.metadata.json", ".metadata.json.gz"]
        return names.first { name in endings.contains { name == "v\(version)\($0)" || name == "\(version)\($0)" } }
    }

    private static func version(_ name: String) -> Int { IcebergMetadata.version(ofFile: name) ?? -1 }
}
