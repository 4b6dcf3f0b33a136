// What a dataset in PostgreSQL's dialect keeps of a PostgreSQL table beyond what the scanner gives: types and keys.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

extension PostgresColumn {
    /// Of an array, the type of its elements. nil where the scanner's is right.
    var keptType: DataType? {
        if isLoose || type == "money" { return .numeric }
        if type == "citext" || type.hasSuffix(".citext") { return .citext }
        return ["jsonb": .alias("jsonb", .varchar), "json": .json][type]
    }

    /// An item of the server's select list that gives a numeric or money with all its digits.
    var digitsAtServer: String? {
        let (column, brackets) = (sqlIdentifier(name), isArray ? "[]" : "")
        return keptType == .numeric ? "\(column)::numeric\(brackets)::text\(brackets) AS \(column)" : nil
    }

    /// varchar(n) and char(n), as clients are told of them.
    var declared: ColumnDefinition.Declared? {
        let name = isArray ? nil : ["character varying": "varchar", "character": "bpchar"][type]
        return name.flatMap { PostgresType[$0] }.map { ColumnDefinition.Declared(oid: $0.oid, modifier: modifier) }
    }
}

extension DataType {
    /// Lists as deep as this one's, of another type.
    func withElements(_ type: DataType) -> DataType {
        if case .list(let inner) = self { .list(inner.withElements(type)) } else { type }
    }
}

extension ServerAdapter {
    /// A PostgreSQL table's primary and foreign keys.
    func keys(of table: [String], _ connection: Connection) throws(LeibrixError) -> [SourceSchema.Key] {
        guard dialect == .postgres else { return [] }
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
            (try? JSON.parse($0[0].text ?? "")).flatMap { SourceSchema.Key(json: $0) }
        }
    }
}
