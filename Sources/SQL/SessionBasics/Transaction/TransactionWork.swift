package import Catalog
package import Columnar
package import ControlStore
package import DatasetEngine
package import DuckDBKit
package import StreamHost

/// What statements leave for the end of their transaction, beside rows and definitions of tables. One statement runs at a time, so it needs no lock.
package final class TransactionWork: @unchecked Sendable {
    /// Rows for sources, pushed when the transaction commits.
    package var pendingRows: [PendingRows] = []
    /// Materialized views that it has created, dropped or refreshed.
    package var views = ViewChanges()
    /// Not 0 once the transaction has changed definitions: plans made since are its own.
    package var definitions: UInt64 = 0
    /// What a statement that defines something was made of has changed: it is made again.
    package var definesAnew: DefinesAnew?
    /// What the engine knows of the functions and types that the transaction has changed.
    package var drafts: Drafts?
    /// While rows go into or out of a partition as a whole.
    package var movesRows = false
    /// Since the last commit, a TRUNCATE or a statement on partitions has changed rows.
    package var hasBulkChange: Bool = false
    /// What the current row of a `RowByRowChange` is computed from.
    package var rowInput = Value.null
    /// Once the session has made a temporary relation.
    package var hasTemporary = false
    /// What a commit does to temporary tables.
    package var onCommit: [TableID: OnCommit] = [:]
    /// Foreign keys that are checked when the transaction ends.
    package var deferred = DeferredKeys()
    /// What becomes of users and roles when the transaction is committed.
    package var userChanges: [UserChange] = []
    /// The same of catalogs and datasets, with their grants and policies.
    package var datasetDraft: DefinitionDraft?
    /// New roles that are stored already, without any rights. A rollback drops them.
    package var reservedRoles: [String] = []
    package var undo = PendingUndo()
    /// What the transaction says with NOTIFY and LISTEN.
    package var notifications = PendingNotifications()
    package var openQueries: OpenQueries = OpenQueries()

    package init() {}

    /// Whether a commit would store something beside the rows and definitions of tables.
    package var hasChanges: Bool { !pendingRows.isEmpty || !views.isEmpty || hasControlChanges }

    /// Whether a commit would write to the control store.
    package var hasControlChanges: Bool { !userChanges.isEmpty || datasetChangeCount > 0 }

    package var datasetChangeCount: Int { datasetDraft?.count ?? 0 }

    /// Whether it has changed more of catalogs and datasets than grants and policies.
    package var hasDefinedDatasets: Bool { datasetDraft?.changesDefinitions == true }

    /// Whether it has created or replaced the dataset.
    package func creates(dataset name: String) -> Bool { datasetDraft?.creates(name) == true }

    /// Keeps the first `count` changes.
    package func rollBackDatasets(to count: Int) { datasetDraft?.rollBack(to: count) }

    /// Deferred constraints or ON COMMIT actions.
    package var needsLastSteps: Bool { !deferred.values.isEmpty || !onCommit.isEmpty }
}
