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
                """
                SELECT table_schema, table_name, engine, table_type, create_time
                FROM information_schema.tables \(condition)
                """, width: 5
            ).first
        else { return nil }
        try requireLogged(schema: found[0])
        let rows = try ask(
            """
            SELECT column_name, concat(coalesce(character_set_name, 'binary'), ' ', column_type),
              is_nullable = 'YES' AND extra = ''
                AND (column_default IS NULL OR column_default = 'NULL' AND version() LIKE '%MariaDB%'),
              collation_name, generation_expression = 'ROW END',
              generation_expression NOT IN ('', 'ROW START', 'ROW END')
            FROM information_schema.columns \(condition) ORDER BY ordinal_position
            """, width: 6)
        let rowEnd = rows.first { $0[4] == "1" }
        guard found[2] == "InnoDB", rowEnd?[1].hasPrefix("binary timestamp") != false else {
            let reason = found[2] == "InnoDB" ? "is versioned by transaction ids" : "is not an InnoDB table"
            throw LeibrixError(
                .incompatibleSchema, "\(found[0]).\(found[1]) \(reason)", hint: "CREATE DATASET reads any table.")
        }
        let key = try ask(
            """
            SELECT column_name FROM information_schema.statistics \(condition)
            AND index_name = 'PRIMARY' ORDER BY seq_in_index
            """)
        // The binlog shows every rename, so the name is identity enough.
        let identity = found[3] == "SYSTEM VERSIONED" && rowEnd == nil ? SourceTable.hiddenPeriodIdentity : ""
        var described = SourceTable(
            schema: found[0], name: found[1], identity: identity, columns: rows.map(Self.column),
            key: key.map { $0[0] }.filter { $0 != rowEnd?[0] })
        described.creationTime = found[4]
        // MariaDB hides information_schema's foreign keys from a user who may only SELECT.
        guard let created = try ask("SHOW CREATE TABLE \(described.quotedName)", width: 2, unless: [MySQLError.noTable])
        else { return nil }
        let collated = Set(rows.filter { !Self.comparesBytes(declared: $0[1], collation: $0[3]) }.map { $0[0] })
        described.foreignKeys = SourceForeignKey.all(in: created.first?[1] ?? "", schema: found[0]).map { key in
            var key = key
            key.comparesBytes = collated.isDisjoint(with: key.columns)
            return key
        }
        return described
    }

    /// Most binary collations ignore trailing spaces, which a CHAR does not store and a VARCHAR does.
    private static func comparesBytes(declared: String, collation: String) -> Bool {
        if collation.isEmpty || collation.hasSuffix("_nopad_bin") || collation.hasSuffix("_0900_bin") { return true }
        return collation.hasSuffix("_bin") && MySQLType(declared).name != "varchar"
    }

    private static func column(_ row: [String]) -> SourceTable.Column {
        let declared = row[4] == "1" ? row[1] + MySQLType.rowEndSuffix : row[1]
        let type = MySQLType(declared)
        var column = SourceTable.Column(name: row[0], type: type.dataType, declared: declared)
        (column.startsNull, column.isComputed) = (row[2] == "1", row[5] == "1")
        if !type.isSupported {
            column.refusal =
                "column \"\(row[0])\" of type \(type.name) in character set \(type.characterSet) cannot be mirrored"
        }
        return column
    }

    /// The binlog shows DDL, so these only have to reveal most of what a session keeps out of it.
    func versions(of paths: [[String]]) throws(LeibrixError) -> [String] {
        if paths.isEmpty { return [] }
        let lists = [0, 1].map { part in Set(paths.map { sqlString($0[part]) }).sorted().joined(separator: ", ") }
        let found = try ask(
            """
            SELECT table_schema, table_name, concat_ws(' ', table_type, engine, create_time)
            FROM information_schema.tables WHERE table_schema IN (\(lists[0])) AND table_name IN (\(lists[1]))
            """, width: 3)
        let versions = Dictionary(found.map { ([$0[0], $0[1]], $0[2]) }) { $1 }
        return paths.map { versions[$0] ?? "" }
    }

    /// MariaDB keeps a hidden column for each UNIQUE key that is too long for an index. nil for MySQL.
    func hashColumnCount(of table: SourceTable) throws(LeibrixError) -> Int? {
        guard try isMariaDB() else { return nil }
        return try ask(
            """
            SELECT DISTINCT index_name FROM information_schema.statistics WHERE table_schema = \(sqlString(table.schema))
            AND table_name = \(sqlString(table.name)) AND index_type = 'HASH'
            """
        ).count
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

extension SourceForeignKey {
    /// From SHOW CREATE TABLE: CONSTRAINT name FOREIGN KEY (…) REFERENCES [schema.]table (…) [ON DELETE …] [ON UPDATE …]
    static func all(in statement: String, schema: String) -> [SourceForeignKey] {
        let tokens = StatementToken.all(in: Array(statement.utf8)[...], hasBackslashNames: true)
        return tokens.indices.dropFirst(2).filter { tokens[$0].word == "foreign" }.map { start in
            var rest = tokens[start...].dropFirst(3)
            func names(until end: String) -> [String] {
                let part = rest.prefix { $0.word != end }
                rest = rest.dropFirst(part.count + 1)
                return part.filter { $0.word != "," && $0.word != "." }.map(\.text)
            }
            let columns = names(until: ")")
            let parent = [schema] + names(until: "(").dropFirst()
            var key = SourceForeignKey(
                name: tokens[start - 1].text, columns: columns, parent: parent.suffix(2),
                parentColumns: names(until: ")"))
            let words = rest.prefix { $0.word != "," && $0.word != ")" }.map(\.word)
            for (event, word) in zip(words, words.dropFirst()) {
                let action: Action = word == "cascade" ? .cascade : word == "set" ? .setNull : .ignore
                if event == "delete" { key.onDelete = action } else if event == "update" { key.onUpdate = action }
            }
            return key
        }
    }
}

extension SourceTable {
    /// Of a system-versioned table whose period has no visible columns. They follow the others in the binlog.
    static let hiddenPeriodIdentity = "versioned"

    var quotedName: String { path.map(sqlIdentifier).joined(separator: ".") }
}
