/// Holds relations that were computed from datasets. The accelerator gives them caches, indexes and rollups as it does
/// datasets, and tells them how much memory they may take.
package protocol StoredRelations: AnyObject, Sendable {
    /// Called with each update of the accelerator, under a lock of its own. Drops what is outdated or does not fit, and
    /// returns the rest. `spareBytes` is nil where there is no limit.
    func statuses(beside datasets: DatasetRoster, spareBytes: Int?) -> [DatasetStatus]
}

struct WeakStoredRelations: Sendable {
    weak var owner: (any StoredRelations)?
}
