internal import Base
internal import Columnar
internal import DuckDBKit

/// A sink's table as the server describes it, and the statements that apply the rows of `leibrix_stage` to it.
struct PostgresTarget {
    /// How a column's values have to be written.
    struct Column {
        var isArray: Bool
        /// Without the underscore of an array type.
        var typeName: Substring
    }

    /// In the order of the sink's columns.
    let columns: [Column]
    let merge: String
    /// Deletes and inserts the staged keys' rows in one statement, so that values of another unique index can change
    /// places. nil without such an index, and where a delete would cascade or fire a trigger.
    private(set) var reinsert: String?

    /// `table` and `names` are quoted. The stage must exist.
    init(_ table: String, names: [String], key: [Int], _ connection: LibPQConnection) throws(LeibrixError) {
        columns = try connection.rows(
            """
            SELECT typcategory = 'A', typname FROM pg_attribute JOIN pg_type t ON t.oid = atttypid
            WHERE attrelid = 'leibrix_stage'::regclass AND attnum > 0 ORDER BY attnum
            """
        ).map { Column(isArray: $0[0] == "t", typeName: ($0[1] ?? "").drop { $0 == "_" }) }
        let (list, keys) = (names.joined(separator: ", "), key.map { names[$0] }.joined(separator: ", "))
        let updates = names.indices.filter { !key.contains($0) }.map { "\(names[$0]) = excluded.\(names[$0])" }
        merge = """
            DELETE FROM \(table) WHERE (\(keys)) IN (SELECT \(keys) FROM leibrix_stage WHERE leibrix_deleted);
            INSERT INTO \(table) (\(list)) OVERRIDING SYSTEM VALUE
            SELECT \(list) FROM leibrix_stage WHERE NOT leibrix_deleted
            ON CONFLICT (\(keys)) DO \(updates.isEmpty ? "NOTHING" : "UPDATE SET " + updates.joined(separator: ", "))
            """
        guard !key.isEmpty else { return }
        let relation = "\(sqlString(table))::regclass"
        let stored = try connection.rows(
            """
            SELECT attname FROM pg_attribute a
            WHERE attrelid = \(relation) AND attnum > 0 AND NOT attisdropped
              AND coalesce(to_jsonb(a) ->> 'attgenerated', '') = ''
              AND (SELECT count(*) FROM pg_index WHERE indrelid = attrelid AND (indisunique OR indisexclusion)) > 1
              AND NOT EXISTS (SELECT FROM pg_constraint WHERE confrelid = attrelid AND confdeltype <> 'a')
              AND NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = attrelid AND NOT tgisinternal AND tgtype & 8 <> 0)
            """
        ).map { sqlIdentifier($0[0] ?? "") }
        guard !stored.isEmpty else { return }
        // The count makes the delete finish before the first insert.
        reinsert = """
            WITH leibrix_old AS (DELETE FROM \(table) WHERE (\(keys)) IN (SELECT \(keys) FROM leibrix_stage) RETURNING *)
            INSERT INTO \(table) (\(stored.joined(separator: ", "))) OVERRIDING SYSTEM VALUE
            SELECT \(stored.map { (names.contains($0) ? "s." : "o.") + $0 }.joined(separator: ", "))
            FROM leibrix_stage s JOIN leibrix_old o USING (\(keys))
            WHERE NOT s.leibrix_deleted AND (SELECT count(*) FROM leibrix_old) >= 0
            """
    }
}

extension PostgresTarget.Column {
    /// The value as PostgreSQL reads it. Sets `hadNUL` where U+0000, which no text of PostgreSQL holds, was replaced.
    func text(of value: Value, hadNUL: inout Bool) -> String {
        var text = value.shownText
        guard case .string = value else { return text }
        if isArray, text.hasPrefix("["), text.hasSuffix("]") { text = arrayLiteral(json: text) ?? text }
        if typeName == "jsonb", !isArray, text.utf8.contains(UInt8(ascii: "\\")) {
            let escapes = text.split(separator: #"\\"#, omittingEmptySubsequences: false)
            let replaced = escapes.map { $0.replacing(#"\u0000"#, with: #"\ufffd"#) }.joined(separator: #"\\"#)
            if replaced != text { (text, hadNUL) = (replaced, true) }
        }
        guard text.utf8.contains(0) else { return text }
        hadNUL = true
        return String(String.UnicodeScalarView(text.unicodeScalars.map { $0 == "\0" ? "\u{FFFD}" : $0 }))
    }

    /// Streams carry lists as JSON. Numbers are copied, so they keep all their digits. nil for other text.
    private func arrayLiteral(json: String) -> String? {
        let bytes = Array(json.utf8)
        var (literal, at) = ([UInt8](), 0)
        while at < bytes.count {
            var end = at + 1
            switch Unicode.Scalar(bytes[at]) {
            case "[": literal.append(UInt8(ascii: "{"))
            case "]": literal.append(UInt8(ascii: "}"))
            case "\"", "{":
                guard let last = Self.endOfValue(in: bytes, from: at) else { return nil }
                end = last + 1
                let raw = Array(bytes[at..<end])
                var element = (try? JSON.parse(utf8: raw))?.string ?? String(decoding: raw, as: UTF8.self)
                if typeName == "bytea" { element = Self.byteaText(escaped: element) }
                literal += element.enclosedWithBackslashes(in: "\"").utf8
            default: literal.append(bytes[at])
            }
            at = end
        }
        return String(decoding: literal, as: UTF8.self)
    }

    /// In a list, bytes are written as DuckDB does: as themselves, or as \xNN each.
    private static func byteaText(escaped: String) -> String {
        let pieces = escaped.split(separator: #"\x"#, omittingEmptySubsequences: false)
        let rest = pieces.dropFirst().map { $0.prefix(2) + Value.hexadecimal($0.utf8.dropFirst(2)) }
        return #"\x"# + Value.hexadecimal(pieces[0].utf8) + rest.joined()
    }

    /// The last byte of the string or object that begins at `start`.
    private static func endOfValue(in bytes: [UInt8], from start: Int) -> Int? {
        var (depth, isInString, at) = (0, false, start)
        while at < bytes.count {
            switch Unicode.Scalar(bytes[at]) {
            case "\\" where isInString: at += 1
            case "\"": isInString.toggle()
            case "{" where !isInString: depth += 1
            case "}" where !isInString: depth -= 1
            default: break
            }
            if depth == 0, !isInString { return at }
            at += 1
        }
        return nil
    }
}
