internal import Base
internal import Catalog
internal import Columnar
internal import Platform
internal import SQLSyntax
internal import SessionChanges
internal import SessionCore
internal import StreamHost
internal import TableEngine

/// TRUNCATE, LOCK, VACUUM and their kin.
struct MaintenanceHandler: StatementWork {
    let context: StatementContext

    func truncate(_ truncate: Truncate, _ control: StatementControl) async throws(LeibrixError) -> Defined {
        var wanted: [TableDefinition] = []
        for name in truncate.names {
            let table = try context.names.table(name)
            try context.privileges.require(.truncate, on: table)
            if !wanted.contains(where: { $0.id == table.id }) { wanted.append(table) }
        }
        var next = 0
        while next < wanted.count {
            let table = wanted[next]
            next += 1
            for (child, key) in context.tableCatalog.foreignKeys(referencing: table.id) where !wanted.contains(where: { $0.id == child.id }) {
                guard truncate.cascade else { throw Self.referenced(table.name, by: key, of: child) }
                try context.privileges.require(.truncate, on: child)
                wanted.append(child)
            }
        }
        let all = wanted
        if all.contains(where: { !$0.isTemporary }) { context.work.hasBulkChange = true }
        try await TriggerFiring(context).fireTruncate("BEFORE", all, control)
        try await context.defining(control) { (tables) async throws(LeibrixError) in
            for table in all {
                // A foreign key may have been added while the statement waited.
                let children = tables.catalog.foreignKeys(referencing: table.id).map(\.table.id)
                guard Set(children).isSubset(of: all.map(\.id)) else { return .changed }
                let outcome = try tables.truncate(table.id)
                if outcome != .done { return outcome }
                guard truncate.restartIdentity else { continue }
                for sequence in tables.catalog.sequences where sequence.ownedBy?.table == table.id {
                    try tables.restart(sequence.id, at: sequence.start)
                }
            }
            return .done
        }
        try await TriggerFiring(context).fireTruncate("AFTER", all, control)
        return Defined(notices: context.takeFunctionNotices())
    }

    static func referenced(_ name: String, by key: ForeignKey, of child: TableDefinition) -> LeibrixError {
        LeibrixError(
            .notSupported, "cannot truncate a table referenced in a foreign key constraint", detail: "Table \"\(child.name)\" references \"\(name)\" (\(key.name)).",
            hint: "Truncate table \"\(child.name)\" at the same time, or use TRUNCATE ... CASCADE.")
    }

    func lockTables(_ lock: LockTables, _ control: StatementControl) async throws(LeibrixError) -> Defined {
        // pg_dump locks all that pg_class calls a table. Nobody writes to a dataset, so a weak lock has nothing to do.
        let names = lock.names.filter { !lock.isWeak || (try? AccessHandler(context).dataset($0)) == nil }
        let all = try names.map(context.names.wholeTable)
        if !context.transaction.spansStatements { try context.requireBlock("LOCK TABLE") }
        // Readers and writers of rows do not stand in each other's way; the stronger modes keep writers out.
        guard !lock.isWeak else { return Defined() }
        for table in all where ![.update, .delete].contains(where: { (try? context.privileges.require($0, on: table)) != nil }) {
            try context.privileges.require(.truncate, on: table)
        }
        try await context.defining(control) { (tables) async throws(LeibrixError) in
            for table in all {
                let outcome = try tables.lockTable(table.id)
                if case .blocked = outcome, lock.noWait {
                    throw LeibrixError(
                        .objectInUse, "could not obtain lock on relation \"\(table.name)\"", hint: "Try again, or leave NOWAIT out.", sqlState: "55P03")
                }
                if outcome != .done { return outcome }
            }
            return .done
        }
        return Defined()
    }

    private func maintained(_ name: SQLSyntax.ObjectName, _ kind: String) throws(LeibrixError) -> [TableDefinition] {
        let own = context.tableCatalog.tables.filter { context.privileges.owns($0.owner) }
        switch kind {
        case "index":
            guard case .index(_, let id)? = try context.names.lookup(name), let table = context.tableCatalog.table(id) else {
                throw try context.names.missing(name, wanted: kind)
            }
            try context.privileges.requireOwner(table.owner, kind, name.last.name)
            return [table]
        case "schema":
            guard context.tableCatalog.hasSchema(name.text) else {
                throw LeibrixError(.undefinedSchema, "schema \"\(name.text)\" does not exist", hint: "pg_namespace lists them.", position: name.position)
            }
            return own.filter { $0.schema == name.text }
        case "database":
            guard name.text == context.server.configuration.database else {
                throw LeibrixError(.notSupported, "can only reindex the currently open database", hint: "Connect to it.", position: name.position)
            }
            return own
        default:
            // A materialized view has no old versions of rows, and no statistics that could be stale.
            if try ComputedViewHandler(context).computedView(name) != nil { return [] }
            if context.names.streamObject(name)?.kind == .view { return [] }
            return [try context.names.wholeTable(name)]
        }
    }

    /// VACUUM frees what no snapshot sees and empties worn row groups; VACUUM FULL and REINDEX copy the rows that are left.
    /// ANALYZE finds its work done: statistics are kept as rows are written.
    func maintain(_ command: Maintenance, _ control: StatementControl) async throws(LeibrixError) -> Defined {
        if command.command == .vacuum, context.transaction.isBlock {
            throw LeibrixError(
                .failedTransaction, "VACUUM cannot run inside a transaction block", hint: "COMMIT first.", sqlState: "25001")
        }
        var wanted: [TableDefinition] = []
        for name in command.names { wanted += try maintained(name, command.kind) }
        if command.names.isEmpty { wanted = context.tableCatalog.tables.filter { context.privileges.owns($0.owner) } }
        if command.command == .checkpoint || !command.isFull && command.command == .vacuum {
            let engine = try context.requireTables()
            let isCheckpoint = command.command == .checkpoint
            try await context.takeTurn(control) { () throws(LeibrixError) in
                if isCheckpoint { try engine.checkpoint() } else { engine.maintain() }
            }
            if isCheckpoint, let streams = context.server.streams {
                try await streams.pool.run { () throws(LeibrixError) in _ = try streams.checkpoint() }
            }
        }
        guard command.isFull || command.command == .reindex else { return Defined() }
        for table in wanted {
            try context.privileges.requireOwner(table.owner, "table", table.name)
            try await context.defining(control) { (tables) async throws(LeibrixError) in
                guard let current = tables.catalog.table(table.id) else { return .done }
                var smaller = current
                smaller.dropUnwanted()
                let copied = smaller
                return try await IndexHandler(context).rewriting(control) { () throws(LeibrixError) in
                    try tables.rewriteTable(copied, columns: current.sources(for: copied))
                }
            }
        }
        return Defined()
    }
}
