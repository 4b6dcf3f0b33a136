package import Base
internal import Catalog
package import Collations

/// The collations that a PostgreSQL database uses, and its columns that have another one than its default.
package struct SourceCollations: Sendable {
    package struct Collation: Sendable, Hashable {
        let oid: String
        let name: DatasetName
        /// As `DatabaseCollations` names it.
        package let engineName: String
        let isDeterministic: Bool
    }

    /// What the comparison of a sample has shown.
    package enum Verdict: Sendable {
        case same
        /// The source orders by bytes, as musl does under any locale's name.
        case bytes
        case different
        /// With the reason and its cure.
        case missing(String)
    }

    private static let defaultOID: String = "100"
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

    package let collations: [Collation]
    /// A schema, a relation, a column and the OID of its collation, which is empty for the order of bytes.
    private let columns: [[String]]
    private let relations: [DatasetName]
    /// A locale of another encoding would have to be given texts in that encoding.
    private let isUTF8: Bool

    package init(_ query: SourceQuery) throws(LeibrixError) {
        let own: String = "c.oid >= 16384 AND relkind IN ('r', 'p', 'v', 'm', 'f') AND relpersistence <> 't'"
        // The columns for providers and locales differ between versions.
        let rows: [[String]] = try query(
            """
            SELECT c.oid, nspname, collname,
              CASE collprovider WHEN 'd' THEN coalesce(d ->> 'datlocprovider', 'c') ELSE collprovider::text END,
              CASE collprovider WHEN 'd' THEN coalesce(d ->> 'datlocale', d ->> 'daticulocale', d ->> 'datcollate')
                ELSE coalesce(j ->> 'colllocale', j ->> 'colliculocale', j ->> 'collcollate') END,
              collisdeterministic, current_setting('server_encoding')
            FROM pg_collation c JOIN pg_namespace n ON n.oid = collnamespace, to_jsonb(c) j,
              (SELECT to_jsonb(d) FROM pg_database d WHERE datname = current_database()) database(d)
            WHERE c.oid = 100 OR c.oid >= 16384 AND nspname <> 'pg_catalog'
              OR c.oid IN (SELECT attcollation FROM pg_attribute WHERE attrelid >= 16384
                UNION SELECT refobjid FROM pg_depend WHERE refclassid = 'pg_collation'::regclass AND objid >= 16384)
            ORDER BY 1
            """, 7)
        collations = rows.map { row -> Collation in
            let isBytes: Bool = row[3] == "b" || row[3] == "c" && ["C", "POSIX"].contains(row[4].prefix { $0 != "." })
            let name: String = isBytes ? DatabaseCollations.byteOrder : (row[3] == "i" ? "icu:" : "libc:") + row[4]
            return Collation(
                oid: row[0], name: DatasetName(schema: row[1], name: row[2]), engineName: name,
                isDeterministic: row[5] == "t")
        }
        isUTF8 = rows.first?[6] == "UTF8"
        // Values of some types without a collation are held as text here.
        columns = try query(
            """
            SELECT nspname, relname, attname, nullif(attcollation, 0) FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
            JOIN pg_namespace n ON n.oid = relnamespace JOIN pg_type t ON t.oid = atttypid
            WHERE \(own) AND attnum > 0 AND NOT attisdropped AND attcollation <> 100
              AND (attcollation <> 0 OR typcategory IN ('I', 'R', 'V') OR typname IN ('char', 'ltree', 'macaddr'))
            """, 4)
        relations = try query(
            "SELECT nspname, relname FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE \(own)", 2
        ).map { DatasetName(schema: $0[0], name: $0[1]) }
    }

    private static func sampleQuery(orderedBy keys: String) -> String {
        let rows: [String] = sample.enumerated().map { "('\($0)', \(sqlString($1)))" }
        return "SELECT number FROM (VALUES \(rows.joined(separator: ", "))) AS sample(number, word) ORDER BY \(keys)"
    }

    /// The sample's order at the source; nil where it cannot be asked.
    package func order(of collation: Collation, _ query: SourceQuery) throws(LeibrixError) -> [[String]]? {
        guard isUTF8 else { return nil }
        return try query(Self.sampleQuery(orderedBy: "word COLLATE \(collation.name.sql), word COLLATE \"C\""), 1)
    }

    /// Gives the sample's order on this server.
    package static func localQuery(_ collation: Collation) -> String {
        sampleQuery(orderedBy: "lbx_collation_key(word, \(sqlString(collation.engineName)))")
    }

    package static func isByteOrder(_ order: [[String]]) -> Bool {
        order
            == sample.indices.sorted { sample[$0].utf8.lexicographicallyPrecedes(sample[$1].utf8) }.map { [String($0)] }
    }

    /// What this server uses for them, and what differs from the source all the same. A collation without a verdict
    /// has the order of bytes.
    package func imported(as catalog: String, _ verdicts: [Collation: Verdict]) -> (
        DatabaseCollations, warnings: [String]
    ) {
        var (result, warnings): (DatabaseCollations, [String]) = (DatabaseCollations(catalog: catalog), [])
        var names: [String: String] = [:]
        for collation in collations {
            let title: String = collation.oid == Self.defaultOID ? collation.engineName : collation.name.name
            var name: String = collation.engineName
            switch verdicts[collation] ?? .bytes {
            case .same: result.verified.insert(collation.oid)
            case .bytes:
                result.verified.insert(collation.oid)
                name = DatabaseCollations.byteOrder
            case .different:
                warnings.append(
                    "The collation \(title) orders some texts otherwise here. Install the source's version of its library."
                )
            case .missing(let reason):
                warnings.append("The source sorts text by \(title). Here it sorts by its bytes: \(reason)")
                continue
            }
            names[collation.oid] = name
            if collation.oid == Self.defaultOID {
                result.standard = name
            } else if name.utf8.count <= DatabaseCollations.nameBytesMax {
                result.named[collation.name] = name
            }
        }
        for relation in relations { result.relations[relation] = [:] }
        for column in columns {
            result.relations[DatasetName(schema: column[0], name: column[1])]?[column[2]] =
                names[column[3]] ?? DatabaseCollations.byteOrder
        }
        return (result, warnings + equalityWarnings)
    }

    private var equalityWarnings: [String] {
        collations.filter { !$0.isDeterministic }.compactMap { collation -> String? in
            let names: [String] = columns.filter { $0[3] == collation.oid }.map { "\($0[1]).\($0[2])" }.sorted()
            if names.isEmpty { return nil }
            return "Texts are equal here only if their bytes are, also under the collation \(collation.name.name): "
                + names.joined(separator: ", ")
        }
    }
}
