// What a PostgreSQL or MySQL source looks rows up by: the leading columns of its plain indexes and foreign keys.
package import Base
package import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform

extension DatasetEngine {
    /// Column names by a table's path, with and without its default schema. Answers do not depend on them, so a source
    /// that cannot tell has none. It costs the source one query of its catalog.
    package func sourceIndexes(
        tenant: String, catalog name: String, check: @escaping @Sendable () throws(LeibrixError) -> Void
    ) async throws(LeibrixError) -> [[String]: [String]] {
        let spec: CatalogSpec = try requireCatalog(TenantName(tenant, name))
        guard spec.type == .postgres || spec.type == .mysql else { return [:] }
        do throws(LeibrixError) {
            return try await loader.call(check: check) { [loader] (call) throws(LeibrixError) -> [[String]: [String]] in
                let answer: JSON = try loader.ask(spec, ["do": "indexes", "catalog": spec.json], call)
                let paths: [[String]] = (answer["columns"]?.array ?? []).compactMap(\.names)
                return Dictionary(grouping: paths) { Array($0.dropLast()) }.mapValues { $0.compactMap(\.last) }
            }
        } catch {
            try check()
            Log.warning("import.indexes_unread", .text("catalog", name), .text("error", error.message))
            return [:]
        }
    }

    package func setSourceIndexes(_ columns: [String], of key: TenantName) async throws(LeibrixError) {
        try await alter(key, in: nil) { $0.spec.sourceIndexes = columns }
    }
}

extension ServerAdapter {
    /// For each column its table's path, followed by its name.
    func indexedColumns(_ connection: Connection) throws(LeibrixError) -> [JSON] {
        try remote(dialect == .postgres ? Self.postgresIndexes : Self.mysqlIndexes, connection).flatMap {
            row -> [JSON] in
            let path: [String] = row.compactMap(\.text)
            guard path.count == 3 else { return [] }
            let isInDefaultSchema: Bool = parts([path[1]]).schema == path[0]
            return [JSON(names: path)] + (isInDefaultSchema ? [JSON(names: Array(path.dropFirst()))] : [])
        }
    }

    private static let postgresIndexes: String = """
        SELECT nspname::text AS s, relname::text AS t, attname::text AS c
        FROM (SELECT indrelid, indkey[0] FROM pg_index JOIN pg_class ON pg_class.oid = indexrelid
                JOIN pg_am ON pg_am.oid = relam WHERE indisvalid AND indpred IS NULL AND amname IN ('btree', 'hash')
              UNION SELECT conrelid, conkey[1] FROM pg_constraint WHERE contype = 'f') k(relation, number)
          JOIN pg_attribute ON attrelid = relation AND attnum = number JOIN pg_class r ON r.oid = relation
          JOIN pg_namespace n ON n.oid = relnamespace
        WHERE nspname NOT IN ('pg_catalog', 'pg_toast') ORDER BY relation, number
        """

    /// A foreign key always has an index there.
    private static let mysqlIndexes: String = """
        SELECT DISTINCT CAST(table_schema AS char) AS s, CAST(table_name AS char) AS t, CAST(column_name AS char) AS c
        FROM information_schema.statistics
        WHERE seq_in_index = 1 AND index_type IN ('BTREE', 'HASH')
          AND table_schema NOT IN ('mysql', 'performance_schema', 'sys') ORDER BY 1, 2, 3
        """
}
