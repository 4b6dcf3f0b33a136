internal import Base
internal import Catalog
internal import Mirrors

extension MySQLServer {
    func describe(_ name: [String]) throws(LeibrixError) -> SourceTable? {
        let (schema, table) = (
            sqlString(name.count > 1 ? name[0] : catalog["database"] ?? ""), sqlString(name[name.count - 1])
        )
        let condition = "WHERE table_schema = \(schema) AND table_name = \(table)"
        guard
            let found = try ask(
                "SELECT table_schema, table_name, engine FROM information_schema.tables \(condition)", width: 3
            ).first
        else { return nil }
        try requireLogged(schema: found[0])
        // MariaDB hides information_schema's foreign keys from a user who may only SELECT.
        let created = try ask("SHOW CREATE TABLE \(sqlIdentifier(found[0])).\(sqlIdentifier(found[1]))", width: 2)
        let cascades = (created.first?[1] ?? "").parts(between: "\n").filter { line in
            line.contains(" FOREIGN KEY (") && (line.contains(" CASCADE") || line.contains(" SET "))
        }
        guard found[2] == "InnoDB", cascades.isEmpty else {
            let reason =
                cascades.isEmpty
                ? "is not an InnoDB table" : "has a cascading foreign key, whose changes the binlog omits"
            throw LeibrixError(
                .incompatibleSchema, "\(found[0]).\(found[1]) \(reason)", hint: "CREATE DATASET reads any table.")
        }
        let columns = try ask(
            """
            SELECT column_name, concat(coalesce(character_set_name, 'binary'), ' ', column_type),
              is_nullable = 'YES' AND extra = ''
                AND (column_default IS NULL OR column_default = 'NULL' AND version() LIKE '%MariaDB%')
            FROM information_schema.columns \(condition) ORDER BY ordinal_position
            """, width: 3
        ).map { row in
            let type = MySQLType(row[1])
            var column = SourceTable.Column(name: row[0], type: type.dataType, declared: row[1])
            column.startsNull = row[2] == "1"
            if !type.isSupported {
                column.refusal =
                    "column \"\(row[0])\" of type \(type.name) in character set \(type.characterSet) cannot be mirrored"
            }
            return column
        }
        let key = try ask(
            """
            SELECT column_name FROM information_schema.statistics \(condition)
            AND index_name = 'PRIMARY' ORDER BY seq_in_index
            """)
        // The binlog shows every rename, so the name is identity enough.
        return SourceTable(schema: found[0], name: found[1], identity: "", columns: columns, key: key.map { $0[0] })
    }

    /// information_schema spells characters outside the Basic Multilingual Plane as "?", so such a label of an ENUM or
    /// SET is read from a row that has it. nil where none has.
    func label(_ place: Int, of column: SourceTable.Column, in table: SourceTable) throws(LeibrixError) -> String? {
        let (name, isSet) = (sqlIdentifier(column.name), MySQLType(column.declared).name == "set")
        let bit = UInt64(1) << UInt64(place)
        let (label, condition) =
            isSet
            ? (
                "substring_index(substring_index(\(name), ',', bit_count(\(name) & \(bit - 1)) + 1), ',', -1)",
                "& \(bit)"
            )
            : (name, "+ 0 = \(place + 1)")
        return try ask("SELECT \(label) FROM \(table.quotedName) WHERE \(name) \(condition) LIMIT 1").first?[0]
    }
}

extension SourceTable {
    var quotedName: String { path.map(sqlIdentifier).joined(separator: ".") }
}
