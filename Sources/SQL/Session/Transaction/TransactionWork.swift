internal import Catalog
internal import Columnar
internal import ControlStore
internal import DuckDBKit
internal import StreamHost

/// What statements leave for the end of their transaction, beside rows and definitions of tables. One statement runs at a time, so it needs no lock.
final class TransactionWork: @unchecked Sendable {
    /// Rows for sources, pushed when the transaction commits.
    var pendingRows: [PendingRows] = []
    /// Materialized views that it has created, dropped or refreshed.
    var views = ViewChanges()
    /// Not 0 once the transaction has changed definitions: plans made since are its own.
    var definitions: UInt64 = 0
    /// What a statement that defines something was made of has changed: it is made again.
    var definesAnew: DefinesAnew?
    /// What the engine knows of the functions and types that the transaction has changed.
    var drafts: Drafts?
    /// While rows go into or out of a partition as a whole.
    var movesRows = false
    /// What the current row of a `RowByRowChange` is computed from.
    var rowInput = Value.null
    /// Once the session has made a temporary relation.
    var hasTemporary = false
    /// What a commit does to temporary tables.
    var onCommit: [TableID: OnCommit] = [:]
    /// Foreign keys that are checked when the transaction ends.
    var deferred = DeferredKeys()
    /// What becomes of users and roles when the transaction is committed.
    var userChanges: [UserChange] = []
    /// The same of grants and policies on datasets.
    var accessChanges: [AccessChange] = []
    /// What the transaction says with NOTIFY and LISTEN.
    var notifications = PendingNotifications()
}
