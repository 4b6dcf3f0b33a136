// A table's description, from the system catalogs alone: these queries take no lock on the table, so DDL that waits at
// the source holds up no mirror.
internal import Base
internal import Catalog
internal import Columnar
internal import Mirrors

extension LeibrixError {
    private static let replicaIdentity = "replica identity"

    var lacksReplicaIdentity: Bool { subject?.constraint == Self.replicaIdentity }

    fileprivate func aboutReplicaIdentity(of path: [String]) -> LeibrixError {
        about(Subject(schema: path[0], table: path[1], constraint: Self.replicaIdentity))
    }
}

extension SourceConnection {
    /// The identity is the table's OID, its kind, and the files of its partitions, which change its rows without a trace
    /// in the log.
    func describe(schema: String, name: String, publication: String, keepsDefinitions: Bool) throws(LeibrixError)
        -> SourceTable?
    {
        let all = try columnRows(schema: schema, name: name)
        let (found, generated) = (all.filter { $0[15].isEmpty }, all.filter { !$0[15].isEmpty })
        guard let first = found.first, let oid = UInt32(first[0]) else { return nil }
        guard ["rp", "pp"].contains(first[1]) else {
            throw LeibrixError(
                .incompatibleSchema, "\(schema).\(name) is not a logged table",
                hint: "CREATE DATASET reads views and unlogged tables.")
        }
        let key = found.compactMap { row in Int(row[10]).map { ($0, row[5]) } }.sorted(by: <).map(\.1)
        guard key.count == Int(first[9]) || key.isEmpty && first[1] == "rp" && first[2] == "f" else {
            throw LeibrixError.mendable(
                "\(schema).\(name) has no usable replica identity",
                hint: "Give it a primary key, or run there: ALTER TABLE \(sqlIdentifierIfNeeded(schema))."
                    + "\(sqlIdentifierIfNeeded(name)) REPLICA IDENTITY FULL;"
            ).aboutReplicaIdentity(of: [schema, name])
        }
        let family = try family(of: oid, key: key)
        let invariants = try invariants(of: oid, publication: publication)
        func makeColumn(_ row: [String]) -> SourceTable.Column {
            var column = SourceTable.Column(
                name: row[5], declared: row[6], oid: UInt32(row[7]) ?? 0, modifier: Int(Int32(row[8]) ?? -1),
                arrays: Int(row[14]) ?? 0, labels: (try? JSON.parse(row[13]))?.array?.compactMap(\.string))
            column.collation = row[20].isEmpty ? nil : row[20]
            (column.number, column.invariants) = (Int(row[4]), Set(invariants[row[4]] ?? []))
            column.startsNull = row[11] == "f" && !family.filledColumns.contains(row[4])
            if keepsDefinitions, let declared = Self.typeName(row[17]), let base = Self.typeName(row[18]) {
                column.keepType(
                    declared: declared, base: base, isArray: row[14] != "0", moneyScale: UInt8(row[19]) ?? 2)
            }
            // As text it would be compared by its case.
            if let base = Self.typeName(row[18]), base.kind == "b", base.path[1] == "citext", Int(row[14]) ?? 0 <= 1 {
                (column.type, column.lostType) = (row[14] == "0" ? .citext : .list(.citext), nil)
            }
            // Stored values rely on their expression.
            if !row[15].isEmpty { column.invariants.insert(row[15]) }
            return column
        }
        let columns = found.map(makeColumn)
        let identity = [first[0], first[1], family.files].joined(separator: " ")
        var table = SourceTable(schema: schema, name: name, identity: identity, columns: columns, key: key)
        (table.capture, table.ancestors, table.partitions) = (
            invariants["0"]?.first, family.ancestors, family.partitions
        )
        // TRUNCATE and VACUUM FULL change only the file; ALTER COLUMN … USING also a column's row in the catalog.
        table.rewriteMarks = [first[3], found.map { $0[12] }.joined(separator: " ")]
        // A partitioned table has no file. A partition that was detached and attached again has changes that were not sent.
        if first[1] == "pp" { (table.rewriteMarks, table.partitionMarks) = ([family.attachments], family.marks) }
        table.generatedColumns = Dictionary(generated.map { (Int($0[4]) ?? 0, $0[5]) }) { $1 }
        if keepsDefinitions, !generated.isEmpty {
            let uses = try collationUses(ofTable: oid)
            table.computable = generated.map(makeColumn).map { column in
                var column = column
                column.collations = uses[column.number ?? 0] ?? CollationUse()
                return column
            }
        }
        if first[16] == "t" { table.foreignKeys = try foreignKeys(of: oid) }
        return table
    }

    private static func typeName(_ json: String) -> SourceTypeName? {
        guard let parts = (try? JSON.parse(json))?.array?.compactMap(\.string), parts.count == 4 else { return nil }
        return SourceTypeName(oid: UInt32(parts[0]) ?? 0, path: [parts[1], parts[2]], kind: parts[3])
    }

    func generationExpressions(of table: SourceTable) throws(LeibrixError) -> [Int: String] {
        // pg_get_expr omits the implicit cast that rounds a value to its column's precision or length.
        let found = try rows(
            """
            SELECT adnum, CASE WHEN greatest(atttypmod, typtypmod) < 0 THEN pg_get_expr(adbin, adrelid)
              ELSE '(' || pg_get_expr(adbin, adrelid) || ')::'
                || format_type(CASE typtype WHEN 'd' THEN typbasetype ELSE atttypid END, greatest(atttypmod, typtypmod)) END
            FROM pg_attrdef JOIN pg_attribute ON attrelid = adrelid AND attnum = adnum JOIN pg_type t ON t.oid = atttypid
            WHERE adrelid = \(table.oid)
            """, width: 2)
        return Dictionary(found.filter { !$0[1].isEmpty }.map { (Int($0[0]) ?? 0, $0[1]) }) { $1 }
    }

    /// A row for each column. Its type is resolved through domains and arrays of users' types.
    private func columnRows(schema: String, name: String) throws(LeibrixError) -> [[String]] {
        let wraps = "(t.typtype = 'd' OR t.typcategory = 'A' AND t.oid >= 16384 AND t.typelem <> 0)"
        let names = ["a.atttypid", "b.type"].map { type in
            """
            (SELECT json_build_array(t.oid::text, nspname, typname, typtype::text)
             FROM pg_type t JOIN pg_namespace s ON s.oid = typnamespace WHERE t.oid = \(type))
            """
        }
        return try rows(
            """
            SELECT c.oid, c.relkind::text || c.relpersistence::text, c.relreplident, pg_relation_filenode(c.oid),
              a.attnum, a.attname, a.atttypid || ' ' || a.atttypmod, b.type, b.modifier, i.indnkeyatts,
              array_position((i.indkey::int2[])[0:i.indnkeyatts - 1], a.attnum),
              a.attnotnull OR a.atthasdef OR a.atthasmissing, a.xmin,
              (SELECT json_agg(enumlabel ORDER BY enumsortorder) FROM pg_enum WHERE enumtypid = b.type), b.arrays,
              CASE WHEN a.attgenerated <> '' THEN 'generated ' || coalesce(
                (SELECT md5(adbin::text) FROM pg_attrdef WHERE adrelid = c.oid AND adnum = a.attnum), '') END,
              EXISTS (SELECT FROM pg_constraint WHERE conrelid = c.oid AND contype = 'f'),
              \(names[0]), \(names[1]), scale(0::money::numeric), nullif(a.attcollation, 0)
            FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
            JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped
            CROSS JOIN LATERAL (
              WITH RECURSIVE chain(type, modifier, arrays) AS (
                SELECT a.atttypid, a.atttypmod, 0
                UNION ALL SELECT CASE t.typtype WHEN 'd' THEN t.typbasetype ELSE t.typelem END,
                  greatest(modifier, t.typtypmod), arrays + (t.typtype <> 'd')::int
                FROM chain JOIN pg_type t ON t.oid = type WHERE \(wraps))
              SELECT chain.* FROM chain JOIN pg_type t ON t.oid = type WHERE NOT \(wraps)) b
            LEFT JOIN pg_index i ON \(Self.isIdentityIndex)
            WHERE n.nspname = \(sqlString(schema)) AND c.relname = \(sqlString(name)) ORDER BY a.attnum
            """, width: 21)
    }

    /// The log has the rows that their actions change, so they are descriptions only.
    private func foreignKeys(of oid: UInt32) throws(LeibrixError) -> [SourceForeignKey] {
        let lists = [("conkey", "conrelid"), ("confkey", "confrelid")].map { numbers, table in
            """
            (SELECT json_agg(attname ORDER BY place) FROM unnest(\(numbers)) WITH ORDINALITY k(number, place)
             JOIN pg_attribute ON attrelid = \(table) AND attnum = number)
            """
        }
        return try rows(
            """
            SELECT conname, nspname, relname, \(lists[0]), \(lists[1])
            FROM pg_constraint JOIN pg_class p ON p.oid = confrelid JOIN pg_namespace n ON n.oid = relnamespace
            WHERE conrelid = \(oid) AND contype = 'f' AND conparentid = 0 ORDER BY conname
            """, width: 5
        ).map { row in
            let names = row[3...].map { (try? JSON.parse($0))?.array?.compactMap(\.string) ?? [] }
            return SourceForeignKey(name: row[0], columns: names[0], parent: [row[1], row[2]], parentColumns: names[1])
        }
    }

    private static let isIdentityIndex = """
        i.indrelid = c.oid AND i.indimmediate AND i.indisvalid
          AND CASE c.relreplident WHEN 'i' THEN i.indisreplident WHEN 'n' THEN false ELSE i.indisprimary END
        """

    /// Publishing such a table would make the source refuse its own UPDATE and DELETE.
    private static func unusableIdentity(of table: String, _ member: [String], hint: String) -> LeibrixError {
        LeibrixError(.incompatibleSchema, "\(table) has no usable replica identity", hint: hint)
            .aboutReplicaIdentity(of: [member[1], member[2]])
    }

    private struct Family {
        var files = ""
        /// Changes whenever a partition is attached.
        var attachments = ""
        /// The same for each partition that has a file.
        var marks: [String] = []
        var ancestors: [[String]] = []
        var partitions: [[String]] = []
        /// Numbers of the columns that were added to a partition with a default.
        var filledColumns: Set<String> = []
    }

    /// Checks the table and all below it: PostgreSQL looks at the replica identity of the partition that is written.
    private func family(of oid: UInt32, key: [String]) throws(LeibrixError) -> Family {
        let members = try rows(
            """
            WITH RECURSIVE below(oid, level) AS (
              SELECT \(oid)::oid, 0 UNION SELECT inhrelid, 1 FROM pg_inherits JOIN below ON inhparent = oid
            ), above(oid, level) AS (
              SELECT \(oid)::oid, 0 UNION SELECT inhparent, -1 FROM pg_inherits JOIN above ON inhrelid = oid
            )
            SELECT m.level, n.nspname, c.relname, c.relkind::text || c.relpersistence::text, c.relispartition,
              c.relreplident,
              EXISTS (SELECT FROM pg_index i, LATERAL (
                  SELECT array_agg(attname::text) FROM pg_attribute WHERE attrelid = c.oid AND attgenerated = ''
                  AND attnum = ANY ((i.indkey::int2[])[0:i.indnkeyatts - 1])) k(names)
                WHERE \(Self.isIdentityIndex) AND cardinality(names) = i.indnkeyatts
                AND names @> ARRAY[\(key.map { sqlString($0) }.joined(separator: ", "))]::text[]),
              current_setting('server_version_num')::int >= 180000
                AND EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attgenerated <> '' AND NOT attisdropped),
              (SELECT string_agg(r.attnum::text, ' ') FROM pg_attribute a JOIN pg_attribute r USING (attname)
               WHERE a.attrelid = c.oid AND a.atthasmissing AND r.attrelid = \(oid)),
              (SELECT md5(string_agg(pg_relation_filenode(oid)::text, ',' ORDER BY oid)) FROM below WHERE level > 0),
              (SELECT md5(string_agg(h.xmin::text, ',' ORDER BY inhrelid)) FROM pg_inherits h JOIN below b ON inhparent = b.oid),
              (WITH RECURSIVE path(oid, attached) AS (
                 SELECT c.oid, '' UNION ALL SELECT inhparent, attached || ' ' || h.xmin
                 FROM pg_inherits h JOIN path ON inhrelid = path.oid WHERE path.oid <> \(oid))
               SELECT c.oid || ' ' || pg_relation_filenode(c.oid) || min(attached) FROM path WHERE path.oid = \(oid))
            FROM (TABLE below UNION TABLE above) m JOIN pg_class c ON c.oid = m.oid
            JOIN pg_namespace n ON n.oid = c.relnamespace ORDER BY m.level, c.oid
            """, width: 12)
        var family = Family(files: members.first?[9] ?? "", attachments: members.first?[10] ?? "")
        for member in members {
            let (level, path, kind) = (member[0], [member[1], member[2]], member[3])
            if level == "-1" {
                if kind.hasPrefix("p") { family.ancestors.append(path) }
                continue
            }
            if level == "1" { family.partitions.append(path) }
            if level == "1", !member[11].isEmpty { family.marks.append(member[11]) }
            family.filledColumns.formUnion(member[8].split(separator: " ").map { String($0) })
            try check(
                member, named: (level == "1" && member[4] == "t" ? "partition " : "") + path.joined(separator: "."))
        }
        return family
    }

    private func check(_ member: [String], named name: String) throws(LeibrixError) {
        let (isPartition, isFull, hasKey) = (member[4] == "t", member[5] == "f", member[6] == "t")
        guard member[0] == "0" || isPartition else {
            throw LeibrixError(
                .incompatibleSchema, "\(name) inherits from the table, and a mirror would lack its rows",
                hint: "Mirror the tables that inherit and join them with UNION ALL, or CREATE DATASET.")
        }
        if member[3].hasPrefix("p") { return }
        guard member[3] == "rp" else {
            throw LeibrixError(
                .incompatibleSchema, "\(name) is not a logged table", hint: "CREATE DATASET reads any table.")
        }
        if isFull, member[7] == "t" {
            throw Self.unusableIdentity(
                of: "\(name), with REPLICA IDENTITY FULL and a generated column,", member,
                hint: "Give it a primary key and REPLICA IDENTITY DEFAULT.")
        }
        guard isFull || hasKey else {
            throw Self.unusableIdentity(
                of: name, member,
                hint: "Give each partition the key of its table as replica identity, or REPLICA IDENTITY FULL.")
        }
    }

    /// By column number: the labels of enums and the attributes of composite types, however deep in its type. Number 0
    /// is the table's entry in the publication, which is new when it has left it meanwhile.
    private func invariants(of oid: UInt32, publication: String) throws(LeibrixError) -> [String: [String]] {
        let found = try rows(
            """
            WITH RECURSIVE used(number, type) AS (
              SELECT attnum, atttypid FROM pg_attribute WHERE attrelid = \(oid) AND attnum > 0 AND atttypid >= 16384
              UNION SELECT number, part FROM used JOIN pg_type t ON t.oid = type, LATERAL (
                SELECT t.typbasetype UNION ALL SELECT t.typelem
                UNION ALL SELECT atttypid FROM pg_attribute WHERE attrelid = t.typrelid AND attnum > 0
                UNION ALL SELECT rngsubtype FROM pg_range r WHERE t.typtype IN ('r', 'm')
                  AND t.oid::text IN (rngtypid::text, to_jsonb(r) ->> 'rngmultitypid')) p(part)
              WHERE part >= 16384
            )
            SELECT number, e.oid || ':' || left(md5(enumlabel::text), 8) FROM used JOIN pg_enum e ON enumtypid = type
            UNION ALL SELECT number, type || ':' || string_agg(attnum || ' ' || atttypid, ',' ORDER BY attnum)
              FROM used JOIN pg_type t ON t.oid = type JOIN pg_attribute ON attrelid = t.typrelid AND attnum > 0
              GROUP BY number, type
            UNION ALL SELECT 0, r.oid || ':' || p.xmin FROM pg_publication p JOIN pg_publication_rel r ON prpubid = p.oid
              WHERE pubname = \(sqlString(publication)) AND prrelid = \(oid)
            """, width: 2)
        return Dictionary(grouping: found) { $0[0] }.mapValues { $0.map { $0[1] } }
    }
}
