// The engine has one name space of functions, and would answer `fiscal.quarter(d)` with whichever `quarter` it knows.
// So a statement's qualified calls are looked up here first.
package import Base
package import Catalog
package import SQLSyntax

package struct QualifiedCalls {
    /// After these words, a name with brackets is being defined or is no function's.
    private static let beforeOtherNames: Set<String> = [
        "function", "procedure", "routine", "call", "exists", "table", "view", "into", "copy", "references", "only",
        "of", "source", "stream", "sink", "dataset", "mirror", "index", "rollup", "aggregate", "type", "returns",
    ]
    private static let beforeValues: Set<String> = ["select", "distinct", "all", "not", "case", "lateral", "variadic"]
    private static let statementsWithoutCalls: Set<String> = [
        "drop", "grant", "revoke", "comment", "analyze", "analyse", "vacuum",
    ]

    /// CREATE EXTENSION may name any schema, and dumps then write it before these.
    private static let ofExtensions: Set<String> = [
        "akeys", "avals", "citext", "defined", "delete", "digest", "each", "exist", "gen_random_bytes",
        "gen_random_uuid", "hmac", "hstore", "hstore_to_array", "hstore_to_json", "hstore_to_jsonb", "hstore_to_matrix",
        "levenshtein", "show_trgm", "similarity", "skeys", "slice", "strict_word_similarity", "svals",
        "uuid_generate_v1", "uuid_generate_v1mc", "uuid_generate_v3", "uuid_generate_v4", "uuid_generate_v5",
        "uuid_nil", "uuid_ns_dns", "uuid_ns_oid", "uuid_ns_url", "uuid_ns_x500", "word_similarity",
    ]
    /// The names of built-in functions that citext overloads. They count only in public, its usual schema.
    private static let ofCitext: Set<String> = [
        "max", "min", "regexp_match", "regexp_matches", "regexp_replace", "regexp_split_to_array", "replace",
        "split_part", "strpos", "translate",
    ]

    private let catalog: TableCatalog
    private let datasets: DatasetDirectory
    private let database: String
    private let temporarySchema: String

    package init(_ catalog: TableCatalog, _ datasets: DatasetDirectory, database: String, temporarySchema: String) {
        (self.catalog, self.datasets) = (catalog, datasets)
        (self.database, self.temporarySchema) = (database, temporarySchema)
    }

    /// The error for the first call of a function that its schema lacks.
    package func firstMissing(in text: SQLText) -> LeibrixError? {
        for place in text.tokens.indices.dropFirst(3)
        where text.tokens[place - 1].kind == .dot && text.token(at: place + 1).kind == .leftParen {
            guard let written = text.name(text.tokens[place - 2]), let name = text.name(text.tokens[place]),
                case let schema = written == "pg_temp" ? temporarySchema : written,
                isSchema(schema), isCall(text, at: place), !has(schema, name.lowercased())
            else { continue }
            return LeibrixError(
                .undefinedFunction, "function \(written).\(name) does not exist",
                hint: "CREATE FUNCTION makes one. A built-in function is called without a schema, or with pg_catalog.",
                position: text.position(text.tokens[place - 2]))
        }
        return nil
    }

    /// Anything else is left to the engine, to which `x.f()` is `f(x)`.
    private func isSchema(_ name: String) -> Bool {
        guard !["main", "pg_catalog", "information_schema", "leibrix"].contains(name) else { return false }
        return name == "public" || name == temporarySchema || catalog.hasSchema(name)
            || datasets.all.contains { $0.spec.relationPath.schema == name }
    }

    private func isCall(_ text: SQLText, at place: Int) -> Bool {
        let hasDatabase: Bool = text.tokens[place - 3].kind == .dot
        guard !hasDatabase || text.name(text.token(at: place - 4)) == database,
            !Self.statementsWithoutCalls.contains(text.lowered(text.tokens[0]))
        else { return false }
        let first: Int = place - (hasDatabase ? 4 : 2)
        let before: String = text.lowered(text.token(at: first - 1))
        if Self.beforeOtherNames.contains(before) || text.standsForType(first) { return false }
        // A type with modifiers: CREATE TABLE t (v public.vector(3))
        if text.isWord(text.tokens[0], "create"), text.token(at: first - 1).isName,
            [.leftParen, .comma].contains(text.token(at: first - 2).kind), !Self.beforeValues.contains(before)
        {
            return false
        }
        // CREATE INDEX … ON s.t (…), unlike JOIN … ON s.f(…)
        return before != "on" || text.tokens[..<first].contains { text.isWord($0, "join") }
    }

    private func has(_ schema: String, _ name: String) -> Bool {
        catalog.functions.contains { $0.schema == schema && $0.name.lowercased() == name }
            || Self.ofExtensions.contains(name) || schema == "public" && Self.ofCitext.contains(name)
    }
}
