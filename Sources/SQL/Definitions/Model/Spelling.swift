internal import Base
internal import Catalog
internal import Columnar
package import SQLSyntax
internal import SessionBasics

/// What is left of SQL without the choices that change nothing.
package enum Spelling {
    /// Without quotes they are no names.
    private static let keywords: Set<String> = [
        "all", "current_catalog", "current_date", "current_role", "current_schema", "current_time",
        "current_timestamp", "current_user", "distinct", "false", "isnull", "localtime", "localtimestamp", "notnull",
        "null", "session_user", "true", "user",
    ]

    /// Equal for texts that differ in blanks, comments, case, quotes, outer brackets and the schema public.
    package static func words(_ sql: String) -> [String] {
        let qualified: String? = (try? SQLText(sql))?.qualifying { _ in TableCatalog.publicSchema }
        guard let text = try? SQLText(qualified ?? sql) else { return [sql] }
        let quoted: [String] = text.tokens.indices.compactMap { place in
            let token: Token = text.tokens[place]
            guard token.kind != .word, let name = text.name(token), keywords.contains(name) else { return nil }
            return "\"\(place)"
        }
        return text.canonical() + quoted
    }

    package static func isSame(_ a: String?, _ b: String?) -> Bool {
        a == b || a.map(words) == b.map(words)
    }

    /// A function's type by one name, and without modifiers, which functions ignore.
    static func type(_ written: String) -> String {
        guard var name = TypeName(parsing: written) else { return written }
        let brackets = String(repeating: "[]", count: name.dimensions)
        (name.modifiers, name.dimensions) = ([], 0)
        if let known = try? ColumnType(name) { return String(known.type.postgresName.prefix { $0 != "(" }) + brackets }
        let schema: [String] = name.schema.flatMap { $0 == TableCatalog.publicSchema ? nil : [$0] } ?? []
        return (schema + [name.name]).map { sqlIdentifierIfNeeded($0) }.joined(separator: ".") + brackets
    }
}

extension SQLText {
    /// A CREATE statement without IF NOT EXISTS, and with or without OR REPLACE. Any other stays as it is.
    package func creating(orReplace: Bool) -> String {
        guard isWord(tokens[0], "create") else { return string(0..<bytes.count) }
        var edits = TextEdits(self)
        let rest: Token = token(at: isWord(token(at: 1), "or") ? 3 : 1)
        edits.replace(tokens[0].end..<rest.start, orReplace ? " OR REPLACE " : " ")
        for place in 2...5 where isWord(token(at: place), "if") && isWord(token(at: place + 1), "not") {
            edits.replace(token(at: place).start..<token(at: place + 3).start, "")
        }
        return edits.sql
    }
}
