internal import Base
internal import Catalog
internal import Columnar
internal import ControlStore
internal import DuckDBKit
internal import Platform

/// Finds tables and their current metadata file in a warehouse.
struct IcebergWarehouse {
    let catalog: CatalogSpec

    /// The folder that tables lie in; of a catalog given by its database file, that file's folder.
    private var root: String {
        let path = SourceAdapters.path(catalog["warehouse"] ?? catalog["uri"] ?? "")
        guard catalog["warehouse"] == nil, Self.isDatabaseName(path) else { return path }
        return path.lastIndex(of: "/").map { String(path[..<$0]) } ?? path
    }

    private static func isDatabaseName(_ path: String) -> Bool {
        [".db", ".sqlite", ".sqlite3"].contains(where: path.hasSuffix) && Files.status(path)?.isDirectory == false
    }

    func metadataLocation(_ table: [String], _ connection: Connection) throws(LeibrixError) -> String {
        guard table.count >= 2 else {
            throw LeibrixError(
                .undefinedSourceTable, "\"\(table.joined(separator: "."))\" names no table of an iceberg catalog",
                hint: "Write \(catalog.name).namespace.table.")
        }
        if let location = try locationByDatabase(table) { return SourceAdapters.path(location) }
        for folder in folders(of: table) {
            if let location = try locationByFolder(folder + "/metadata", connection) { return location }
        }
        throw try SourceAdapters.noTable(table, catalog, tables(connection))
    }

    /// The tables of the warehouse's SQL catalogs.
    func registeredTables() throws(LeibrixError) -> Set<[String]> {
        var names: Set<[String]> = []
        for path in try databases() {
            let sql = "SELECT table_namespace, table_name FROM iceberg_tables WHERE ?1 IS NULL OR catalog_name = ?1"
            for row in try SQLiteDatabase(path, .readOnly).run(sql, [chosen]) {
                guard let namespace = row[0].text, let name = row[1].text else { continue }
                names.insert(namespace.split(separator: ".").map(String.init) + [name])
            }
        }
        return names
    }

    /// Beside a SQL catalog, a folder that it does not know is a dropped table's, unless it has a pointer of its own.
    static func isDropped(_ folder: String, besides registered: Set<[String]>) -> Bool {
        !registered.isEmpty && !Files.exists(folder + "/metadata/version-hint.text")
    }

    func tables(_ connection: Connection) throws(LeibrixError) -> [[String]] {
        let registered = try registeredTables()
        var names = registered
        if SourceAdapters.isLocal(root) {
            guard Files.status(root)?.isDirectory == true else { throw SourceAdapters.unavailable(catalog, "there is no folder \(root)") }
            let found = try Self.tableFolders(root, [], depth: 0)
            names.formUnion(found.filter { !folders(of: $0).allSatisfy { Self.isDropped($0, besides: registered) } })
        } else {
            let found = try connection.rows("SELECT file FROM glob(\(sqlString(root + "/**/metadata/*.metadata.json")))")
            for row in found {
                guard let path = row[0].text?.dropFirst(root.count + 1) else { continue }
                names.insert(path.split(separator: "/").dropLast(2).map { Self.namespace(String($0)) })
            }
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

    /// The one catalog of a database that is meant, where it holds several.
    private var chosen: SQLiteDatabase.Cell { catalog["catalog_name"].map { .text($0) } ?? .null }

    /// SQLite files that hold a table of Iceberg tables.
    private func databases() throws(LeibrixError) -> [String] {
        let path = SourceAdapters.path(catalog["uri"] ?? "")
        if SourceAdapters.isLocal(path), Self.isDatabaseName(path) { return [path] }
        guard SourceAdapters.isLocal(root), Files.status(root)?.isDirectory == true else { return [] }
        var found: [String] = []
        for entry in try Files.list(root) where !entry.isDirectory {
            let path = root + "/" + entry.name
            guard Self.isDatabaseName(path), let head = try? File(path, .read).read(15, at: 0), head.elementsEqual("SQLite format 3".utf8)
            else { continue }
            let tables = try SQLiteDatabase(path, .readOnly).run("SELECT 1 FROM sqlite_master WHERE name = 'iceberg_tables'")
            if !tables.isEmpty { found.append(path) }
        }
        return found
    }

    private func locationByDatabase(_ table: [String]) throws(LeibrixError) -> String? {
        for path in try databases() {
            let rows = try SQLiteDatabase(path, .readOnly).run(
                """
                SELECT metadata_location, catalog_name FROM iceberg_tables
                WHERE table_namespace = ?1 AND table_name = ?2 AND (?3 IS NULL OR catalog_name = ?3) ORDER BY catalog_name
                """,
                [.text(table.dropLast().joined(separator: ".")), .text(table[table.count - 1]), chosen])
            guard rows.count < 2 else {
                let names = rows.compactMap { $0[1].text }.joined(separator: ", ")
                throw LeibrixError(
                    .undefinedSourceTable, "\(path) has table \"\(table.joined(separator: "."))\" in several catalogs: \(names)",
                    hint: "Name one in CREATE CATALOG: catalog_name = '\(rows[0][1].text ?? "")'.")
            }
            if let location = rows.first?.first?.text { return location }
        }
        return nil
    }

    private func folders(of table: [String]) -> [String] {
        let namespace = table.dropLast().joined(separator: "/")
        return ["\(root)/\(namespace)/\(table[table.count - 1])", "\(root)/\(namespace).db/\(table[table.count - 1])"]
    }

    /// By version-hint.text and the versions after it, since the hint is written last; else the metadata file of the highest version, of
    /// equal versions the last by name.
    func locationByFolder(_ folder: String, _ connection: Connection) throws(LeibrixError) -> String? {
        let files = try SourceFiles.list(in: folder, containing: ".metadata.json", connection)
            .filter { $0.uri.hasSuffix(".metadata.json") || $0.uri.hasSuffix(".metadata.json.gz") }
        let names = files.map(\.name)
        guard !names.isEmpty else { return nil }
        let hint = folder + "/version-hint.text"
        if try SourceFiles.exists(hint, connection) {
            let version = try SourceFiles.read(hint, connection).filter { !$0.isWhitespace }
            if var named = names.first(where: { $0 == version }) ?? Self.name(of: version, names) {
                var next = Int(version).map { $0 + 1 }
                while let number = next, let later = Self.name(of: String(number), names) {
                    named = later
                    next = number + 1
                }
                return folder + "/" + named
            }
        }
        let ordered = files.sorted { (Self.version($0.name), $0.name) < (Self.version($1.name), $1.name) }
        try Self.refuseSeveralTables(ordered, in: folder, connection)
        return ordered.last?.uri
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

    /// "00005-uuid.metadata.json" and "v5.metadata.json" are version 5.
    private static func version(_ name: String) -> Int {
        Int(name.drop { $0 == "v" }.prefix { $0.isASCII && $0.isNumber }) ?? -1
    }
}
