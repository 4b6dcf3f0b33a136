package import Base
internal import ControlStore
internal import Platform

/// An Iceberg SQL catalog in a SQLite file, as pyiceberg's SqlCatalog keeps it.
package struct IcebergSQLCatalog {
    package struct Entry {
        /// One database may hold several catalogs.
        package let catalog: String
        /// The namespace's parts, then the table's name.
        package let table: [String]
        package let metadataLocation: String?

        /// From the columns catalog_name, table_namespace, table_name and metadata_location.
        package init?(_ row: [String?]) {
            guard row.count == 4, let namespace = row[1], let name = row[2] else { return nil }
            (catalog, metadataLocation) = (row[0] ?? "", row[3])
            table = namespace.split(separator: ".").map(String.init) + [name]
        }
    }

    package let path: String

    package init(_ path: String) { self.path = path }

    package static func isDatabaseFile(_ path: String) -> Bool {
        [".db", ".sqlite", ".sqlite3"].contains(where: path.hasSuffix) && Files.status(path)?.isDirectory == false
    }

    /// Whether the file is a SQLite database with a table of Iceberg tables.
    package func exists() throws(LeibrixError) -> Bool {
        guard Self.isDatabaseFile(path), let head = try? File(path, .read).read(15, at: 0),
            head.elementsEqual("SQLite format 3".utf8)
        else { return false }
        let database = try SQLiteDatabase(path, .readOnly)
        return try !database.run("SELECT 1 FROM sqlite_master WHERE name = 'iceberg_tables'").isEmpty
    }

    /// In the order of their catalogs. nil selects all.
    package func entries(catalog: String? = nil, table: [String]? = nil) throws(LeibrixError) -> [Entry] {
        let wanted = [catalog, table?.dropLast().joined(separator: "."), table?.last]
        let rows = try SQLiteDatabase(path, .readOnly).run(
            """
            SELECT catalog_name, table_namespace, table_name, metadata_location FROM iceberg_tables
            WHERE (?1 IS NULL OR catalog_name = ?1) AND (?2 IS NULL OR table_namespace = ?2 AND table_name = ?3)
            ORDER BY catalog_name
            """, wanted.map { $0.map(SQLiteDatabase.Cell.text) ?? .null })
        return rows.compactMap { Entry($0.map(\.text)) }
    }
}
