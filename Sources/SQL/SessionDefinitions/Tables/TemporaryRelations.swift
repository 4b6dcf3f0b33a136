// Temporary tables, views and sequences: relations in a schema of the session's own, which comes first in its search_path and
// goes with it. They are ordinary relations otherwise, so a server that was killed finds them again: who makes the next temporary
// relation drops the schemas of sessions that are no more.
internal import Base
internal import Catalog
internal import SQLSyntax
internal import SessionCore
internal import TableEngine

struct TemporaryRelations: StatementWork {
    let context: StatementContext

    /// The session's schema, made with its first temporary relation. What sessions before this server's start left goes.
    func makeTemporarySchema(_ tables: TableTransaction) throws(LeibrixError) -> WriteOutcome {
        if !context.work.hasTemporary {
            for schema in tables.catalog.schemas where schema.name.hasPrefix(TableCatalog.temporaryPrefix) {
                guard let number = Int32(schema.name.dropFirst(TableCatalog.temporaryPrefix.count)),
                    number == context.sessionNumber || context.server.registry.session(number: number) == nil
                else { continue }
                let outcome = try dropAll(in: schema.name, tables)
                // Somebody else may be at it.
                if outcome != .done, schema.name == context.names.temporarySchema { return outcome }
            }
        }
        context.work.hasTemporary = true
        guard !tables.catalog.hasSchema(context.names.temporarySchema) else { return .done }
        return try tables.put(SchemaDefinition(id: try context.requireTables().makeID(), name: context.names.temporarySchema, owner: context.user.name))
    }

    func dropAll(in schema: String, _ tables: TableTransaction) throws(LeibrixError) -> WriteOutcome {
        let dropped = try DropHandler(context).drop(DropHandler.relations(in: schema, tables.catalog).map(\.relation), cascade: true, tables)
        return dropped == .done ? try tables.dropSchema(schema) : dropped
    }

    /// What ON COMMIT says, as the last of a transaction.
    func applyOnCommit() async throws(LeibrixError) {
        guard !context.isReadOnly else { return }
        for (id, action) in context.work.onCommit {
            guard context.tableCatalog.table(id) != nil else {
                context.work.onCommit[id] = nil
                continue
            }
            try await context.defining(StatementControl()) { (tables) async throws(LeibrixError) in
                switch action {
                case .drop: return try DropHandler(context).drop([.table(id)], cascade: true, tables)
                case .deleteRows:
                    var isEmpty = true
                    try tables.scan(id) { (_) throws(LeibrixError) in isEmpty = false }
                    return isEmpty ? .done : try tables.truncate(id)
                }
            }
            if action == .drop { context.work.onCommit[id] = nil }
        }
    }

    /// A foreign key stays within temporary or within permanent tables, since they do not end together.
    func requireSameLife(_ table: TableDefinition, _ parent: TableDefinition, _ position: Int) throws(LeibrixError) {
        let isTemporary = table.schema.hasPrefix(TableCatalog.temporaryPrefix)
        guard isTemporary != parent.schema.hasPrefix(TableCatalog.temporaryPrefix) else { return }
        throw LeibrixError(
            .syntax, "constraints on \(isTemporary ? "temporary" : "permanent") tables may reference only \(isTemporary ? "temporary" : "permanent") tables",
            hint: "Leave the reference out.", position: position, sqlState: "42P16")
    }
}
