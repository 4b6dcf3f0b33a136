package import Base
package import Catalog
internal import Columnar

/// What a PostgreSQL database says of its collations. It is stored, and each server that starts checks it against its
/// own libraries: see `DatabaseCollations.init(_:localQuery:)`.
package struct SourceCollations: Sendable, Equatable {
    package struct Collation: Sendable, Hashable {
        let oid: String
        let name: DatasetName
        /// As `CollationName` has it.
        let locale: String
        let isDeterministic: Bool
        /// The places of the sample's texts, in the source's order. Empty where `obstacle` says why it is not known.
        var order: [String] = []
        var obstacle: String?
    }

    static let defaultOID: String = "100"
    /// Cases, accents, digits, punctuation and scripts: where libraries, their versions and their options differ.
    static let sample: [String] = [
        "", " ", " a", "-", "-1", ".a", "_a", "#1", "(a)", "+1", "0", "01", "1", "1.5", "1-1", "10", "11", "2", "9a",
        "A",
        "a", "a b", "a-b", "a.b", "a_b", "a@b", "ab", "aB", "Ab", "AB", "a c", "a1", "a10", "a2", "aa", "Aachen", "ä",
        "Ä", "å", "æ", "ae", "af", "b", "B", "ch", "ci", "cote", "coté", "côte", "côté", "ç", "d", "de la", "Dean", "e",
        "é", "É", "Évora", "f", "h", "i", "I", "ı", "İ", "ll", "lm", "ł", "n", "ñ", "nz", "o", "O'Neil", "Oneal", "ö",
        "ø",
        "ss", "ß", "st", "š", "u", "ü", "v", "w", "y", "z", "Z", "ž", "~", "€", "α", "Ω", "б", "Я", "ё", "א", "あ", "ア",
        "中", "国", "한", "😀",
    ]

    package let catalog: String
    var collations: [Collation] = []
    /// A schema, a relation, a column, and the OID of its collation. That is empty for the order of bytes, and the
    /// name of the column's type after `CollationName.lostType` where that may be held as text.
    var columns: [[String]] = []
    var relations: [DatasetName] = []
    /// The names of the columns whose type is text even where definitions are kept.
    var lostColumns: Set<String> = []
    /// For each of `columns`, its relation's OID and its number. Releases before 0.9 left it empty.
    var numbers: [[String]] = []

    init(catalog: String) { self.catalog = catalog }

    static func sampleQuery(orderedBy keys: String) -> String {
        let rows: [String] = sample.enumerated().map { "('\($0)', \(sqlString($1)))" }
        return "SELECT number FROM (VALUES \(rows.joined(separator: ", "))) AS sample(number, word) ORDER BY \(keys)"
    }
}

extension SourceCollations {
    private static let ownRelations: String =
        "c.oid >= 16384 AND relkind IN ('r', 'p', 'v', 'm', 'f') AND relpersistence <> 't'"

    /// Asks the source. It does not order the sample again by a collation that `earlier` has.
    package init(catalog: String, earlier: SourceCollations? = nil, _ query: SourceQuery) throws(LeibrixError) {
        self.init(catalog: catalog)
        // The columns for providers and locales differ between versions.
        let rows: [[String]] = try query(
            """
            SELECT c.oid, nspname, collname,
              CASE collprovider WHEN 'd' THEN coalesce(d ->> 'datlocprovider', 'c') ELSE collprovider::text END,
              CASE collprovider WHEN 'd' THEN coalesce(d ->> 'datlocale', d ->> 'daticulocale', d ->> 'datcollate')
                ELSE coalesce(j ->> 'colllocale', j ->> 'colliculocale', j ->> 'collcollate') END,
              collisdeterministic, current_setting('server_encoding'),
              CASE collprovider WHEN 'd' THEN d ->> 'daticurules' ELSE j ->> 'collicurules' END <> ''
            FROM pg_collation c JOIN pg_namespace n ON n.oid = collnamespace, to_jsonb(c) j,
              (SELECT to_jsonb(d) FROM pg_database d WHERE datname = current_database()) database(d)
            WHERE c.oid = 100 OR c.oid >= 16384 AND nspname <> 'pg_catalog'
              OR c.oid IN (SELECT attcollation FROM pg_attribute WHERE attrelid >= 16384
                UNION SELECT refobjid FROM pg_depend WHERE refclassid = 'pg_collation'::regclass AND objid >= 16384)
            ORDER BY 1
            """, 8)
        for row in rows {
            let isBytes: Bool = row[3] == "b" || row[3] == "c" && ["C", "POSIX"].contains(row[4].prefix { $0 != "." })
            var found = Collation(
                oid: row[0], name: DatasetName(schema: row[1], name: row[2]),
                locale: isBytes ? CollationName.bytes : (row[3] == "i" ? "icu:" : "libc:") + row[4],
                isDeterministic: row[5] == "t")
            if let known = earlier?.collations.first(where: { $0.oid == found.oid && $0.locale == found.locale }) {
                (found.order, found.obstacle) = (known.order, known.obstacle)
            } else if !isBytes, row[6] != "UTF8" {
                found.obstacle = "the source's encoding is not UTF8."
            } else if row[7] == "t" {
                // The sample need not have the letters that they move.
                found.obstacle = "it has ICU rules of its own."
            } else if !isBytes {
                try Self.readOrder(of: &found, query)
            }
            collations.append(found)
        }
        relations = try query(
            """
            SELECT nspname, relname FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
            WHERE \(Self.ownRelations) ORDER BY 1, 2
            """, 2
        ).map { DatasetName(schema: $0[0], name: $0[1]) }
        try readColumns(query)
    }

    private static func readOrder(of collation: inout Collation, _ query: SourceQuery) throws(LeibrixError) {
        let keys: String = "word COLLATE \(collation.name.sql), word COLLATE \"C\""
        do throws(LeibrixError) { collation.order = try query(sampleQuery(orderedBy: keys), 1).map { $0[0] } } catch {
            // The user may lack USAGE on its schema, and the source its locale.
            guard ["42501", "42704", "22023"].contains(error.sqlState) else { throw error }
            collation.obstacle = error.message
        }
    }

    private mutating func readColumns(_ query: SourceQuery) throws(LeibrixError) {
        let wraps: String = "(t.typtype = 'd' OR t.typcategory = 'A' AND t.typelem <> 0)"
        let rows: [[String]] = try query(
            """
            WITH RECURSIVE chain(own, type, is_array) AS (
              SELECT DISTINCT atttypid, atttypid, false FROM pg_attribute WHERE attrelid >= 16384 AND attnum > 0
              UNION ALL SELECT own, CASE t.typtype WHEN 'd' THEN t.typbasetype ELSE t.typelem END,
                is_array OR t.typtype <> 'd'
              FROM chain JOIN pg_type t ON t.oid = type WHERE \(wraps))
            SELECT nspname, relname, attname, attcollation, t.oid, t.typname, is_array, t.typtype, attrelid, attnum,
              t.typtype = 'c' AND EXISTS (
                WITH RECURSIVE field(type, own) AS (
                  SELECT atttypid, 0::oid
                  UNION SELECT f.atttypid, f.attcollation FROM field JOIN chain i ON i.own = field.type
                    JOIN pg_type p ON p.oid = i.type JOIN pg_attribute f ON f.attrelid = p.typrelid)
                SELECT FROM field WHERE own NOT IN (0, 100))
            FROM pg_attribute JOIN pg_class c ON c.oid = attrelid JOIN pg_namespace n ON n.oid = relnamespace
            JOIN chain ON own = atttypid JOIN pg_type t ON t.oid = type AND NOT \(wraps)
            WHERE \(Self.ownRelations) AND attnum > 0 AND NOT attisdropped AND attcollation <> 100
              AND (attcollation <> 0 OR t.typcategory NOT IN ('B', 'D', 'E', 'N', 'T') OR is_array)
            ORDER BY 1, 2, 3
            """, 11)
        for row in rows {
            let (oid, name, isArray): (UInt32, String, Bool) = (UInt32(row[4]) ?? 0, row[5], row[6] == "t")
            let stored: DataType = ImportedTypes.stored(oid: oid)
            if row[3] != "0" {
                columns.append(Array(row[..<4]))
            } else if let lost = ImportedTypes.lostName(name, oid: oid, isArray: isArray, stored: stored) {
                let mark = String(repeating: CollationName.lostType, count: row[10] == "t" ? 2 : 1)
                columns.append(Array(row[..<3]) + [mark + lost])
                let kept: DataType? = ImportedTypes.kept(
                    name: name, isBuiltIn: oid < 16384 || row[7] == "b", isArray: isArray)
                if kept == nil { lostColumns.insert(row[2]) }
            } else if stored == .varchar {
                columns.append(Array(row[..<3]) + [""])
            }
            if numbers.count < columns.count { numbers.append(Array(row[8...9])) }
        }
    }
}

extension SourceCollations {
    package var encoded: String {
        func list(_ rows: [[String]]) -> JSON { .array(rows.map { JSON(names: $0) }) }
        let described: [[String]] = collations.map { own -> [String] in
            let head: [String] = [own.oid, own.name.schema, own.name.name, own.locale, String(own.isDeterministic)]
            return head + [own.obstacle ?? "", own.order.joined(separator: " ")]
        }
        let json: JSON = [
            "catalog": .string(catalog), "collations": list(described), "columns": list(columns),
            "relations": list(relations.map { [$0.schema, $0.name] }), "lost": JSON(names: lostColumns.sorted()),
            "numbers": list(numbers),
        ]
        return json.text()
    }

    package init?(encoded: String) {
        guard let json = try? JSON.parse(encoded), let catalog = json["catalog"]?.string else { return nil }
        func rows(_ key: String, width: Int) -> [[String]] {
            (json[key]?.array ?? []).compactMap(\.names).filter { $0.count == width }
        }
        self.init(catalog: catalog)
        collations = rows("collations", width: 7).map { row in
            Collation(
                oid: row[0], name: DatasetName(schema: row[1], name: row[2]), locale: row[3],
                isDeterministic: row[4] == "true", order: row[6].split(separator: " ").map { String($0) },
                obstacle: row[5].isEmpty ? nil : row[5])
        }
        (columns, lostColumns) = (rows("columns", width: 4), Set(json["lost"]?.names ?? []))
        numbers = rows("numbers", width: 2)
        relations = rows("relations", width: 2).map { DatasetName(schema: $0[0], name: $0[1]) }
    }
}
