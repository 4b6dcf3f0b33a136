internal import Base
internal import Columnar
internal import DuckDBKit

/// Pieces of the SQL that the engine writes.
enum SQLText {
    /// The same value, on which no condition reaches the source's reader.
    static func withoutPushdown(_ cell: String) -> String { "least(\(cell))" }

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
        // DuckDB takes these paths as they are: see live_secrets.hpp and blob_scheme.hpp.
        let isS3: Bool = [.s3, .gcs].contains(ObjectStore.Kind(uri: path))
        let isLiteral: Bool = isS3 ? path.utf8.contains(where: "?\\".utf8.contains) : path.hasPrefix("wasb")
        if isLiteral { return path }
        return path.map { "*?[".contains($0) ? "[\($0)]" : String($0) }.joined()
    }
}
