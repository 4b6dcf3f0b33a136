// Commits a transaction's roles, catalogs and datasets, in one commit of the control store. If it has written to tables
// too, both commit or neither does: through `CommitIntents`, or in one step where the cluster's store has the views.
// New roles are stored first, without rights, since the tables' commit may name them.
//
// While a commit with several parts is published, the tenant's `CommitGate` is closed: see `RightsSnapshot`.
package import Base
internal import Catalog
internal import ControlStore
internal import DatasetEngine
package import QueryExecution
package import TableEngine

package struct DefinitionCommit {
    private typealias Storing = @Sendable ([ControlWrite]) throws(LeibrixError) -> Void

    private let work: TransactionWork
    private let reserveNewRoles: () async throws(LeibrixError) -> Void
    private let intents: CommitIntents
    private let datasets: (any DatasetAdministration)?
    private let cluster: (any ClusterCoordinator)?
    private let admission: Admission

    package init(
        work: TransactionWork, reserveNewRoles: @escaping () async throws(LeibrixError) -> Void, intents: CommitIntents,
        datasets: (any DatasetAdministration)?, cluster: (any ClusterCoordinator)?, admission: Admission
    ) {
        (self.work, self.reserveNewRoles, self.intents) = (work, reserveNewRoles, intents)
        (self.datasets, self.cluster, self.admission) = (datasets, cluster, admission)
    }

    /// `tables` has written something. If this throws, the caller rolls it back.
    package func run(with tables: TableTransaction?) async throws(LeibrixError) {
        guard work.hasControlChanges else { return }
        try intents.requireFinished()
        if tables != nil { try await reserveNewRoles() }
        let draft: DefinitionDraft? = work.datasetChangeCount > 0 ? work.datasetDraft : nil
        let claimed: ClaimedNames = try intents.claim(datasets: newNames(in: draft), beside: tables)
        do throws(LeibrixError) {
            defer { claimed.release() }
            try await store(draft, with: tables)
        } catch {
            if error.sqlState == LeibrixError.unfinishedCommitState { (work.reservedRoles, work.undo) = ([], .init()) }
            throw error
        }
        (work.userChanges, work.datasetDraft, work.reservedRoles) = ([], nil, [])
        if let draft { await datasets?.settle(draft) }
    }

    private func newNames(in draft: DefinitionDraft?) -> [DatasetName] {
        guard let draft, draft.changesDefinitions, let datasets else { return [] }
        let keys = Set<String>(datasets.drafting(into: draft).datasetNames).subtracting(datasets.datasetNames)
        return keys.sorted().map { DatasetName(key: $0) }
    }

    private func store(_ draft: DefinitionDraft?, with tables: TableTransaction?) async throws(LeibrixError) {
        let hasParts: Bool = tables != nil || !work.userChanges.isEmpty && draft != nil
        if hasParts { intents.gate.close() }
        defer { if hasParts { intents.gate.open() } }
        let storing: Storing = storing(with: tables)
        guard let draft else { return try await admission.complete { () throws(LeibrixError) in try storing([]) } }
        let yielded: [String] = draft.droppedNames.filter { key in
            let name = DatasetName(key: key)
            return tables?.catalog.lookup(schema: name.schema, engineName: name.name) != nil
        }
        try await datasets?.commit(draft, yielding: yielded, storing: hasParts ? storing : nil)
    }

    private func storing(with tables: TableTransaction?) -> Storing {
        { [users = work.userChanges, intents, cluster] (others) throws(LeibrixError) in
            guard let tables else { return try intents.principals.apply(all: users, with: others) }
            let isShared: Bool? = try cluster?.commitShared(tables) { (own) throws(LeibrixError) in
                try intents.principals.apply(all: users, with: others + own)
            }
            if isShared != true { try intents.commit(tables, users, others) }
        }
    }
}
