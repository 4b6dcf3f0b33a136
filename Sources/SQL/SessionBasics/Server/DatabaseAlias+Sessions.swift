package import Catalog
internal import SQLSyntax

extension DatabaseAlias {
    package func settings(for database: String) -> [String: String] { database == name ? settings : [:] }

    /// A query without the alias in `alias.schema.relation`; nil if it has none. Blanks keep the positions of errors.
    package func removed(from parsed: ParsedQuery, _ catalog: TableCatalog) -> String? {
        guard case .query = parsed.statement, !catalog.hasSchema(name) else { return nil }
        let text: SQLText = parsed.text
        let places: [Int] = text.tokens.indices.dropFirst().filter { place in
            text.token(at: place + 1).kind == .dot && text.token(at: place + 3).kind == .dot
                && text.tokens[place - 1].kind != .dot && text.name(text.tokens[place]) == name
                && text.name(text.tokens[place + 2]).map(catalog.hasSchema) == true
        }
        var edits: TextEdits = TextEdits(text)
        for place in places {
            let range: Range<Int> = text.tokens[place].start..<text.tokens[place + 1].end
            edits.replace(range, String(repeating: " ", count: text.string(range).unicodeScalars.count))
        }
        return places.isEmpty ? nil : edits.sql
    }
}
