/// PostgreSQL 15's functions, operators and casts: rows of its catalogs, split at first use. What a statement means is resolved by them.
package enum PostgresFacts {
    package static let casts = packed(castRows)

    /// Several rows a line, between semicolons.
    package static func packed(_ text: String) -> [[Substring]] {
        text.split(separator: "\n").flatMap { $0.split(separator: ";") }.map { $0.split(separator: " ") }
    }
}
