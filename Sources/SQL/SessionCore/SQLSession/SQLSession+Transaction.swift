package import Base
internal import Platform
package import SQLSyntax
internal import StreamHost
internal import TableEngine

extension SQLSession {
    package func perform(_ statement: TransactionStatement) async throws(LeibrixError) -> SQLExecution {
        switch statement {
        case .begin(let modes, let isStart): return try begin(modes, tag: isStart ? "START TRANSACTION" : "BEGIN")
        case .commit(let chain): return try await end(commits: true, chain: chain)
        case .rollback(let chain): return try await end(commits: false, chain: chain)
        case .savepoint(let name): return try savepoint(name)
        case .release(let name):
            try context.requireBlock("RELEASE SAVEPOINT")
            try transaction.release(name)
            return SQLExecution(tag: .fixed("RELEASE"))
        case .rollbackTo(let name): return try await rollBack(to: name)
        case .setTransaction(let modes, let position):
            if transaction.enter() { settings.beginTransaction() }
            try setModes(modes, position: position)
            return SQLExecution(tag: .fixed("SET"), notices: transaction.warnings(for: "SET TRANSACTION"))
        case .setConstraints: throw LeibrixError(.internal, "SET CONSTRAINTS belongs to the family of changes")
        case .setSessionCharacteristics(let modes):
            if transaction.enter() { settings.beginTransaction() }
            try setDefaults(modes)
            return SQLExecution(tag: .fixed("SET"))
        }
    }

    func begin(_ modes: TransactionModes, tag: String) throws(LeibrixError) -> SQLExecution {
        if transaction.isBlock {
            try setModes(modes)
            let warning = LeibrixError(.failedTransaction, "there is already a transaction in progress", sqlState: "25001")
            return SQLExecution(tag: .fixed(tag), notices: context.wanted([warning.asWarning]))
        }
        // What came before BEGIN in the same query joins the block.
        if transaction.phase == .none { settings.beginTransaction() }
        (work.undo.steps, work.undo.newStreams, work.undo.hasDroppedStreams) = ([], [], false)
        // Its queries do not keep BEGIN from choosing modes, unless some were chosen for them.
        if transaction.isolation == nil, transaction.isReadOnly == nil { transaction.hasRead = false }
        openBlock()
        _ = transaction.moment(server.clock.wallMicros())
        let derived = derived
        if !derived.showsDefaultModes || modes != TransactionModes() || tables != nil {
            try setModes(
                TransactionModes(
                    isolation: modes.isolation ?? isolation, readOnly: modes.readOnly ?? transaction.isReadOnly,
                    deferrable: modes.deferrable ?? derived.isDeferrable))
        }
        noteState("idle in transaction")
        return SQLExecution(tag: .fixed(tag))
    }

    private func end(commits: Bool, chain: Bool) async throws(LeibrixError) -> SQLExecution {
        guard transaction.isBlock else {
            if chain { try context.requireBlock(commits ? "COMMIT AND CHAIN" : "ROLLBACK AND CHAIN") }
            try await endImplicitWork(failed: !commits)
            let warning = LeibrixError(.noActiveTransaction, "there is no transaction in progress")
            return SQLExecution(tag: .fixed(commits ? "COMMIT" : "ROLLBACK"), notices: [warning.asWarning])
        }
        let committed = commits && !transaction.isFailed
        let modes = TransactionModes(isolation: transaction.isolation, readOnly: transaction.isReadOnly)
        do throws(LeibrixError) {
            try await endCursors(committed: committed)
            if committed { try await commitTables() }
        } catch {
            await abandon()
            throw error
        }
        rollBackTables()
        await releaseHeld()
        if !work.reservedRoles.isEmpty { await undoImmediateChanges() }
        commitCursors()
        settings.endTransaction(committed: committed)
        transaction.end()
        if chain { _ = try begin(modes, tag: "") } else { noteState("idle") }
        return SQLExecution(tag: .fixed(committed ? "COMMIT" : "ROLLBACK"))
    }

    /// Ends a block whose COMMIT failed: nothing of it is left.
    private func abandon() async {
        await closeUncommittedCursors()
        rollBackTables()
        await releaseHeld()
        if !work.reservedRoles.isEmpty { await undoImmediateChanges() }
        settings.endTransaction(committed: false)
        transaction.end()
        noteState("idle")
    }

    private func savepoint(_ name: Identifier) throws(LeibrixError) -> SQLExecution {
        try context.requireBlock("SAVEPOINT")
        let mark = server.tables == nil ? nil : try tableTransaction().mark()
        try transaction.save(
            TransactionState.Savepoint(
                name: name.name, settings: settings.layers, cursors: Set(cursors.keys), views: work.views, mark: mark,
                pendingCount: work.pendingRows.count,
                notificationCount: work.notifications.mark, lockCount: advisory.transaction.count, userChangeCount: work.userChanges.count,
                datasetChangeCount: work.datasetChangeCount,
                constraints: work.deferred.chosen, isReadOnly: transaction.isReadOnly))
        return SQLExecution(tag: .fixed("SAVEPOINT"))
    }

    /// Settings go back to what they were, cursors opened since are closed, and a failed block is whole again. If the
    /// error ended the engine's snapshot of a REPEATABLE READ block, its next query says so.
    private func rollBack(to name: Identifier) async throws(LeibrixError) -> SQLExecution {
        try context.requireBlock("ROLLBACK TO SAVEPOINT")
        let savepoint = try transaction.rollBack(to: name)
        settings.restore(savepoint.settings)
        tables?.change(to: TransactionIsolation(isolation), allowingWrites: !isReadOnly)
        work.deferred.chosen = savepoint.constraints
        if work.pendingRows.count > savepoint.pendingCount { work.pendingRows.removeSubrange(savepoint.pendingCount...) }
        work.notifications.rollBack(to: savepoint.notificationCount)
        work.userChanges.removeSubrange(min(savepoint.userChangeCount, work.userChanges.count)...)
        let undoesDatasets: Bool = work.datasetChangeCount > savepoint.datasetChangeCount
        work.rollBackDatasets(to: savepoint.datasetChangeCount)
        endTransactionLocks(downTo: savepoint.lockCount)
        if let mark = savepoint.mark {
            let undone = work.definitions == 0 ? nil : tableCatalog
            tables?.rollBack(to: mark)
            if let undone {
                context.noteDefinitions()
                try? await EngineNames(context).follow(from: undone)
            }
        }
        if undoesDatasets { try context.showOwnRelations() }
        for family in server.families { try family.didRollBack(to: savepoint, in: self) }
        await closeCursors(Set(cursors.keys).subtracting(savepoint.cursors))
        noteState("idle in transaction")
        return SQLExecution(tag: .fixed("ROLLBACK"))
    }

    private func setDefaults(_ modes: TransactionModes) throws(LeibrixError) {
        if let isolation = modes.isolation { try settings.set("default_transaction_isolation", [isolation.rawValue], .session) }
        if let readOnly = modes.readOnly {
            try assign("default_transaction_read_only", [readOnly ? "on" : "off"], isLocal: false)
        }
        if let deferrable = modes.deferrable { try settings.set("default_transaction_deferrable", [deferrable ? "on" : "off"], .session) }
    }
}
