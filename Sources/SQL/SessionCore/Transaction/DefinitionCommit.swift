// Commits a transaction's roles, catalogs and datasets, in one commit of the control store. If the transaction has
// written to tables too, there are two stores:
//
//   1. The changes are checked against the current records, so that only a race or a failing store can stop step 4.
//   2. New roles are stored without rights, since the tables' commit may name them.
//   3. The tables commit. If they fail, nothing is left.
//   4. The control store commits.
//
// While a commit with several parts is published, the tenant's `CommitGate` is closed: see `RightsSnapshot`.
internal import Base
internal import Catalog
internal import ControlStore
internal import DatasetEngine
internal import TableEngine

struct DefinitionCommit: StatementWork {
    let context: StatementContext

    func run(with commitTables: () async throws(LeibrixError) -> Void) async throws(LeibrixError) {
        let work: TransactionWork = context.work
        guard work.hasControlChanges else { return try await commitTables() }
        let hasTables: Bool = context.tables?.hasWritten == true || context.tables?.hasDefined == true
        if hasTables {
            try context.server.principals.check(all: work.userChanges)
            if let draft = work.datasetDraft { try context.server.datasets?.checkCommit(of: draft) }
            try await context.users.reserveNewRoles()
        }
        let hasParts: Bool = hasTables || !work.userChanges.isEmpty && work.datasetChangeCount > 0
        if hasParts { context.session.rights.gate.close() }
        defer { if hasParts { context.session.rights.gate.open() } }
        if passesDatasetNameToTable {
            // The engine has one relation of each name, so the dataset must be gone first.
            try await commitControlStore()
            return try await commitTables()
        }
        try await commitTables()
        do throws(LeibrixError) { try await commitControlStore() } catch {
            guard hasTables else { throw error }
            throw LeibrixError(
                .io, "the changes of tables were committed, but those of datasets and roles failed",
                detail: error.message, hint: "Repeat the statements on datasets, catalogs and roles.", sqlState: "40003"
            )
        }
    }

    private var passesDatasetNameToTable: Bool {
        (context.work.datasetDraft?.droppedNames ?? []).map { DatasetName(key: $0) }.contains {
            context.tableCatalog.lookup(schema: $0.schema, engineName: $0.name) != nil
        }
    }

    func commitControlStore() async throws(LeibrixError) {
        let (server, work): (SQLServer, TransactionWork) = (context.server, context.work)
        let (users, principals): ([UserChange], PrincipalDirectory) = (work.userChanges, server.principals)
        let storeWithUsers: @Sendable ([ControlWrite]) throws(LeibrixError) -> Void = { (others) throws(LeibrixError) in
            try principals.apply(all: users, with: others)
        }
        if let draft = work.datasetDraft, !draft.isEmpty {
            try await server.datasets?.commit(draft, storing: users.isEmpty ? nil : storeWithUsers)
        } else if !users.isEmpty {
            try await server.engine.admission.complete { () throws(LeibrixError) in try storeWithUsers([]) }
        }
        (work.userChanges, work.datasetDraft, work.reservedRoles) = ([], nil, [])
    }
}
