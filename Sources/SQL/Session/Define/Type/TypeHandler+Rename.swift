// ALTER TYPE … RENAME TO: what migrations of enumerations do to put a new type in an old one's place. Columns know their type by its number; expressions
// of definitions name it in casts, so those are written anew.
internal import Base
internal import Catalog
internal import SQLSyntax
internal import TableEngine

extension TypeHandler {
    func renameType(_ type: TypeDefinition, _ schema: String, _ new: Identifier, _ control: StatementControl) async throws(LeibrixError) -> Defined {
        _ = try freeTypeName(SQLSyntax.ObjectName([Identifier(schema, position: new.position), new]))
        var renamed = type
        (renamed.schema, renamed.name) = (schema, new.name)
        renamed.isNamesake = isNamesake(renamed)
        let changed = renamed
        try await context.defining(control) { (tables) async throws(LeibrixError) in try tables.put(changed) }
        try await EngineNames(context).announce(changed, control)
        try await context.rewriteTexts(control) { Self.casts(in: $0, to: type, renamed: changed) }
        return Defined()
    }

    static func isCast(to type: TypeDefinition, in sql: String) -> Bool {
        var other = type
        other.name += "_"
        return casts(in: sql, to: type, renamed: other) != sql
    }

    /// An expression with a type's name replaced where something is cast to it: x::name, x::schema.name, CAST(x AS name).
    static func casts(in sql: String, to old: TypeDefinition, renamed new: TypeDefinition) -> String {
        guard sql.lowercased().contains(old.name.lowercased()), let text = try? SQLText(sql) else { return sql }
        let qualified = sqlIdentifierIfNeeded(new.schema, new.name)
        var edits = TextEdits(text)
        for (place, token) in text.tokens.enumerated().dropFirst() {
            if place > 2, text.token(at: place - 1).kind == .dot {
                guard text.name(token) == old.name, text.name(text.token(at: place - 2)) == old.schema, text.standsForType(place - 2) else { continue }
                edits.replace(text.token(at: place - 2).start..<token.end, qualified)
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
