internal import Base
internal import Catalog
internal import Platform
internal import SQLSyntax
internal import SessionCore
internal import StreamHost
internal import TableEngine

/// The streams that read or write a table which is dropped or altered.
struct StreamDependents: StatementWork {
    let context: StatementContext

    /// What streams make of a table: those that read it, and sinks that write into it.
    private func streams(on table: TableDefinition) -> [StreamObject] {
        guard let host = context.server.streams else { return [] }
        // A view that the transaction has dropped stops following before the commit, if that can be undone.
        return host.dependents(on: table).filter {
            context.work.views.dropped[$0.name] == nil || !ViewMaintenance(host).isRebuildable($0)
        }
    }

    /// Before tables are dropped: streams on them stop it, or go first. What streams do cannot be rolled back, so CASCADE over them is
    /// not for transaction blocks.
    func dropStreams(on tables: [TableDefinition], cascade: Bool, _ position: Int?) async throws(LeibrixError) {
        guard let host = context.server.streams else { return }
        for table in tables {
            let dependents = streams(on: table)
            if dependents.isEmpty { continue }
            guard cascade else { throw Self.depended("table \(table.name)", dependents) }
            guard !context.transaction.isBlock else {
                throw LeibrixError(
                    .failedTransaction, "DROP of a table that streams read or write, with CASCADE, cannot run inside a transaction block",
                    detail: dependents.map { "\($0.kind.rawValue.lowercased()) \($0.name) depends on table \(table.name)" }.joined(separator: "\n"),
                    hint: "Streams cannot be rolled back: COMMIT first, or drop them before.", position: position, sqlState: "25001")
            }
            for object in dependents { try context.privileges.requireOwner(object.owner, object.kind.rawValue.lowercased(), object.name) }
            for object in dependents where host.object(object.name) != nil {
                try await MaterializedViewHandler(context).drop(object, cascade: true, isDeferred: false)
            }
        }
    }

    /// While a definition is carried out: a stream that came in between.
    func refuseStreams(on table: TableDefinition) throws(LeibrixError) {
        let dependents = streams(on: table)
        if !dependents.isEmpty { throw Self.depended("table \(table.name)", dependents) }
    }

    /// Before every commit of definitions, whichever statements made them. All streams share one feed of changes, which
    /// a table that they cannot follow would end. It also finds a stream that is newer than the statement.
    func checkCommit() throws(LeibrixError) {
        guard let committed = context.tables?.committedCatalog, let host = context.server.streams else { return }
        let followed: Set<TableID> = Set(host.namedObjects.flatMap(\.tables).map { TableID($0.id) })
        for old in followed.compactMap({ committed.table($0) })
        where old.mirror == nil && !old.schema.hasPrefix("pg_temp") {
            guard let new = context.tableCatalog.table(old.id) else {
                try refuseStreams(on: old)
                continue
            }
            if old.keepsReaders(becoming: new) { continue }
            let dependents: [StreamObject] = streams(on: old)
            if !dependents.isEmpty { throw Self.refusal(toAlter: old, under: dependents, at: nil) }
        }
    }

    private static func refusal(toAlter table: TableDefinition, under streams: [StreamObject], at position: Int?)
        -> LeibrixError
    {
        LeibrixError(
            .objectInUse, "cannot alter table \"\(table.name)\" because streams depend on its columns",
            detail: streams.map { "\($0.kind.rawValue.lowercased()) \($0.name) depends on table \(table.name)" }.joined(
                separator: "\n"),
            hint: "Drop them, alter the table, and create them again. What they hold of a source's rows is then lost.",
            position: position, sqlState: "2BP01")
    }

    private static func depended(_ what: String, _ by: [StreamObject]) -> LeibrixError {
        LeibrixError(
            .objectInUse, "cannot drop \(what) because other objects depend on it",
            detail: by.map { "\($0.kind.rawValue.lowercased()) \($0.name) depends on \(what)" }.joined(separator: "\n"),
            hint: "Use DROP ... CASCADE to drop the dependent objects too.", sqlState: "2BP01")
    }

    /// Before a table is altered: what streams know of it stays as it is.
    func refuseStreams(on table: TableDefinition, _ alter: AlterTable) throws(LeibrixError) {
        let dependents = streams(on: table)
        if dependents.isEmpty { return }
        for action in alter.actions {
            let isRefused =
                switch action {
                // Behind the columns stand values of expression indexes, which would move.
                case .addColumn: !table.derived.isEmpty && dependents.contains { $0.table == nil }
                case .dropColumn, .setType, .renameColumn, .rename, .setSchema: true
                default: false
                }
            if isRefused { throw Self.refusal(toAlter: table, under: dependents, at: alter.name.position) }
        }
    }
}
