internal import Base

/// Nested values of Trino as JSON. Its own cast refuses a value with a zoned time, a UUID or bytes anywhere inside, and
/// maps with most kinds of keys, so such values are converted from the inside out:
///
///     array(uuid)  ->  CAST(transform(c, v0 -> CAST(CAST(v0 AS VARCHAR) AS JSON)) AS JSON)
enum TrinoJSON {
    private static let depthMax = 32
    private static let keys: Set<Substring> = [
        "boolean", "tinyint", "smallint", "integer", "bigint", "real", "double", "decimal", "varchar",
    ]

    /// `type` as DESCRIBE writes it.
    static func sql(_ value: String, type: Substring, depth: Int = 0) -> String {
        "CAST(\(converted(value, type, depth) ?? value) AS JSON)"
    }

    /// nil where Trino's cast takes the value as it is.
    private static func converted(_ value: String, _ type: Substring, _ depth: Int) -> String? {
        guard depth < depthMax else { return nil }
        let (base, inner) = (type.prefix { $0 != "(" }, arguments(of: type))
        let (key, item) = ("k\(depth)", "v\(depth)")
        switch base {
        case "array" where inner.count == 1:
            return converted(item, inner[0], depth + 1).map { "transform(\(value), \(item) -> CAST(\($0) AS JSON))" }
        case "map" where inner.count == 2:
            let values = converted(item, inner[1], depth + 1).map {
                "transform_values(\(value), (\(key), \(item)) -> \($0))"
            }
            guard !keys.contains(inner[0].prefix { $0 != "(" }) else { return values }
            return "transform_keys(\(values ?? value), (\(key), \(item)) -> \(text(key, inner[0], depth + 1)))"
        case "row":
            let fields = zip(1..., inner).map { field($1, number: $0) }
            let cells = zip(1..., fields).map { converted("\(value)[\($0)]", $1.type, depth + 1) }
            guard cells.contains(where: { $0 != nil }) else { return nil }
            let row = zip(1..., cells).map { "CAST(\($1 ?? "\(value)[\($0)]") AS JSON)" }.joined(separator: ", ")
            let names = fields.map { "\($0.name) JSON" }.joined(separator: ", ")
            return "IF(\(value) IS NOT NULL, CAST(ROW(\(row)) AS ROW(\(names))))"
        case "json", "date", "unknown": return nil
        case "timestamp" where !type.hasSuffix("with time zone"): return nil
        default: return keys.contains(base) ? nil : text(value, type, depth)
        }
    }

    private static func text(_ value: String, _ type: Substring, _ depth: Int) -> String {
        switch type.prefix(while: { $0 != "(" }) {
        case "varbinary": "to_base64(\(value))"
        case "array", "map", "row", "json": "json_format(\(sql(value, type: type, depth: depth + 1)))"
        default: "CAST(\(value) AS VARCHAR)"
        }
    }

    /// `name type`, with a name that may be quoted, have spaces, or be missing. The name comes back quoted.
    private static func field(_ text: Substring, number: Int) -> (name: String, type: Substring) {
        var words = split(text, at: " ")
        var typeWords = 1
        if text.hasSuffix(" with time zone") || words.dropLast(3).last == "interval" { typeWords = 4 }
        let type = words.suffix(typeWords).joined(separator: " ")
        words.removeLast(min(typeWords, words.count))
        var name = words.isEmpty ? "field\(number)" : words.joined(separator: " ")
        if name.hasPrefix("\"") { name = String(name.dropFirst().dropLast()).replacing("\"\"", with: "\"") }
        return (sqlIdentifier(name), type[...])
    }

    private static func arguments(of type: Substring) -> [Substring] {
        split(type.drop { $0 != "(" }.dropFirst().dropLast(), at: ",").map { $0.drop { $0 == " " } }
    }

    /// Outside of brackets and quotes.
    private static func split(_ text: Substring, at separator: Character) -> [Substring] {
        var (depth, isQuoted) = (0, false)
        return text.split { character in
            if character == "\"" { isQuoted.toggle() }
            if !isQuoted, character == "(" || character == ")" { depth += character == "(" ? 1 : -1 }
            return character == separator && depth == 0 && !isQuoted
        }
    }
}
