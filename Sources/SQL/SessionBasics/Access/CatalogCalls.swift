// Calls of functions that answer from this server's roles or catalog. A source has only DuckDB's stand-ins for these,
// by which everybody has every role and privilege.
package import SQLSyntax

package enum CatalogCalls {
    package static func readsCatalog(_ function: String) -> Bool {
        if function.hasPrefix("pg_") { return !["pg_typeof", "pg_size_pretty", "pg_sleep"].contains(function) }
        return function.hasPrefix("has_") && function.hasSuffix("_privilege")
            || ["obj_description", "col_description", "shobj_description", "format_type"].contains(function)
    }

    /// The bytes of each, with its schema and arguments. A call comes before those inside it.
    package static func ranges(in text: SQLText) -> [Range<Int>] {
        var (open, found): ([Int], [Range<Int>]) = ([], [])
        for (place, current) in text.tokens.enumerated() {
            if current.kind == .leftParen { open.append(place) }
            guard current.kind == .rightParen, let bracket = open.popLast(), bracket > 0,
                text.name(text.tokens[bracket - 1]).map(readsCatalog) == true
            else { continue }
            let isQualified: Bool = bracket > 2 && text.tokens[bracket - 2].kind == .dot
            found.append(text.tokens[bracket - (isQualified ? 3 : 1)].start..<current.end)
        }
        return found.sorted { $0.lowerBound < $1.lowerBound }
    }
}
