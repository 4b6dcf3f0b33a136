// ALTER TYPE … RENAME TO: what migrations of enumerations do to put a new type in an old one's place. Columns know their type by its number; expressions
// of definitions name it in casts, so those are written anew.
internal import Base
internal import Catalog
internal import SQLSyntax
internal import TableEngine

extension TypeHandler {
    func renameType(_ type: TypeDefinition, _ new: Identifier, _ control: StatementControl) async throws(LeibrixError) -> Defined {
        let name = SQLSyntax.ObjectName([Identifier(type.schema, position: new.position), new])
        _ = try freeTypeName(name)
        var renamed = type
        renamed.name = new.name
        renamed.isNamesake = isNamesake(renamed)
        let changed = renamed
        try await context.defining(control) { (tables) async throws(LeibrixError) in
            let outcome = try tables.put(changed)
            if outcome != .done { return outcome }
            let rename = { (sql: String) in Self.casts(in: sql, to: type, renamed: changed) }
            for table in tables.catalog.tables {
                var altered = table
                altered.rewriteExpressions(rename)
                let outcome = altered == table ? .done : try tables.alterTable(altered)
                if outcome != .done { return outcome }
            }
            for view in tables.catalog.views {
                var altered = view
                (altered.sql, altered.definition) = (rename(view.sql), rename(view.definition))
                let outcome = altered == view ? .done : try tables.put(altered)
                if outcome != .done { return outcome }
            }
            return .done
        }
        try await announce(changed, control)
        return Defined()
    }

    /// An expression with a type's name replaced where something is cast to it: x::name, x::schema.name, CAST(x AS name).
    private static func casts(in sql: String, to old: TypeDefinition, renamed new: TypeDefinition) -> String {
        guard sql.lowercased().contains(old.name.lowercased()), let text = try? SQLText(sql) else { return sql }
        let qualified = sqlIdentifierIfNeeded(new.schema, new.name)
        var edits = TextEdits(text)
        for (place, token) in text.tokens.enumerated().dropFirst() {
            if place > 2, text.token(at: place - 1).kind == .dot {
                guard text.name(token) == old.name, text.name(text.token(at: place - 2)) == old.schema, text.standsForType(place - 2) else { continue }
                edits.replace(token.range, sqlIdentifierIfNeeded(new.name))
            } else if text.standsForType(place), text.token(at: place + 1).kind != .dot {
                // What a view has for the engine may be the engine's own name.
                if text.name(token) == old.qualifiedName { edits.replace(token.range, sqlIdentifier(new.qualifiedName)) }
                guard !old.isNamesake, text.name(token)?.lowercased() == old.name.lowercased() else { continue }
                edits.replace(token.range, new.isNamesake ? qualified : sqlIdentifierIfNeeded(new.name))
            }
        }
        return edits.sql
    }
}

extension TableDefinition {
    /// Defaults, checks, generated columns, and what indexes are over.
    fileprivate mutating func rewriteExpressions(_ rewrite: (String) -> String) {
        for place in columns.indices {
            columns[place].defaultSQL = columns[place].defaultSQL.map(rewrite)
            columns[place].generatedSQL = columns[place].generatedSQL.map(rewrite)
        }
        for place in checks.indices { checks[place].sql = rewrite(checks[place].sql) }
        renameDerived(rewrite)
    }
}
