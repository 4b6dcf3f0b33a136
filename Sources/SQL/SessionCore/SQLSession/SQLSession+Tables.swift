// The session's part in transactions over tables: one TableTransaction, begun when first wanted, ended with the block or
// with the implicit transaction around a statement.
package import Base
package import Catalog
internal import Columnar
internal import ControlStore
internal import SQLSyntax
internal import StreamHost
package import TableEngine

extension SQLSession {
    func requireTables() throws(LeibrixError) -> TableEngine {
        if let tables = server.tables { return tables }
        throw LeibrixError(.notSupported, "this server has no tables", hint: "Start it with a data directory.")
    }

    /// Definitions as the session's transaction sees them.
    package var tableCatalog: TableCatalog { tables?.catalog ?? server.tables?.catalog ?? TableCatalog() }

    package var planVersion: PlanVersion {
        PlanVersion(catalog: tables?.catalogVersion ?? server.tables?.catalogVersion ?? 0, transaction: work.definitions)
    }

    /// The running transaction over tables, begun if there is none.
    package func tableTransaction() throws(LeibrixError) -> TableTransaction {
        if let tables { return tables }
        let level: TransactionIsolation = TransactionIsolation(isolation)
        let isReadOnly = isReadOnly
        if let spare = spareTables, try spare.beginAgain(level, readOnly: isReadOnly) {
            tables = spare
            return spare
        }
        let made = try requireTables().begin(level, readOnly: isReadOnly)
        made.owner = cancelKey.processID
        tables = made
        return made
    }

    /// The running transaction at the beginning of a statement. One that is begun for it has the newest snapshot already.
    func tablesForStatement() throws(LeibrixError) -> TableTransaction {
        if let tables {
            tables.beginStatement()
            return tables
        }
        let begun = try tableTransaction()
        begun.beginFirstStatement()
        return begun
    }

    var isReadOnly: Bool {
        server.defaults.isFollower || server.defaults.fence?() != nil
            || (transaction.isReadOnly ?? derived.isReadOnly) || settings.isLocallyReadOnly || usage.quotas.isReadOnly
    }

    package func refuseReadOnly(_ command: String) throws(LeibrixError) {
        guard isReadOnly else { return }
        if let reason = server.defaults.fence?() { throw reason }
        let hint =
            server.defaults.isFollower
            ? "This server is a follower: connect to the primary."
            : settings.isAlwaysReadOnly
                ? alwaysReadOnlyHint : "SET TRANSACTION READ WRITE, or begin another."
        throw LeibrixError(.readOnlyTransaction, "cannot execute \(command) in a read-only transaction", hint: hint)
    }

    /// Makes what was written last, and visible.
    package func commitTables() async throws(LeibrixError) {
        let isDurableWrite = tables?.hasWritten == true && derived.isSynchronous && !derived.commitsLocally
        let cluster = server.configuration.cluster
        let needsStandby = isDurableWrite || !work.pendingRows.isEmpty
        let isWrite = tables?.hasWritten == true || !work.pendingRows.isEmpty || !work.views.isEmpty
        defer { if isWrite { staleReads.noteWrite() } }
        defer { if exchange(&work.hasBulkChange, with: false) { SQLServer.bulkChanges.noteCommit() } }
        var prepared: [any PreparedCommit] = []
        do throws(LeibrixError) {
            if work.needsLastSteps, tables != nil {
                for family in server.families { try await family.willCommit(in: self) }
            }
            if !work.undo.checks.isEmpty { try await work.undo.runChecks() }
            if !work.notifications.sent.isEmpty { try server.notifications.requireRoom(work.notifications.sent) }
            if let cluster { try await cluster.willCommit(tables, needsStandby: needsStandby) }
            if !work.views.isEmpty || tables?.hasDefined == true {
                for family in server.families {
                    if let commit = try await family.prepareCommit(in: self) { prepared.append(commit) }
                }
            }
        } catch {
            work.pendingRows = []
            rollBackTables()
            for commit in prepared { await commit.finish(isCommitted: false) }
            throw error
        }
        let drafted = work.drafts == nil ? nil : tableCatalog
        do throws(LeibrixError) {
            // First: whoever sees the new tables must find the functions and types that they name.
            if drafted != nil { try await EngineNames(context).publish() }
            let running: TableTransaction? = exchange(&tables, with: nil)
            (work.definitions, work.deferred) = (0, DeferredKeys())
            let isJoint: Bool = work.hasControlChanges && running?.hasWritten == true
            defer { running?.rollback() }
            if let running, !isJoint, try await cluster?.commitShared(running) != true {
                try await running.commit(waits: derived.isSynchronous, isLocal: derived.commitsLocally)
            }
            if work.hasControlChanges { try await context.definitionCommit.run(with: isJoint ? running : nil) }
        } catch {
            let areTablesCommitted: Bool = error.sqlState == LeibrixError.unfinishedCommitState
            rollBackTables()
            if let drafted, !areTablesCommitted { await EngineNames(context).withdraw(drafted) }
            for commit in prepared { await commit.finish(isCommitted: areTablesCommitted) }
            throw error
        }
        endTransactionLocks()
        work.undo = PendingUndo()
        for commit in prepared { await commit.finish(isCommitted: true) }
        try await context.pushPending()
        announceNotifications()
        for commit in prepared { try await commit.publish() }
        if needsStandby { try cluster?.confirmReplicated() }
    }

    func rollBackTables() {
        work.pendingRows = []
        (work.userChanges, work.undo.checks) = ([], [])
        work.datasetDraft = nil
        work.views = ViewChanges()
        work.drafts = nil
        work.notifications = PendingNotifications()
        endTransactionLocks()
        tables?.rollback()
        tables = nil
        work.definitions = 0
        work.deferred = DeferredKeys()
    }

    // MARK: Names

    /// Schemas in which names without one are looked up.
    var searchSchemas: [String] { derived.searchSchemas }

    /// Drops the session's temporary relations, as a part of the running transaction.
    func dropTemporary() async throws(LeibrixError) {
        guard work.hasTemporary, tableCatalog.hasSchema(context.names.temporarySchema) else { return }
        let earlier: TableCatalog = tableCatalog
        for family in server.families { try await family.dropTemporary(in: self) }
        try await EngineNames(context).announceCollations(after: earlier)
        context.noteDefinitions()
    }

    /// If that fails, the next session that makes a temporary relation drops them.
    func dropTemporaryAtClose() async {
        guard work.hasTemporary else { return }
        work.onCommit = [:]
        do throws(LeibrixError) {
            try await dropTemporary()
            try await commitTables()
        } catch {
            rollBackTables()
        }
    }
}
