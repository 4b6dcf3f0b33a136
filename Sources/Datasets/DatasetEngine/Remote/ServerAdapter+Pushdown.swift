// Fallback on PostgreSQL and MySQL: the server filters, joins and aggregates (DuckDBScan/remote). A column is given as
// an expression of the server's that has the values of the dataset's column. A table with a column for which there is
// none is scanned instead.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

extension ServerAdapter {
    func canDelegate(_ columns: [PostgresColumn], _ table: SourceTable, _ connection: Connection) throws(LeibrixError)
        -> Bool
    {
        let areKnown = zip(columns, table.columns).allSatisfy { column, scanned in
            switch scanned.type {
            case .structure, .list(.list), .list(.structure): false
            case _ where column.element.isGeometric: false
            default: column.type != "inet" && column.mirroredType == nil
            }
        }
        // In other encodings the collation C has another order.
        return try areKnown
            ? remote("SELECT current_setting('server_encoding') AS e", connection).first?.first?.text == "UTF8" : false
    }

    func postgresRemote(
        _ schema: String, _ name: String, _ own: [PostgresColumn], _ columns: [ColumnDefinition],
        _ connection: Connection
    ) throws(LeibrixError) -> RemoteTable {
        let table = SQLText.names([schema, name])
        let collated = try remote(
            """
            SELECT attname::text AS name FROM pg_attribute JOIN pg_collation c ON c.oid = attcollation
            WHERE attrelid = \(sqlString(table))::regclass AND collname <> 'default'
            """, connection
        ).compactMap(\.first?.text)
        let cells = zip(own, columns).map { column, served in
            let (cell, brackets) = (sqlIdentifier(column.name), column.isArray ? "[]" : "")
            let element = if case .list(let element) = served.type { element } else { served.type }
            switch element.base {
            case .varchar where element == .numeric: return "\(cell)::numeric\(brackets)"
            // A column's own collation may take 'a' for 'A'.
            case .varchar, .enumeration:
                return "\(cell)::text\(brackets)" + (collated.contains(column.name) ? " COLLATE \"C\"" : "")
            case .double where column.isLoose: return "\(cell)::float8\(brackets)"
            default: return cell
            }
        }
        return RemoteTable(catalog, dialect: "postgres", name: table, cells: cells, columns: columns) { sql, types, _ in
            // The scanner would read a computed numeric as a float.
            let asked = types.enumerated().map { place, type in
                let isNumeric = ["HUGEINT", "DECIMAL", "open_numeric"].contains(where: type.hasPrefix)
                return isNumeric ? "c\(place)::text\(type.hasSuffix("[]") ? "[]" : "") AS c\(place)" : "c\(place)"
            }
            // After such a failure the table is scanned, which names the column.
            return reading(asked, of: PostgresValueCheck.guarding(sql, types: types), as: types, by: "postgres_query")
        }
    }

    /// nil where the table is to be scanned.
    func mysqlRemote(_ schema: String, _ name: String, _ own: [MySQLColumn], _ columns: [ColumnDefinition])
        -> RemoteTable?
    {
        let cells = own.compactMap { $0.cell(spelled($0.name)) }
        guard cells.count == columns.count else { return nil }
        let dialect = own.contains(where: \.isLongText) ? "mysql" : "mysql_bytes"
        return RemoteTable(
            catalog, dialect: dialect, name: "\(spelled(schema)).\(spelled(name))", cells: cells, columns: columns
        ) { sql, types, _ in
            let asked = types.enumerated().map { place, type in
                let isText = ["HUGEINT", "DECIMAL", "VARCHAR"].contains(where: type.hasPrefix)
                if type == "TIMESTAMP WITH TIME ZONE" { return "concat(c\(place), '+00') AS c\(place)" }
                return isText ? "CONVERT(c\(place) USING utf8mb4) AS c\(place)" : "c\(place)"
            }
            return reading(asked, of: sql, as: types, by: "mysql_query")
        }
    }

    /// The query that gives here, in these types, the `items` of what `sql` gives at the server.
    func reading(_ items: [String], of sql: String, as types: [String], by function: String) -> String {
        let query = sqlString("SELECT \(items.joined(separator: ", ")) FROM (\(sql)) t")
        let casts = types.enumerated().map { "CAST(c\($0) AS \($1))" }
        return "SELECT \(casts.joined(separator: ", ")) FROM \(function)(\(sqlString(attached)), \(query))"
    }
}

extension MySQLColumn {
    fileprivate func cell(_ name: String) -> String? {
        switch type {
        case "tinyint", "smallint", "mediumint", "int", "bigint", "float", "double": name
        // An unsigned difference cannot be negative.
        case "decimal": isWide || fullType.contains("unsigned") ? nil : name
        case "char", "varchar", "tinytext", "text", "mediumtext", "longtext": name
        // The scanner reads 0000-00-00 as NULL.
        case "date", "datetime", "timestamp": "CASE WHEN \(name) + 0 <> 0 THEN \(name) END"
        default: nil
        }
    }

    /// The server sorts and groups by the first 1,024 bytes of a value.
    fileprivate var isLongText: Bool {
        type.hasSuffix("text") || type == "varchar" && Int(fullType.filter(\.isNumber)) ?? .max > 255
    }
}
