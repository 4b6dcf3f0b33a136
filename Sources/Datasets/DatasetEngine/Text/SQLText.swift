internal import Base
internal import Columnar
internal import DuckDBKit

/// Pieces of the SQL that the engine writes.
enum SQLText {

    static func names(_ parts: [String]) -> String { parts.map(sqlIdentifier).joined(separator: ".") }

    static func list(_ texts: [String]) -> String { "[" + texts.map(sqlString).joined(separator: ", ") + "]" }

    /// A column of a SELECT that has these rows. One text is read much faster than as many literals.
    static func unnested(_ values: [JSON], _ type: String, _ name: String) -> String {
        "unnest(from_json(\(sqlString(JSON.array(values).text())), '[\"\(type)\"]')) AS \(sqlIdentifier(name))"
    }

    static func unnested(_ texts: [String], _ name: String) -> String { unnested(texts.map { .string($0) }, "VARCHAR", name) }

    /// A field of a structure, or of one inside it.
    static func field(_ path: some Sequence<String>, of value: String) -> String { path.reduce(value) { "struct_extract(\($0), \(sqlString($1)))" } }

    /// Files by their very names: DuckDB takes `*`, `?` and `[` for patterns, and a set of one character for that character.
    static func files(_ paths: [String]) -> String { list(paths.map(pattern)) }

    static func pattern(_ path: String) -> String {
        guard path.utf8.contains(where: { $0 == UInt8(ascii: "*") || $0 == UInt8(ascii: "?") || $0 == UInt8(ascii: "[") }) else { return path }
        return path.map { "*?[".contains($0) ? "[\($0)]" : String($0) }.joined()
    }
}

/// A 64-bit hash that is the same on every machine (FNV-1a), as 16 hexadecimal digits: for marks, not for security.
struct MarkHash {
    private var hash: UInt64 = 0xCBF2_9CE4_8422_2325

    mutating func add(_ text: String) {
        for byte in text.utf8 { mix(byte) }
        mix(0xFF)
    }

    private mutating func mix(_ byte: UInt8) { hash = (hash ^ UInt64(byte)) &* 0x0000_0100_0000_01B3 }

    var text: String {
        let digits = String(hash, radix: 16)
        return String(repeating: "0", count: 16 - digits.count) + digits
    }

    static func of(_ texts: [String]) -> String {
        var hash = MarkHash()
        for text in texts { hash.add(text) }
        return hash.text
    }
}
