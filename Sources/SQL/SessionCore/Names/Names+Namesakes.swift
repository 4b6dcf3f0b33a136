// The engine has one name space of types and one of functions. The first that has a name is known by it; a later one, a namesake, only with its schema.
// Where the search path leads to a namesake, its schema is written into the statement. Defaults, checks and views keep that text, so they go on meaning
// what they meant when they were made. The path never leads to a namesake of one of PostgreSQL's functions.
package import Base
package import Catalog
package import SQLSyntax

extension Names {
    /// The statement with schemas before its namesakes; nil where it has none.
    package func withNamesakes(_ text: SQLText, in schemas: [String]) -> String? {
        let catalog = context.tableCatalog
        guard !catalog.namesakes.isEmpty else { return nil }
        var edits = TextEdits(text)
        var isChanged = false
        for (place, token) in text.tokens.enumerated() {
            let isSpelled = token.kind == .string && text.token(at: place + 1).kind == .cast && text.isWord(text.token(at: place + 2), "regtype")
            guard let name = isSpelled ? text.stringValue(token) : text.name(token), catalog.namesakes.contains(name) else { continue }
            var schema: String?
            if isSpelled || text.standsForType(place) && text.token(at: place + 1).kind != .dot {
                schema = schemas.firstNonNil { catalog.type(schema: $0, name: name) }.flatMap {
                    $0.isNamesake ? $0.schema : nil
                }
            } else if text.isCall(place), !context.server.facts.builtInNames.contains(name.lowercased()) {
                // A server that stands in for its source has no earlier calls for an import to take over.
                schema =
                    catalog.functions(named: name, in: schemas).first {
                        $0.isNamesake && (!catalog.isImportedOverBuiltIn($0) || context.server.databaseAlias != nil)
                    }?.schema
            }
            guard let schema else { continue }
            edits.insert(at: token.start + (isSpelled ? 1 : 0), sqlIdentifierIfNeeded(schema) + ".")
            isChanged = true
        }
        return isChanged ? edits.sql : nil
    }

    package var qualifiedCalls: QualifiedCalls {
        QualifiedCalls(
            context.tableCatalog, context.datasetDirectory, database: context.server.configuration.database,
            temporarySchema: temporarySchema)
    }

    /// The type that a definition names. One without a schema is found outside the search path, too.
    package func userType(_ type: TypeName, in schemas: [String]? = nil) -> TypeDefinition? {
        let named = context.tableCatalog.types.filter { $0.name.lowercased() == type.name.lowercased() }
        if let schema = type.schema { return named.first { $0.schema == (schema == "main" ? "public" : schema == "pg_temp" ? temporarySchema : schema) } }
        return (schemas ?? context.searchSchemas).firstNonNil { schema in named.first { $0.schema == schema } }
            ?? named.first { !$0.isNamesake }
    }

    /// A type by name; nil for none that CREATE TYPE made.
    package func userType(_ name: SQLSyntax.ObjectName) throws(LeibrixError) -> TypeDefinition? {
        let (schema, last) = try split(name)
        for schema in schema.map({ [$0] }) ?? context.searchSchemas {
            if let type = context.tableCatalog.type(schema: schema, name: last.name) { return type }
        }
        return nil
    }

    package func functions(named name: SQLSyntax.ObjectName) throws(LeibrixError) -> [FunctionDefinition] {
        let (schema, last) = try split(name)
        let first = context.tableCatalog.functions(named: last.name, in: schema.map { [$0] } ?? context.searchSchemas)
        if schema != nil || first.contains(where: \.isNamesake) { return first }
        return context.tableCatalog.functions.filter { $0.name == last.name && !$0.isNamesake }
    }
}

extension TableCatalog {
    /// Those of the first schema that has any of the name.
    package func functions(named name: String, in schemas: [String]) -> [FunctionDefinition] {
        let named = functions.filter { $0.name == name }
        return schemas.lazy.map { schema in named.filter { $0.schema == schema } }.first { !$0.isEmpty } ?? []
    }
}

extension SQLText {
    /// Words behind which a name with brackets is something that is defined, written or given another name.
    private static let defining = ["function", "procedure", "routine", "call", "exists", "table", "view", "into", "copy", "references", "with", "recursive", "as"]

    /// name(…) without a schema.
    fileprivate func isCall(_ place: Int) -> Bool {
        guard place > 0, place + 1 < tokens.count, tokens[place + 1].kind == .leftParen, case let before = tokens[place - 1], before.kind != .dot else { return false }
        if isWord(before, "on"), tokens.prefix(3).contains(where: { isWord($0, "index") }) { return false }
        return !Self.defining.contains { isWord(before, $0) }
    }
}
