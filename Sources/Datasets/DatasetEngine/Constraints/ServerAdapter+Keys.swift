internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

extension ServerAdapter {
    /// A table's primary and foreign keys. The keys of StarRocks and Doris need not be unique.
    func keys(of table: [String], _ connection: Connection) throws(LeibrixError) -> [DatasetConstraint] {
        switch catalog.type {
        case .postgres: try postgresKeys(of: table, connection)
        case .mysql: try mysqlKeys(of: table, connection)
        default: []
        }
    }

    private func postgresKeys(of table: [String], _ connection: Connection) throws(LeibrixError) -> [DatasetConstraint]
    {
        func names(_ numbers: String, of relation: String) -> String {
            """
            ARRAY(SELECT attname FROM unnest(\(numbers)) WITH ORDINALITY AS u(number, place)
              JOIN pg_attribute ON attrelid = \(relation) AND attnum = number ORDER BY place)
            """
        }
        let (schema, name) = parts(table)
        let sql = """
            SELECT json_build_object('name', conname, 'columns', \(names("conkey", of: "conrelid")),
              'references', \(names("confkey", of: "confrelid")),
              'table', (SELECT ARRAY[nspname, relname] FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
                WHERE c.oid = confrelid))::text AS found
            FROM pg_constraint
            WHERE conrelid = \(sqlString(SQLText.names([schema, name])))::regclass AND contype IN ('p', 'f')
            ORDER BY conname
            """
        return try remote(sql, connection).compactMap {
            (try? JSON.parse($0[0].text ?? "")).flatMap { DatasetConstraint(json: $0) }
        }
    }

    private func mysqlKeys(of table: [String], _ connection: Connection) throws(LeibrixError) -> [DatasetConstraint] {
        let (schema, name) = parts(table)
        let sql = """
            SELECT CONSTRAINT_NAME AS k, COLUMN_NAME AS c, REFERENCED_TABLE_SCHEMA AS s, REFERENCED_TABLE_NAME AS t,
              REFERENCED_COLUMN_NAME AS r
            FROM information_schema.KEY_COLUMN_USAGE
            WHERE TABLE_SCHEMA = \(sqlString(schema)) AND TABLE_NAME = \(sqlString(name))
              AND (CONSTRAINT_NAME = 'PRIMARY' OR REFERENCED_TABLE_NAME IS NOT NULL)
            ORDER BY CONSTRAINT_NAME, ORDINAL_POSITION
            """
        var keys: [DatasetConstraint] = []
        for row in try remote(sql, connection) {
            guard let name = row[0].text, let column = row[1].text else { continue }
            if keys.last?.name != name {
                // The referenced table's path is spelled like this one's, with or without the default database.
                let path = row[2...3].compactMap(\.text).dropFirst(table.count == 1 && row[2].text == schema ? 1 : 0)
                keys.append(DatasetConstraint(name: name, columns: [], referencedTable: Array(path)))
            }
            keys[keys.count - 1].columns.append(column)
            if let referenced = row[4].text { keys[keys.count - 1].referencedColumns.append(referenced) }
        }
        return keys
    }
}
