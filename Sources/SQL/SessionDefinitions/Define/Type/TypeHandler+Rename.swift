// ALTER TYPE … RENAME TO: what migrations of enumerations do to put a new type in an old one's place. Columns know their type by its number; expressions
// of definitions name it in casts, so those are written anew.
internal import Base
internal import Catalog
internal import SQLSyntax
internal import SessionCore
internal import TableEngine

extension TypeHandler {
    func renameType(_ type: TypeDefinition, _ schema: String, _ new: Identifier, _ control: StatementControl)
        async throws(LeibrixError) -> Defined
    {
        _ = try freeTypeName(SQLSyntax.ObjectName([Identifier(schema, position: new.position), new]))
        var renamed = type
        (renamed.schema, renamed.name) = (schema, new.name)
        renamed.isNamesake = isNamesake(renamed)
        let changed = renamed
        try await context.defining(control) { (tables) async throws(LeibrixError) in try tables.put(changed) }
        try await EngineNames(context).announce(changed, control)
        try await context.rewriteTexts(control) { StoredExpression.casts(in: $0, to: type, renamed: changed) }
        return Defined()
    }

    static func isCast(to type: TypeDefinition, in sql: String) -> Bool {
        var other = type
        other.name += "_"
        return StoredExpression.casts(in: sql, to: type, renamed: other) != sql
    }
}
