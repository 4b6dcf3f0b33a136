public import Catalog
internal import Platform

/// A lock on a relation, or the wait for another transaction's end.
public struct TableLock: Sendable, Hashable {
    /// In PostgreSQL's words.
    public enum Mode: String, Sendable { case rowExclusive = "RowExclusiveLock", shared = "ShareLock", exclusive = "ExclusiveLock", accessExclusive = "AccessExclusiveLock" }

    /// `TableTransaction.owner` of the holder.
    public var owner: Int32
    public var transaction: UInt64
    public var mode: Mode
    /// nil: the transaction itself.
    public var relation: TableID?
    /// Who waits for the end of `transaction`; nil: the lock is held.
    public var waiter: Int32?
}

extension TableEngine {
    /// Locks on relations and definitions, every transaction that has written, and who waits for one. Row locks are as many as rows and are not
    /// among them.
    public var locks: [TableLock] {
        let version = published.withLock { $0 }
        let owners = waits.owners
        func lock(_ holder: TransactionID, _ mode: TableLock.Mode, _ relation: TableID?) -> TableLock? {
            owners[holder].map { TableLock(owner: $0, transaction: holder.rawValue, mode: mode, relation: relation) }
        }
        var locks = owners.keys.sorted { $0.rawValue < $1.rawValue }.compactMap { lock($0, .exclusive, nil) }
        for (id, store) in version.stores.sorted(by: { $0.key < $1.key }) {
            let (writers, exclusive) = store.locked { ($0.writers, $0.exclusive) }
            locks += writers.compactMap { lock($0, .rowExclusive, id) }
            if let exclusive { locks += [lock(exclusive, .exclusive, id)].compactMap { $0 } }
        }
        locks += definitionLocks.all.compactMap { lock($0.holder, $0.isAlone ? .accessExclusive : .shared, $0.object) }
        return locks + waits.waits.compactMap { waiter, holder in
            guard let owner = owners[holder] else { return nil }
            return TableLock(owner: owner, transaction: holder.rawValue, mode: .shared, relation: nil, waiter: owners[waiter])
        }
    }
}
