// Keys that are checked late (DEFERRABLE): their index lets rows share a key, and whoever has written one asks here, at the statement's end or at
// the transaction's, whether it is one row's alone. What other transactions are about to do with the key is waited for, so that two of them
// cannot both find theirs alone: the later one to ask sees the other's row, or waits for it.
public import Base
internal import Catalog
internal import LearnedIndex

public enum KeyHolders: Sendable, Hashable {
    case atMostOne, several
    case blocked(by: TransactionID)
}

extension TableTransaction {
    /// Who has a whole key of an index that is not unique, as it is now and not at the snapshot. O(versions with the key).
    public func holders(_ handle: IndexHandle, _ key: IndexKey) throws(LeibrixError) -> KeyHolders {
        guard case .bytes(let tree) = handle.index.tree, !handle.index.isUnique else {
            throw LeibrixError(.internal, "index \"\(handle.index.definition.name)\" is unique by itself")
        }
        let bound = IndexBound.inclusive(key)
        var rows: [RowID] = []
        handle.store.locked { _ in
            tree.scan(from: bound.start.key, inclusive: true, to: bound.end.key, upperInclusive: false) { _, row in
                rows.append(RowID(rawValue: row))
                return true
            }
        }
        var count = 0
        for row in rows {
            switch handle.store.keyState(row, self) {
            case .free: continue
            case .taken: count += 1
            case .blocked(let other): return .blocked(by: other)
            }
        }
        return count > 1 ? .several : .atMostOne
    }
}
