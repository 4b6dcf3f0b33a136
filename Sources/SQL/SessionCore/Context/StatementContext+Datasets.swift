// Catalogs and datasets as a transaction sees them: the committed ones, with its own changes.
package import Base
package import Catalog
internal import DatasetEngine
package import DuckDBKit
internal import StreamHost
internal import TableEngine

extension StatementContext {
    /// To look at them.
    package var datasets: (any DatasetAdministration)? {
        guard let draft = work.datasetDraft, !draft.isEmpty else { return server.datasets }
        return server.datasets?.drafting(into: draft)
    }

    /// To change them in the transaction.
    package func datasetsForChange() -> (any DatasetAdministration)? {
        let draft: DefinitionDraft = work.datasetDraft ?? DefinitionDraft()
        work.datasetDraft = draft
        return server.datasets?.drafting(into: draft)
    }

    package var datasetDirectory: DatasetDirectory { datasets?.directory ?? .empty }

    /// For a statement that cannot wait for the commit, and that needs the earlier definitions of its message stored.
    /// Inside a function or another statement, the tables' transaction belongs to that and goes on.
    package func commitEarlierStatements() async throws(LeibrixError) {
        guard !transaction.isBlock else { return }
        if isClientStatement { return try await session.commitTables() }
        let hasDropped: Bool = work.datasetDraft?.droppedNames.isEmpty == false
        try await definitionCommit.run(with: nil)
        if hasDropped { try showOwnRelations() }
    }

    /// Whether nothing else is known to commit with this statement, so that it may take effect at once.
    package var isOnlyChange: Bool {
        !transaction.isBlock && isClientStatement && !transaction.hasLaterStatements && !session.hasUncommittedWork
    }

    var definitionCommit: DefinitionCommit {
        DefinitionCommit(
            work: work, reserveNewRoles: users.reserveNewRoles, intents: server.commitIntents(of: user.tenant),
            datasets: server.datasets, cluster: server.configuration.cluster, admission: server.engine.admission)
    }

    /// False for a statement that another one runs.
    package var isClientStatement: Bool { session.nesting.depth == 0 && session.staleReads.enclosingStatements == 0 }

    /// For what cannot be undone if a later statement of the message fails.
    package func requireLastOfMessage(_ tag: String) throws(LeibrixError) {
        guard isClientStatement, transaction.hasLaterStatements else { return }
        throw LeibrixError(
            .failedTransaction, "\(tag) cannot be followed by other statements in one query",
            hint: "It cannot be rolled back: send it as a query of its own.", sqlState: "25001")
    }

    /// Shows the transaction its own materialized views, and hides the datasets that it drops. The engine has those
    /// until the commit.
    package func showOwnRelations(adding others: [RelationChange] = []) throws(LeibrixError) {
        guard let engine = server.tables else { return }
        let dropped: [RelationChange] = (work.datasetDraft?.droppedNames ?? []).map {
            .drop(schema: DatasetName(key: $0).schema, name: DatasetName(key: $0).name)
        }
        try engine.override(work.views.relations + dropped + others, for: tableTransaction())
        noteDefinitions()
    }
}

extension SQLServer {
    package func commitIntents(of tenant: String) -> CommitIntents {
        CommitIntents(tenant: tenant, configuration, principals, tables, datasets)
    }
}
