// A source table's description and values. Snapshot and log both give PostgreSQL's text, and share one conversion.
internal import Base
internal import Catalog
internal import Columnar
internal import Mirrors
internal import PostgresInput

extension LibPQConnection {
    /// The identity is the table's OID, then what else changes its rows without a trace in the log: the numbers of
    /// its columns and the files of its partitions.
    func describe(schema: String, name: String) throws(LeibrixError) -> SourceTable? {
        let found = try rows(
            """
            SELECT c.oid, c.relkind::text || c.relpersistence::text, c.relreplident,
              (SELECT md5(string_agg(pg_relation_filenode(relid)::text, ',' ORDER BY relid))
               FROM pg_partition_tree(c.oid) WHERE isleaf AND level > 0),
              a.attnum, a.attname, a.atttypid || ' ' || a.atttypmod, coalesce(nullif(t.typbasetype, 0), t.oid),
              greatest(a.atttypmod, t.typtypmod), i.indnkeyatts,
              array_position((i.indkey::int2[])[0:i.indnkeyatts - 1], a.attnum)
            FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
            JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped AND a.attgenerated = ''
            JOIN pg_type t ON t.oid = a.atttypid
            LEFT JOIN pg_index i ON i.indrelid = c.oid AND i.indimmediate
              AND CASE c.relreplident WHEN 'i' THEN i.indisreplident WHEN 'n' THEN false ELSE i.indisprimary END
            WHERE n.nspname = \(sqlString(schema)) AND c.relname = \(sqlString(name)) ORDER BY a.attnum
            """
        ).map { $0.map { $0 ?? "" } }
        guard let first = found.first else { return nil }
        guard found.allSatisfy({ $0.count == 11 }), ["rp", "pp"].contains(first[1]) else {
            throw LeibrixError(
                .incompatibleSchema, "\(schema).\(name) is not a logged table",
                hint: "CREATE DATASET reads views and unlogged tables.")
        }
        let key = found.compactMap { row in Int(row[10]).map { ($0, row[5]) } }.sorted(by: <).map(\.1)
        // Publishing such a table would make the source refuse its own UPDATE and DELETE.
        guard key.count == Int(first[9]) || key.isEmpty && first[1] == "rp" && first[2] == "f" else {
            throw LeibrixError(
                .incompatibleSchema, "\(schema).\(name) has no usable replica identity",
                hint: "Give it a primary key, or REPLICA IDENTITY FULL.")
        }
        let columns = found.map {
            SourceTable.Column(name: $0[5], declared: $0[6], oid: UInt32($0[7]) ?? 0, modifier: Int(Int32($0[8]) ?? -1))
        }
        let identity = ([first[0], first[1], first[3]] + found.map { $0[4] }).joined(separator: " ")
        return SourceTable(schema: schema, name: name, identity: identity, columns: columns, key: key)
    }
}

extension SourceTable {
    var oid: UInt64 { UInt64(identity.prefix { $0 != " " }) ?? 0 }

    /// With its partitions, and without tables that inherit from it.
    var relation: String { (identity.contains(" pp ") ? "" : "ONLY ") + path.map(sqlIdentifier).joined(separator: ".") }
}

extension SourceTable.Column {
    fileprivate init(name: String, declared: String, oid: UInt32, modifier: Int) {
        let type = Self.stored(PostgresType[oid]?.dataType, modifier: modifier)
        self.init(
            name: name, type: type, declared: declared, paddedLength: oid == 1042 && modifier > 4 ? modifier - 4 : nil)
    }

    /// Types without a counterpart, enums among them, become text.
    private static func stored(_ type: DataType?, modifier: Int) -> DataType {
        let (width, scale) = ((modifier - 4) >> 16, (modifier - 4) & 0xFFFF)
        switch type ?? .varchar {
        case .list(let element): return .list(stored(element, modifier: modifier))
        case .numeric where (1...38).contains(width) && scale <= width:
            return .decimal(width: UInt8(width), scale: UInt8(scale))
        case let known where [.numeric, .json, .alias("jsonb", .varchar)].contains(known): return known
        case .alias, .bit: return .varchar
        case let known: return known
        }
    }

    /// Throws `incompatibleSchema`.
    func value(postgres text: String) throws(LeibrixError) -> Value {
        if paddedLength != nil {
            return .string(
                String(decoding: text.utf8.dropLast(text.utf8.reversed().prefix { $0 == 32 }.count), as: UTF8.self))
        }
        if type.base == .varchar { return .string(text) }
        if type == .integer || type == .bigInt, let number = Int64(text) { return .integer(number) }
        do throws(LeibrixError) {
            let value = try ValueInput(zone: .utc).value(text, type)
            if case .list(let items) = value, case .list? = items.first {
                throw LeibrixError(.notSupported, "an array has more than one dimension")
            }
            return value
        } catch {
            throw LeibrixError(
                .incompatibleSchema, "column \"\(name)\" has a value that cannot be mirrored: \(error.message)")
        }
    }
}
