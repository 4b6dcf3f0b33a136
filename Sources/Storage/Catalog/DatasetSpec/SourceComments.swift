package import Base
internal import Columnar

/// What a source's own metadata says about a table and its columns.
package struct SourceComments: Sendable, Hashable {
    /// They are part of a dataset's record, whose size is limited.
    private static let commentBytesMax = 2_000
    private static let totalBytesMax = 64 << 10

    /// By the column's folded name. The table's is under the empty name.
    private var texts: [String: String] = [:]

    package init() {}

    /// The table's own comment has the empty name. A long comment is cut, and those beyond the total are left out.
    package init(_ comments: [(name: String, text: String?)]) {
        var bytesLeft: Int = Self.totalBytesMax
        for case (let name, let text?) in comments where !text.isEmpty {
            var kept = String(
                text.unicodeScalars.prefix(Self.commentBytesMax).filter { $0 != "\0" }.map(Character.init))
            while kept.utf8.count > Self.commentBytesMax { kept.removeLast() }
            bytesLeft -= kept.utf8.count
            guard bytesLeft >= 0 else { break }
            texts[ColumnDefinition.folded(name)] = kept
        }
    }

    package init(json: JSON?) { texts = CatalogSpec.strings(json) }

    package var json: JSON { texts.isEmpty ? .null : CatalogSpec.json(texts) }
    package var table: String? { texts[""] }
    package func column(_ name: String) -> String? { texts[ColumnDefinition.folded(name)] }

    /// The query for the names and texts at a PostgreSQL server.
    package static func postgresQuery(schema: String, table: String) -> String {
        """
        SELECT coalesce(a.attname::text, '') AS name, d.description AS text
        FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
          JOIN pg_catalog.pg_description d ON d.objoid = c.oid AND d.classoid = 'pg_catalog.pg_class'::regclass
          LEFT JOIN pg_catalog.pg_attribute a ON a.attrelid = c.oid AND a.attnum = d.objsubid
        WHERE n.nspname = \(sqlString(schema)) AND c.relname = \(sqlString(table)) ORDER BY d.objsubid
        """
    }

    /// The same at a MySQL server, which gives every view the comment VIEW.
    package static func mysqlQuery(schema: String, table: String) -> String {
        let named = "TABLE_SCHEMA = \(sqlString(schema)) AND TABLE_NAME = \(sqlString(table))"
        return """
            SELECT '' AS n, TABLE_COMMENT AS t FROM information_schema.TABLES WHERE \(named) AND TABLE_TYPE <> 'VIEW'
            UNION ALL SELECT COLUMN_NAME, COLUMN_COMMENT FROM information_schema.COLUMNS WHERE \(named)
            """
    }
}

extension DatasetRecord {
    /// COMMENT ON takes precedence over the source. The empty name is the dataset's own.
    package var shownComments: [String: String] {
        let checked: ColumnOrigins? = columns.isEmpty || spec.isSharded ? spec.checkedColumns?.origins : nil
        let source: SourceComments = (checked ?? origins).comments
        var comments: [String: String] = spec.comments
        for name in [""] + knownColumns.map(\.name) where comments[name] == nil { comments[name] = source.column(name) }
        return comments
    }
}
